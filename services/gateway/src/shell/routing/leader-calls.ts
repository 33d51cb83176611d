/**
 * Runs a call that has parts for several partitions. It finds their leaders, calls them in parallel and retries the
 * retriable parts until the deadline. Every part gets exactly one result, and a slow leader does not delay retries at
 * other leaders.
 *
 * A part with an unknown outcome is retried only if it is marked as safe to retry; see `domain/retry.ts`.
 */
import { assert, DomainError, type ErrorName, isDomainError, type TopicPartitionName } from '@fleetmq/shared';
import type { Leader, Location } from '../../domain/locate.ts';
import {
  type Failure,
  failureInBody,
  isFinal,
  isOpen,
  isRefusedWhole,
  stepAtLeader,
  unansweredError,
  unknownError,
} from '../../domain/retry.ts';
import type { RoutingPolicy, Upstreams } from './upstreams.ts';

/** A leader's encoded result for one part, with its error code and message. */
export interface PartOutcome {
  readonly code: ErrorName | 'OK';
  readonly message: string;
  readonly content: Uint8Array;
}

/** The options that an attempt passes to the transport. */
export interface AttemptOptions {
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

export interface LeaderCall<Part extends TopicPartitionName> extends RoutingPolicy {
  readonly parts: readonly Part[];
  /** The ID that the parts' topic must have. By default, any topic with that name matches. */
  readonly topicId?: string | undefined;
  /** Returns the error for a partition that the caller may not use, which is not even looked up. */
  readonly denial: (topic: string, partition: number) => DomainError | undefined;
  /** Whether the call has side effects, so that an unknown outcome matters. */
  readonly isWrite: boolean;
  /**
   * If true, a leader's rejection of the whole request fails the whole call instead of each part. This is for reads,
   * which cannot be partly applied.
   */
  readonly failsWhole?: boolean;
  /** Whether a part may be retried after an attempt with an unknown outcome. */
  readonly isSafe: (part: Part) => boolean;
  /** Whether an error from a retry also applies to an earlier attempt with an unknown outcome. Default: `isFinal`. */
  readonly isFinal?: ((code: ErrorName) => boolean) | undefined;
  /**
   * Makes one attempt and returns the outcomes in the order of `parts`. Throws a DomainError if the leader rejected the
   * whole request or was unreachable. `isRetry` says whether an earlier attempt of one of the parts may have taken effect.
   */
  readonly send: (
    leader: Leader,
    parts: readonly Part[],
    options: AttemptOptions,
    isRetry: boolean,
  ) => Promise<readonly PartOutcome[]>;
  /** Encodes the result of a part that failed in the gateway. */
  readonly refuse: (part: Part, error: DomainError) => Uint8Array;
  /** How long to keep retrying a part that no leader has served. */
  readonly retryMs: number;
  /** The remainder of the caller's deadline. An attempt that is still in flight after it has an unknown outcome. */
  readonly attemptMs: number;
  readonly signal: AbortSignal;
}

interface Pending<Part> {
  readonly part: Part;
  readonly index: number;
  failure: Failure;
  /** Whether the failure is a leader's result for this part. */
  isFromLeader?: boolean;
  /** Whether an attempt had an unknown outcome, so that the write may have taken effect. */
  isOpen: boolean;
}

interface Group<Part> {
  /** Undefined if these partitions currently have no leader. */
  readonly leader: Leader | undefined;
  readonly pending: Pending<Part>[];
}

const notAsked: Failure = { code: 'NOT_AVAILABLE', message: 'no attempt was made', outcomeUnknown: false };
const notLed: Failure = { code: 'NOT_AVAILABLE', message: 'it currently has no leader', outcomeUnknown: false };

/** Returns the results in the order of the parts. Throws the signal's reason if the caller cancels. */
export async function callLeaders<Part extends TopicPartitionName>(
  upstreams: Upstreams,
  call: LeaderCall<Part>,
): Promise<Uint8Array[]> {
  const denials = call.parts.map(({ topic, partition }) => call.denial(topic, partition));
  await upstreams.lookFor(call.parts.filter((_, index) => denials[index] === undefined));
  const run = new CallRun(upstreams, call);
  const pending: Pending<Part>[] = [];
  call.parts.forEach((part, index) => {
    const denial = denials[index];
    if (denial === undefined) pending.push({ part, index, failure: notAsked, isOpen: false });
    else run.results[index] = call.refuse(part, denial);
  });
  await run.settle(pending, 1);
  return run.results;
}

class CallRun<Part extends TopicPartitionName> {
  readonly results: Uint8Array[];
  readonly #upstreams: Upstreams;
  readonly #call: LeaderCall<Part>;
  readonly #startedAtMs: number;

  constructor(upstreams: Upstreams, call: LeaderCall<Part>) {
    this.#upstreams = upstreams;
    this.#call = call;
    this.#startedAtMs = upstreams.clock.monotonicMs();
    this.results = new Array<Uint8Array>(call.parts.length);
  }

  async settle(pending: readonly Pending<Part>[], attempt: number): Promise<void> {
    await Promise.all(this.#groupByLeader(pending).map((group) => this.#settleGroup(group, attempt)));
  }

  async #settleGroup({ leader, pending }: Group<Part>, attempt: number): Promise<void> {
    const { retryMs, signal, failsFast } = this.#call;
    if (leader === undefined && failsFast) {
      for (const each of pending) this.#giveUp(each);
      return;
    }
    const again = leader === undefined ? pending : await this.#ask(leader, pending);
    if (again.length === 0) return;
    await this.#upstreams.beforeRetry(attempt, Math.max(0, retryMs - this.#spentMs()), signal);
    if (signal.aborted) throw signal.reason;
    if (this.#spentMs() < retryMs) {
      await this.settle(again, attempt + 1);
      return;
    }
    for (const each of again) this.#giveUp(each);
  }

  /** A partition that does not exist gets its error immediately and is left out of the groups. */
  #groupByLeader(pending: readonly Pending<Part>[]): Group<Part>[] {
    const groups = new Map<string | undefined, Group<Part>>();
    for (const each of pending) {
      const location = this.#upstreams.locate(each.part, this.#call.topicId);
      if (location.kind === 'missing') {
        if (each.isOpen && !this.#isFinal(location.error.code)) this.#giveUp(each);
        else this.results[each.index] = this.#call.refuse(each.part, location.error);
        continue;
      }
      const leader = location.kind === 'leader' ? location.leader : undefined;
      if (leader === undefined) [each.failure, each.isFromLeader] = [notLed, false];
      const group = groups.get(leader?.url);
      if (group === undefined) groups.set(leader?.url, { leader, pending: [each] });
      else group.pending.push(each);
    }
    return [...groups.values()];
  }

  /** Makes one attempt at one leader, and returns the parts that must be retried. */
  async #ask(leader: Leader, pending: readonly Pending<Part>[]): Promise<Pending<Part>[]> {
    const { attemptMs, signal, isSafe, failsWhole = false, failsFast } = this.#call;
    const parts = pending.map((each) => each.part);
    const timeoutMs = Math.max(1, attemptMs - this.#spentMs());
    const isRetry = pending.some((each) => each.isOpen);
    const send = (attempt: AbortSignal) => this.#call.send(leader, parts, { signal: attempt, timeoutMs }, isRetry);
    const isLeft = (): boolean =>
      (failsFast && this.#upstreams.isFenced(leader)) ||
      !parts.some((part) => isLedBy(this.#upstreams.locate(part), leader));
    // Judging a part may mean parsing it, so all but the first are judged only once the leader is gone.
    const mayAbandon = (): boolean => isLeft() && parts.every(isSafe);
    let outcomes: readonly PartOutcome[];
    try {
      outcomes = await (isSafe(parts[0] as Part) ? untilLeft(this.#upstreams, signal, mayAbandon, send) : send(signal));
      assert(outcomes.length === parts.length, 'every part must have a result');
    } catch (thrown) {
      if (!isDomainError(thrown) || signal.aborted || (failsWhole && isRefusedWhole(thrown))) throw thrown;
      return pending.filter((each) => !this.#finish(each, thrown));
    }
    return pending.filter((each, position) => !this.#take(each, outcomes[position] as PartOutcome));
  }

  /** Records a part's outcome. Returns false if the part must be retried. */
  #take(each: Pending<Part>, { code, message, content }: PartOutcome): boolean {
    if (code !== 'OK') return this.#finish(each, failureInBody(code, message), content);
    this.results[each.index] = content;
    return true;
  }

  /** Records a part's failure. Returns false if the part must be retried. */
  #finish(each: Pending<Part>, failure: Failure, content?: Uint8Array): boolean {
    const { part, index } = each;
    const step = stepAtLeader(failure, this.#call.isSafe(part));
    const wasOpen = each.isOpen;
    // A read's last attempt is usually cut short by the deadline, which says less than a leader's earlier reason.
    if (this.#call.isWrite || failure.code !== 'TIMEOUT' || !each.isFromLeader)
      [each.failure, each.isFromLeader] = [failure, content !== undefined];
    each.isOpen = this.#call.isWrite && (wasOpen || isOpen(failure));
    if (step === 'retry') return false;
    if (step === 'unknown' || (wasOpen && !this.#isFinal(failure.code))) this.#giveUp(each);
    else this.results[index] = content ?? this.#call.refuse(part, asDomainError(failure));
    return true;
  }

  /** Sets the error result of a part that never got a definite response. */
  #giveUp({ part, index, failure, isOpen: mayBeDone }: Pending<Part>): void {
    const error = mayBeDone
      ? unknownError(nameOf(part), failure.message)
      : unansweredError(nameOf(part), this.#spentMs(), failure.message);
    this.results[index] = this.#call.refuse(part, error);
  }

  #isFinal(code: ErrorName): boolean {
    return (this.#call.isFinal ?? isFinal)(code);
  }

  #spentMs(): number {
    return this.#upstreams.clock.monotonicMs() - this.#startedAtMs;
  }
}

/**
 * Runs one attempt that is safe to retry, and aborts it with an unknown outcome once `isLeft` returns true. `isLeft` is
 * checked after each metadata change, so that a hung broker does not use up the caller's deadline after another broker
 * has taken over.
 */
export async function untilLeft<Answer>(
  upstreams: Upstreams,
  signal: AbortSignal,
  isLeft: () => boolean,
  attempt: (signal: AbortSignal) => Promise<Answer>,
): Promise<Answer> {
  const left = new AbortController();
  const onAbort = (): void => left.abort(signal.reason);
  signal.addEventListener('abort', onAbort, { once: true });
  if (signal.aborted) onAbort();
  const stopListening = upstreams.onChange(() => {
    if (!isLeft()) return;
    left.abort(new DomainError('NOT_AVAILABLE', 'another broker has taken over', { outcomeUnknown: true }));
  });
  try {
    return await attempt(left.signal);
  } finally {
    stopListening();
    signal.removeEventListener('abort', onAbort);
  }
}

/** Also returns true while no new leader is known, because the previous one may still be serving. */
export function isLedBy(location: Location | undefined, leader: Leader): boolean {
  if (location === undefined || location.kind === 'none') return true;
  return location.kind === 'leader' && location.leader.url === leader.url;
}

function asDomainError(failure: Failure): DomainError {
  return isDomainError(failure) ? failure : new DomainError(failure.code, failure.message);
}

function nameOf({ topic, partition }: TopicPartitionName): string {
  return `partition ${partition} of ${topic}`;
}

/** The time reserved before a deadline for assembling and sending the response. */
const answerMarginMs = 50;

/** Returns how long a call may spend on its leaders, which is its deadline minus a margin. */
export function budgetMs(deadlineMs: number | undefined, defaultMs: number): number {
  if (deadlineMs === undefined) return defaultMs;
  return Math.max(1, deadlineMs - Math.min(answerMarginMs, deadlineMs / 10));
}
