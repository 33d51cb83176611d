/**
 * Runs a leader's passes over its partitions' chunks (domain/backup/rewrite.ts), a few steps in each round of the backup.
 * A step that fails is repeated in the next round. Corruption, in a chunk or in the log, holds up no other chunk, and is
 * reported until a later pass succeeds.
 */
import type { PartitionLog } from '@fleetmq/log';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { Conditions } from '@fleetmq/shared';
import { type Checksum, type Clock, type DomainError, isDomainError, type Timers } from '@fleetmq/shared';
import type { History } from '../../../domain/backup/history.ts';
import { formatChunk, parseChunk, type Stamp } from '../../../domain/backup/names.ts';
import { isPassDue, type LogRemovals, RewritePass } from '../../../domain/backup/rewrite.ts';
import type { Archive } from '../../store/archive.ts';
import type { ListedChunk } from '../../store/chunk-listing.ts';
import { unreadable } from '../catalog.ts';
import type { Job } from '../rounds/upload-batch.ts';
import { thinChunk } from './chunk-thinning.ts';
import { surveyLog } from './log-survey.ts';

export interface RewriterOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly checksum: Checksum;
  readonly conditions?: Pick<Conditions, 'note'> | undefined;
  readonly periodMs: (replica: Job['replica']) => number;
}

export interface RewriteRound {
  readonly archive: Archive;
  readonly stamp: Stamp;
  readonly signal: AbortSignal;
  readonly hasTime: () => boolean;
}

type Pass = RewritePass<ListedChunk>;

export class Rewriter {
  readonly #options: RewriterOptions;
  /** The token identifies the term, the leader and the series. A pass starts again if one of them changes. */
  readonly #passes = new WeakMap<PartitionLog, { readonly token: string; readonly pass: Pass }>();
  #latest: Stamp = { term: 0, round: 0 };
  /** The store's history, and the round in which it was listed. */
  #listed: { readonly history: History; readonly stamp: Stamp } | undefined;

  constructor(options: RewriterOptions) {
    this.#options = options;
  }

  /** Whether the partition has an unfinished pass that this broker can continue. */
  isBusy(job: Job): boolean {
    return job.result.position.rewriting && this.#appliesTo(job);
  }

  /** Begins, continues or ends the partition's pass if one is due, and updates the job's position. */
  async run(job: Job, round: RewriteRound): Promise<void> {
    const { clock, periodMs } = this.#options;
    const { stamp } = round;
    // A copy that was named after a delayed request's round would take effect in points that still need the original.
    if (stamp.term === this.#latest.term && stamp.round < this.#latest.round) return;
    this.#latest = { term: stamp.term, round: stamp.round };
    const { log, leaderEpoch, result } = job;
    const { position } = result;
    if (!this.#appliesTo(job) || !isPassDue(position, clock.wallMs(), periodMs(job.replica))) return;
    const token = `${stamp.term} ${leaderEpoch} ${position.series} ${position.baseSeries}`;
    const known = this.#passes.get(log);
    const pass = known?.token === token && position.rewriting ? known.pass : this.#begin(job, token);
    if (pass === known?.pass) await this.#continue(pass, job, round);
    result.position = pass.positionAt(result.position, stamp.round);
  }

  /** The log of a tiered partition also lacks the records that it has offloaded. */
  #appliesTo({ cleanTimeMs, replica }: Job): boolean {
    return cleanTimeMs !== undefined && replica.remote === undefined;
  }

  #begin(job: Job, token: string): Pass {
    const { clock, checksum } = this.#options;
    const { log, result } = job;
    const pass: Pass = new RewritePass(result.position, removalsOf(job), checksum);
    this.#passes.set(log, { token, pass });
    result.position = { ...result.position, rewriteTimeMs: Math.floor(clock.wallMs()) };
    return pass;
  }

  async #continue(pass: Pass, job: Job, round: RewriteRound): Promise<void> {
    if (pass.needsListing && round.hasTime()) await this.#list(pass, job, round);
    while (round.hasTime()) {
      const chunk = pass.next(job.result.position);
      // Only its later round distinguishes a copy from the chunk that it replaces.
      if (chunk === undefined || chunk.round >= round.stamp.round) return;
      const failure = await this.#rewrite(pass, chunk, job, round).catch(corruption);
      pass.onCompared(chunk, failure === undefined);
      if (failure !== undefined) this.#report(job, failure);
    }
  }

  /** Does nothing until the term has a point, because only that shows which chunks a deposed coordinator has left behind. */
  async #list(pass: Pass, { result: { position } }: Job, { archive, stamp, signal }: RewriteRound): Promise<void> {
    if (this.#listed?.history.newest?.term !== stamp.term && this.#listed?.stamp !== stamp)
      this.#listed = { history: await archive.history(signal), stamp };
    const history = this.#listed?.history;
    if (history?.newest?.term !== stamp.term) return;
    const prefix = `${position.topicId}-${position.partition}-`;
    const listed = await archive.list('chunks', parseChunk, signal, { prefix });
    const included = listed.filter((chunk) => history.includes(chunk));
    pass.onListed(included, position);
  }

  async #rewrite(
    pass: Pass,
    chunk: ListedChunk,
    job: Job,
    { archive, stamp, signal }: RewriteRound,
  ): Promise<undefined> {
    const { checksum, timers } = this.#options;
    const means = { checksum, timers, codecs: nodeCodecs };
    const survey = await surveyLog(job, chunk, means);
    pass.onMarkers(survey.erased);
    const { compacts, isQueue } = job.replica.config;
    const keepsTombstones = compacts || (!isQueue && job.log.compactedOffset > 0);
    const parts = await thinChunk(chunk, { ...means, ...survey, keepsTombstones, archive, signal });
    if (parts === undefined) return;
    const name = { ...chunk, term: stamp.term, round: stamp.round, fingerprint: survey.fingerprint };
    await archive.writeParts((size) => archive.keyOf('chunks', formatChunk({ ...name, size })), parts, signal);
    pass.onCopied(stamp.round);
  }

  #report({ replica }: Job, failure: DomainError): void {
    const { name } = replica;
    const { conditions, periodMs } = this.#options;
    const message = `the backup may keep removed records of ${name}, because ${failure.message}`;
    conditions?.note({ code: 'TASK_FAILING', key: `rewriting ${name}`, message }, periodMs(replica));
  }
}

function removalsOf({ log, cleanTimeMs = 0 }: Job): LogRemovals {
  const { compactedOffset } = log;
  const { appliedTo: erasedOffset = 0, markersEnd = 0, incomplete } = log.erasures ?? {};
  const compacted = log.segmentAges().filter(({ baseOffset }) => baseOffset < compactedOffset);
  return {
    cleanTimeMs,
    erasedOffset,
    retryOffset: incomplete?.offset,
    markersEnd,
    compactedOffset,
    compactedSizes: compacted.map(({ size }) => size),
  };
}

/** Returns an error that the next round would only get again, and throws any other. */
function corruption(error: unknown): DomainError {
  return isDomainError(error) && error.code === 'CORRUPT_LOG' ? error : unreadable(error);
}
