/** Metrics of the queues that this broker coordinates. They are measured only when collected, and write nothing. */

import { jobEvents } from '@fleetmq/coordinator';
import type { MetricsRegistry, Reading } from '@fleetmq/shared/node';
import type { QueueDescription } from '../../wire/queue.ts';
import { measureQueue } from '../queues/management.ts';
import type { QueueRunner } from '../queues/queue-runner.ts';
import type { Queues } from '../queues/queues.ts';

type Measured = QueueDescription & { readonly runner: QueueRunner };

/** This is above every monotonic time. */
const attendedRank = 2 ** 52;

export function observeQueues(registry: MetricsRegistry, queues: Queues, queuesMax: number): void {
  // The families of one collection share a measurement, which visits every page of jobs.
  let pending: Promise<Measured[]> | undefined;
  const measure = async (): Promise<Measured[]> => {
    await Promise.resolve();
    pending = undefined;
    return mostActive(queues.runners(), queuesMax).map((runner) => ({ ...measureQueue(runner), runner }));
  };
  const family = (
    name: string,
    help: string,
    label: string | undefined,
    read: (queue: Measured) => number | object,
  ) => {
    const labels = label === undefined ? ['queue'] : ['queue', label];
    const collect = async (): Promise<Reading[]> => {
      pending ??= measure();
      return (await pending).flatMap((queue) => {
        const [values, { name }] = [read(queue), queue.runner.topic];
        if (typeof values === 'number') return { labels: [name], value: values };
        return Object.entries(values).map(([key, value]) => ({ labels: [name, key], value }));
      });
    };
    return [{ name: `fleetmq_queue_${name}`, help, labels, seriesMax: jobEvents.length * queuesMax }, collect] as const;
  };
  const gauge = (name: string, help: string, read: (queue: Measured) => number): void =>
    registry.sampled(...family(name, help, undefined, read));
  registry.sampled(
    ...family('jobs', 'Unfinished jobs, by state: waiting, delayed, running or dead.', 'state', ({ counts }) => counts),
  );
  gauge(
    'longest_wait_seconds',
    'How long the longest-waiting job has been due.',
    ({ longestWaitMs = 0 }) => longestWaitMs / 1_000,
  );
  gauge(
    'oldest_job_age_seconds',
    'Age of the oldest unfinished job in any state.',
    ({ oldestAgeMs = 0 }) => oldestAgeMs / 1_000,
  );
  gauge(
    'workers',
    'Workers that hold a lease or wait for a job. A worker for a prefix counts in each of its queues, so do not add them up.',
    ({ workerCount }) => workerCount,
  );
  gauge('limit_reached', '1 while a limit stops jobs from being read or leased, otherwise 0.', ({ runner }) =>
    Number(runner.queue.limitReached !== undefined),
  );
  gauge(
    'failing_schedules',
    'Schedules whose job is due but cannot be added.',
    ({ runner }) => runner.scheduler.failingIds.length,
  );
  const since = "It counts from when this broker became the queue's coordinator.";
  const forgotten = `Job IDs and results that a memory limit has removed early, by kind: ids or results. ${since}`;
  registry.sampledCounter(...family('forgotten', forgotten, 'kind', ({ runner }) => runner.queue.losses.counts));
  const help = `Jobs by outcome: completed, failed, postponed, released, expired, dead, cancelled or duplicate. ${since}`;
  registry.sampledCounter(...family('outcomes', help, 'outcome', ({ runner }) => runner.events));
}

/**
 * Prefers the queues that have workers and a backlog, the longest first. Otherwise the idle queues of a worker for a prefix could hide
 * those that an autoscaler needs. Then come the other queues that have workers, and then those that got a job most recently.
 */
function mostActive(runners: readonly QueueRunner[], count: number): readonly QueueRunner[] {
  if (runners.length <= count) return runners;
  const ranked = runners.map((runner) => {
    const { queue, readers, workerCount } = runner;
    const grewAtMs = readers.reduce((last, reader) => Math.max(last, reader.grewAtMs), 0);
    const backlog = readers.reduce((sum, { unreadCount }) => sum + unreadCount, queue.schedule.runnableCount);
    return { runner, rank: workerCount > 0 ? attendedRank + backlog : grewAtMs };
  });
  return ranked
    .sort((left, right) => right.rank - left.rank)
    .slice(0, count)
    .map(({ runner }) => runner);
}
