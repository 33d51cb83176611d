/**
 * Coordinates the groups that use Kafka's classic protocol. Members are stored like any others, with their protocol
 * state in `classic`, so offsets, lag and listings work alike for both kinds. Subscriptions and assignments are opaque.
 *
 * Invariant: only a member of the current generation can commit. The exception, as in Kafka, is a transaction that
 * names no member.
 *
 * Pure, like `GroupCoordinator`. Only the deadlines are not stored, so a coordinator that takes over restarts them.
 */

import { DomainError, formatTopicPartition, LimitExceeded } from '@fleetmq/shared';
import type { GroupLimits } from '../limits.ts';
import { OffsetRoom } from '../offset-room.ts';
import { decideCommit } from '../offsets.ts';
import {
  assertCoordinatedId,
  assertId,
  assertProtocol,
  type CallMoment,
  type Decision,
  fencedInstance,
  kafkaSubscriptionOf,
  type OffsetAnswer,
  unknownMember,
} from '../requests.ts';
import type { Sessions } from '../sessions.ts';
import type { GroupState } from '../state.ts';
import {
  type ClassicHead,
  type ClassicMember,
  classicBytes,
  type Group,
  isClassic,
  staticMemberOf,
} from '../values.ts';
import { ClassicChange, hasJoined } from './change.ts';
import { decideJoin, joinResult } from './join.ts';
import type {
  ClassicCaller,
  ClassicCommitRequest,
  ClassicJoined,
  ClassicJoinRequest,
  ClassicMemberName,
  ClassicSynced,
  ClassicSyncRequest,
  Pending,
} from './requests.ts';

export interface KafkaGroupsOptions {
  readonly limits: GroupLimits;
  readonly state: GroupState;
  readonly sessions: Sessions;
  /** Returns the group, or a new one. Throws LIMIT_EXCEEDED. */
  readonly groupToJoin: (groupId: string) => Group;
  /** Throws LIMIT_EXCEEDED if the group cannot take another member. */
  readonly assertRoom: (group: Group) => void;
}

/** A member's record must fit in a batch, and all subscriptions in the response to the leader. */
const bytesMax = { member: 1024 * 1024, group: 12 * 1024 * 1024 };
const protocolsMax = 32;

export class ClassicGroups {
  readonly #options: KafkaGroupsOptions;
  /** Since when each group has been waiting at its current barrier. */
  readonly #barriers = new WeakMap<Group, { readonly name: string; readonly sinceMs: number }>();

  constructor(options: KafkaGroupsOptions) {
    this.#options = options;
  }

  /** Throws UNKNOWN_MEMBER, MEMBER_FENCED, INCONSISTENT_PROTOCOL, GROUP_NOT_EMPTY, INVALID_REQUEST or LIMIT_EXCEEDED. */
  join(request: ClassicJoinRequest, moment: CallMoment): Decision<ClassicJoined | Pending> {
    const { groupId, joinId, instanceId } = request;
    const { groupToJoin, assertRoom, limits, sessions } = this.#options;
    assertJoinIds(request);
    const group = groupToJoin(groupId);
    assertProtocol(group, 'classic', request.protocolType);
    const change = new ClassicChange(group, moment);
    const memberId = request.memberId || joinId;
    const isKnown = request.memberId !== '' || group.members.has(memberId);
    const before = isKnown ? memberOf(group, { groupId, memberId, instanceId }) : staticMember(group, instanceId);
    if (before === undefined) assertRoom(group);
    if (before?.classic.joinId !== joinId) {
      decideJoin(change, { ...request, topics: kafkaSubscriptionOf(request.topics, limits) }, before);
      this.#assertBytes(group, change);
    }
    const member = change.members.get(memberId) as ClassicMember;
    // A new member's session starts when `expire` first sees it stored.
    if (isKnown) this.#touch(groupId, member, moment);
    // A member's ID is that of its first JoinGroup, so its client may not know it yet.
    if (memberId === joinId && instanceId === '') sessions.suspectNewcomer(groupId, memberId, moment.nowMs);
    return { answer: joinResult(change, member), records: change.records() };
  }

  /** Throws like `heartbeat`, or LIMIT_EXCEEDED. */
  sync(request: ClassicSyncRequest, moment: CallMoment): Decision<ClassicSynced | Pending> {
    const { group, member, state } = this.#current(request, moment);
    if (state.phase === 'joining') throw rebalancing(group);
    const { memberId } = member;
    const { protocolType, protocolName, generation } = state;
    const result = ({ classic }: ClassicMember): ClassicSynced => {
      return { pending: false, protocolType, protocolName, assignment: classic.assignment };
    };
    if (state.phase === 'stable') return { answer: result(member), records: [] };
    if (memberId !== state.leaderId) {
      return { answer: { pending: true, memberId, sessionTimeoutMs: member.classic.sessionTimeoutMs }, records: [] };
    }
    const change = new ClassicChange(group, moment);
    const assignments = new Map(request.assignments.map((each) => [each.memberId, each]));
    for (const each of [...change.members.values()]) {
      const { assignment = new Uint8Array(0), partitions = [] } = assignments.get(each.memberId) ?? {};
      const target = new Map(partitions.map((name) => [formatTopicPartition(name.topic, name.partition), name]));
      const held = new Map([...target].map(([key, name]) => [key, { ...name, sinceEpoch: generation }]));
      change.put({ ...each, epoch: generation, target, held, classic: { ...each.classic, assignment } });
    }
    change.update({ phase: 'stable' });
    this.#assertBytes(group, change);
    return { answer: result(change.members.get(memberId) as ClassicMember), records: change.records() };
  }

  /** Throws UNKNOWN_MEMBER, MEMBER_FENCED, STALE_EPOCH for another generation, or REBALANCE_IN_PROGRESS. */
  heartbeat(request: ClassicCaller, moment: CallMoment): Decision<void> {
    const { group, state } = this.#current(request, moment);
    if (state.phase === 'joining') throw rebalancing(group);
    return { answer: undefined, records: [] };
  }

  /** A static member may be named by its instance ID alone. Throws UNKNOWN_MEMBER or MEMBER_FENCED. */
  leave(request: ClassicMemberName, moment: CallMoment): Decision<void> {
    const group = this.#options.state.groups.get(request.groupId);
    const named = request.memberId || staticMember(group, request.instanceId)?.memberId || '';
    const { memberId } = memberOf(group, { ...request, memberId: named });
    const change = new ClassicChange(group as Group, moment);
    change.remove(memberId);
    change.rebalance();
    return { answer: undefined, records: change.records() };
  }

  /**
   * The latest commit wins, even if it lowers an offset. Members may commit while the group is joining, which is when
   * they give up their partitions. Throws like `heartbeat`.
   */
  commit(request: ClassicCommitRequest, moment: CallMoment): Decision<OffsetAnswer[]> {
    const { groupId, memberId, generation, offsets, transaction } = request;
    const { groupToJoin, limits, state } = this.#options;
    assertCoordinatedId(groupId, 'group_id');
    const group = groupToJoin(groupId);
    const mayBeAnonymous =
      group.members.size === 0 || (memberId === '' && transaction !== undefined && isClassic(group));
    if (generation >= 0 || !mayBeAnonymous) {
      const { phase } = this.#current(request, moment).state;
      if (phase === 'syncing' && transaction === undefined) throw rebalancing(group);
    }
    const commit = { groupId, memberId: '', memberEpoch: 0, offsets, transaction };
    return decideCommit(group, undefined, commit, moment, new OffsetRoom(group, limits, state.offsetBytes));
  }

  /** Removes the members whose sessions have timed out, which are `overdue`, and those that a barrier has waited for too long. */
  *expire(group: Group, overdue: readonly string[], moment: CallMoment): Generator<Decision<readonly string[]>, void> {
    const isLate = this.#isBarrierLate(group, moment.nowMs);
    if (overdue.length === 0 && !isLate) return;
    const change = new ClassicChange(group, moment);
    const { state } = change;
    // A static member keeps its partitions until its session times out (KIP-345).
    const isMissing = (member: ClassicMember): boolean =>
      state.phase === 'syncing'
        ? member.memberId === state.leaderId
        : member.instanceId === '' && !hasJoined(member, state);
    const missing = isLate ? [...change.members.values()].filter(isMissing).map(({ memberId }) => memberId) : [];
    const removed = [...new Set([...overdue, ...missing])];
    for (const memberId of removed) change.remove(memberId);
    if (isLate && state.phase === 'joining' && change.joined().length > 0) change.startGeneration();
    else if (removed.length > 0) change.rebalance();
    else return;
    yield { answer: removed, records: change.records() };
  }

  /** A barrier waits for the longest rebalance timeout of any member. */
  #isBarrierLate(group: Group, nowMs: number): boolean {
    const { phase, generation } = group.head.classic as ClassicHead;
    if (phase === 'stable') return false;
    const name = `${phase} ${generation}`;
    let barrier = this.#barriers.get(group);
    if (barrier?.name !== name) barrier = { name, sinceMs: nowMs };
    this.#barriers.set(group, barrier);
    const waitedMs = nowMs - barrier.sinceMs;
    return [...group.members.values()].every(({ rebalanceTimeoutMs }) => waitedMs >= rebalanceTimeoutMs);
  }

  /** Checks that the caller is a member of the current generation, and extends its session. */
  #current(caller: ClassicCaller, moment: CallMoment): { group: Group; member: ClassicMember; state: ClassicHead } {
    const group = this.#options.state.groups.get(caller.groupId) as Group;
    const member = memberOf(group, caller);
    const state = group.head.classic as ClassicHead;
    if (caller.generation !== state.generation) {
      const text = `group ${caller.groupId} is in generation ${state.generation}, not ${caller.generation}`;
      throw new DomainError('STALE_EPOCH', text, { retriable: false });
    }
    this.#touch(caller.groupId, member, moment);
    return { group, member, state };
  }

  #touch(groupId: string, { memberId, classic }: ClassicMember, { nowMs }: CallMoment): void {
    this.#options.sessions.touch(groupId, memberId, nowMs, classic.sessionTimeoutMs);
  }

  #assertBytes({ groupId, members }: Group, change: ClassicChange): void {
    const { state, limits } = this.#options;
    const sizes = [...change.members.values()].map(classicBytes);
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    const added = [...members.values()].reduce((rest, member) => rest - classicBytes(member), bytes);
    let limit: string | undefined;
    if (sizes.some((size) => size > bytesMax.member)) limit = `${bytesMax.member} bytes per member`;
    else if (bytes > bytesMax.group) limit = `${bytesMax.group} bytes per group`;
    else if (added > 0 && state.classicBytes + added > limits.offsetBytesMax) limit = 'groups.offset-bytes';
    if (limit === undefined) return;
    throw new LimitExceeded(`the subscriptions and assignments of group ${groupId} would exceed ${limit}`, {
      subject: `group ${groupId}`,
      ...(limit === 'groups.offset-bytes' && { setting: limit, isFull: true }),
    });
  }
}

function assertJoinIds(request: ClassicJoinRequest): void {
  const { groupId, joinId, memberId, instanceId, clientId, clientHost, protocolType, protocols } = request;
  assertCoordinatedId(groupId, 'group_id');
  assertId(joinId, 'join_id');
  const optional = { member_id: memberId, instance_id: instanceId, client_id: clientId, client_host: clientHost };
  for (const [name, value] of Object.entries({ ...optional, protocol_type: protocolType })) assertId(value, name, 0);
  for (const { name } of protocols) assertId(name, 'a protocol name');
  if (protocols.length <= protocolsMax) return;
  throw new DomainError(
    'INVALID_REQUEST',
    `the member has ${protocols.length} protocols; the limit is ${protocolsMax}`,
  );
}

function staticMember(group: Group | undefined, instanceId: string): ClassicMember | undefined {
  const member = staticMemberOf(group, instanceId);
  return member?.classic && (member as ClassicMember);
}

function memberOf(group: Group | undefined, { groupId, memberId, instanceId }: ClassicMemberName): ClassicMember {
  const member = group?.members.get(memberId);
  if (member?.classic !== undefined && (instanceId === '' || instanceId === member.instanceId))
    return member as ClassicMember;
  throw staticMember(group, instanceId) ? fencedInstance(groupId, instanceId) : unknownMember(groupId, memberId);
}

function rebalancing({ groupId }: Group): DomainError {
  return new DomainError('REBALANCE_IN_PROGRESS', `group ${groupId} is rebalancing`);
}
