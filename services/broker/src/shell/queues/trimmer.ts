/**
 * Frees the disk space of a queue's finished jobs. The leader deletes the records below the oldest unfinished job, and every replica gets
 * a list of the unfinished ones, by which it compacts the rest (maintenance/job-removal.ts).
 *
 * Invariant: both act only on state that has been committed.
 */
import {
  firstUnfinishedOffset,
  type Job,
  queueLeaderLeaseMs,
  removableTombstones,
  startsWithParked,
  unfinishedRunsOf,
} from '@fleetmq/coordinator';
import { chunksOf, isDomainError } from '@fleetmq/shared';
import { peekAt } from './backlog.ts';
import type { JobReader } from './job-reader.ts';
import type { JobList, QueuePeers } from './queue-peers.ts';
import type { RunningQueue } from './running-queue.ts';

/** Listing a million jobs is repeated only every five minutes. */
const pauseMsPerJob = 0.3;
/** A run compares tombstones with their records for about this long, and leaves the rest to the next. */
const checkMs = 3_000;
const checkedTogether = 256;

export class Trimmer {
  readonly #runner: RunningQueue;
  readonly #peers: QueuePeers;
  /** By partition: when its jobs were last listed, and how many they were. */
  readonly #listed: { readonly atMs: number; readonly jobCount: number }[] = [];
  /** For each tombstone: whether another job had its offset in this leader epoch. */
  readonly #checked = new WeakMap<Job, { readonly leaderEpoch: number; readonly isReused: boolean }>();
  #checkUntilMs = 0;

  constructor(runner: RunningQueue, peers: QueuePeers) {
    this.#runner = runner;
    this.#peers = peers;
  }

  /** Without a parked job, a list is sent only every `listMs`. */
  async run(listMs: number): Promise<void> {
    const { queue, readers, topic } = this.#runner;
    const steps: (() => Promise<void>)[] = [];
    this.#checkUntilMs = this.#runner.moment().nowMs + checkMs;
    for (const [partition, reader] of readers.entries()) {
      const place = { topicId: topic.topicId, partition };
      const list = await this.#listOf(partition, reader, listMs);
      // A slow follower must not hold up the queue's maintenance.
      if (list !== undefined) steps.push(async () => void this.#peers.retain(place, list));
    }
    for (const [partition, { leaderStartOffset }] of readers.entries()) {
      const offset = firstUnfinishedOffset(queue, partition);
      if (offset > leaderStartOffset) steps.push(() => this.#peers.trim({ topicId: topic.topicId, partition }, offset));
    }
    if (steps.length > 0) await this.#runner.commit();
    await Promise.all(steps.map((step) => step()));
  }

  async #listOf(partition: number, reader: JobReader, listMs: number): Promise<JobList | undefined> {
    const { queue, topic } = this.#runner;
    const { nowMs, wallMs } = this.#runner.moment();
    const last = this.#listed[partition] ?? { atMs: Number.NEGATIVE_INFINITY, jobCount: 0 };
    // A reader that has a problem may not have noticed that the log was shortened.
    if (reader.problem !== undefined || !reader.hasRecords) return undefined;
    if (nowMs < last.atMs + pauseMsPerJob * last.jobCount) return undefined;
    const isParked = startsWithParked(queue, partition, wallMs);
    if (!isParked && nowMs < last.atMs + listMs) return undefined;
    const leaderEpoch = this.#peers.leaderEpochOf({ topicId: topic.topicId, partition });
    const cancelled = await this.#cancelledOffsets(partition, reader, leaderEpoch);
    const { runs, jobCount, hasHoles, isExact } = unfinishedRunsOf(queue, partition, cancelled);
    this.#listed[partition] = { atMs: nowMs, jobCount };
    // Within its lease, a coordinator can commit without noticing that a successor has finished further jobs.
    const completeTimeMs = isExact && cancelled !== undefined ? Math.max(0, wallMs - queueLeaderLeaseMs) : 0;
    return { leaderEpoch, runs, completeTimeMs: BigInt(completeTimeMs), onlyForSweep: !(isParked && hasHoles) };
  }

  /** Returns the offsets of the cancelled jobs that are unread or still running, or undefined if they are not all known yet. */
  async #cancelledOffsets(partition: number, reader: JobReader, leaderEpoch: number): Promise<number[] | undefined> {
    const { queue } = this.#runner;
    const tombstones = removableTombstones(queue, partition, this.#runner.moment());
    const unchecked = tombstones.filter((job) => this.#checked.get(job)?.leaderEpoch !== leaderEpoch);
    unchecked.sort((left, right) => left.offset - right.offset);
    try {
      for (const jobs of chunksOf(unchecked, checkedTogether)) {
        if (this.#runner.moment().nowMs >= this.#checkUntilMs) return undefined;
        await this.#check(jobs, reader, leaderEpoch);
      }
    } catch (error) {
      if (isDomainError(error)) return undefined;
      throw error;
    }
    const unread = tombstones.filter((job) => this.#checked.get(job)?.isReused === false);
    const running = [...queue.index.stopping].filter((job) => job.partition === partition);
    return [...unread, ...running].map(({ offset }) => offset);
  }

  /** If the log has lost an unread job, its tombstone stays, and must not remove the job that gets the same offset. */
  async #check(tombstones: readonly Job[], reader: JobReader, leaderEpoch: number): Promise<void> {
    await reader.findEnd();
    const endOffset = reader.highWatermark;
    const addedMs = new Map<number, number>();
    for await (const { fields } of peekAt(this.#runner, tombstones)) addedMs.set(fields.offset, fields.addedMs);
    for (const job of tombstones) {
      const isReused = job.offset >= endOffset || (addedMs.get(job.offset) ?? job.addedMs) !== job.addedMs;
      this.#checked.set(job, { leaderEpoch, isReused });
    }
  }
}
