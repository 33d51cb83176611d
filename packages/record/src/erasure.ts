/** Reads erasure markers: control batches that remove the records of one key from a range of their partition. */
import { ErasureField } from '@fleetmq/gen/fields';
import { readBytes, readUint53, visitFields, WireReader } from '@fleetmq/shared';
import type { FrameCursor } from './frames.ts';
import { type BatchHeader, readBatchHeader } from './header.ts';
import { attribute } from './layout.ts';

export interface Erasure {
  /** Empty for records without a key. */
  readonly key: Uint8Array;
  readonly fromOffset: number;
  /** Exclusive. */
  readonly toOffset: number;
}

/** A producer can send any field, but never the control bit, so it cannot forge a marker. */
export function erasureOf({ attributes, erasure }: BatchHeader): Erasure | undefined {
  if (erasure === undefined || (attributes & attribute.control) === 0) return undefined;
  let key: Uint8Array = new Uint8Array(0);
  let fromOffset = 0;
  let toOffset = 0;
  visitFields(new WireReader(erasure), (field, reader) => {
    if (field === ErasureField.key) key = readBytes(reader, 'key');
    else if (field === ErasureField.fromOffset) fromOffset = readUint53(reader, 'from_offset');
    else if (field === ErasureField.toOffset) toOffset = readUint53(reader, 'to_offset');
  });
  return { key, fromOffset, toOffset };
}

/** Whether the erasure covers the record of its key at this offset. */
export function erases({ fromOffset, toOffset }: Omit<Erasure, 'key'>, offset: number): boolean {
  return fromOffset <= offset && offset < toOffset;
}

/** Whether a batch with these attributes is an erasure marker. The other control batches end transactions. */
export function isErasureMarker({ attributes }: { readonly attributes: number }): boolean {
  return attributes === attribute.control;
}

/** Like `erasureOf`, for the cursor's frame. It reads no header of a frame that has records. */
export function erasureAt({ bytes, batchStart, end, trailer }: FrameCursor): Erasure | undefined {
  return trailer.recordCount === 0 ? erasureOf(readBatchHeader(bytes, batchStart, end)) : undefined;
}
