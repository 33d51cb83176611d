/** The consumer group RPCs, as plain values. */
import { type CoordinatorCalls, checkBody } from '@fleetmq/client/sim';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import type { MemberRef } from '../checks/group-ledger.ts';
import type { PartitionId } from '../world.ts';

export interface MemberStatus {
  readonly member: MemberRef;
  readonly heartbeatMs: number;
  /** The member's full assignment, or undefined if it is unchanged. */
  readonly assignment: readonly PartitionId[] | undefined;
}

interface Duration {
  readonly seconds: bigint;
  readonly nanos: number;
}

/** The identity and subscription that a member joins with. */
export interface MemberKind {
  /** Empty for a dynamic member. */
  readonly instanceId: string;
  readonly topics: readonly string[];
  readonly topicPattern: string;
}

export const groupId = 'g';

/** The timeout of a call, including its retries. */
const timeoutMs = 6_000;
const { method } = ConsumerService;

export class GroupCalls {
  readonly #calls: CoordinatorCalls;
  readonly #groupId: string;

  constructor(calls: CoordinatorCalls, id: string = groupId) {
    this.#calls = calls;
    this.#groupId = id;
  }

  async join(memberId: string, { instanceId, topics, topicPattern }: MemberKind): Promise<MemberStatus> {
    const request = { groupId: this.#groupId, memberId, instanceId, topics: [...topics], topicPattern };
    const { memberEpoch, heartbeatInterval, assignment } = await this.#calls.call(
      { timeoutMs },
      async (channel, call) => checkBody(await channel.unary(method.joinGroup, request, call), 'membership'),
    );
    return { member: { memberId, memberEpoch }, heartbeatMs: msOf(heartbeatInterval), assignment };
  }

  async heartbeat(member: MemberRef, owned: readonly PartitionId[]): Promise<MemberStatus> {
    const request = { groupId: this.#groupId, ...member, owned: [...owned] };
    const { memberEpoch, heartbeatInterval, assignment } = await this.#calls.call(
      { timeoutMs },
      async (channel, call) => checkBody(await channel.unary(method.groupHeartbeat, request, call), 'heartbeat'),
    );
    return {
      member: { ...member, memberEpoch },
      heartbeatMs: msOf(heartbeatInterval),
      assignment: assignment?.partitions,
    };
  }

  async leave(member: MemberRef): Promise<void> {
    await this.#calls.call({ timeoutMs }, async (channel, call) =>
      checkBody(await channel.unary(method.leaveGroup, { groupId: this.#groupId, ...member }, call), 'farewell'),
    );
  }

  /** Resolves with the resulting committed offset. */
  async commit(member: MemberRef, topicPartition: PartitionId, offset: number): Promise<number> {
    const request = { groupId: this.#groupId, ...member, offsets: [{ topicPartition, offset: BigInt(offset) }] };
    const { offsets } = await this.#calls.call({ timeoutMs }, async (channel, call) =>
      checkBody(await channel.unary(method.commitOffsets, request, call), 'commit'),
    );
    const [result] = offsets;
    return Number(result === undefined ? -1 : checkBody(result, 'commit of an offset').offset);
  }

  /** Resolves with the committed offset, or 0 if there is none. */
  async committed(topicPartition: PartitionId): Promise<number> {
    const request = { groupId: this.#groupId, partitions: [topicPartition], requireStable: true };
    const { offsets } = await this.#calls.call({ timeoutMs }, async (channel, call) =>
      checkBody(await channel.unary(method.fetchOffsets, request, call), 'committed offsets'),
    );
    const [result] = offsets;
    return Number(result === undefined ? 0 : (checkBody(result, 'committed offset').offset ?? 0));
  }
}

function msOf(duration: Duration | undefined): number {
  return Number(duration?.seconds ?? 0n) * 1_000 + (duration?.nanos ?? 0) / 1e6;
}
