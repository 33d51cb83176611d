/**
 * The consumer group coordinator (KIP-848). Each call returns a `Decision`. The caller stores its records and applies
 * them, and may send the response once they are durable. Applying the stored records to a new coordinator rebuilds the
 * same state, which is how another broker takes over.
 *
 * Pure: no I/O, clock or randomness. A rejected call throws a DomainError and changes nothing. The only state that is
 * not stored is the members' deadlines and the starts of their streams (`sessions.ts`).
 */

import {
  DomainError,
  formatTopicPartition,
  isTopicName,
  LimitExceeded,
  type TopicPartitionName,
} from '@fleetmq/shared';
import { unstartedPartitions } from './baselines.ts';
import { type ClassicDescription, describeClassic } from './classic/describe.ts';
import { ClassicGroups, type KafkaGroupsOptions } from './classic/groups.ts';
import { ConsumerGroups } from './consumer/groups.ts';
import { GroupExpiry, type OnEvicted } from './expiry.ts';
import { GroupChange, withoutMembers } from './group-change.ts';
import type { GroupLimits } from './limits.ts';
import { OffsetRoom } from './offset-room.ts';
import {
  assertStable,
  committedOffsets,
  decideCommit,
  decideDeletion,
  decideRestore,
  failUnstable,
  renewedOffsets,
  withoutOffsets,
} from './offsets.ts';
import { type GroupDescription, type GroupPage, type GroupSummary, membersOf, pageOf, summaryOf } from './overview.ts';
import {
  findRepeats,
  mayRepeat,
  noStreamStarts,
  type StreamStarts,
  streamStartsAfter,
  unknownStarts,
  withStreamFlag,
} from './repeated-input.ts';
import {
  assertCoordinatedId,
  assertId,
  assertProtocol,
  assignorOf,
  type CallMoment,
  type CommitRequest,
  type Decision,
  type HeartbeatAnswer,
  type HeartbeatRequest,
  type JoinRequest,
  type LeaveRequest,
  type Membership,
  type OffsetAnswer,
  type OffsetToCommit,
  subscriptionOf,
  unknownMember,
} from './requests.ts';
import { Sessions } from './sessions.ts';
import { decideEnd, type TransactionEnd } from './staged.ts';
import { GroupState, newGroup } from './state.ts';
import { hasLostTopic, haveTopicsChanged, subscribedBy } from './subscriptions.ts';
import {
  type Group,
  type GroupRecord,
  isClassic,
  isSettled,
  type Member,
  protocolOf,
  readableBy,
  type TopicsView,
} from './values.ts';

/** The interval between scans for expired offsets. */
const sweepMs = 60_000;
/** Within this time after a failover, every open stream has sent the new coordinator a heartbeat. */
const streamsKnownMs = 10_000;

/** Called when a suspect is about to be removed. */
type OnPresumedDead = (groupId: string, member: Member) => void;

export class GroupCoordinator {
  /** The calls of members that use Kafka's classic protocol. */
  readonly classic: ClassicGroups;
  /** The calls of Kafka clients with `group.protocol=consumer`. */
  readonly consumer: ConsumerGroups;
  readonly #limits: GroupLimits;
  readonly #state = new GroupState();
  readonly #sessions: Sessions;
  readonly #onPresumedDead: OnPresumedDead | undefined;
  readonly #onEvicted: OnEvicted | undefined;
  #nextSweepMs = 0;
  #startedAtMs: number | undefined;

  /** The memory that counts against `offsetBytesMax`. */
  get offsetBytes(): number {
    return this.#state.offsetBytes;
  }

  constructor(limits: GroupLimits, onPresumedDead?: OnPresumedDead, onEvicted?: OnEvicted) {
    this.#onEvicted = onEvicted;
    this.#onPresumedDead = onPresumedDead;
    this.#limits = limits;
    this.#sessions = new Sessions(limits);
    const options: KafkaGroupsOptions = {
      limits,
      state: this.#state,
      sessions: this.#sessions,
      groupToJoin: (groupId) => this.#groupToJoin(groupId),
      assertRoom: (group) => this.#assertRoom(group),
    };
    this.classic = new ClassicGroups(options);
    this.consumer = new ConsumerGroups(options);
  }

  /** Returns the protocol that serves the requests which Kafka's two protocols share. */
  kafkaProtocolOf(groupId: string): ClassicGroups | ConsumerGroups {
    const group = this.groups.get(groupId);
    return group !== undefined && protocolOf(group) === 'consumer' ? this.consumer : this.classic;
  }

  get groups(): ReadonlyMap<string, Group> {
    return this.#state.groups;
  }

  apply(record: GroupRecord): void {
    this.#state.apply(record);
    if (record.kind === 'member' && record.value === undefined) {
      this.#sessions.forget(record.groupId, record.memberId);
    }
  }

  /**
   * Adds a new member, or restarts the one with the same member ID or instance ID. A restarted member is assumed to
   * have stopped reading all its partitions. Throws INVALID_REQUEST, INCONSISTENT_PROTOCOL or LIMIT_EXCEEDED.
   */
  join(request: JoinRequest, moment: CallMoment): Decision<Membership> {
    const { groupId, instanceId, clientId, rackId, topicPattern, clientHost = '' } = request;
    assertCoordinatedId(groupId, 'group_id');
    assertId(instanceId, 'instance_id', 0);
    // These are stored with the member, and a string over the codec's length limit could never be decoded.
    assertId(clientId, 'client_id', 0);
    assertId(rackId, 'rack_id', 0);
    assertId(clientHost, 'client_host', 0);
    const memberId = request.memberId === '' ? request.newMemberId : request.memberId;
    assertId(memberId, 'member_id');
    const group = this.#groupToJoin(groupId);
    assertProtocol(group, 'native');
    const before = predecessor(group, memberId, instanceId);
    if (before === undefined) this.#assertRoom(group);

    const change = new GroupChange(group);
    if (before !== undefined && before.memberId !== memberId) change.remove(before.memberId);
    change.put({
      memberId,
      instanceId,
      clientId,
      rackId,
      ...(clientHost !== '' && { clientHost }),
      topicPattern,
      topics: subscriptionOf(request.topics, this.#limits),
      assignor: assignorOf(request.assignor),
      ...this.#timeoutsOf(request),
      epoch: 0,
      knownEpoch: 0,
      target: before?.target ?? new Map(),
      held: before?.held ?? new Map(),
    });
    change.assign(moment);
    change.restart(change.member(memberId) as Member);
    // A new member's session starts when `expire` first sees it stored, so a join that is never stored leaks nothing.
    if (group.members.has(memberId)) this.#sessions.touch(groupId, memberId, moment.nowMs, request.sessionTimeoutMs);
    // The retry of a static member replaces it, and a member with its own timeout has said how long it may be silent.
    else if (instanceId === '' && request.sessionTimeoutMs === undefined)
      this.#sessions.suspectNewcomer(groupId, memberId, moment.nowMs);
    const member = change.member(memberId) as Member;
    this.#sessions.noteStream(groupId, memberId, noStreamStarts, member.epoch);
    this.#sessions.noteProgress(groupId, memberId, moment.nowMs);
    const answer = { memberId, ...this.#memberStatus(member, moment), assignment: readableBy(member) };
    return { answer, records: change.records() };
  }

  /**
   * Throws UNKNOWN_MEMBER, or STALE_EPOCH if the epoch is outdated or was never issued. In both cases the member must
   * rejoin.
   */
  heartbeat(request: HeartbeatRequest, moment: CallMoment): Decision<HeartbeatAnswer> {
    const { groupId, memberId, memberEpoch } = request;
    const { group, member } = this.#memberOf(request);
    const change = new GroupChange(group);
    const subscription = request.topics.length === 0 ? member.topics : subscriptionOf(request.topics, this.#limits);
    const isNews = !isSameList(subscription, member.topics);
    if (isNews) change.put({ ...member, topics: subscription });
    if (isNews || isTargetOutdated(group, member, moment)) change.assign(moment);

    const owned = new Set(request.owned.map(({ topic, partition }) => formatTopicPartition(topic, partition)));
    const current = withStreamFlag(change.member(memberId) as Member, request);
    if (current !== change.member(memberId)) change.put(current);
    // The member cannot have released a partition that was assigned in an epoch that it has not seen yet.
    change.reconcile(
      current,
      (held) => held.sinceEpoch <= memberEpoch && !owned.has(formatTopicPartition(held.topic, held.partition)),
      memberEpoch,
    );
    this.#sessions.touch(groupId, memberId, moment.nowMs, member.sessionTimeoutMs);
    if (request.nextCallMs !== undefined) this.#sessions.suspect(groupId, memberId, request.nextCallMs, moment.nowMs);
    const known = this.#sessions.streamStartsOf(groupId, memberId) ?? noStreamStarts;
    const starts = streamStartsAfter(known, request.streamStarts ?? [], member, moment.topics);
    this.#sessions.noteStream(groupId, memberId, starts, memberEpoch);
    if (request.extend && member.sessionTimeoutMs !== undefined) this.#sessions.extendReleases(groupId, memberId);
    const after = change.member(memberId) as Member;
    const readable = readableBy(after);
    const isKnown = after.epoch === memberEpoch && isSameSet(readable, owned);
    const stalledMs = this.#sessions.noteStall(groupId, memberId, request.stalledMs, moment.nowMs);
    const status = { ...this.#memberStatus(after, moment), ...(stalledMs > 0 && { stalledMs }) };
    const answer = { ...status, assignment: isKnown ? undefined : readable };
    return { answer, records: change.records() };
  }

  /**
   * Extends the session of a member whose heartbeat would change nothing, and returns false for any other. The partitions
   * that a member holds are fixed within an epoch, so their number is enough to show that it reads them all.
   */
  keep(request: LeaveRequest & { readonly partitionCount: number }, moment: CallMoment): boolean {
    const { groupId, memberId } = request;
    const group = this.groups.get(groupId);
    const member = group?.members.get(memberId);
    if (group === undefined || member === undefined || protocolOf(group) !== 'native') return false;
    if (member.epoch !== request.memberEpoch || member.held.size !== request.partitionCount) return false;
    if (member.topicPattern !== '' || !isSettled(member) || isTargetOutdated(group, member, moment)) return false;
    this.#sessions.touch(groupId, memberId, moment.nowMs, member.sessionTimeoutMs);
    this.#sessions.noteStream(groupId, memberId, noStreamStarts, member.epoch);
    return true;
  }

  /** Removes a member of any protocol by its member ID or instance ID. Throws GROUP_NOT_FOUND or UNKNOWN_MEMBER. */
  removeMember(groupId: string, name: string, moment: CallMoment): Decision<void> {
    assertId(name, 'member_id');
    const group = this.#existing(groupId);
    const member = group.members.get(name) ?? [...group.members.values()].find(({ instanceId }) => instanceId === name);
    if (member === undefined) throw unknownMember(groupId, name);
    const { memberId, instanceId } = member;
    if (isClassic(group)) return this.classic.leave({ groupId, memberId, instanceId }, moment);
    return { answer: undefined, records: withoutMembers(group, [memberId], moment) };
  }

  /** Removes a member and frees its partitions immediately. Throws UNKNOWN_MEMBER or STALE_EPOCH. */
  leave(request: LeaveRequest, moment: CallMoment): Decision<void> {
    const { group, member } = this.#memberOf(request);
    return { answer: undefined, records: withoutMembers(group, [member.memberId], moment) };
  }

  /** Notes that a member's connection was dropped. A dynamic, native member is removed unless it calls within `graceMs`. */
  suspect(groupId: string, memberId: string, graceMs: number, nowMs: number): void {
    const group = this.groups.get(groupId);
    if (group?.members.get(memberId)?.instanceId !== '' || protocolOf(group) !== 'native') return;
    if (this.#sessions.hasCalled(groupId, memberId)) this.#sessions.suspect(groupId, memberId, graceMs, nowMs);
  }

  /**
   * Commits offsets. Throws UNKNOWN_MEMBER if the caller is not a member, unless it gives no member ID and the group
   * has no members. Errors that affect a single partition are returned in that partition's result.
   */
  commit(request: CommitRequest, moment: CallMoment): Decision<OffsetAnswer[]> {
    const { groupId, memberId, memberEpoch } = request;
    assertCoordinatedId(groupId, 'group_id');
    const group = this.#groupToJoin(groupId);
    const member = protocolOf(group) === 'native' ? group.members.get(memberId) : undefined;
    if (member === undefined && (memberId !== '' || group.members.size > 0)) throw unknownMember(groupId, memberId);
    if (member !== undefined) {
      if (memberEpoch > member.epoch) throw staleEpoch(member, memberEpoch);
      this.#sessions.touch(groupId, memberId, moment.nowMs, member.sessionTimeoutMs);
      this.#sessions.noteProgress(groupId, memberId, moment.nowMs);
    }
    const repeats =
      member && findRepeats(group, member, request, this.#streamStartsFor(group, member, request, moment));
    return decideCommit(group, member, request, moment, this.#roomOf(group), repeats);
  }

  /** Throws NOT_AVAILABLE if the commit depends on a stream that this coordinator may not know of yet. */
  #streamStartsFor(group: Group, member: Member, request: CommitRequest, moment: CallMoment): StreamStarts {
    const starts = this.#sessions.streamStartsOf(group.groupId, member.memberId);
    if (starts !== undefined) return starts;
    if (!member.hasStream || !mayRepeat(group, request)) return noStreamStarts;
    this.#startedAtMs ??= moment.nowMs;
    if (moment.nowMs >= this.#startedAtMs + streamsKnownMs) return unknownStarts(member, moment.topics);
    const text = `the coordinator of group ${group.groupId} has just started, and is waiting for the member's heartbeat`;
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 200 });
  }

  /**
   * Returns the committed offsets of `partitions`, or all of the group's offsets if the list is empty. With `isStable`,
   * throws NOT_AVAILABLE while an open transaction has staged any of them.
   */
  offsets(
    groupId: string,
    partitions: readonly TopicPartitionName[],
    { topics, isStable = false }: { readonly topics: TopicsView; readonly isStable?: boolean },
  ): OffsetAnswer[] {
    assertCoordinatedId(groupId, 'group_id');
    const group = this.groups.get(groupId);
    if (isStable && group !== undefined) assertStable(group, partitions);
    const offsets = committedOffsets(group, partitions, topics);
    return partitions.length > 0 ? offsets : offsets.filter(({ offset }) => offset !== undefined);
  }

  /** Like `offsets`, but negative offsets are listed too, and only the partitions that are not stable fail. */
  kafkaOffsets(
    groupId: string,
    partitions: readonly TopicPartitionName[],
    { topics, isStable }: { readonly topics: TopicsView; readonly isStable: boolean },
  ): OffsetAnswer[] {
    assertCoordinatedId(groupId, 'group_id');
    const group = this.groups.get(groupId);
    const offsets = committedOffsets(group, partitions, topics);
    return isStable && group !== undefined ? failUnstable(group, offsets) : offsets;
  }

  /** Applies the outcome of a transaction that staged offsets for this group. */
  endTransaction(groupId: string, end: TransactionEnd): Decision<void> {
    const group = this.groups.get(groupId);
    return group === undefined ? { answer: undefined, records: [] } : decideEnd(group, end);
  }

  /**
   * Sets offsets to the given values, even backwards. The group may be new, but must have no members and no staged
   * offsets, or this throws GROUP_NOT_EMPTY. Errors that affect a single partition are returned in that partition's
   * result.
   */
  reset(groupId: string, offsets: readonly OffsetToCommit[], moment: CallMoment): Decision<OffsetAnswer[]> {
    assertCoordinatedId(groupId, 'group_id');
    const group = this.#groupToJoin(groupId);
    assertEmpty(group);
    return decideCommit(
      group,
      undefined,
      { groupId, memberId: '', memberEpoch: 0, offsets },
      moment,
      this.#roomOf(group),
    );
  }

  /** See `decideRestore`. Throws LIMIT_EXCEEDED. */
  restore(groupId: string, offsets: Parameters<typeof decideRestore>[1], moment: CallMoment): Decision<void> {
    const group = this.#groupToJoin(groupId);
    return decideRestore(group, offsets, moment, this.#roomOf(group));
  }

  /** Returns one page of groups, sorted by ID. */
  list(page: GroupPage, topics?: TopicsView): GroupSummary[] {
    return pageOf(this.groups, page, topics);
  }

  /** Throws GROUP_NOT_FOUND. */
  describe(groupId: string, topics: TopicsView): GroupDescription {
    const group = this.#existing(groupId);
    return { ...summaryOf(group), members: membersOf(group), offsets: this.progress(groupId, topics) };
  }

  /** Returns all committed offsets, followed by the partitions that the group has yet to read from the beginning. */
  progress(groupId: string, topics: TopicsView): OffsetAnswer[] {
    const group = this.groups.get(groupId);
    if (group === undefined) return [];
    const committed = committedOffsets(group, [], topics).filter(({ offset, isNew }) => offset !== undefined || isNew);
    return [...committed, ...unstartedPartitions(group, topics)];
  }

  /** Throws GROUP_NOT_FOUND. */
  describeClassic(groupId: string): ClassicDescription {
    return describeClassic(this.#existing(groupId));
  }

  /** Throws GROUP_NOT_FOUND or GROUP_NOT_EMPTY. */
  deleteGroup(groupId: string): Decision<readonly string[]> {
    const group = this.#existing(groupId);
    assertEmpty(group);
    return withoutOffsets(group, [...group.offsets.values()], [...group.baselines.keys()]);
  }

  /** Deletes a group's offsets for one topic, or some of its partitions. Throws INVALID_REQUEST, GROUP_NOT_FOUND or GROUP_NOT_EMPTY. */
  deleteOffsets(
    groupId: string,
    topic: string,
    moment: CallMoment,
    partitions?: readonly number[],
  ): Decision<OffsetAnswer[]> {
    if (!isTopicName(topic))
      throw new DomainError('INVALID_REQUEST', `"${topic.slice(0, 260)}" is not a valid topic name`);
    return decideDeletion(this.#existing(groupId), topic, moment, partitions);
  }

  /**
   * Removes members whose session has timed out or that did not release a revoked partition in time, and removes
   * expired offsets. Each decision lists what it removes: members by ID and offsets by partition.
   */
  *expire(moment: CallMoment): Generator<Decision<readonly string[]>, void> {
    const { nowMs } = moment;
    this.#startedAtMs ??= nowMs;
    const isSweep = nowMs >= this.#nextSweepMs;
    if (isSweep) this.#nextSweepMs = nowMs + sweepMs;
    const expiry = isSweep ? new GroupExpiry(this.#state, this.#limits, moment) : undefined;
    this.#sessions.forgetStrangers(this.groups);
    for (const group of this.groups.values()) {
      const overdue = this.#overdue(group, nowMs);
      if (isClassic(group)) yield* this.classic.expire(group, overdue, moment);
      else if (overdue.length > 0) yield { answer: overdue, records: withoutMembers(group, overdue, moment) };
      if (expiry !== undefined) yield* this.#sweep(group, expiry, moment);
    }
  }

  #overdue(group: Group, nowMs: number): string[] {
    const overdue = this.#sessions.overdue(group, nowMs);
    // The leader of a classic group is silent while it computes the assignment, which Kafka Streams does slowly.
    const busyId = group.head.classic?.phase === 'syncing' ? group.head.classic.leaderId : undefined;
    const suspects = this.#sessions.presumedDead(group.groupId);
    const dead = suspects.filter((memberId) => memberId !== busyId && !overdue.includes(memberId));
    for (const memberId of dead) this.#onPresumedDead?.(group.groupId, group.members.get(memberId) as Member);
    return [...overdue, ...dead];
  }

  *#sweep(group: Group, expiry: GroupExpiry, { wallMs }: CallMoment): Generator<Decision<readonly string[]>, void> {
    const { offsetsRetentionMs: retentionMs } = this.#limits;
    const expired = expiry.decide(group, this.#onEvicted);
    if (expired !== undefined) yield expired;
    const renewed = renewedOffsets(group, { wallMs, retentionMs });
    if (renewed.length > 0) yield { answer: [], records: renewed };
  }

  #roomOf(group: Group): OffsetRoom {
    return new OffsetRoom(group, this.#limits, this.#state.offsetBytes);
  }

  #existing(groupId: string): Group {
    const group = this.groups.get(groupId);
    if (group !== undefined) return group;
    throw new DomainError('GROUP_NOT_FOUND', `group "${groupId.slice(0, 260)}" does not exist`);
  }

  #groupToJoin(groupId: string): Group {
    const group = this.groups.get(groupId);
    if (group !== undefined) return group;
    if (this.groups.size < this.#limits.groupsMax) {
      return newGroup(groupId);
    }
    throw new LimitExceeded(
      `this coordinator has reached its limit of ${this.groups.size} groups (see groups.per-partition)`,
      { setting: 'groups.per-partition', isFull: true, remedy: 'delete unused groups, or raise groups.per-partition' },
    );
  }

  #assertRoom({ groupId, members }: Group): void {
    if (members.size < this.#limits.membersMax) return;
    throw new LimitExceeded(`group ${groupId} has reached its limit of ${members.size} members (see groups.members)`, {
      setting: 'groups.members',
      isFull: true,
      subject: `group ${groupId}`,
    });
  }

  #memberOf({ groupId, memberId, memberEpoch }: LeaveRequest): { readonly group: Group; readonly member: Member } {
    const group = this.groups.get(groupId);
    const member = group?.members.get(memberId);
    if (group === undefined || member === undefined || protocolOf(group) !== 'native')
      throw unknownMember(groupId, memberId);
    if (memberEpoch < member.knownEpoch || memberEpoch > member.epoch) throw staleEpoch(member, memberEpoch);
    return { group, member };
  }

  #timeoutsOf({
    rebalanceTimeoutMs: askedMs,
    sessionTimeoutMs,
  }: JoinRequest): Pick<Member, 'rebalanceTimeoutMs' | 'sessionTimeoutMs'> {
    if (sessionTimeoutMs !== undefined) return { sessionTimeoutMs, rebalanceTimeoutMs: sessionTimeoutMs };
    const { rebalanceTimeoutMs, rebalanceTimeoutMinMs, rebalanceTimeoutMaxMs } = this.#limits;
    return {
      rebalanceTimeoutMs: Math.min(
        rebalanceTimeoutMaxMs,
        Math.max(rebalanceTimeoutMinMs, askedMs || rebalanceTimeoutMs),
      ),
    };
  }

  /** A member that is waiting for partitions, or must release some, gets the shorter heartbeat interval. */
  #memberStatus(member: Member, { topics }: CallMoment): Omit<HeartbeatAnswer, 'assignment'> {
    const { heartbeatMs, handoverHeartbeatMs } = this.#limits;
    const missingTopics = member.topics.filter((topic) => topics(topic) === undefined);
    return {
      memberEpoch: member.epoch,
      missingTopics,
      heartbeatMs: isSettled(member) ? heartbeatMs : handoverHeartbeatMs,
    };
  }
}

/**
 * Returns the member that a join with these IDs replaces. Throws INVALID_REQUEST if the IDs belong to different
 * members.
 */
function predecessor({ members }: Group, memberId: string, instanceId: string): Member | undefined {
  const sameId = members.get(memberId);
  if (instanceId === '') return sameId;
  const sameInstance = [...members.values()].find((member) => member.instanceId === instanceId);
  if (sameId === undefined || sameInstance === undefined || sameId === sameInstance) return sameInstance ?? sameId;
  const text = `member_id ${memberId} and instance_id ${instanceId} belong to different members`;
  throw new DomainError('INVALID_REQUEST', text);
}

/** Whether the group's target assignment must be computed again for this member's topics. */
function isTargetOutdated(group: Group, member: Member, moment: CallMoment): boolean {
  const subscribed = subscribedBy(member, moment);
  if (haveTopicsChanged(group, subscribed, moment.topics) || hasLostTopic(member, subscribed)) return true;
  // Releases before 0.3.0 stored no baselines.
  return group.baselines.size === 0 && (subscribed.length > 0 || member.topicPattern !== '');
}

function assertEmpty({ groupId, members, staged }: Group): void {
  if (members.size > 0) throw new DomainError('GROUP_NOT_EMPTY', `group ${groupId} has ${members.size} members`);
  if (staged.size > 0) {
    throw new DomainError('GROUP_NOT_EMPTY', `offsets of group ${groupId} are part of an open transaction`);
  }
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((value, index) => value === b[index]);
}

function isSameSet(partitions: readonly TopicPartitionName[], keys: ReadonlySet<string>): boolean {
  const isIn = ({ topic, partition }: TopicPartitionName): boolean => keys.has(formatTopicPartition(topic, partition));
  return partitions.length === keys.size && partitions.every(isIn);
}

function staleEpoch({ memberId, epoch }: Member, shown: number): DomainError {
  const text = `member ${memberId} is in epoch ${epoch}, not ${shown}: rejoin the group`;
  return new DomainError('STALE_EPOCH', text, { retriable: false });
}
