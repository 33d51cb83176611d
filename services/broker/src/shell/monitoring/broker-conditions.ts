/** What is wrong with this broker and with what it leads or coordinates. Each function only reads the state in memory. */

import type { Damage } from '@fleetmq/log';
import { backupCoordinatorOf, importIdOf } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import {
  backupHealthOf,
  type Clock,
  type Conditions,
  causedBy,
  clientSkew,
  countOf,
  type Finding,
  formatTopicPartition,
  nearCapacity,
  type Shortage,
  type StorageGuard,
  shortageOf,
  type TopicId,
} from '@fleetmq/shared';
import {
  backupFindings,
  deletionPaused,
  diskFull,
  logFailed,
  recentFileShortage,
  tieringFailing,
} from '@fleetmq/shared/node';
import type { BrokerConfig } from '../../config.ts';
import type { DeletionGuard } from '../cluster/deletion-guard.ts';
import type { Core } from '../core-types.ts';
import type { Replica } from '../partitions/replica.ts';
import type { QueueRunner } from '../queues/queue-runner.ts';
import { StalledJobs } from './stalled-jobs.ts';
import { tieredTopics, tieringFailureOf } from './tiered-topics.ts';
import { unfinishedTransactions } from './transaction-metrics.ts';

export interface BrokerParts extends Core {
  readonly config: BrokerConfig;
  readonly clock: Clock;
  readonly watch: MetadataWatch;
  readonly deletionGuard: DeletionGuard;
  readonly guard: StorageGuard;
  readonly subscriptions: { readonly count: number };
}

const partialRemedy = 'put the objects back, or run the restore again with --partial to skip only those offsets';
const lostMaxMs = 10_000;
const endingMaxMs = 30_000;
const openMaxMs = 60_000;

export function watchBroker(conditions: Conditions, parts: BrokerParts): void {
  const sources = [
    peerFindings,
    clockFindings,
    capacityFindings,
    transactionFindings,
    coordinatedBackupFindings,
    importFindings,
    tieringFindings,
  ];
  // A full disk is worth reporting even before the metadata has arrived.
  conditions.watch(() => storageFindings(parts));
  for (const source of sources) conditions.watch(() => (parts.watch.isLoaded ? source(parts) : []));
  conditions.watch(() => parts.watch.findings(conditions.node));
  conditions.watch(() => parts.queues.runners().flatMap((runner) => [...queueFindings(runner, parts.config)]));
  const stalledJobs = new StalledJobs(parts.clock, parts.config.broker['stall-warning-ms']);
  conditions.watch(() => parts.queues.runners().flatMap((runner) => stalledJobs.findings(runner)));
}

function* storageFindings({
  config,
  clock,
  watch,
  budgets,
  deletionGuard,
  guard,
  partitions,
}: BrokerParts): Generator<Finding> {
  // Every replica has failed then, and the guard reports why.
  if (guard.lost.aborted) return;
  const [{ id }, { freeBytesIfFull }] = [config.node, budgets.disk];
  if (freeBytesIfFull !== undefined) yield diskFull('broker', id, freeBytesIfFull);
  else yield* refusalFindings(id, budgets.disk.recentRefusal(clock));
  if (deletionGuard.problem !== undefined) yield deletionPaused(id);
  for (const { topicId, partition, reason } of partitions.failures()) {
    const topic = watch.image.topicById(topicId as TopicId)?.name;
    if (topic === undefined) continue;
    const replica = partitions.byName(topic, partition);
    const corrupt = replica?.failure === undefined ? (replica?.log?.damaged ?? []) : [];
    if (corrupt.length > 0) yield batchCorrupt(id, topic, partition, corrupt);
    else yield explainedLogFailure(id, formatTopicPartition(topic, partition), reason, replica);
  }
}

/** Does not blame the disk for a log that lacks something else. */
function explainedLogFailure(brokerId: number, name: string, reason: string, replica: Replica | undefined): Finding {
  const cause = replica?.failure ?? (replica?.isSpoilt ? replica.lastRollback : undefined);
  // Each open waits for a descriptor before it fails, so a write that needs several can look stalled.
  const awaited = cause === undefined && replica?.isStuck ? recentFileShortage() : undefined;
  if (awaited === undefined) return causedBy(shortageOf(cause), logFailed(brokerId, name, reason));
  return causedBy(awaited, logFailed(brokerId, name, `writes are stalled, because the broker ${awaited.state}`));
}

function refusalFindings(
  brokerId: number,
  refusal: { readonly shortage: Shortage | undefined } | undefined,
): Finding[] {
  if (refusal === undefined) return [];
  const { shortage } = refusal;
  if (shortage === undefined) return [diskFull('broker', brokerId, 0)];
  // A lack of file descriptors has its own error, and nothing to do with the disk.
  if (!shortage.isOfFileSystem) return [];
  const subject = `broker ${brokerId}` as const;
  return [
    causedBy(shortage, { code: 'DISK_FULL', subject, message: `${subject} ${shortage.state}: it rejects writes` }),
  ];
}

function batchCorrupt(brokerId: number, topic: string, partition: number, ranges: readonly Damage[]): Finding {
  const missing = ranges.find(({ isMissing }) => isMissing);
  const shown = ranges.slice(0, 3).map(({ startOffset, endOffset }) => `${startOffset} to ${endOffset - 1}`);
  const offsets =
    shown.join(', ') + (ranges.length > shown.length ? ` and ${ranges.length - shown.length} more ranges` : '');
  return {
    code: 'BATCH_CORRUPT',
    subject: `topic ${topic}`,
    key: `${partition} ${brokerId}`,
    message: `offsets ${offsets} of ${formatTopicPartition(topic, partition)} are corrupt on broker ${brokerId}${missing ? `: ${missing.reason}` : ''}`,
    remedy: `run "fleetmq partition repair TOPIC --partition ${partition}"`,
  };
}

/** Without a controller leader, a dead peer is not fenced, and is reported too. */
function peerFindings({ config, probes }: BrokerParts): Finding[] {
  return probes
    .lost()
    .filter(({ ageMs }) => ageMs >= lostMaxMs)
    .map(({ brokerId, ageMs }) => {
      const message = `broker ${config.node.id} cannot reach broker ${brokerId}`;
      return { code: 'BROKER_UNREACHABLE', key: String(brokerId), ageMs, message };
    });
}

function clockFindings({ config, clock, producer }: BrokerParts): Finding[] {
  const offsetMs = producer.recordTimes.refusedOffsetMs(clock.monotonicMs());
  return offsetMs === undefined ? [] : [clientSkew(`broker ${config.node.id}`, offsetMs)];
}

function capacityFindings({ config, partitions, subscriptions, groups }: BrokerParts): Finding[] {
  const { limits } = config;
  const coordinators = Array.from(groups.hosts(), ({ coordinator }) => coordinator);
  const most = (counts: readonly number[]): number => counts.reduce((max, each) => Math.max(max, each), 0);
  return [
    { used: partitions.admittedCount, max: limits.partitions, what: 'replicas', setting: 'limits.partitions' },
    { used: subscriptions.count, max: limits.subscriptions, what: 'subscriptions', setting: 'limits.subscriptions' },
    {
      used: most(coordinators.map(({ groups }) => groups.size)),
      max: config.groups['per-partition'],
      what: 'groups per coordinator',
      setting: 'groups.per-partition',
    },
    {
      used: most(coordinators.map(({ offsetBytes }) => offsetBytes)),
      max: config.groups['offset-bytes'],
      what: 'bytes of offsets per coordinator',
      setting: 'groups.offset-bytes',
    },
  ].flatMap((capacity) => nearCapacity(`broker ${config.node.id}`, capacity));
}

function* queueFindings(runner: QueueRunner, config: BrokerConfig): Generator<Finding> {
  const { queue, scheduler, stall, topic } = runner;
  const subject = `queue ${topic.name}` as const;
  const [setting, used] = ['queues.memory-bytes', queue.capacity.usedBytes];
  const max = config.queues['memory-bytes'];
  if (stall !== undefined) yield { code: 'QUEUE_STALLED', subject, message: `${subject} is stalled: ${stall}` };
  if (queue.limitReached === undefined) yield* nearCapacity(subject, { used, max, what: 'bytes of memory', setting });
  else {
    const message = `${subject} has reached a limit: ${queue.limitReached}`;
    yield { code: 'QUEUE_LIMIT_REACHED', subject, message, setting: used >= max ? setting : undefined };
  }
  yield* lossFindings(runner);
  if (scheduler.problem !== undefined)
    yield { code: 'SCHEDULE_FAILING', subject, message: `in ${subject}, ${scheduler.problem}` };
  if (queue.capacity.needsBacklog) {
    const what = 'bytes for the jobs that newer ones can pass or replace';
    yield* nearCapacity(subject, { used, max: queue.capacity.backlogBytesMax, what, setting });
  }
  const { runnableCount } = queue.schedule;
  const { deadCount } = queue.index;
  if (deadCount > 0)
    yield { code: 'QUEUE_DEAD_JOBS', subject, message: `${subject} has ${countOf(deadCount, 'dead job')}` };
  if (runnableCount > 0 && !runner.moment().settings.isPaused && runner.isUnattended)
    yield { code: 'QUEUE_UNATTENDED', subject, message: `${subject} has waiting jobs and no workers` };
}

function* lossFindings(runner: QueueRunner): Generator<Finding> {
  const subject = `queue ${runner.topic.name}` as const;
  const { keptIdsMs, keptResultsMs } = runner.queue.losses.windows(runner.moment());
  const code = 'QUEUE_FORGETS_EARLY';
  const cause = "at queues.memory-bytes or its share of the broker's memory limit";
  if (keptIdsMs !== undefined) {
    const message = `${subject} has forgotten job IDs before queue.deduplication.ms, ${cause}, so their duplicates would run`;
    yield { code, subject, message, key: 'ids' };
  }
  if (keptResultsMs !== undefined)
    yield {
      code,
      subject,
      message: `${subject} has dropped results before queue.results.ms, ${cause}`,
      key: 'results',
    };
}

function* transactionFindings({ transactions, clock }: BrokerParts): Generator<Finding> {
  for (const { transactionalId, phase, ageMs } of unfinishedTransactions(transactions, clock)) {
    const subject = `transaction ${transactionalId}` as const;
    const [code, maxMs] =
      phase === 'open' ? (['TRANSACTION_OPEN', openMaxMs] as const) : (['TRANSACTION_STUCK', endingMaxMs] as const);
    if (ageMs >= maxMs)
      yield { code, subject, ageMs, message: `${subject} has been ${phase} for over ${maxMs / 1_000} s` };
  }
}

/** The coordinator speaks for the whole backup, and any other broker only for its own access to the store. */
function coordinatedBackupFindings({ backup }: BrokerParts): Finding[] {
  const message = backup.storeProblem;
  if (message !== undefined) return [{ code: 'BACKUP_STORE_NOT_SHARED', message }];
  if (!backup.isOn || !backup.coordinator.isCoordinator) return [];
  return backupFindings(backupHealthOf({ ...backup.facts, lagMs: backup.alarmLagMs }));
}

/** Every broker knows the imports, so only one reports them. */
function importFindings({ config, watch: { image } }: BrokerParts): Finding[] {
  if (backupCoordinatorOf(image.brokers())?.brokerId !== config.node.id) return [];
  const byImport = Map.groupBy(image.topics().filter(importIdOf), importIdOf);
  return [...byImport].map(([key, topics]) => {
    const message = `${key} from Kafka has not finished, and keeps ${countOf(topics.length, 'topic')} closed`;
    return { code: 'IMPORT_UNFINISHED', subject: 'cluster', key, message };
  });
}

function* tieringFindings(parts: BrokerParts): Generator<Finding> {
  for (const [topic, status] of tieredTopics(parts)) {
    const [{ loss, problem, failingMs: ageMs }, subject] = [status, `topic ${topic}` as const];
    const remedy = status.isBorrowing ? partialRemedy : undefined;
    if (loss !== undefined) yield { code: 'REMOTE_RECORDS_MISSING', subject, message: loss, remedy };
    const failure = tieringFailureOf(status);
    if (failure !== undefined && problem !== loss) yield { ...tieringFailing(topic, failure), ageMs };
  }
}
