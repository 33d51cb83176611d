/** Erasure markers as the application sees them. */
import type { OpenBatch } from '@fleetmq/record';
import { erasureOf } from '@fleetmq/record';
import type { Serde } from '../values/serde.ts';
import type { PartitionProgress } from './progress.ts';

/** The records of `key` from `fromOffset` up to, but not including, `toOffset` have been erased from this partition. */
export interface ConsumedErasure<Key> {
  readonly topic: string;
  readonly partition: number;
  /** The offset of the marker itself. */
  readonly offset: number;
  /** The decoded key. Reading it throws whatever the `key` codec throws. */
  readonly key: Key;
  /** Empty if the record had no key. */
  readonly keyBytes: Uint8Array;
  readonly fromOffset: number;
  readonly toOffset: number;
}

/** Returns undefined unless the batch is an erasure marker between the partition's position and its end. */
export function consumedErasureOf<Key>(
  { topic, partition, position, end = Number.POSITIVE_INFINITY }: PartitionProgress,
  { header, baseOffset: offset }: OpenBatch,
  serde: Serde<Key>,
): ConsumedErasure<Key> | undefined {
  const erasure = erasureOf(header);
  if (erasure === undefined || offset < position || offset >= end) return undefined;
  const { fromOffset, toOffset } = erasure;
  const keyBytes = Uint8Array.from(erasure.key);
  return {
    topic,
    partition,
    offset,
    get key() {
      return serde.decode(keyBytes);
    },
    keyBytes,
    fromOffset,
    toOffset,
  };
}
