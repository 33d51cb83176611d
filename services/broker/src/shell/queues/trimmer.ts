/**
 * Frees the disk space of a queue's finished jobs. The leader deletes the records below the oldest unfinished job, and if that is
 * parked, every replica compacts the finished ones after it.
 *
 * Invariant: both act only on state that has been committed.
 */
import { firstUnfinishedOffset } from '@fleetmq/coordinator';
import { unfinishedRunsOf } from '@fleetmq/coordinator/internal';
import type { QueuePeers } from './queue-peers.ts';
import type { RunningQueue } from './running-queue.ts';

/** Listing a million jobs is repeated only every five minutes. */
const pauseMsPerJob = 0.3;

export class Trimmer {
  readonly #runner: RunningQueue;
  readonly #peers: QueuePeers;
  /** When each partition's unfinished jobs may be listed again. */
  readonly #listAtMs: number[] = [];

  constructor(runner: RunningQueue, peers: QueuePeers) {
    this.#runner = runner;
    this.#peers = peers;
  }

  async run(): Promise<void> {
    const { queue, readers, topic } = this.#runner;
    const { nowMs, wallMs, hasJobOptions } = this.#runner.moment();
    const steps: (() => Promise<void>)[] = [];
    for (const [partition, { logStartOffset, problem }] of readers.entries()) {
      const place = { topicId: topic.topicId, partition };
      const offset = firstUnfinishedOffset(queue, partition);
      if (offset > logStartOffset) steps.push(() => this.#peers.trim(place, offset));
      // A reader that has a problem may not have noticed that the log was shortened.
      if (!hasJobOptions || problem !== undefined || nowMs < (this.#listAtMs[partition] ?? 0)) continue;
      const { runs, jobCount } = unfinishedRunsOf(queue, partition, wallMs);
      this.#listAtMs[partition] = nowMs + pauseMsPerJob * jobCount;
      // A slow follower must not hold up the queue's maintenance.
      if (runs !== undefined) steps.push(async () => void this.#peers.retain(place, runs));
    }
    if (steps.length > 0) await this.#runner.commit();
    await Promise.all(steps.map((step) => step()));
  }
}
