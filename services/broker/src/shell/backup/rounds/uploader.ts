/**
 * Performs a leader's part in a round of the backup. It uploads committed frames (stored record batches) from the
 * position that the coordinator sends, and returns the new position. It keeps no state that would be missed after a
 * restart.
 *
 * It rejects a target above its high watermark, so it uploads only committed frames, and a deposed leader's upload is
 * harmless. It holds at most one chunk per worker and one tail in memory, and producers never wait for it.
 */

import type { PartitionLog } from '@fleetmq/log';
import { type Clock, DomainError, mapConcurrently, type Offset, type Random } from '@fleetmq/shared';
import { lastChecksumOf, mayBeSameFrame } from '../../../domain/backup/last-frame.ts';
import type { Stamp } from '../../../domain/backup/names.ts';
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
} from '../../../domain/backup/position.ts';
import type { Partitions } from '../../partitions/partitions.ts';
import type { Replica } from '../../partitions/replica.ts';
import type { Archive } from '../../store/archive.ts';
import type { Rewriter } from '../rewriting/rewriter.ts';
import { type Job, UploadBatch, type UploadResult, unchanged } from './upload-batch.ts';

export interface UploaderOptions {
  readonly localId: number;
  readonly partitions: Pick<Partitions, 'find'>;
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: ChunkLimits;
  /** The time budget of one round. No object is started after it, so a large backlog is spread over several rounds. */
  readonly budgetMs: number;
  /**
   * The time budget for uploading bases, which are compacted copies of logs. It is shorter, because a point is complete
   * without them.
   */
  readonly baseBudgetMs: number;
  /** It shares the budget of bases. */
  readonly rewriter: Pick<Rewriter, 'run' | 'isBusy'>;
}

export interface Upload {
  readonly position: Position;
  readonly leaderEpoch: number;
  readonly targetOffset: number;
}

export interface UploadRound extends Stamp {
  /** Whether a log that differs from its backup fails its upload, instead of starting a new series. */
  readonly keepDiverged?: boolean;
}

const workers = 3;

export class Uploader {
  readonly #options: UploaderOptions;
  /**
   * The token of each log's last upload (see `tokenOf`). While the token is unchanged, the log need not be compared
   * with its backup again.
   */
  readonly #verified = new WeakMap<PartitionLog, string>();
  #archived = new WeakMap<Replica, number>();
  readonly #requested = new WeakMap<Replica, number>();

  constructor(options: UploaderOptions) {
    this.#options = options;
  }

  /**
   * Returns the first offset of the replica that retention and compaction must keep, because the backup may still need
   * it.
   */
  archivedOffset(replica: Replica): number {
    return this.#archived.get(replica) ?? 0;
  }

  /**
   * Makes the next round put the records before this offset into a chunk, so that they can be removed from the disk.
   */
  requestChunks(replica: Replica, offset: number): void {
    this.#requested.set(replica, offset);
  }

  /** Makes the replica's next upload check that its log still continues its series. */
  compareAgain({ log }: Replica): void {
    if (log !== undefined) this.#verified.delete(log);
  }

  setArchived(offsets: readonly (PartitionRef & { readonly offset: number })[]): void {
    this.#archived = new WeakMap();
    for (const { topicId, partition, offset } of offsets) {
      const replica = this.#options.partitions.find(topicId, partition);
      if (replica !== undefined) this.#archived.set(replica, offset);
    }
  }

  /** Uploads the partitions, and returns one result for each, in the order of `uploads`. */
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
    // The smallest backlogs are uploaded first, so that one large backlog does not use up the time of all the others.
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
      // The remote log is looked up after the upload, so that it reaches at least to the position's `startOffset`.
      if (remote !== undefined) result.position = { ...result.position, remote };
      // The partition is complete without a new base, so a failure is recorded in a copy of the result and then
      // ignored.
      if (result.problem === '') await batch.attempt({ ...result }, () => this.#rebase(job, batch, hasTime));
      this.#verified.set(log, tokenOf(stamp, leaderEpoch, result.position));
    }
    const round = { archive, stamp, signal, hasTime };
    // The oldest pass gets the time first, so that every pass ends and few listings are in memory.
    jobs.sort((left, right) => left.result.position.rewriteTimeMs - right.result.position.rewriteTimeMs);
    for (const job of jobs.filter(({ result }) => result.problem === ''))
      await batch.attempt({ ...job.result }, () => this.#options.rewriter.run(job, round));
    return results;
  }

  /**
   * Checks that this broker leads the partition, and decides whether its log continues the position's series. If not,
   * as after an unclean election, it starts a new series at the start of the log.
   */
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
      // Each replica compacts independently. If this log was compacted past the uploaded chunks, it may have dropped
      // the tombstone for a record that is already in the backup, and a restore would bring that record back.
      const isMixed =
        log.compactedOffset > position.chunkEndOffset ||
        (replica.config.compacts && position.behindSinceMs === neverComplete);
      result.diverged = !(await endsWith(log, position, leader.highWatermark));
      const lacksRecords = lacksRecordsOf(position, log, { remote: replica.remote, compacts: replica.config.compacts });
      // After an overridden hold, the chunks may have been rewritten by a copy of the cluster, without jobs that are unfinished here.
      const mayBeThinner = stamp.keepDiverged === false && (position.rewrittenRound !== 0 || position.rewriting);
      continues = !isMixed && !lacksRecords && !mayBeThinner && !result.diverged;
    }
    result.diverged ||= position.uncleanEpoch > uncleanEpoch;
    if (result.diverged && stamp.keepDiverged) throw new DomainError('STALE_EPOCH', 'its log differs from its backup');
    // A new leader's log can start before the old leader's. The series keeps its start, because the remote log has
    // those earlier records.
    const startOffset = Math.max(position.startOffset, log.startOffset);
    if (continues) result.position = { ...position, ...(isFirst && noNextBase), startOffset };
    else result.position = { ...emptyPosition(position, this.#newSeries(), log.startOffset), uncleanEpoch };
    const limits = chunkLimitsOf(this.#options.limits, replica.config);
    const isRequested = (this.#requested.get(replica) ?? 0) > result.position.chunkEndOffset;
    // Tails that exceed `retention.bytes` become a chunk at once. A follower's segments end at different offsets, so
    // its retention may be waiting for these records even if the leader's is not.
    const isInExcess = log.config.retentionBytes >= 0 && result.position.tailBytes > log.config.retentionBytes;
    const ageMs = isRequested || isInExcess ? 0 : limits.ageMs;
    return { replica, log, leaderEpoch, result, limits: { ...limits, ageMs }, cleanTimeMs: replica.cleanTimeMs };
  }

  /**
   * Uploads the compacted log as a new base. Compaction is paused meanwhile, so that all chunks of the base are
   * consistent.
   */
  async #rebase(job: Job, batch: UploadBatch, hasTime: () => boolean): Promise<void> {
    const { replica, log, result, limits } = job;
    const { position } = result;
    if (position.nextBaseSeries === 0) {
      const isSettled =
        log.compactedOffset <= position.chunkEndOffset && position.startOffset < position.chunkEndOffset;
      if (!replica.isThinned || !hasTime() || !isSettled || !needsBase(position, log.sizeBytes, limits)) return;
      // A base restarts the rewriting, which would never end in a partition that needs one base after another.
      if (this.#options.rewriter.isBusy(job)) return;
      result.position = withNextBase(position, this.#newSeries(), job.cleanTimeMs);
    }
    this.#archived.delete(replica);
    // The upload of a new base begins in the next round, because compaction may have relied on a commit that this
    // round's point does not include yet.
    if (position.nextBaseSeries === 0) return;
    while (result.position.nextBaseSeries !== 0 && hasTime()) await batch.writeBaseChunk(job);
  }

  #newSeries(): number {
    return 1 + Math.floor(this.#options.random.next() * (2 ** 32 - 1));
  }
}

/**
 * Returns a token that identifies an upload's term, leader epoch and series. If the next upload has a different token,
 * for example after a lost response, the log is compared with its backup again.
 */
function tokenOf({ term }: Stamp, leaderEpoch: number, { series, nextBaseSeries }: Position): string {
  return `${term} ${leaderEpoch} ${series} ${nextBaseSeries}`;
}

function backlogOf({ position, targetOffset }: Upload): number {
  return targetOffset - position.endOffset;
}

/**
 * Returns whether the log has the last frame that was uploaded, judging by its checksum. If that frame has been deleted
 * or compacted, it cannot be compared, and the result is true.
 */
async function endsWith(
  log: PartitionLog,
  { startOffset, endOffset, lastChecksum }: Position,
  highWatermark: number,
): Promise<boolean> {
  if (endOffset > highWatermark) return false;
  if (endOffset <= Math.max(startOffset, log.startOffset, log.compactedOffset)) return true;
  const { bytes } = await log.read({ from: (endOffset - 1) as Offset, upTo: endOffset as Offset, maxBytes: 1 });
  return bytes.length > 0 && mayBeSameFrame(lastChecksumOf(bytes), lastChecksum);
}
