/**
 * What stays in memory of a page's jobs that are only in the state log. Of those that share one of the schedule's heaps, the first
 * leaves a stand-in with its turn. For example, 128 reminders leave one stand-in, which has the earliest due time.
 *
 * Invariant: no evicted job comes before its stand-in. The first entry of a heap therefore has the right turn, and the schedule's
 * order is exact, as long as the page is loaded when a stand-in is next.
 *
 * A due job with a key is in that key's line, so a campaign for many users would leave a stand-in for each job. Such jobs may therefore
 * leave their lines. They then share a stand-in, and no later job of one of their keys starts before the page is loaded.
 */

import { assert } from '@fleetmq/shared';
import { hashOfId } from '@fleetmq/shared/internal';
import { waitStartOf } from './delays.ts';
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
  rankOf,
  readyMsOf,
  returnsEarlier,
  startsEarlier,
} from './order.ts';
import { jobStates, pageOffsets } from './record-codec.ts';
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
} from './values.ts';

export interface PageSummary extends Totals {
  readonly standIns: readonly StandIn[];
  /** A character for each job, which is smaller than an array: its offset in the page, plus `pageOffsets` times its state's index. */
  readonly states: string;
  /** The counts of the jobs other than those that have left a stand-in. */
  readonly hidden: JobCounts;
  readonly idHashes: Uint32Array | undefined;
  /** The short keys of the jobs that have left their lines. */
  readonly keyHashes: Uint32Array | undefined;
  /** For each of those keys: a time that none of its jobs has its turn before. */
  readonly keyTurnsMs: Float64Array | undefined;
  /** The page's later changes concern only the jobs in memory, so a load does not read them. */
  readonly changeCount: number;
  /** After a failover, the jobs from this offset on are read again from the queue's log, so loading the page drops them. */
  validBefore: number | undefined;
}

/** These cover all evicted jobs. */
interface Totals {
  /** The jobs that have had to wait for neither a time nor a key. */
  readonly runnableCount: number;
  readonly deadCount: number;
  readonly rememberedCount: number;
  readonly debouncedCount: number;
  /** For countdowns.ts. */
  readonly lastWaitStartMs: number;
  readonly shortestWaitMs: number;
}

/** Entries that share a heap. */
interface Group {
  readonly standsFor: StandIn['standsFor'];
  first: Entry;
  lastBarrier: Barrier | undefined;
}

/** A page with no more keys than this keeps a stand-in for each. */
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
 * Returns the summary of these jobs together with those that were evicted `earlier`, or undefined if too many would leave a stand-in. A
 * job that is due after `wallMs` counts as delayed. The jobs in `unlined` leave the lines of their keys.
 */
export function summaryOf(
  jobs: readonly Job[],
  wallMs: number,
  changeCount: number,
  earlier?: PageSummary,
  unlined: ReadonlySet<Entry> = new Set(),
): PageSummary | undefined {
  assert(!jobs.some(isActive), 'an active job cannot be evicted');
  const entries = [...(earlier?.standIns ?? []), ...jobs];
  const groups = groupsOf(entries, wallMs, unlined);
  if (!isWorthEvicting(bytesOfJobs(jobs), groups.size - (earlier?.standIns.length ?? 0))) return undefined;
  const firsts = new Set(Array.from(groups.values(), ({ first }) => first));
  const hidden = entries.filter((entry) => !firsts.has(entry));
  const hashes = [...(earlier?.idHashes ?? [])];
  for (const { id } of jobs) if (id !== '') hashes.push(hashOfId(id));
  const turns = turnsByKey(unlined, earlier);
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

/**
 * Returns the jobs that should leave the lines of their keys. Those that were never delayed do not, because a queue reads only as many
 * of them as it needs.
 */
export function linesToLeave(jobs: readonly Job[], wallMs: number): Job[] {
  const isUnstarted = ({ key, state, attempt }: Job): boolean =>
    key !== 0 && state === jobState.pending && attempt === 0;
  const due = jobs.filter((job) => isUnstarted(job) && job.dueMs > job.addedMs && job.dueMs <= wallMs);
  return new Set(due.map(({ key }) => key)).size > keysMax ? due : [];
}

/** Jobs without a due time are ordered by their offsets, so no time bounds their turns. */
function turnsByKey(unlined: Iterable<Entry>, earlier: PageSummary | undefined): Map<number, number> {
  const turns = new Map<number, number>();
  for (const [index, key] of earlier?.keyHashes?.entries() ?? []) turns.set(key, earlier?.keyTurnsMs?.[index] ?? 0);
  for (const job of unlined) {
    const key = shortKeyOf(job.key);
    const turnMs = isTimed(job) ? readyMsOf(job) : 0;
    turns.set(key, Math.min(turnMs, turns.get(key) ?? turnMs));
  }
  return turns;
}

/** Returns a stand-in if the page, which may have this job's key, may also have an earlier job with it. */
export function standInBefore(job: Entry, { standIns, keyHashes, keyTurnsMs }: PageSummary): StandIn | undefined {
  const turnMs = keyTurnsMs?.[keyHashes?.indexOf(shortKeyOf(job.key)) ?? -1] ?? 0;
  if (Math.max(readyMsOf(job), job.addedMs) < turnMs) return undefined;
  return standIns.find((each) => each.standsFor === 'keyed' && !isReadyEarlier(job, each));
}

export function totalsOf(jobs: readonly Job[], others: Totals = noTotals): Totals {
  let { runnableCount, deadCount, rememberedCount, debouncedCount, lastWaitStartMs, shortestWaitMs } = others;
  for (const job of jobs) {
    if (job.state === jobState.pending && job.key === 0 && job.dueMs <= job.addedMs) runnableCount++;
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

/** Returns undefined if no such job is evicted. */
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

/** Whether the job must stay in memory, because the queue may change it without being able to wait for its page. */
export function isActive(job: Job): boolean {
  const mustBeDiscarded = job.isReplaced === true && job.state === jobState.pending;
  const mayBeReported = job.lease !== undefined || job.expiredLease !== undefined;
  return mayBeReported || job.holdsQueue === true || mustBeDiscarded || isTombstone(job);
}

function groupsOf(entries: readonly Entry[], wallMs: number, unlined: ReadonlySet<Entry>): Map<string, Group> {
  const groups = new Map<string, Group>();
  for (const entry of entries) {
    const isKeyed = entry.standsFor === 'keyed' || unlined.has(entry);
    const [name, precedes] = isKeyed ? [keyedNameOf(entry), isReadyEarlier] : heapOf(entry, wallMs);
    const standsFor = isKeyed ? 'keyed' : name.startsWith('delayed') ? 'delayed' : 'others';
    const group = groups.get(name) ?? { standsFor, first: entry, lastBarrier: undefined };
    groups.set(name, group);
    if (precedes(entry, group.first)) group.first = entry;
    if (precedes === isReadyEarlier && !isKeyed) group.lastBarrier = lastBarrierOf(entry, group.lastBarrier);
  }
  return groups;
}

/** Returns a name for the entry's heap in the schedule, and that heap's order. */
function heapOf(job: Entry, wallMs: number): [name: string, order: Order] {
  if (job.state !== jobState.pending) return [job.state, isDueEarlier];
  // A started job holds its key, so no other job can stand for it.
  if (job.key !== 0 && job.attempt > 0) return [`front ${job.offset}`, isDueEarlier];
  if (job.dueMs > wallMs || job.standsFor === 'delayed') return [delayedNameOf(job), isDueEarlier];
  if (job.key !== 0) return [`${job.key} ${isTimed(job)}`, isReadyEarlier];
  if (isSuspect(job)) return ['suspect', isEarlierSuspect];
  if (job.attempt > 0) return ['returning', returnsEarlier];
  return [isTimed(job) ? 'timed' : 'untimed', startsEarlier];
}

/** Once they are due, delayed jobs hold up others by their turns and their priorities. */
function delayedNameOf(job: Entry): string {
  const name = passesWhenDue(job) ? 'delayed, passing' : 'delayed';
  return job.priority === undefined ? name : `${name} ${rankOf(job)}`;
}

/** The first job of such a group is first both among the keys and within its key, where priorities do not apply. */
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
    // A barrier can be a whole job, which must not stay in memory.
    ...(hasOtherBarrier && { lastBarrier: { addedMs: lastBarrier.addedMs, offset: lastBarrier.offset } }),
  };
}
