/**
 * Decides whether a command fits within the limits on topics, partitions, replicas per broker and schema bytes. It runs
 * only on the leader, before the command is proposed, because the limits can differ between nodes.
 *
 * Internal topics are neither refused nor counted, so a full cluster can still start a group, a transaction or a queue.
 * A command is refused only for something that it increases, so a cluster that is over a limit can shrink.
 */

import { groupsTopic, type PartitionImage, schemaBytesOf, schemaLimits, transactionsTopic } from '@fleetmq/metadata';
import {
  type BrokerId,
  type DomainError,
  LimitExceeded,
  queuesTopic,
  type Subject,
  type TopicId,
} from '@fleetmq/shared';
import type { Assignment, MetadataCommand } from '../commands.ts';
import type { MetadataView } from '../view.ts';

/** The `limits.partitions` of each broker that has reported it. */
export type BrokerLimits = ReadonlyMap<BrokerId, number>;

export interface CapacityLimits {
  readonly topicsMax: number;
  /** The limit on partitions across all topics. */
  readonly partitionsMax: number;
  readonly brokers: BrokerLimits;
}

/** What some commands add to the cluster. */
interface Growth {
  topics: number;
  partitions: number;
  schemaBytes: number;
  readonly replicas: Map<BrokerId, number>;
}

/**
 * Returns LIMIT_EXCEEDED unless the command fits even if all the `earlier` ones, which `view` does not include yet,
 * succeed. It is not retriable, because capacity is freed only when an operator deletes something.
 */
export function capacityRefusal(
  view: MetadataView,
  limits: CapacityLimits,
  command: MetadataCommand,
  earlier: Iterable<MetadataCommand> = [],
): DomainError | undefined {
  const [text, setting, subject = 'cluster'] =
    excessOf(view, limits, command, growthOf(view, [command, ...earlier])) ?? [];
  return text === undefined ? undefined : new LimitExceeded(text, { retriable: false, isFull: true, setting, subject });
}

/** What counts against `limits.topics` and `limits.partitions`. */
export function usageOf(view: MetadataView): { readonly topics: number; readonly partitions: number } {
  return {
    topics: view.topicCount - internalTopicIds(view).length,
    partitions: view.partitionCount - internalPartitions(view).length,
  };
}

/** Returns the brokers whose limit the command must respect. */
export function receiversOf(view: MetadataView, command: MetadataCommand): readonly BrokerId[] {
  return [...growthOf(view, [command]).replicas.keys()];
}

/** Returns the partitions of the internal topics. */
export function internalPartitions(view: MetadataView): readonly PartitionImage[] {
  return internalTopicIds(view).flatMap((topicId) => view.partitions(topicId));
}

export function countOn(partitions: readonly PartitionImage[], brokerId: BrokerId): number {
  return partitions.filter(({ replicas }) => replicas.includes(brokerId)).length;
}

function excessOf(
  view: MetadataView,
  limits: CapacityLimits,
  command: MetadataCommand,
  total: Growth,
): [text: string, setting?: string, subject?: Subject] | undefined {
  const own = growthOf(view, [command]);
  const internal = internalPartitions(view);
  const used = usageOf(view);
  if (own.topics > 0 && used.topics + total.topics > limits.topicsMax) {
    return [`the cluster has reached its limit of ${limits.topicsMax} topics (see limits.topics)`, 'limits.topics'];
  }
  const partitions = used.partitions + total.partitions;
  if (own.partitions > 0 && partitions > limits.partitionsMax) {
    return [
      `the cluster would have ${partitions} partitions; the limit is ${limits.partitionsMax} (see limits.partitions)`,
      'limits.partitions',
    ];
  }
  for (const brokerId of own.replicas.keys()) {
    const held = view.holding(brokerId).replicaCount - countOn(internal, brokerId);
    const replicas = held + (total.replicas.get(brokerId) ?? 0) - leavingCount(view, command, brokerId);
    const max = limits.brokers.get(brokerId) ?? Number.POSITIVE_INFINITY;
    if (replicas <= max) continue;
    return [
      `broker ${brokerId} would hold ${replicas} partitions; its limit is ${max} (see the broker's limits.partitions)`,
      'limits.partitions',
      `broker ${brokerId}`,
    ];
  }
  const { clusterBytes } = schemaLimits;
  if (own.schemaBytes === 0) return undefined;
  const bytes = view.topics().reduce((sum, each) => sum + schemaBytesOf(each), total.schemaBytes);
  return bytes > clusterBytes
    ? [`the cluster can keep ${clusterBytes} bytes of schemas: delete old versions`]
    : undefined;
}

function growthOf(view: MetadataView, commands: readonly MetadataCommand[]): Growth {
  const growth: Growth = { topics: 0, partitions: 0, schemaBytes: 0, replicas: new Map() };
  const place = (replicas: Assignment): void => {
    for (const brokerId of replicas) growth.replicas.set(brokerId, (growth.replicas.get(brokerId) ?? 0) + 1);
  };
  for (const command of commands) {
    if ((command.kind === 'create-topic' && !command.internal) || command.kind === 'add-partitions') {
      if (command.kind === 'create-topic') growth.topics++;
      growth.partitions += command.assignments.length;
      command.assignments.forEach(place);
    } else if (command.kind === 'start-reassignment') {
      for (const { topicId, sourceReplicas, targetReplicas } of command.moves) {
        if (isCounted(view, topicId)) place(targetReplicas.filter((brokerId) => !sourceReplicas.includes(brokerId)));
      }
    } else if (command.kind === 'alter-schemas') growth.schemaBytes += schemaBytesOf({ schemas: command.add });
  }
  return growth;
}

/** Unlike a new partition, a moving replica can wait until others have left the broker, because its source serves it. */
function leavingCount(view: MetadataView, command: MetadataCommand, brokerId: BrokerId): number {
  if (command.kind !== 'start-reassignment') return 0;
  const running = view.movingPartitions().flatMap(({ topicId, move }) => (move ? { ...move, topicId } : []));
  return [...running, ...command.moves].filter(
    ({ topicId, sourceReplicas, targetReplicas }) =>
      sourceReplicas.includes(brokerId) && !targetReplicas.includes(brokerId) && isCounted(view, topicId),
  ).length;
}

function isCounted(view: MetadataView, topicId: TopicId): boolean {
  return view.topicById(topicId)?.internal !== true;
}

function internalTopicIds(view: MetadataView): readonly TopicId[] {
  return [groupsTopic, transactionsTopic, queuesTopic].flatMap((name) => {
    const topic = view.topicByName(name);
    return topic?.internal ? topic.topicId : [];
  });
}
