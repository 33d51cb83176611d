/** What `fleetmq import kafka` prints: the plan, the progress and the result. */
import { formatTopicPartition } from '@fleetmq/shared';
import { type Block, type Column, table } from '../output/print.ts';
import { countOf, formatBytes } from '../output/words.ts';
import { type Difference, lossPrefix } from './differences.ts';
import type { Finished } from './finish.ts';
import type { GroupPlan } from './group-rules.ts';
import type { SourceAcl } from './kafka-source.ts';
import type { LatePartition } from './late.ts';
import type { PartitionCopy } from './partition-copy.ts';
import type { Plan, PlannedTopic } from './plan.ts';
import type { RunningImport } from './running-import.ts';
import type { Survey } from './survey.ts';

interface TopicReport extends Pick<PlannedTopic, 'name' | 'replicationFactor' | 'config'> {
  /** In a plan, the size in Kafka, and afterwards that of the copy. Both count one replica. */
  readonly sizeBytes: number | undefined;
  readonly partitions: readonly {
    readonly partition: number;
    readonly startOffset: bigint;
    readonly endOffset: bigint;
  }[];
}

export interface Report {
  readonly importId: string;
  readonly state: 'planned' | 'finished';
  readonly topics: readonly TopicReport[];
  readonly groups: readonly { readonly groupId: string; readonly partitionCount: number }[];
  readonly notes: readonly string[];
  /** What the notes say about settings and kinds of groups, with complete lists. */
  readonly differences?: readonly Difference[];
  readonly acls?: readonly SourceAcl[];
  readonly problems?: readonly string[];
  /** By this run. */
  readonly copiedRecords?: number;
  readonly skippedRecords?: number;
}

type Extents = ReadonlyMap<string, { readonly startOffset: number; readonly endOffset: number }>;

export function planReport({ importId, topics }: Plan, survey: Survey): Report {
  return {
    importId,
    state: 'planned',
    topics: topics.map((topic) =>
      topicReport(topic, topic.partitionCount, survey.extents, survey.sizes?.get(topic.name)),
    ),
    groups: groupReports(survey),
    notes: survey.notes,
    differences: survey.differences,
  };
}

export function finalReport(running: RunningImport, finished: Finished, skippedRecords: number): Report {
  const { stored } = finished;
  return {
    importId: running.context.target.importId,
    state: 'finished',
    topics: [...running.topics.values()].map(({ plan, partitions }) =>
      topicReport(
        plan,
        partitions.length,
        stored,
        sumOf(partitions, ({ name }) => stored.get(name)?.sizeBytes ?? 0),
      ),
    ),
    groups: groupReports(finished),
    notes: finished.notes,
    copiedRecords: sumOf(running.partitions, ({ copiedRecords }) => copiedRecords),
    skippedRecords,
  };
}

function topicReport(
  topic: PlannedTopic,
  partitionCount: number,
  extents: Extents,
  sizeBytes: number | undefined,
): TopicReport {
  const { name, replicationFactor, config } = topic;
  const partitions = Array.from({ length: partitionCount }, (_, partition) => {
    const { startOffset = 0, endOffset = 0 } = extents.get(formatTopicPartition(name, partition)) ?? {};
    return { partition, startOffset: BigInt(startOffset), endOffset: BigInt(endOffset) };
  });
  return { name, replicationFactor, config, sizeBytes, partitions };
}

function groupReports({ groups }: GroupPlan): Report['groups'] {
  return groups.map(({ groupId, offsets }) => ({ groupId, partitionCount: offsets.length }));
}

const topicColumns: Column<TopicReport>[] = [
  { title: 'TOPIC', value: ({ name }) => name },
  { title: 'PARTITIONS', value: ({ partitions }) => partitions.length, align: 'right' },
  { title: 'REPLICAS', value: ({ replicationFactor }) => replicationFactor, align: 'right' },
  {
    title: 'OFFSETS',
    value: ({ partitions }) => sumOf(partitions, (each) => Number(each.endOffset - each.startOffset)),
    align: 'right',
  },
  { title: 'SIZE', value: ({ sizeBytes }) => (sizeBytes === undefined ? '-' : formatBytes(sizeBytes)), align: 'right' },
  { title: 'CLEANUP', value: ({ config }) => config['cleanup.policy'] ?? '' },
];

const groupColumns: Column<Report['groups'][number]>[] = [
  { title: 'GROUP', value: ({ groupId }) => groupId },
  { title: 'PARTITIONS', value: ({ partitionCount }) => partitionCount, align: 'right' },
];

const aclColumns = (['principal', 'permission', 'operation', 'resource', 'host'] as const).map(
  (field): Column<SourceAcl> => ({ title: field.toUpperCase(), value: (acl) => acl[field] }),
);

export function formatReport({ topics, groups, acls = [], notes, problems = [] }: Report): Block[] {
  const { losses = [], others = [] } = Object.groupBy(notes, (note) =>
    note.startsWith(lossPrefix) ? 'losses' : 'others',
  );
  const sections: Block[][] = [
    losses,
    topics.length > 0 ? [table(topics, topicColumns)] : [],
    groups.length > 0 ? [table(groups, groupColumns)] : [],
    acls.length > 0 ? [table(acls, aclColumns)] : [],
    [...others.map((note) => `note: ${note}`), ...problems.map((problem) => `problem: ${problem}`)],
  ];
  return sections
    .filter(({ length }) => length > 0)
    .flatMap((section, index) => (index === 0 ? section : ['', ...section]));
}

const lateColumns: Column<LatePartition>[] = [
  { title: 'TOPIC', value: ({ topic }) => topic },
  { title: 'PARTITION', value: ({ partition }) => partition, align: 'right' },
  { title: 'OFFSETS IN KAFKA', value: ({ fromOffset, toOffset }) => `${fromOffset} to ${toOffset - 1n}` },
  { title: 'LATE RECORDS', value: ({ recordCount }) => recordCount, align: 'right' },
];

export function formatLate(partitions: readonly LatePartition[]): Block[] {
  return partitions.length > 0 ? [table(partitions, lateColumns)] : [];
}

/** `share` is from 0 to 1. */
export function progressOf(partitions: readonly PartitionCopy[]): { readonly share: number; readonly text: string } {
  const total = sumOf(partitions, ({ extent }) => (extent ? extent.endOffset - extent.startOffset : 0));
  const left = sumOf(partitions, ({ lag }) => lag);
  const copied = sumOf(partitions, ({ copiedRecords }) => copiedRecords);
  const isUnknown = partitions.length === 0 || partitions.some(({ extent }) => extent === undefined);
  if (isUnknown) return { share: 0, text: `${countOf(copied, 'record')} copied, and still comparing with Kafka` };
  return {
    share: total === 0 ? 0 : 1 - left / total,
    text: `${countOf(copied, 'record')} copied, ${countOf(left, 'offset')} behind`,
  };
}

function sumOf<Item>(items: readonly Item[], measure: (item: Item) => number): number {
  return items.reduce((sum, item) => sum + measure(item), 0);
}
