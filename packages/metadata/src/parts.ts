/**
 * Splits a snapshot into parts, so that the messages that carry it do not grow with the cluster. Each part is itself a
 * snapshot with some of the items, in the original order. Every part carries the version and the cluster-wide values.
 */
import { assert } from '@fleetmq/shared';
import type { MetadataSnapshotImage } from './values.ts';

/** Yields at least one part. Each has at most `itemsMax` brokers, topics, partitions and other items in total. */
export function* snapshotParts(snapshot: MetadataSnapshotImage, itemsMax = 1_000): Generator<MetadataSnapshotImage> {
  assert(Number.isSafeInteger(itemsMax) && itemsMax > 0, `a part cannot hold ${itemsMax} items`);
  const { version, cluster, brokers, topics, partitions, reassignments, security = [] } = snapshot;
  const beforePartitions = brokers.length + topics.length;
  const beforeReassignments = beforePartitions + partitions.length;
  const beforeSecurity = beforeReassignments + reassignments.length;
  const total = beforeSecurity + security.length;
  for (let from = 0; from === 0 || from < total; from += itemsMax) {
    const slice = <Item>(items: readonly Item[], before: number): readonly Item[] =>
      items.slice(Math.max(0, from - before), Math.max(0, from + itemsMax - before));
    yield {
      version,
      cluster,
      brokers: slice(brokers, 0),
      topics: slice(topics, brokers.length),
      partitions: slice(partitions, beforePartitions),
      reassignments: slice(reassignments, beforeReassignments),
      ...(from + itemsMax > beforeSecurity && security.length > 0 && { security: slice(security, beforeSecurity) }),
    };
  }
}

/** Reverses `snapshotParts`. */
export function joinSnapshotParts(parts: readonly MetadataSnapshotImage[]): MetadataSnapshotImage {
  const last = parts.at(-1);
  assert(last !== undefined, 'a snapshot has at least one part');
  const security = parts.flatMap((part) => part.security ?? []);
  return {
    version: last.version,
    cluster: last.cluster,
    brokers: parts.flatMap((part) => part.brokers),
    topics: parts.flatMap((part) => part.topics),
    partitions: parts.flatMap((part) => part.partitions),
    reassignments: parts.flatMap((part) => part.reassignments),
    ...(security.length > 0 && { security }),
  };
}
