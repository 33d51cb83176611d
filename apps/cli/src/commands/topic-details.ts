/**
 * Looks up the kind, records and size of many topics. Whatever is refused or unavailable is left out, and never fails the listing.
 * A total is left out unless it covers every partition.
 */
import type { Admin, CallBounds, PartitionRef } from '@fleetmq/client';
import type { TopicSummary } from '@fleetmq/gen/client/metadata';
import type { ConfigEntry, TopicMetadata } from '@fleetmq/gen/common/metadata';
import { describeClosedTopic } from '@fleetmq/metadata';
import { chunksOf, mapConcurrently } from '@fleetmq/shared';
import { type ConnectionOptions, ifAvailable } from '../session.ts';
import { type LogExtent, readExtents } from './topic-logs.ts';

export interface TopicDetails {
  readonly kind?: 'topic' | 'queue' | 'table';
  /** Counted as by `topic describe`. */
  readonly records?: number | undefined;
  readonly sizeBytes?: number | undefined;
  /** Only for a tiered topic. */
  readonly remoteBytes?: number | undefined;
}

interface TopicDetailsList {
  readonly byName: ReadonlyMap<string, TopicDetails>;
  /** Why the first detail is missing, if any is. */
  readonly problem: string | undefined;
}

const concurrentLookups = 32;
const partitionsPerLookup = 32;
/** No further lookup starts after this long, unless the user has given `--timeout`. */
const defaultBudgetMs = 10_000;

export async function readTopicDetails(
  admin: Admin,
  topics: readonly TopicSummary[],
  options: ConnectionOptions,
): Promise<TopicDetailsList> {
  const deadlineMs = performance.now() + (options.isTimeoutExplicit ? options.timeout : defaultBudgetMs);
  let problem: string | undefined;
  async function lookUp<Result>(call: (bounds: CallBounds) => Promise<Result>): Promise<Result | undefined> {
    if (performance.now() >= deadlineMs) {
      problem ??= 'there was no time to look up every topic; give --prefix, or a longer --timeout';
      return undefined;
    }
    return await ifAvailable(options, call, ({ message }) => {
      problem ??= message;
    });
  }

  const byName = new Map<string, TopicDetails>();
  const available: TopicMetadata[] = [];
  await mapConcurrently(topics, concurrentLookups, async ({ name }) => {
    const described = await lookUp((bounds) => admin.topics.describe(name, bounds));
    if (described === undefined) return;
    byName.set(name, { kind: kindOf(described.config) });
    const reason = whyUnavailable(described.topic);
    if (reason === undefined) available.push(described.topic);
    problem ??= reason;
  });

  const logs = new Map(available.map(({ name }): [string, LogExtent[]] => [name, []]));
  await mapConcurrently(batchesOf(available), concurrentLookups, async (refs) => {
    const extents = await lookUp((bounds) => readExtents(admin, refs, bounds));
    if (extents === undefined) return;
    for (const [index, { topic }] of refs.entries()) logs.get(topic)?.push(extents[index] as LogExtent);
  });
  for (const { name, partitions } of available) {
    const extents = logs.get(name) ?? [];
    if (extents.length === partitions.length) byName.set(name, { ...byName.get(name), ...totalsOf(extents) });
  }
  return { byName, problem };
}

function whyUnavailable({ name, restoring, importId, partitions }: TopicMetadata): string | undefined {
  if (restoring) return describeClosedTopic(name, importId !== '');
  return partitions.some(({ leaderId }) => leaderId === 0) ? `a partition of ${name} has no leader` : undefined;
}

/** A batch has one leader, so a broker that does not respond fails only the lookups of its own partitions. */
function batchesOf(topics: readonly TopicMetadata[]): PartitionRef[][] {
  const all = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partition, leaderId }) => ({ ref: { topic: name, partition }, leaderId })),
  );
  const byLeader = Map.groupBy(all, ({ leaderId }) => leaderId);
  const batches = [...byLeader.values()].flatMap((led) => chunksOf(led, partitionsPerLookup));
  return batches.map((batch) => batch.map(({ ref }) => ref));
}

function kindOf(config: readonly ConfigEntry[]): NonNullable<TopicDetails['kind']> {
  const policy = config.find(({ name }) => name === 'cleanup.policy')?.value ?? '';
  if (policy === 'queue') return 'queue';
  return policy.includes('compact') ? 'table' : 'topic';
}

function totalsOf(logs: readonly LogExtent[]): TopicDetails {
  const total = (field: 'records' | 'sizeBytes' | 'remoteBytes'): number | undefined => {
    const sum = logs.reduce((before, log) => before + (log[field] ?? Number.NaN), 0);
    return Number.isNaN(sum) ? undefined : sum;
  };
  return { records: total('records'), sizeBytes: total('sizeBytes'), remoteBytes: total('remoteBytes') };
}
