/** Deletes the part of a replica's log that is in the store. */
import type { PartitionLog } from '@fleetmq/log';
import type { Offset } from '@fleetmq/shared';

const sealedBytesMin = 1024 * 1024;

/** Unlike `advanceStartOffset`, this also deletes the active segment, without waiting for the next retention check. */
export async function evictBefore(log: PartitionLog, offset: Offset): Promise<void> {
  // A follower's segments end elsewhere than its leader's. Sealing this one lets the next eviction delete it.
  const active = log.segmentAges().at(-1);
  if (active && active.baseOffset < offset && active.size >= sealedBytesMin) await log.roll();
  await log.advanceStartOffset(offset);
  if (offset === log.endOffset) await log.applyRetention({ nowMs: 0, highWatermark: offset });
}
