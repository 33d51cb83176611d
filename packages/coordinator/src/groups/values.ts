/**
 * Consumer group state as plain values. Members, offsets and group heads are immutable and are replaced as a whole.
 * Each has its own record, and the state is the result of applying the records in order.
 */
import type { TopicPartitionName } from '@fleetmq/shared';

/** Keyed by `topic-partition`. */
export type PartitionSet = ReadonlyMap<string, TopicPartitionName>;

/** A partition that a member holds. No other member of the group may read it. */
export interface HeldPartition extends TopicPartitionName {
  /** The member epoch in which it was assigned. A request with an older epoch predates the assignment (KIP-1251). */
  readonly sinceEpoch: number;
}

export type HeldPartitions = ReadonlyMap<string, HeldPartition>;

/**
 * The assignment strategy. `uniform` and `sticky` balance partitions evenly and move as few as possible. `range`
 * assigns consecutive partitions of each topic.
 */
export type Assignor = 'uniform' | 'range' | 'sticky';

export interface Member {
  readonly memberId: string;
  /** Identifies a static member. Empty for other members. */
  readonly instanceId: string;
  readonly clientId: string;
  readonly rackId: string;
  /** Sorted by name, without duplicates. */
  readonly topics: readonly string[];
  /** An RE2 pattern that subscribes to further topics. Empty if there is none. */
  readonly topicPattern: string;
  readonly assignor: Assignor;
  /** How long the member may take to release a revoked partition. */
  readonly rebalanceTimeoutMs: number;
  /** Increases whenever `held` changes. No two members of a group ever have the same epoch. */
  readonly epoch: number;
  /**
   * An epoch that the member is known to have received. Responses with later epochs may be in flight or lost. A
   * heartbeat or leave request with an older epoch is rejected.
   */
  readonly knownEpoch: number;
  /** The assignment that the member is converging to. */
  readonly target: PartitionSet;
  /** The partitions that the member holds now. It must release those that are not in `target`. */
  readonly held: HeldPartitions;
  /**
   * Present if the member uses Kafka's classic protocol. Its `epoch` is then the generation of its assignment, and
   * `topics`, `target` and `held` only describe it.
   */
  readonly classic?: ClassicState;
  /** Present if a native member chose its own session timeout, which is then also its rebalance timeout. */
  readonly sessionTimeoutMs?: number;
  /** Present if a native member reads through Subscribe, and so cannot seek. See repeated-input.ts. */
  readonly hasStream?: true;
  /** The address of a native member. */
  readonly clientHost?: string;
  /** Present if the member is a Kafka client with `group.protocol=consumer`. */
  readonly consumer?: ConsumerState;
}

export type ConsumerMember = Member & { readonly consumer: ConsumerState };

export interface ConsumerState {
  readonly clientHost: string;
  /** A member that names no assignor has no vote. */
  readonly namesAssignor: boolean;
  /** A static member that has stopped keeps its partitions until it restarts or its session times out. */
  readonly isStopped: boolean;
  /** The IDs that the topics in `held` had when they were assigned, by name. */
  readonly topicIds: ReadonlyMap<string, string>;
  /** The keys in `held` that the member has been told to release. It must do so even if they return to its target. */
  readonly revoked: ReadonlySet<string>;
}

export type ClassicMember = Member & { readonly classic: ClassicState };

export interface ClassicProtocol {
  readonly name: string;
  readonly metadata: Uint8Array;
}

export interface ClassicState {
  /** Identifies the member's latest JoinGroup request. */
  readonly joinId: string;
  /** The generation that it asked to join. While the group waits for other members, that is the next one. */
  readonly joinedGeneration: number;
  readonly clientHost: string;
  readonly sessionTimeoutMs: number;
  /** Most preferred first. */
  readonly protocols: readonly ClassicProtocol[];
  readonly assignment: Uint8Array;
}

/** The group-wide state of the classic protocol. See `classic/change.ts` for the phases. */
export interface ClassicHead {
  readonly phase: 'stable' | 'joining' | 'syncing';
  readonly generation: number;
  readonly protocolType: string;
  readonly protocolName: string;
  readonly leaderId: string;
}

export interface CommittedOffset extends TopicPartitionName {
  /** The topic's ID at the time of the commit. A topic that is recreated with the same name starts without offsets. */
  readonly topicId: string;
  /** The offset of the next record to read. */
  readonly offset: number;
  /** What a Kafka client committed, if no log can have that offset. `offset` is then the nearest possible one. */
  readonly kafkaOffset?: bigint;
  /** The leader epoch of the last record that was read, or 0 if it is unknown. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** The member epoch of the commit, or 0 if it came from a non-member while no transaction was open. */
  readonly memberEpoch: number;
  /** The wall-clock time of the commit, or of the last refresh by `renewedOffsets`. */
  readonly committedAtMs: number;
}

/** An offset that takes effect when its transaction commits. */
export interface StagedOffset extends CommittedOffset {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/**
 * A topic as it was when the group first subscribed to it, or the fact that it subscribed to a pattern. See
 * `baselines.ts`.
 */
export interface Baseline {
  /** Empty if the topic did not exist, and for a pattern. */
  readonly topicId: string;
  readonly partitionCount: number;
  /** When the group was first seen to have members but no subscriber of this topic (wall clock), or 0. */
  readonly unsubscribedAtMs: number;
}

/** The group-wide state, as opposed to that of members and offsets. */
export interface GroupHead {
  /** The highest member epoch that was ever issued. */
  readonly epoch: number;
  /** The partition counts of the subscribed topics, from which the target assignment was computed. */
  readonly partitionCounts: ReadonlyMap<string, number>;
  /** The wall-clock time at which the last member left, or 0 if the group has members or never had any. */
  readonly emptySinceMs: number;
  /** Present once the group has had classic members. */
  readonly classic?: ClassicHead;
  /** Present if the members are Kafka clients with `group.protocol=consumer`, or the last ones were. */
  readonly isConsumer?: true;
}

export interface Group {
  readonly groupId: string;
  readonly head: GroupHead;
  readonly members: ReadonlyMap<string, Member>;
  /** Keyed by `topic-partition`. */
  readonly offsets: ReadonlyMap<string, CommittedOffset>;
  /** Keyed by producer ID and `topic-partition`. */
  readonly staged: ReadonlyMap<string, StagedOffset>;
  /** Keyed by topic name, or by a slash followed by the pattern. */
  readonly baselines: ReadonlyMap<string, Baseline>;
}

/** One state change: the new value of a key, or undefined for a tombstone. Applying them in order yields the state. */
export type GroupRecord =
  | { readonly kind: 'group'; readonly groupId: string; readonly value: GroupHead | undefined }
  | { readonly kind: 'baseline'; readonly groupId: string; readonly name: string; readonly value: Baseline | undefined }
  | {
      readonly kind: 'member';
      readonly groupId: string;
      readonly memberId: string;
      readonly value: Member | undefined;
    }
  | {
      readonly kind: 'offset';
      readonly groupId: string;
      readonly target: TopicPartitionName;
      readonly value: CommittedOffset | undefined;
    }
  | {
      readonly kind: 'staged';
      readonly groupId: string;
      readonly producerId: bigint;
      readonly target: TopicPartitionName;
      readonly value: StagedOffset | undefined;
    };

export interface TopicView {
  readonly topicId: string;
  readonly partitionCount: number;
  /** Set while a restore fills the topic. */
  readonly restoreId?: string;
}

/** Looks up a topic in the metadata of the coordinator's node. Returns undefined if the topic does not exist. */
export type TopicsView = (name: string) => TopicView | undefined;

/** The protocol of FleetMQ's own client, or a Kafka client's `group.protocol`. */
export type GroupProtocol = 'native' | 'classic' | 'consumer';

/** Returns the protocol that all of the group's members use, or undefined if it has none. */
export function protocolOf({ members }: Group): GroupProtocol | undefined {
  const member = members.values().next().value;
  if (member?.classic !== undefined) return 'classic';
  return member && (member.consumer === undefined ? 'native' : 'consumer');
}

export function staticMemberOf(group: Group | undefined, instanceId: string): Member | undefined {
  if (group === undefined || instanceId === '') return undefined;
  return [...group.members.values()].find((member) => member.instanceId === instanceId);
}

export function isClassic(group: Group): boolean {
  return protocolOf(group) === 'classic';
}

/** Estimates the memory of a classic member's subscriptions and assignment, in bytes. It is 0 for any other. */
export function classicBytes(member: Member | undefined): number {
  if (member?.classic === undefined) return 0;
  const { protocols, assignment } = member.classic;
  return protocols.reduce((sum, { metadata }) => sum + metadata.length, assignment.length + 64 * member.held.size);
}

/** Whether the member still holds partitions that it must release. */
function owesPartitions({ held, target, consumer }: Member): boolean {
  for (const key of held.keys()) if (!target.has(key)) return true;
  return consumer !== undefined && consumer.revoked.size > 0;
}

/** Whether the member holds exactly its target. */
export function isSettled(member: Member): boolean {
  return member.held.size === member.target.size && !owesPartitions(member);
}

/** Returns the partitions that the member may read: those that it holds and that are still in its target. */
export function readableBy({ held, target }: Member): TopicPartitionName[] {
  const readable: TopicPartitionName[] = [];
  for (const [key, { topic, partition }] of held) if (target.has(key)) readable.push({ topic, partition });
  return readable;
}

/** Returns the address from which a member of any protocol has joined, or an empty string if that is unknown. */
export function hostOf({ clientHost, classic, consumer }: Member): string {
  return clientHost ?? classic?.clientHost ?? consumer?.clientHost ?? '';
}
