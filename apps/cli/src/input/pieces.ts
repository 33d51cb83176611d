/** What the splitters share: the pieces that they yield, and the loop that feeds them and limits their memory. */
import { InputError } from './input-error.ts';

/** One line or one JSON value. */
export interface Piece {
  /** The line on which it starts, counted from 1. */
  readonly line: number;
  readonly bytes: Buffer;
}

export interface Splitter {
  /** The line on which the unfinished piece starts. */
  readonly line: number;
  /** The size of the unfinished piece. */
  readonly pendingBytes: number;
  /** Returns the pieces that this chunk completes. */
  push(chunk: Buffer): Piece[];
  /** Returns the piece that the end of the input completes, if any. */
  end(): Piece[];
}

/** The largest record is 3 MiB, and JSON can take six bytes to escape one. */
const pieceBytesMax = 20 * 1024 * 1024;

/** Yields the pieces of each chunk together, so that the caller awaits once per chunk and not once per line. */
export async function* split(chunks: AsyncIterable<Buffer>, splitter: Splitter): AsyncGenerator<Piece[]> {
  let hasStarted = false;
  try {
    for await (const chunk of chunks) {
      hasStarted = true;
      yield splitter.push(chunk);
      if (splitter.pendingBytes > pieceBytesMax) break;
    }
  } catch (error) {
    if (!hasStarted || !(error instanceof InputError)) throw error;
    // A decoder rejects a whole chunk, so the fault can be on any of its lines.
    throw new InputError(`line ${splitter.line} or later: ${error.message}`, error.advice);
  }
  if (splitter.pendingBytes > pieceBytesMax) {
    const problem = `line ${splitter.line}: it is longer than ${pieceBytesMax / 2 ** 20} MiB`;
    throw new InputError(problem, 'split it into smaller records');
  }
  yield splitter.end();
}

/** The start of a piece that spans chunks. */
export class Pending {
  #parts: Buffer[] = [];
  bytes = 0;

  add(part: Buffer): void {
    if (part.length > 0) this.#parts.push(part);
    this.bytes += part.length;
  }

  /** Returns everything added so far followed by `last`, and starts again. */
  take(last: Buffer = Buffer.alloc(0)): Buffer {
    if (this.bytes === 0) return last;
    const whole = Buffer.concat([...this.#parts, last]);
    this.#parts = [];
    this.bytes = 0;
    return whole;
  }
}
