/**
 * A memory-bounded map of each key's newest offset in a range of the log. Keys are compared in full, never by hash
 * alone, because a collision would delete a live record.
 */

/** The approximate overhead of an entry, in addition to its key, which may take two bytes per key byte. */
const entryBytes = 64;

/** Maps each byte to one character, so that different keys are different strings. */
const text = new TextDecoder('latin1');

export class KeyMap {
  readonly #offsets = new Map<string, number>();
  readonly #bytesMax: number;
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  get isFull(): boolean {
    return this.#bytes >= this.#bytesMax;
  }

  get size(): number {
    return this.#offsets.size;
  }

  /** Records that `key` was written at `offset`. Offsets must increase from call to call. */
  note(key: Uint8Array, offset: number): void {
    const name = text.decode(key);
    const count = this.#offsets.size;
    this.#offsets.set(name, offset);
    if (this.#offsets.size > count) this.#bytes += entryBytes + 2 * key.length;
  }

  /** Returns the key's newest offset, or undefined if the key is not in the map. */
  newest(key: Uint8Array): number | undefined {
    return this.#offsets.get(text.decode(key));
  }
}
