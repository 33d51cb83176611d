/**
 * A group member's event log: one JSON line per event, in its own file, written before the member continues. A killed
 * member can therefore lose only the end of its last line. Timestamps come from the machine's monotonic clock, which
 * all processes share.
 */
import * as fs from 'node:fs';

export type DiaryEvent =
  /** Partitions have come; were given up, and all that counts of them was committed; were taken while the member was silent. */
  | { readonly what: 'taken' | 'given-up' | 'lost'; readonly atMs: number; readonly partitions: readonly number[] }
  /** Records from `first` to before `end` were handed to the program. */
  | {
      readonly what: 'read';
      readonly atMs: number;
      readonly partition: number;
      readonly first: number;
      readonly end: number;
    };

/** In ms, the same for all processes of a machine. */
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

/** Empty when the member never came to write. */
export function readDiary(file: string): readonly DiaryEvent[] {
  if (!fs.existsSync(file)) return [];
  const lines = fs.readFileSync(file, 'utf8').split('\n');
  lines.pop(); // Empty, or cut off.
  return lines.map((line) => JSON.parse(line) as DiaryEvent);
}
