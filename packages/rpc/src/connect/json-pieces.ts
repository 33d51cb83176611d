/**
 * Divides a JSON request into small ones whose protobuf encodings, one after another, mean the same as its own. It takes runs
 * of objects out of the request's top-level arrays, because protobuf appends the items of a repeated field.
 *
 * It validates nothing, but the text is valid JSON if all pieces are. The last piece has all of the request's keys and the last
 * item of each array, so any conflict between fields shows there.
 */
import type { Steps } from '@fleetmq/shared';

export interface JsonPiece {
  readonly parts: readonly Uint8Array[];
  /** The number of keys in its text, which exceeds that in its value if one is repeated. */
  readonly keyCount: number;
}

const pieceBytes = 8 * 1024;
const [quote, backslash, colon, comma, space] = [0x22, 0x5c, 0x3a, 0x2c, 0x20];
const [openObject, closeObject, openArray, closeArray] = [0x7b, 0x7d, 0x5b, 0x5d];
const [beforeKey, afterKey, afterItems] = [Buffer.from('{'), Buffer.from(':['), Buffer.from(']}')];

/** Visits the pieces in order, one in each step. */
export function* eachJsonPiece(bytes: Uint8Array, visit: (piece: JsonPiece) => void): Steps<void> {
  const splitter = new Splitter(bytes);
  for (let piece = splitter.nextRun(); piece !== undefined; piece = splitter.nextRun()) {
    visit(piece);
    yield;
  }
  visit(splitter.rest());
}

class Splitter {
  readonly #bytes: Uint8Array;
  /** The text before `#restStart` that is in no run. */
  readonly #restParts: Uint8Array[] = [];
  #restStart = 0;
  #at = 0;
  #depth = 0;
  /** The keys so far that are in no run. */
  #keyCount = 0;
  /** The latest string at the top level, which before an array is its key. */
  #name = { start: 0, end: 0 };
  /** Where the next run would begin, while a top-level array is open. */
  #run: { readonly start: number; readonly keyCount: number } | undefined;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  nextRun(): JsonPiece | undefined {
    while (this.#at < this.#bytes.length) {
      const byte = this.#bytes[this.#at++];
      if (byte === quote) this.#skipString();
      else if (byte === colon) this.#keyCount++;
      else if (byte === openObject || byte === openArray) this.#open(byte);
      else if ((byte === closeObject || byte === closeArray) && --this.#depth === 2) {
        const piece = this.#cut();
        if (piece !== undefined) return piece;
      }
    }
    return undefined;
  }

  rest(): JsonPiece {
    return { parts: [...this.#restParts, this.#bytes.subarray(this.#restStart)], keyCount: this.#keyCount };
  }

  #open(bracket: number): void {
    if (++this.#depth !== 2) return;
    // A long name is no field's, and would be copied into every piece.
    const isList = bracket === openArray && this.#name.end - this.#name.start < pieceBytes;
    this.#run = isList ? { start: this.#at, keyCount: this.#keyCount } : undefined;
  }

  #skipString(): void {
    const bytes = this.#bytes;
    let at = this.#at;
    while (at < bytes.length && bytes[at] !== quote) at += bytes[at] === backslash ? 2 : 1;
    if (this.#depth === 1) this.#name = { start: this.#at - 1, end: at + 1 };
    this.#at = at + 1;
  }

  /** Ends the run after the item that has just closed, if the run is long enough and another object follows. */
  #cut(): JsonPiece | undefined {
    const bytes = this.#bytes;
    const run = this.#run;
    if (run === undefined || this.#at - run.start < pieceBytes) return undefined;
    const commaAt = this.#tokenFrom(this.#at);
    if (bytes[commaAt] !== comma || bytes[this.#tokenFrom(commaAt + 1)] !== openObject) return undefined;
    const name = bytes.subarray(this.#name.start, this.#name.end);
    const parts = [beforeKey, name, afterKey, bytes.subarray(run.start, commaAt), afterItems];
    const keyCount = 1 + this.#keyCount - run.keyCount;
    this.#restParts.push(bytes.subarray(this.#restStart, run.start));
    this.#restStart = commaAt + 1;
    this.#keyCount = run.keyCount;
    this.#run = { start: commaAt + 1, keyCount: run.keyCount };
    return { parts, keyCount };
  }

  #tokenFrom(start: number): number {
    let at = start;
    while (at < this.#bytes.length && (this.#bytes[at] as number) <= space) at++;
    return at;
  }
}
