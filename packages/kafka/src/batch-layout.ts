/**
 * The layout of Kafka's record batch, version 2: a fixed header with big-endian fields, then the records, which may be
 * compressed as a whole. A record is a sequence of zigzag varints and the bytes that they measure:
 *
 *     length | attributes (1 byte) | timestamp delta | offset delta | key | value | header count | (name | value)...
 *
 * A length of -1 means null. Source: https://kafka.apache.org/documentation/#recordbatch
 */
import type { Codecs } from '@fleetmq/record';
import { type Checksum, type Timers, viewOf } from '@fleetmq/shared';

/** The position of each header field. `length` counts the bytes after it, and `crc` covers the bytes after it. */
export const header = {
  baseOffset: 0,
  length: 8,
  leaderEpoch: 12,
  magic: 16,
  crc: 17,
  attributes: 21,
  lastOffsetDelta: 23,
  baseTimestamp: 27,
  maxTimestamp: 35,
  producerId: 43,
  producerEpoch: 51,
  baseSequence: 53,
  recordCount: 57,
  records: 61,
} as const;

export const magic = 2;
export const attributeBits = { compression: 0x07, logAppendTime: 0x08, transactional: 0x10, control: 0x20 } as const;
export const compression = { none: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const;
export const noTimestamp = -1;

/** What transcoding needs from the platform. */
export interface TranscodingPorts {
  readonly checksum: Checksum;
  readonly codecs: Codecs;
  /** CRC-32C (Castagnoli), which Kafka's batches use. */
  readonly crc32c: (bytes: Uint8Array) => number;
  /** Rejects with RECORD_TOO_LARGE if the output would exceed `bytesMax`, and with CORRUPT_BATCH for invalid input. */
  readonly gunzip: (bytes: Uint8Array, bytesMax: number) => Promise<Uint8Array>;
  readonly gzip: (bytes: Uint8Array) => Promise<Uint8Array>;
  /** Returns memory whose content is arbitrary. */
  readonly allocate: (length: number) => Uint8Array;
  /** With these, large batches are transcoded in slices. */
  readonly timers?: Timers;
}

/** Transcoding creates no objects, so a step can take more records than usual. */
export const recordsPerStep = 512;

/** Remembers the DataView of the latest array, which is the same for all records of a batch. */
class LatestView {
  #bytes: Uint8Array = new Uint8Array(0);
  #view = viewOf(this.#bytes);

  viewOf(bytes: Uint8Array): DataView {
    if (bytes !== this.#bytes) [this.#bytes, this.#view] = [bytes, viewOf(bytes)];
    return this.#view;
  }
}

const [inputs, outputs] = [new LatestView(), new LatestView()];

/** Copies `source[start, end)` to `target` at `position`, and returns the position after it. */
export function copyRange(
  source: Uint8Array,
  start: number,
  end: number,
  target: Uint8Array,
  position: number,
): number {
  // Creating a view costs as much as copying a few hundred bytes in a loop.
  if (end - start > 256) {
    target.set(new Uint8Array(source.buffer, source.byteOffset + start, end - start), position);
    return position + end - start;
  }
  let from = start;
  let to = position;
  if (end - start > 16) {
    const input = inputs.viewOf(source);
    const output = outputs.viewOf(target);
    for (; from + 4 <= end; from += 4, to += 4) output.setInt32(to, input.getInt32(from, true), true);
  }
  while (from < end) target[to++] = source[from++] as number;
  return position + end - start;
}

/** Returns `bytes` if it has `needed` bytes, and otherwise larger memory that starts with its first `used` bytes. */
export function ensureCapacity(ports: TranscodingPorts, bytes: Uint8Array, used: number, needed: number): Uint8Array {
  if (needed <= bytes.length) return bytes;
  const grown = ports.allocate(Math.max(needed, 2 * bytes.length));
  grown.set(bytes.subarray(0, used));
  return grown;
}
