/** Asks before a change of settings deletes records from tiered storage. Without a terminal it asks nothing, so scripts keep working. */
import type { Admin } from '@fleetmq/client';
import { type ConfigEntry, ConfigSource, type TopicMetadata } from '@fleetmq/gen/common/metadata';
import { confirm } from '../confirm.ts';
import { countOf, formatBytes, listOf } from '../output/words.ts';
import { ifAvailable } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import type { AlterOptions } from './settings.ts';
import { measureLogs } from './topic-logs.ts';

/** What a topic keeps. A limit is Infinity if there is none. */
interface Retention {
  readonly isTiered: boolean;
  readonly ms: number;
  readonly bytes: number;
}

interface Change {
  readonly topic: TopicMetadata;
  readonly before: readonly ConfigEntry[];
  readonly after: readonly ConfigEntry[];
}

/** Throws UsageError if the user declines. `changes` is called only if there is someone to ask. */
export async function confirmRemoteLoss(
  terminal: Terminal,
  options: AlterOptions,
  admin: Admin,
  changes: () => Promise<Change[]>,
): Promise<void> {
  if (!terminal.isInteractive || options.yes || options.dryRun) return;
  const losses: string[] = [];
  for (const change of (await ifAvailable(options, changes)) ?? [])
    losses.push(...(await lossOf(change, options, admin)));
  if (losses.length > 0)
    await confirm(terminal, options, { action: `delete ${listOf(losses)} from tiered storage`, plain: {} });
}

/** Returns what new cluster-wide defaults would change for each tiered topic. */
export async function inheritedChanges(admin: Admin, defaults: readonly ConfigEntry[]): Promise<Change[]> {
  const changes: Change[] = [];
  for (const { topic: name, remoteBytes } of (await admin.metrics.topics()).topics) {
    if (!remoteBytes) continue;
    const { topic, config: before } = await admin.topics.describe(name);
    const after = before.map((entry) =>
      entry.source === ConfigSource.TOPIC ? entry : (defaults.find(({ name }) => name === entry.name) ?? entry),
    );
    changes.push({ topic, before, after });
  }
  return changes;
}

/** The numbers are estimates, which assume that a partition's records have the same size. */
async function lossOf({ topic, ...settings }: Change, options: AlterOptions, admin: Admin): Promise<string[]> {
  const [before, after] = [retentionOf(settings.before), retentionOf(settings.after)];
  if (!before.isTiered || (after.isTiered && after.ms >= before.ms && after.bytes >= before.bytes)) return [];
  const logs = await measureLogs(admin, topic, options);
  const expiredEnds =
    after.ms < before.ms
      ? await ifAvailable(options, (bounds) =>
          admin.listOffsets(topic.name, new Date(Math.max(0, Date.now() - after.ms)), {
            ...bounds,
            isolation: 'uncommitted',
          }),
        )
      : [];
  if (expiredEnds === undefined || logs.length < topic.partitions.length)
    return [`an unknown number of records of topic ${topic.name}`];
  let [records, bytes] = [0, 0];
  for (const { partition, startOffset, remoteBytes = 0, sizeBytes = 0, records: count } of logs) {
    if (remoteBytes === 0 || count === 0) continue;
    const recordBytes = (remoteBytes + sizeBytes) / count;
    const expired = (expiredEnds.find((each) => each.partition === partition)?.offset ?? startOffset) - startOffset;
    const excessBytes = Math.max(0, expired * recordBytes, remoteBytes + sizeBytes - after.bytes);
    const lostBytes = after.isTiered ? Math.min(remoteBytes, excessBytes) : remoteBytes;
    bytes += lostBytes;
    records += Math.round(lostBytes / recordBytes);
  }
  return bytes === 0 ? [] : [`about ${countOf(records, 'record')} (${formatBytes(bytes)}) of topic ${topic.name}`];
}

function retentionOf(entries: readonly ConfigEntry[]): Retention {
  const settings = new Map(entries.map(({ name, value }) => [name, value]));
  const limit = (name: string): number => (Number(settings.get(name)) >= 0 ? Number(settings.get(name)) : Infinity);
  return {
    isTiered: settings.get('remote.storage.enable') === 'true',
    ms: limit('retention.ms'),
    bytes: limit('retention.bytes'),
  };
}
