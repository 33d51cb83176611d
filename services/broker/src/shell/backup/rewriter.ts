/**
 * Runs a leader's passes over its partitions' chunks (domain/backup/rewrite.ts), a few steps in each round of the backup.
 * A step that fails is repeated in the next round. A chunk that cannot be rewritten holds up no other, and is reported
 * until a later pass succeeds.
 */
import type { PartitionLog } from '@fleetmq/log';
import { FrameCursor, readBatchHeader } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { erasureOf } from '@fleetmq/record/internal';
import { type Checksum, type Clock, isDomainError, type Timers } from '@fleetmq/shared';
import type { Conditions } from '@fleetmq/shared/internal';
import type { History } from '../../domain/backup/history.ts';
import { formatChunk, parseChunk, type Stamp } from '../../domain/backup/names.ts';
import {
  afterPass,
  currentChunks,
  isPassDue,
  type Offsets,
  overlapping,
  type Removals,
} from '../../domain/backup/rewrite.ts';
import type { Archive } from '../store/archive.ts';
import type { ListedChunk } from '../store/chunk-listing.ts';
import { eachPart } from '../store/runs.ts';
import { unreadable } from './catalog.ts';
import { thinChunk } from './chunk-thinning.ts';
import type { Job } from './upload-batch.ts';

export interface RewriterOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly checksum: Checksum;
  readonly conditions?: Pick<Conditions, 'note'> | undefined;
  readonly periodMs: number;
  readonly isEnabled: () => boolean;
}

export interface RewriteRound {
  readonly archive: Archive;
  readonly stamp: Stamp;
  readonly signal: AbortSignal;
  readonly hasTime: () => boolean;
}

interface Pass {
  /** Identifies the term, the leader and the series. A pass starts again if one of them changes. */
  readonly token: string;
  readonly removals: Removals;
  /** Trimming or compaction has changed the log below this offset. */
  readonly thinnedOffset: number;
  /** The offsets that remain to be searched for erasure markers. */
  readonly unsearched: { fromOffset: number; readonly toOffset: number };
  /** The chunks that remain to be compared with the log. */
  readonly affected: Set<ListedChunk>;
  /** Undefined until they have been listed. */
  chunks: readonly ListedChunk[] | undefined;
  lastRound: number;
  hasFailed: boolean;
}

export class Rewriter {
  readonly #options: RewriterOptions;
  readonly #passes = new WeakMap<PartitionLog, Pass>();
  #history: History | undefined;

  constructor(options: RewriterOptions) {
    this.#options = options;
  }

  /** Begins, continues or ends the partition's pass if one is due, and updates the job's position. */
  async run(job: Job, round: RewriteRound): Promise<void> {
    const { clock, periodMs, isEnabled } = this.#options;
    const { replica, log, leaderEpoch, result } = job;
    const { position } = result;
    if (replica.cleanTimeMs === undefined || !isEnabled() || !isPassDue(position, clock.wallMs(), periodMs)) return;
    const token = `${round.stamp.term} ${leaderEpoch} ${position.series} ${position.baseSeries}`;
    const pass = this.#passes.get(log);
    if (pass?.token !== token || !position.rewriting) this.#begin(job, token, replica.cleanTimeMs);
    else if (isFinished(pass) && pass.lastRound < round.stamp.round) {
      result.position = afterPass(
        position,
        pass.lastRound,
        round.stamp.round,
        pass.hasFailed ? undefined : pass.removals,
      );
      this.#passes.delete(log);
    } else await this.#continue(pass, job, round);
  }

  #begin({ log, result }: Job, token: string, cleanTimeMs: number): void {
    const { clock, checksum } = this.#options;
    const { position } = result;
    const { appliedTo = 0, markersEnd = 0 } = log.erasures ?? {};
    const trimmedOffset = Math.min(position.startOffset, position.chunkEndOffset);
    const compacted = log.segmentAges().filter(({ baseOffset }) => baseOffset < log.compactedOffset);
    const thinning = [trimmedOffset, log.compactedOffset, ...compacted.map(({ size }) => size)];
    const thinningChecksum = checksum.crc32(Buffer.from(thinning.join()));
    const isThinner = thinningChecksum !== position.thinningChecksum;
    const thinnedOffset = isThinner ? Math.max(trimmedOffset, log.compactedOffset) : 0;
    const unsearched = { fromOffset: position.erasedOffset, toOffset: Math.min(appliedTo, markersEnd) };
    const removals = { cleanTimeMs, thinningChecksum, erasedOffset: Math.max(appliedTo, position.erasedOffset) };
    const rewriting = thinnedOffset > 0 || unsearched.fromOffset < unsearched.toOffset;
    const rewriteTimeMs = Math.floor(clock.wallMs());
    result.position = { ...position, rewriting, rewriteTimeMs, ...(!rewriting && removals) };
    const progress = { affected: new Set<ListedChunk>(), chunks: undefined, lastRound: 0, hasFailed: false };
    if (rewriting) this.#passes.set(log, { token, removals, thinnedOffset, unsearched, ...progress });
  }

  async #continue(pass: Pass, job: Job, round: RewriteRound): Promise<void> {
    if (!round.hasTime()) return;
    pass.lastRound = Math.max(pass.lastRound, round.stamp.round);
    if (pass.chunks === undefined) await this.#list(pass, job, round);
    if (pass.chunks === undefined) return;
    await searchMarkers(pass, job, round);
    for (const chunk of pass.affected) {
      if (!round.hasTime()) return;
      // Only its later round distinguishes a copy from its original.
      if (chunk.round >= round.stamp.round) continue;
      const failure = await this.#rewrite(chunk, job, round).catch(unreadable);
      pass.affected.delete(chunk);
      if (!isDomainError(failure)) continue;
      pass.hasFailed = true;
      const { name } = job.replica;
      const message = `the backup keeps removed records of ${name}, because ${failure.message}`;
      this.#options.conditions?.note(
        { code: 'TASK_FAILING', key: `rewriting ${name}`, message },
        this.#options.periodMs,
      );
    }
  }

  /** Does nothing until the term has a point, because only that shows which chunks a deposed coordinator has left behind. */
  async #list(pass: Pass, { result: { position } }: Job, { archive, stamp, signal }: RewriteRound): Promise<void> {
    if (this.#history?.newest?.term !== stamp.term) this.#history = await archive.history(signal);
    const history = this.#history;
    if (history.newest?.term !== stamp.term) return;
    const prefix = `${position.topicId}-${position.partition}-`;
    const listed = await archive.list('chunks', parseChunk, signal, { prefix });
    pass.chunks = currentChunks(
      listed.filter((chunk) => history.includes(chunk)),
      position,
    );
    addAffected(pass, [{ fromOffset: 0, toOffset: pass.thinnedOffset }]);
  }

  async #rewrite(chunk: ListedChunk, job: Job, { archive, stamp, signal }: RewriteRound): Promise<void> {
    const thinned = await thinChunk(chunk, { ...this.#options, codecs: nodeCodecs, job, archive, signal });
    if (thinned === undefined) return;
    const name = { ...chunk, term: stamp.term, round: stamp.round, isRewritten: true } as const;
    const keyFor = (size: number): string => archive.keyOf('chunks', formatChunk({ ...name, size }));
    await archive.writeParts(keyFor, thinned.parts, signal, thinned.recordCount);
  }
}

function isFinished({ chunks, unsearched, affected }: Pass): boolean {
  return chunks !== undefined && unsearched.fromOffset >= unsearched.toOffset && affected.size === 0;
}

function addAffected({ chunks = [], affected }: Pass, ranges: readonly Offsets[]): void {
  for (const chunk of overlapping(chunks, ranges)) affected.add(chunk);
}

async function searchMarkers(pass: Pass, job: Job, { hasTime }: RewriteRound): Promise<void> {
  const { unsearched } = pass;
  unsearched.fromOffset = Math.max(unsearched.fromOffset, job.result.position.startOffset);
  for await (const { frames, endOffset } of eachPart(job, unsearched.fromOffset, unsearched.toOffset)) {
    const erased: Offsets[] = [];
    for (const cursor = new FrameCursor(frames); cursor.next() === 'frame'; ) {
      if (cursor.trailer.recordCount > 0) continue;
      const erasure = erasureOf(readBatchHeader(frames, cursor.batchStart, cursor.end));
      if (erasure !== undefined) erased.push(erasure);
    }
    addAffected(pass, erased);
    unsearched.fromOffset = endOffset;
    if (!hasTime()) return;
  }
}
