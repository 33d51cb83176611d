/** The consumer group RPCs as plain values. Each call is retried while its errors are retriable. */
import { ConsumerService, type GroupMember } from '@fleetmq/gen/client/consumer';
import { chunksOf, DomainError, toOffset } from '@fleetmq/shared';
import type { CallBounds } from '../../options/call-bounds.ts';
import { is, wholeNumber } from '../../options/check-options.ts';
import { CoordinatorCalls } from '../../rpc/coordinator.ts';
import { checkBody, durationMs, toClientError, toDuration } from '../../rpc/errors.ts';
import type { Metadata } from '../../rpc/metadata.ts';
import type { Isolation, PartitionRef } from '../../rpc/offsets.ts';
import { checkArgument, checkPartitions } from '../arguments.ts';
import { ConsumedRecord } from '../record.ts';
import { type CommitResult, resultOf } from './commit-result.ts';

/** Identifies a group member in its commits. Kafka: `ConsumerGroupMetadata`. */
export interface GroupMemberRef {
  readonly memberId: string;
  readonly memberEpoch: number;
}

/** The transaction that a commit is part of. */
export interface TransactionRef {
  readonly transactionalId: string;
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

export interface JoinOptions {
  readonly memberId: string;
  /** Empty for a dynamic member. */
  readonly instanceId: string;
  readonly rackId: string;
  readonly topics: readonly string[];
  /** An RE2 pattern that must match the whole topic name, or empty if there is none. */
  readonly topicPattern: string;
  readonly assignor: 'uniform' | 'range';
  readonly rebalanceTimeoutMs: number;
}

export interface Membership {
  readonly memberEpoch: number;
  /** The delay until the next heartbeat. */
  readonly heartbeatMs: number;
  /** The member's full assignment, or undefined if it is unchanged. */
  readonly assignment: readonly PartitionRef[] | undefined;
  /** The topics that the member subscribes to by name and that do not exist. */
  readonly missingTopics: readonly string[];
}

/** An offset to commit. */
export interface PartitionOffset extends PartitionRef {
  /** The next offset to read, which is the last processed offset plus one. */
  readonly offset: number;
  /**
   * The ID of the topic that was read, as in `record.topicId`. If that topic was deleted, the offset is rejected. A
   * group member infers it from the records that it delivered. Otherwise the default is the topic that has the name
   * now. Set this field if you keep an offset while you continue to read, or commit it without being a member.
   */
  readonly topicId?: string;
}

/** Throws INVALID_REQUEST unless these are offsets to commit. A record looks like one, but it would be redelivered. */
export function checkNextOffsets(offsets: readonly PartitionOffset[]): void {
  checkPartitions('offsets', offsets);
  for (const [index, entry] of offsets.entries()) {
    if (entry instanceof ConsumedRecord) {
      const text = `offsets[${index}] is a record: commit the next offset to read, { topic, partition, offset: record.offset + 1 }`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    checkArgument(`offsets[${index}].offset`, entry.offset, wholeNumber);
    checkArgument(`offsets[${index}].topicId`, entry.topicId ?? '', is.string);
  }
}

export interface FetchedOffset extends CommitResult {
  /** The partition has no offset, and was created after the group subscribed to its topic. */
  readonly isNew?: boolean;
}

/** The maximum number of partitions in one call. */
const partitionsMax = 10_000;

export class GroupCalls {
  readonly #coordinator: CoordinatorCalls;
  readonly #head: { readonly clientId: string; readonly groupId: string };

  constructor(deps: { readonly metadata: Metadata; readonly clientId: string }, groupId: string) {
    this.#coordinator = new CoordinatorCalls(deps.metadata);
    this.#head = { clientId: deps.clientId, groupId };
  }

  async join({ rebalanceTimeoutMs, topics, ...member }: JoinOptions, bounds: CallBounds): Promise<Membership> {
    const rebalanceTimeout = toDuration(rebalanceTimeoutMs);
    const request = { ...this.#head, ...member, topics: [...topics], rebalanceTimeout };
    const answer = await this.#coordinator.call(bounds, async (channel, call) =>
      checkBody(await channel.unary(ConsumerService.method.joinGroup, request, call), this.#name),
    );
    const { memberEpoch, heartbeatInterval, assignment, missingTopics } = answer;
    return {
      memberEpoch,
      heartbeatMs: heartbeatMsOf(heartbeatInterval),
      assignment: assignment.map(refOf),
      missingTopics,
    };
  }

  async heartbeat(member: GroupMemberRef, owned: readonly PartitionRef[], bounds: CallBounds): Promise<Membership> {
    const request = { ...this.#head, ...member, owned: owned.map(refOf) };
    const answer = await this.#coordinator.call(bounds, async (channel, call) =>
      checkBody(await channel.unary(ConsumerService.method.groupHeartbeat, request, call), this.#name),
    );
    const { memberEpoch, heartbeatInterval, assignment, missingTopics } = answer;
    return {
      memberEpoch,
      heartbeatMs: heartbeatMsOf(heartbeatInterval),
      assignment: assignment?.partitions.map(refOf),
      missingTopics,
    };
  }

  /** Returns whether another member has taken over this member's instance ID. */
  async isReplaced({ memberId }: GroupMemberRef, instanceId: string, bounds: CallBounds): Promise<boolean> {
    const { members } = await this.#describe(bounds);
    return members.some((member) => member.instanceId === instanceId && member.memberId !== memberId);
  }

  /** Returns whether the group is stable and none of its members has a partition. */
  async isWithoutPartitions(bounds: CallBounds): Promise<boolean> {
    const { state, members } = await this.#describe(bounds);
    return state === 'stable' && members.every(({ assignment }) => assignment.length === 0);
  }

  /** Treats a group that does not exist as empty. */
  async #describe(bounds: CallBounds): Promise<{ readonly state: string; readonly members: readonly GroupMember[] }> {
    try {
      const { group, members } = await this.#coordinator.call(bounds, async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.describeGroup, this.#head, call), this.#name),
      );
      return { state: group?.state ?? '', members };
    } catch (thrown) {
      if (toClientError(thrown).code === 'GROUP_NOT_FOUND') return { state: 'empty', members: [] };
      throw thrown;
    }
  }

  async leave(member: GroupMemberRef, bounds: CallBounds): Promise<void> {
    const request = { ...this.#head, ...member };
    await this.#coordinator.call(bounds, async (channel, call) =>
      checkBody(await channel.unary(ConsumerService.method.leaveGroup, request, call), this.#name),
    );
  }

  /**
   * Commits offsets, and returns the results in the same order. `member` is undefined for a group without members.
   * Offsets in a transaction take effect when it commits.
   */
  async commit(
    member: GroupMemberRef | undefined,
    offsets: readonly PartitionOffset[],
    bounds: CallBounds,
    transaction?: TransactionRef,
  ): Promise<CommitResult[]> {
    const results: CommitResult[] = [];
    for (const chunk of chunksOf(offsets, partitionsMax)) {
      const entries = chunk.map((entry) => {
        const { topicId = '' } = entry;
        return { topicPartition: refOf(entry), topicId, offset: BigInt(toOffset(entry.offset)) };
      });
      const request = { ...this.#head, ...member, ...transaction, offsets: entries, inlineErrors: true };
      const answer = await this.#coordinator.call(bounds, async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.commitOffsets, request, call), this.#name),
      );
      results.push(...answer.offsets.map(resultOf));
    }
    return results;
  }

  /**
   * Returns the group's committed offsets in the order of `partitions`, or all of them if the list is empty. With
   * `committed` isolation, it waits for open transactions that have pending offsets for those partitions.
   */
  async committed(
    partitions: readonly PartitionRef[],
    isolation: Isolation,
    bounds: CallBounds,
  ): Promise<FetchedOffset[]> {
    const results: FetchedOffset[] = [];
    for (const chunk of partitions.length === 0 ? [[]] : chunksOf(partitions, partitionsMax)) {
      const request = { ...this.#head, partitions: chunk.map(refOf), requireStable: isolation === 'committed' };
      const answer = await this.#coordinator.call(bounds, async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.fetchOffsets, request, call), this.#name),
      );
      results.push(...answer.offsets.map((entry) => ({ ...resultOf(entry), isNew: entry.newPartition })));
    }
    return results;
  }

  get #name(): string {
    return `group ${this.#head.groupId}`;
  }
}

function refOf({ topic, partition }: PartitionRef): PartitionRef {
  return { topic, partition };
}

/** Defaults to one second if the server specifies no interval. */
function heartbeatMsOf(interval: Parameters<typeof durationMs>[0] | undefined): number {
  return interval === undefined ? 1000 : Math.max(10, durationMs(interval));
}
