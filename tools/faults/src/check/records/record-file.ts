/** Reads and writes record history files, one event per line. Both are streamed, so a history can have any length. */
import * as fs from 'node:fs';
import { StringDecoder } from 'node:string_decoder';
import { DomainError } from '@fleetmq/shared';
import { isRecordEvent, type RecordEvent } from './events.ts';

const pieceBytes = 1 << 20;
/** The number of lines to buffer before writing. */
const linesMax = 256;

/** Writes a history, overwriting the file. Events are flushed every few hundred lines and on disposal. */
export class RecordFile implements Disposable {
  readonly #file: number;
  #lines: string[] = [];

  constructor(path: string) {
    this.#file = fs.openSync(path, 'w');
  }

  write(event: RecordEvent): void {
    this.#lines.push(JSON.stringify(event));
    if (this.#lines.length >= linesMax) this.#flush();
  }

  [Symbol.dispose](): void {
    this.#flush();
    fs.closeSync(this.#file);
  }

  #flush(): void {
    if (this.#lines.length > 0) fs.writeFileSync(this.#file, `${this.#lines.join('\n')}\n`);
    this.#lines = [];
  }
}

/** Skips empty lines. Throws INVALID_REQUEST with the number of the first invalid line. */
export function* readRecordFile(path: string): Generator<RecordEvent> {
  let number = 1;
  for (const lines of linesOf(path)) {
    yield* parseLines(lines, number);
    number += lines.length;
  }
}

/** Parses the lines together, which takes half the time. Falls back to one at a time to locate an invalid line. */
function parseLines(lines: readonly string[], firstNumber: number): readonly RecordEvent[] {
  const events = parse(`[${lines.join(',')}]`);
  const areAll = Array.isArray(events) && events.length === lines.length && events.every(isRecordEvent);
  if (areAll) return events;
  return lines.flatMap((line, position) => {
    if (line.trim() === '') return [];
    const event = parse(line);
    if (isRecordEvent(event)) return [event];
    throw new DomainError(
      'INVALID_REQUEST',
      `line ${firstNumber + position} is not a valid record history event: ${line.slice(0, 200)}`,
    );
  });
}

/** Returns undefined for invalid JSON. */
function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** Yields the file's lines, one chunk at a time. */
function* linesOf(path: string): Generator<readonly string[]> {
  const file = fs.openSync(path, 'r');
  try {
    const piece = Buffer.allocUnsafe(pieceBytes);
    const decoder = new StringDecoder('utf8');
    let rest = '';
    for (let length = fs.readSync(file, piece); length > 0; length = fs.readSync(file, piece)) {
      const lines = (rest + decoder.write(piece.subarray(0, length))).split('\n');
      rest = lines.pop() ?? '';
      yield lines;
    }
    yield [rest + decoder.end()];
  } finally {
    fs.closeSync(file);
  }
}
