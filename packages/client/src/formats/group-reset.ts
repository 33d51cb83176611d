/**
 * Resets a group for a person, and says what that does. It covers whole topics, because some clients commit only in the
 * partitions from which they have received a record, and a replay must include the others too.
 */
import type { GroupLag } from '@fleetmq/gen/client/consumer';
import { formatTopicPartition } from '@fleetmq/shared';
import type { Admin } from '../admin/admin.ts';
import type { ResetOptions } from '../admin/groups.ts';
import type { CommitResult } from '../consumer/groups/commit-result.ts';
import type { PartitionRef, Position } from '../rpc/offsets.ts';
import { countOf } from './quantities.ts';

export interface PartitionReset extends CommitResult {
  /** Undefined if the group had not committed in the partition. */
  readonly previousOffset: number | undefined;
}

export interface GroupReset {
  readonly partitions: readonly PartitionReset[];
  /** Such as `skips 0 records and reads 3 records again`. */
  readonly effect: string;
}

/** `lags` describes the group before the reset. Without `topics` or `partitions`, all the topics in it are reset. */
export async function resetGroup(
  admin: Admin,
  { groupId, lags }: { readonly groupId: string; readonly lags: readonly GroupLag[] },
  position: Position,
  options: ResetOptions,
): Promise<GroupReset> {
  const committed = lags.map((lag) => ({ ...(lag.topicPartition as PartitionRef), offset: lag.committedOffset }));
  const previous = new Map(committed.map((each) => [keyOf(each), Number(each.offset)]));
  const topics = options.topics ?? (options.partitions ? [] : committed.map(({ topic }) => topic));
  const results = await admin.groups.reset(groupId, position, { ...options, topics });
  const partitions = results.map((result) => ({ ...result, previousOffset: previous.get(keyOf(result)) }));
  return { partitions, effect: await describeEffect(admin, partitions) };
}

async function describeEffect(admin: Admin, partitions: readonly PartitionReset[]): Promise<string> {
  let skipped = 0;
  let replayed = 0;
  const added: PartitionReset[] = [];
  for (const each of partitions) {
    const { offset, previousOffset, error } = each;
    if (offset === undefined || error !== undefined) continue;
    if (previousOffset === undefined) added.push(each);
    else if (offset > previousOffset) skipped += offset - previousOffset;
    else replayed += previousOffset - offset;
  }
  const effect = `skips ${countOf(skipped, 'record')} and reads ${countOf(replayed, 'record')} again`;
  if (added.length === 0) return effect;
  // The offsets may already be stored, so a failure to count must not be reported as a failed reset.
  const records = await countUnread(admin, added).then(
    (count) => countOf(count, 'record'),
    () => 'records',
  );
  return `${effect}, and also reads ${records} in ${countOf(added.length, 'partition')} without an earlier offset`;
}

async function countUnread(admin: Admin, partitions: readonly PartitionReset[]): Promise<number> {
  const refs = partitions.map(({ topic, partition }) => ({ topic, partition }));
  const ends = await admin.listOffsets(refs, 'latest');
  return ends.reduce((total, end, index) => total + Math.max(0, end.offset - (partitions[index]?.offset ?? 0)), 0);
}

function keyOf({ topic, partition }: PartitionRef): string {
  return formatTopicPartition(topic, partition);
}
