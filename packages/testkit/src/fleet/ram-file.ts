/**
 * The bytes of one in-memory file, stored in 64 KiB chunks so that a growing log is never copied as a whole. The first
 * chunk grows by doubling, because most files stay small. Bytes past `size` are zero, so a hole reads as zeros.
 */
const pieceBytes = 64 * 1024;
const firstBytes = 512;

export class RamFile {
  readonly #pieces: Uint8Array[] = [];
  #size = 0;

  get size(): number {
    return this.#size;
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    this.#makeRoom(end);
    for (let at = position; at < end;) {
      const length = Math.min(end - at, pieceBytes - (at % pieceBytes));
      this.#pieceAt(at).set(bytes.subarray(at - position, at - position + length), at % pieceBytes);
      at += length;
    }
    this.#size = Math.max(this.#size, end);
  }

  /** Reads into `target` from `position`, and returns the number of bytes read. */
  read(position: number, target: Uint8Array): number {
    const end = Math.min(this.#size, position + target.length);
    for (let at = position; at < end;) {
      const from = at % pieceBytes;
      const length = Math.min(end - at, pieceBytes - from);
      target.set(this.#pieceAt(at).subarray(from, from + length), at - position);
      at += length;
    }
    return Math.max(0, end - position);
  }

  resize(size: number): void {
    if (size > this.#size) this.#makeRoom(size);
    else {
      this.#pieces.length = Math.ceil(size / pieceBytes);
      if (size % pieceBytes > 0) this.#pieceAt(size).fill(0, size % pieceBytes);
    }
    this.#size = size;
  }

  #pieceAt(position: number): Uint8Array {
    return this.#pieces[Math.floor(position / pieceBytes)] as Uint8Array;
  }

  #makeRoom(end: number): void {
    const first = this.#pieces[0];
    if (end > 0 && (first === undefined || first.length < Math.min(end, pieceBytes))) {
      let length = first?.length ?? firstBytes;
      while (length < Math.min(end, pieceBytes)) length *= 2;
      const grown = new Uint8Array(length);
      if (first !== undefined) grown.set(first);
      this.#pieces[0] = grown;
    }
    while (this.#pieces.length * pieceBytes < end) this.#pieces.push(new Uint8Array(pieceBytes));
  }
}
