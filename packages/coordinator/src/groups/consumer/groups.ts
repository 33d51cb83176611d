/**
 * Coordinates the groups of Kafka clients with `group.protocol=consumer`. They share the assignors, the handover and the
 * timeouts of FleetMQ's own groups, but follow Kafka's rules for heartbeats, static members and commits.
 *
 * Invariant: a heartbeat that a gateway retries gets everything that the lost response contained.
 *
 * Pure, like `GroupCoordinator`. Sources: KIP-848, and KIP-1251 for commits in an earlier epoch.
 */
import { DomainError, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import type { KafkaGroupsOptions } from '../classic/groups.ts';
import type { ClassicCaller, ClassicCommitRequest, ClassicMemberName } from '../classic/requests.ts';
import { GroupChange, wantedAssignor, withoutMembers } from '../group-change.ts';
import { OffsetRoom } from '../offset-room.ts';
import { decideCommit } from '../offsets.ts';
import { summaryOf } from '../overview.ts';
import {
  assertCoordinatedId,
  assertId,
  assertProtocol,
  assignorOf,
  type CallMoment,
  type Decision,
  fencedInstance,
  kafkaSubscriptionOf,
  type OffsetAnswer,
  unknownMember,
} from '../requests.ts';
import { hasLostTopic, haveTopicsChanged, subscribedBy } from '../subscriptions.ts';
import { type ConsumerMember, type Group, isSettled, staticMemberOf, type TopicsView } from '../values.ts';
import { assignmentOf, byTopic, holdsAll, noteAssignment, reconcile } from './reconcile.ts';
import {
  type ConsumerDescription,
  type ConsumerHeartbeat,
  type ConsumerStatus,
  type DescribedConsumer,
  specialEpochs,
} from './requests.ts';

export class ConsumerGroups {
  readonly #options: KafkaGroupsOptions;

  constructor(options: KafkaGroupsOptions) {
    this.#options = options;
  }

  /**
   * Joins, continues or leaves, depending on the epoch. Throws UNKNOWN_MEMBER or STALE_EPOCH if the member must join
   * again, and otherwise MEMBER_FENCED, INSTANCE_IN_USE, INCONSISTENT_PROTOCOL, GROUP_NOT_EMPTY,
   * INVALID_REQUEST or LIMIT_EXCEEDED.
   */
  heartbeat(request: ConsumerHeartbeat, moment: CallMoment): Decision<ConsumerStatus> {
    const { memberId, memberEpoch, owned } = request;
    assertIds(request);
    if (memberEpoch === specialEpochs.join) return this.#join(request, moment);
    const { group, member } = this.#memberOf(request);
    if (memberEpoch < 0) {
      const { records } = memberEpoch === specialEpochs.stop ? stop(group, member) : this.leave(request, moment);
      return { answer: { memberEpoch, heartbeatMs: 0, assignment: undefined }, records };
    }
    const isCurrent = memberEpoch === member.epoch;
    const isValid = isCurrent || (memberEpoch === member.knownEpoch && holdsAll(member, owned ?? []));
    if (!isValid || member.consumer.isStopped) throw wrongEpoch('STALE_EPOCH', member, memberEpoch);

    const change = new GroupChange(group);
    const updated = this.#updated(member, request);
    if (updated !== member) change.put(updated);
    const subscribed = subscribedBy(updated, moment);
    if (updated !== member || haveTopicsChanged(group, subscribed, moment.topics) || hasLostTopic(member, subscribed)) {
      change.assign(moment);
    }
    // A heartbeat of the previous epoch may have been delayed, so its list says nothing about the present.
    if (isCurrent) reconcile(change, change.member(memberId) as ConsumerMember, owned, moment.topics);
    return this.#respond(group, change, request, moment);
  }

  /** A static member may be named by its instance ID alone. Throws UNKNOWN_MEMBER or MEMBER_FENCED. */
  leave(request: ClassicMemberName, moment: CallMoment): Decision<void> {
    const instance = staticMemberOf(this.#options.state.groups.get(request.groupId), request.instanceId);
    const { group, member } = this.#memberOf({ ...request, memberId: request.memberId || instance?.memberId || '' });
    return { answer: undefined, records: withoutMembers(group, [member.memberId], moment) };
  }

  /**
   * The latest commit wins, even if it lowers an offset. In its current epoch a member may commit for any partition, and
   * in an earlier one for those that it has held ever since. Throws UNKNOWN_MEMBER or STALE_MEMBER_EPOCH.
   */
  commit(request: ClassicCommitRequest, moment: CallMoment): Decision<OffsetAnswer[]> {
    const { groupId, memberId, generation: epoch, offsets, transaction } = request;
    const { groupToJoin, limits, state } = this.#options;
    if (memberId !== '' || epoch >= 0 || transaction === undefined) {
      const { member } = this.#memberOf({ groupId, memberId, instanceId: '' });
      if (request.classicOnly) {
        throw new DomainError('UNSUPPORTED_VERSION', 'group.protocol=consumer needs version 9 of OffsetCommit');
      }
      const wasHeld = ({ topic, partition }: TopicPartitionName): boolean =>
        (member.held.get(formatTopicPartition(topic, partition))?.sinceEpoch ?? member.epoch) <= epoch;
      if (epoch > epochOf(member) || !offsets.every(wasHeld)) throw wrongEpoch('STALE_MEMBER_EPOCH', member, epoch);
    }
    const group = groupToJoin(groupId);
    const commit = { groupId, memberId: '', memberEpoch: 0, offsets, transaction };
    return decideCommit(group, undefined, commit, moment, new OffsetRoom(group, limits, state.offsetBytes));
  }

  /** Checks a member that reads offsets, unless the group is of another kind. Throws like `commit`. */
  assertCurrent(caller: ClassicCaller): void {
    if (!this.#options.state.groups.get(caller.groupId)?.head.isConsumer) return;
    const { member } = this.#memberOf(caller);
    if (caller.generation !== epochOf(member)) throw wrongEpoch('STALE_MEMBER_EPOCH', member, caller.generation);
  }

  /** Throws GROUP_NOT_FOUND, also for a group of another kind. */
  describe(groupId: string, topics: TopicsView): ConsumerDescription {
    const group = this.#options.state.groups.get(groupId);
    if (!group?.head.isConsumer) {
      const reason = group === undefined ? 'does not exist' : 'does not use group.protocol=consumer';
      throw new DomainError('GROUP_NOT_FOUND', `group "${groupId.slice(0, 260)}" ${reason}`);
    }
    const members = [...group.members.values()] as ConsumerMember[];
    return {
      state: summaryOf(group).state,
      epoch: group.head.epoch,
      assignor: wantedAssignor(members),
      members: members.map((member) => describeMember(member, topics)),
    };
  }

  /** A member that joins again has stopped reading all its partitions. */
  #join(request: ConsumerHeartbeat, moment: CallMoment): Decision<ConsumerStatus> {
    const { groupId, memberId, instanceId, clientId, clientHost } = request;
    const { groupToJoin, assertRoom, limits } = this.#options;
    const group = groupToJoin(groupId);
    assertProtocol(group, 'consumer');
    const change = new GroupChange(group);
    const before = staticMemberOf(group, instanceId) ?? group.members.get(memberId);
    if (before === undefined) assertRoom(group);
    else if (before.memberId !== memberId) {
      if (!before.consumer?.isStopped) {
        const text = `instance ID "${instanceId}" is in use in group ${groupId}: stop its member, or wait for that member's session to time out`;
        throw new DomainError('INSTANCE_IN_USE', text);
      }
      change.remove(before.memberId);
    }
    const member: ConsumerMember = {
      memberId,
      instanceId,
      clientId,
      rackId: '',
      topics: [],
      topicPattern: '',
      assignor: 'uniform',
      rebalanceTimeoutMs: limits.rebalanceTimeoutMs,
      epoch: 0,
      knownEpoch: 0,
      target: before?.target ?? new Map(),
      held: before?.held ?? new Map(),
      consumer: { clientHost, namesAssignor: false, isStopped: false, topicIds: new Map(), revoked: new Set() },
    };
    change.put(this.#updated(member, request));
    change.assign(moment);
    change.restart(change.member(memberId) as ConsumerMember);
    noteAssignment(change, memberId, moment.topics);
    return this.#respond(group, change, request, moment);
  }

  /** Applies the settings in a heartbeat. Returns the same object if none has changed. */
  #updated(member: ConsumerMember, request: ConsumerHeartbeat): ConsumerMember {
    const updated: ConsumerMember = {
      ...member,
      rackId: request.rackId ?? member.rackId,
      topics: request.topics ? kafkaSubscriptionOf(request.topics, this.#options.limits) : member.topics,
      topicPattern: request.topicPattern ?? member.topicPattern,
      assignor: assignorOf(request.assignor ?? member.assignor),
      // This is the client's max.poll.interval.ms, which Kafka does not limit either.
      rebalanceTimeoutMs: request.rebalanceTimeoutMs ?? member.rebalanceTimeoutMs,
      consumer: request.assignor === undefined ? member.consumer : { ...member.consumer, namesAssignor: true },
    };
    return settingsOf(updated) === settingsOf(member) ? member : updated;
  }

  #respond(
    group: Group,
    change: GroupChange,
    request: ConsumerHeartbeat,
    { nowMs }: CallMoment,
  ): Decision<ConsumerStatus> {
    const { groupId, memberId, memberEpoch, rebalanceTimeoutMs, topics, topicPattern, owned } = request;
    const { sessions, limits } = this.#options;
    // A new member's session starts when `expire` first sees it stored.
    if (group.members.has(memberId)) sessions.touch(groupId, memberId, nowMs);
    const member = change.member(memberId) as ConsumerMember;
    // Clients send every field after a failed request.
    const isFull = ![rebalanceTimeoutMs, topics ?? topicPattern, owned].includes(undefined);
    const isKnown = !isFull && member.epoch === memberEpoch && member.consumer.revoked.size === 0;
    const answer = {
      memberEpoch: member.epoch,
      heartbeatMs: limits.consumerHeartbeatMs ?? (isSettled(member) ? limits.heartbeatMs : limits.handoverHeartbeatMs),
      assignment: isKnown ? undefined : assignmentOf(member),
    };
    return { answer, records: change.records() };
  }

  #memberOf({ groupId, memberId, instanceId }: ClassicMemberName): { group: Group; member: ConsumerMember } {
    const group = this.#options.state.groups.get(groupId);
    const member = group?.members.get(memberId);
    if (group && member?.consumer && (instanceId === '' || instanceId === member.instanceId)) {
      return { group, member: member as ConsumerMember };
    }
    if (staticMemberOf(group, instanceId)?.consumer) throw fencedInstance(groupId, instanceId);
    throw unknownMember(groupId, memberId);
  }
}

/** A static member that stops releases only the partitions that others are waiting for. */
function stop(group: Group, member: ConsumerMember): Decision<void> {
  const change = new GroupChange(group);
  const held = new Map([...member.held].filter(([key]) => member.target.has(key)));
  change.put({ ...member, held, consumer: { ...member.consumer, isStopped: true, revoked: new Set() } });
  return { answer: undefined, records: change.records() };
}

function assertIds({ groupId, memberId, instanceId, clientId, clientHost, rackId = '' }: ConsumerHeartbeat): void {
  assertCoordinatedId(groupId, 'group_id');
  assertId(memberId, 'member_id');
  const optional = { instance_id: instanceId, client_id: clientId, client_host: clientHost, rack_id: rackId };
  for (const [name, value] of Object.entries(optional)) assertId(value, name, 0);
}

function settingsOf({ rackId, topics, topicPattern, assignor, rebalanceTimeoutMs, consumer }: ConsumerMember): string {
  return JSON.stringify([rackId, topics, topicPattern, assignor, rebalanceTimeoutMs, consumer.namesAssignor]);
}

function epochOf({ epoch, consumer }: ConsumerMember): number {
  return consumer.isStopped ? specialEpochs.stop : epoch;
}

function describeMember(member: ConsumerMember, view: TopicsView): DescribedConsumer {
  const { memberId, instanceId, rackId, clientId, topics, topicPattern } = member;
  return {
    memberId,
    instanceId,
    rackId,
    clientId,
    topics,
    topicPattern,
    memberEpoch: epochOf(member),
    clientHost: member.consumer.clientHost,
    assignment: assignmentOf(member),
    target: byTopic(member.target.values(), (topic) => view(topic)?.topicId),
  };
}

function wrongEpoch(code: 'STALE_EPOCH' | 'STALE_MEMBER_EPOCH', member: ConsumerMember, sent: number): DomainError {
  return new DomainError(code, `member ${member.memberId} is in epoch ${epochOf(member)}, not ${sent}`, {
    retriable: false,
  });
}
