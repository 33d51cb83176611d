/**
 * Consumer group state as plain values. Members, offsets and group heads are immutable and are replaced as a whole. Each has its
 * own record, and the state is the result of applying the records in order.
 */
import type { TopicPartitionName } from '@fleetmq/shared';

/** By `topic-partition`. */
export type PartitionSet = ReadonlyMap<string, TopicPartitionName>;

/** A partition that a member has: nobody else of the group may read it. */
export interface HeldPartition extends TopicPartitionName {
  /** Member epoch with which it came; what shows an older one is about an earlier time (KIP-1251). */
  readonly sinceEpoch: number;
}

export type HeldPartitions = ReadonlyMap<string, HeldPartition>;

/** How partitions are shared out. `uniform` and `sticky`: evenly, and as few as possible move. `range`: neighbours together, per topic. */
export type Assignor = 'uniform' | 'range' | 'sticky';

export interface Member {
  readonly memberId: string;
  /** Of a static member; empty: none. */
  readonly instanceId: string;
  readonly clientId: string;
  readonly rackId: string;
  /** Rising by name, each once. */
  readonly topics: readonly string[];
  /** Of further topics, in RE2 syntax; empty: none. */
  readonly topicPattern: string;
  readonly assignor: Assignor;
  /** How long it may take to give up what was taken away. */
  readonly rebalanceTimeoutMs: number;
  /** Rises with each change of what it holds; no two members of a group ever have the same one. */
  readonly epoch: number;
  /** One that it certainly knows: answers with later ones may be on their way, or lost. Who shows an older one is refused. */
  readonly knownEpoch: number;
  /** What it is to have in the end. */
  readonly target: PartitionSet;
  /** What it has now; what is not in `target` it has been told to give up. */
  readonly held: HeldPartitions;
}

export interface CommittedOffset extends TopicPartitionName {
  /** Of the topic at that time: one that was made anew under the name begins without offsets. */
  readonly topicId: string;
  /** The next one to read. */
  readonly offset: number;
  /** Of the last record that was read; 0: not known. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  /** With which it was committed; 0: by nobody of the group, and no transaction was open. */
  readonly memberEpoch: number;
  /** When, by the wall clock. */
  readonly committedAtMs: number;
}

/** An offset that counts once its transaction is committed. */
export interface StagedOffset extends CommittedOffset {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

/** A topic as it was when the group first subscribed to it, or the fact that it subscribed to a pattern. See `baselines.ts`. */
export interface Baseline {
  /** Empty if the topic did not exist, and for a pattern. */
  readonly topicId: string;
  readonly partitionCount: number;
  /** When the group was first seen to have members but no subscriber of this topic (wall clock), or 0. */
  readonly unsubscribedAtMs: number;
}

/** What a group has besides its members and offsets. */
export interface GroupHead {
  /** The highest member epoch that was ever given. */
  readonly epoch: number;
  /** Partition counts of the subscribed topics, on which the targets rest. */
  readonly partitionCounts: ReadonlyMap<string, number>;
  /** When its last member went, by the wall clock; 0: it has members, or never had any. */
  readonly emptySinceMs: number;
}

export interface Group {
  readonly groupId: string;
  readonly head: GroupHead;
  readonly members: ReadonlyMap<string, Member>;
  /** By `topic-partition`. */
  readonly offsets: ReadonlyMap<string, CommittedOffset>;
  /** By producer and `topic-partition`. */
  readonly staged: ReadonlyMap<string, StagedOffset>;
  /** By topic name, or by a slash and the pattern. */
  readonly baselines: ReadonlyMap<string, Baseline>;
}

/** One change of the state: the value under its key, or its end. What is made of them in order is the state. */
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
}

/** The topics as the coordinator's node knows them; undefined: there is none of this name. */
export type TopicsView = (name: string) => TopicView | undefined;

/** Whether the member still has what is to go to others. */
export function owesPartitions({ held, target }: Member): boolean {
  for (const key of held.keys()) if (!target.has(key)) return true;
  return false;
}

/** What the member may read. */
export function readableBy({ held, target }: Member): TopicPartitionName[] {
  const readable: TopicPartitionName[] = [];
  for (const [key, { topic, partition }] of held) if (target.has(key)) readable.push({ topic, partition });
  return readable;
}
