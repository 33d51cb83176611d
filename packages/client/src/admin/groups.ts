/** Consumer group administration, which works through a gateway or directly with brokers. */
import { ConsumerService, type GroupLag, type GroupMember, type GroupSummary } from '@fleetmq/gen/client/consumer';
import { type CommitResult, resultOf } from '../consumer/groups/commit-result.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { type PartitionRef, type Position, toStartPosition } from '../rpc/offsets.ts';
import { orDone } from '../rpc/or-done.ts';
import { objectRule } from './arguments.ts';
import { type AdminCalls, allPages } from './calls.ts';

export interface GroupDescription {
  /** The group's state, and its total `lag` and `lagTime`. */
  readonly group: GroupSummary;
  readonly members: readonly GroupMember[];
  /**
   * The committed offset, high watermark, `lag` and `lagTime` of each partition in which the group has committed. A new
   * partition that it will read from the beginning is listed with offset 0.
   */
  readonly lags: readonly GroupLag[];
}

export interface ListGroupsOptions extends CallBounds {
  /** Lists only groups whose ID starts with this. Default: all groups. */
  readonly prefix?: string;
  /**
   * Lists only groups that subscribe to this topic or have committed offsets in it, and limits `lag` to it.
   * Default: all topics.
   */
  readonly topic?: string;
  /**
   * Sets each group's `lag`: the number of records past its committed offsets, whether or not it has members. Deleted
   * records count, and topics that its members have left do not. Also sets `lagTime`, the age of the oldest record. Both
   * stay undefined if the group has no committed offsets or the leader of one of those partitions is unreachable.
   * Default: false.
   */
  readonly lag?: boolean;
  /**
   * Called for each corrupt partition of `__groups`, whose groups the list lacks. Throw to reject the call instead.
   * Default: a warning on the console.
   */
  readonly onMissing?: (missing: { readonly partition: number; readonly reason: string }) => void;
}

export interface ResetOptions extends CallBounds {
  /** The partitions to reset. Default, unless `topics` is given: all that `describe` lists in `lags`. */
  readonly partitions?: readonly PartitionRef[];
  /** Also resets every partition of these topics, including those in which the group has not committed. */
  readonly topics?: readonly string[];
  /** Returns the new offsets without storing them. Default: false. */
  readonly dryRun?: boolean;
}

const pageSize = 1000;

/** `admin.groups`, which lists, describes, resets and deletes consumer groups. */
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
  async list(given: ListGroupsOptions = {}): Promise<readonly GroupSummary[]> {
    const options = checkCall('groups.list()', given, {
      prefix: is.string,
      topic: is.string,
      lag: is.boolean,
      onMissing: is.function,
    });
    const { clientId } = this.#calls;
    const selection = { prefix: options.prefix ?? '', topic: options.topic ?? '', includeLag: options.lag ?? false };
    const pages = await allPages((pageToken) => {
      const request = { clientId, ...selection, allowMissing: true, pageSize, pageToken };
      return this.#metadata.call(this.#calls.bounds(options), async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.listGroups, request, call), 'list groups'),
      );
    });
    const missing = new Map(pages.flatMap((page) => page.missing.map(({ partition, reason }) => [partition, reason])));
    for (const [partition, reason] of missing) (options.onMissing ?? warnOfMissing)({ partition, reason });
    return pages.flatMap(({ groups }) => groups);
  }

  /**
   * Returns a group's state, members and progress in each partition. Kafka: `describeConsumerGroups`.
   *
   * @throws GROUP_NOT_FOUND if the group does not exist.
   */
  async describe(groupId: string, options: CallBounds = {}): Promise<GroupDescription> {
    checkBounds('groups.describe()', options);
    const request = { clientId: this.#calls.clientId, groupId };
    const answer = await this.#coordinator.call(this.#calls.bounds(options), async (channel, call) =>
      checkBody(await channel.unary(ConsumerService.method.describeGroup, request, call), `group ${groupId}`),
    );
    return { group: answer.group as GroupSummary, members: answer.members, lags: answer.lags };
  }

  /**
   * Deletes a group and its committed offsets. Kafka: `deleteConsumerGroups`.
   *
   * @throws GROUP_NOT_EMPTY if the group has members, or GROUP_NOT_FOUND if it does not exist.
   */
  async delete(groupId: string, options: CallBounds = {}): Promise<void> {
    const request = { clientId: this.#calls.clientId, groupId };
    await this.#coordinator.call(
      this.#calls.bounds(checkBounds('groups.delete()', options)),
      orDone('GROUP_NOT_FOUND', async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.deleteGroup, request, call), `group ${groupId}`),
      ),
    );
  }

  /**
   * Removes a member that has died, so that its partitions need not wait for its timeout. `member` is its member ID or
   * instance ID. A member that is still running joins again. Kafka: `removeMembersFromConsumerGroup`.
   *
   * @throws UNKNOWN_MEMBER or GROUP_NOT_FOUND.
   */
  async removeMember(groupId: string, member: string, options: CallBounds = {}): Promise<void> {
    checkArgument('groupId', groupId, is.string);
    checkArgument('member', member, is.string);
    const request = { clientId: this.#calls.clientId, groupId, memberId: member };
    await this.#coordinator.call(
      this.#calls.bounds(checkBounds('groups.removeMember()', options)),
      orDone('UNKNOWN_MEMBER', async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.removeMember, request, call), `group ${groupId}`),
      ),
    );
  }

  /**
   * Deletes a group's committed offsets for one topic, and returns the offsets that it deleted. The group may have
   * members, as long as none of them subscribes to the topic. Kafka: `deleteConsumerGroupOffsets`.
   *
   * @throws GROUP_NOT_EMPTY if a member subscribes to the topic or an open transaction has offsets of it, or
   * GROUP_NOT_FOUND.
   */
  async deleteOffsets(groupId: string, topic: string, options: CallBounds = {}): Promise<readonly CommitResult[]> {
    checkArgument('topic', topic, is.string);
    const request = { clientId: this.#calls.clientId, groupId, topic };
    const answer = await this.#coordinator.call(
      this.#calls.bounds(checkBounds('groups.deleteOffsets()', options)),
      orDone('GROUP_NOT_FOUND', async (channel, call) =>
        checkBody(await channel.unary(ConsumerService.method.deleteOffsets, request, call), `group ${groupId}`),
      ),
    );
    return answer?.offsets.map(resultOf) ?? [];
  }

  /**
   * Moves a group's committed offsets to `position`, and returns each partition's new offset or error. Kafka:
   * `alterConsumerGroupOffsets`.
   *
   * @throws GROUP_NOT_EMPTY if the group has members, or GROUP_NOT_FOUND if it does not exist and neither
   * `partitions` nor `topics` is given.
   */
  async reset(groupId: string, position: Position, given: ResetOptions = {}): Promise<readonly CommitResult[]> {
    const options = checkCall('groups.reset()', given, {
      partitions: is.listOf(objectRule),
      topics: is.listOf(is.string),
      dryRun: is.boolean,
    });
    const topics = new Set(options.topics);
    const partitions = (options.partitions ?? []).filter(({ topic }) => !topics.has(topic));
    for (const topic of topics) {
      const view = await this.#metadata.refresh(topic, this.#calls.bounds(options));
      for (const { partition } of view.partitions) partitions.push({ topic, partition });
    }
    const request = {
      clientId: this.#calls.clientId,
      groupId,
      position: toStartPosition(position),
      partitions: partitions.map(({ topic, partition }) => ({ topic, partition })),
      dryRun: options.dryRun ?? false,
      inlineErrors: true,
    };
    const answer = await this.#coordinator.call(this.#calls.bounds(options), async (channel, call) =>
      checkBody(await channel.unary(ConsumerService.method.resetOffsets, request, call), `group ${groupId}`),
    );
    return answer.offsets.map(resultOf);
  }

  /** A new instance for each call, because groups have different coordinators. */
  get #coordinator(): CoordinatorCalls {
    return new CoordinatorCalls(this.#metadata);
  }
}

function warnOfMissing({ partition, reason }: { readonly partition: number; readonly reason: string }): void {
  console.warn(`fleetmq: the list lacks the groups of __groups-${partition}: ${reason}`);
}
