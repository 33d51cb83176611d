/** A Bloom filter of one segment's keys, with which erasing a whole key skips the segments that lack it. */
import type { Checksum } from '@fleetmq/shared';

/** At this size, 50,000 distinct keys give 3% false positives, which only cost a read of the segment. */
const bytesMax = 64 * 1024;
const segmentBytesPerByte = 256;

export class KeyFilter {
  readonly #bits: Uint8Array;
  readonly #checksum: Checksum;

  constructor(segmentBytes: number, checksum: Checksum) {
    this.#bits = new Uint8Array(Math.min(bytesMax, 64 + Math.floor(segmentBytes / segmentBytesPerByte)));
    this.#checksum = checksum;
  }

  add(key: Uint8Array): void {
    for (const bit of this.#bitsOf(key)) this.#bits[bit >>> 3] = (this.#bits[bit >>> 3] as number) | (1 << (bit & 7));
  }

  mayHave(key: Uint8Array): boolean {
    return this.#bitsOf(key).every((bit) => ((this.#bits[bit >>> 3] as number) & (1 << (bit & 7))) !== 0);
  }

  #bitsOf(key: Uint8Array): number[] {
    const hash = this.#checksum.crc32(key);
    const size = 8 * this.#bits.length;
    return [hash % size, Math.floor(((Math.imul(hash, 0x9e3779b1) >>> 0) / 2 ** 32) * size)];
  }
}
