/**
 * A digest of records that does not depend on their format, batches or compression, so that a copy can be compared with its
 * original. It is the number of records and the sum of their hashes. A hash covers a record's offset and timestamp, and then
 * its fields in this order: key, value, and each header's name and value. It detects accidents, and is not cryptographic.
 */
import { type Checksum, viewOf } from '@fleetmq/shared';

export interface Digest {
  readonly recordCount: number;
  readonly checksum: number;
}

/** Shorter fields are hashed in JavaScript, which costs less than a view and a native call. */
const crcFromBytes = 1_024;

export class DigestBuilder {
  readonly #crc: Checksum;
  #recordCount = 0;
  #sum = 0;
  #hash = 0;
  /** The latest array and its view, which are the same for all records of a batch. */
  #bytes: Uint8Array = new Uint8Array(0);
  #view = viewOf(this.#bytes);

  constructor(crc: Checksum) {
    this.#crc = crc;
  }

  get digest(): Digest {
    return { recordCount: this.#recordCount, checksum: this.#sum >>> 0 };
  }

  beginRecord(offset: number, timestampMs: number): void {
    this.#hash = mixNumber(mixNumber(1, offset), timestampMs);
  }

  /** A length of -1 means null. */
  addField(bytes: Uint8Array, start: number, length: number): void {
    const end = start + length;
    let hash = mix(this.#hash, length);
    if (length >= crcFromBytes) {
      this.#hash = mix(hash, this.#crc.crc32(bytes.subarray(start, end)));
      return;
    }
    if (bytes !== this.#bytes) {
      this.#bytes = bytes;
      this.#view = viewOf(bytes);
    }
    const view = this.#view;
    let at = start;
    for (; at + 4 <= end; at += 4) hash = mix(hash, view.getInt32(at, true));
    for (; at < end; at++) hash = mix(hash, view.getUint8(at));
    this.#hash = hash;
  }

  endRecord(): void {
    this.#recordCount++;
    this.#sum = (this.#sum + mix(this.#hash, 0)) | 0;
  }
}

export function isSameDigest(left: Digest, right: Digest): boolean {
  return left.recordCount === right.recordCount && left.checksum === right.checksum;
}

function mix(hash: number, value: number): number {
  const product = Math.imul(hash ^ value, 0x9e37_79b1);
  return product ^ (product >>> 15);
}

function mixNumber(hash: number, value: number): number {
  return mix(mix(hash, value | 0), Math.floor(value / 2 ** 32));
}
