/**
 * A group member's event log: one JSON line per event, in its own file, written before the member continues. A killed
 * member can therefore lose only the end of its last line. Timestamps come from the machine's monotonic clock, which
 * all processes share.
 */
import * as fs from 'node:fs';

export type DiaryEvent =
  /**
   * Partitions were assigned, revoked (after their offsets were committed), or lost while the member was unresponsive.
   */
  | { readonly what: 'taken' | 'given-up' | 'lost'; readonly atMs: number; readonly partitions: readonly number[] }
  /** The records from `first` up to, but excluding, `end` were delivered to the application. */
  | {
      readonly what: 'read';
      readonly atMs: number;
      readonly partition: number;
      readonly first: number;
      readonly end: number;
    };

/** Reads the monotonic clock that all processes on a machine share. */
export function machineMs(): number {
  return Number(process.hrtime.bigint() / 1_000n) / 1_000;
}

export class Diary {
  readonly #file: number;

  constructor(file: string) {
    this.#file = fs.openSync(file, 'a');
  }

  write(event: DiaryEvent): void {
    fs.writeSync(this.#file, `${JSON.stringify(event)}\n`);
  }
}

/** Returns no events if the member never wrote any. */
export function readDiary(file: string): readonly DiaryEvent[] {
  if (!fs.existsSync(file)) return [];
  const lines = fs.readFileSync(file, 'utf8').split('\n');
  lines.pop(); // The last line is empty or incomplete.
  return lines.map((line) => JSON.parse(line) as DiaryEvent);
}
