/**
 * Reads partitions for consumers. A pass reads what is available, one partition at a time, up to the size limit of the
 * response. A fetch that wants more waits until a watermark advances, its time is up or the server drains. Nothing at
 * or above the high watermark is read (P8), nor, for READ_COMMITTED, anything at or above the last stable offset (P17).
 *
 * Responses count against one memory budget for the whole broker until they are sent, so stalled readers cannot exhaust
 * its memory. A read that does not fit is refused before it starts.
 */

import type { EndedTransaction, ReadAnswer, ReadRequest } from '@fleetmq/log';
import type { ListenerName } from '@fleetmq/metadata';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { Rights } from '@fleetmq/security';
import { isScoped } from '@fleetmq/security';
import {
  assertSameTopic,
  type Checksum,
  type Claim,
  type Clock,
  DomainError,
  isDomainError,
  LimitExceeded,
  type LimitLog,
  type MessageBudget,
  type Offset,
  Semaphore,
  type Timers,
  type TopicPartitionName,
  whenAborted,
} from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import { hideAborted } from '../../domain/committed.ts';
import {
  assertReaderEpoch,
  assertServable,
  BehindEnd,
  clampOffset,
  clientFetchBounds,
  readableFrom,
} from '../../domain/fetch.ts';
import type { Position } from '../../wire/fetch.ts';
import {
  type FetchPartitionParams,
  type PartitionAnswer,
  partitionOverhead,
  releaseAnswers,
} from '../../wire/fetch.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { type RemoteReader, stillLoading } from '../tiering/remote-reader.ts';
import { EndCheck, type EndCheckOptions } from './end-check.ts';
import { mayHaveErased, pendingErasures, withoutErased } from './erased-records.ts';
import type { BatchInflater } from './inflater.ts';
import { endOfFrames, needsInflation } from './stored-codecs.ts';
import { extentOf, type LogRead, mayFindLarge, offsetForTime, readRecent, readWhole } from './whole-log.ts';

export interface FetcherOptions extends EndCheckOptions {
  readonly partitions: Partitions;
  readonly remoteReader: RemoteReader;
  readonly memory: MessageBudget;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly inflater: Pick<BatchInflater, 'inflate'>;
  /** The maximum number of parked readers per partition. */
  readonly readersPerPartitionMax: number;
  /** The number of those from which scoped tokens are refused. */
  readonly scopedReadersMax: number;
  /**
   * The maximum number of concurrent passes. The memory limit can be exceeded by this many responses, plus those that
   * are being decompressed. Default 16.
   */
  readonly passesMax: number;
  /** Throws NOT_AVAILABLE before this broker has caught up with the metadata. */
  readonly assertServing: () => void;
  readonly limitLog: LimitLog;
  readonly onInflated: (bytes: number) => void;
}

/** The settings that all partitions of one read share. */
export interface ReadContext {
  readonly listener: ListenerName;
  readonly acceptedCodecs: ReadonlySet<number>;
  /** Whether only complete, committed transactions are read (READ_COMMITTED). */
  readonly isCommittedOnly: boolean;
  /** The reader's connection, so that a reader that leaves responses unread cannot crowd out others (MessageBudget). */
  readonly holder: object;
  /** Checked on every pass, so that a read that is waiting gets nothing after its ACL is removed. */
  readonly rights: Rights;
  /**
   * For subscriptions, whose responses omit partitions with nothing new. A pass then ends once the response is full,
   * and has no results for the remaining partitions. Default false.
   */
  readonly endsWhenFull?: boolean;
  /** Ends the wait for a turn to read large batches. Reads that callers have abandoned would otherwise delay their retries. */
  readonly signal?: AbortSignal;
}

/** The result of a pass. Its bytes count against the memory budget until the caller releases them. */
export interface ReadPass {
  readonly answers: PartitionAnswer[];
  readonly bytes: number;
  readonly claim: Claim;
}

/** The size of a pass that did not fit into the available memory. A retry reads nothing until that much is free. */
export interface Refusal {
  bytes: number;
}

const nothing: Uint8Array = new Uint8Array(0);
const noneAborted: readonly EndedTransaction[] = [];
/** A reader that waits for many bytes is not woken more often than this. */
const gatherMs = 5;
/**
 * A client's fetch without records waits at least this long for the store, because an empty response looks like the end.
 * A gateway does that itself, since it may have records from other leaders.
 */
const storeWaitMs = 2_000;

export class Fetcher {
  readonly #options: FetcherOptions;
  readonly #passes: Semaphore;
  /** The size of a batch is unknown until it has been read, so few reads at a time may find a large one. */
  readonly #largeReads = new Semaphore(scaleToMemory(8, 1));

  constructor(options: FetcherOptions) {
    this.#options = options;
    this.#passes = new Semaphore(options.passesMax);
  }

  /**
   * Runs one pass and returns a result for each requested partition, in order. Only the first batch may exceed
   * `maxBytes`, or one that grows when it is decompressed, if a client still accepts the response.
   * Rejects with LIMIT_EXCEEDED while other responses fill the memory or too many reads wait for
   * decompression. A caller that retries passes the same `refusal`.
   */
  async readAll(
    asks: Iterable<FetchPartitionParams>,
    maxBytes: number,
    context: ReadContext,
    refusal: Refusal = { bytes: 0 },
  ): Promise<ReadPass> {
    const turn = this.#passes.acquire(context.holder);
    if (turn !== undefined) await turn;
    const claim = this.#options.memory.claim(context.holder);
    let pass: ReadPass;
    try {
      pass = await this.#pass(asks, this.#reserve(claim, maxBytes, context, refusal), claim, context, refusal);
    } catch (error) {
      claim.release();
      throw error;
    } finally {
      this.#passes.release();
    }
    // This check runs outside the semaphore, because the controllers may be slow to respond.
    return pass.answers.some(({ error }) => error instanceof BehindEnd) ? this.#withEndsChecked(pass) : pass;
  }

  /**
   * Returns how much a pass may read. It reserves its memory before reading, or all concurrent passes would count on the same free
   * capacity.
   */
  #reserve(claim: Claim, maxBytes: number, { listener, holder, rights }: ReadContext, refusal: Refusal): number {
    const { memory, limitLog } = this.#options;
    if (isScoped(rights) && !memory.freeHalf()) {
      limitLog.warn('reads with scoped tokens are held back, because half of limits.answer-bytes is in use');
      throw responseBufferFull(memory);
    }
    // A gateway reads its responses promptly and applies its own limits to its clients.
    const bytesMax = Math.min(maxBytes, listener === 'internal' ? memory.allowanceMax : memory.allowanceOf(holder));
    if (!claim.reserve(Math.max(bytesMax, refusal.bytes))) throw responseBufferFull(memory);
    return bytesMax;
  }

  /** Creates a check that the partitions of one call share. */
  newEndCheck(): EndCheck {
    return new EndCheck(this.#options);
  }

  async #withEndsChecked(pass: ReadPass): Promise<ReadPass> {
    const check = this.newEndCheck();
    const answers = pass.answers.map(async (answer) => {
      const { target, error } = answer;
      return error instanceof BehindEnd
        ? { ...answer, error: (await check.doubt(target, error.leaderEpoch)) ?? error }
        : answer;
    });
    return { ...pass, answers: await Promise.all(answers) };
  }

  async #pass(
    asks: Iterable<FetchPartitionParams>,
    bytesMax: number,
    claim: Claim,
    context: ReadContext,
    refusal: Refusal,
  ): Promise<ReadPass> {
    const { partitions } = this.#options;
    const answers: PartitionAnswer[] = [];
    const grownBytesMax = Math.max(bytesMax, clientFetchBounds.bytesMax);
    let left = bytesMax;
    let bytes = 0;
    for (const ask of asks) {
      // The response's first batch is returned whatever its size, or the reader could never get past it.
      const mustFit = bytes > 0;
      const wanted = ask.maxBytes === 0 ? left : Math.min(left, ask.maxBytes);
      const reading = this.read(ask, mustFit ? wanted : Math.max(1, wanted), context, mustFit);
      // Otherwise, the reservations of the reads that wait for their turn would leave no memory for the one that has it.
      if (reading instanceof Promise && mayFindLarge(partitions.byName(ask.target.topic, ask.target.partition)))
        claim.reserve(Math.min(bytes, claim.bytes));
      let answer = reading instanceof Promise ? await reading : reading;
      // A batch that fitted as stored may have grown. The response is then full, so no more is decompressed in vain.
      if (mustFit && answer.batches.length > 0 && bytes + answer.batches.length > grownBytesMax) {
        answer = withoutBatches(answer, ask);
        left = 0;
      }
      const isSent = context.endsWhenFull !== true || isNews(answer);
      if (isSent) left = Math.max(0, left - answer.batches.length - partitionOverhead(ask.target));
      bytes += answer.batches.length;
      answers.push(answer);
      const isFull = left === 0 || (bytes > 0 && hasMore(answer, context.isCommittedOnly));
      if (isFull && context.endsWhenFull === true) break;
    }
    if (!claim.reserve(bytes)) {
      refusal.bytes = bytes;
      releaseAnswers(answers);
      throw responseBufferFull(this.#options.memory);
    }
    return { answers, bytes, claim };
  }

  /**
   * Reads one partition and reports errors in the result. With `maxBytes` 0, it returns only the watermarks. A first
   * batch that is larger than `maxBytes` is returned whole, unless `mustFit` leaves it for the next response.
   */
  read(
    ask: FetchPartitionParams,
    maxBytes: number,
    context: ReadContext,
    mustFit: boolean,
  ): PartitionAnswer | Promise<PartitionAnswer> {
    try {
      context.rights.require('READ', 'topic', ask.target.topic, ask.target.partition);
      this.#options.assertServing();
      const replica = this.#options.partitions.leading(ask.target.topic, ask.target.partition, context.listener);
      assertSameTopic(ask.target.topic, ask.topicId, replica.topicId);
      const answer = this.#readReplica(replica, ask, maxBytes, context, mustFit);
      return answer instanceof Promise ? answer.catch((error) => answerToFailure(ask, error)) : answer;
    } catch (error) {
      return answerToFailure(ask, error);
    }
  }

  /**
   * Resolves a position to an offset. It never throws OFFSET_OUT_OF_RANGE, and clamps the offset to the log's range
   * instead. An offset past the end is lowered only if `check` confirms the leadership.
   */
  async locate(
    target: TopicPartitionName,
    position: Position,
    { listener, isCommittedOnly }: Pick<ReadContext, 'listener' | 'isCommittedOnly'>,
    check: EndCheck = this.newEndCheck(),
  ): Promise<Located> {
    this.#options.assertServing();
    const replica = this.#options.partitions.leading(target.topic, target.partition, listener);
    const { leader } = replica.state;
    if (leader === undefined)
      throw new DomainError('NOT_AVAILABLE', `a leader change is in progress for ${replica.name}`);
    assertServable(leader);
    const log = replica.openLog();
    const { highWatermark, leaderEpoch } = leader;
    const readEnd = isCommittedOnly ? log.lastStableOffset(highWatermark) : highWatermark;
    const at = (offset: number, timestampMs?: number): Located => ({
      offset: clampOffset(offset, replica.startOffset, highWatermark),
      timestampMs,
      leaderEpoch,
    });
    switch (position.kind) {
      case 'earliest':
        return at(replica.startOffset);
      case 'latest':
        return at(readEnd);
      case 'offset': {
        const doubt = position.offset > highWatermark ? await check.doubt(target, leaderEpoch) : undefined;
        if (doubt !== undefined) throw doubt;
        return at(position.offset);
      }
      case 'time': {
        const found = await offsetForTime(this.#options.remoteReader, replica, position.timestampMs, readEnd as Offset);
        return found === undefined ? at(readEnd) : at(found.offset, found.timestampMs);
      }
    }
  }

  /** Resolves when one of the partitions changes for its readers, at `untilMs`, or when a signal fires. */
  waitForNews(
    targets: readonly Pick<PartitionAnswer, 'target' | 'loading'>[],
    untilMs: number,
    signals: readonly AbortSignal[],
  ): Promise<void> {
    const { clock, timers, partitions } = this.#options;
    return new Promise((resolve, reject) => {
      const stops: (() => void)[] = [];
      let isOver = false;
      const wake = (): void => {
        if (isOver) return;
        isOver = true;
        for (const stop of stops) stop();
        resolve();
      };
      try {
        for (const { target, loading } of targets) {
          void loading?.then(wake);
          const replica = partitions.byName(target.topic, target.partition);
          if (replica !== undefined) stops.push(this.#park(replica, wake));
        }
      } catch (error) {
        for (const stop of stops) stop();
        reject(error);
        return;
      }
      const timer = timers.after(Math.max(0, untilMs - clock.monotonicMs()), wake);
      stops.push(() => timer.cancel());
      for (const signal of signals) {
        if (signal.aborted) return wake();
        stops.push(whenAborted(signal, wake));
      }
    });
  }

  /** Repeats passes until one has enough bytes or the wait is over. */
  async fetch(
    asks: readonly FetchPartitionParams[],
    want: { readonly maxBytes: number; readonly minBytes: number; readonly maxWaitMs: number },
    context: ReadContext,
    signals: readonly AbortSignal[],
  ): Promise<ReadPass> {
    const { clock } = this.#options;
    const startedAtMs = clock.monotonicMs();
    for (;;) {
      const pass = await this.readAll(asks, want.maxBytes, context);
      const isLoading =
        context.listener !== 'internal' &&
        pass.bytes === 0 &&
        pass.answers.some(({ loading }) => loading !== undefined);
      const deadlineMs = startedAtMs + Math.max(want.maxWaitMs, isLoading ? storeWaitMs : 0);
      const isLate = clock.monotonicMs() >= deadlineMs || signals.some(({ aborted }) => aborted);
      if (isLate && isLoading) return { ...pass, answers: pass.answers.map(failedIfLoading) };
      if (isLate || isEnough(pass, want.minBytes, context)) return pass;
      pass.claim.release();
      releaseAnswers(pass.answers);
      // Do not miss a change that happened since the read.
      if (!this.hasNews(pass.answers)) await this.waitForNews(pass.answers, deadlineMs, signals);
      if (want.minBytes > 1) await this.#gather(Math.min(deadlineMs, clock.monotonicMs() + gatherMs));
    }
  }

  /** Whether any partition has changed since these results were read. */
  hasNews(answers: readonly PartitionAnswer[]): boolean {
    return answers.some((answer) => {
      const { target, error } = answer;
      return error === undefined && hasChanged(this.#options.partitions.byName(target.topic, target.partition), answer);
    });
  }

  /**
   * Calls `wake` once, at the partition's next change, and returns the function that cancels this. Returns undefined
   * instead if the partition has changed since `answer` was read. Throws LIMIT_EXCEEDED.
   */
  park(answer: PartitionAnswer, wake: () => void): (() => void) | undefined {
    if (answer.loading !== undefined) return whenLoaded(answer.loading, wake);
    const replica = this.#options.partitions.byName(answer.target.topic, answer.target.partition);
    return replica === undefined || hasChanged(replica, answer) ? undefined : this.#park(replica, wake);
  }

  #gather(untilMs: number): Promise<void> {
    const { clock, timers } = this.#options;
    return new Promise((resolve) => {
      timers.after(Math.max(0, untilMs - clock.monotonicMs()), resolve);
    });
  }

  #park(replica: Replica, wake: () => void): () => void {
    this.#requireParking(replica, this.#options.readersPerPartitionMax);
    return replica.onReadable(wake);
  }

  #requireParking({ readerCount, name, topic }: Replica, max: number): void {
    if (readerCount < max) return;
    const text = 'too many fetches are waiting on the partition (see limits.parked-readers)';
    throw this.#options.limitLog.refusal(
      text,
      { retryAfterMs: 1_000, setting: 'limits.parked-readers', isFull: true, subject: `topic ${topic}` },
      { partition: name },
    );
  }

  /** A reader that keeps up is served from memory, without the cost of a promise for each layer. */
  #readReplica(
    replica: Replica,
    ask: FetchPartitionParams,
    maxBytes: number,
    context: ReadContext,
    mustFit: boolean,
  ): PartitionAnswer | Promise<PartitionAnswer> {
    const { leader } = replica.state;
    if (leader === undefined)
      throw new DomainError('NOT_AVAILABLE', `a leader change is in progress for ${replica.name}`);
    assertReaderEpoch(ask.leaderEpoch, leader.leaderEpoch);
    assertServable(leader);
    const log = replica.openLog();
    const { highWatermark, leaderEpoch } = leader;
    const from = readableFrom(ask.fetchOffset, extentOf(replica), leader);
    const lastStableOffset = log.lastStableOffset(highWatermark);
    const readEnd = context.isCommittedOnly ? lastStableOffset : highWatermark;
    if (from >= readEnd && isScoped(context.rights)) this.#requireParking(replica, this.#options.scopedReadersMax);
    const answer: PartitionAnswer = {
      target: ask.target,
      error: undefined,
      highWatermark,
      lastStableOffset,
      logStartOffset: replica.startOffset,
      leaderEpoch,
      nextOffset: from,
      batches: nothing,
      aborted: noneAborted,
      lease: undefined,
      loading: undefined,
    };
    if (maxBytes <= 0 || from >= readEnd) return answer;
    const request = { from: from as Offset, upTo: readEnd as Offset, maxBytes, mustFit };
    if (mayHaveErased(replica, log, from)) return this.#withoutErased(answer, replica, request, context);
    const recent = readRecent(log, request, context);
    if (recent !== undefined && recent.aborted.length === 0 && !needsInflation(recent.bytes, context.acceptedCodecs))
      return { ...answer, batches: recent.bytes, nextOffset: recent.nextOffset, lease: recent.lease };
    return this.#withBatches(answer, replica, request, context, recent);
  }

  async #withoutErased(
    answer: PartitionAnswer,
    replica: Replica,
    request: ReadRequest,
    context: ReadContext,
  ): Promise<PartitionAnswer> {
    const { checksum, timers } = this.#options;
    // The first reader of a log may wait for a long search, which must not hold up other topics.
    const pending = await this.#passes.lend(() => pendingErasures(replica, request.from), context.holder);
    const stored = await this.#readStored(replica, request, context);
    const read = pending && (await withoutErased(stored, pending.erased, { codecs: nodeCodecs, checksum, timers }));
    return this.#withBatches(answer, replica, request, context, read ?? stored);
  }

  async #withBatches(
    answer: PartitionAnswer,
    replica: Replica,
    request: ReadRequest,
    context: ReadContext,
    recent: LogRead | undefined,
  ): Promise<PartitionAnswer> {
    const stored = recent ?? (await this.#readStored(replica, request, context));
    const { aborted, loading, error } = stored;
    const read = aborted.length > 0 ? this.#withoutAborted(stored, aborted) : stored;
    const { bytes: batches, nextOffset, lease } = await this.#inflate(read, request.maxBytes, context);
    return { ...answer, error, logStartOffset: replica.startOffset, nextOffset, batches, aborted, lease, loading };
  }

  #readStored(replica: Replica, request: ReadRequest, context: ReadContext): Promise<LogRead> {
    const read = (): Promise<LogRead> => readWhole(this.#options.remoteReader, replica, request, context);
    if (!mayFindLarge(replica)) return read();
    return this.#passes.lend(() => this.#largeReads.run(read, context.holder, context.signal), context.holder);
  }

  #withoutAborted(read: ReadAnswer, aborted: readonly EndedTransaction[]): ReadAnswer {
    const bytes = hideAborted(read.bytes, aborted, this.#options.checksum);
    if (bytes === read.bytes) return read;
    read.lease?.release();
    return { ...read, bytes, lease: undefined };
  }

  /** Returns the batches as they are stored, but decompresses those whose codec the reader does not accept. */
  async #inflate(
    read: ReadAnswer,
    maxBytes: number,
    { acceptedCodecs, holder }: ReadContext,
  ): Promise<Omit<ReadAnswer, 'baseOffset'>> {
    if (!needsInflation(read.bytes, acceptedCodecs)) return read;
    const { inflater } = this.#options;
    const answerBytesMax = Math.max(maxBytes, 1);
    const { bytes, frames, lease } = await this.#passes.lend(
      () => inflater.inflate(read.bytes, acceptedCodecs, answerBytesMax),
      holder,
    );
    this.#options.onInflated(bytes.length);
    const nextOffset = endOfFrames(read.bytes, frames);
    read.lease?.release();
    return { bytes, nextOffset, lease };
  }
}

export interface Located {
  readonly offset: number;
  /** The record's timestamp, if it was looked up by time. */
  readonly timestampMs: number | undefined;
  readonly leaderEpoch: number;
}

function responseBufferFull({ bytes }: MessageBudget): DomainError {
  const text = `the broker's response buffer is full (${bytes} bytes unread; see limits.answer-bytes)`;
  return new LimitExceeded(text, { retryAfterMs: 100, setting: 'limits.answer-bytes' });
}

export function failedAnswer(
  { target, fetchOffset }: Pick<FetchPartitionParams, 'target' | 'fetchOffset'>,
  error: DomainError,
): PartitionAnswer {
  return {
    target,
    error,
    highWatermark: 0,
    lastStableOffset: 0,
    logStartOffset: 0,
    leaderEpoch: 0,
    nextOffset: fetchOffset,
    batches: nothing,
    aborted: noneAborted,
  };
}

/** Releases the answer's batches, and leaves them for the next read. */
function withoutBatches(answer: PartitionAnswer, { fetchOffset }: FetchPartitionParams): PartitionAnswer {
  answer.lease?.release();
  return { ...answer, nextOffset: fetchOffset, batches: nothing, aborted: noneAborted, lease: undefined };
}

function failedIfLoading(answer: PartitionAnswer): PartitionAnswer {
  return answer.loading === undefined ? answer : { ...answer, error: stillLoading() };
}

/** Returns the function that cancels the call of `wake`. */
function whenLoaded(loading: Promise<void>, wake: () => void): () => void {
  let isWanted = true;
  void loading.then(() => isWanted && wake());
  return () => {
    isWanted = false;
  };
}

/** Less than `minBytes` is also enough if more records are available but did not fit, since waiting adds nothing. */
function isEnough({ bytes, answers }: ReadPass, minBytes: number, { isCommittedOnly }: ReadContext): boolean {
  if (bytes >= minBytes) return true;
  return answers.some((answer) => answer.error !== undefined || hasMore(answer, isCommittedOnly));
}

/** Whether the partition has records after those in the answer that can be read without waiting. */
export function hasMore(answer: PartitionAnswer, isCommittedOnly: boolean): boolean {
  if (answer.loading !== undefined || answer.error !== undefined) return false;
  return answer.nextOffset < (isCommittedOnly ? answer.lastStableOffset : answer.highWatermark);
}

/** Whether the result has records or an error to send. */
export function isNews({ error, batches }: PartitionAnswer): boolean {
  return error !== undefined || batches.length > 0;
}

function hasChanged(replica: Replica | undefined, { highWatermark }: PartitionAnswer): boolean {
  const leader = replica?.state.leader;
  return leader === undefined || leader.highWatermark > highWatermark;
}

/** Overload is not specific to a partition, so it is thrown, and the whole pass must be retried. */
function answerToFailure(ask: FetchPartitionParams, error: unknown): PartitionAnswer {
  if (!isDomainError(error) || error.code === 'LIMIT_EXCEEDED') throw error;
  return failedAnswer(ask, error);
}
