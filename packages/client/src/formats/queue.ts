/** How jobs and the state of a queue are named for people. */
import type {
  ChangedJobs,
  CompletedJob,
  JobDescription,
  JobPosition,
  QueueDescription,
  QueueListing,
  RateLimit,
} from '../admin/queue-types.ts';
import type { JobStatus } from '../queues/job-status.ts';
import type { ScheduleTiming } from '../queues/schedules.ts';
import { codec, type Serde } from '../values/serde.ts';
import { countOf, formatDuration } from './quantities.ts';

/** The options of `client.queue` for a tool that does not know the application's codecs. */
export const undecoded: Readonly<Record<'key' | 'value' | 'result', Serde<Uint8Array>>> = {
  key: codec.bytes,
  value: codec.bytes,
  result: codec.bytes,
};

/** A job that was listed, or looked up with `undecoded`. */
export type AnyJob =
  (JobDescription & { readonly result?: undefined }) | CompletedJob | JobStatus<Uint8Array, Uint8Array, Uint8Array>;

export function isFinished({ state }: AnyJob): boolean {
  return state === 'completed' || state === 'cancelled';
}

/** `PARTITION:OFFSET`. */
export function formatJob({ partition, offset }: JobPosition): string {
  return `${partition}:${offset}`;
}

/** `3 jobs`, or if their number is unknown, `all`, such as `all dead jobs`. */
export function describeChanged({ count, isCountPartial }: Omit<ChangedJobs, 'skipped'>, all: string): string {
  return isCountPartial ? all : countOf(count, 'job');
}

export function queueStateOf(
  queue: QueueListing,
): 'active' | 'paused' | 'on hold' | 'held up' | 'rate limited' | 'unavailable' {
  if (queue.error !== undefined) return 'unavailable';
  if (queue.paused) return 'paused';
  if (queue.problem !== undefined) return 'held up';
  if (queue.heldUntilMs !== undefined) return 'on hold';
  return queue.rateLimited ? 'rate limited' : 'active';
}

/** Says which of a queue's times a memory limit has shortened. */
export function describeShortenedTimes({ keptIdsMs, keptResultsMs }: QueueDescription): string[] {
  const shortened = (what: string, keptMs: number | undefined): string[] =>
    keptMs === undefined ? [] : [`because of a memory limit, ${what} are kept for only ${formatDuration(keptMs)}`];
  return [...shortened('job IDs', keptIdsMs), ...shortened('results', keptResultsMs)];
}

/** Says how many jobs were dropped and why, if any were. */
export function describeDuplicates({ droppedDuplicates, settings }: QueueDescription): string | undefined {
  if (droppedDuplicates === undefined) return undefined;
  const reason = `a job does not run if its ID is that of an unfinished or dead job, or of one that completed within ${formatDuration(settings.deduplicationMs)}`;
  return `${droppedDuplicates} dropped as duplicates: ${reason}`;
}

/** `10 per 1 s`. */
export function formatRateLimit({ max, perMs }: RateLimit): string {
  return `${max} per ${formatDuration(perMs)}`;
}

/** `every 5 min`, or `30 6 * * * (Europe/Berlin)`. */
export function formatTiming({ cron, timeZone, everyMs }: ScheduleTiming): string {
  return everyMs === undefined ? `${cron} (${timeZone || 'UTC'})` : `every ${formatDuration(everyMs)}`;
}
