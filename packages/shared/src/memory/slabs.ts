/**
 * Hands out small byte arrays as views of larger ones, because allocating an ArrayBuffer takes longer than encoding a
 * small message. An array that is kept also keeps its whole slab in memory.
 */
export class Slabs {
  readonly #slabBytes: number;
  #slab = new ArrayBuffer(0);
  #used = 0;

  constructor(slabBytes: number) {
    this.#slabBytes = slabBytes;
  }

  /** Returns zeroed bytes. More than an eighth of a slab gets its own memory. */
  take(length: number): Uint8Array {
    if (length > this.#slabBytes / 8) return new Uint8Array(length);
    if (this.#used + length > this.#slab.byteLength) {
      this.#slab = new ArrayBuffer(this.#slabBytes);
      this.#used = 0;
    }
    this.#used += length;
    return new Uint8Array(this.#slab, this.#used - length, length);
  }
}

const transient = new Slabs(8192);

/** Returns memory for a message that is sent or copied soon, or whose holder accounts for its whole buffer. */
export function transientBytes(length: number): Uint8Array {
  return transient.take(length);
}
