/** Collects what this broker knows about erased data on its own disk. It reads no record. */
import type { PartitionLog } from '@fleetmq/log';
import type { BrokerConfig } from '../../config.ts';
import type { DiskEvidence, ReplicaEvidence, TrimmedSegment } from '../../domain/erasure-status/disk-holders.ts';
import { isInScope, type Scope } from '../../domain/erasure-status/store-holders.ts';
import type { DeletionGuard } from '../cluster/deletion-guard.ts';
import { confirmedCleanTimeMs } from '../maintenance/clean-times.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';

interface DiskContext {
  readonly localId: number;
  readonly config: Pick<BrokerConfig, 'broker'>;
  readonly partitions: Partitions;
  readonly deletionGuard: DeletionGuard;
}

export async function diskEvidence(context: DiskContext, scope: Scope): Promise<DiskEvidence> {
  const { localId, config, partitions, deletionGuard } = context;
  const replicas: ReplicaEvidence[] = [];
  for (const replica of partitions.all()) if (isInScope(scope, replica)) replicas.push(await evidenceOf(replica));
  return {
    brokerId: localId,
    isPaused: config.broker['compaction-bytes-per-second'] === 0 || deletionGuard.problem !== undefined,
    replicas,
    setAside: (await partitions.listUnused()).filter((log) => isInScope(scope, log)),
  };
}

async function evidenceOf(replica: Replica): Promise<ReplicaEvidence> {
  const { name, config, state } = replica;
  const log = replica.failure === undefined ? replica.log : undefined;
  return {
    name,
    config,
    isLeader: state.leader !== undefined,
    cleanTimeMs: log === undefined ? 0 : confirmedCleanTimeMs(replica),
    mayHaveRemoved: log === undefined || log.startOffset > 0 || log.compactedOffset > 0,
    trimmed: log && (await trimmedSegment(log)),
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
