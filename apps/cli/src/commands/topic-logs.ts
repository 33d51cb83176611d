/** Measures the logs of a topic for display. A partition whose leader is down is left out, so that the rest can still be shown. */

import type { Admin, CallBounds, PartitionListing, PartitionRef } from '@fleetmq/client';
import type { TopicMetadata } from '@fleetmq/gen/common/metadata';
import { describeClosedTopic } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { countOf, formatBytes } from '../output/words.ts';
import { type ConnectionOptions, ifAvailable } from '../session.ts';

export interface LogExtent extends Pick<PartitionListing, 'remoteBytes' | 'tieringProblem'> {
  readonly partition: number;
  readonly startOffset: number;
  /** The high watermark. */
  readonly endOffset: number;
  /** The number of offsets without erasure markers. It includes transaction markers, and compacted and erased records. */
  readonly records: number;
  /** The size of the leader's copy. */
  readonly sizeBytes: number | undefined;
}

export async function measureLogs(
  admin: Admin,
  topic: TopicMetadata,
  options: ConnectionOptions,
  onFailure?: (error: DomainError) => void,
): Promise<LogExtent[]> {
  if (topic.restoring) {
    onFailure?.(new DomainError('NOT_AVAILABLE', describeClosedTopic(topic.name, topic.importId !== '')));
    return [];
  }
  const byLeader = Map.groupBy(topic.partitions, ({ leaderId }) => leaderId);
  byLeader.delete(0);
  const measured = [...byLeader.values()].map((partitions) => {
    const refs = partitions.map(({ partition }) => ({ topic: topic.name, partition }));
    return ifAvailable(options, (bounds) => readExtents(admin, refs, bounds), onFailure);
  });
  return (await Promise.all(measured)).flatMap((logs) => logs ?? []).sort((a, b) => a.partition - b.partition);
}

/** Returns the extents in the order of `refs`, and fails if any partition is unavailable. */
export async function readExtents(
  admin: Admin,
  refs: readonly PartitionRef[],
  bounds: CallBounds,
): Promise<LogExtent[]> {
  // The start is read first, so that it is never past the end.
  const starts = await admin.listOffsets(refs, 'earliest', { ...bounds, sizes: true });
  const ends = await admin.listOffsets(refs, 'latest', { ...bounds, sizes: true, isolation: 'uncommitted' });
  return ends.map(({ topic: _, partition, offset: endOffset, sizeBytes, markerCount: _count, ...tiering }, index) => {
    const { offset: startOffset = 0, markerCount = 0 } = starts[index] ?? {};
    return { partition, startOffset, endOffset, records: endOffset - startOffset - markerCount, sizeBytes, ...tiering };
  });
}

export function isTiered(logs: readonly LogExtent[]): boolean {
  return logs.some(({ remoteBytes }) => remoteBytes !== undefined);
}

/** `1200 records, 3.5 MiB`, or `1200 records, 1.0 MiB local, 2.5 MiB remote`. */
export function describeTotal(topic: TopicMetadata, logs: readonly LogExtent[]): string {
  const records = logs.reduce((sum, log) => sum + log.records, 0);
  const bytes = logs.reduce((sum, log) => sum + (log.sizeBytes ?? Number.NaN), 0);
  const missing = topic.partitions.length - logs.length;
  const remoteBytes = logs.reduce((sum, log) => sum + (log.remoteBytes ?? 0), 0);
  const tiers = isTiered(logs) ? ` local, ${formatBytes(remoteBytes)} remote` : '';
  const size = Number.isNaN(bytes) ? '' : `, ${formatBytes(bytes)}${tiers}`;
  return `${countOf(records, 'record')}${size}${missing > 0 ? `, not counting ${countOf(missing, 'unavailable partition')}` : ''}`;
}
