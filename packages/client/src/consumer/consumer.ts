/**
 * The public consumer: an async iterable of records or batches. It starts on the first pull, is read by one loop, and
 * ends where `until` says. Each partition's records arrive once and in offset order, and partitions interleave as they
 * arrive.
 *
 * The position advances per batch in `batches` and `polls`, and per record in `for await`. Requesting the next item
 * marks the previous one as processed. Leaving the loop closes the consumer. Overlapping calls of `next` are served in
 * order.
 */

import {
  type Deferred,
  type DomainError,
  deferred,
  formatTopicPartition,
  isHistoryCursor,
  type Offset,
  type Timers,
} from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkBounds, checkCloseBounds } from '../options/call-bounds.ts';
import { checkNoOptions, is, wholeNumber } from '../options/check-options.ts';
import { cancelled } from '../rpc/errors.ts';
import type { PartitionRef, Position } from '../rpc/offsets.ts';
import { withDeadline } from '../rpc/retry.ts';
import { codec, type Serde } from '../values/serde.ts';
import { checkArgument, checkPartition, checkPartitions, checkPosition, notAssigned } from './arguments.ts';
import type { Cut } from './cut.ts';
import { nonEmptySelectionOf, selectionOf } from './keys.ts';
import { NamedPartitions } from './named-partitions.ts';
import { type ConsumerDeps, type ConsumerOptions, checkConsumerOptions, type ReaderOptions } from './options.ts';
import { originOf } from './plan.ts';
import type { PartitionProgress } from './progress.ts';
import { type OpenedBatch, type PartitionSource, RecordReader } from './reader.ts';
import type { ConsumedBatch, ConsumedRecord } from './record.ts';
import { recordIterator } from './record-iterator.ts';

/**
 * Reads records from one or more partitions. Create it with `client.consumer()`, and read it with one `for await` loop
 * over the consumer itself, `batches()` or `polls()`. Leaving the loop closes the consumer.
 *
 * The consumer retries transient errors. The loop throws a `DomainError` for the others, such as `TOPIC_NOT_FOUND` and
 * `OFFSET_OUT_OF_RANGE`, after delivering the records that were already fetched.
 *
 * @example
 * const consumer = client.consumer({ topic: 'jobs', from: 'earliest', until: 'end', value: codec.string });
 * for await (const { offset, value } of consumer) console.log(offset, value);
 */
export class Consumer<Key = Uint8Array, Value = Uint8Array>
  implements AsyncIterable<ConsumedRecord<Key, Value>>, AsyncDisposable
{
  readonly #reader: RecordReader<Key, Value>;
  readonly #source: PartitionSource;
  readonly #signal: AbortSignal | undefined;
  readonly #onClosed: (() => void) | undefined;
  readonly #timers: Timers;
  /** Resolves with the reason when a caller of `close` stops waiting for work in progress. */
  readonly #expired = deferred<DomainError>();
  /** Exists from the first pull, and resolves when the application's loop has ended. */
  #loop: Deferred<void> | undefined;
  #starting: Promise<void> | undefined;
  #readable: Promise<void> | undefined;
  #closed: Promise<void> | undefined;

  constructor(
    reader: RecordReader<Key, Value>,
    source: PartitionSource,
    { signal, onClosed, ports }: Pick<ReaderOptions<Key, Value>, 'signal'> & Pick<ConsumerDeps, 'onClosed' | 'ports'>,
  ) {
    this.#reader = reader;
    this.#source = source;
    this.#signal = signal;
    this.#onClosed = onClosed;
    this.#timers = ports.timers;
    if (signal === undefined) return;
    if (signal.aborted) this.#abort();
    else signal.addEventListener('abort', this.#abort, { once: true });
  }

  /** The partitions that this consumer reads, including paused ones. It is empty until the consumer has started. */
  get assignment(): readonly PartitionRef[] {
    return [...this.#reader.partitions].map(({ topic, partition }) => ({ topic, partition }));
  }

  /**
   * Whether `from: { last }` may have missed older records, because a partition was offline or the brokers were still
   * indexing its keys. The value is known once the consumer has started. If the consumer started without
   * an offline partition, that partition's own last records follow when it returns.
   */
  get isHistoryPartial(): boolean {
    return this.#source.isHistoryPartial ?? false;
  }

  /** The offset of the next record to deliver, or undefined if the partition is not assigned, or not yet. */
  position(topic: string, partition: number): Offset | undefined {
    return this.#progressOf(topic, partition)?.position;
  }

  /**
   * The distance from the position to the high watermark that the leader last reported, or undefined if the partition
   * is not assigned. It makes no request. Kafka: `currentLag()`.
   */
  lag(topic: string, partition: number): number | undefined {
    return this.#progressOf(topic, partition)?.lag;
  }

  /**
   * Resolves when the starting offsets are known. The first pull calls it automatically. Await it before you produce
   * records that a consumer starting at `'latest'` must see. A loop or `run` does not wait for unavailable partitions, but
   * this call does.
   */
  start(none?: undefined): Promise<void> {
    checkNoOptions('start()', none);
    this.#starting ??= this.#source.start();
    return this.#starting;
  }

  /** Resolves when at least some partitions can be read. */
  #untilReadable(): Promise<void> {
    this.#readable ??= Promise.race([this.start(), this.#reader.partlyStarted.promise]);
    return this.#readable;
  }

  /** Like `#untilReadable`, except that closing the consumer in the meantime is not an error. */
  protected async begin(): Promise<void> {
    try {
      await this.#untilReadable();
    } catch (error) {
      if (!this.#reader.signal.aborted) throw error;
    }
  }

  /**
   * Stops delivering these partitions until `resume`, starting with the next record. Without an argument it pauses
   * every partition, including those assigned later, and can be called before the consumer starts. Unlike in Kafka, a
   * pause survives rebalances. A paused member stays in its group.
   *
   * @throws `INVALID_REQUEST` for a partition that was never assigned to this consumer.
   */
  pause(partitions?: readonly PartitionRef[]): void {
    if (partitions !== undefined) checkPartitions('partitions', partitions);
    this.#reader.pause(partitions);
  }

  /**
   * Resumes these partitions where they were paused. Without an argument it ends every pause, including the pause of
   * partitions assigned later.
   *
   * @throws `INVALID_REQUEST` for a partition that was never assigned to this consumer.
   */
  resume(partitions?: readonly PartitionRef[]): void {
    if (partitions !== undefined) checkPartitions('partitions', partitions);
    this.#reader.resume(partitions);
  }

  /**
   * Continues a partition at another position and discards its prefetched records. An end set by `until` still applies.
   * After a backward `seek`, a group's commits follow the new position.
   *
   * @throws `INVALID_REQUEST` if the partition is not assigned to this consumer.
   * @throws `TOPIC_NOT_FOUND` in a group, if the offset belongs to a topic that has since been deleted and recreated.
   * Pass a record or its `topicId` to say which topic you mean.
   * @example
   * await consumer.seek({ topic: 'jobs', partition: 0 }, new Date('2026-03-01T08:00Z'));
   */
  async seek(
    partition: PartitionRef & { readonly topicId?: string },
    position: Position,
    bounds: CallBounds = {},
  ): Promise<void> {
    checkPartition('partition', partition);
    checkPosition('position', position);
    const checked = checkBounds('seek()', bounds);
    await this.#untilReadable();
    if (this.#reader.partition(partition.topic, partition.partition) === undefined) await this.start();
    const progress = this.#reader.partition(partition.topic, partition.partition);
    if (progress === undefined) throw notAssigned(formatTopicPartition(partition.topic, partition.partition));
    if (typeof position === 'number') this.#source.checkSeek?.(progress, position, partition.topicId);
    const place = { topic: progress.topic, partition: progress.partition, position };
    const [cut] = (await this.#reader.resolveCuts([place], checked)) as [Cut];
    this.#reader.move(progress, cut.start as Offset, originOf(position));
    progress.startCut = cut;
    this.#source.noteSeek?.(progress);
  }

  /**
   * Yields one partition's batch at a time. This is faster than iterating over single records.
   *
   * @example
   * for await (const { records } of consumer.batches()) await insertRows(records);
   */
  async *batches(none?: undefined): AsyncGenerator<ConsumedBatch<Key, Value>, void, undefined> {
    checkNoOptions('batches()', none);
    this.#reader.claim();
    try {
      for (let batch = await this.#next(); batch !== undefined; batch = await this.#next()) {
        const { progress } = batch.buffered;
        const consumed = this.#handOver(batch);
        if (consumed === undefined) continue;
        try {
          if (consumed.records.length > 0) yield consumed;
          progress.settle();
        } finally {
          progress.letGo();
        }
      }
    } finally {
      await this.#endLoop();
    }
  }

  /**
   * Waits for a batch, then yields every batch that has arrived from any partition, in order of arrival. Use it for
   * work that should cover many partitions at once, such as a transaction. Kafka: `poll()`.
   */
  async *polls(none?: undefined): AsyncGenerator<readonly ConsumedBatch<Key, Value>[], void, undefined> {
    checkNoOptions('polls()', none);
    this.#reader.claim();
    try {
      for (let first = await this.#next(); first !== undefined; first = await this.#next()) {
        const held: PartitionProgress[] = [];
        const polled: ConsumedBatch<Key, Value>[] = [];
        const take = (batch: OpenedBatch<Key, Value>): void => {
          const consumed = this.#handOver(batch);
          if (consumed === undefined) return;
          held.push(batch.buffered.progress);
          if (consumed.records.length > 0) polled.push(consumed);
        };
        try {
          take(first);
          for await (const batch of this.#reader.arrived()) take(batch);
          if (polled.length > 0) yield polled;
          for (const progress of held) progress.settle();
        } finally {
          for (const progress of held) progress.letGo();
        }
      }
    } finally {
      await this.#endLoop();
    }
  }

  [Symbol.asyncIterator](): AsyncIterator<ConsumedRecord<Key, Value>, void, undefined> {
    this.#reader.claim();
    return recordIterator(this.#reader, { next: () => this.#next(), end: () => this.#endLoop() });
  }

  /**
   * Stops delivering records and ends the loop or `run`. A group consumer then waits for running handlers and an open
   * transaction, commits the processed records, and leaves its group.
   *
   * The wait lasts at most `timeoutMs`, which defaults to the option `closeTimeoutMs` (30,000 ms), or until `signal`
   * aborts. After that, the handlers' signal aborts, their records stay uncommitted, and `close` still resolves.
   *
   * `close` waits for the body of a `for await` loop only if you pass `timeoutMs`, so that the body itself can await
   * `close()`. Do not await it inside a handler or a transaction, where it would wait for itself until the timeout.
   *
   * In an outage, committing and leaving the group each take up to 5 s more.
   *
   * @example
   * process.once('SIGTERM', () => consumer.close({ timeoutMs: 20_000 }));
   */
  async close(bounds: CallBounds = {}): Promise<void> {
    const { timeoutMs, signal } = checkCloseBounds(bounds);
    // The default must not cut short the timeout of an earlier call.
    const waitMs = timeoutMs ?? (this.#closed === undefined ? this.#source.closeTimeoutMs : undefined);
    this.#closed ??= this.#close(timeoutMs !== undefined);
    withDeadline(this.#closed, 'closing the consumer', this.#timers, { timeoutMs: waitMs, signal }).catch(
      this.#expired.resolve,
    );
    await this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  readonly #abort = (): void => {
    if (this.#closed === undefined) this.#reader.abort(this.#signal?.reason);
    this.#source.interrupt?.(cancelled(this.#signal?.reason));
    // A loop closes the consumer when it has finished its current item.
    if (!this.#reader.isClaimed) void this.close();
  };

  async #close(waitsForLoop: boolean): Promise<void> {
    await this.#reader.close();
    const finishWork = async (): Promise<undefined> => {
      if (waitsForLoop) await this.#loop?.promise;
      await this.#source.idle?.();
    };
    const expired = await Promise.race([finishWork(), this.#expired.promise]);
    this.#signal?.removeEventListener('abort', this.#abort);
    await this.#source.close(expired);
    this.#onClosed?.();
  }

  #endLoop(): Promise<void> {
    this.#loop?.resolve();
    return this.close();
  }

  #progressOf(topic: string, partition: number): PartitionProgress | undefined {
    checkArgument('topic', topic, is.string);
    checkArgument('partition', partition, wholeNumber);
    return this.#reader.partition(topic, partition);
  }

  /**
   * Delivers a batch, which the application holds until `letGo` is called on its partition. Returns undefined if a seek
   * or a pause has made the batch stale.
   */
  #handOver(batch: OpenedBatch<Key, Value>): ConsumedBatch<Key, Value> | undefined {
    const { buffered, records } = batch;
    const { progress } = buffered;
    if (buffered.generation !== progress.generation) return undefined;
    this.#reader.count(records.length);
    const nextOffset = this.#reader.endOf(batch) as Offset;
    progress.deliver(nextOffset, endOfRecords(records));
    progress.hold();
    const { topic, partition, highWatermark } = progress;
    return { topic, partition, nextOffset, highWatermark, records };
  }

  async #next(): Promise<OpenedBatch<Key, Value> | undefined> {
    this.#loop ??= deferred();
    if (this.#starting === undefined && this.#reader.signal.aborted) throw cancelled(this.#reader.signal.reason);
    await this.begin();
    return await this.#reader.next();
  }
}

/** Returns the offset after the last record, or 0 if there are no records. */
export function endOfRecords(records: readonly ConsumedRecord<unknown, unknown>[]): number {
  return (records.at(-1)?.offset ?? -1) + 1;
}

/** Creates a consumer without a group. Throws INVALID_REQUEST or INVALID_CONFIG. */
export function createConsumer<Key, Value>(
  given: ConsumerOptions<Key, Value>,
  deps: ConsumerDeps,
): Consumer<Key, Value> {
  const options = checkConsumerOptions(given, deps.ports);
  const { onDenied = warnOfDenied, key: serde = codec.bytes as Serde<Key> } = options;
  const report = async (keys: readonly Uint8Array[]): Promise<void> => {
    try {
      await onDenied(keys.map((key) => serde.decode(key)));
    } catch (error) {
      console.warn('fleetmq: onDenied failed:', error);
    }
  };
  const select = isHistoryCursor(options.from) ? selectionOf : nonEmptySelectionOf;
  const selection = select(options.onlyKeys, options.key);
  const skipsDenied = options.onDenied !== undefined;
  const reader = new RecordReader(options, deps, selection && { ...selection, skipsDenied }, report);
  return new Consumer(reader, new NamedPartitions(options, deps, reader), { ...options, ...deps });
}

function warnOfDenied({ length }: readonly unknown[]): void {
  console.warn(`fleetmq: a feed continues without ${length} of its keys, whose membership has ended (see onDenied)`);
}
