/**
 * Makes the calls that the backup coordinator sends to all brokers in service during a round. A broker that fails does
 * not keep the other brokers from uploading their partitions.
 */
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import type { MetadataSnapshotImage } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { apiVersion, type BrokerId, isDomainError, pause, type Timers } from '@fleetmq/shared';
import { keyOf } from '../../../domain/backup/position.ts';
import type { Reading, Task, Watermark } from '../../../domain/backup/round.ts';
import { toPlain } from '../../../wire/backup/numbers.ts';
import { positionFromProto, positionToProto } from '../../../wire/backup/positions.ts';
import type { BrokerCalls } from '../../cluster/broker-calls.ts';
import { ignoreDomainError } from '../../store/best-effort.ts';
import type { Term } from './term.ts';
import { type UploadResult, unchanged } from './upload-batch.ts';

export interface RoundCallOptions {
  readonly localId: number;
  readonly watch: MetadataWatch;
  readonly brokers: Pick<BrokerCalls, 'call'>;
  readonly timers: Timers;
  readonly intervalMs: number;
  /** This signal aborts when the backup stops. */
  readonly signal: AbortSignal;
}

interface Round {
  readonly term: Term;
  readonly snapshot: MetadataSnapshotImage;
  readonly tasks: readonly Task[];
  /** Whether a log that differs from its backup fails its upload, instead of starting a new series. */
  readonly keepDiverged: boolean;
}

const readTimeoutMs = 2_000;
/** The timeout of an upload call, on top of `backup.interval-ms`. It lets a slow store accept the last objects. */
const uploadTimeoutMs = 300_000;

/**
 * Reads the high watermarks from all brokers in service, and leaves out any broker that does not respond. If one of
 * them has newer metadata, it waits briefly for this broker's metadata to catch up.
 */
export async function readWatermarks({ watch, brokers, timers, signal }: RoundCallOptions): Promise<Reading> {
  const versions = new Map<number, number>();
  const watermarks = new Map<string, Watermark>();
  const read = async (brokerId: BrokerId): Promise<void> => {
    const response = await brokers.call(
      brokerId,
      BackupPeerService.method.readWatermarks,
      { version: apiVersion },
      readTimeoutMs,
    );
    versions.set(brokerId, Number(response.metadataVersion));
    for (const watermark of response.watermarks.map(toPlain)) {
      const key = keyOf(watermark);
      if (watermark.leaderEpoch > (watermarks.get(key)?.leaderEpoch ?? 0)) watermarks.set(key, watermark);
    }
  };
  const inService = watch.image.brokers().filter(({ state }) => state !== 'fenced');
  await Promise.all(inService.map(({ brokerId }) => read(brokerId).catch(ignoreDomainError)));
  const newest = Math.max(0, ...versions.values());
  if (watch.version < newest) {
    await pause(timers, readTimeoutMs, signal, (wake) => watch.onChange(() => watch.version >= newest && wake()));
  }
  return { versions, watermarks };
}

export async function uploadAll(
  { term, snapshot, tasks, keepDiverged }: Round,
  { brokers, localId, intervalMs }: RoundCallOptions,
): Promise<Map<Task, UploadResult>> {
  const head = {
    version: apiVersion,
    brokerId: localId,
    term: BigInt(term.term),
    round: BigInt(term.nextRound()),
    backupTimeMs: BigInt(term.completeMs),
    pointRound: BigInt(term.point?.round ?? 0),
    keepDiverged,
  };
  const byLeader = Map.groupBy(
    tasks.filter(({ targetOffset }) => targetOffset !== undefined),
    ({ leaderId }) => leaderId,
  );
  const archived = archivedOffsets(term, snapshot);
  const results = new Map<Task, UploadResult>();
  const upload = async (brokerId: BrokerId): Promise<void> => {
    const own = byLeader.get(brokerId) ?? [];
    const uploads = own.map(({ position, leaderEpoch, targetOffset = 0 }) => {
      return {
        position: positionToProto(position),
        leaderEpoch,
        targetOffset: BigInt(targetOffset),
      };
    });
    try {
      const request = { ...head, uploads, archived: archived.get(brokerId) ?? [] };
      const response = await brokers.call(
        brokerId,
        BackupPeerService.method.uploadPartitions,
        request,
        intervalMs + uploadTimeoutMs,
      );
      for (const [index, task] of own.entries()) {
        const result = response.results[index];
        results.set(
          task,
          result?.position
            ? { ...result, position: positionFromProto(result.position) }
            : unchanged(task.position, 'it got no result'),
        );
      }
    } catch (error) {
      if (!isDomainError(error)) throw error;
      const problem = `broker ${brokerId}: ${error.message}`;
      for (const task of own) results.set(task, unchanged(task.position, problem));
    }
  };
  await Promise.all(snapshot.brokers.filter(({ state }) => state !== 'fenced').map(({ brokerId }) => upload(brokerId)));
  return results;
}

/**
 * Returns, by broker ID, the offset up to which each replica may delete and compact records. That is the end of the
 * chunks in the newest point, so replicas only remove what a point in the store covers. A partition is left out while
 * its new series is in no point yet, or while a base is being uploaded. Its replicas then remove nothing.
 */
function archivedOffsets({ point, positions }: Term, { partitions }: MetadataSnapshotImage) {
  const byBroker = new Map<number, { topicId: string; partition: number; offset: bigint }[]>();
  for (const { topicId, partition, replicas } of partitions) {
    const key = keyOf({ topicId, partition });
    const [published, current] = [point?.positions.get(key), positions.get(key)];
    if (published === undefined || current?.series !== published.series || current.nextBaseSeries !== 0) continue;
    const archived = { topicId, partition, offset: BigInt(published.chunkEndOffset) };
    for (const brokerId of replicas) {
      byBroker.getOrInsert(brokerId, []).push(archived);
    }
  }
  return byBroker;
}
