import { describeTieringProblems } from '@fleetmq/client/formats';
import type { Client, PartitionRef } from '@fleetmq/client/web';
import { formatBytes, sum } from '../format.ts';

export interface TopicShape {
  readonly name: string;
  readonly partitionCount: number;
}

export interface TopicStats {
  /** By partition number. */
  readonly partitions: readonly {
    readonly start: number;
    readonly end: number;
    readonly sizeBytes: number | undefined;
    readonly remoteBytes: number | undefined;
  }[];
  /** The span of offsets without erasure markers. It exceeds the number of records after compaction, and counts transaction markers. */
  readonly records: number;
  readonly sizeBytes: number | undefined;
  /** Undefined unless the topic is tiered. */
  readonly remoteBytes: number | undefined;
  readonly tieringProblems: readonly string[];
  readonly recordsPerSecond: number | undefined;
}

type TopicLogs = Pick<TopicStats, 'partitions' | 'records' | 'tieringProblems'>;

export async function readTopicStats(client: Client, name: string, signal: AbortSignal): Promise<TopicStats> {
  const [logs, { topics }] = await Promise.all([
    readTopicLogs(client, name, signal),
    client.admin.metrics.topics({ prefix: name, signal }),
  ]);
  const usage = topics.find(({ topic }) => topic === name);
  return {
    ...logs,
    sizeBytes: usage?.sizeBytes,
    remoteBytes: usage?.remoteBytes,
    recordsPerSecond: usage?.recordsInPerSecond,
  };
}

export async function readTopicLogs(
  { admin }: Client,
  target: string | readonly PartitionRef[],
  signal: AbortSignal,
): Promise<TopicLogs> {
  // A partition without a leader is retried until the timeout.
  const options = { signal, timeoutMs: 3_000, sizes: true };
  // The starts are read first, so that none can be past its end.
  const starts = await admin.listOffsets(target, 'earliest', options);
  const refs = starts.map(({ topic, partition }) => ({ topic, partition }));
  const ends = await admin.listOffsets(refs, 'latest', { ...options, isolation: 'uncommitted' });
  const partitions = ends.map(({ offset, sizeBytes, remoteBytes }, index) => ({
    start: starts[index]?.offset ?? 0,
    end: offset,
    sizeBytes,
    remoteBytes,
  }));
  return {
    partitions,
    records:
      sum(partitions.map(({ start, end }) => end - start)) - sum(starts.map(({ markerCount = 0 }) => markerCount)),
    tieringProblems: describeTieringProblems(ends),
  };
}

export function formatSize({ sizeBytes, remoteBytes }: TopicStats): string {
  const size = formatBytes(sizeBytes);
  return remoteBytes === undefined ? size : `${size} local, ${formatBytes(remoteBytes)} remote`;
}
