/** The headers and limits of the options of jobs. All values are UTF-8 text. */
import { jobIdHeader } from './jobs.ts';

/** Decimal digits from 1, which runs first. A queue without priority levels ignores it. */
export const jobPriorityHeader = 'fleetmq-job-priority';
/** Decimal digits, which replace `queue.attempts`. */
export const jobAttemptsHeader = 'fleetmq-job-attempts';
/** `fixed:MS` or `exponential:MS`, which replaces `queue.backoff.ms`. */
export const jobBackoffHeader = 'fleetmq-job-backoff';
/** `keep` or `replace`. The job's ID then conflicts only with a job that is waiting or delayed. */
export const jobIfPendingHeader = 'fleetmq-job-if-pending';
/** With `replace`: the job is due at most this many milliseconds after the first of the jobs that it stands for was added. */
export const jobMaxWaitHeader = 'fleetmq-job-max-wait-ms';

/** Starts a value of the delay header that is a due time, in milliseconds since 1970. It takes precedence over a second header with a delay. */
export const jobDueTimePrefix = '@';

/**
 * Like `jobDueTimePrefix`, for the time that a sender meant by a clock that is not trusted. The delay in the second header decides when
 * the job is due, and this time only keeps it from passing the earlier jobs of its key that were meant for the same time.
 */
export const jobIntendedTimePrefix = '~';

/** The limit on a value that a worker gives its job. */
export const updatedValueBytesMax = 524_288;

/** 366 days. */
export const longJobDelayMaxMs = 31_622_400_000;
export const jobPriorityLevelsMax = 8;
export const jobAttemptsMax = 1_000_000;
export const jobProgressBytesMax = 4_096;

interface PlacedRecord {
  readonly key: Uint8Array | undefined;
  readonly headers?: readonly { readonly key: string; readonly value: Uint8Array }[] | undefined;
}

/**
 * The bytes that choose a job's partition. Without a key, a job with `ifPending` is placed by its ID, because partitions are read in
 * any order, and an older job must not replace a newer one.
 */
export function jobPartitionKeyOf({ key, headers }: PlacedRecord): Uint8Array | undefined {
  if (key !== undefined || !headers?.some((header) => header.key === jobIfPendingHeader)) return key;
  return headers.findLast((header) => header.key === jobIdHeader)?.value;
}

/** FNV-1a, for the indexes of job IDs that a broker keeps in memory. */
export function hashOfId(id: string): number {
  let hash = 0x811c_9dc5;
  for (let at = 0; at < id.length; at++) hash = Math.imul(hash ^ id.charCodeAt(at), 0x0100_0193);
  return hash >>> 0;
}
/** The limit on the polls in one PollQueues call. */
export const pollsPerCallMax = 250;
/** After this many expired leases, a job is suspected of crashing its workers. */
export const suspectExpirations = 2;
