/** Works out what an import of the selected topics does, and what prevents it. It changes nothing on either side. */
import { randomBytes } from 'node:crypto';
import type { ImportTopic } from '@fleetmq/gen/client/import';
import { BrokerState } from '@fleetmq/gen/common/metadata';
import { compareText } from '@fleetmq/metadata';
import type { CommandError } from '../failure.ts';
import { listOf } from '../output/words.ts';
import { type Difference, differenceNotes, mergeDifferences } from './differences.ts';
import { refusal } from './failures.ts';
import type { KafkaSource, SourceTopic } from './kafka-source.ts';
import {
  importToResume,
  isImportable,
  isPattern,
  mayBeOfApplication,
  type Selection,
  topicMatcher,
} from './selection.ts';
import { settingsFor, tombstoneMsOf } from './settings.ts';
import type { ImportTarget, NewTopic } from './target.ts';

export interface PlanOptions extends Selection {
  readonly replicationFactor?: number | undefined;
  readonly group?: readonly string[] | undefined;
}

export interface PlannedTopic extends NewTopic {
  readonly source: SourceTopic;
  /** The partitions that an earlier run has created. 0 for a new topic. */
  readonly storedPartitionCount: number;
  /** `delete.retention.ms`, if Kafka compacts the topic. */
  readonly tombstoneMs: number | undefined;
  readonly differences: readonly Difference[];
}

export interface Plan {
  readonly importId: string;
  readonly topics: readonly PlannedTopic[];
  readonly notes: readonly string[];
  readonly problems: readonly CommandError[];
}

/** An unfinished import that has any of the selected topics is continued, with all of its topics. */
export async function planImport(
  source: KafkaSource,
  target: ImportTarget,
  all: readonly SourceTopic[],
  options: PlanOptions,
): Promise<Plan> {
  const isSelected = topicMatcher(options);
  const selected = all.filter(({ name }) => isSelected(name));
  const wanted = new Set(selected.filter((each) => isImportable(each, options)).map(({ name }) => name));
  const closed = await target.closedTopics();
  const importId = importToResume(closed, wanted) ?? `import-${Date.now()}-${randomBytes(4).toString('hex')}`;
  const own = new Map(closed.filter((each) => each.importId === importId).map((each) => [each.name, each]));
  const topics = all.filter(({ name }) => wanted.has(name) || own.has(name));

  const problems = [...own.values()].flatMap(
    (stored) =>
      replacement(
        stored,
        all.find(({ name }) => name === stored.name),
      ) ?? [],
  );
  const missing = (options.topic ?? []).filter((name) => !isPattern(name) && isSelected(name) && !wanted.has(name));
  for (const name of missing) await source.assertNotHidden(name);
  if (missing.length > 0 || topics.length === 0) {
    const which = missing.length > 0 ? `named ${listOf(missing)}` : 'that is selected and that this user may describe';
    problems.push(
      refusal(
        'TOPIC_NOT_FOUND',
        `Kafka has no importable topic ${which}`,
        'check --topic; internal topics are never imported',
      ),
    );
  }
  const existing = (await target.admin.topics.list(target.bounds))
    .map(({ name }) => name)
    .filter((name) => wanted.has(name) && !own.has(name));
  if (existing.length > 0) problems.push(alreadyExists(existing));

  const leftOut = selected.filter(({ name }) => !wanted.has(name));
  const internal = leftOut.filter((each) => !mayBeOfApplication(each)).map(({ name }) => name);
  const unnamed = leftOut.filter(mayBeOfApplication).map(({ name }) => name);
  const unselected = [...own.keys()].filter((name) => !wanted.has(name));
  const notes = [
    ...(internal.length > 0 ? [`internal topics are left out: ${listOf(internal)}`] : []),
    ...(unnamed.length > 0
      ? [`topics that start with __ are left out unless --topic names them, as '*,__*' does: ${listOf(unnamed)}`]
      : []),
    ...(unselected.length > 0
      ? [`the unfinished import also has ${listOf(unselected)}; to leave a topic out, delete its copy`]
      : []),
  ];
  return { importId, topics: await planTopics(source, target, topics, options, own), notes, problems };
}

export async function planTopics(
  source: KafkaSource,
  { admin, bounds }: ImportTarget,
  topics: readonly SourceTopic[],
  options: PlanOptions,
  stored: ReadonlyMap<string, ImportTopic> = new Map(),
): Promise<PlannedTopic[]> {
  const settings = await source.topicSettings(topics.map(({ name }) => name));
  const defaults = new Map((await admin.clusterConfig.describe(bounds)).config.map(({ name, value }) => [name, value]));
  const { brokers } = await admin.describeCluster(bounds);
  const brokerCount = Math.max(1, brokers.filter(({ state }) => state !== BrokerState.DRAINING).length);
  const planned = topics.map((topic): PlannedTopic => {
    const { name, sourceId, partitions } = topic;
    const own = settings.get(name) ?? [];
    const replicationFactor = options.replicationFactor ?? Math.min(topic.replicationFactor, brokerCount);
    const { config, differences } = settingsFor(own, replicationFactor, defaults);
    const isLowered = options.replicationFactor === undefined && replicationFactor < topic.replicationFactor;
    const lowered: Difference = {
      scope: 'topic',
      kind: 'different',
      setting: 'the replication factor',
      consequence: `is ${replicationFactor}, the number of brokers, instead of ${topic.replicationFactor}`,
      remedy: 'to keep it, add brokers before the import',
    };
    return {
      name,
      sourceId,
      source: topic,
      partitionCount: partitions.length,
      storedPartitionCount: stored.get(name)?.partitionCount ?? 0,
      replicationFactor,
      config,
      tombstoneMs: config['cleanup.policy']?.includes('compact') ? tombstoneMsOf(own) : undefined,
      differences: (isLowered ? [lowered, ...differences] : differences).map((each) => ({ ...each, subjects: [name] })),
    };
  });
  return planned.sort((left, right) => compareText(left.name, right.name));
}

/** Returns an error if Kafka no longer has the topic that the copy was made from. */
export function replacement(
  { name, sourceId, partitionCount }: Pick<NewTopic, 'name' | 'sourceId' | 'partitionCount'>,
  now: SourceTopic | undefined,
): CommandError | undefined {
  if (now?.sourceId === sourceId && now.partitions.length >= partitionCount) return undefined;
  const how =
    now === undefined ? 'is no longer in Kafka' : 'was copied from another cluster, or has been recreated in Kafka';
  return refusal(
    'SOURCE_CHANGED',
    `topic ${name} ${how}`,
    `delete the copy with "fleetmq topic delete ${name}", and run this again`,
  );
}

export function alreadyExists(names: readonly string[]): CommandError {
  return refusal(
    'TOPIC_ALREADY_EXISTS',
    `FleetMQ already has ${listOf(names)}, and an import never overwrites a topic`,
    'if you have started this import before, it has finished; otherwise add --exclude-topic, or delete the topic here',
  );
}

/** Returns each distinct note once, with the topics that it applies to. */
export function topicNotes(topics: readonly PlannedTopic[]): string[] {
  return differenceNotes(mergeDifferences(topics.flatMap(({ differences }) => differences)), topics.length);
}
