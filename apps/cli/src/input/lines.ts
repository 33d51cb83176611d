/** Splits a byte stream into lines without decoding it. The last line needs no line ending. */
import { Pending, type Piece, type Splitter, split } from './pieces.ts';

const lineFeed = 10;
const carriageReturn = 13;

/** A line ends with LF, CRLF or CR. A byte order mark at its start, where two files were concatenated, is removed. */
export function splitLines(chunks: AsyncIterable<Buffer>): AsyncGenerator<Piece[]> {
  return split(chunks, new LineSplitter(false));
}

/** Only LF ends a line, and every other byte is kept. */
export function splitRawLines(chunks: AsyncIterable<Buffer>): AsyncGenerator<Piece[]> {
  return split(chunks, new LineSplitter(true));
}

/** Whether the line is empty or has only spaces and tabs. */
export function isBlank(line: Buffer): boolean {
  for (const byte of line) if (byte !== 32 && byte !== 9) return false;
  return true;
}

class LineSplitter implements Splitter {
  line = 1;
  readonly #isRaw: boolean;
  readonly #pending = new Pending();
  /** The previous chunk ended with CR, so an LF at the start of the next one belongs to the same line ending. */
  #isAfterReturn = false;

  constructor(isRaw: boolean) {
    this.#isRaw = isRaw;
  }

  get pendingBytes(): number {
    return this.#pending.bytes;
  }

  push(chunk: Buffer): Piece[] {
    if (chunk.length === 0) return [];
    const find = (byte: number, from: number): number => {
      const at = chunk.indexOf(byte, from);
      return at < 0 ? chunk.length : at;
    };
    const lines: Piece[] = [];
    let start = this.#isAfterReturn && chunk[0] === lineFeed ? 1 : 0;
    let feedAt = -1;
    let returnAt = this.#isRaw ? chunk.length : -1;
    while (start < chunk.length) {
      if (feedAt < start) feedAt = find(lineFeed, start);
      if (returnAt < start) returnAt = find(carriageReturn, start);
      const end = Math.min(feedAt, returnAt);
      if (end === chunk.length) break;
      lines.push(this.#piece(this.#pending.take(chunk.subarray(start, end))));
      start = end + (end === returnAt && chunk[end + 1] === lineFeed ? 2 : 1);
    }
    this.#pending.add(chunk.subarray(start));
    this.#isAfterReturn = !this.#isRaw && chunk.at(-1) === carriageReturn;
    return lines;
  }

  end(): Piece[] {
    return this.#pending.bytes === 0 ? [] : [this.#piece(this.#pending.take())];
  }

  #piece(bytes: Buffer): Piece {
    const hasMark = !this.#isRaw && bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf;
    return { line: this.line++, bytes: hasMark ? bytes.subarray(3) : bytes };
  }
}
