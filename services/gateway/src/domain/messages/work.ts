/**
 * Decides what a Work call reports about its jobs. The worker's state travels in its cursor, so that any gateway can serve the
 * next call. The caller can forge it, so it grants nothing: every call is authorized, and the coordinator checks each lease.
 *
 * Invariant: a job enters a cursor only in the response that delivers it, and only the jobs of the cursor are reported.
 */
import { invalid } from './publish.ts';

export interface JobPlace {
  readonly partition: number;
  readonly offset: number;
}

export interface CursorJob extends JobPlace {
  /** The coordinator remembers a cancellation only until the lease would have ended, so the cursor has to. */
  readonly isCancelled?: boolean;
}

export interface WorkCursor {
  readonly queue: string;
  readonly topicId: string;
  readonly workerId: string;
  /** The PollJobs request that leases the next jobs. The one before it has leased `jobs`. */
  readonly requestId: number;
  /** From when the lease of `jobs` may have ended, by a gateway's wall clock. It decides only which jobs are listed as lost. */
  readonly leaseEndMs: number;
  /** How often that lease has been extended. */
  readonly extensions: number;
  readonly jobs: readonly CursorJob[];
}

export type Outcome =
  | { readonly kind: 'running'; readonly progress?: string; readonly value?: Uint8Array | undefined }
  | { readonly kind: 'completed'; readonly result?: Uint8Array }
  | { readonly kind: 'released' }
  | {
      readonly kind: 'failed' | 'rejected' | 'postponed';
      readonly error: string;
      readonly delayMs: number | undefined;
      readonly stack?: string;
      readonly holdsQueue?: boolean;
    };

/** An entry in one of the request's lists. */
export interface ListedJob {
  /** Such as `failed[2]`. */
  readonly field: string;
  readonly ref: string;
  readonly outcome: Outcome;
}

export type Report = JobPlace & Outcome;

/** The IDs of the PollJobs requests that lease. Those that only report have higher ones, so they are never taken for retries. */
export const requestIdRange = { min: 1, max: 2 ** 31 - 1 };
export const extensionsMax = 2 ** 31 - 1;

export function newWorkCursor(names: Pick<WorkCursor, 'queue' | 'topicId' | 'workerId'>): WorkCursor {
  return { ...names, requestId: requestIdRange.min, leaseEndMs: 0, extensions: 0, jobs: [] };
}

/** Without jobs, the request ID stays, so that the next call finds any job that a late try of this one leases. */
export function withJobs(cursor: WorkCursor, jobs: readonly JobPlace[], leaseEndMs: number): WorkCursor {
  if (jobs.length === 0) return { ...cursor, leaseEndMs: 0, extensions: 0, jobs };
  const requestId = cursor.requestId === requestIdRange.max ? requestIdRange.min : cursor.requestId + 1;
  return { ...cursor, requestId, leaseEndMs, extensions: 0, jobs };
}

/** Lost jobs stay in the cursor, because the next request may list them. */
export function extended(cursor: WorkCursor, leaseEndMs: number, cancelledRefs: readonly string[]): WorkCursor {
  const cancelled = new Set(cancelledRefs);
  const jobs = cursor.jobs.map((job) => ({ ...job, isCancelled: cancelled.has(refOf(job)) }));
  return { ...cursor, jobs, leaseEndMs, extensions: Math.min(cursor.extensions + 1, extensionsMax) };
}

/** It grows with each extension, so that the coordinator ignores a job's new value if it arrives after a later one. */
export function reportingRequestIdOf({ extensions }: WorkCursor): number {
  return requestIdRange.max + 1 + extensions;
}

/** Returns the ID of the request that has leased the cursor's jobs. */
export function leaseRequestIdOf({ requestId }: WorkCursor): number {
  return requestId === requestIdRange.min ? requestIdRange.max : requestId - 1;
}

export function refOf({ partition, offset }: { partition: number; offset: number | bigint }): string {
  return `${partition}:${offset}`;
}

/** Returns a report for each job. Throws INVALID_REQUEST, because a mistake in a list must not complete a job. */
export function reportsOf(jobs: readonly JobPlace[], listed: readonly ListedJob[], isExtending: boolean): Report[] {
  const refs = new Set(jobs.map(refOf));
  const byRef = new Map<string, ListedJob>();
  for (const entry of listed) {
    const { field, ref, outcome } = entry;
    const earlier = byRef.get(ref);
    if (isExtending && outcome.kind !== 'running')
      throw invalid(`extend settles no job: send ${field} in the call that follows it`);
    if (!isExtending && outcome.kind === 'running')
      throw invalid(`${field} needs extend, without which the call would complete the job`);
    if (!refs.has(ref)) {
      const advice = 'copy the ref of a job that came with this cursor, and clear the lists after each call';
      throw invalid(`${field} names ${JSON.stringify(ref.slice(0, 80))}, which is not a job of the cursor: ${advice}`);
    }
    if (earlier !== undefined) throw invalid(`${earlier.field} and ${field} both name job ${ref}`);
    byRef.set(ref, entry);
  }
  const unlisted: Outcome = { kind: isExtending ? 'running' : 'completed' };
  return jobs.map((job) => ({ ...job, ...(byRef.get(refOf(job))?.outcome ?? unlisted) }));
}

/** Whether the coordinator's refusal of this report proves a lost lease. It also refuses the retry of any other report. */
export function isRepeatable({ kind }: Report): boolean {
  return kind === 'running' || kind === 'completed';
}
