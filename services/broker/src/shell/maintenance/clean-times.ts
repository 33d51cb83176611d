/**
 * Keeps each replica's `cleanTimeMs`. The journal may still have a copy of what a log has removed, so the times advance only
 * after it has been scrubbed. That takes two checkpoints, so all logs with the same lag advance together, once in each period.
 *
 * Only an in-sync replica is sure to have every marker and tombstone. One that is cut off does not know that it has left the
 * ISR, so a time holds only for the partition epoch in which it was found.
 */
import type { PartitionLog } from '@fleetmq/log';
import { FrameCursor } from '@fleetmq/record';
import type { Offset } from '@fleetmq/shared';
import { cleanTimePeriodMs } from '../../domain/removal-lag.ts';
import type { Replica } from '../partitions/replica.ts';

interface Published {
  readonly period: number;
  /** Changes whenever the log has lost records. It is empty if the log has never been trimmed, compacted or truncated. */
  readonly extent: string;
}

export class CleanTimes {
  readonly #published = new WeakMap<Replica, Published>();
  readonly #pending = new Map<Replica, Published & { readonly timeMs: number; readonly epoch: number }>();

  /** `timeMs` is what erasing and the removal of jobs have reached. `nowMs` is when the log's passes began. */
  async note(replica: Replica, lagMs: number, nowMs: number, timeMs: number): Promise<void> {
    const { log, config } = replica;
    const { assignment, localId } = replica.state;
    const period = Math.floor(nowMs / cleanTimePeriodMs(lagMs));
    if (replica.cleanEpoch !== assignment?.partitionEpoch) replica.cleanTimeMs = undefined;
    else if (this.#published.get(replica)?.period === period) return;
    if (log === undefined || timeMs === 0 || !assignment?.inSyncReplicas.includes(localId)) return;
    if (replica.isRestoring || (config.isErasable && hasUnseenMarkers(log))) return;
    const dirtyMs = config.compacts ? await uncompactedSinceMs(log) : undefined;
    const epoch = assignment.partitionEpoch;
    this.#pending.set(replica, { period, epoch, extent: extentOf(log), timeMs: Math.min(timeMs, dirtyMs ?? timeMs) });
  }

  async publish(scrubJournal: () => Promise<void>): Promise<void> {
    const pending = [...this.#pending];
    this.#pending.clear();
    if (pending.some(([replica, { extent }]) => extent !== (this.#published.get(replica)?.extent ?? '')))
      await scrubJournal();
    for (const [replica, entry] of pending) {
      this.#published.set(replica, entry);
      replica.cleanTimeMs = Math.floor(entry.timeMs);
      replica.cleanEpoch = entry.epoch;
    }
  }
}

/** Returns the replica's `cleanTimeMs`, or 0 if it has none for the current partition epoch. */
export function confirmedCleanTimeMs({ cleanTimeMs = 0, cleanEpoch, state }: Replica): number {
  return cleanEpoch === state.assignment?.partitionEpoch ? cleanTimeMs : 0;
}

/** The size alone could hide a removal behind an append of as many bytes. */
function extentOf({ startOffset, compactedOffset, endOffset, sizeBytes, erasures }: PartitionLog): string {
  // Opening the log is the first generation.
  const cuts = (erasures?.generation ?? 1) - 1;
  if (startOffset === 0 && compactedOffset === 0) return cuts === 0 ? '' : String(cuts);
  return `${startOffset} ${compactedOffset} ${endOffset} ${sizeBytes} ${cuts}`;
}

/** A pass sees a marker only below the high watermark, which lags on a follower and after a restart. */
function hasUnseenMarkers({ erasures, endOffset }: PartitionLog): boolean {
  if (erasures === undefined || erasures.pendingSinceMs !== undefined) return false;
  return erasures.appliedTo < Math.min(erasures.markersEnd, endOffset);
}

/** Returns the append time of the first frame that compaction has not seen, if there is one, and 0 if it cannot be read. */
async function uncompactedSinceMs(log: PartitionLog): Promise<number | undefined> {
  const from = Math.max(log.startOffset, log.compactedOffset) as Offset;
  if (from >= log.endOffset) return undefined;
  const { bytes, lease } = await log.read({ from, upTo: log.endOffset, maxBytes: 1 });
  const cursor = new FrameCursor(bytes);
  const timeMs = cursor.next() === 'frame' ? cursor.trailer.appendTimeMs : 0;
  lease?.release();
  return timeMs;
}
