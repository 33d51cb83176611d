/**
 * Acts as a group member for the duration of one Pull, and keeps the cursor up to date.
 *
 * Invariants: only positions that the caller has sent back are committed. A partition is released only after that commit and
 * before this call reads a message, so its next owner repeats nothing. After any change of the assignment, the positions are
 * the group's committed offsets, because a repeated cursor may be older than those.
 */
import {
  ConsumerService,
  type GroupHeartbeatResponse,
  IsolationLevel,
  type StartPosition,
} from '@fleetmq/gen/client/consumer';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { assert, DomainError, isDomainError, type Random, type TopicPartitionName } from '@fleetmq/shared';
import { inTurn, type KnownPosition, type Position, type PullCursor } from '../../domain/messages/cursor.ts';
import type { Page } from '../../domain/messages/page.ts';
import type { PullParams } from '../../wire/messages/pull.ts';
import { askCoordinator } from '../routing/coordinator-calls.ts';
import { commitOffsets, fetchCommitted, findStarts, type MemberCalls } from '../routing/group-offsets.ts';
import { atOffset } from '../routing/offset-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { leaderFailure, type MessageContext, within } from './calls.ts';
import type { IdleMembers } from './idle-members.ts';

interface MemberDeps {
  readonly upstreams: Upstreams;
  readonly random: Random;
  readonly idleMembers: IdleMembers;
}

const { method } = ConsumerService;
const callMs = 20_000;
const lateMax = 3;
/** A caller that has not sent its first cursor back after this long has probably never received it. */
const firstCursorMs = 10_000;
const idleBeats = 5;
/** A busy gateway's rounds are late, and must not make all members send their own heartbeats. A session allows for 2. */
const keptIntervals = 1.75;
const woken = new DomainError('CANCELLED', 'the member must send a heartbeat');

export class PullMember {
  /** Whether the member had lost its partitions before this call. */
  hasRejoined = false;
  /** When the next heartbeat is due. */
  nextBeatMs = 0;
  /** The same for a member that waits among many, if the brokers are too old for combined heartbeats. */
  nextIdleBeatMs = 0;
  /** Whether a partition without a position has begun at a `start` other than the earliest. */
  hasUsedStart = false;
  /** The positions that the caller has sent back. */
  readonly #given: readonly Position[];
  readonly #deps: MemberDeps;
  readonly #params: PullParams;
  readonly cursor: PullCursor;
  /** The messages that this call has read. */
  readonly #page: Page;
  #context: MessageContext;
  /** Whether `resume` has been put off, because the call may never need a heartbeat of its own. */
  #isDeferred = false;
  /** The interval that the coordinator has asked for in this call. */
  #intervalMs: number | undefined;

  constructor(deps: MemberDeps, params: PullParams, cursor: PullCursor, page: Page, context: MessageContext) {
    this.#page = page;
    this.#deps = deps;
    this.#params = params;
    this.cursor = cursor;
    this.#given = cursor.positions;
    this.#context = context;
  }

  /** Commits the cursor, and joins the group if necessary. With nothing to commit, it defers that. Throws PROCESSING_TIMEOUT. */
  async resume(): Promise<void> {
    const { memberEpoch, timeoutMs, positions } = this.cursor;
    const isUnchanged = memberEpoch > 0 && timeoutMs === this.#params.timeoutMs;
    const hasNoWork = positions.every(({ offset, hasMoved }) => offset !== undefined && !hasMoved);
    this.#isDeferred = isUnchanged && hasNoWork && this.#params.waitMs > 0;
    if (!this.#isDeferred) await this.#resume();
  }

  /** Whether the member must wait with `whileIdle`, and call `beatIfDue` before it reads. */
  get isDeferred(): boolean {
    return this.#isDeferred;
  }

  /** Whether the member may wait with `whileIdle`. In a rebalance, it sends its own heartbeats, which are more frequent. */
  get canIdle(): boolean {
    const { heartbeatMs = 0 } = this.#deps.idleMembers;
    const isSettled = (this.#intervalMs ?? heartbeatMs) >= heartbeatMs;
    return isSettled && this.cursor.positions.every(({ offset }) => offset !== undefined);
  }

  /** Leaves the heartbeats to the gateway during `wait`, whose signal aborts if the member must send one itself. */
  async whileIdle<Result>(wait: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const { idleMembers } = this.#deps;
    const { group: groupId, memberId, memberEpoch, positions } = this.cursor;
    const intervalMs = Math.min(this.#intervalMs ?? idleMembers.heartbeatMs ?? this.#beatMaxMs, this.#beatMaxMs);
    const waiting = new AbortController();
    let isWaiting = true;
    const onKept = (sentAtMs: number): void => {
      if (!isWaiting || waiting.signal.aborted) return;
      this.#isDeferred = false;
      this.nextBeatMs = sentAtMs + keptIntervals * intervalMs;
    };
    const wake = (): void => {
      if (!isWaiting) return;
      this.nextBeatMs = 0;
      waiting.abort(woken);
    };
    const onLeft = (): void => {
      this.#isDeferred = false;
      wake();
    };
    const { signal } = this.#context;
    const onAbort = (): void => waiting.abort(signal.reason);
    const member = { groupId, memberId, memberEpoch, partitionCount: positions.length, onKept, onLeft, wake };
    signal.throwIfAborted();
    signal.addEventListener('abort', onAbort);
    const remove = idleMembers.add(member, intervalMs);
    try {
      return await wait(waiting.signal);
    } finally {
      isWaiting = false;
      remove();
      signal.removeEventListener('abort', onAbort);
    }
  }

  /** Renews the session without committing or releasing anything, so the cursor stays valid. Throws PROCESSING_TIMEOUT. */
  async extend(): Promise<void> {
    const response = await this.#heartbeat(true);
    if (typeof response !== 'string') return;
    const why =
      response === 'STALE_EPOCH'
        ? 'a later call has replaced it'
        : `the member has left, was removed or exceeded its processing_timeout of ${this.cursor.timeoutMs} ms`;
    throw new DomainError(
      'PROCESSING_TIMEOUT',
      `the cursor cannot be extended, because ${why}: continue with an ordinary Pull`,
    );
  }

  async #resume(): Promise<void> {
    this.#isDeferred = false;
    const cursor = this.cursor;
    const { timeoutMs } = this.#params;
    if (cursor.memberEpoch > 0) {
      // This heartbeat names every partition of the cursor, so it releases none before the commit.
      const [isCommitted, response] = await Promise.all([this.commit(), this.#heartbeat()]);
      this.hasRejoined = !isCommitted || response === 'UNKNOWN_MEMBER';
      if (!isCommitted && ++cursor.lateCount >= lateMax && timeoutMs <= cursor.timeoutMs)
        throw tooLate(cursor, `${lateMax} times in a row`);
      if (timeoutMs === cursor.timeoutMs && (await this.#follow(response))) return;
    }
    await this.#join();
    if (!(await this.beat())) throw new DomainError('NOT_AVAILABLE', 'another call is using the same cursor');
  }

  /** Returns false if the member was fenced, as by another call with its cursor. Call it only before reading messages. */
  async beat(): Promise<boolean> {
    return await this.#follow(await this.#heartbeat());
  }

  async beatIfDue(): Promise<boolean> {
    const isDue = this.#deps.upstreams.clock.monotonicMs() >= this.nextBeatMs;
    if (!this.#isDeferred) return !isDue || (await this.beat());
    await this.#resume();
    return true;
  }

  /** Finds the offsets of the partitions that have none yet, and notes those for which that fails. */
  async resolve(failures: Map<number, DomainError>): Promise<void> {
    const open = this.cursor.positions.filter(({ partition, offset }) => {
      if (offset !== undefined) return false;
      const failure = leaderFailure(this.#deps.upstreams, this.cursor.topic, partition);
      if (failure !== undefined) failures.set(partition, failure);
      return failure === undefined;
    });
    if (open.length === 0) return;
    const where = {
      start: (partition: number) => this.#startOf(partition),
      isolationLevel: IsolationLevel.READ_COMMITTED,
    };
    const starts = await unlessFenced(findStarts(this.#calls, this.#targetsOf(open), where));
    for (const [index, start] of typeof starts === 'string' ? [] : starts.entries()) {
      const position = open[index] as Position;
      if (!isDomainError(start)) position.offset = start;
      else if (start.code !== 'STALE_EPOCH') failures.set(position.partition, start);
    }
  }

  /** If the group's offsets have expired, the cursor still knows where it was. */
  #startOf(partition: number): StartPosition | undefined {
    const offset = this.#given.find((each) => each.partition === partition)?.offset;
    if (offset !== undefined) return atOffset(offset);
    this.hasUsedStart = this.#params.start !== undefined;
    return this.#params.start;
  }

  /** Commits the cursor and leaves. Throws PROCESSING_TIMEOUT if its messages have not been committed by anyone. */
  async leave(isTopicGone: boolean): Promise<void> {
    this.#deps.idleMembers.noteLeaving(this.cursor.memberId);
    const isCommitted = isTopicGone || (await this.commit()) || (await this.#isGroupPast(this.#moved));
    // A call that the caller has cancelled may have changed the epoch.
    if ((await this.#leave()) === 'STALE_EPOCH') {
      await this.#join();
      await this.#leave();
    }
    if (!isCommitted) throw tooLate(this.cursor, 'before it left');
  }

  /** Removes a new member whose cursor will never reach the caller. If that fails, its session expires instead. */
  async abandon(): Promise<void> {
    this.#context = { ...within(this.#context, callMs), signal: new AbortController().signal, deadlineMs: 2_000 };
    await this.#leave().catch((error: unknown) => {
      if (!isDomainError(error)) throw error;
    });
  }

  /** Makes the coordinator remove the member soon if the response is lost. If that fails, its session expires instead. */
  async expectNextCall(): Promise<void> {
    // It names every partition of the cursor, so it releases none. The next call learns of any new assignment.
    const owned = this.#targetsOf(this.cursor.positions);
    const request = { ...this.#calls.caller, owned, nextCallWithin: durationToProto(firstCursorMs) };
    const context = within(this.#context, this.#beatMaxMs);
    await askCoordinator(this.#deps, method.groupHeartbeat, request, context).catch((error: unknown) => {
      if (!isDomainError(error)) throw error;
    });
  }

  /** Commits the positions that have moved. Returns false if the member had lost their partitions. */
  async commit(): Promise<boolean> {
    assert(this.#page.isEmpty, 'Pull would commit messages that its caller has not received');
    const moved = this.#moved;
    if (moved.length === 0) return true;
    const { topic, topicId } = this.cursor;
    const refusals = await unlessFenced(
      commitOffsets(
        this.#calls,
        moved.map((each) => ({ ...each, topic, topicId })),
      ),
    );
    if (typeof refusals === 'string') return false;
    const failure = refusals.find((error) => error !== undefined && error.code !== 'STALE_EPOCH');
    if (failure !== undefined) throw failure;
    // An earlier attempt of this call may have committed and released them.
    if (!(await this.#isGroupPast(moved.filter((_, index) => refusals[index] !== undefined)))) return false;
    for (const position of moved) position.hasMoved = false;
    this.cursor.lateCount = 0;
    return true;
  }

  async #isGroupPast(positions: readonly Position[]): Promise<boolean> {
    const committed = await fetchCommitted(this.#calls, this.#targetsOf(positions));
    return positions.every(({ offset = 0 }, index) => (committed[index]?.offset ?? -1n) >= offset);
  }

  /** A member that joins under its own ID starts afresh, so a retry never adds a second one. */
  async #join(): Promise<void> {
    const { topic, timeoutMs, clientHost } = this.#params;
    // The session also covers the time from the last heartbeat until the response arrives.
    const sessionTimeout = durationToProto(timeoutMs + 2 * this.#beatMaxMs);
    const { caller, context } = this.#calls;
    const joined = await askCoordinator(
      this.#deps,
      method.joinGroup,
      { ...caller, topics: [topic], sessionTimeout, clientHost },
      context(),
    );
    this.cursor.timeoutMs = timeoutMs;
    this.#assign(joined.memberEpoch, joined.assignment);
  }

  /** Applies the response to a heartbeat, and releases the partitions that it revokes. */
  async #follow(response: GroupHeartbeatResponse | Fencing): Promise<boolean> {
    if (typeof response === 'string') return false;
    const intervalMs = durationFromProto(response.heartbeatInterval, 'heartbeat_interval') || this.#beatMaxMs;
    const nowMs = this.#deps.upstreams.clock.monotonicMs();
    this.#intervalMs = intervalMs;
    this.nextBeatMs = nowMs + Math.min(intervalMs, this.#beatMaxMs);
    this.nextIdleBeatMs = nowMs + Math.min(idleBeats * intervalMs, Math.ceil(this.#params.timeoutMs / 4));
    if (response.assignment === undefined) return true;
    const before = this.cursor.positions;
    this.#assign(response.memberEpoch, response.assignment.partitions);
    const kept = new Set(this.cursor.positions.map(({ partition }) => partition));
    return before.every(({ partition }) => kept.has(partition)) || (await this.beat());
  }

  #assign(memberEpoch: number, assignment: readonly TopicPartitionName[]): void {
    this.cursor.memberEpoch = memberEpoch;
    this.cursor.positions = assignment
      .filter(({ topic }) => topic === this.cursor.topic)
      .map(({ partition }) => ({ partition, offset: undefined, hasMoved: false }))
      .sort((a, b) => a.partition - b.partition);
  }

  #heartbeat(extend = false): Promise<GroupHeartbeatResponse | Fencing> {
    assert(this.#page.isEmpty, 'Pull could release a partition whose messages it is about to deliver');
    const { caller, context } = this.#calls;
    const owned = this.#targetsOf(this.cursor.positions);
    return unlessFenced(askCoordinator(this.#deps, method.groupHeartbeat, { ...caller, owned, extend }, context()));
  }

  #leave(): Promise<object | Fencing> {
    const { caller, context } = this.#calls;
    return unlessFenced(askCoordinator(this.#deps, method.leaveGroup, caller, context()));
  }

  get #moved(): KnownPosition[] {
    return inTurn(this.cursor).filter(({ hasMoved }) => hasMoved);
  }

  get #beatMaxMs(): number {
    return Math.min(1_000, Math.ceil(this.#params.timeoutMs / 4));
  }

  get #calls(): MemberCalls {
    const { upstreams, random } = this.#deps;
    const { group: groupId, memberId, memberEpoch } = this.cursor;
    const caller = { groupId, memberId, memberEpoch, clientId: this.#params.clientId };
    return { upstreams, random, caller, context: () => within(this.#context, callMs) };
  }

  #targetsOf(positions: readonly Position[]): TopicPartitionName[] {
    return positions.map(({ partition }) => ({ topic: this.cursor.topic, partition }));
  }
}

type Fencing = 'UNKNOWN_MEMBER' | 'STALE_EPOCH';

async function unlessFenced<Result>(call: Promise<Result>): Promise<Result | Fencing> {
  try {
    return await call;
  } catch (error) {
    if (isDomainError(error) && (error.code === 'UNKNOWN_MEMBER' || error.code === 'STALE_EPOCH')) return error.code;
    throw error;
  }
}

function tooLate({ timeoutMs }: PullCursor, when: string): DomainError {
  const advice = 'raise it or lower max_messages, and start again without a cursor';
  const text = `the member exceeded its processing_timeout of ${timeoutMs} ms ${when}, so its last messages were not committed: ${advice}`;
  return new DomainError('PROCESSING_TIMEOUT', text);
}
