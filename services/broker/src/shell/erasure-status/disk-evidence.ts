import type { MetadataImage } from '@fleetmq/metadata';
import type { TopicId } from '@fleetmq/shared';
import type { BrokerConfig } from '../../config.ts';
import type { DiskEvidence, ReplicaEvidence } from '../../domain/erasure-status/disk-holders.ts';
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
  // A deleted topic may have had the same name.
  const isWanted = (log: LogId): boolean =>
    isInScope(scope, log) || image.topicById(log.topicId as TopicId) === undefined;
  const replicas = [...partitions.all()].filter((replica) => isInScope(scope, replica)).map(evidenceOf);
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

function evidenceOf(replica: Replica): ReplicaEvidence {
  const { name, config, state } = replica;
  const log = replica.failure === undefined ? replica.log : undefined;
  return {
    name,
    config,
    isLeader: state.leader !== undefined,
    cleanTimeMs: log === undefined ? 0 : confirmedCleanTimeMs(replica),
    mayHaveRemoved: log === undefined || log.startOffset > 0 || log.compactedOffset > 0,
  };
}
