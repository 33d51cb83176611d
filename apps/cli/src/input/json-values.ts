/**
 * Splits a byte stream into JSON values: one per line (NDJSON), indented over several lines as jq prints them, or the elements of a
 * top-level array, which can be larger than memory. It only tracks strings and brackets. Invalid JSON still comes out as a piece,
 * which ends as early as the fault allows, and `readJson` then names the fault.
 */
import { InputError } from './input-error.ts';
import { Pending, type Piece, type Splitter, split } from './pieces.ts';

const [tab, lineFeed, carriageReturn, space, quote, comma, colon, backslash] = Buffer.from('\t\n\r ",:\\');
const [openBracket, closeBracket, openBrace, closeBrace] = Buffer.from('[]{}');
const byteOrderMark = Buffer.from('\ufeff');

export async function* splitJson(chunks: AsyncIterable<Buffer>): AsyncGenerator<Piece[]> {
  const splitter = new JsonSplitter();
  yield* split(chunks, splitter);
  if (splitter.isInArray) {
    throw new InputError(
      `line ${splitter.line}: the JSON array has no closing ]`,
      'check whether the file is truncated',
    );
  }
}

class JsonSplitter implements Splitter {
  /** Inside a top-level array, whose elements are the values. */
  isInArray = false;
  readonly #pending = new Pending();
  #line = 1;
  /** The line on which the current value starts, or 0 between values. */
  #valueLine = 0;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;
  #previous: number | undefined;
  /** The last byte outside a string that was not white space. */
  #token: number | undefined;

  get line(): number {
    return this.#valueLine || this.#line;
  }

  get pendingBytes(): number {
    return this.#pending.bytes;
  }

  push(chunk: Buffer): Piece[] {
    const values: Piece[] = [];
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      const byte = chunk[at] as number;
      if (this.#valueLine > 0 && this.#endsBefore(byte)) this.#finish(chunk.subarray(start, at), values);
      if (this.#valueLine === 0 && this.#startsValue(byte)) {
        this.#valueLine = this.#line;
        start = at;
      }
      if (this.#valueLine > 0 && this.#endsWith(byte)) this.#finish(chunk.subarray(start, at + 1), values);
      if (byte === carriageReturn || (byte === lineFeed && this.#previous !== carriageReturn)) this.#line++;
      this.#previous = byte;
    }
    if (this.#valueLine > 0) this.#pending.add(chunk.subarray(start));
    return values;
  }

  end(): Piece[] {
    const values: Piece[] = [];
    // In an array that was cut off, the last number may be missing digits.
    if (this.#valueLine > 0 && !(this.isInArray && this.#depth === 0)) this.#finish(Buffer.alloc(0), values);
    return values;
  }

  #startsValue(byte: number): boolean {
    if (byte === (this.isInArray ? closeBracket : openBracket)) {
      this.isInArray = !this.isInArray;
      return false;
    }
    return !isSpace(byte) && byte !== comma;
  }

  #endsBefore(byte: number): boolean {
    const isLineEnd = byte === lineFeed || byte === carriageReturn;
    if (this.#isInString) return isLineEnd;
    if (this.#depth === 0) {
      if (this.#token === byteOrderMark[2] && (byte === openBrace || byte === openBracket)) return true;
      return isLineEnd || (this.isInArray && (byte === comma || byte === closeBracket));
    }
    // A line starts an object where none can follow: the value before it is missing a closing bracket.
    const isLineStart = this.#previous === lineFeed || this.#previous === carriageReturn;
    return byte === openBrace && isLineStart && ![comma, colon, openBracket].includes(this.#token);
  }

  /** Takes the byte as part of the current value, and returns whether it closes the value. */
  #endsWith(byte: number): boolean {
    if (this.#isInString) {
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === backslash) this.#isEscaped = true;
      else if (byte === quote) this.#isInString = false;
      return false;
    }
    if (!isSpace(byte)) this.#token = byte;
    if (byte === quote) this.#isInString = true;
    else if (byte === openBrace || byte === openBracket) this.#depth++;
    else if (byte === closeBrace || byte === closeBracket) return --this.#depth <= 0;
    return false;
  }

  #finish(last: Buffer, values: Piece[]): void {
    const whole = this.#pending.take(last);
    // Concatenated files leave byte order marks between values.
    const bytes = whole[0] === byteOrderMark[0] && whole.indexOf(byteOrderMark) === 0 ? whole.subarray(3) : whole;
    if (bytes.length > 0) values.push({ line: this.#valueLine, bytes });
    this.#valueLine = 0;
    this.#depth = 0;
    this.#isInString = false;
    this.#isEscaped = false;
  }
}

function isSpace(byte: number): boolean {
  return byte === space || byte === lineFeed || byte === carriageReturn || byte === tab;
}
