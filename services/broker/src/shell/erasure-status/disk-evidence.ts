/** Collects what this broker knows about erased data on its own disk. It reads no record. */
import type { PartitionLog } from '@fleetmq/log';
import { hasLevel, type MetadataImage, trimmedRecordsLevel } from '@fleetmq/metadata';
import type { TopicId } from '@fleetmq/shared';
import type { BrokerConfig } from '../../config.ts';
import type { DiskEvidence, ReplicaEvidence, TrimmedSegment } from '../../domain/erasure-status/disk-holders.ts';
import { isInScope } from '../../domain/erasure-status/store-holders.ts';
import type { Backup } from '../backup/backup.ts';
import type { DeletionGuard } from '../cluster/deletion-guard.ts';
import { confirmedCleanTimeMs } from '../maintenance/clean-times.ts';
import type { JournalRemains } from '../partitions/journal-remains.ts';
import type { LogId } from '../partitions/log-folders.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { TopicInquiry } from './inquiry.ts';
import { type DataPlace, unknownPaths } from './unknown-files.ts';

export interface DiskContext extends DataPlace {
  readonly config: Pick<BrokerConfig, 'broker' | 'node'>;
  readonly watch: { readonly image: MetadataImage };
  readonly partitions: Partitions;
  readonly journalRemains: JournalRemains;
  readonly backup: Pick<Backup, 'files'>;
  readonly deletionGuard: DeletionGuard;
}

/** A log moves from the replicas to a directory, and leaves the journal last. They are inspected in that order, so it cannot slip between them. */
export async function diskEvidence(context: DiskContext, inquiry: TopicInquiry): Promise<DiskEvidence> {
  const { config, partitions, journalRemains, backup, deletionGuard } = context;
  const { image } = context.watch;
  const { scope, topic } = inquiry;
  const removesTrimmed = hasLevel(image.cluster.features, trimmedRecordsLevel);
  // A deleted topic may have had the same name.
  const isWanted = (log: LogId): boolean =>
    isInScope(scope, log) || image.topicById(log.topicId as TopicId) === undefined;
  const replicas: ReplicaEvidence[] = [];
  for (const replica of partitions.all())
    if (isInScope(scope, replica)) replicas.push(await evidenceOf(replica, removesTrimmed));
  const setAside = (await partitions.listUnused()).filter(isWanted);
  return {
    brokerId: config.node.id,
    isPaused: config.broker['compaction-bytes-per-second'] === 0 || deletionGuard.problem !== undefined,
    replicas,
    setAside,
    isInJournal: journalRemains.mayHave(isWanted),
    plans: inquiry.config.isQueue ? await backup.files.plansWithStateOf(topic.name) : [],
    unknownPaths: await unknownPaths(context, isWanted),
  };
}

async function evidenceOf(replica: Replica, removesTrimmed: boolean): Promise<ReplicaEvidence> {
  const { name, config, state } = replica;
  const log = replica.failure === undefined ? replica.log : undefined;
  return {
    name,
    config,
    isLeader: state.leader !== undefined,
    cleanTimeMs: log === undefined ? 0 : confirmedCleanTimeMs(replica),
    mayHaveRemoved: log === undefined || log.startOffset > 0 || log.compactedOffset > 0,
    trimmed: removesTrimmed ? undefined : log && (await trimmedSegment(log)),
  };
}

async function trimmedSegment(log: PartitionLog): Promise<TrimmedSegment | undefined> {
  const { startOffset } = log;
  const trimmed = log.segmentAges().filter(({ baseOffset, size }) => baseOffset < startOffset && size > 0);
  const last = trimmed.at(-1);
  if (last === undefined) return undefined;
  const { firstAppendMs = 0, lastAppendMs } = await last.times();
  return { firstAppendMs, lastAppendMs, isNeeded: last.endOffset > startOffset };
}
