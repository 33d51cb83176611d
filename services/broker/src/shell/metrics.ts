/** The broker's metrics. The hot path increments plain fields, and everything else is computed on demand. */

import { addMetadataMetrics } from '@fleetmq/metadata/link';
import { observeResponses } from '@fleetmq/rpc';
import type { Clock, MessageBudget } from '@fleetmq/shared';
import {
  type Counter,
  countWrites,
  type Histogram,
  latencyBounds,
  type MetricsRegistry,
  type OnWrite,
  type Reading,
} from '@fleetmq/shared/node';
import type { ByteBudget } from './byte-budget.ts';
import type { ControllerLink } from './cluster/controller-link.ts';
import type { DeletionGuard } from './cluster/deletion-guard.ts';
import type { Transactions } from './coordinators/transactions.ts';
import type { BatchInflater } from './fetch/inflater.ts';
import type { KeyIndexes } from './keys/key-indexes.ts';
import { type GroupMetricsParts, observeGroups } from './monitoring/group-metrics.ts';
import { observeKeyIndexes } from './monitoring/key-index-metrics.ts';
import { observeQueues } from './monitoring/queue-metrics.ts';
import { observeTiering, type TieredParts } from './monitoring/tiered-topics.ts';
import { observeTopicSizes } from './monitoring/topic-sizes.ts';
import { TrafficMeter } from './monitoring/traffic-meter.ts';
import { observeTransactions } from './monitoring/transaction-metrics.ts';
import type { Partitions } from './partitions/partitions.ts';
import type { Queues } from './queues/queues.ts';
import type { MoveProgress } from './replication/move-progress.ts';
import type { Replicator } from './replication/replicator.ts';

export interface BrokerMetrics {
  readonly traffic: TrafficMeter;
  readonly onWrite: OnWrite;
  readonly batchesIn: Counter;
  readonly refused: { series(code: string): Counter };
  readonly replicatedIn: Counter;
  readonly inflatedBytes: Counter;
  readonly keyLookups: Counter;
  readonly keyIndexedBytes: Counter;
  readonly scrubbedBytes: Counter;
  readonly scrubbedDamage: Counter;
  readonly compactedBytes: Counter;
  readonly compactionRemovedRecords: Counter;
  readonly compactionRemovedBytes: Counter;
  readonly compactionFailures: Counter;
  readonly isrChanges: { series(kind: string): Counter };
  readonly syncSeconds: Histogram;
  readonly writeSeconds: Histogram;
  readonly transactions: Readonly<Record<'committed' | 'aborted', Counter>>;
}

export function createBrokerMetrics(metrics: MetricsRegistry, clock: Clock, seriesMax: number): BrokerMetrics {
  const counter = (name: string, help: string): Counter => metrics.counter({ name: `fleetmq_broker_${name}`, help });
  const transactions = metrics.counters({
    name: 'fleetmq_broker_transactions',
    help: 'Transactions that this broker has completed as their coordinator, by outcome: committed or aborted.',
    labels: ['outcome'],
  });
  return {
    traffic: new TrafficMeter(metrics, clock, seriesMax),
    transactions: { committed: transactions.series('committed'), aborted: transactions.series('aborted') },
    onWrite: countWrites(
      metrics,
      'fleetmq_broker',
      "It includes failures after the append, such as TIMEOUT, and the coordinators' own writes.",
    ),
    batchesIn: counter('batches_in', 'Batches appended, including those of internal topics such as __groups.'),
    refused: metrics.counters({
      name: 'fleetmq_broker_refused_batches',
      help: 'Batches rejected before the append, by error code.',
      labels: ['code'],
    }),
    replicatedIn: counter('replication_bytes_in', 'Batch bytes received from leaders.'),
    inflatedBytes: counter('inflated_bytes', 'Response bytes decompressed for consumers that lack the codec.'),
    keyLookups: counter('key_lookups', 'Partitions searched by key, once per call.'),
    keyIndexedBytes: counter('key_indexed_bytes', 'Log bytes read to build key indexes.'),
    scrubbedBytes: counter('scrubbed_bytes', 'Log bytes reread to check for corruption.'),
    scrubbedDamage: counter('scrubbed_damage', 'Times that scrubbing found corruption.'),
    compactedBytes: counter('compacted_bytes', 'Log bytes read by compaction.'),
    compactionRemovedRecords: counter('compaction_removed_records', 'Records removed by compaction.'),
    compactionRemovedBytes: counter('compaction_removed_bytes', 'Log bytes freed by compaction.'),
    compactionFailures: counter('compaction_failures', 'Log compactions that ended early, for example on a full disk.'),
    isrChanges: metrics.counters({
      name: 'fleetmq_broker_isr_changes',
      help: 'ISR changes that this broker proposed and the controllers accepted, by kind: shrink or expand.',
      labels: ['kind'],
    }),
    writeSeconds: metrics.histogram({
      name: 'fleetmq_broker_write_seconds',
      help: "Time from the append of a producer's batch to its acknowledgment or timeout, for every produce RPC, including ProduceStream.",
      bounds: latencyBounds,
    }),
    syncSeconds: metrics.histogram({
      name: 'fleetmq_broker_sync_seconds',
      help: 'Time taken to make a log durable, by fdatasync or a synchronous write.',
      bounds: latencyBounds,
    }),
  };
}

export interface ObservedParts extends GroupMetricsParts, TieredParts {
  readonly clock: Clock;
  /** The limit of each metric that is labeled by topic or group. */
  readonly seriesMax: number;
  readonly traffic: TrafficMeter;
  readonly transactions: Transactions;
  readonly queues: Queues;
  readonly keyIndexes: KeyIndexes;
  readonly partitions: Partitions;
  readonly replicator: Replicator;
  readonly moves: () => readonly MoveProgress[];
  readonly link: ControllerLink;
  readonly pendingBudget: ByteBudget;
  readonly journal: { readonly backlogBytes: number };
  readonly responses: MessageBudget;
  readonly inflater: Pick<BatchInflater, 'size'>;
  readonly subscriptions: () => number;
  readonly deletionGuard: DeletionGuard;
}

export function observeBroker(metrics: MetricsRegistry, parts: ObservedParts): void {
  const { partitions, replicator, link, pendingBudget, responses, inflater } = parts;
  const gauge = (name: string, help: string, read: () => number): void =>
    metrics.observed({ name: `fleetmq_broker_${name}`, help }, read);
  gauge('partitions', 'Replicas on this broker.', () => partitions.size);
  gauge('leaders', 'Partitions that this broker leads.', () => countLeaders(partitions));
  gauge('under_replicated_partitions', 'Partitions led by this broker with at least one replica out of sync.', () =>
    underReplicated(partitions),
  );
  gauge('offline_partitions', 'Replicas whose log has failed.', () => partitions.failures().length);
  gauge('bytes_to_move', 'Bytes still to be copied to new replicas of the partitions that this broker leads.', () =>
    parts.moves().reduce((sum, { copiedBytes, totalBytes }) => sum + totalBytes - copiedBytes, 0),
  );
  gauge('pending_bytes', 'Batch bytes that are not yet durable.', () => pendingBudget.bytes);
  gauge(
    'journal_bytes',
    'Bytes that are durable in the journal but not yet in their segments.',
    () => parts.journal.backlogBytes,
  );
  observeResponses(metrics, 'fleetmq_broker', responses);
  gauge('inflations', 'Reads that are being decompressed or are queued for it.', () => inflater.size);
  gauge('subscriptions', 'Open subscriptions.', parts.subscriptions);
  gauge('epoch', 'Broker epoch of the current registration.', () => link.brokerEpoch);
  gauge('fenced', '1 while this broker is fenced, otherwise 0.', () => (link.state === 'active' ? 0 : 1));
  gauge('demoted', '1 while this broker is demoted for being slow, otherwise 0.', () =>
    Number(
      parts.watch.isLoaded &&
        parts.watch.image.brokers().some(({ brokerEpoch, slow }) => brokerEpoch === link.brokerEpoch && slow),
    ),
  );
  gauge('deletion_paused', '1 while retention and compaction are paused, otherwise 0.', () =>
    Number(parts.deletionGuard.problem !== undefined),
  );
  metrics.observedCounter(
    { name: 'fleetmq_broker_replication_bytes_out', help: 'Batch bytes sent to followers.' },
    () => replicator.totals().bytes,
  );
  addMetadataMetrics(metrics, parts.watch);
  observeTopicSizes(metrics, partitions, parts.seriesMax);
  observeKeyIndexes(metrics, parts.keyIndexes);
  observeTiering(metrics, parts, parts.seriesMax);
  observeGroups(metrics, parts, parts.seriesMax);
  observeQueues(metrics, parts.queues, parts.seriesMax);
  observeTransactions(metrics, parts.transactions, parts.clock);
  parts.watch.onChange((events) => {
    if (!events.some(({ kind }) => kind === 'topic-removed')) return;
    parts.traffic.forgetDeleted((topic) => parts.watch.image.topicByName(topic) !== undefined);
  });
  const detail = { labels: ['topic', 'partition'], detail: true, seriesMax: 20_000 };
  metrics.observed(
    { ...detail, name: 'fleetmq_partition_high_watermark', help: 'Offset after the last committed record.' },
    () => readings(partitions, ({ state }) => state.highWatermark),
  );
  metrics.observed({ ...detail, name: 'fleetmq_partition_end_offset', help: 'Offset after the last record.' }, () =>
    readings(partitions, ({ log }) => log?.endOffset ?? 0),
  );
  metrics.observed(
    { ...detail, name: 'fleetmq_partition_size_bytes', help: 'Size of the log on disk, in bytes.' },
    () => readings(partitions, ({ log }) => log?.sizeBytes ?? 0),
  );
}

export function countLeaders(partitions: Partitions): number {
  let count = 0;
  for (const { state } of partitions.all()) if (state.leader !== undefined) count++;
  return count;
}

/** A reassignment's new replicas do not count as missing, because the old ones stay until those are in sync. */
export function underReplicated(partitions: Partitions): number {
  let count = 0;
  for (const { state, replicationFactor } of partitions.all()) {
    if (state.leader !== undefined && state.leader.isr.committed.length < replicationFactor) count++;
  }
  return count;
}

type ReplicaOf = ReturnType<Partitions['all']> extends IterableIterator<infer Item> ? Item : never;

function readings(partitions: Partitions, read: (replica: ReplicaOf) => number): Reading[] {
  return [...partitions.all()].map((replica) => ({
    labels: [replica.topic, String(replica.partition)],
    value: read(replica),
  }));
}
