/**
 * Keeps each replica's `cleanTimeMs`. The journal may still have a copy of what a log has removed, so the times advance only
 * after it has been scrubbed. That takes two checkpoints, so all logs with the same lag advance together, four times in each lag.
 */
import type { PartitionLog } from '@fleetmq/log';
import { FrameCursor } from '@fleetmq/record';
import type { Offset } from '@fleetmq/shared';
import type { Replica } from '../partitions/replica.ts';

interface Published {
  readonly period: number;
  /** Changes whenever the log has lost records. */
  readonly extent: string;
}

export class CleanTimes {
  readonly #published = new WeakMap<Replica, Published>();
  readonly #pending = new Map<Replica, Published & { readonly timeMs: number }>();

  /** `timeMs` is what erasing and the removal of jobs have reached. `nowMs` is when the log's passes began. */
  async note(replica: Replica, lagMs: number, nowMs: number, timeMs: number): Promise<void> {
    const { log, config } = replica;
    const period = Math.floor((4 * nowMs) / Math.max(1, lagMs));
    if (log === undefined || timeMs === 0 || this.#published.get(replica)?.period === period) return;
    const dirtyMs = config.compacts ? await uncompactedSinceMs(log) : undefined;
    const extent = `${log.startOffset} ${log.compactedOffset} ${log.sizeBytes}`;
    this.#pending.set(replica, { period, extent, timeMs: Math.min(timeMs, dirtyMs ?? timeMs) });
  }

  async publish(scrubJournal: () => Promise<void>): Promise<void> {
    const pending = [...this.#pending];
    this.#pending.clear();
    const mayHaveLost = ([replica, { extent }]: (typeof pending)[number]): boolean =>
      (replica.config.isQueue === true || (replica.log?.compactedOffset ?? 0) > 0) &&
      this.#published.get(replica)?.extent !== extent;
    if (pending.some(mayHaveLost)) await scrubJournal();
    for (const [replica, entry] of pending) {
      this.#published.set(replica, entry);
      replica.cleanTimeMs = Math.floor(entry.timeMs);
    }
  }
}

/** Returns the append time of the first frame that compaction has not seen, if there is one. */
async function uncompactedSinceMs(log: PartitionLog): Promise<number | undefined> {
  const from = Math.max(log.startOffset, log.compactedOffset) as Offset;
  if (from >= log.endOffset) return undefined;
  const { bytes, lease } = await log.read({ from, upTo: log.endOffset, maxBytes: 1 });
  const cursor = new FrameCursor(bytes);
  const timeMs = cursor.next() === 'frame' ? cursor.trailer.appendTimeMs : undefined;
  lease?.release();
  return timeMs;
}
