/**
 * Applies the topic and settings commands. Names, assignments and counts are validated again here, because the metadata
 * may have changed since the command was proposed. Limits and setting values are validated only beforehand, in
 * `plan.ts`, because they depend on a node's options and version and every node must reach the same result here.
 *
 * Invariants: topic names are unique; all partitions in a request have the same number of replicas, each on a
 * registered broker; a new partition starts with leader epoch 1, partition epoch 1 and an ISR of its active replicas.
 */

import {
  compareText,
  equalValues,
  type ImportPosition,
  importIdOf,
  laterPositions,
  levelOf,
  type MetadataEvent,
  type PartitionImage,
  parseImportMark,
  type TopicImage,
} from '@fleetmq/metadata';
import {
  type BrokerId,
  DomainError,
  isTopicName,
  type LeaderEpoch,
  type MetadataVersion,
  type PartitionEpoch,
  type PartitionId,
  type TopicId,
} from '@fleetmq/shared';
import type {
  AddPartitions,
  AlterConfig,
  AlterSchemas,
  Assignment,
  CreateTopic,
  DeleteTopic,
  FinishRestore,
} from '../commands.ts';
import { chooseLeader, membersOf } from '../elect.ts';
import { MoveTally } from '../moves.ts';
import { type Applied, type ApplyContext, type MetadataView, metadataLevel } from '../view.ts';

export function applyCreateTopic(view: MetadataView, command: CreateTopic): Applied<undefined> {
  const { name, topicId, assignments } = command;
  if (!isTopicName(name)) {
    throw new DomainError(
      'INVALID_REQUEST',
      `invalid topic name "${name.slice(0, 260)}": expected 1 to 249 characters from A-Z a-z 0-9 . _ -`,
    );
  }
  if (view.topicByName(name) !== undefined) {
    throw new DomainError('TOPIC_ALREADY_EXISTS', `topic ${name} already exists`);
  }
  if (topicId === '' || view.topicById(topicId) !== undefined) {
    throw new DomainError('INVALID_REQUEST', `topic ID "${topicId}" is empty or already in use`);
  }
  checkAssignments(view, assignments, assignments[0]?.length ?? 0);
  const topic: TopicImage = {
    topicId,
    name,
    config: sortedMap(command.config),
    internal: command.internal,
    partitionCount: assignments.length,
    ...(command.restoreId !== undefined && { restoreId: command.restoreId }),
    ...(command.chosenReplicas !== undefined && { chosenReplicas: command.chosenReplicas }),
    ...(command.manuallyPlaced && { manuallyPlaced: true }),
  };
  return {
    events: [{ kind: 'topic-changed', topic }, ...newPartitions(view, topicId, 0, assignments)],
    result: undefined,
  };
}

/** The outcome is stored by the step that opens the topics, so that every later backup coordinator knows it. */
export function applyFinishRestore(
  view: MetadataView,
  { restoreId, origin, imported = [] }: FinishRestore,
  { timestampMs }: ApplyContext,
): Applied<undefined> {
  const { cluster } = view;
  const keepsOutcome = metadataLevel(view) >= 20;
  const progress = new Map(imported.map(({ topicId, positions }) => [topicId, positions]));
  const events = view.topics().flatMap((before): MetadataEvent[] => {
    // The positions of a closed topic lag behind its logs, so they must not be taken for the ends of the copy.
    const { restoreId: closedBy, importPositions: _lagging, ...topic } = before;
    const importPositions = progress.get(topic.topicId);
    if (parseImportMark(closedBy)?.importId === restoreId) {
      const restoredBy = `${closedBy}/${Math.floor(timestampMs)}`;
      return [{ kind: 'topic-changed', topic: { ...topic, restoredBy, ...(importPositions && { importPositions }) } }];
    }
    if (importPositions !== undefined) return advanceImport(before, importPositions);
    if (closedBy !== restoreId) return [];
    return [{ kind: 'topic-changed', topic: keepsOutcome ? { ...topic, restoredBy: restoreId } : topic }];
  });
  // The IDs of restores begin with their time.
  if (keepsOutcome && origin !== undefined && origin.restoreId > (cluster.origin?.restoreId ?? ''))
    events.push({ kind: 'cluster-changed', cluster: { ...cluster, origin } });
  return { events, result: undefined };
}

/** A topic that was opened without positions never gets any. */
function advanceImport(topic: TopicImage, positions: readonly ImportPosition[]): MetadataEvent[] {
  if (importIdOf(topic) === undefined && topic.importPositions === undefined) return [];
  const importPositions = laterPositions(topic.importPositions ?? [], positions);
  if (equalValues(importPositions, topic.importPositions)) return [];
  return [{ kind: 'topic-changed', topic: { ...topic, importPositions } }];
}

/** Any partitions of the topic that are being reassigned count as canceled. */
export function applyDeleteTopic(
  view: MetadataView,
  command: DeleteTopic,
  { timestampMs }: ApplyContext,
): Applied<undefined> {
  const { topicId } = requireTopic(view, command.topicId);
  const tally = new MoveTally();
  for (const partition of view.partitions(topicId)) tally.note(partition, undefined);
  return { events: [{ kind: 'topic-removed', topicId }, ...tally.events(view, timestampMs)], result: undefined };
}

export function applyAddPartitions(view: MetadataView, command: AddPartitions): Applied<undefined> {
  const topic = requireTopic(view, command.topicId);
  if (topic.partitionCount !== command.currentCount) {
    throw new DomainError(
      'STALE_EPOCH',
      `topic ${topic.name} has ${topic.partitionCount} partitions, not ${command.currentCount}`,
    );
  }
  checkAssignments(view, command.assignments, view.replicationFactor(topic.topicId));
  const partitionCount = topic.partitionCount + command.assignments.length;
  const partitions = newPartitions(view, topic.topicId, topic.partitionCount, command.assignments);
  return { events: [{ kind: 'topic-changed', topic: { ...topic, partitionCount } }, ...partitions], result: undefined };
}

export function applyAlterConfig(view: MetadataView, command: AlterConfig, context: ApplyContext): Applied<undefined> {
  if (command.topicId === undefined) return alterClusterConfig(view, command, context);
  const topic = requireTopic(view, command.topicId);
  const config = alteredConfig(topic.config, command);
  if (equalValues(config, topic.config)) return { events: [], result: undefined };
  return { events: [{ kind: 'topic-changed', topic: { ...topic, config } }], result: undefined };
}

export function applyAlterSchemas(view: MetadataView, command: AlterSchemas): Applied<undefined> {
  const { schemas: before = [], lastSchemaVersion = 0, ...rest } = requireTopic(view, command.topicId);
  const isAsPlanned = equalValues(
    before.map(({ version }) => version),
    command.expectedVersions,
  );
  if (!isAsPlanned || command.add.some(({ version }) => version <= lastSchemaVersion)) {
    throw new DomainError('STALE_EPOCH', `the schema of topic ${rest.name} was changed by another request`);
  }
  const schemas = [...before.filter(({ version }) => !command.remove.includes(version)), ...command.add];
  const topic = {
    ...rest,
    ...(schemas.length > 0 && { schemas }),
    lastSchemaVersion: Math.max(command.add.at(-1)?.version ?? lastSchemaVersion, command.lastVersion ?? 0),
  };
  return { events: [{ kind: 'topic-changed', topic }], result: undefined };
}

function alterClusterConfig(
  { cluster }: MetadataView,
  command: AlterConfig,
  { index }: ApplyContext,
): Applied<undefined> {
  const { expectedVersion } = command;
  if (expectedVersion !== undefined && cluster.configVersion > expectedVersion) {
    throw new DomainError(
      'STALE_EPOCH',
      `the settings changed at version ${cluster.configVersion}, after version ${expectedVersion}: read them again`,
      // A retry with the same version would be rejected again.
      { retriable: false },
    );
  }
  const config = alteredConfig(cluster.config, command);
  if (equalValues(config, cluster.config)) return { events: [], result: undefined };
  const hasVersion = levelOf(cluster.features, 'metadata.version') >= 2;
  const configVersion = hasVersion ? (index as number as MetadataVersion) : cluster.configVersion;
  return { events: [{ kind: 'cluster-changed', cluster: { ...cluster, config, configVersion } }], result: undefined };
}

/** Throws TOPIC_NOT_FOUND. */
export function requireTopic(view: MetadataView, topicId: TopicId): TopicImage {
  const topic = view.topicById(topicId);
  if (topic === undefined) throw new DomainError('TOPIC_NOT_FOUND', `topic with ID "${topicId}" does not exist`);
  return topic;
}

/** Returns the settings after the change, sorted by name. */
export function alteredConfig(
  config: ReadonlyMap<string, string>,
  change: Pick<AlterConfig, 'set' | 'remove'>,
): ReadonlyMap<string, string> {
  const altered = new Map(config);
  for (const name of change.remove) altered.delete(name);
  for (const [name, value] of change.set) altered.set(name, value);
  return sortedMap(altered);
}

function checkAssignments(view: MetadataView, assignments: readonly Assignment[], replicationFactor: number): void {
  if (assignments.length === 0) throw new DomainError('INVALID_REQUEST', 'at least one partition is required');
  for (const [position, replicas] of assignments.entries()) {
    if (replicas.length === 0 || replicas.length !== replicationFactor) {
      throw new DomainError(
        'INVALID_REPLICATION_FACTOR',
        `assignment ${position} has ${replicas.length} replicas, but every partition of a topic ` +
          `needs the same number (${replicationFactor} here) and at least 1`,
      );
    }
    if (new Set(replicas).size !== replicas.length) {
      throw new DomainError('INVALID_REQUEST', `assignment ${position} lists a broker twice: ${replicas.join(', ')}`);
    }
    const unknown = replicas.find((brokerId) => view.broker(brokerId) === undefined);
    if (unknown !== undefined) {
      throw new DomainError(
        'BROKER_NOT_FOUND',
        `assignment ${position} lists broker ${unknown}, which is not registered`,
      );
    }
  }
}

function newPartitions(
  view: MetadataView,
  topicId: TopicId,
  firstNumber: number,
  assignments: readonly Assignment[],
): MetadataEvent[] {
  return assignments.map((replicas, position) => ({
    kind: 'partition-changed',
    partition: newPartition(view, topicId, (firstNumber + position) as PartitionId, replicas),
  }));
}

function newPartition(
  view: MetadataView,
  topicId: TopicId,
  partition: PartitionId,
  replicas: Assignment,
): PartitionImage {
  const stateOf = (brokerId: BrokerId) => view.broker(brokerId)?.state;
  const active = replicas.filter((brokerId) => stateOf(brokerId) === 'active');
  const inSyncReplicas = membersOf(replicas, active);
  if (inSyncReplicas.length === 0) {
    throw new DomainError(
      'NOT_AVAILABLE',
      `none of the brokers assigned to partition ${partition} is active: ${replicas.join(', ')}`,
    );
  }
  return {
    topicId,
    partition,
    leaderId: chooseLeader({ replicas, inSyncReplicas }, stateOf),
    leaderEpoch: 1 as LeaderEpoch,
    replicas,
    inSyncReplicas,
    partitionEpoch: 1 as PartitionEpoch,
  };
}

/** Sorting makes equal settings encode to the same snapshot bytes, whatever order they were set in. */
function sortedMap(map: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  return new Map([...map].sort(([left], [right]) => compareText(left, right)));
}
