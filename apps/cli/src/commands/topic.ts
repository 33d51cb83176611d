/** `fleetmq topic create`, `describe`, `alter` and `grow`. */

import { describeTieringProblems } from '@fleetmq/client/formats';
import {
  type ConfigEntry,
  ConfigEntrySchema,
  type PartitionMetadata,
  type TopicMetadata,
  TopicMetadataSchema,
} from '@fleetmq/gen/common/metadata';
import { FailedReplicaSchema } from '@fleetmq/gen/controller/admin';
import { isDomainError } from '@fleetmq/shared';
import type { Pair } from '../arguments/parse.ts';
import { say } from '../output/notices.ts';
import { type Column, plainOf, printOne, table } from '../output/print.ts';
import { countOf, formatBytes } from '../output/words.ts';
import { type CommonOptions, sayIfDryRun, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { describeFailedReplica } from './node-tables.ts';
import { confirmRemoteLoss } from './remote-loss.ts';
import { type AlterOptions, changesIn, configColumns, printConfig } from './settings.ts';
import { describeTotal, isTiered, type LogExtent, measureLogs } from './topic-logs.ts';

interface CreateOptions extends CommonOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config?: readonly Pair[];
  readonly ifNotExists?: boolean;
}

export async function createTopic(terminal: Terminal, name: string, options: CreateOptions): Promise<void> {
  const { partitions, replicationFactor, config = [], ifNotExists = false } = options;
  await withClient(terminal, options, async ({ admin }) => {
    const topic = await admin.topics
      .create(name, {
        ...(partitions !== undefined && { partitions }),
        ...(replicationFactor !== undefined && { replicationFactor }),
        config: Object.fromEntries(config),
      })
      .catch(async (error: unknown) => {
        if (!ifNotExists || !isDomainError(error) || error.code !== 'TOPIC_ALREADY_EXISTS') throw error;
        await say(terminal, options, `topic ${name} already exists; its partitions and settings were not changed`);
        return (await admin.topics.describe(name)).topic;
      });
    const replicas = topic.partitions[0]?.replicas.length ?? 0;
    await printOne(terminal, options.output, plainOf(TopicMetadataSchema, topic), () => [
      `topic ${name}: ${countOf(topic.partitions.length, 'partition')}, ${countOf(replicas, 'replica')} each`,
    ]);
    if (config.length === 0) return;
    // The topic exists by now, so the command succeeds even if it cannot be described.
    const described = await admin.topics.describe(name).catch(() => undefined);
    for (const entry of described?.config ?? []) {
      if (entry.note !== '') await say(terminal, options, `${entry.name}=${entry.value} (${entry.note})`);
    }
  });
}

const partitionColumns: Column<PartitionMetadata>[] = [
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'LEADER', value: ({ leaderId }) => (leaderId === 0 ? 'none' : leaderId), align: 'right' },
  { title: 'EPOCH', value: ({ leaderEpoch }) => leaderEpoch, align: 'right' },
  { title: 'REPLICAS', value: ({ replicas }) => replicas.join(',') },
  { title: 'IN SYNC', value: ({ inSyncReplicas }) => inSyncReplicas.join(',') },
  { title: 'ELIGIBLE', value: ({ eligibleReplicas }) => eligibleReplicas.join(',') },
];

export async function describeTopic(terminal: Terminal, name: string, options: CommonOptions): Promise<void> {
  await withClient(terminal, options, async ({ admin }) => {
    const { topic, config, failedReplicas } = await admin.topics.describe(name);
    let whyUnmeasured: string | undefined;
    const logs = await measureLogs(admin, topic, options, ({ message }) => {
      whyUnmeasured ??= message;
    });
    const plain = {
      topic: plainOf(TopicMetadataSchema, topic),
      offsets: logs,
      config: config.map((entry) => plainOf(ConfigEntrySchema, entry)),
      failedReplicas: failedReplicas.map((each) => plainOf(FailedReplicaSchema, each)),
    };
    const policy = config.find((entry) => entry.name === 'cleanup.policy')?.value ?? '';
    await printOne(terminal, options.output, plain, () => [
      `topic ${topic.name}  id ${topic.topicId}  ${describeTotal(topic, logs)}`,
      ...describeSchema(topic, config),
      '',
      table(topic.partitions, [...partitionColumns, ...logColumns(logs)]),
      ...(policy.includes('compact') ? ['the record counts include records that compaction has removed'] : []),
      ...(policy === 'queue'
        ? [
            `this is a queue, so retention does not apply and the record counts include finished jobs: see fleetmq queue describe ${name}`,
          ]
        : []),
      ...describeTieringProblems(logs).map((line) => `tiered storage ${line}`),
      ...failedReplicas.map(describeFailedReplica),
      ...topic.partitions.flatMap(describeUnclean),
      '',
      table(config, configColumns),
    ]);
    if (whyUnmeasured !== undefined) await say(terminal, options, `some offsets are unavailable: ${whyUnmeasured}`);
  });
}

function describeSchema({ schema }: TopicMetadata, config: readonly ConfigEntry[]): string[] {
  if (schema === undefined) return [];
  const isEnforced = config.some(({ name, value }) => name === 'schema.enforce' && value === 'true');
  const type = schema.definition?.message ? `protobuf ${schema.definition.message}` : 'JSON Schema';
  return [`schema ${type}, version ${schema.version}, ${isEnforced ? 'enforced' : 'not enforced'}`];
}

function logColumns(logs: readonly LogExtent[]): Column<PartitionMetadata>[] {
  const byPartition = new Map(logs.map((log) => [log.partition, log]));
  const column = (title: string, pick: (log: LogExtent) => string | number): Column<PartitionMetadata> => ({
    title,
    align: 'right',
    value: ({ partition }) => {
      const log = byPartition.get(partition);
      return log === undefined ? '?' : pick(log);
    },
  });
  const size = (title: string, field: 'sizeBytes' | 'remoteBytes'): Column<PartitionMetadata> =>
    column(title, ({ [field]: bytes }) => (bytes === undefined ? '?' : formatBytes(bytes)));
  return [
    column('START', ({ startOffset }) => startOffset),
    column('END', ({ endOffset }) => endOffset),
    column('RECORDS', ({ records }) => records),
    ...(isTiered(logs) ? [size('LOCAL', 'sizeBytes'), size('REMOTE', 'remoteBytes')] : [size('SIZE', 'sizeBytes')]),
  ];
}

function describeUnclean({ partition, uncleanElection }: PartitionMetadata): string[] {
  if (uncleanElection === undefined) return [];
  const { leaderId, leaderEpoch } = uncleanElection;
  return [
    `partition ${partition} may have lost records: unclean election of broker ${leaderId} in epoch ${leaderEpoch}`,
  ];
}

/** Prints all of the topic's settings after the change. */
export async function alterTopic(terminal: Terminal, name: string, options: AlterOptions): Promise<void> {
  const changes = changesIn(options);
  const entries = await withClient(terminal, options, async ({ admin }) => {
    await confirmRemoteLoss(terminal, options, admin, async () => {
      const { topic, config: before } = await admin.topics.describe(name);
      return [{ topic, before, after: await admin.topics.configure(name, { ...changes, validateOnly: true }) }];
    });
    return admin.topics.configure(name, { ...changes, validateOnly: options.dryRun ?? false });
  });
  await printConfig(terminal, options.output, entries);
  await sayIfDryRun(terminal, options);
}

export async function growTopic(
  terminal: Terminal,
  name: string,
  total: number,
  options: CommonOptions & { readonly dryRun?: boolean; readonly force?: boolean },
): Promise<void> {
  const topic = await withClient(terminal, options, ({ admin }) =>
    admin.topics.addPartitions(name, total, { validateOnly: options.dryRun ?? false, force: options.force ?? false }),
  );
  await printOne(terminal, options.output, plainOf(TopicMetadataSchema, topic), () => [
    table(topic.partitions, partitionColumns),
  ]);
  await sayIfDryRun(terminal, options);
}
