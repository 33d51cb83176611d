/** `fleetmq topic create | list | describe | alter | grow | delete-records | delete`. */
import type { Admin, OffsetListing, PartitionRef } from '@fleetmq/client';
import type { TopicSummary } from '@fleetmq/gen/client/metadata';
import type { PartitionMetadata } from '@fleetmq/gen/common/metadata';
import { DomainError } from '@fleetmq/shared';
import { type Position, UsageError } from '../parse.ts';
import { type Column, formatTable, plainOf, printOne, printRows } from '../print.ts';
import { type CommonOptions, confirm, listFormats, outputOf, sayDone, withClient } from '../session.ts';
import { type AlterOptions, changesIn, configColumns, printConfig } from '../settings.ts';
import type { Terminal } from '../terminal.ts';
import { describeFailed } from './cluster.ts';

export interface CreateOptions extends CommonOptions {
  readonly partitions?: number;
  readonly replicationFactor?: number;
  readonly config?: readonly (readonly [string, string])[];
  readonly ifNotExists?: boolean;
}

export async function createTopic(terminal: Terminal, name: string, options: CreateOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { TopicMetadataSchema } = await import('@fleetmq/gen/common/metadata');
  await withClient(terminal, options, async ({ admin }) => {
    const { partitions, replicationFactor, config = [], ifNotExists = false } = options;
    const topic = await admin.createTopic(name, {
      ...(partitions !== undefined && { partitions }),
      ...(replicationFactor !== undefined && { replicationFactor }),
      config: Object.fromEntries(config),
      ifNotExists,
    });
    await printOne(terminal, format, plainOf(TopicMetadataSchema, topic), () => {
      const replicas = topic.partitions[0]?.replicas.length ?? 0;
      return `topic ${name}: ${count(topic.partitions.length, 'partition')}, ${count(replicas, 'replica')} each\n`;
    });
  });
}

export interface ListOptions extends CommonOptions {
  readonly prefix?: string;
  readonly internal?: boolean;
}

export async function listTopics(terminal: Terminal, options: ListOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { TopicSummarySchema } = await import('@fleetmq/gen/client/metadata');
  const columns: Column<TopicSummary>[] = [
    { title: 'TOPIC', value: ({ name }) => name },
    { title: 'PARTITIONS', value: ({ partitionCount }) => partitionCount, align: 'right' },
    { title: 'REPLICAS', value: ({ replicationFactor }) => replicationFactor, align: 'right' },
    { title: 'ID', value: ({ topicId }) => topicId },
  ];
  await withClient(terminal, options, async ({ admin }) => {
    const { prefix = '', internal = false } = options;
    const topics = await admin.listTopics({ prefix, includeInternal: internal });
    await printRows(terminal, format, topics, columns, (topic) => plainOf(TopicSummarySchema, topic));
  });
}

export async function describeTopic(terminal: Terminal, name: string, options: CommonOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { ConfigEntrySchema, TopicMetadataSchema } = await import('@fleetmq/gen/common/metadata');
  const { FailedReplicaSchema } = await import('@fleetmq/gen/controller/admin');
  await withClient(terminal, options, async ({ admin }) => {
    const { topic, config, failedReplicas } = await admin.describeTopic(name);
    const plain = {
      topic: plainOf(TopicMetadataSchema, topic),
      config: config.map((entry) => plainOf(ConfigEntrySchema, entry)),
      failedReplicas: failedReplicas.map((each) => plainOf(FailedReplicaSchema, each)),
    };
    await printOne(terminal, format, plain, async () => {
      const partitions = await formatTable(terminal, topic.partitions, partitionColumns);
      const settings = await formatTable(terminal, config, configColumns);
      const notes = [...failedReplicas.map(describeFailed), ...topic.partitions.flatMap(describeUnclean)];
      return `topic ${topic.name}  id ${topic.topicId}\n\n${partitions}${[...notes, ''].join('\n')}\n${settings}`;
    });
  });
}

function describeUnclean({ partition, uncleanElection }: PartitionMetadata): string[] {
  if (uncleanElection === undefined) return [];
  const { leaderId, leaderEpoch } = uncleanElection;
  return [
    `partition ${partition} may have lost records: unclean election of broker ${leaderId} in epoch ${leaderEpoch}`,
  ];
}

const partitionColumns: Column<PartitionMetadata>[] = [
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'LEADER', value: ({ leaderId }) => (leaderId === 0 ? 'none' : leaderId), align: 'right' },
  { title: 'EPOCH', value: ({ leaderEpoch }) => leaderEpoch, align: 'right' },
  { title: 'REPLICAS', value: ({ replicas }) => replicas.join(',') },
  { title: 'IN SYNC', value: ({ inSyncReplicas }) => inSyncReplicas.join(',') },
  { title: 'ELIGIBLE', value: ({ eligibleReplicas }) => eligibleReplicas.join(',') },
];

/** Sets and removes settings one by one; prints all of them as they are then. */
export async function alterTopic(terminal: Terminal, name: string, options: AlterOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const changes = changesIn(options);
  await withClient(terminal, options, async ({ admin }) => {
    const entries = await admin.alterTopicConfig(name, changes, { validateOnly: options.dryRun ?? false });
    await printConfig(terminal, format, entries);
  });
}

export interface GrowOptions extends CommonOptions {
  readonly dryRun?: boolean;
}

/** `total` is how many partitions there shall be. */
export async function growTopic(
  terminal: Terminal,
  { name, total }: { readonly name: string; readonly total: number },
  options: GrowOptions,
): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { TopicMetadataSchema } = await import('@fleetmq/gen/common/metadata');
  await withClient(terminal, options, async ({ admin }) => {
    const topic = await admin.addPartitions(name, total, { validateOnly: options.dryRun ?? false });
    await printOne(terminal, format, plainOf(TopicMetadataSchema, topic), () =>
      formatTable(terminal, topic.partitions, partitionColumns),
    );
  });
}

export interface DeleteRecordsOptions extends CommonOptions {
  readonly before: Position;
  readonly partition?: readonly number[];
  readonly yes?: boolean;
}

/** Deletes what lies before a place in each partition, for ever; prints where the logs begin then. */
export async function deleteRecords(terminal: Terminal, name: string, options: DeleteRecordsOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  const { before } = options;
  if (before === 'earliest' || (typeof before === 'object' && 'back' in before)) {
    throw new UsageError('--before takes latest, an offset or @<time>');
  }
  await confirm(terminal, `Delete records of topic ${name} for ever?`, options.yes);
  await withClient(terminal, options, async ({ admin }) => {
    const numbers =
      options.partition ?? (await admin.describeTopic(name)).topic.partitions.map((each) => each.partition);
    const refs = numbers.map((partition) => ({ topic: name, partition }));
    if (typeof before === 'number') await assertReached(admin, refs, before);
    // A number goes as it is: to find an offset beyond the end gives the end, and everything would be deleted.
    const places =
      typeof before === 'number'
        ? refs.map((ref) => ({ ...ref, offset: before }))
        : await admin.listOffsets(refs, before);
    const starts = await admin.deleteRecords(places.map(({ offset, ...ref }) => ({ ...ref, beforeOffset: offset })));
    await printRows(terminal, format, starts, startColumns, (each) => each);
  });
}

/** Partitions that an error names, at most. */
const namesMax = 10;

/** Before anything is deleted: a partition that ends earlier refuses, and the others would have lost their records by then. */
async function assertReached(admin: Admin, refs: readonly PartitionRef[], offset: number): Promise<void> {
  const short = (await admin.listOffsets(refs, 'latest')).filter((end) => end.offset < offset);
  if (short.length === 0) return;
  const names = short.slice(0, namesMax).map((end) => `partition ${end.partition} ends at ${end.offset}`);
  const more = short.length > namesMax ? `, ${short.length - namesMax} more end before it` : '';
  const text = `nothing was deleted: not every partition has come to offset ${offset}: ${names.join(', ')}${more}`;
  throw new DomainError('OFFSET_OUT_OF_RANGE', text);
}

const startColumns: Column<OffsetListing>[] = [
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'BEGINS AT', value: ({ offset }) => offset, align: 'right' },
];

export interface DeleteOptions extends CommonOptions {
  readonly yes?: boolean;
}

export async function deleteTopic(terminal: Terminal, name: string, options: DeleteOptions): Promise<void> {
  const format = outputOf(options, listFormats, 'table');
  await confirm(terminal, `Delete topic ${name} with all its records?`, options.yes);
  await withClient(terminal, options, ({ admin }) => admin.deleteTopic(name));
  await sayDone(terminal, options, format, `topic ${name} is deleted`, { topic: name, deleted: true });
}

function count(number: number, what: string): string {
  return `${number} ${what}${number === 1 ? '' : 's'}`;
}
