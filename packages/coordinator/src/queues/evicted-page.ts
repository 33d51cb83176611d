/**
 * What stays in memory of a page whose jobs are only in the state log. Of the jobs that share one of the schedule's heaps, it keeps
 * the first as a stand-in, without its texts. For example, one stand-in remains of 128 reminders: the one that is due first.
 *
 * Invariant: every other job of the page comes after one of its stand-ins. The first job of a heap is therefore in memory, and the
 * schedule's order is exact, as long as the page is loaded before a stand-in starts or is removed.
 */

import { hashOfId } from '@fleetmq/shared/internal';
import { countJobs, type JobCounts } from './job-counts.ts';
import { bytesOfJobs, isWorthEvicting } from './memory.ts';
import {
  isDueEarlier,
  isEarlierSuspect,
  isReadyEarlier,
  isTimed,
  lastBarrierOf,
  type Order,
  passesWhenDue,
  returnsEarlier,
  startsEarlier,
} from './order.ts';
import { jobStates, pageOffsets } from './record-codec.ts';
import { type Barrier, createJob, isDebounced, isSuspect, isTombstone, type Job, type JobState } from './values.ts';

export interface PageSummary {
  /** A character for each job, which is smaller than an array: its offset in the page, plus `pageOffsets` times its state's index. */
  readonly states: string;
  /** The counts of the jobs other than the stand-ins. */
  readonly hidden: JobCounts;
  readonly idHashes: Uint32Array | undefined;
  /** These three include the stand-ins. */
  readonly deadCount: number;
  readonly rememberedCount: number;
  readonly debouncedCount: number;
  /** After a failover, the jobs from this offset on are read again from the queue's log, so loading the page drops them. */
  validBefore?: number;
}

export interface EvictedPage {
  readonly standIns: Job[];
  readonly summary: PageSummary;
}

/**
 * Returns undefined if one of the jobs must stay in memory, or if too many would remain as stand-ins. A job that is due after
 * `wallMs` counts as delayed.
 */
export function evictedPageOf(jobs: readonly Job[], wallMs: number): EvictedPage | undefined {
  if (jobs.some(isActive)) return undefined;
  const firsts = new Map<string, Job>();
  const barriers = new Map<string, Barrier | undefined>();
  for (const job of jobs) {
    const [group, precedes] = groupOf(job, wallMs);
    const first = firsts.get(group);
    if (first === undefined || precedes(job, first)) firsts.set(group, job);
    if (precedes === isReadyEarlier) barriers.set(group, lastBarrierOf(job, barriers.get(group)));
  }
  if (!isWorthEvicting(bytesOfJobs(jobs), firsts.size)) return undefined;
  const kept = new Set(firsts.values());
  const hidden = jobs.filter((job) => !kept.has(job));
  const hashes = jobs.filter(({ id }) => id !== '').map(({ id }) => hashOfId(id));
  const codes = jobs.map(({ offset, state }) => (offset % pageOffsets) + pageOffsets * jobStates.indexOf(state));
  return {
    standIns: Array.from(firsts, ([group, job]) =>
      standInOf(job, group.startsWith('delayed') ? 'delayed' : 'others', barriers.get(group)),
    ),
    summary: {
      states: String.fromCharCode(...codes),
      hidden: countJobs(hidden, wallMs),
      idHashes: hashes.length === 0 ? undefined : Uint32Array.from(hashes),
      deadCount: jobs.filter(({ state }) => state === 'archived').length,
      rememberedCount: jobs.filter(({ state }) => state === 'acknowledged').length,
      debouncedCount: jobs.filter(isDebounced).length,
    },
  };
}

/** Returns the offset and the state of each job of the page with this number, in order. */
export function statesOf({ states }: PageSummary, number: number): Pick<Job, 'offset' | 'state'>[] {
  const jobs: Pick<Job, 'offset' | 'state'>[] = [];
  for (let index = 0; index < states.length; index++) {
    const code = states.charCodeAt(index);
    jobs.push({ offset: number * pageOffsets + (code % pageOffsets), state: stateOfCode(code) });
  }
  return jobs;
}

/** Returns undefined if the page has no such job. */
export function stateIn({ states }: PageSummary, offset: number): JobState | undefined {
  for (let index = 0; index < states.length; index++) {
    const code = states.charCodeAt(index);
    if (code % pageOffsets === offset % pageOffsets) return stateOfCode(code);
  }
  return undefined;
}

function stateOfCode(code: number): JobState {
  return jobStates[Math.floor(code / pageOffsets)] as JobState;
}

/** Whether the queue may change the job without being able to wait for its page. */
function isActive(job: Job): boolean {
  const mustBeDiscarded = job.isReplaced === true && job.state === 'available';
  return job.lease !== undefined || job.holdsQueue === true || mustBeDiscarded || isTombstone(job);
}

/** Returns a name for the job's heap in the schedule, and that heap's order. */
function groupOf(job: Job, wallMs: number): [name: string, order: Order] {
  if (job.state !== 'available') return [job.state, isDueEarlier];
  // A started job holds its key, so no other job can stand for it.
  if (job.key !== 0 && job.attempt > 0) return [`front ${job.offset}`, isDueEarlier];
  if (job.dueMs > wallMs) return [passesWhenDue(job) ? 'delayed, passing' : 'delayed', isDueEarlier];
  if (job.key !== 0) return [`${job.key} ${isTimed(job)}`, isReadyEarlier];
  if (isSuspect(job)) return ['suspect', isEarlierSuspect];
  if (job.attempt > 0) return ['returning', returnsEarlier];
  return [isTimed(job) ? 'timed' : 'untimed', startsEarlier];
}

function standInOf(job: Job, standsFor: 'delayed' | 'others', last: Barrier | undefined): Job {
  const { partition, offset, key, addedMs, dueMs, priority, firstAddedMs } = job;
  // The order depends on whether there is an error.
  const error = job.error === '' ? '' : 'evicted';
  const standIn = createJob({ partition, offset, key, id: '', addedMs, dueMs, error });
  standIn.state = job.state;
  standIn.attempt = job.attempt;
  standIn.expirations = job.expirations;
  standIn.standsFor = standsFor;
  if (priority !== undefined) standIn.priority = priority;
  if (firstAddedMs !== undefined) standIn.firstAddedMs = firstAddedMs;
  if (job.barrier !== undefined) standIn.barrier = job.barrier;
  if (job.isPromoted) standIn.isPromoted = true;
  if (job.keepsOffset) standIn.keepsOffset = true;
  // A barrier can be a whole job, which must not stay in memory.
  if (last !== undefined && last !== job) standIn.lastBarrier = { addedMs: last.addedMs, offset: last.offset };
  return standIn;
}
