/**
 * Estimates the disk space that an import needs, and compares it with what FleetMQ's brokers have. Kafka's own sizes are not enough:
 * they count one replica, leave out tiered storage, and are of another format. An estimate only warns, and never refuses an import.
 */
import { type FetchedRecords, KafkaError, readRanges } from '@fleetmq/kafka';
import { DomainError, formatTopicPartition, mapConcurrently } from '@fleetmq/shared';
import { formatBytes, listOf } from '../output/words.ts';
import type { Extent, SourcePartition } from './kafka-source.ts';
import type { PlannedTopic } from './plan.ts';
import type { ImportContext } from './running-import.ts';
import type { Survey } from './survey.ts';

export interface SpaceReport {
  /** For all replicas, without the topics that move to tiered storage. */
  readonly neededBytes: number;
  /** What imports may take on all brokers, including what they have taken. Undefined if no broker reports it. */
  readonly availableBytes: number | undefined;
  readonly summary: string;
  /** Present if the copy may not fit. */
  readonly warning: string | undefined;
}

export interface TopicSize extends Pick<PlannedTopic, 'name' | 'partitionCount' | 'replicationFactor' | 'config'> {
  /** Of one replica. */
  readonly bytes: number;
}

interface Sample {
  offsets: number;
  kafkaBytes: number;
  copyBytes: number;
}

const sampleBytes = 128 * 1024;
const concurrentSamples = 4;
const tieringSettings = ['remote.storage.enable', 'redpanda.remote.write', 'confluent.tier.enable'];
/** The places in a log that are sampled, as shares of its offsets. */
const samplePlaces = [0.1, 0.5, 0.9];
const kafkaHeaderBytes = 61;
/** About the header and trailer of a stored batch. */
const frameBytes = 80;

export async function estimateSpace(
  context: ImportContext,
  topics: readonly PlannedTopic[],
  { extents, sizes }: Survey,
): Promise<SpaceReport> {
  const extentOf = ({ topic, partition }: SourcePartition): Extent =>
    extents.get(formatTopicPartition(topic, partition)) as Extent;
  const lengthOf = (each: SourcePartition): number => extentOf(each).stableOffset - extentOf(each).startOffset;
  const longest = topics.flatMap(({ source }) =>
    source.partitions.toSorted((left, right) => lengthOf(right) - lengthOf(left)).slice(0, 1),
  );
  const samples = new Map(topics.map(({ name }) => [name, { offsets: 0, kafkaBytes: 0, copyBytes: 0 }]));
  for (const place of samplePlaces) {
    const wanted = longest
      .filter((each) => lengthOf(each) > 0)
      .map((each) => ({
        ...each,
        offset: extentOf(each).startOffset + Math.floor(place * lengthOf(each)),
        maxBytes: sampleBytes,
      }));
    await takeSamples(context, wanted, samples);
  }
  const settings = await context.source.topicSettings(topics.map(({ name }) => name));
  const estimates = topics.map((topic) => {
    const offsets = topic.source.partitions.reduce((sum, each) => sum + lengthOf(each), 0);
    const isTiered =
      settings.get(topic.name)?.some(({ name, value }) => tieringSettings.includes(name) && value === 'true') === true;
    return {
      ...topic,
      bytes: copySize(samples.get(topic.name) as Sample, { offsets, isTiered, localBytes: sizes?.get(topic.name) }),
    };
  });
  const brokers = (await context.target.space()).map(({ brokerId, freeBytes, usedBytes }) => ({
    brokerId,
    bytes: Number(freeBytes + usedBytes),
  }));
  return compareSpace(estimates, brokers);
}

export function copySize(
  sample: Sample,
  {
    offsets,
    isTiered,
    localBytes,
  }: { readonly offsets: number; readonly isTiered: boolean; readonly localBytes: number | undefined },
): number {
  if (sample.copyBytes === 0) return localBytes ?? 0;
  const byOffsets = Math.round((offsets * sample.copyBytes) / sample.offsets);
  const bySize = Math.round(((localBytes ?? 0) * sample.copyBytes) / sample.kafkaBytes);
  return localBytes === undefined || isTiered ? Math.max(byOffsets, bySize) : bySize;
}

/** Replicas are placed without regard to space, so every broker must have room for an even share, and for any one partition. */
export function compareSpace(
  topics: readonly TopicSize[],
  brokers: readonly { readonly brokerId: number; readonly bytes: number }[],
): SpaceReport {
  const local = topics.filter((each) => !leavesDisks(each));
  const neededBytes = local.reduce((sum, { bytes, replicationFactor }) => sum + bytes * replicationFactor, 0);
  const remoteBytes = topics.filter(leavesDisks).reduce((sum, { bytes }) => sum + bytes, 0);
  const remote = remoteBytes > 0 ? ` and ${formatBytes(remoteBytes)} in tiered storage` : '';
  const need = `the copy needs about ${formatBytes(neededBytes)} of disk space with its replicas${remote}`;
  if (brokers.length === 0)
    return {
      neededBytes,
      availableBytes: undefined,
      summary: `${need}, and FleetMQ does not report its free space`,
      warning: undefined,
    };

  const availableBytes = brokers.reduce((sum, { bytes }) => sum + bytes, 0);
  const summary = `${need}, and FleetMQ has ${formatBytes(availableBytes)} of free space for imports`;
  const shareBytes = local.reduce(
    (most, { bytes, partitionCount }) => Math.max(most, bytes / partitionCount),
    neededBytes / brokers.length,
  );
  const short = brokers
    .filter(({ bytes }) => bytes < shareBytes)
    .map(({ brokerId, bytes }) => `broker ${brokerId} has ${formatBytes(bytes)}`);
  const warning = `the copy may not fit, and would then pause: a broker needs about ${formatBytes(Math.round(shareBytes))} of free space, but ${listOf(short)}; add disk space, or use --exclude-topic`;
  return { neededBytes, availableBytes, summary, warning: short.length > 0 ? warning : undefined };
}

function leavesDisks({ config }: TopicSize): boolean {
  const hasLocalLimit = ['local.retention.ms', 'local.retention.bytes'].some((name) => Number(config[name]) >= 0);
  return config['remote.storage.enable'] === 'true' && hasLocalLimit;
}

async function takeSamples(
  context: ImportContext,
  wanted: readonly (SourcePartition & { readonly offset: number })[],
  samples: ReadonlyMap<string, Sample>,
): Promise<void> {
  // Each gets its own fetch, because Kafka returns a large batch, or one from tiered storage, only for the first partition.
  await mapConcurrently(wanted, concurrentSamples, async (each) => {
    const [fetched] = await context.source.fetch(each.leaderId, [each], 0);
    if (fetched === undefined || fetched instanceof DomainError) return;
    await addSample(context, fetched, each.offset, samples.get(each.topic) as Sample).catch((error: unknown) => {
      // The copy reports a batch that cannot be read.
      if (!(error instanceof DomainError) && !(error instanceof KafkaError)) throw error;
    });
  });
}

async function addSample(
  { ports }: ImportContext,
  fetched: FetchedRecords,
  offset: number,
  sample: Sample,
): Promise<void> {
  let countedOffset: number | undefined;
  const request: Parameters<typeof readRanges>[1] = {
    fromOffset: 0,
    toOffset: Number.POSITIVE_INFINITY,
    isDigestOnly: false,
    onBatch: ({ baseOffset, endOffset, records }) => {
      sample.offsets += endOffset - (countedOffset ?? Math.min(baseOffset, offset));
      sample.kafkaBytes += kafkaHeaderBytes + records.length;
      countedOffset = endOffset;
    },
    onUnstorable: () => undefined,
  };
  for await (const { batches } of readRanges(fetched, request, ports)) {
    for (const { records } of batches) sample.copyBytes += frameBytes + records.length;
  }
}
