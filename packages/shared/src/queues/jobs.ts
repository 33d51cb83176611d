/** The headers and limits of jobs, which the programs that add them share with the queue coordinator. */

/** The delay after the append, in milliseconds, as decimal digits. */
export const jobDelayHeader = 'fleetmq-delay-ms';
/** The ID by which duplicates are dropped, as UTF-8. */
export const jobIdHeader = 'fleetmq-job-id';

/** 30 days: the limit on a backoff. */
export const jobDelayMaxMs = 2_592_000_000;
export const jobIdBytesMax = 200;
/** The number of characters of an error that are kept. */
export const jobErrorLengthMax = 1_000;
/** The limit on the jobs that one call leases, reports, lists, retries or discards. */
export const jobsPerCallMax = 1_000;
/** The number of bytes of a dead job's stack trace that are kept. */
export const jobStackBytesMax = 3_000;
/** The limit on a job's result, and on the record of a schedule. */
export const jobResultBytesMax = 65_536;

/** One time at which a schedule is due. */
export interface Occurrence {
  /** The schedule's ID. */
  readonly id: string;
  /** Milliseconds since 1970-01-01 UTC. */
  readonly atMs: number;
}

/** Returns the ID of the occurrence's job, by which a second append after a failover is dropped. */
export function jobIdOfOccurrence({ id, atMs }: Occurrence): string {
  return `fleetmq-schedule:${id}:${atMs}`;
}

/** Returns undefined for a job that no schedule added. */
export function occurrenceOf(jobId: string): Occurrence | undefined {
  const match = /^fleetmq-schedule:(.+):(\d+)$/s.exec(jobId);
  return match === null ? undefined : { id: match[1] as string, atMs: Number(match[2]) };
}
