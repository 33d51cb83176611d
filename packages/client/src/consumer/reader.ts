/**
 * The read path that all consumers share: the fetcher that fills the buffer, the opener that decodes its batches, and
 * each partition's progress. Partitions can be added and removed without affecting the others.
 *
 * Reading ends when every partition has reached its end, after a record count, or with an error that `next` throws.
 */
import { type Deferred, DomainError, deferred, formatTopicPartition, type Offset } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { cancelled } from '../rpc/errors.ts';
import { findOffsets, type Isolation, type PartitionRef } from '../rpc/offsets.ts';
import { codec, type Serde } from '../values/serde.ts';
import { ReceiveBuffer } from './buffer.ts';
import { type Cut, isBefore } from './cut.ts';
import { type ConsumedErasure, consumedErasureOf } from './erasure.ts';
import { EventLoopYield } from './event-loop-yield.ts';
import { Fetcher, type FetcherOptions, type GroupHooks } from './fetcher.ts';
import { findCuts, type Selection } from './keys.ts';
import { BatchOpener } from './opener.ts';
import { type ConsumerDeps, fetcherOptionsOf, type ReaderOptions } from './options.ts';
import { Parking } from './parking.ts';
import { type Placed, resolvePositions } from './plan.ts';
import { countOf, type PartitionProgress } from './progress.ts';
import { type BufferedBatch, type ConsumedRecord, isErasure, isVoidAt, recordsOf, type Serdes } from './record.ts';
import { assertDecodable, UnreadableBatches } from './unreadable.ts';

export interface OpenedBatch<Key, Value> {
  readonly buffered: BufferedBatch;
  readonly records: readonly ConsumedRecord<Key, Value>[];
  readonly erasure?: ConsumedErasure<Key> | undefined;
}

export class RecordReader<Key, Value> {
  readonly #deps: ConsumerDeps;
  readonly #requestTimeoutMs: number;
  readonly #isolation: Isolation;
  readonly #serdes: Serdes<Key, Value>;
  readonly #buffer: ReceiveBuffer;
  readonly #opener: BatchOpener;
  readonly #fetcher: Fetcher;
  readonly #parking: Parking;
  readonly #unreadable: UnreadableBatches;
  readonly #onErase: ((erasure: ConsumedErasure<Key>) => unknown) | undefined;
  readonly #partitions = new Map<string, PartitionProgress>();
  readonly #closing = new AbortController();
  #aborted: DomainError | undefined;
  #countLeft: number;
  /** The last batch that left the buffer, until the next one is requested. */
  #taken: BufferedBatch | undefined;
  /** Partitions that had not finished when `#isFinished` last looked at all of them. */
  #unfinished: PartitionProgress[] = [];
  #isClaimed = false;
  #isInGroup = false;
  #yield: EventLoopYield | undefined;
  /** The number of calls to `next`. */
  pulls = 0;
  /** Called when partitions are paused, resumed, moved or removed, so that `run` can recheck its queued records. */
  onChange: () => void = () => undefined;
  /** Resolves when the delivered records have been processed. A loop's have been once it requests more, unlike those of `run`. */
  untilProcessed: () => Promise<void> | undefined = () => undefined;
  /** Whether some partitions are still waiting for their start offsets, so that reading must not end. */
  expectsMore: () => boolean = () => false;
  /** Set for a bounded read that has no partitions, because it selects no key. */
  isEmpty = false;
  /** Resolves if some partitions can be read before the source has started all of them. */
  readonly partlyStarted: Deferred<void> = deferred();
  readonly selection: Selection | undefined;
  /** Called with each heartbeat, if there is a selection. */
  onPartitionCount: (count: number) => void = () => undefined;

  constructor(
    options: ReaderOptions<Key, Value>,
    deps: ConsumerDeps,
    selection?: Selection,
    onDeniedKeys?: FetcherOptions['onDeniedKeys'],
  ) {
    this.selection = selection;
    this.#deps = deps;
    this.#serdes = {
      key: options.key ?? (codec.bytes as unknown as Serde<Key>),
      value: options.value ?? (codec.bytes as unknown as Serde<Value>),
    };
    this.#countLeft = countOf(options.until);
    const fetching = fetcherOptionsOf(options, deps, selection);
    this.#buffer = new ReceiveBuffer(options.maxBytesInFlight ?? 16 * 1024 * 1024);
    this.#requestTimeoutMs = fetching.requestTimeoutMs;
    this.#isolation = fetching.isolation;
    this.#unreadable = new UnreadableBatches(options.onUnreadable);
    this.#onErase = options.onErase;
    const { codecs, checksum } = deps;
    this.#opener = new BatchOpener(options.verify === false ? { codecs } : { codecs, checksum }, this.#buffer);
    const onPartitionCount = (count: number): void => this.onPartitionCount(count);
    this.#fetcher = new Fetcher({ ...fetching, onPartitionCount, onDeniedKeys }, deps.metadata, this.#buffer);
    this.#parking = new Parking(this.#buffer, deps.ports, () => this.#fetcher.reconcile());
  }

  /** Aborts when the reader stops. */
  get signal(): AbortSignal {
    return this.#closing.signal;
  }

  get isClaimed(): boolean {
    return this.#isClaimed;
  }

  get partitions(): IterableIterator<PartitionProgress> {
    return this.#partitions.values();
  }

  partition(topic: string, partition: number): PartitionProgress | undefined {
    return this.#partitions.get(formatTopicPartition(topic, partition));
  }

  /** Returns those of the given partitions that are being read, or by default all that are. */
  #find(partitions: readonly PartitionRef[] | undefined): Iterable<PartitionProgress> {
    return partitions?.flatMap(({ topic, partition }) => this.partition(topic, partition) ?? []) ?? this.partitions;
  }

  /** See `Fetcher`. */
  followGroup(group: GroupHooks): void {
    this.#isInGroup = true;
    this.#yield = new EventLoopYield(this.#deps.ports.clock, this.#deps.later);
    this.#fetcher.followGroup(group);
  }

  /** See `EventLoopYield`. Call it between records. */
  yieldIfDue(): Promise<void> | undefined {
    return this.#yield?.ifDue();
  }

  /** These partitions are assigned, and are added once their starting offsets are known. */
  expect(partitions: readonly PartitionRef[]): void {
    for (const each of partitions) this.#parking.expect(each);
  }

  add(progress: PartitionProgress): void {
    this.#parking.add(progress);
    this.#partitions.set(formatTopicPartition(progress.topic, progress.partition), progress);
    this.#fetcher.add(progress);
  }

  /** Delivers nothing more of these partitions, starting with the next record. */
  remove(partitions: readonly PartitionProgress[]): void {
    if (partitions.length === 0) return;
    for (const progress of partitions) {
      this.#partitions.delete(formatTopicPartition(progress.topic, progress.partition));
      progress.stop();
      this.#fetcher.remove(progress);
    }
    this.#buffer.dropOutdated(partitions);
    this.noteEnds([...this.#partitions.values()]);
    this.onChange();
  }

  pause(partitions: readonly PartitionRef[] | undefined): void {
    this.#parking.mark(partitions, true);
    // Parking starts a timer, which must not outlive the consumer.
    if (this.signal.aborted) return;
    const running = [...this.#find(partitions)].filter(({ isPaused }) => !isPaused);
    this.#parking.pause(running, this.#taken);
    this.onChange();
  }

  resume(partitions: readonly PartitionRef[] | undefined): void {
    this.#parking.mark(partitions, false);
    for (const progress of this.#find(partitions)) this.#parking.resume(progress);
    this.#fetcher.reconcile();
    this.onChange();
  }

  move(progress: PartitionProgress, offset: number, origin: 'earliest' | 'latest' | undefined): void {
    progress.moveTo(offset, origin);
    this.#buffer.dropOutdated([progress]);
    this.noteEnds([progress]);
    this.onChange();
  }

  /** Stops fetching the partition until `letOn`, and keeps its buffered batches. */
  holdBack(progress: PartitionProgress): void {
    progress.isHeldBack = true;
    this.#fetcher.reconcile();
  }

  letOn(progress: PartitionProgress): void {
    progress.isHeldBack = false;
    this.#fetcher.reconcile();
  }

  /** Other keys' records move a position only with a heartbeat. This subscribes again, to learn at once when it reaches `offset`. */
  hurryTo(progress: PartitionProgress, offset: number): void {
    if (this.selection === undefined) return;
    if (offset > Math.max(progress.fetched, progress.awaited)) {
      progress.awaited = offset;
      progress.subscription++;
    }
    this.letOn(progress);
  }

  /** Makes the reader check for completion, because these partitions may have reached their ends without a batch. */
  noteEnds(partitions: readonly PartitionProgress[]): void {
    for (const progress of partitions) {
      if (!progress.isFinished) continue;
      // An empty entry wakes the reader, which then sees the end.
      const { generation, position } = progress;
      this.#buffer.push({ progress, generation, bytes: undefined, size: 0, endOffset: position });
    }
    this.#fetcher.reconcile();
  }

  /** Resolves positions to offsets, in order. */
  resolve(places: readonly Placed[], bounds: CallBounds = {}): Promise<Offset[]> {
    // A group commits these offsets. One past the end would silently skip the records later written below it.
    const movesIntoLog = this.#isInGroup;
    return resolvePositions(this.#deps, places, { ...this.bounds(bounds), isolation: this.#isolation, movesIntoLog });
  }

  /** Like `resolve`, but a time applies to the records of the selected keys. */
  async resolveCuts(places: readonly Placed[], bounds: CallBounds = {}): Promise<Cut[]> {
    const offsets = await this.resolve(places, bounds);
    return await findCuts(this.#deps, places, { offsets, selection: this.selection }, this.bounds(bounds));
  }

  /** Looks up the high watermarks of partitions that are not being fetched. The others get them in responses. */
  async askEnds(): Promise<void> {
    const { metadata, clientId } = this.#deps;
    const unheard = [...this.#partitions.values()].filter(({ isPaused }) => isPaused || this.#buffer.isFull);
    const places = unheard.map(({ topic, partition }) => ({ topic, partition, position: 'latest' as const }));
    const ends = await findOffsets(metadata, clientId, places, { ...this.bounds(), isolation: 'uncommitted' });
    unheard.forEach((progress, index) => {
      progress.highWatermark = Math.max(progress.highWatermark, ends[index] as Offset);
    });
  }

  /** Returns a timeout and a signal for calls that should be cancelled when the reader closes. */
  bounds({ timeoutMs, signal }: CallBounds = {}): { readonly timeoutMs: number; readonly signal: AbortSignal } {
    return { timeoutMs: timeoutMs ?? this.#requestTimeoutMs, signal: signal ?? this.#closing.signal };
  }

  /** Reserves the reader for a single loop. A second call throws INVALID_REQUEST. */
  claim(): void {
    if (this.#isClaimed) {
      throw new DomainError(
        'INVALID_REQUEST',
        'a consumer can be read by only one loop or run(), once: create another consumer',
      );
    }
    this.#isClaimed = true;
  }

  /** Returns the next decoded batch, or undefined at the end. Throws the error that stopped the reader. */
  async next(): Promise<OpenedBatch<Key, Value> | undefined> {
    this.pulls++;
    const turn = this.yieldIfDue();
    if (turn !== undefined) await turn;
    const batch = await this.#take(true);
    if (batch === undefined && !this.signal.aborted && this.#countLeft > 0) this.#unreadable.assertNone();
    return batch;
  }

  /** Yields the batches that are already buffered, without waiting for more. It throws like `next`. */
  async *arrived(): AsyncGenerator<OpenedBatch<Key, Value>, void, undefined> {
    for (let left = this.#buffer.count; left > 0; left--) {
      const batch = await this.#take(false);
      if (batch === undefined) return;
      yield batch;
    }
  }

  /** Throws if the reader was aborted, with CANCELLED if the caller's signal was the cause. */
  assertNotAborted(): void {
    if (this.#aborted !== undefined) throw this.#aborted;
  }

  async #take(waits: boolean): Promise<OpenedBatch<Key, Value> | undefined> {
    for (;;) {
      this.assertNotAborted();
      if (this.#closing.signal.aborted) return undefined;
      if (this.#countLeft <= 0 || this.#isFinished()) return undefined;
      // The batches before an erasure have to be processed first.
      if (!waits && this.#isErasureNext()) return undefined;
      const buffered = this.#buffer.shift();
      this.#taken = buffered;
      if (buffered !== undefined) {
        const opened = await this.#open(buffered).catch((thrown: unknown) => this.#onUnreadable(buffered, thrown));
        if (opened === undefined) continue;
        if (opened.erasure !== undefined) await this.#report(opened.erasure, buffered);
        this.#taken = { ...buffered, records: opened.records };
        // A seek or a pause during decompression makes the batch stale.
        if (buffered.generation === buffered.progress.generation) return opened;
        continue;
      }
      if (!waits) return undefined;
      const end = await this.#buffer.news();
      if (end === undefined) continue;
      if (end.error !== undefined) throw end.error;
      return undefined;
    }
  }

  #isErasureNext(): boolean {
    for (let index = 0; this.#onErase !== undefined && index < this.#buffer.count; index++) {
      const batch = this.#buffer.peek(index) as BufferedBatch;
      if (batch.generation === batch.progress.generation) return isErasure(batch);
    }
    return false;
  }

  async #report(erasure: ConsumedErasure<Key>, buffered: BufferedBatch): Promise<void> {
    if (this.#onErase === undefined) return;
    await this.untilProcessed();
    if (buffered.generation !== buffered.progress.generation) return;
    // If the listener pauses the partition, the marker must not be reported again.
    this.#taken = { ...buffered, records: [] };
    await this.#onErase(erasure);
  }

  /** Counts delivered records toward the `until` limit. */
  count(records: number): void {
    this.#countLeft -= records;
  }

  /**
   * The position after a batch. It never passes a record that `until` has excluded, because a group would commit it.
   */
  endOf({ buffered: { progress, endOffset }, records }: OpenedBatch<Key, Value>): number {
    const last = records.at(-1);
    if (this.#countLeft <= 0 && last !== undefined) return last.offset + 1;
    return Math.min(endOffset, Math.max(progress.end ?? endOffset, progress.position));
  }

  /** Ends reading with this error once the buffered batches have been delivered. */
  fail(error: DomainError): void {
    this.#fetcher.finish(error);
  }

  /** Ends reading once the buffered batches have been delivered. */
  finish(): void {
    this.#fetcher.finish();
  }

  /** Handles the caller's signal: the next read throws instead of returning a record. */
  abort(reason: unknown): void {
    this.#aborted ??= cancelled(reason);
    this.#end(this.#aborted);
  }

  /** Stops delivery immediately, and ends a pending `next`. */
  stop(): void {
    this.#end(new DomainError('CANCELLED', 'the consumer was closed'));
  }

  async close(): Promise<void> {
    this.stop();
    await this.#fetcher.close();
  }

  #end(reason: DomainError): void {
    this.#closing.abort(reason);
    this.#parking.close();
    this.#passVoid();
    for (const progress of this.#partitions.values()) progress.stop();
    this.#fetcher.finish(this.#aborted);
    this.onChange();
  }

  /**
   * Skips buffered batches without records. A consumer that stops after a transaction's last record would otherwise
   * stay before its marker, which shows as permanent lag and is out of range once the marker is deleted.
   */
  #passVoid(): void {
    const passed = new Set<PartitionProgress>(this.#partitions.values());
    for (let index = 0; passed.size > 0; index++) {
      const batch = this.#buffer.peek(index);
      if (batch === undefined) return;
      const { progress, generation, bytes, endOffset } = batch;
      if (!passed.has(progress) || generation !== progress.generation) continue;
      const isAwaited = this.#onErase !== undefined && isErasure(batch);
      if (bytes !== undefined && !isAwaited && isVoidAt(progress.position, bytes)) progress.pass(endOffset);
      else passed.delete(progress);
    }
  }

  /** Throws CORRUPT_BATCH, UNSUPPORTED_CODEC, or RECORD_TOO_LARGE if the batch exceeds the decompression limits. */
  async #open(buffered: BufferedBatch): Promise<OpenedBatch<Key, Value>> {
    const { progress, bytes } = buffered;
    if (progress.isFinished) return { buffered, records: [] };
    if (buffered.error !== undefined) throw buffered.error;
    if (bytes === undefined) return { buffered, records: [] };
    if (buffered.records !== undefined) {
      const records = buffered.records as readonly ConsumedRecord<Key, Value>[];
      const next = records.findIndex(({ offset }) => offset >= progress.position);
      return { buffered, records: next < 0 ? [] : records.slice(next, next + this.#countLeft) };
    }
    const batch = await this.#opener.open(buffered, bytes);
    const range = { from: progress.position, end: progress.end ?? Number.POSITIVE_INFINITY, countMax: this.#countLeft };
    const records = recordsOf(progress, batch, range, this.#serdes);
    // With a selection, each record is a batch of its own.
    if (this.selection !== undefined && records[0] !== undefined) {
      const [record] = records;
      const { startCut, endCut } = progress;
      if ((startCut && isBefore(record, startCut)) || (endCut && !isBefore(record, endCut)))
        return { buffered, records: [] };
      assertDecodable(record);
    }
    return { buffered, records, erasure: consumedErasureOf(progress, batch, this.#serdes.key) };
  }

  /** Resolves with an empty batch to skip this one, or with undefined if there is nothing to deliver. */
  async #onUnreadable(buffered: BufferedBatch, thrown: unknown): Promise<OpenedBatch<Key, Value> | undefined> {
    const { progress, generation } = buffered;
    // A seek, a pause or a rebalance has dropped the batch during its decompression.
    if (generation !== progress.generation) return undefined;
    if (await this.#unreadable.skips(buffered, thrown)) return { buffered, records: [] };
    // The error follows the other partitions' records: all of them if they have an end, otherwise those in the buffer.
    // A group's partitions can change at any time, so a member does not wait for their ends.
    if (progress.end === undefined || this.#isInGroup) this.finish();
    progress.end = progress.position;
    this.noteEnds([progress]);
    return undefined;
  }

  /**
   * Runs for every batch, so it visits all partitions only when none of those that it remembers is still being read.
   */
  #isFinished(): boolean {
    if (this.isEmpty) return true;
    for (let last = this.#unfinished.at(-1); last !== undefined; last = this.#unfinished.at(-1)) {
      if (!last.isFinished && !last.isStopped) return false;
      this.#unfinished.pop();
    }
    this.#unfinished = [...this.#partitions.values()].filter(({ isFinished }) => !isFinished);
    return this.#unfinished.length === 0 && this.#partitions.size > 0 && !this.expectsMore();
  }
}

/** Decides which partitions are read. */
export interface PartitionSource {
  /** How long `close` waits for `idle` by default. */
  readonly closeTimeoutMs?: number;
  /** See `Consumer.isHistoryPartial`. */
  readonly isHistoryPartial?: boolean;
  /** Resolves when the reader has the partitions and their positions. Called once. */
  start(): Promise<void>;
  /** Throws if the application must not move to this offset. */
  checkSeek?(progress: PartitionProgress, offset: number, topicId: string | undefined): void;
  /** The application has moved to another position in this partition. */
  noteSeek?(progress: PartitionProgress): void;
  /** Asks running handlers to stop. */
  interrupt?(reason: DomainError): void;
  /** Resolves when no handler is running and no transaction is open. */
  idle?(): Promise<void>;
  /** Called once, after the reader is closed. `expired` is present if work in progress did not finish in time. */
  close(expired: DomainError | undefined): Promise<void>;
}
