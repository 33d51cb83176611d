/**
 * Turns a request into a command: it applies defaults and limits, normalizes settings and places replicas. It runs on
 * the leader before the command is proposed, and `apply-topics.ts` rechecks whatever can change in between.
 *
 * Limits and setting tables can differ between nodes during an upgrade, so everything that depends on them is decided
 * once, here and in `capacity.ts`, and never when the command is applied.
 */

import {
  assertNoConflict,
  assertSafeForInternal,
  effectiveTopicConfig,
  isInternalTopic,
  isQueue,
  isTopicSettingName,
  kafkaSettings,
  noBroker,
  normalizeTopicConfig,
  type PartitionImage,
  replicationFactorOf,
  type TopicImage,
  topicSettings,
  unknownTopicSetting,
  validateClusterConfig,
  validateTopicConfig,
} from '@fleetmq/metadata';
import { type BrokerId, DomainError, isTopicName, type TopicId } from '@fleetmq/shared';
import { possibleLeaders } from '../apply/apply-proven.ts';
import { alteredConfig } from '../apply/apply-topics.ts';
import type { AddPartitions, AlterConfig, Assignment, CreateTopic } from '../commands.ts';
import { dependableCount, soleServerOf } from '../servers/registry.ts';
import type { MetadataView } from '../view.ts';
import type { BrokerLimits } from './capacity.ts';
import { brokerLoads, type PlacementRequest, placePartitions } from './placement.ts';

export interface PlanLimits {
  /** The limit on partitions per topic, at most 100,000. Default 10,000. */
  readonly partitionsPerTopicMax: number;
  /** Applies if a request specifies no replication factor and enough brokers are active. Default 3. */
  readonly replicationFactorDefault: number;
  /** Brokers that have reached their limit are chosen last. */
  readonly brokers?: BrokerLimits;
}

export const defaultPlanLimits: PlanLimits = {
  partitionsPerTopicMax: 10_000,
  replicationFactorDefault: 3,
};

/** The most that a broker's settings allow for an internal topic. */
const internalPartitionsMax = 1_000;

export interface TopicNaming {
  /** Throws unless the caller may have workers write to this topic. Default: it may. */
  readonly authorizeStreamTopic?: (name: string) => void;
}

export interface CreateTopicPlan extends TopicNaming {
  readonly name: string;
  /** Defaults to the number of assignments, or to 1 if there are none. */
  readonly partitionCount: number | undefined;
  /** Defaults to 3, or to what `defaultFactorOf` allows. */
  readonly replicationFactor: number | undefined;
  readonly config: ReadonlyMap<string, string>;
  /** If empty, replicas are spread across racks and brokers. */
  readonly assignments: readonly Assignment[];
  /** 32 random hexadecimal digits. */
  readonly topicId: TopicId;
  readonly restoreId?: string;
}

export function planCreateTopic(view: MetadataView, plan: CreateTopicPlan, limits: PlanLimits): CreateTopic {
  const { name, topicId, restoreId } = plan;
  if (!isTopicName(name)) {
    throw new DomainError(
      'INVALID_REQUEST',
      `"${name.slice(0, 260)}" is not a valid topic name: use 1 to 249 characters from A-Z a-z 0-9 . _ -, other than "." and ".."`,
    );
  }
  if (view.topicByName(name) !== undefined) {
    throw new DomainError('TOPIC_ALREADY_EXISTS', `topic ${name} already exists`);
  }
  const internal = isInternalTopic(name);
  const partitionCount = plan.partitionCount ?? (plan.assignments.length || 1);
  checkPartitionCount(partitionCount, Math.max(limits.partitionsPerTopicMax, internal ? internalPartitionsMax : 0));
  const assignments = chooseAssignments(view, plan, partitionCount, limits);
  const config = normalizeTopicConfig(plan.config, { name, config: new Map() });
  if (internal) assertSafeForInternal(name, config);
  validateTopicConfig(config, assignments[0]?.length ?? 0);
  // A restore must not fail because a cluster-wide default has changed since the topic was created.
  if (restoreId === undefined) assertNoConflict(config, view.cluster);
  if (restoreId === undefined) assertStreamTopic(view, name, config, plan);
  return {
    kind: 'create-topic',
    name,
    topicId,
    assignments,
    config,
    internal,
    ...(restoreId !== undefined && { restoreId }),
    ...choiceOf(view, plan, limits),
  };
}

export interface AddPartitionsPlan {
  readonly name: string;
  /** The partition count after the change. */
  readonly totalCount: number;
  /** See `AddPartitionsRequest.force`. */
  readonly force?: boolean;
  /** If empty, replicas are spread across racks and brokers. */
  readonly assignments: readonly Assignment[];
}

export function planAddPartitions(view: MetadataView, plan: AddPartitionsPlan, limits: PlanLimits): AddPartitions {
  const topic = requireTopicByName(view, plan.name);
  assertChangeable(topic);
  const { topicId, partitionCount: currentCount } = topic;
  const added = plan.totalCount - currentCount;
  if (added <= 0) {
    throw new DomainError(
      'INVALID_REQUEST',
      `topic ${plan.name} has ${currentCount} partitions and cannot change to ${plan.totalCount}: the count can only increase`,
    );
  }
  checkPartitionCount(plan.totalCount, limits.partitionsPerTopicMax);
  checkAssignmentCount(plan.assignments, added);
  if (!plan.force) assertKeysMayMove(view, topic);
  const assignments =
    plan.assignments.length > 0
      ? plan.assignments
      : place(view, {
          brokers: brokerLoads(view, limits.brokers),
          partitionCount: added,
          replicationFactor: view.replicationFactor(topic.topicId),
        });
  return { kind: 'add-partitions', topicId, currentCount, assignments };
}

/** A key that moves leaves its old value behind, which no tombstone removes. An import copies each record to its source's partition. */
function assertKeysMayMove(view: MetadataView, topic: TopicImage): void {
  if (topic.restoreId !== undefined || !effectiveTopicConfig(topic, view.cluster, 1).compacts) return;
  throw new DomainError(
    'INVALID_REQUEST',
    `topic ${topic.name} is compacted and may have records, so adding partitions would separate its keys from their values: ` +
      'create a topic with more partitions, and copy the records to it with "fleetmq consume" and "fleetmq load". ' +
      'If every writer keeps the existing keys in their partitions, run "fleetmq topic grow" with --force',
  );
}

/** If `name` is undefined, the change applies to the cluster defaults. */
export function planAlterConfig(
  view: MetadataView,
  change: Pick<AlterConfig, 'set' | 'remove' | 'expectedVersion'> & TopicNaming & { readonly name: string | undefined },
): AlterConfig {
  const { name, remove, expectedVersion } = change;
  const set = normalizeTopicConfig(change.set, view.topicByName(name ?? '') ?? { config: new Map() });
  const both = remove.find((setting) => set.has(setting));
  if (both !== undefined) throw new DomainError('INVALID_REQUEST', `${both} is both set and removed`);
  const topic = name === undefined ? undefined : requireTopicByName(view, name);
  refuseUnknown(remove, (topic ?? view.cluster).config);
  if (topic === undefined) {
    validateClusterConfig(set);
    assertNoConflict(new Map(), { config: alteredConfig(view.cluster.config, { set, remove }) });
    return { kind: 'alter-config', topicId: undefined, set, remove, expectedVersion };
  }
  const config = alteredConfig(topic.config, { set, remove });
  if (topic.internal) {
    // Only the changes are checked, so that a topic with several unsafe settings can be repaired one at a time.
    const removed = remove.filter(isTopicSettingName).map((each) => [each, topicSettings[each].defaultValue] as const);
    assertSafeForInternal(topic.name, [...set, ...removed]);
  } else if (isQueue({ config }) !== isQueue(topic)) {
    // Retention would delete a former queue's unfinished jobs, and a former topic's records would all run.
    const text = `${topic.name} is ${isQueue(topic) ? 'a queue' : 'not a queue'}, and that cannot change after creation`;
    throw new DomainError('INVALID_CONFIG', `cleanup.policy: ${text}`);
  }
  // Partitions are reassigned individually, so their replication factors may differ.
  const fewest = view
    .partitions(topic.topicId)
    .reduce((least, each) => Math.min(least, replicationFactorOf(each)), Infinity);
  validateTopicConfig(config, fewest);
  assertNoConflict(config, view.cluster, topic.config);
  assertStreamTopic(view, topic.name, set, change);
  return { kind: 'alter-config', topicId: topic.topicId, set, remove };
}

/** The stream topic need not exist yet. Kafka's AlterConfigs resends every setting, so only a new value needs a permission. */
function assertStreamTopic(
  view: MetadataView,
  queue: string,
  config: ReadonlyMap<string, string>,
  { authorizeStreamTopic }: TopicNaming,
): void {
  const name = config.get('queue.stream.topic');
  if (!name) return;
  if (name !== view.topicByName(queue)?.config.get('queue.stream.topic')) authorizeStreamTopic?.(name);
  const refusal = (why: string): DomainError =>
    new DomainError('INVALID_CONFIG', `queue.stream.topic = "${name}" ${why}: use a topic with cleanup.policy=delete`);
  const topic = view.topicByName(name);
  if (name === queue || (topic !== undefined && isQueue(topic))) throw refusal('is a queue');
  if (topic !== undefined && effectiveTopicConfig(topic, view.cluster, 1).compacts)
    throw refusal("is compacted, which would keep only a run's last chunk");
}

/** A setting that another release has stored can be removed even if this release does not know it. */
function refuseUnknown(names: readonly string[], config: ReadonlyMap<string, string>): void {
  const unknown = names.find((name) => !isTopicSettingName(name) && !kafkaSettings.has(name) && !config.has(name));
  if (unknown !== undefined) throw unknownTopicSetting(unknown);
}

/** Throws TOPIC_NOT_FOUND. */
export function requireTopicByName(view: MetadataView, name: string): TopicImage {
  const topic = view.topicByName(name);
  if (topic === undefined) throw new DomainError('TOPIC_NOT_FOUND', `there is no topic "${name.slice(0, 260)}"`);
  return topic;
}

/** Throws UNAUTHORIZED for an internal topic, because the partition count determines where its records are stored. */
function assertChangeable({ name, internal }: TopicImage): void {
  if (!internal) return;
  throw new DomainError(
    'UNAUTHORIZED',
    `${name} is an internal topic: it cannot be deleted, and its partition count cannot change`,
  );
}

/**
 * Like `assertChangeable`, but allows the deletion if a partition's records were lost with the brokers that held them.
 * The topic cannot be recovered in that case, and the cluster recreates it when it is needed.
 */
export function assertDeletable(view: MetadataView, topic: TopicImage): void {
  const isAway = (brokerId: BrokerId): boolean => (view.broker(brokerId)?.state ?? 'fenced') === 'fenced';
  const isLost = (partition: PartitionImage): boolean =>
    partition.leaderId === noBroker && possibleLeaders(partition).every(isAway);
  if (!view.partitions(topic.topicId).some(isLost)) assertChangeable(topic);
}

function chooseAssignments(
  view: MetadataView,
  plan: CreateTopicPlan,
  partitionCount: number,
  limits: PlanLimits,
): readonly Assignment[] {
  if (plan.assignments.length > 0) {
    if (plan.replicationFactor !== undefined) {
      throw new DomainError('INVALID_REQUEST', 'specify either a replication factor or assignments, not both');
    }
    checkAssignmentCount(plan.assignments, partitionCount);
    return plan.assignments;
  }
  const brokers = brokerLoads(view, isInternalTopic(plan.name) ? undefined : limits.brokers);
  const activeCount = brokers.filter(({ isActive }) => isActive).length;
  if (activeCount === 0) throw new DomainError('NOT_AVAILABLE', 'no broker is active', { retryAfterMs: 500 });
  const usual = plan.replicationFactor ?? defaultFactorOf(view, plan, activeCount, limits);
  const staysOnOne = soleServerOf(view) !== undefined && choiceOf(view, plan, limits).chosenReplicas === undefined;
  // A topic's own min.insync.replicas is a request for that many replicas.
  const fewest = Number(normalizeTopicConfig(plan.config).get('min.insync.replicas') ?? 1);
  return place(view, { brokers, partitionCount, replicationFactor: staysOnOne ? Math.min(usual, fewest) : usual });
}

/**
 * A broker that is down gets its replicas too, or the topic would keep too few after that broker has returned. With separate
 * services, it may have been retired without being unregistered, so the topic must be able to take writes without it.
 */
function defaultFactorOf(view: MetadataView, plan: CreateTopicPlan, activeCount: number, limits: PlanLimits): number {
  const whole = Math.min(limits.replicationFactorDefault, Math.max(activeCount, dependableCount(view)));
  if (whole <= activeCount || view.cluster.servers !== undefined) return whole;
  const { minInsyncReplicas } = effectiveTopicConfig(
    { config: normalizeTopicConfig(plan.config) },
    view.cluster,
    whole,
  );
  return minInsyncReplicas <= activeCount ? whole : activeCount;
}

/** Until a cluster of servers has grown to three, the loss of a newcomer must not take a partition's only replica. */
function place(view: MetadataView, request: PlacementRequest): readonly Assignment[] {
  const soleId = request.replicationFactor === 1 ? soleServerOf(view) : undefined;
  const sole = request.brokers.find(({ brokerId }) => brokerId === soleId);
  return placePartitions(sole === undefined ? request : { ...request, brokers: [sole] });
}

/**
 * Returns what the caller has chosen explicitly. Brokers always name a factor for internal, restored and imported topics,
 * which they limit to the size of the cluster, so it counts as a choice only if the default would differ.
 */
function choiceOf(
  view: MetadataView,
  { name, restoreId, assignments, replicationFactor }: CreateTopicPlan,
  { replicationFactorDefault }: PlanLimits,
): Pick<CreateTopic, 'chosenReplicas' | 'manuallyPlaced'> {
  if (assignments[0] !== undefined) return { chosenReplicas: assignments[0].length, manuallyPlaced: true };
  if (replicationFactor === undefined) return {};
  if (!isInternalTopic(name) && restoreId === undefined) return { chosenReplicas: replicationFactor };
  const activeCount = view.brokers().filter(({ state }) => state === 'active').length;
  const possible = soleServerOf(view) === undefined ? Math.min(replicationFactorDefault, activeCount) : 1;
  const isDefault = replicationFactor >= possible && replicationFactor <= replicationFactorDefault;
  return isDefault ? {} : { chosenReplicas: replicationFactor };
}

function checkAssignmentCount(assignments: readonly Assignment[], expected: number): void {
  if (assignments.length > 0 && assignments.length !== expected) {
    throw new DomainError('INVALID_REQUEST', `${assignments.length} assignments were given for ${expected} partitions`);
  }
}

function checkPartitionCount(count: number, max: number): void {
  if (count >= 1 && count <= max) return;
  const text = `partition count ${count} is outside 1..${max} (see limits.partitions-per-topic)`;
  throw new DomainError('INVALID_REQUEST', text);
}
