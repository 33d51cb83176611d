/**
 * Looks up the kind, records and size of many topics. Whatever is refused or unavailable is left out, and never fails the listing.
 * A total is left out unless it covers every partition.
 */
import type { Admin } from '@fleetmq/client';
import type { TopicSummary } from '@fleetmq/gen/client/metadata';
import type { ConfigEntry } from '@fleetmq/gen/common/metadata';
import { mapConcurrently } from '@fleetmq/shared/internal';
import { type ConnectionOptions, ifAvailable } from '../session.ts';
import { type LogExtent, measureLogs } from './topic-logs.ts';

export interface TopicDetails {
  readonly kind?: 'topic' | 'queue' | 'table';
  /** Counted as by `topic describe`. */
  readonly records?: number;
  readonly sizeBytes?: number | undefined;
  /** Only for a tiered topic. */
  readonly remoteBytes?: number | undefined;
}

interface TopicDetailsList {
  readonly byName: ReadonlyMap<string, TopicDetails>;
  /** Why the first detail is missing, if any is. */
  readonly problem: string | undefined;
}

const concurrentTopics = 32;
/** No further topic is looked up after this long, unless the user has given `--timeout`. */
const defaultBudgetMs = 5_000;

export async function readTopicDetails(
  admin: Admin,
  topics: readonly TopicSummary[],
  options: ConnectionOptions,
): Promise<TopicDetailsList> {
  const deadlineMs = performance.now() + (options.isTimeoutExplicit ? options.timeout : defaultBudgetMs);
  const byName = new Map<string, TopicDetails>();
  let problem: string | undefined;
  await mapConcurrently(topics, concurrentTopics, async ({ name }) => {
    if (performance.now() >= deadlineMs) {
      problem ??= 'there was no time to look up every topic; give --prefix, or a longer --timeout';
      return;
    }
    const details = await readOne(admin, name, options, ({ message }) => {
      problem ??= message;
    });
    byName.set(name, details);
  });
  return { byName, problem };
}

async function readOne(
  admin: Admin,
  name: string,
  options: ConnectionOptions,
  onFailure: (problem: { readonly message: string }) => void,
): Promise<TopicDetails> {
  const described = await ifAvailable(options, (bounds) => admin.describeTopic(name, bounds), onFailure);
  if (described === undefined) return {};
  const { topic, config } = described;
  const kind = kindOf(config);
  if (!topic.restoring && topic.partitions.some(({ leaderId }) => leaderId === 0)) {
    onFailure({ message: `a partition of ${name} has no leader` });
    return { kind };
  }
  const logs = await measureLogs(admin, topic, options, onFailure);
  if (logs.length < topic.partitions.length) return { kind };
  return {
    kind,
    records: logs.reduce((sum, { records }) => sum + records, 0),
    sizeBytes: totalOf(logs, 'sizeBytes'),
    remoteBytes: totalOf(logs, 'remoteBytes'),
  };
}

function kindOf(config: readonly ConfigEntry[]): NonNullable<TopicDetails['kind']> {
  const policy = config.find(({ name }) => name === 'cleanup.policy')?.value ?? '';
  if (policy === 'queue') return 'queue';
  return policy.includes('compact') ? 'table' : 'topic';
}

function totalOf(logs: readonly LogExtent[], field: 'sizeBytes' | 'remoteBytes'): number | undefined {
  const total = logs.reduce((sum, log) => sum + (log[field] ?? Number.NaN), 0);
  return Number.isNaN(total) ? undefined : total;
}
