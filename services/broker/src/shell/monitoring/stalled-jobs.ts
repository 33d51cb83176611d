/**
 * Finds the jobs that run for long without new progress. A worker extends their leases whether or not their handlers hang, so nothing
 * else notices them. An attempt is timed from the first look at it, and so again after a failover.
 */
import type { Clock } from '@fleetmq/shared';
import { countOf, type Finding, runningMs } from '@fleetmq/shared';
import type { QueueRunner } from '../queues/queue-runner.ts';

interface Sighting {
  readonly progress: string | undefined;
  readonly sinceMs: number;
}

export class StalledJobs {
  readonly #clock: Clock;
  readonly #stallMs: number;
  /** By lease, which lasts exactly as long as its attempt. */
  readonly #sightings = new WeakMap<object, Sighting>();

  constructor(clock: Clock, stallMs: number) {
    this.#clock = clock;
    this.#stallMs = stallMs;
  }

  /** Names the job that has stalled longest, and counts the others. Call it every few seconds. */
  findings({ queue, topic }: QueueRunner): Finding[] {
    const nowMs = runningMs(this.#clock);
    let oldest: { readonly name: string; readonly workerId: string; readonly ageMs: number } | undefined;
    let count = 0;
    for (const [workerId, jobs] of queue.index.workers) {
      for (const { lease, partition, offset } of jobs) {
        const ageMs = lease === undefined ? 0 : nowMs - this.#unchangedSinceMs(lease, nowMs);
        if (ageMs < this.#stallMs) continue;
        count++;
        if (ageMs > (oldest?.ageMs ?? 0)) oldest = { name: `${partition}:${offset}`, workerId, ageMs };
      }
    }
    if (oldest === undefined) return [];
    const subject = `queue ${topic.name}` as const;
    const others = count > 1 ? `, like ${countOf(count - 1, 'other job')}` : '';
    const job = `job ${oldest.name} of ${subject} has run on worker ${oldest.workerId}`;
    const message = `${job} for over ${this.#stallMs / 1_000} s without progress${others}`;
    return [{ code: 'JOB_STALLED', subject, message, ageMs: oldest.ageMs }];
  }

  #unchangedSinceMs(lease: { readonly progress?: string }, nowMs: number): number {
    const { progress } = lease;
    const known = this.#sightings.get(lease);
    if (known !== undefined && known.progress === progress) return known.sinceMs;
    this.#sightings.set(lease, { progress, sinceMs: nowMs });
    return nowMs;
  }
}
