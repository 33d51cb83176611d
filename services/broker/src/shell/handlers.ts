/**
 * Builds the objects that handle requests: the producer, the fetcher, the replication receiver and the coordinators.
 */

import { defaultBatchLimits } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { withReserve } from '@fleetmq/security';
import { type BrokerId, LimitLog, randomId } from '@fleetmq/shared';
import { defaultProduceBounds } from '../domain/produce.ts';
import { BrokerCalls } from './cluster/broker-calls.ts';
import { groupLimits, transactionLimits } from './configured-limits.ts';
import { Barriers } from './coordinators/barriers.ts';
import { Enlister } from './coordinators/enlister.ts';
import { GroupTransactions } from './coordinators/group-transactions.ts';
import { createGroups } from './coordinators/groups.ts';
import { Participants } from './coordinators/participants.ts';
import { PeerQuestions } from './coordinators/peer-questions.ts';
import { TopicMatcher } from './coordinators/topic-matcher.ts';
import { TransactionEnds } from './coordinators/transaction-ends.ts';
import { TransactionPeers } from './coordinators/transaction-peers.ts';
import { Transactions } from './coordinators/transactions.ts';
import type { Budgets, Coordinators, CoreOptions, Handlers, ServingChecks } from './core-types.ts';
import { Fetcher } from './fetch/fetcher.ts';
import { ReaderAdmission } from './fetch/reader-admission.ts';
import { RecordAges } from './fetch/record-ages.ts';
import type { KeyIndexes } from './keys/key-indexes.ts';
import { KeyLookups } from './keys/key-lookups.ts';
import type { RemovableEnd } from './maintenance/log-ages.ts';
import type { Partitions } from './partitions/partitions.ts';
import { AppendConditions } from './produce/append-conditions.ts';
import { BulkWrites } from './produce/bulk-writes.ts';
import { NamedTransactions } from './produce/named-transactions.ts';
import { Producer, type ProducerOptions } from './produce/producer.ts';
import { ProducerIds } from './produce/producer-ids.ts';
import { SchemaEnforcer } from './produce/schema-enforcer.ts';
import { Sequencer } from './produce/sequencer.ts';
import { TailKeys } from './produce/tail-keys.ts';
import { VerificationQueue } from './produce/verification-queue.ts';
import { QueuePeers } from './queues/queue-peers.ts';
import { Queues } from './queues/queues.ts';
import { ReplicationReceiver } from './replication/follower.ts';
import type { RemoteReader } from './tiering/remote-reader.ts';

export interface HandlerDependencies {
  readonly partitions: Partitions;
  readonly budgets: Budgets;
  readonly remoteReader: RemoteReader;
  readonly keyIndexes: KeyIndexes;
  readonly serving: ServingChecks;
  readonly brokerEpoch: () => number;
  readonly clusterId: () => string;
  /** Cancels calls to other brokers. */
  readonly stopping: AbortSignal;
  readonly removableEnd: RemovableEnd;
  /** Starts a round of compaction, unless one is running or deletion is paused. */
  readonly compact: () => void;
  readonly isDeletionPaused: () => boolean;
}

export function createHandlers(options: CoreOptions, parts: HandlerDependencies): Handlers {
  const { config, clock, timers, logger, checksum, metrics, calls, watch, conditions, memoryBudget } = options;
  const { partitions, budgets, serving, brokerEpoch, keyIndexes } = parts;
  const localId = config.node.id;
  const brokers = new BrokerCalls(watch.image, options.transportAt, parts.stopping);
  const peers = new TransactionPeers({ localId, brokers, local: () => handlers });
  const enlister = new Enlister(brokers, peers, options.latest);
  const limitLog = new LimitLog(logger, clock, conditions);
  const producer = new Producer({
    conditions: new AppendConditions({
      image: watch.image,
      partitions,
      latest: options.latest,
      tails: new TailKeys({ codecs: nodeCodecs, memoryBudget, checksum, clock, timers, logger }),
    }),
    enlister,
    namedTransactions: new NamedTransactions({
      brokers,
      peers,
      timers,
      latest: options.latest,
      createTopic: () => handlers.transactions.createTopic(),
    }),
    sequencer: new Sequencer({ codecs: nodeCodecs, checksum, timers }),
    bulkWrites: new BulkWrites(timers),
    verification: new VerificationQueue({ codecs: nodeCodecs, inflater: options.inflater, timers, logger }),
    schemas: new SchemaEnforcer(watch.image, options.schemaChecker),
    localId,
    partitions,
    checksum,
    clock,
    pendingBudget: budgets.pending,
    pendingShare: budgets.pendingShare,
    headroom: budgets.disk,
    bounds: defaultProduceBounds,
    batchLimits: defaultBatchLimits,
    assertServing: serving.assertWritable,
    ...writeObservers(options, budgets, limitLog),
  });
  const fetcher = new Fetcher({
    limitLog,
    remoteReader: parts.remoteReader,
    partitions,
    checksum,
    clock,
    timers,
    memory: budgets.responses,
    inflater: options.inflater,
    latest: options.latest,
    readersPerPartitionMax: withReserve(config.limits['parked-readers'], config.security),
    scopedReadersMax: config.limits['parked-readers'],
    passesMax: 16,
    assertServing: serving.assertServing,
    onInflated: (bytes) => metrics.inflatedBytes.add(bytes),
  });
  const coordinators = createCoordinators(options, parts, { producer, fetcher, enlister, brokers, peers });
  const recordAges = new RecordAges(clock, checksum, parts.remoteReader);
  const handlers: Handlers = {
    producer,
    fetcher,
    limitLog,
    readerAdmission: new ReaderAdmission({ timers, placesMax: 4, placeMs: 250 }),
    recordAges,
    receiver: createReceiver(options, parts),
    keyIndexes,
    keyLookups: new KeyLookups({ ...options, ...serving, image: watch.image, partitions, keyIndexes, limitLog }),
    ...coordinators,
    peers: new PeerQuestions({ watch, partitions, recordAges, transportOf: options.transportAt }),
    producerIds: new ProducerIds({ localId, calls, brokerEpoch, blockSize: 1_000 }),
  };
  return handlers;
}

function createReceiver(
  { config, logger, watch, metrics }: CoreOptions,
  { partitions, budgets, brokerEpoch, clusterId, keyIndexes }: HandlerDependencies,
): ReplicationReceiver {
  return new ReplicationReceiver({
    headroom: budgets.disk,
    localId: config.node.id,
    partitions,
    logger,
    clusterId,
    brokerEpoch,
    knownEpochOf: (brokerId) => watch.image.broker(brokerId as BrokerId)?.brokerEpoch ?? 0,
    onReceived: (bytes) => metrics.replicatedIn.add(bytes),
    onReadByKey: (replica) => void keyIndexes.of(replica),
  });
}

function writeObservers(
  { clock, metrics, conditions }: CoreOptions,
  budgets: Budgets,
  limitLog: LimitLog,
): Pick<ProducerOptions, 'onWaited' | 'onProduced' | 'onWrite' | 'onRefused'> {
  return {
    onWaited: (durationMs) => metrics.writeSeconds.observe(durationMs / 1_000),
    onProduced({ topic, batches, records, bytes }) {
      metrics.traffic.onProduced(topic, records, bytes);
      metrics.batchesIn.add(batches);
    },
    onWrite(error) {
      metrics.onWrite(error?.code ?? 'OK');
      budgets.disk.onWrite(error, clock);
    },
    onRefused(error, topic) {
      const { code, message: reason } = error;
      conditions.noteRefusal(error, `topic ${topic}`);
      metrics.refused.series(code).add();
      if (code === 'LIMIT_EXCEEDED') limitLog.warn('a write was refused at a limit', { reason });
    },
  };
}

interface CoordinatorDependencies {
  readonly producer: Producer;
  readonly fetcher: Fetcher;
  readonly enlister: Enlister;
  readonly brokers: BrokerCalls;
  readonly peers: TransactionPeers;
}

function createCoordinators(
  options: CoreOptions,
  { partitions, serving, removableEnd, compact, isDeletionPaused }: HandlerDependencies,
  { producer, fetcher, enlister, brokers, peers }: CoordinatorDependencies,
): Coordinators {
  const { config, clock, timers, random, logger, checksum, calls, watch } = options;
  const authorizer = config.security.mode === 'open' ? undefined : options.gate.authorizer;
  const matcher = new TopicMatcher({ image: watch.image, timers, authorizer });
  const coordinating = {
    matcher,
    partitions,
    producer,
    watch,
    calls,
    checksum,
    clock,
    timers,
    logger,
    random,
    assertServing: serving.assertWritable,
  };
  const barriers = new Barriers(timers);
  const likeGroups = {
    ...coordinating,
    partitionCount: config.groups.partitions,
    replicationFactor: config.groups['replication-factor'],
  };
  const groups = createGroups(groupLimits(config), barriers, likeGroups);
  const queuePeers = new QueuePeers({
    localId: config.node.id,
    clock,
    timers,
    random,
    brokers,
    partitions,
    fetcher,
    producer,
    removableEnd,
    compact,
  });
  const groupTransactions = new GroupTransactions(groups, enlister);
  const transactions = new Transactions({
    ...coordinating,
    limits: transactionLimits(config),
    ends: new TransactionEnds({ brokers, peers, timers, random, logger, completed: options.metrics.transactions }),
    partitionCount: config.transactions.partitions,
    replicationFactor: config.transactions['replication-factor'],
  });
  const participants = new Participants({ image: watch.image, partitions, producer, groupTransactions });
  return {
    groups,
    barriers,
    groupTransactions,
    transactions,
    matcher,
    participants,
    queues: new Queues({
      ...likeGroups,
      memoryBytes: config.queues['memory-bytes'],
      memoryBudget: options.memoryBudget,
      isSecured: config.security.mode === 'secured',
      backupRetentionMs: config.backup['retention-ms'],
      peers: queuePeers,
      latest: options.latest,
      isDeletionPaused,
    }),
    newMemberId: () => randomId(random),
  };
}
