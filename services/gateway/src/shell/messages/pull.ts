/**
 * Serves one Pull: commits its cursor, and then waits for messages while it keeps the member alive. A partition that cannot be
 * read is a warning as long as others can, and otherwise the call's error.
 */
import { IsolationLevel } from '@fleetmq/gen/client/consumer';
import { isQueue } from '@fleetmq/metadata';
import type { LatestMetadata } from '@fleetmq/metadata/link';
import { isThrottled, rightsOf } from '@fleetmq/security/gate';
import { DomainError, isDomainError, type Logger, type Random } from '@fleetmq/shared';
import { assertSameReader, inTurn, moveTo, newCursor, type PullCursor } from '../../domain/messages/cursor.ts';
import { Page } from '../../domain/messages/page.ts';
import type { Pulled, PullParams } from '../../wire/messages/pull.ts';
import { atOffset, findOffsets, type Question } from '../routing/offset-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { findTopic, idle, type MessageContext, within, withSignal } from './calls.ts';
import type { IdleMembers } from './idle-members.ts';
import type { MessageReader, Read } from './message-reader.ts';
import { PullMember } from './pull-member.ts';

interface PullDeps {
  readonly upstreams: Upstreams;
  readonly latest: Pick<LatestMetadata, 'reach'>;
  readonly reader: MessageReader;
  readonly idleMembers: IdleMembers;
  readonly random: Random;
  readonly logger: Logger;
}

const lookupMs = 3_000;
const quotaCheckMs = 100;
/** The part of a deadline that may be spent waiting, so that an idle call succeeds. */
const waitShare = 0.8;
const startWarning =
  'the group is new, or had no members for groups.offsets-retention-ms, so it skips the messages before its start';
const rejoinWarning =
  'the member had left or exceeded its processing_timeout, or was removed, and has joined again: its uncommitted messages are delivered again';
const idleWarning =
  'other members have all partitions so far; one that is handling messages or sending extend keeps them until it commits, and one that stopped without leaving keeps them for its processing_timeout, or until fleetmq group remove-member';

export class PullCall {
  readonly #deps: PullDeps;
  readonly #params: PullParams;
  readonly #context: MessageContext;
  readonly #newId: () => string;
  readonly #page: Page;
  readonly #endMs: number;
  readonly #failures = new Map<number, DomainError>();
  readonly #warnings: string[] = [];

  /** `newId` returns the ID of a new member. */
  constructor(deps: PullDeps, params: PullParams, context: MessageContext, newId: () => string) {
    this.#newId = newId;
    this.#deps = deps;
    this.#params = params;
    this.#context = context;
    this.#page = new Page(params);
    this.#endMs = this.#nowMs + Math.min(params.waitMs, waitShare * (context.deadlineMs ?? Number.POSITIVE_INFINITY));
  }

  async run(): Promise<Pulled> {
    const params = this.#params;
    if (params.cursor !== undefined) assertSameReader(params.cursor, params);
    if (params.cursor !== undefined && params.leave) return await this.#leave(params.cursor);
    const cursor = await this.#openCursor();
    if (params.group === '') {
      await this.#addPartitions(cursor);
      if (!params.leave) await this.#fill(cursor);
      return this.#response(cursor, false);
    }
    const member = new PullMember(this.#deps, params, cursor, this.#page, this.#context);
    if (params.leave) return this.#response(undefined, false);
    if (params.extend) return await this.#extend(member);
    try {
      await member.resume();
      await this.#fill(cursor, member);
      if (params.mayStrandMember) await member.expectNextCall();
      if (member.hasRejoined) this.#warn(rejoinWarning);
      if (member.hasUsedStart) this.#warnings.push(startWarning);
      if (params.cursor === undefined && cursor.positions.length === 0) this.#warnings.push(idleWarning);
      return this.#response(cursor, member.hasRejoined);
    } catch (error) {
      if (params.cursor === undefined) void member.abandon();
      throw error;
    }
  }

  /** It succeeds even if the topic is gone, because the member would otherwise keep the partitions of its successor. */
  async #leave(cursor: PullCursor): Promise<Pulled> {
    const isTopicGone = await this.#isTopicGone(cursor);
    if (isTopicGone)
      this.#warnings.push(`nothing was committed, because the cursor's topic ${cursor.topic} was deleted`);
    if (cursor.group === '') return this.#response(cursor, false);
    await new PullMember(this.#deps, this.#params, cursor, this.#page, this.#context).leave(isTopicGone);
    return this.#response(undefined, false);
  }

  async #extend(member: PullMember): Promise<Pulled> {
    const { cursor } = member;
    await member.extend();
    if (this.#params.timeoutMs !== cursor.timeoutMs)
      this.#warnings.push(`extend cannot change processing_timeout, which remains ${cursor.timeoutMs} ms`);
    return this.#response(cursor, false);
  }

  /** The cursor may come from a gateway with newer metadata, so this is true only if the controllers confirm it. */
  async #isTopicGone({ topic, topicId }: PullCursor): Promise<boolean> {
    const { upstreams, latest } = this.#deps;
    const differs = (): boolean => topicId !== upstreams.image.topicByName(topic)?.topicId;
    return differs() && (await latest.reach()) && differs();
  }

  async #openCursor(): Promise<PullCursor> {
    const { upstreams } = this.#deps;
    const { topic: name, group, cursor, memberId } = this.#params;
    // The caller has to start again as a new member, which must not wait for this one's timeout.
    if (cursor !== undefined && (await this.#isTopicGone(cursor)) && group !== '')
      await new PullMember(this.#deps, this.#params, cursor, this.#page, this.#context).abandon();
    const topic = await findTopic(upstreams, name);
    if (isQueue(topic))
      throw new DomainError('INVALID_REQUEST', `${name} is a queue: lease its jobs with Work or QueueService.PollJobs`);
    if (cursor === undefined)
      return newCursor({ topic: name, topicId: topic.topicId, group, memberId: memberId || this.#newId() });
    if (cursor.topicId === topic.topicId) return cursor;
    const text = `the cursor belongs to another topic named ${name}, which was deleted or is in another cluster: start again without a cursor`;
    throw new DomainError('TOPIC_NOT_FOUND', text);
  }

  /** Without a group, the first call resolves `start`, and partitions that are added later are read in full. */
  async #addPartitions({ topic, positions }: PullCursor): Promise<void> {
    const { cursor: given, start } = this.#params;
    const first = (positions.at(-1)?.partition ?? -1) + 1;
    const length = (this.#deps.upstreams.image.topicByName(topic)?.partitionCount ?? 0) - first;
    const added = Array.from({ length }, (_, index) => ({ topic, partition: first + index, start }));
    const found = given === undefined ? await this.#lookUp(added) : [];
    for (const { partition } of added) {
      const offset = found[partition] ?? 0;
      // Unlike any other start, the earliest offset can be found later without skipping a message.
      if (isDomainError(offset) && start !== undefined) throw offset;
      positions.push({ partition, offset: isDomainError(offset) ? 0 : offset, hasMoved: false });
    }
  }

  async #fill(cursor: PullCursor, member?: PullMember): Promise<void> {
    const [page, failures, context] = [this.#page, this.#failures, this.#context];
    const { asText, clientId } = this.#params;
    for (let isFirst = true; ; isFirst = false) {
      failures.clear();
      await member?.resolve(failures);
      if (!(await this.#waitAndRead({ cursor, page, failures, asText, clientId, context }, member, isFirst))) break;
      const hasSkipped = await this.#skipDeleted(cursor);
      context.signal.throwIfAborted();
      if (!page.isEmpty) break;
      const isOver = (this.#nowMs >= this.#endMs && !hasSkipped) || context.draining.aborted;
      this.#throwIfStuck(cursor, isOver);
      if (isOver) break;
      if ((await member?.beatIfDue()) === false) break;
    }
    if (page.firstPartition !== undefined) cursor.turn = page.firstPartition + 1;
  }

  /** Returns false if the member was fenced. */
  async #waitAndRead(read: Read, member: PullMember | undefined, isFirst: boolean): Promise<boolean> {
    const { reader, upstreams } = this.#deps;
    const until = (beatMs = this.#endMs): number => Math.max(0, Math.min(this.#endMs, beatMs) - this.#nowMs);
    if (isThrottled(read.context)) {
      if (member?.isDeferred) await member.beatIfDue();
      await idle(upstreams, Math.min(until(member?.nextBeatMs), quotaCheckMs), read.context);
    } else if (member !== undefined && (member.isDeferred || (member.canIdle && (!isFirst || reader.isCrowded)))) {
      return await this.#waitIdly(read, member, until());
    } else if (await reader.waitInCrowd(read, until(member?.nextIdleBeatMs))) {
      // The caller gets its whole processing_timeout only after a recent heartbeat.
      if ((await member?.beatIfDue()) === false) return false;
      await reader.read(read, 0, true);
    } else {
      await reader.read(read, until(member?.nextBeatMs));
    }
    return true;
  }

  /** Waits without taking messages, because a heartbeat may change the assignment first. Returns false if the member was fenced. */
  async #waitIdly(read: Read, member: PullMember, waitMs: number): Promise<boolean> {
    const { reader } = this.#deps;
    const { cursor, context } = read;
    const { positions } = cursor;
    const isReadable = await member.whileIdle((signal) =>
      reader.wait({ ...read, context: withSignal(context, signal) }, waitMs),
    );
    context.signal.throwIfAborted();
    // Combined heartbeats are not authorized, so no broker would notice that a permission was revoked during the wait.
    rightsOf(context).require('READ', 'topic', cursor.topic);
    rightsOf(context).require('READ', 'group', cursor.group);
    if (!(await member.beatIfDue())) return false;
    const isReassigned = cursor.positions !== positions;
    if (isReassigned) await member.resolve(read.failures);
    if (isReadable || isReassigned) await reader.read(read, 0, true);
    return true;
  }

  /** Moves each position that is outside its log to the nearest offset, and says so. */
  async #skipDeleted(cursor: PullCursor): Promise<boolean> {
    if (this.#failures.size === 0) return false;
    const outside = inTurn(cursor).filter(
      ({ partition }) => this.#failures.get(partition)?.code === 'OFFSET_OUT_OF_RANGE',
    );
    const found = await this.#lookUp(
      outside.map(({ partition, offset }) => ({ topic: cursor.topic, partition, start: atOffset(offset) })),
    );
    let hasSkipped = false;
    for (const [index, position] of outside.entries()) {
      const { partition, offset } = position;
      const next = found[index] as number | DomainError;
      if (isDomainError(next)) this.#failures.set(partition, next);
      if (isDomainError(next) || next === offset) continue;
      const why =
        next > offset
          ? `offsets ${offset} to ${next - 1} were deleted before they were read`
          : `its log ends before offset ${offset}`;
      this.#warn(`partition ${partition} continues at offset ${next}, because ${why}`);
      moveTo(position, next);
      this.#failures.delete(partition);
      hasSkipped = true;
    }
    return hasSkipped;
  }

  /** A call without messages fails for a permanent error, or if no partition has recovered by the end of its wait. */
  #throwIfStuck({ positions }: PullCursor, isOver: boolean): void {
    for (const [partition, error] of this.#failures) {
      if (error.retriable && !(isOver && this.#failures.size === positions.length)) continue;
      throw new DomainError(error.code, describeFailure([partition, error]));
    }
  }

  #lookUp(questions: readonly Question[]): Promise<readonly (number | DomainError)[]> {
    return findOffsets(this.#deps.upstreams, questions, IsolationLevel.READ_COMMITTED, within(this.#context, lookupMs));
  }

  /** For messages that are skipped or repeated, of which the operator should learn too. */
  #warn(warning: string): void {
    const { topic, group, clientId } = this.#params;
    this.#warnings.push(warning);
    if (group !== '')
      this.#deps.logger.warn({ topic, group, clientId, warning }, 'a Pull member skips or repeats messages');
  }

  #response(cursor: PullCursor | undefined, hasRejoined: boolean): Pulled {
    const warnings = [...this.#warnings, ...Array.from(this.#failures, describeFailure)];
    if (isThrottled(this.#context)) warnings.push('the user is over its consume quota');
    return { pieces: this.#page.pieces, cursor, hasRejoined, warnings };
  }

  get #nowMs(): number {
    return this.#deps.upstreams.clock.monotonicMs();
  }
}

function describeFailure([partition, error]: readonly [number, DomainError]): string {
  return `partition ${partition} cannot be read: ${error.message}`;
}
