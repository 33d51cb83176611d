/**
 * Turns topic and settings requests into commands and proposes them. Commands are planned on the leader's metadata and
 * checked again by the state machine; `domain/planning/plan.ts` has the rules. A dry run takes the same path up to the
 * log and returns what would happen. Dry runs and rejections use metadata that a quorum has confirmed
 * (`leader-view.ts`).
 */

import type { MetadataEvent, MetadataImage, TopicImage } from '@fleetmq/metadata';
import {
  assert,
  DomainError,
  isDomainError,
  type LogIndex,
  type MetadataVersion,
  type Random,
  randomId,
  type TopicId,
} from '@fleetmq/shared';
import { previewCommand } from '../../domain/apply/apply.ts';
import type { AddPartitions, AlterConfig, CreateTopic, MetadataCommand } from '../../domain/commands.ts';
import {
  type AddPartitionsPlan,
  assertDeletable,
  type CreateTopicPlan,
  type PlanLimits,
  planAddPartitions,
  planAlterConfig,
  planCreateTopic,
  requireTopicByName,
  type TopicNaming,
} from '../../domain/planning/plan.ts';
import type { ClusterAnswer, TopicAnswer } from '../../domain/view.ts';
import type { Proposals } from '../raft/propose.ts';
import type { CapacityGuard } from './capacity-guard.ts';
import { CreationGuard } from './creation-guard.ts';
import type { CallOptions, LeaderView } from './leader-view.ts';

export interface TopicAdminOptions {
  readonly leader: LeaderView;
  readonly appliedIndex: () => LogIndex;
  readonly proposals: Proposals;
  readonly capacity: CapacityGuard;
  readonly random: Random;
  readonly limits: PlanLimits;
}

export class TopicAdmin {
  readonly guard: CreationGuard = new CreationGuard((signal) => this.#options.leader.confirmed(signal));
  readonly #options: TopicAdminOptions;

  constructor(options: TopicAdminOptions) {
    this.#options = options;
  }

  /**
   * The topic ID starts with `requestId`, so a retry is recognized and returns the topic that the first call created.
   * The rest of the ID is random each time, so an ID is never reused, even if the topic was deleted in between.
   */
  async create(
    { requestId, ...plan }: Omit<CreateTopicPlan, 'topicId'> & { readonly requestId: string },
    call: CallOptions,
  ): Promise<TopicAnswer> {
    const { leader, capacity, random, limits } = this.#options;
    const topicId = newTopicId(requestId, random);
    try {
      return await capacity.run(
        call,
        (image, brokers) => planCreateTopic(image, { ...plan, topicId }, { ...limits, brokers }),
        (command) => this.#carryOut(command, topicId, call),
      );
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'TOPIC_ALREADY_EXISTS' || requestId === '') throw error;
      const existing = leader.image.topicByName(plan.name);
      if (existing?.topicId.startsWith(requestId) !== true) throw error;
      return answerOf(leader.image, existing);
    }
  }

  async addPartitions(plan: AddPartitionsPlan, call: CallOptions): Promise<TopicAnswer> {
    const { capacity, limits } = this.#options;
    return await capacity.run(
      call,
      (image, brokers) => planAddPartitions(image, plan, { ...limits, brokers }),
      (command) => this.#carryOut(command, command.topicId, call),
    );
  }

  async alterTopicConfig(
    change: Pick<AlterConfig, 'set' | 'remove'> & TopicNaming & { readonly name: string },
    call: CallOptions,
  ): Promise<TopicAnswer> {
    const planned = await this.#options.leader.plan(call, (image) => {
      const { topicId } = requireTopicByName(image, change.name);
      return { command: planAlterConfig(image, change), topicId };
    });
    return this.#carryOut(planned.command, planned.topicId, call);
  }

  /** Throws STALE_EPOCH if the settings changed after `expectedVersion`. Without it, the change is unconditional. */
  async alterClusterConfig(
    change: Pick<AlterConfig, 'set' | 'remove' | 'expectedVersion'>,
    call: CallOptions,
  ): Promise<ClusterAnswer> {
    const { leader, proposals } = this.#options;
    const command = await leader.plan(call, (image) => planAlterConfig(image, { ...change, name: undefined }));
    const now = (): ClusterAnswer => ({ cluster: leader.image.cluster, version: leader.image.version });
    if (!call.validateOnly) return await proposals.proposeFor(command, call.signal, now);
    const changed = this.#outcomeOf(command).find((event) => event.kind === 'cluster-changed');
    return { ...now(), ...(changed !== undefined && { cluster: changed.cluster }) };
  }

  /** If `topicId` is undefined, deletes whichever topic currently has the name. */
  async delete(
    target: { readonly name: string; readonly topicId: string | undefined },
    signal: AbortSignal,
  ): Promise<MetadataVersion> {
    const topicId = await this.#options.leader.plan({ signal, validateOnly: false }, (image) => {
      const topic = requireTopicByName(image, target.name);
      assertDeletable(image, topic);
      if (target.topicId === undefined || target.topicId === topic.topicId) return topic.topicId;
      const text = `topic ${target.name} has the id ${topic.topicId}, not ${target.topicId}`;
      throw new DomainError('TOPIC_NOT_FOUND', text);
    });
    await this.#options.proposals.propose({ kind: 'delete-topic', topicId }, signal);
    return this.#options.leader.image.version;
  }

  /** Deletes the topics sequentially, and returns whether each one existed. */
  async deleteByIds(topicIds: readonly TopicId[], signal: AbortSignal): Promise<readonly boolean[]> {
    const { image } = this.#options.leader;
    for (const topic of topicIds.map((topicId) => image.topicById(topicId))) {
      if (topic !== undefined) assertDeletable(image, topic);
    }
    const existed: boolean[] = [];
    for (const topicId of topicIds) {
      try {
        await this.#options.proposals.propose({ kind: 'delete-topic', topicId }, signal);
        existed.push(true);
      } catch (error) {
        if (!isDomainError(error) || error.code !== 'TOPIC_NOT_FOUND') throw error;
        existed.push(false);
      }
    }
    return existed;
  }

  /** Reads metadata that a quorum has confirmed. */
  async describe(name: string, signal: AbortSignal): Promise<TopicAnswer> {
    const image = await this.#options.leader.confirmed(signal);
    return answerOf(image, requireTopicByName(image, name));
  }

  async #carryOut(
    command: CreateTopic | AddPartitions | AlterConfig,
    topicId: TopicId,
    call: CallOptions,
  ): Promise<TopicAnswer> {
    if (call.validateOnly) return this.#preview(command, topicId);
    const { leader, proposals } = this.#options;
    // Read the topic as soon as this entry is applied, because the next entry may delete it.
    return await proposals.proposeFor(command, call.signal, () => {
      const topic = leader.image.topicById(topicId);
      assert(topic !== undefined, `${command.kind} is carried out on topic ${topicId}, which is not there`);
      return answerOf(leader.image, topic);
    });
  }

  /** Returns the topic as it would be if the command were applied now. */
  #preview(command: CreateTopic | AddPartitions | AlterConfig, topicId: TopicId): TopicAnswer {
    const image = this.#options.leader.image;
    let topic = image.topicById(topicId);
    const partitions = [...image.partitions(topicId)];
    for (const event of this.#outcomeOf(command)) {
      if (event.kind === 'topic-changed') topic = event.topic;
      if (event.kind === 'partition-changed') partitions.push(event.partition);
    }
    if (topic === undefined) throw new DomainError('TOPIC_NOT_FOUND', `there is no topic ${topicId}`);
    return { topic, partitions, version: image.version };
  }

  /** Returns the command's events, or throws the error that the state machine would reject it with now. */
  #outcomeOf(command: MetadataCommand): readonly MetadataEvent[] {
    const index = (this.#options.appliedIndex() + 1) as LogIndex;
    return previewCommand(this.#options.leader.image, command, index);
  }
}

const requestIdForm = /^([0-9a-f]{16})?$/;

function newTopicId(requestId: string, random: Random): TopicId {
  if (requestIdForm.test(requestId)) return `${requestId}${randomId(random, 16 - requestId.length / 2)}` as TopicId;
  throw new DomainError('INVALID_REQUEST', 'request_id must be empty or 16 hexadecimal digits');
}

function answerOf(image: MetadataImage, topic: TopicImage): TopicAnswer {
  return { topic, partitions: image.partitions(topic.topicId), version: image.version };
}
