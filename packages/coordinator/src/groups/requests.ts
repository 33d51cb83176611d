/**
 * The group coordinator's requests and responses. Times are monotonic milliseconds unless their name says otherwise.
 */

import { coordinatedIdFault, DomainError, isTopicName, LimitExceeded, type TopicPartitionName } from '@fleetmq/shared';
import type { RackView } from './assign.ts';
import type { GroupLimits } from './limits.ts';
import {
  type Assignor,
  type Group,
  type GroupProtocol,
  type GroupRecord,
  protocolOf,
  type TopicsView,
} from './values.ts';

/** The time and the cluster state at the moment of a call. */
export interface CallMoment {
  /** The running time, which leaves out the pauses of this process. All timeouts use it. */
  readonly nowMs: number;
  /** The time to store, in milliseconds since 1970-01-01 UTC. It may jump, but is never earlier than the true time. */
  readonly wallMs: number;
  /** The time that decides what has expired, which is never later than the true time. Defaults to `wallMs`. */
  readonly earliestMs?: number;
  readonly topics: TopicsView;
  /** Returns the sorted names of the topics that match. Throws INVALID_REQUEST for an invalid pattern. */
  readonly matching: (topicPattern: string) => readonly string[];
  readonly rackOf: RackView;
  /** Returns the longest time for which the topic keeps a record, which may be Infinity, or 0 if it does not exist. */
  readonly recordLifetimeMs: (topic: string) => number;
}

/** A response and its records. The response may be sent once these and all earlier decisions' records are durable. */
export interface Decision<Answer, Record = GroupRecord> {
  readonly answer: Answer;
  /**
   * The records must be stored and applied in this order. If they do not fit in one batch they are split, so a
   * coordinator that takes over may find only a prefix of them. Every prefix must therefore be safe.
   */
  readonly records: readonly Record[];
}

export interface JoinRequest {
  readonly groupId: string;
  /** Empty for a new member. */
  readonly memberId: string;
  /** A random ID, which is used if the member is new. */
  readonly newMemberId: string;
  readonly instanceId: string;
  readonly clientId: string;
  readonly rackId: string;
  readonly topics: readonly string[];
  /** Empty if the member has no pattern. */
  readonly topicPattern: string;
  /** Empty selects `uniform`. */
  readonly assignor: string;
  readonly rebalanceTimeoutMs: number | undefined;
  /** See `Member`. */
  readonly sessionTimeoutMs?: number | undefined;
  readonly clientHost?: string;
}

export interface Membership {
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly assignment: readonly TopicPartitionName[];
  /** The topics that the member subscribes to by name and that do not exist. */
  readonly missingTopics: readonly string[];
  /** The delay until the next heartbeat. */
  readonly heartbeatMs: number;
}

export interface HeartbeatRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly owned: readonly TopicPartitionName[];
  /** An empty list leaves the subscription unchanged. */
  readonly topics: readonly string[];
  /** Restarts the time that a member with its own session timeout has to release revoked partitions. */
  readonly extend?: boolean;
  /** The partitions that the member reads through Subscribe. */
  readonly streamStarts?: readonly StreamStart[];
  /** How long the member has had records of Subscribe and committed none, if its gateway knows that. */
  readonly stalledMs?: number | undefined;
  /** The member is removed if it stays silent for this long while other members are heard. */
  readonly nextCallMs?: number | undefined;
}

/** Where a member's Subscribe started in a partition. See `repeated-input.ts`. */
export interface StreamStart extends TopicPartitionName {
  readonly offset: number;
  /** Whether an earlier stream may have delivered the first record too. */
  readonly mayRepeat: boolean;
}

export interface HeartbeatAnswer {
  readonly memberEpoch: number;
  /** Undefined if the member's epoch is current and it already owns exactly the partitions that it may read. */
  readonly assignment: readonly TopicPartitionName[] | undefined;
  readonly missingTopics: readonly string[];
  readonly heartbeatMs: number;
  /** The last `stalledMs` that was reported. It is absent if that was 0, or the member has committed since. */
  readonly stalledMs?: number;
}

export interface LeaveRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
}

export interface OffsetToCommit extends TopicPartitionName {
  readonly offset: number;
  /** See `CommittedOffset`. */
  readonly kafkaOffset?: bigint;
  readonly leaderEpoch: number;
  readonly metadata: string;
  /**
   * The topic ID that the caller knows. The commit is rejected if the topic has since been recreated. An empty ID skips
   * the check.
   */
  readonly topicId: string;
}

export interface CommitRequest {
  readonly groupId: string;
  /** Empty for a commit to a group without members. */
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly offsets: readonly OffsetToCommit[];
  /**
   * The transaction in which the group is enlisted. The offsets take effect when it commits, or immediately if this is
   * undefined.
   */
  readonly transaction?: { readonly producerId: bigint; readonly producerEpoch: number } | undefined;
}

/** The result for one partition: its committed offset, or the reason why the commit failed. */
export interface OffsetAnswer {
  readonly target: TopicPartitionName;
  /** Undefined if no offset is committed, or a negative one. */
  readonly offset?: number;
  /** See `CommittedOffset`. */
  readonly kafkaOffset?: bigint;
  readonly metadata?: string;
  /** The ID of the topic that currently has this name, or undefined if there is none. */
  readonly topicId?: string | undefined;
  /**
   * There is no offset, and the group reads from the beginning: the partition was created after the group subscribed to
   * its topic, or a Kafka client has committed "earliest".
   */
  readonly isNew?: boolean;
  /** In a list of all offsets: the group has members, but none of them subscribes to this topic. */
  readonly isUnsubscribed?: boolean;
  readonly error?: DomainError;
}

const idMax = 249;

/** Throws INVALID_REQUEST for a group ID or transactional ID of invalid length. */
export function assertCoordinatedId(value: string, name: string): void {
  const fault = coordinatedIdFault(value);
  if (fault !== undefined) throw new DomainError('INVALID_REQUEST', `${name} ${fault}`);
}

/** Throws INVALID_REQUEST for any other ID of invalid length, such as a member's. With `lengthMin` 0, it is optional. */
export function assertId(value: string, name: string, lengthMin = 1): void {
  if (value.length >= lengthMin && value.length <= idMax) return;
  const text = `${name} has ${value.length} characters; ${lengthMin} to ${idMax} are allowed`;
  throw new DomainError('INVALID_REQUEST', text);
}

/** Returns the topic names sorted and without duplicates. Throws INVALID_REQUEST or LIMIT_EXCEEDED. */
export function subscriptionOf(topics: readonly string[], { topicsMax }: GroupLimits): readonly string[] {
  const wrong = topics.find((topic) => !isTopicName(topic));
  if (wrong !== undefined)
    throw new DomainError('INVALID_REQUEST', `"${wrong.slice(0, 260)}" is not a valid topic name`);
  const names = [...new Set(topics)].sort();
  if (names.length <= topicsMax) return names;
  throw new LimitExceeded(`the subscription has ${names.length} topics; the limit is ${topicsMax}`, {
    retriable: false,
  });
}

/**
 * Like `subscriptionOf`. Kafka clients expand their patterns themselves, so they may name more topics, as long as the
 * names need no more space than `topicsMax` of the longest.
 */
export function kafkaSubscriptionOf(topics: readonly string[], limits: GroupLimits): readonly string[] {
  const names = subscriptionOf(topics, { ...limits, topicsMax: Number.POSITIVE_INFINITY });
  const length = names.reduce((sum, name) => sum + name.length, 0);
  const lengthMax = limits.topicsMax * idMax;
  if (length <= lengthMax) return names;
  const text = `the subscription's topic names have ${length} characters in total; the limit is ${lengthMax}`;
  throw new LimitExceeded(text);
}

const clientKinds: Readonly<Record<GroupProtocol, string>> = {
  native: "FleetMQ's own client",
  classic: 'a Kafka client with group.protocol=classic',
  consumer: 'a Kafka client with group.protocol=consumer',
};

/**
 * Throws if the group has members that use another protocol. Between Kafka's two protocols for consumers, which a rolling
 * deployment switches, that is GROUP_NOT_EMPTY, and the caller should try again. Otherwise it is INCONSISTENT_PROTOCOL.
 */
export function assertProtocol(group: Group, joining: GroupProtocol, protocolType = 'consumer'): void {
  const current = protocolOf(group) ?? joining;
  if (current === joining) return;
  const types = [protocolType, current === 'classic' ? group.head.classic?.protocolType : 'consumer'];
  const isSwitch = current !== 'native' && joining !== 'native' && types.every((type) => type === 'consumer');
  const outcome = isSwitch
    ? `so ${clientKinds[joining]} must wait until they have left or their sessions have expired`
    : `which ${clientKinds[joining]} cannot join: stop them first, or use another group`;
  const text = `group ${group.groupId} has members that use ${clientKinds[current]}, ${outcome}`;
  throw new DomainError(isSwitch ? 'GROUP_NOT_EMPTY' : 'INCONSISTENT_PROTOCOL', text);
}

export function unknownMember(groupId: string, memberId: string): DomainError {
  const text = `group "${groupId.slice(0, 260)}" has no member "${memberId.slice(0, 260)}"`;
  return new DomainError('UNKNOWN_MEMBER', text);
}

export function fencedInstance(groupId: string, instanceId: string): DomainError {
  return new DomainError('MEMBER_FENCED', `another member of group ${groupId} now has instance ID "${instanceId}"`);
}

/** Throws INVALID_REQUEST for an unknown assignor. */
export function assignorOf(name: string): Assignor {
  if (name === '') return 'uniform';
  if (name === 'uniform' || name === 'range' || name === 'sticky') return name;
  throw new DomainError(
    'INVALID_REQUEST',
    `unknown assignor "${name.slice(0, 50)}": expected uniform, range or sticky`,
  );
}
