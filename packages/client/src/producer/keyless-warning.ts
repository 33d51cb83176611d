/** Warns of records without a key in a compacted topic. Brokers accept them, but compaction can never delete them. */
import type { Metadata, TopicView } from '../rpc/metadata.ts';

/** Kept per client rather than per producer, because every transaction has a producer of its own. */
const warnedTopics = new WeakMap<Metadata, Set<string>>();
const topicsMax = 10_000;

/** Call it for a record without a key. It warns once for each client and topic. */
export function warnOfKeylessRecord(metadata: Metadata, { name, cleanupPolicy }: TopicView): void {
  if (cleanupPolicy !== 'compact') return;
  const warned = warnedTopics.get(metadata) ?? new Set();
  if (warned.has(name) || warned.size >= topicsMax) return;
  warnedTopics.set(metadata, warned.add(name));
  console.warn(
    `fleetmq: topic ${name} is compacted, so records without a key are kept forever: give each record a key, or set cleanup.policy=compact,delete`,
  );
}
