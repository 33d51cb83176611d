/** Deletes the part of a replica's log that is in the store. */
import type { PartitionLog } from '@fleetmq/log';
import type { Offset } from '@fleetmq/shared';

/** Unlike `advanceStartOffset`, this also deletes the active segment, without waiting for the next retention check. */
export async function evictBefore(log: PartitionLog, offset: Offset): Promise<void> {
  await log.advanceStartOffset(offset);
  if (offset === log.endOffset) await log.applyRetention({ nowMs: 0, highWatermark: offset });
}
