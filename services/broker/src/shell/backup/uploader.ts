/**
 * The leader's part in a round of the backup: it uploads committed frames, starting at the position that the
 * coordinator sends, and returns the new position. It keeps no state that matters after a restart.
 *
 * It never uploads a frame at or above the high watermark, so a deposed leader's upload is harmless. It holds at most
 * one chunk per worker and one tail in memory, and no write ever waits for it.
 */

import type { PartitionLog } from '@fleetmq/log';
import { FrameCursor, isGap } from '@fleetmq/record';
import { type Clock, DomainError, type Offset, type Random } from '@fleetmq/shared';
import { mapConcurrently } from '@fleetmq/shared/internal';
import type { Stamp } from '../../domain/backup/names.ts';
import {
  type ChunkLimits,
  chunkLimitsOf,
  emptyPosition,
  lacksRecordsOf,
  needsBase,
  neverComplete,
  noNextBase,
  type PartitionRef,
  type Position,
  withNextBase,
} from '../../domain/backup/position.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Archive } from '../store/archive.ts';
import { type Job, UploadBatch, type UploadResult, unchanged } from './upload-batch.ts';

export interface UploaderOptions {
  readonly localId: number;
  readonly partitions: Pick<Partitions, 'find'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: ChunkLimits;
  /** No new object is started after this long, so that a large backlog is uploaded over several rounds. */
  readonly budgetMs: number;
  /** The same for bases, which the round's restore point need not wait for. */
  readonly baseBudgetMs: number;
}

export interface Upload {
  readonly position: Position;
  readonly leaderEpoch: number;
  readonly targetOffset: number;
}

export interface UploadRound extends Stamp {
  /** See `UploadPartitionsRequest.keep_diverged`. */
  readonly keepDiverged?: boolean;
}

const workers = 3;

export class Uploader {
  readonly #options: UploaderOptions;
  /** Identifies the uploads that each log is known to continue. */
  readonly #verified = new WeakMap<PartitionLog, string>();
  #archived = new WeakMap<Replica, number>();
  readonly #requested = new WeakMap<Replica, number>();

  constructor(options: UploaderOptions) {
    this.#options = options;
  }

  /** Retention and compaction must leave the replica's records from this offset on. */
  archivedOffset(replica: Replica): number {
    return this.#archived.get(replica) ?? 0;
  }

  /** Has the records before the offset put into chunks without further delay, so that they can leave the disk. */
  requestChunks(replica: Replica, offset: number): void {
    this.#requested.set(replica, offset);
  }

  setArchived(offsets: readonly (PartitionRef & { readonly offset: number })[]): void {
    this.#archived = new WeakMap();
    for (const { topicId, partition, offset } of offsets) {
      const replica = this.#options.partitions.find(topicId, partition);
      if (replica !== undefined) this.#archived.set(replica, offset);
    }
  }

  /** Returns one result per upload. */
  async upload(
    archive: Archive,
    stamp: UploadRound,
    uploads: readonly Upload[],
    signal: AbortSignal,
  ): Promise<UploadResult[]> {
    const { clock, budgetMs, baseBudgetMs, localId, limits } = this.#options;
    let deadlineMs = clock.monotonicMs() + budgetMs;
    const batch = new UploadBatch({ archive, stamp, localId, clock, signal, objectBytes: limits.bytes });
    const hasTime = (): boolean => clock.monotonicMs() < deadlineMs;
    const results = uploads.map(({ position }) => unchanged(position));
    const jobs: Job[] = [];
    // Small backlogs go first, so that a large one does not delay them.
    const queue = [...uploads.entries()].sort(([, a], [, b]) => backlogOf(a) - backlogOf(b));
    await mapConcurrently(queue, workers, async ([index, upload]) => {
      const result = results[index] as UploadResult;
      await batch.attempt(result, async () => {
        const job = await this.#resume(upload, result, stamp);
        jobs.push(job);
        await batch.catchUp(job, upload.targetOffset, hasTime);
      });
    });
    await batch.flushTail();
    deadlineMs = Math.min(deadlineMs, clock.monotonicMs() + baseBudgetMs);
    for (const job of jobs) {
      const {
        replica: { remote },
        log,
        leaderEpoch,
        result,
      } = job;
      // This is read last, so that it reaches the local start that the position has.
      if (remote !== undefined) result.position = { ...result.position, remote };
      // A failure only delays the base, and the partition is complete without it.
      if (result.problem === '') await batch.attempt({ ...result }, () => this.#rebase(job, batch, hasTime));
      this.#verified.set(log, tokenOf(stamp, leaderEpoch, result.position));
    }
    return results;
  }

  /** Checks that this broker leads the partition, and starts a new series unless the log continues the old one. */
  async #resume(
    { position, leaderEpoch, targetOffset }: Upload,
    result: UploadResult,
    stamp: UploadRound,
  ): Promise<Job> {
    const replica = this.#options.partitions.find(position.topicId, position.partition);
    const leader = replica?.state.leader;
    if (replica === undefined || leader?.leaderEpoch !== leaderEpoch || leader.highWatermark < targetOffset) {
      throw new DomainError('NOT_LEADER', 'its leader has changed');
    }
    const log = replica.openLog();
    const uncleanEpoch = replica.uncleanElection?.leaderEpoch ?? 0;
    const isFirst = this.#verified.get(log) !== tokenOf(stamp, leaderEpoch, position);
    let continues =
      position.series !== 0 && position.uncleanEpoch === uncleanEpoch && log.startOffset <= position.endOffset;
    if (continues && isFirst) {
      // Each replica compacts on its own, so the rest of this log may lack a tombstone that the uploaded part needs.
      const isMixed =
        log.compactedOffset > position.chunkEndOffset ||
        (replica.config.compacts && position.behindSinceMs === neverComplete);
      result.diverged = !(await endsWith(log, position, leader.highWatermark));
      const lacksRecords = lacksRecordsOf(position, log, { remote: replica.remote, compacts: replica.config.compacts });
      continues = !isMixed && !lacksRecords && !result.diverged;
    }
    result.diverged ||= position.uncleanEpoch > uncleanEpoch;
    if (result.diverged && stamp.keepDiverged) throw new DomainError('STALE_EPOCH', 'its log differs from its backup');
    // A new leader's log may start earlier than the old one's, with records that the remote log has too.
    const startOffset = Math.max(position.startOffset, log.startOffset);
    if (continues) result.position = { ...position, ...(isFirst && noNextBase), startOffset };
    else result.position = { ...emptyPosition(position, this.#newSeries(), log.startOffset), uncleanEpoch };
    const limits = chunkLimitsOf(this.#options.limits, replica.config);
    const isRequested = (this.#requested.get(replica) ?? 0) > result.position.chunkEndOffset;
    // A follower's segments end at other offsets, so it may wait for these tails although the leader does not.
    const isInExcess = log.config.retentionBytes >= 0 && result.position.tailBytes > log.config.retentionBytes;
    return { replica, log, leaderEpoch, result, limits: isRequested || isInExcess ? { ...limits, ageMs: 0 } : limits };
  }

  /** Uploads the compacted log as a new base. Compaction pauses meanwhile, so that all its chunks fit together. */
  async #rebase(job: Job, batch: UploadBatch, hasTime: () => boolean): Promise<void> {
    const { replica, log, result, limits } = job;
    const { position } = result;
    if (position.nextBaseSeries === 0) {
      const isSettled =
        log.compactedOffset <= position.chunkEndOffset && position.startOffset < position.chunkEndOffset;
      if (!replica.isThinned || !hasTime() || !isSettled || !needsBase(position, log.sizeBytes, limits)) return;
      result.position = withNextBase(position, this.#newSeries());
    }
    this.#archived.delete(replica);
    // Compaction may have relied on a commit that this round's point lacks, so the upload starts in the next round.
    if (position.nextBaseSeries === 0) return;
    while (result.position.nextBaseSeries !== 0 && hasTime()) await batch.writeBaseChunk(job);
  }

  #newSeries(): number {
    return 1 + Math.floor(this.#options.random.next() * (2 ** 32 - 1));
  }
}

/** A log is compared with its position again whenever one of these has changed, as after a lost response. */
function tokenOf({ term }: Stamp, leaderEpoch: number, { series, nextBaseSeries }: Position): string {
  return `${term} ${leaderEpoch} ${series} ${nextBaseSeries}`;
}

function backlogOf({ position, targetOffset }: Upload): number {
  return targetOffset - position.endOffset;
}

/** Whether the last frame that was uploaded is in the log. A frame that was deleted or compacted cannot be compared. */
async function endsWith(
  log: PartitionLog,
  { startOffset, endOffset, lastChecksum }: Position,
  highWatermark: number,
): Promise<boolean> {
  if (endOffset > highWatermark) return false;
  if (endOffset <= Math.max(startOffset, log.startOffset, log.compactedOffset)) return true;
  const { bytes } = await log.read({ from: (endOffset - 1) as Offset, upTo: endOffset as Offset, maxBytes: 1 });
  const cursor = new FrameCursor(bytes);
  // A read clips a gap, which changes its checksum.
  return cursor.next() === 'frame' && (isGap(cursor) || cursor.trailer.batchChecksum === lastChecksum);
}
