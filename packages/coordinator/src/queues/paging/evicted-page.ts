/**
 * Builds the summary of a page's evicted jobs, which is all that stays in memory of them. The scheduler must still know when one
 * of those jobs is next. So for each of its heaps that had some of them, the first job leaves a stand-in, which sorts as that job
 * did. For example, 128 delayed jobs leave one stand-in, which has the earliest due time.
 *
 * Invariant: no evicted job comes before its stand-in. The scheduler's order is therefore exact, as long as the page is loaded
 * whenever a stand-in is next.
 *
 * A due job with a key is on that key's wait list, so a page with due jobs for 128 different keys would leave 128 stand-ins. Such
 * jobs may therefore be *unlisted*: they leave their wait lists, and share one stand-in. A later job with one of their keys then
 * cannot start until the page is loaded.
 */

import { assert, hashOfId } from '@fleetmq/shared';
import { waitStartOf } from '../jobs/delays.ts';
import { countJobs, type JobCounts } from '../jobs/job-counts.ts';
import { bytesOfJobs, isWorthEvicting } from '../memory/memory.ts';
import {
  isDueEarlier,
  isEarlierSuspect,
  isReadyEarlier,
  isTimed,
  lastBarrierOf,
  type Order,
  passesWhenDue,
  rankOf,
  readyMsOf,
  returnsEarlier,
  startsEarlier,
} from '../scheduling/order.ts';
import { jobStates, pageOffsets } from '../storage/record-codec.ts';
import {
  type Barrier,
  type Entry,
  hasError,
  isDebounced,
  isSuspect,
  isTombstone,
  type Job,
  type JobState,
  jobState,
  type StandIn,
  shortKeyOf,
} from '../values.ts';

export interface PageSummary extends Totals {
  readonly standIns: readonly StandIn[];
  /**
   * One character for each evicted job, which takes less memory than an array. Its code is the job's offset in the page, plus
   * `pageOffsets` times the index of the job's state.
   */
  readonly states: string;
  /** The counts of the evicted jobs, except those that have left a stand-in. */
  readonly hidden: JobCounts;
  readonly idHashes: Uint32Array | undefined;
  /** The short keys (`shortKeyOf`) of the unlisted jobs. */
  readonly keyHashes: Uint32Array | undefined;
  /** For each of those keys: a lower bound for the turns of its unlisted jobs. */
  readonly keyTurnsMs: Float64Array | undefined;
  /** How many change records the page had when it was evicted. Later ones concern only jobs in memory, so a load skips them. */
  readonly changeCount: number;
  /** Set after a failover. The jobs from this offset on will be read again from the queue's log, so loading the page drops them. */
  validBefore: number | undefined;
}

/** Totals over all evicted jobs of a page, including those that have left a stand-in. */
interface Totals {
  /** The pending jobs that were never delayed, which count toward the look-ahead. */
  readonly runnableCount: number;
  readonly deadCount: number;
  readonly rememberedCount: number;
  readonly debouncedCount: number;
  /** When the latest delay or backoff began, and the length of the shortest. See countdowns.ts. */
  readonly lastWaitStartMs: number;
  readonly shortestWaitMs: number;
}

/** The evicted jobs that were in the same heap of the scheduler, and so share a stand-in. */
interface Group {
  readonly standsFor: StandIn['standsFor'];
  first: Entry;
  lastBarrier: Barrier | undefined;
}

/** If a page's due jobs have at most this many keys, each key keeps its own stand-in, and no job is unlisted. */
const keysMax = 16;

const noTotals: Totals = {
  runnableCount: 0,
  deadCount: 0,
  rememberedCount: 0,
  debouncedCount: 0,
  lastWaitStartMs: 0,
  shortestWaitMs: Number.POSITIVE_INFINITY,
};

/**
 * Returns the summary of these jobs together with those that were evicted `earlier`. Returns undefined if the stand-ins would
 * take so much memory that evicting is not worthwhile. A job that is due after `wallMs` counts as delayed.
 */
export function summaryOf(
  jobs: readonly Job[],
  wallMs: number,
  changeCount: number,
  earlier?: PageSummary,
  unlisted: ReadonlySet<Entry> = new Set(),
): PageSummary | undefined {
  assert(!jobs.some(isActive), 'an active job cannot be evicted');
  const entries = [...(earlier?.standIns ?? []), ...jobs];
  const groups = groupsOf(entries, wallMs, unlisted);
  if (!isWorthEvicting(bytesOfJobs(jobs), groups.size - (earlier?.standIns.length ?? 0))) return undefined;
  const firsts = new Set(Array.from(groups.values(), ({ first }) => first));
  const hidden = entries.filter((entry) => !firsts.has(entry));
  const hashes = [...(earlier?.idHashes ?? [])];
  for (const { id } of jobs) if (id !== '') hashes.push(hashOfId(id));
  const turns = turnsByKey(unlisted, earlier);
  const codes = jobs.map(({ offset, state }) => (offset % pageOffsets) + pageOffsets * jobStates.indexOf(state));
  return {
    standIns: Array.from(groups.values(), standInOf),
    states: (earlier?.states ?? '') + String.fromCharCode(...codes),
    hidden: countJobs(hidden, wallMs, earlier?.hidden),
    idHashes: hashes.length === 0 ? undefined : new Uint32Array(hashes),
    keyHashes: turns.size === 0 ? undefined : Uint32Array.from(turns.keys()),
    keyTurnsMs: turns.size === 0 ? undefined : Float64Array.from(turns.values()),
    changeCount,
    validBefore: earlier?.validBefore,
    ...totalsOf(jobs, earlier),
  };
}

/** Returns the jobs that should be unlisted when they are evicted. */
export function jobsToUnlist(jobs: readonly Job[], wallMs: number): Job[] {
  const isUnstarted = ({ key, state, attempt }: Job): boolean =>
    key !== 0 && state === jobState.pending && attempt === 0;
  const due = jobs.filter((job) => isUnstarted(job) && job.dueMs <= wallMs);
  return new Set(due.map(({ key }) => key)).size > keysMax ? due : [];
}

/**
 * Returns the earliest turn of each key. It is 0 for a key that has a job without a due time, because such jobs are ordered by
 * offset.
 */
function turnsByKey(unlisted: Iterable<Entry>, earlier: PageSummary | undefined): Map<number, number> {
  const turns = new Map<number, number>();
  for (const [index, key] of earlier?.keyHashes?.entries() ?? []) turns.set(key, earlier?.keyTurnsMs?.[index] ?? 0);
  for (const job of unlisted) {
    const key = shortKeyOf(job.key);
    const turnMs = isTimed(job) ? readyMsOf(job) : 0;
    turns.set(key, Math.min(turnMs, turns.get(key) ?? turnMs));
  }
  return turns;
}

/** Returns the stand-in of the page's unlisted jobs, if one of them may have this job's key and come before it. */
export function standInBefore(job: Entry, { standIns, keyHashes, keyTurnsMs }: PageSummary): StandIn | undefined {
  const turnMs = keyTurnsMs?.[keyHashes?.indexOf(shortKeyOf(job.key)) ?? -1] ?? 0;
  if (Math.max(readyMsOf(job), job.addedMs) < turnMs) return undefined;
  return standIns.find((each) => each.standsFor === 'keyed' && !isReadyEarlier(job, each));
}

export function totalsOf(jobs: readonly Job[], others: Totals = noTotals): Totals {
  let { runnableCount, deadCount, rememberedCount, debouncedCount, lastWaitStartMs, shortestWaitMs } = others;
  for (const job of jobs) {
    if (job.state === jobState.pending && job.dueMs <= job.addedMs) runnableCount++;
    if (job.state === jobState.dead) deadCount++;
    if (job.state === jobState.finished) rememberedCount++;
    if (isDebounced(job)) debouncedCount++;
    if (job.waitMs) shortestWaitMs = Math.min(shortestWaitMs, job.waitMs);
    lastWaitStartMs = Math.max(lastWaitStartMs, waitStartOf(job));
  }
  return { runnableCount, deadCount, rememberedCount, debouncedCount, lastWaitStartMs, shortestWaitMs };
}

/** Returns the offset and the state of each evicted job of the page with this number. */
export function statesOf({ states }: PageSummary, number: number): Pick<Job, 'offset' | 'state'>[] {
  const jobs: Pick<Job, 'offset' | 'state'>[] = [];
  for (let index = 0; index < states.length; index++) {
    const code = states.charCodeAt(index);
    jobs.push({ offset: number * pageOffsets + (code % pageOffsets), state: stateOfCode(code) });
  }
  return jobs;
}

/** Returns the state of the evicted job at this offset, or undefined if the page has none there. */
export function stateIn({ states }: PageSummary, offset: number): JobState | undefined {
  const wanted = offset % pageOffsets;
  for (let index = 0; index < states.length; index++) {
    const code = states.charCodeAt(index);
    if (code % pageOffsets === wanted) return stateOfCode(code);
  }
  return undefined;
}

function stateOfCode(code: number): JobState {
  return jobStates[Math.floor(code / pageOffsets)] as JobState;
}

/** Whether the job must stay in memory, because a report or a timer may change it, and those cannot wait for a page to load. */
export function isActive(job: Job): boolean {
  const mustBeDiscarded = job.isReplaced === true && job.state === jobState.pending;
  const mayBeReported = job.lease !== undefined || job.expiredLease !== undefined;
  return mayBeReported || job.holdsQueue === true || mustBeDiscarded || isTombstone(job);
}

function groupsOf(entries: readonly Entry[], wallMs: number, unlisted: ReadonlySet<Entry>): Map<string, Group> {
  const groups = new Map<string, Group>();
  for (const entry of entries) {
    const isKeyed = entry.standsFor === 'keyed' || unlisted.has(entry);
    const [name, precedes] = isKeyed ? [keyedNameOf(entry), isReadyEarlier] : heapOf(entry, wallMs);
    const standsFor = isKeyed ? 'keyed' : name.startsWith('delayed') ? 'delayed' : 'others';
    const group = groups.get(name) ?? { standsFor, first: entry, lastBarrier: undefined };
    groups.set(name, group);
    if (precedes(entry, group.first)) group.first = entry;
    if (precedes === isReadyEarlier && !isKeyed) group.lastBarrier = lastBarrierOf(entry, group.lastBarrier);
  }
  return groups;
}

/** Returns a name for the scheduler's heap that holds the entry, and the order of that heap. */
function heapOf(job: Entry, wallMs: number): [name: string, order: Order] {
  if (job.state !== jobState.pending) return [job.state, isDueEarlier];
  // A job that has started keeps its key during its backoff, so it needs a stand-in of its own.
  if (job.key !== 0 && job.attempt > 0) return [`front ${job.offset}`, isDueEarlier];
  if (job.dueMs > wallMs || job.standsFor === 'delayed') return [delayedNameOf(job), isDueEarlier];
  if (job.key !== 0) return [`${job.key} ${isTimed(job)}`, isReadyEarlier];
  if (isSuspect(job)) return ['suspect', isEarlierSuspect];
  if (job.attempt > 0) return ['returning', returnsEarlier];
  return [isTimed(job) ? 'timed' : 'untimed', startsEarlier];
}

/**
 * Delayed jobs share a stand-in only if they will hold up the same other jobs when they are due. That depends on their priority,
 * and on whether their turn is before their due time.
 */
function delayedNameOf(job: Entry): string {
  const name = passesWhenDue(job) ? 'delayed, passing' : 'delayed';
  return job.priority === undefined ? name : `${name} ${rankOf(job)}`;
}

/**
 * Unlisted jobs share a stand-in only if they have the same priority. Priorities apply between keys but not within a key, so only
 * then is the group's first job first in both orders.
 */
function keyedNameOf(job: Entry): string {
  return `keyed ${isTimed(job)} ${rankOf(job)} ${job.isPromoted === true}`;
}

function standInOf({ standsFor, first, lastBarrier }: Group): StandIn {
  const { partition, offset, key, addedMs, state, dueMs, attempt, expirations } = first;
  const { priority, firstAddedMs, barrier, isPromoted, keepsOffset } = first;
  const hasOtherBarrier = lastBarrier !== undefined && lastBarrier !== first;
  return {
    partition,
    offset,
    key: standsFor === 'keyed' ? 0 : key,
    addedMs,
    state,
    dueMs,
    attempt,
    expirations,
    standsFor,
    hasError: hasError(first),
    heap: undefined,
    heapIndex: 0,
    ...(priority !== undefined && { priority }),
    ...(firstAddedMs !== undefined && { firstAddedMs }),
    ...(barrier !== undefined && { barrier }),
    ...(isPromoted && { isPromoted }),
    ...(keepsOffset && { keepsOffset }),
    // `lastBarrier` may be a whole evicted job, so only its two fields are copied.
    ...(hasOtherBarrier && { lastBarrier: { addedMs: lastBarrier.addedMs, offset: lastBarrier.offset } }),
  };
}
