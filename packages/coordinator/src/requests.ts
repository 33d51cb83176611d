/** The group coordinator's requests and responses. Times are monotonic milliseconds unless their name says otherwise. */
import { DomainError, isTopicName, type TopicPartitionName } from '@fleetmq/shared';
import type { RackView } from './assign.ts';
import type { GroupLimits } from './limits.ts';
import type { Assignor, GroupRecord, TopicsView } from './values.ts';

/** The world at the time of a call. */
export interface CallMoment {
  readonly nowMs: number;
  /** The time to store, in milliseconds since 1970-01-01 UTC. It may jump, but is never earlier than the true time. */
  readonly wallMs: number;
  /** The time that decides what has expired, which is never later than the true time. Defaults to `wallMs`. */
  readonly earliestMs?: number;
  readonly topics: TopicsView;
  /** Topics whose name matches, in order. INVALID_REQUEST for what is no pattern. */
  readonly matching: (topicPattern: string) => readonly string[];
  readonly rackOf: RackView;
  /** Whether the cluster's feature level allows baseline records. */
  readonly storesBaselines?: boolean;
}

/** An answer that may leave once the records are stored for good, and not before those of earlier decisions are. */
export interface Decision<Answer, Record = GroupRecord> {
  readonly answer: Answer;
  /**
   * To be stored and applied in this order. What one batch does not take goes in several, so that who takes over may find the first ones alone:
   * they must do no harm.
   */
  readonly records: readonly Record[];
}

export interface JoinRequest {
  readonly groupId: string;
  /** Empty: a new member. */
  readonly memberId: string;
  /** The id that a new member gets; random. */
  readonly newMemberId: string;
  readonly instanceId: string;
  readonly clientId: string;
  readonly rackId: string;
  readonly topics: readonly string[];
  /** Empty: none. */
  readonly topicPattern: string;
  /** Empty: uniform. */
  readonly assignor: string;
  readonly rebalanceTimeoutMs: number | undefined;
}

export interface Membership {
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly assignment: readonly TopicPartitionName[];
  /** The topics that the member subscribes to by name and that do not exist. */
  readonly missingTopics: readonly string[];
  /** Until the next heartbeat. */
  readonly heartbeatMs: number;
}

export interface HeartbeatRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly owned: readonly TopicPartitionName[];
  /** Empty: as before. */
  readonly topics: readonly string[];
}

export interface HeartbeatAnswer {
  readonly memberEpoch: number;
  /** Undefined: what the member owns is what it may read. */
  readonly assignment: readonly TopicPartitionName[] | undefined;
  readonly missingTopics: readonly string[];
  readonly heartbeatMs: number;
}

export interface LeaveRequest {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
}

export interface OffsetToCommit extends TopicPartitionName {
  readonly offset: number;
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** As the caller knows it: an offset of a topic that was made anew under the name is refused. Empty: not checked. */
  readonly topicId: string;
}

export interface CommitRequest {
  readonly groupId: string;
  /** Empty: none, for a group without members. */
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly offsets: readonly OffsetToCommit[];
  /** They count when this transaction, which the group takes part in, is committed. Undefined: at once. */
  readonly transaction?: { readonly producerId: bigint; readonly producerEpoch: number } | undefined;
}

/** About one partition: the offset that is committed now, or why it could not be. */
export interface OffsetAnswer {
  readonly target: TopicPartitionName;
  /** Undefined: none is committed. */
  readonly offset?: number;
  readonly metadata?: string;
  /** Of the topic that has the name now; undefined: there is none. */
  readonly topicId?: string | undefined;
  /** There is no offset, and the partition was created after the group subscribed to its topic. */
  readonly isNew?: boolean;
  /** In a list of all offsets: the group has members, but none of them subscribes to this topic. */
  readonly isUnsubscribed?: boolean;
  readonly error?: DomainError;
}

const idMax = 249;

/** INVALID_REQUEST for an id that no group, member or instance can have. `lengthMin` 0: there may be none. */
export function assertId(value: string, name: string, lengthMin = 1): void {
  if (value.length >= lengthMin && value.length <= idMax) return;
  const text = `${name} has ${value.length} characters; ${lengthMin} to ${idMax} are allowed`;
  throw new DomainError('INVALID_REQUEST', text);
}

/** The names in order, each once. INVALID_REQUEST, LIMIT_EXCEEDED. */
export function subscriptionOf(topics: readonly string[], { topicsMax }: GroupLimits): readonly string[] {
  const wrong = topics.find((topic) => !isTopicName(topic));
  if (wrong !== undefined)
    throw new DomainError('INVALID_REQUEST', `"${wrong.slice(0, 260)}" is not a valid topic name`);
  const names = [...new Set(topics)].sort();
  if (names.length <= topicsMax) return names;
  throw new DomainError('LIMIT_EXCEEDED', `the subscription has ${names.length} topics; the limit is ${topicsMax}`);
}

/** INVALID_REQUEST for one that does not exist. */
export function assignorOf(name: string): Assignor {
  if (name === '') return 'uniform';
  if (name === 'uniform' || name === 'range' || name === 'sticky') return name;
  throw new DomainError(
    'INVALID_REQUEST',
    `unknown assignor "${name.slice(0, 50)}": expected uniform, range or sticky`,
  );
}
