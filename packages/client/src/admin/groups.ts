/** Consumer groups from outside: which there are, who reads what, how far they are, and where they go on. Through a gateway or brokers. */
import { ConsumerService, type GroupLag, type GroupMember, type GroupSummary } from '@fleetmq/gen/client/consumer';
import { type CommitResult, resultOf } from '../consumer/group/calls.ts';
import type { CallBounds, Metadata } from '../metadata.ts';
import { type PartitionRef, type Position, toStartPosition } from '../offsets.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody } from '../rpc/errors.ts';
import { type AdminCalls, allPages, orDone } from './calls.ts';

export interface GroupDescription {
  readonly group: GroupSummary;
  readonly members: readonly GroupMember[];
  /** Of each partition that the group has an offset of. */
  readonly lags: readonly GroupLag[];
}

export interface ListGroupsOptions extends CallBounds {
  /** Lists only groups whose ID starts with this. Default: all groups. */
  readonly prefix?: string;
  /**
   * Sets each group's `lag`: the high watermark minus the committed offset, summed over the partitions in which the group
   * has committed, whether or not it has members. `lag` stays undefined if the group has no committed offsets or the
   * leader of one of those partitions is unreachable. Default: false.
   */
  readonly lag?: boolean;
}

export interface ResetOptions extends CallBounds {
  /** Default: all that the group has an offset of. */
  readonly partitions?: readonly PartitionRef[];
  /** Only say what would be done. */
  readonly dryRun?: boolean;
}

const pageSize = 1000;

export class Groups {
  readonly #calls: AdminCalls;
  readonly #metadata: Metadata;

  constructor(calls: AdminCalls, metadata: Metadata) {
    this.#calls = calls;
    this.#metadata = metadata;
  }

  /**
   * Lists all groups, ordered by ID. Kafka: `listConsumerGroups`.
   *
   * @example
   * for (const { groupId, lag } of await client.admin.groups.list({ lag: true })) console.log(groupId, lag ?? 'unknown');
   */
  async list(options: ListGroupsOptions = {}): Promise<readonly GroupSummary[]> {
    const { clientId } = this.#calls;
    const pages = await allPages((pageToken) => {
      const request = { clientId, prefix: options.prefix ?? '', pageSize, pageToken, includeLag: options.lag ?? false };
      return this.#metadata.call(this.#calls.bounds(options), async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.listGroups, request, call), 'list groups'),
      );
    });
    return pages.flatMap(({ groups }) => groups);
  }

  /** GROUP_NOT_FOUND. */
  async describe(groupId: string, options: CallBounds = {}): Promise<GroupDescription> {
    const request = { clientId: this.#calls.clientId, groupId };
    const answer = await this.#coordinator.call(this.#calls.bounds(options), async (channel, call) =>
      checkBody(await channel.unary(ConsumerService.method.describeGroup, request, call), `group ${groupId}`),
    );
    return { group: answer.group as GroupSummary, members: answer.members, lags: answer.lags };
  }

  /** With its offsets. GROUP_NOT_FOUND, GROUP_NOT_EMPTY. */
  async delete(groupId: string, options: CallBounds = {}): Promise<void> {
    const request = { clientId: this.#calls.clientId, groupId };
    await this.#coordinator.call(
      this.#calls.bounds(options),
      orDone('GROUP_NOT_FOUND', async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.deleteGroup, request, call), `group ${groupId}`),
      ),
    );
  }

  /** Moves an empty group to another place; answers its offsets then, one for each partition. GROUP_NOT_FOUND, GROUP_NOT_EMPTY. */
  async reset(groupId: string, position: Position, options: ResetOptions = {}): Promise<readonly CommitResult[]> {
    const request = {
      clientId: this.#calls.clientId,
      groupId,
      position: toStartPosition(position),
      partitions: (options.partitions ?? []).map(({ topic, partition }) => ({ topic, partition })),
      dryRun: options.dryRun ?? false,
    };
    const answer = await this.#coordinator.call(this.#calls.bounds(options), async (channel, call) =>
      checkBody(await channel.unary(ConsumerService.method.resetOffsets, request, call), `group ${groupId}`),
    );
    return answer.offsets.map(resultOf);
  }

  /** Each group may have another one. */
  get #coordinator(): CoordinatorCalls {
    return new CoordinatorCalls(this.#metadata);
  }
}
