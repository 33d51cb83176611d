/**
 * A partition's log: appends and reads. An append synchronously validates a batch, assigns its offsets and queues it,
 * and the writer then makes many batches durable with one sync. Reads run concurrently. upkeep.ts handles all other
 * operations, and state.ts holds the invariants.
 *
 * Neither path allocates an object per record, and record bytes are not copied between the append and the write.
 */
import {
  type EndOfTransaction,
  FrameCursor,
  frameSize,
  isErasureMarker,
  markerBatch,
  noCodecs,
  sealFrame,
  sealInto,
  type ValidatedBatch,
} from '@fleetmq/record';
import { type BufferPool, DomainError, type LeaderEpoch, type Lease, type Offset, toOffset } from '@fleetmq/shared';
import { type LogConfig, logConfig } from './config.ts';
import type { EpochEnd, EpochEntry } from './epochs.ts';
import type { ErasureReport, ErasureRequest, ThinningReport, ThinningRequest } from './erasure/request.ts';
import { takeFrames } from './follower.ts';
import { type FramePart, type FramePartRequest, readFramePart } from './frame-part.ts';
import type {
  AppendOutcome,
  CompactionReport,
  CompactionRequest,
  LeaderStamp,
  LogOptions,
  PartitionLog,
  ProducerExport,
  RecoveryReport,
  RetentionReport,
  TimeAnswer,
} from './partition-log.ts';
import { type EarlierAppend, exportProducers } from './producers/producer-snapshot.ts';
import type { ProducedBatch, ProducerState } from './producers/producers.ts';
import type { EndedTransaction, OpenTransaction, TransactionIndex } from './producers/transactions.ts';
import { emptyAnswer, type ReadAnswer, type ReadRequest, readSegment } from './reader.ts';
import type { Damage, OffsetRange } from './repair/damage.ts';
import { type RepairRequest, replacementFrom } from './repair/repair.ts';
import type { RetentionRequest } from './retention.ts';
import { frameTime } from './scan.ts';
import { agesOf } from './segment-ages.ts';
import { LogState, type OpenState } from './state.ts';
import { findByTime, findInBatch, type TimeQuery } from './time-lookup.ts';
import { Upkeep } from './upkeep.ts';

export class Log implements PartitionLog {
  readonly recovery: RecoveryReport;
  readonly #state: LogState;
  readonly #upkeep: Upkeep;
  readonly #buffers: BufferPool | undefined;
  #closing: Promise<void> | undefined;

  constructor(options: LogOptions, opened: OpenState) {
    this.recovery = opened.recovery;
    this.#buffers = options.buffers;
    this.#state = new LogState(options, opened);
    this.#upkeep = new Upkeep(this.#state, opened.unrecordedBytes);
  }

  get startOffset(): Offset {
    return this.#state.start;
  }

  get deletedEndOffset(): Offset {
    return this.#state.deletedEnd;
  }

  get endOffset(): Offset {
    return this.#state.end;
  }

  get durableEndOffset(): Offset {
    return this.#state.durable;
  }

  get compactedOffset(): Offset {
    return this.#state.parts.books.compaction.cleanedTo;
  }

  get erasures(): NonNullable<PartitionLog['erasures']> {
    return this.#state.parts.erasures;
  }

  get lastEpoch(): LeaderEpoch {
    return this.#state.parts.epochs.last;
  }

  get spoiledEpoch(): number {
    return this.#state.spoiledEpoch;
  }

  get isRestoring(): boolean {
    return this.#state.undone !== undefined;
  }

  get epochs(): readonly EpochEntry[] {
    return this.#state.parts.epochs.entries;
  }

  get sizeBytes(): number {
    return this.#state.parts.segments.sizeBytes;
  }

  get pendingBytes(): number {
    return this.#state.pending.bytes;
  }

  get failure(): DomainError | undefined {
    return this.#state.failure;
  }

  get damaged(): readonly Damage[] {
    const { parts, start } = this.#state;
    return parts.segments.damaged.filter(({ endOffset }) => endOffset > start);
  }

  get config(): LogConfig {
    return this.#state.config;
  }

  appendAsLeader(batch: ValidatedBatch, at: LeaderStamp, lease?: Lease): AppendOutcome {
    return this.findDuplicate(batch, at) ?? this.#append(batch, at, lease);
  }

  findDuplicate(batch: ValidatedBatch, at: LeaderStamp): AppendOutcome | undefined {
    this.#state.checkWritable();
    this.#state.checkLeaderEpoch(at.leaderEpoch);
    const earlier = this.#state.parts.producers.check(batch, at);
    return earlier && repeated(earlier);
  }

  endTransaction(end: EndOfTransaction, at: LeaderStamp): AppendOutcome {
    this.#state.checkWritable();
    this.#state.checkLeaderEpoch(at.leaderEpoch);
    if (!this.#state.parts.producers.hasEnded(end)) return this.#append(markerBatch(end), at);
    const { endOffset } = this;
    return { kind: 'duplicate', baseOffset: endOffset, endOffset, appendTimeMs: at.appendTimeMs };
  }

  #append(batch: ValidatedBatch, at: LeaderStamp, lease?: Lease): AppendOutcome {
    const { parts, config, end: baseOffset } = this.#state;
    const byteLength = frameSize(batch.bytes.length, batch.usesAppendTime);
    if (byteLength > config.maxFrameBytes) {
      throw new DomainError(
        'RECORD_TOO_LARGE',
        `a frame of ${byteLength} bytes exceeds the limit of ${config.maxFrameBytes}`,
      );
    }
    this.#state.checkRoom(byteLength);
    const { leaderEpoch, appendTimeMs } = at;
    // A marker has no records, but still occupies one offset.
    const lastOffsetDelta = Math.max(0, batch.recordCount - 1);
    const endOffset = toOffset(baseOffset + lastOffsetDelta + 1);
    const { bytes, recordCount, bytesCrc, usesAppendTime } = batch;
    const sealable = { bytes, recordCount, lastOffsetDelta, bytesCrc, usesAppendTime };
    const fields = { baseOffset, leaderEpoch, appendTimeMs };
    const { checksum } = parts.segments.folder;
    const timeMs = usesAppendTime ? appendTimeMs : frameTime(batch.maxTimestampMs, appendTimeMs);
    const packed = this.#state.options.tailMemory?.takeForFrame(byteLength);
    let pieces: Uint8Array[];
    if (packed === undefined) {
      const { head, body, trailer } = sealFrame(sealable, fields, checksum);
      pieces = [head, body, trailer];
      lease?.retain();
    } else {
      sealInto(packed.bytes, sealable, fields, checksum);
      pieces = [packed.bytes];
    }
    this.#state.queue({
      baseOffset,
      endOffset,
      byteLength,
      leaderEpoch,
      appendTimeMs,
      timeMs,
      pieces,
      lease: packed ?? lease,
      isWanted: true,
    });
    parts.producers.note(batch, baseOffset, at);
    if (isErasureMarker(batch)) parts.erasures.onAppended(baseOffset);
    this.#upkeep.writer.kick();
    return { kind: 'appended', baseOffset, endOffset, appendTimeMs };
  }

  appendAsFollower(frames: Uint8Array, lease?: Lease): Offset {
    const state = this.#state;
    state.checkWritable();
    state.checkRoom(frames.length);
    const { producers, segments } = state.parts;
    const end = { offset: state.end, leaderEpoch: this.lastEpoch, maxFrameBytes: state.config.maxFrameBytes };
    const received = takeFrames(frames, end, segments.folder.checksum, lease);
    for (const { frame, batch, isErasure } of received) {
      lease?.retain();
      state.queue(frame);
      if (batch !== undefined) producers.note(batch, frame.baseOffset, frame);
      if (isErasure) state.parts.erasures.onAppended(frame.baseOffset);
    }
    if (received.length > 0) this.#upkeep.writer.kick();
    return state.end;
  }

  whenDurable(end: Offset, signal?: AbortSignal): Promise<void> {
    const { durable, failure, waiters, config } = this.#state;
    if (end <= durable) return Promise.resolve();
    if (failure !== undefined) return Promise.reject(failure);
    if (end > this.#state.end) {
      const message = `offset ${end} is past the end of the log, ${this.#state.end}`;
      return Promise.reject(new DomainError('OFFSET_OUT_OF_RANGE', message));
    }
    return waiters.add(end, config.maxWaiters, signal);
  }

  flush(): Promise<void> {
    return this.whenDurable(this.#state.end);
  }

  read(request: ReadRequest): Promise<ReadAnswer> {
    const { gate, segments } = this.#state.parts;
    return gate.read(async () => {
      const { end, durable, config, pending } = this.#state;
      const { from, mustFit } = request;
      this.#state.checkOpen();
      this.#state.checkInRange(from);
      const upTo = toOffset(Math.min(request.upTo, end));
      if (from >= upTo) return emptyAnswer(from);
      const bounded = { from, upTo, mustFit, maxBytes: Math.min(request.maxBytes, config.maxReadBytes) };
      const recent = request.fromDisk && from < durable ? undefined : pending.read(bounded, this.#buffers);
      if (recent !== undefined) {
        this.#state.servedEnd = Math.max(this.#state.servedEnd, recent.nextOffset);
        return recent;
      }
      const segment = from < durable ? segments.find(from) : undefined;
      if (segment === undefined) return emptyAnswer(from);
      const { indexIntervalBytes: intervalBytes } = config;
      const timers = this.#state.options.bulkTimers;
      return readSegment(segments, segment, bounded, { intervalBytes, buffers: this.#buffers, timers });
    });
  }

  readRecent(request: ReadRequest): ReadAnswer | undefined {
    const state = this.#state;
    if (!state.parts.gate.isOpen || state.isClosed || request.from < state.start) return undefined;
    const { from, upTo, mustFit } = request;
    const maxBytes = Math.min(request.maxBytes, state.config.maxReadBytes);
    const recent = state.pending.read({ from, upTo, mustFit, maxBytes }, this.#buffers, true);
    if (recent !== undefined) state.servedEnd = Math.max(state.servedEnd, recent.nextOffset);
    return recent;
  }

  readPart(request: FramePartRequest): Promise<FramePart | undefined> {
    const { gate, segments } = this.#state.parts;
    return gate.read(async () => {
      this.#state.checkOpen();
      return request.offset < this.#state.start ? undefined : readFramePart(segments, request);
    });
  }

  endOffsetForEpoch(epoch: LeaderEpoch): EpochEnd {
    const { start, end, parts } = this.#state;
    return parts.epochs.endOf(epoch, { startOffset: start, endOffset: end });
  }

  offsetForTime(timestampMs: number, upTo: Offset): Promise<TimeAnswer | undefined> {
    const { gate, segments } = this.#state.parts;
    return gate.read(async () => {
      this.#state.checkOpen();
      const { start: from, options } = this.#state;
      const query = { timestampMs, from, upTo, codecs: options.codecs ?? noCodecs };
      // Search the queue first, because its frames move to the disk while the disk is being searched.
      const queued = this.#findPendingByTime(query);
      return (await findByTime(segments, query)) ?? queued;
    });
  }

  producerState(producerId: bigint): ProducerState | undefined {
    return this.#state.parts.producers.table.get(producerId);
  }

  producerStates(): Iterable<[bigint, ProducerState]> {
    const { table } = this.#state.parts.producers;
    const older = [...this.openTransactions()].flatMap(({ producerId }): [bigint, ProducerState][] => {
      const state = table.recent.has(producerId) ? undefined : table.get(producerId);
      return state === undefined ? [] : [[producerId, state]];
    });
    return [...older, ...table.recent];
  }

  openTransactions(): Iterable<OpenTransaction> {
    return this.#transactions.open();
  }

  opensTransaction(batch: ProducedBatch, nowMs: number): boolean {
    if (this.#transactions.openOf(batch.producerId)?.producerEpoch === batch.producerEpoch) return false;
    this.#state.parts.producers.assertRoom(batch, nowMs);
    return true;
  }

  lastStableOffset(highWatermark: number): number {
    return this.#transactions.lastStableOffset(highWatermark);
  }

  abortedTransactions(from: number, to: number): readonly EndedTransaction[] {
    return this.#transactions.abortedIn(from, to);
  }

  truncateTo(offset: Offset): Promise<void> {
    return this.#upkeep.truncateTo(offset);
  }

  exportProducers(): ProducerExport {
    const { start: offset, parts } = this.#state;
    return { offset, ...exportProducers(parts.producers, offset, parts.segments.folder.checksum) };
  }

  resetTo(offset: Offset, producers?: Uint8Array): Promise<void> {
    return this.#upkeep.resetTo(offset, producers);
  }

  advanceStartOffset(offset: Offset): Promise<void> {
    return this.#upkeep.advanceStartOffset(offset);
  }

  roll(): Promise<void> {
    return this.#upkeep.roll();
  }

  segmentAges(): ReturnType<PartitionLog['segmentAges']> {
    const { segments, gate } = this.#state.parts;
    return agesOf(segments).map((age, index) => {
      const segment = segments.list[index];
      const gone = { lastAppendMs: Number.POSITIVE_INFINITY };
      return { ...age, times: () => gate.read(async () => (segment?.isRemoved ? gone : age.times())) };
    });
  }

  applyRetention(at: RetentionRequest): Promise<RetentionReport> {
    return this.#upkeep.applyRetention(at);
  }

  compact(request: CompactionRequest): Promise<CompactionReport> {
    return this.#upkeep.compact(request);
  }

  applyErasures(request: ErasureRequest): Promise<ErasureReport> {
    return this.#upkeep.applyErasures(request);
  }

  removeTrimmed(request: ThinningRequest): Promise<ThinningReport> {
    return this.#upkeep.removeTrimmed(request);
  }

  replacementFrom(range: OffsetRange, copy: Uint8Array, isCommitted = false): Uint8Array | undefined {
    return replacementFrom(this.#state.parts, range, copy, isCommitted);
  }

  repair(request: RepairRequest): Promise<string> {
    return this.#upkeep.repair(request);
  }

  verifySegment(path: string): Promise<void> {
    return this.#upkeep.verifySegment(path);
  }

  configure(settings: Partial<LogConfig>): void {
    const config = logConfig({ ...this.#state.config, ...settings });
    this.#state.config = config;
    this.#state.parts.segments.configure(config);
    this.#state.parts.producers.configure(config);
    this.#upkeep.writer.configure(config);
  }

  close(): Promise<void> {
    this.#state.parts.segments.folder.isClosed = true;
    this.#closing ??= this.#upkeep.close();
    return this.#closing;
  }

  get #transactions(): TransactionIndex {
    return this.#state.parts.producers.transactions;
  }

  #findPendingByTime(query: TimeQuery): TimeAnswer | undefined {
    const { pending } = this.#state;
    const frame = pending.firstOfTime(query.timestampMs, query.upTo);
    if (frame === undefined) return undefined;
    const answer = pending.read({ from: frame.baseOffset, upTo: frame.endOffset, maxBytes: frame.byteLength });
    const cursor = new FrameCursor(answer?.bytes ?? new Uint8Array(0));
    return cursor.next() === 'frame' ? findInBatch(cursor.bytes.subarray(cursor.batchStart), frame, query) : undefined;
  }
}

/** Returns the original append's result for a duplicate batch. */
function repeated(earlier: EarlierAppend): AppendOutcome {
  const { baseOffset, recordCount, appendTimeMs } = earlier;
  const endOffset = toOffset(baseOffset + recordCount);
  return { kind: 'duplicate', baseOffset: toOffset(baseOffset), endOffset, appendTimeMs };
}
