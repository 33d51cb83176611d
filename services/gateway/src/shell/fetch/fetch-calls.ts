/**
 * Fetches from multiple leaders. With one leader, the caller's long poll is forwarded as it is. With several, a first
 * round that does not wait collects the available data and every partition's watermarks. If that is not enough, all
 * leaders are long-polled in parallel. As soon as enough data has arrived, the response is sent and the other polls are
 * canceled; their partitions report the results of the first round.
 *
 * Failed partitions are retried while there is time left and nothing else to return. A leader change never reaches the
 * caller as NOT_LEADER. A partition whose tiered storage is down would end every poll at once, so the others are polled
 * without it for `patienceMs`, which also paces the caller's retries.
 */

import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { storedInflationLimits } from '@fleetmq/record';
import type { RawContext, RawMessage } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { chunksOf, DomainError, isDomainError, type Lease, runningMs, whenAborted } from '@fleetmq/shared';
import type { Leader } from '../../domain/locate.ts';
import {
  type Failure,
  failureInBody,
  isRefusedWhole,
  isStoreOutage,
  stepAfter,
  stepAtLeader,
  unansweredError,
} from '../../domain/retry.ts';
import { type Entry, errorResult, fetchLayout, joinAnswer, joinRequest, type Result } from '../../wire/entries.ts';
import {
  encodeBudget,
  type FetchBounds,
  type FetchBudget,
  type Fetched,
  type FetchParams,
  fetchOffsetOf,
  fitResults,
  readFetch,
  shareOf,
  summarize,
} from '../../wire/fetch.ts';
import { fittingContent } from '../../wire/oversized-result.ts';
import { readWithin } from '../budgets.ts';
import { outcomesOf } from '../produce/produce-calls.ts';
import { budgetMs } from '../routing/leader-calls.ts';
import { forwardedHeaders, leaderEntriesMax, type Upstreams } from '../routing/upstreams.ts';
import { type LateReads, lateAfterMs } from './late-reads.ts';

export interface FetchContext extends Pick<RawContext, 'signal' | 'deadlineMs' | 'header' | 'values' | 'draining'> {
  /**
   * The state of one consumer at one isolation level, with which a fetch does not wait for the slowest of several leaders.
   * The results of that leader's partitions then have no bytes.
   */
  readonly lateReads?: LateReads<Result>;
}

/** The state of one partition in a fetch. */
interface Slot {
  readonly entry: Entry;
  readonly fetchOffset: number;
  /** The result to return, once there is one. */
  fetched: Fetched | undefined;
  failure: Failure | undefined;
  /** The leader's result, if its tiered storage is down. This fetch does not request the partition again. */
  outage?: Fetched;
  /** Whether the result is empty although there are records, as while the leader loads them from tiered storage. */
  isLoading?: boolean;
}

interface Group {
  readonly leader: Leader;
  readonly slots: Slot[];
  /** Present if the fetch may end without this leader's response. */
  readonly lateReads?: LateReads<Result> | undefined;
  isLate?: boolean;
}

/** Applies to a call without a deadline. */
const deadlineDefaultMs = 60_000;
/** Even a fetch that does not long-poll waits this long for a leader to be found. */
export const patienceMs = 500;
/** How much later than the requested wait a leader's response to a long poll may arrive. After a pause, the poll is retried. */
const graceMs = 2_000;
/** A fetch without records waits at least this long for those being loaded, because an empty response looks like the end. */
const storeWaitMs = 2_000;

/** Serves an encoded FetchRequest. */
export async function fetchRaw(
  upstreams: Upstreams,
  request: Uint8Array,
  context: FetchContext,
  bounds: FetchBounds,
): Promise<RawMessage> {
  const ask = readFetch(request, bounds);
  const { results, release } = await fetchForCaller(upstreams, ask, context, bounds);
  return { pieces: joinAnswer(results, fetchLayout), release };
}

/** Like `fetchPartitions`, for results that are forwarded as they are, and that count as a response. */
export async function fetchForCaller(
  upstreams: Upstreams,
  ask: FetchParams,
  context: FetchContext,
  { messageBytesMax = Number.POSITIVE_INFINITY }: FetchBounds,
): Promise<FetchedResults> {
  const { results, release } = await fetchOnce(upstreams, ask, context, undefined);
  return {
    results: results.map((content, index) => fittingContent(ask.entries[index] as Entry, content, messageBytesMax)),
    release,
  };
}

/** The results are views into the leaders' responses, not copies. */
export interface FetchedResults {
  readonly results: readonly Uint8Array[];
  /** Releases the buffers. Call it only after the bytes have been sent. Not calling it is safe. */
  readonly release: () => void;
}

/**
 * Returns one result per entry, in request order, limited to about `maxBytes` in total. If they do not all fit, the entry at
 * `turn` comes first. A large batch waits for the memory to work on it.
 */
export async function fetchPartitions(
  upstreams: Upstreams,
  ask: FetchParams,
  context: FetchContext,
  turn?: number,
): Promise<FetchedResults> {
  const claim = upstreams.batchBudget.claim(context);
  const read = (): Promise<FetchedResults> => fetchOnce(upstreams, ask, context, turn);
  const { results, release } = await readWithin(claim, context, read, largeBatches);
  if (claim.bytes === 0) return { results, release };
  return {
    results,
    release() {
      release();
      claim.release();
    },
  };
}

const largeBatches = {
  sizeOf: ({ results }: FetchedResults): number =>
    results.find(({ length }) => length > storedInflationLimits.inflatedBytesMax)?.length ?? 0,
  free: ({ release }: FetchedResults): void => release(),
};

async function fetchOnce(
  upstreams: Upstreams,
  ask: FetchParams,
  context: FetchContext,
  turn: number | undefined,
): Promise<FetchedResults> {
  const fetch = new PartitionsFetch(upstreams, ask, context);
  const results = fitResults(await fetch.run(), ask.maxBytes, turn ?? upstreams.nextTurn());
  return {
    results,
    release() {
      for (const lease of fetch.leases) lease.release();
    },
  };
}

class PartitionsFetch {
  readonly #upstreams: Upstreams;
  readonly #ask: FetchParams;
  readonly #context: FetchContext;
  /** The leases on the buffers of all responses received so far. */
  readonly leases: Lease[] = [];
  readonly #slots: readonly Slot[];
  readonly #startedAtMs: number;
  readonly #startedRunningMs: number;
  readonly #budgetMs: number;
  /** The duration of the long poll, measured from `#startedAtMs`. */
  #waitMs: number;
  /** How long to keep looking for leaders, measured from `#startedRunningMs`. */
  #patienceMs: number;

  constructor(upstreams: Upstreams, ask: FetchParams, context: FetchContext) {
    this.#upstreams = upstreams;
    this.#ask = ask;
    this.#context = context;
    this.#slots = ask.entries.map((entry) => ({
      entry,
      fetchOffset: fetchOffsetOf(entry),
      fetched: undefined,
      failure: undefined,
    }));
    this.#startedAtMs = upstreams.clock.monotonicMs();
    this.#startedRunningMs = runningMs(upstreams.clock);
    this.#budgetMs = budgetMs(context.deadlineMs, deadlineDefaultMs);
    this.#waitMs = Math.min(ask.maxWaitMs, this.#budgetMs);
    this.#patienceMs = Math.min(this.#budgetMs, Math.max(this.#waitMs, patienceMs));
  }

  async run(): Promise<readonly Fetched[]> {
    const { signal, draining } = this.#context;
    const rights = rightsOf(this.#context);
    const allowed: Entry[] = [];
    for (const slot of this.#slots) {
      const denial = rights.denial('READ', 'topic', slot.entry.topic, slot.entry.partition);
      if (denial === undefined) allowed.push(slot.entry);
      else slot.fetched = failedResult(slot, denial);
    }
    await this.#upstreams.lookFor(allowed);
    for (let attempt = 1; ; attempt++) {
      // A poll that is interrupted by shutdown has no response, so one last round follows that does not wait.
      const isLast = draining.aborted;
      await this.#look();
      if (signal.aborted) throw signal.reason;
      if (this.#hasNews() || isLast) break;
      if (this.#slots.some(({ outage }) => outage !== undefined)) this.#waitUntil(patienceMs);
      else if (this.#awaitsStore()) this.#waitUntil(Math.max(this.#waitMs, storeWaitMs));
      else if (this.#slots.every((slot) => slot.fetched !== undefined)) break;
      const ranMs = runningMs(this.#upstreams.clock) - this.#startedRunningMs;
      const leftMs = Math.min(this.#patienceMs - ranMs, this.#budgetMs - this.#spentMs());
      if (leftMs <= 0) break;
      if (!draining.aborted) await this.#upstreams.beforeRetry(attempt, leftMs, signal);
    }
    if (this.#awaitsStore() && !this.#hasNews()) {
      const error = new DomainError('NOT_AVAILABLE', 'the records are still being read from the store');
      for (const slot of this.#slots) if (slot.isLoading) slot.fetched = failedResult(slot, error);
    }
    return this.#slots.map((slot) => slot.fetched ?? slot.outage ?? this.#refused(slot));
  }

  #hasNews(): boolean {
    return this.#slots.some(({ fetched }) => fetched !== undefined && isNews(fetched));
  }

  /** A caller with `lateReads` expects empty results. */
  #awaitsStore(): boolean {
    return this.#context.lateReads === undefined && this.#slots.some(({ isLoading }) => isLoading);
  }

  #waitUntil(spentMs: number): void {
    this.#waitMs = Math.min(this.#budgetMs, spentMs);
    this.#patienceMs = this.#waitMs;
  }

  /** Fetches every partition that has no result yet, or an empty one. */
  async #look(): Promise<void> {
    const groups = this.#groupByLeader();
    if (groups.length === 0) return;
    const { signal, draining } = this.#context;
    const waitMs = draining.aborted ? 0 : Math.max(0, this.#waitMs - this.#spentMs());
    const budget = { ...shareOf(this.#ask, groups.length), maxWaitMs: waitMs };
    const isAllOfOneLeader = groups.length === 1 && groups[0]?.slots.length === this.#slots.length;
    if (!isAllOfOneLeader || waitMs === 0) {
      await this.#askAll(groups, { ...budget, maxWaitMs: 0 }, signal);
      if (this.#isOver(groups) || waitMs === 0 || this.#spentMs() >= this.#waitMs) return;
    }
    await this.#pollAll(groups, budget);
  }

  /** A partition that does not exist gets its error immediately and is left out of the groups. */
  #groupByLeader(): Group[] {
    const groups = new Map<string, Group>();
    for (const slot of this.#slots) {
      if (slot.outage !== undefined || (slot.fetched !== undefined && isNews(slot.fetched))) continue;
      const location = this.#upstreams.locate(slot.entry);
      if (location.kind === 'missing') {
        slot.fetched = failedResult(slot, location.error);
      } else if (location.kind === 'none') {
        slot.failure = { code: 'NOT_AVAILABLE', message: 'it currently has no leader', outcomeUnknown: false };
      } else {
        const { leader } = location;
        slot.failure = undefined;
        const group = groups.get(leader.url);
        if (group === undefined) groups.set(leader.url, { leader, slots: [slot] });
        else group.slots.push(slot);
      }
    }
    const lateReads = groups.size > 1 ? this.#context.lateReads : undefined;
    return [...groups.values()].flatMap(({ leader, slots }) =>
      chunksOf(slots, leaderEntriesMax).map((chunk) => ({ leader, slots: chunk as Slot[], lateReads })),
    );
  }

  /** Whether to stop waiting, because there is enough data, an error to report, or a partition to retry. */
  #isOver(groups: readonly Group[]): boolean {
    let bytes = 0;
    for (const { fetched } of this.#slots) {
      if (fetched?.isError === true) return true;
      bytes += fetched?.dataBytes ?? 0;
    }
    return (
      bytes >= this.#ask.minBytes || groups.some(({ slots }) => slots.some(({ failure, outage }) => failure ?? outage))
    );
  }

  async #askAll(
    groups: readonly Group[],
    budget: FetchBudget,
    signal: AbortSignal,
    onAnswer?: () => void,
  ): Promise<void> {
    const ask = async (group: Group): Promise<void> => {
      await this.#askLeader(group, budget, signal);
      onAnswer?.();
    };
    await Promise.all(groups.map(ask));
  }

  /**
   * Long-polls all leaders until they have returned enough data in total or another leader has to be called, and then
   * cancels the remaining polls.
   */
  async #pollAll(groups: readonly Group[], budget: FetchBudget): Promise<void> {
    const { signal, draining } = this.#context;
    const enough = new AbortController();
    const stop = (): void => enough.abort(new DomainError('CANCELLED', 'the long poll has ended'));
    signal.addEventListener('abort', stop, { once: true });
    const stopListening = whenAborted(draining, stop);
    const stopFollowing = this.#upstreams.onChange(() => {
      if (this.#hasNewLeader()) stop();
    });
    if (signal.aborted || draining.aborted || this.#hasNewLeader()) stop();
    const lateReads = groups[0]?.lateReads;
    const lateTimer = lateReads && this.#upstreams.timers.after(budget.maxWaitMs + lateAfterMs, stop);
    if (lateReads !== undefined) lateReads.onEnd = stop;
    if (groups.some(({ leader }) => lateReads?.hasEnded(leader.brokerId))) stop();
    const polled = groups.filter(({ isLate }) => !isLate);
    try {
      await this.#askAll(polled, budget, enough.signal, () => {
        if (this.#isOver(groups)) stop();
      });
    } finally {
      signal.removeEventListener('abort', stop);
      stopListening();
      stopFollowing();
      lateTimer?.cancel();
    }
  }

  /** Whether a partition that had no leader at the start of the round has one now. */
  #hasNewLeader(): boolean {
    return this.#slots.some(
      ({ entry, failure }) => failure !== undefined && this.#upstreams.locate(entry).kind !== 'none',
    );
  }

  /** Calls one leader and records the results or failures in the slots. A canceled poll leaves the slots unchanged. */
  async #askLeader(group: Group, budget: FetchBudget, signal: AbortSignal): Promise<void> {
    const { leader, slots, lateReads } = group;
    const entries = slots.map((slot) => slot.entry);
    const message = joinRequest(this.#ask.common, entries, encodeBudget(budget));
    const timeoutMs = Math.min(Math.max(1, this.#budgetMs - this.#spentMs()), budget.maxWaitMs + graceMs);
    const options = { signal, timeoutMs, headers: forwardedHeaders(this.#context) };
    const send = async (): Promise<readonly Result[]> => {
      const { fetch: method } = ConsumerService.method;
      const answer = await this.#upstreams.transportTo(leader).rawUnary(method, message, options);
      const lease = this.#upstreams.leaseOf(answer);
      // A late response outlives this fetch.
      if (lease !== undefined && !group.isLate) this.leases.push(lease);
      return outcomesOf(answer, entries, fetchLayout);
    };
    const keyOf = ({ entry, fetchOffset }: Slot): string =>
      `${this.#upstreams.image.topicByName(entry.topic)?.topicId} ${entry.partition} ${fetchOffset}`;
    try {
      const mayBeLate = lateReads !== undefined && budget.maxWaitMs === 0;
      const onLate = (): void => {
        group.isLate = true;
      };
      const results = await (mayBeLate ? lateReads.read(leader.brokerId, slots.map(keyOf), send, onLate) : send());
      for (const [index, result] of results.entries()) if (result) takeResult(slots[index] as Slot, result);
    } catch (thrown) {
      if (!isDomainError(thrown)) throw thrown;
      if (signal.aborted) return;
      if (isRefusedWhole(thrown)) throw thrown;
      for (const slot of slots) takeFailure(slot, thrown);
    }
  }

  #refused(slot: Slot): Fetched {
    const { entry, failure, fetchOffset } = slot;
    if (failure === undefined && this.#context.lateReads !== undefined)
      return { content: new Uint8Array(0), dataBytes: 0, fetchOffset, isError: false };
    const what = `partition ${entry.partition} of ${entry.topic}`;
    return failedResult(slot, unansweredError(what, this.#spentMs(), failure?.message ?? 'its leader did not respond'));
  }

  #spentMs(): number {
    return this.#upstreams.clock.monotonicMs() - this.#startedAtMs;
  }
}

function takeResult(slot: Slot, { content }: Result): void {
  const summary = summarize(content);
  const { code, message, dataBytes, nextOffset, lastStableOffset } = summary;
  slot.isLoading = code === 'OK' && dataBytes === 0 && nextOffset === slot.fetchOffset && nextOffset < lastStableOffset;
  if (isStoreOutage(summary)) {
    slot.outage = { content, dataBytes, fetchOffset: slot.fetchOffset, isError: true };
    slot.fetched = undefined;
    return;
  }
  const failure = code === 'OK' ? undefined : failureInBody(code, message);
  const isPassing = failure !== undefined && stepAtLeader(failure, true) === 'retry';
  slot.failure = isPassing ? failure : undefined;
  slot.fetched = isPassing
    ? undefined
    : { content, dataBytes, fetchOffset: slot.fetchOffset, isError: failure !== undefined };
}

/** A timeout is retried like an unreachable leader, because a broker that hangs may no longer be the leader. */
function takeFailure(slot: Slot, error: DomainError): void {
  slot.isLoading = false;
  const isPassing = stepAfter(error, true) === 'retry';
  slot.failure = isPassing ? error : undefined;
  slot.fetched = isPassing ? undefined : failedResult(slot, error);
}

function failedResult({ entry, fetchOffset }: Slot, error: DomainError): Fetched {
  return { content: errorResult(entry, error, fetchLayout), dataBytes: 0, fetchOffset, isError: true };
}

function isNews({ dataBytes, isError }: Fetched): boolean {
  return dataBytes > 0 || isError;
}
