/**
 * The producer's public API. It accepts records, reserves buffer space for each and passes them to their topic's
 * queues. The records of a partition are sent in the order they were accepted, even while metadata is pending or
 * callers wait for space.
 *
 * `send` returns a receipt for each record. `trySend` and `sendBatch` create no promise per record: their failures go
 * to `onDelivery`, or else are thrown by the next `flush` or `close`, so none goes unnoticed. The budget limits
 * everything that is accepted but not settled.
 */
import { DomainError, isTopicName, recognizeAcrossCopies, whenAborted } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCloseBounds } from '../options/call-bounds.ts';
import { is, show } from '../options/check-options.ts';
import { cancelled, toClientError, withOutcome } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import { type Plain, plainSerde, type Serde } from '../values/serde.ts';
import { Budget, type Share } from './budget.ts';
import { DeliveryReports } from './delivery-reports.ts';
import type { ProducerDeps } from './deps.ts';
import { completeSpread } from './forwarding.ts';
import { producerPart } from './on-demand.ts';
import { type CheckedOptions, checkProducerOptions, type ProducerOptions, withDefaults } from './options.ts';
import { PendingPipeline } from './pending-pipeline.ts';
import type { Pipeline } from './pipeline.ts';
import { allReceipts, awaitPlace, type Receipt } from './receipts.ts';
import {
  type Accepted,
  acceptRecord,
  keepRecord,
  type ProducerRecord,
  type RecordInput,
  type SendOptions,
  withContext,
} from './record.ts';
import { boundsOf, checkListOptions, checkRecordKeys, checkSendKeys } from './send-checks.ts';
import type { SendTrace } from './tracing-hooks.ts';

/** This many more records reuse one clock reading, which would otherwise be a tenth of a small record's cost. */
const recordsPerTime = 63;

const noOptions = {};
const optionNames = ['key', 'headers'] as const;
const contentNames = ['key', 'value', 'headers'] as const;
const recordsRule = is.rule(
  'a list of { topic, value }',
  (value) => typeof value === 'object' && Symbol.iterator in Object(value),
);

/**
 * Batches records and sends them to their partitions. Create one with `client.producer()` and share it. By default it
 * waits for all in-sync replicas, and its retries neither duplicate nor reorder records.
 */
export class Producer<Key = Plain, Value = Plain> implements AsyncDisposable {
  readonly #options: CheckedOptions;
  readonly #deps: ProducerDeps;
  readonly #serdes: { readonly key: Serde<Key>; readonly value: Serde<Value> };
  readonly #wallMs: () => number;
  readonly #budget: Budget;
  readonly #reports: DeliveryReports;
  #pipeline: Pipeline;
  /** The calls that are waiting for buffer space. Later calls queue after them. */
  readonly #entering = new Set<Promise<void>>();
  /** The final flush, which all `close` calls share. No records are accepted once it starts. */
  #closing: Promise<void> | undefined;
  #stopListening: (() => void) | undefined;

  constructor(given: ProducerOptions<Key, Value>, deps: ProducerDeps) {
    const options = checkProducerOptions(given);
    this.#options = withDefaults(options, deps.codecs);
    this.#deps = deps;
    this.#serdes = {
      key: options.key ?? (plainSerde as unknown as Serde<Key>),
      value: options.value ?? (plainSerde as unknown as Serde<Value>),
    };
    const { bufferBytes, bufferRecords } = this.#options;
    const { ports } = deps;
    const { clock, timers } = ports;
    this.#wallMs = () => Math.floor(clock.wallMs());
    this.#budget = new Budget({
      bytesMax: bufferBytes,
      recordsMax: bufferRecords,
      timers,
      later: deps.later,
      hasStall: () => this.#pipeline.hasStall(),
    });
    this.#reports = new DeliveryReports(this.#budget, options.onDelivery);
    const setup = { options: this.#options, hooks: options, deps, budget: this.#budget, reports: this.#reports };
    this.#pipeline =
      deps.parts.loaded(producerPart)?.createPipeline(setup) ??
      new PendingPipeline(setup, (pipeline) => {
        this.#pipeline = pipeline;
      });
    if (deps.disconnecting?.aborted === true) this.#end();
    else this.#stopListening = deps.disconnecting && whenAborted(deps.disconnecting, () => this.#end());
  }

  /** The estimated size and the number of the records that are neither acknowledged nor failed yet. */
  get buffered(): { readonly bytes: number; readonly records: number } {
    return { bytes: this.#budget.usedBytes, records: this.#budget.usedRecords };
  }

  /**
   * Sends a record that is given as one object. That is a `ProducerRecord`, or a consumed record as a `ForwardedRecord`.
   *
   * @example
   * await producer.send({ ...record, topic: 'archive' });
   */
  send(record: RecordInput<Key, Value>, bounds?: CallBounds): Promise<Receipt>;
  /**
   * Sends several records, and resolves with their receipts in the same order. If the client finds one invalid, none is
   * sent. The write is not atomic: if only some fail later, the error names their indexes and the rest are written.
   *
   * @example
   * await producer.send(orders.map((order) => ({ topic: 'orders', key: order.customer, value: order })));
   */
  send(records: readonly RecordInput<Key, Value>[], bounds?: CallBounds): Promise<Receipt[]>;
  /** Sends a record or a list of records, if only the running program knows which. */
  // The compiler reports a mistake against the last overload that has the call's number of arguments. That is this one for
  // one argument, and the next one otherwise.
  send(records: RecordInput<Key, Value> | readonly RecordInput<Key, Value>[]): Promise<Receipt | Receipt[]>;
  /**
   * Sends a record, and resolves with its partition and offset once it is acknowledged. It waits while the buffer is
   * full. A record that the broker refuses fails alone, without the rest of its batch. `timeoutMs` and `signal` end the
   * wait, but a record that was accepted is still sent.
   *
   * @throws INVALID_REQUEST, RECORD_TOO_LARGE, TOPIC_NOT_FOUND or PARTITION_NOT_FOUND if the record is refused.
   * @throws LIMIT_EXCEEDED if the buffer stays full for `deliveryTimeoutMs`.
   * @throws TIMEOUT with `outcomeUnknown` if the record may have been written.
   * @example
   * const { partition, offset } = await producer.send('orders', 'one coffee', { key: 'alice' });
   */
  send(topic: string, value: Value | null, options?: SendOptions<Key> & CallBounds): Promise<Receipt>;
  send(
    target: string | RecordInput<Key, Value> | readonly RecordInput<Key, Value>[],
    value?: Value | null | CallBounds,
    options: SendOptions<Key> = noOptions,
  ): Promise<Receipt | Receipt[]> {
    const trace = this.#deps.ports.tracing?.startSend(target);
    let sent: Promise<Receipt | Receipt[]>;
    try {
      const bounds = boundsOf(typeof target === 'string' ? options : value);
      if (bounds?.signal?.aborted) throw cancelled(bounds.signal.reason);
      if (typeof target === 'string')
        sent = this.#sendOne(this.#acceptValue(target, value as Value | null, options, trace));
      else if (Array.isArray(target)) sent = this.#sendMany(this.#acceptList(target, value, trace));
      else sent = this.#sendOne(this.#acceptObject(target as RecordInput<Key, Value>, value, trace));
      if (bounds !== undefined) sent = this.#within(bounds, sent);
    } catch (error) {
      sent = Promise.reject(error);
    }
    return trace?.follow(sent) ?? sent;
  }

  /**
   * Buffers a record, or returns false if the buffer is full. A delivery failure goes to `onDelivery`, or else is
   * thrown by the next `flush` or `close`.
   *
   * @throws INVALID_REQUEST or RECORD_TOO_LARGE for an invalid record.
   */
  trySend(topic: string, value: Value | null, options: SendOptions<Key> = noOptions): boolean {
    // If the record is not buffered, the span never ends and is therefore never exported.
    const trace = this.#deps.ports.tracing?.startSend(topic);
    const record = this.#acceptValue(topic, value, options, trace);
    if (!this.#budget.tryTake(record.cost) && !this.#tryTakeReserve(record)) {
      this.#pipeline.wake();
      return false;
    }
    this.#pipeline.enter(record, undefined);
    trace?.close();
    return true;
  }

  /**
   * Buffers records, waiting for space as needed, and resolves before they are written. This is the fastest way to send
   * many. A delivery failure goes to `onDelivery`, or else is thrown by the next `flush` or `close`. `timeoutMs` limits
   * each wait for space, and defaults to `deliveryTimeoutMs`.
   *
   * @throws INVALID_REQUEST or RECORD_TOO_LARGE with the index of an invalid record. Only the records before it are
   * sent.
   * @throws LIMIT_EXCEEDED if the buffer stays full.
   * @example
   * await producer.sendBatch(lines.map((value) => ({ topic: 'logs', value })));
   * await producer.flush();
   */
  sendBatch(records: Iterable<RecordInput<Key, Value>>, options: CallBounds = noOptions): Promise<void> {
    const trace = this.#deps.ports.tracing?.startSend(records);
    const buffered = this.#bufferAll(records, options, trace);
    return trace?.follow(buffered) ?? buffered;
  }

  async #bufferAll(
    records: Iterable<RecordInput<Key, Value>>,
    options: CallBounds,
    trace: SendTrace | undefined,
  ): Promise<void> {
    checkArgument('records', records, recordsRule);
    const bounds = options === noOptions ? options : checkBounds('sendBatch()', options);
    let index = 0;
    let nowMs = 0;
    let timedRecords = 0;
    for (const input of records) {
      if (timedRecords-- === 0) {
        nowMs = this.#wallMs();
        timedRecords = recordsPerTime;
      }
      const record = this.#acceptAt(index++, input, trace, nowMs);
      if (this.#budget.tryTake(record.cost)) {
        this.#pipeline.enter(record, undefined);
      } else {
        await this.#enterInTurn([record], (kept) => this.#pipeline.enter(kept, undefined), bounds);
        timedRecords = 0;
      }
    }
  }

  /**
   * Sends lingering batches now, and waits until every earlier record is acknowledged or has failed. By default it has
   * no timeout beyond each record's `deliveryTimeoutMs`.
   *
   * @throws The first failure of a record from `trySend` or `sendBatch`, once, unless `onDelivery` is set.
   * @throws TIMEOUT or CANCELLED if it stops waiting. The records are still sent.
   */
  async flush(options: CallBounds = {}): Promise<void> {
    const bounds = checkBounds('flush()', options);
    await withDeadline(this.#settleAll(), 'flush', this.#deps.ports.timers, bounds);
    this.#reports.throwUnreported();
  }

  /**
   * Stops accepting records, and flushes. If `timeoutMs` expires or `signal` aborts first, the remaining records fail.
   * Concurrent calls wait for the same records, and the earliest timeout applies.
   *
   * @throws What `flush` throws.
   */
  async close(options: CallBounds = {}): Promise<void> {
    const bounds = checkCloseBounds(options);
    if (this.#pipeline.isEnded) return;
    if (this.#closing === undefined) {
      this.#closing = this.flush();
      this.#closing.catch(() => undefined); // Callers get the error, but they may all have stopped waiting.
    }
    try {
      await withDeadline(this.#closing, 'flush', this.#deps.ports.timers, bounds);
    } finally {
      this.#end();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  #end(): void {
    if (this.#pipeline.isEnded) return;
    this.#closing ??= Promise.resolve();
    this.#stopListening?.();
    this.#pipeline.end(new DomainError('CANCELLED', 'the producer was closed before the record was sent'));
    this.#deps.onClosed?.();
  }

  #accept(
    topic: string,
    value: Value | null,
    options: SendOptions<Key>,
    trace: SendTrace | undefined,
    nowMs: number = this.#wallMs(),
  ): Accepted {
    if (this.#closing !== undefined) throw new DomainError('CANCELLED', 'the producer is closed');
    if (!this.#pipeline.known.has(topic) && !(typeof topic === 'string' && isTopicName(topic))) {
      throw new DomainError('INVALID_REQUEST', `topic is ${show(topic)}, which is not a valid topic name`);
    }
    const record = acceptRecord(topic, value, options, this.#serdes, nowMs, this.#options.recordBytes);
    return trace === undefined ? record : trace.attach(record);
  }

  #acceptValue(topic: string, value: Value | null, given: SendOptions<Key>, trace: SendTrace | undefined): Accepted {
    const options = completeSpread(given, optionNames);
    checkSendKeys(options);
    return this.#accept(topic, value, options, trace);
  }

  #acceptList(records: readonly RecordInput<Key, Value>[], extra: unknown, trace: SendTrace | undefined): Accepted[] {
    checkListOptions(extra);
    return Array.from(records, (record, index) => this.#acceptAt(index, record, trace, this.#wallMs()));
  }

  #acceptObject(input: RecordInput<Key, Value>, extra: unknown, trace: SendTrace | undefined): Accepted {
    const record = completeSpread(input, contentNames) as ProducerRecord<Key, Value>;
    if (!('value' in Object(record))) {
      const text = `send() was given ${show(record)}, expected a topic and a value, { topic, value }, or a list of those`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    checkListOptions(extra);
    checkRecordKeys(record);
    return this.#accept(record.topic, record.value, record, trace);
  }

  #acceptAt(index: number, input: RecordInput<Key, Value>, trace: SendTrace | undefined, nowMs: number): Accepted {
    try {
      const record = completeSpread(input, contentNames) as ProducerRecord<Key, Value>;
      checkRecordKeys(record);
      return this.#accept(record.topic, record.value, record, trace, nowMs);
    } catch (error) {
      throw withContext(`records[${index}]`, error);
    }
  }

  async #within<Result>(bounds: CallBounds, sent: Promise<Result>): Promise<Result> {
    try {
      await withDeadline(Promise.allSettled([sent]), 'send', this.#deps.ports.timers, bounds);
    } catch (error) {
      throw withOutcome(toClientError(error), true);
    }
    return await sent;
  }

  #tryTakeReserve(record: Accepted): boolean {
    return this.#budget.tryTakeReserve(record.cost, () => this.#pipeline.shareOf(record));
  }

  #sendOne(record: Accepted): Promise<Receipt> {
    return this.#sendNow(record) ?? (this.#sendInTurn([record])[0] as Promise<Receipt>);
  }

  /** Records that do not fit in the buffer wait as one caller, because they may outnumber the limit on waiters. */
  #sendMany(records: readonly Accepted[]): Promise<Receipt[]> {
    const receipts: Promise<Receipt>[] = [];
    for (const record of records) {
      const receipt = this.#sendNow(record);
      if (receipt === undefined) break;
      receipts.push(receipt);
    }
    return allReceipts(receipts.concat(this.#sendInTurn(records.slice(receipts.length))));
  }

  /** Returns undefined if the buffer is full. */
  #sendNow(record: Accepted): Promise<Receipt> | undefined {
    if (!this.#budget.tryTake(record.cost)) return undefined;
    const { tell, receipt } = awaitPlace();
    this.#pipeline.enter(record, tell);
    return receipt();
  }

  #sendInTurn(records: readonly Accepted[]): Promise<Receipt>[] {
    const places = records.map(awaitPlace);
    const waiting = new Map(places.entries());
    const enter = (record: Accepted, index: number): void => {
      waiting.delete(index);
      this.#pipeline.enter(record, places[index]?.tell);
    };
    this.#enterInTurn(records, enter, {}).catch((error) => {
      for (const { tell } of waiting.values()) tell(toClientError(error));
    });
    return places.map(({ receipt }) => receipt());
  }

  /** Calls `enter` for each record once its buffer space is reserved. */
  async #enterInTurn(
    records: readonly Accepted[],
    enter: (record: Accepted, index: number) => void,
    bounds: CallBounds,
  ): Promise<void> {
    this.#pipeline.wake();
    const { timeoutMs = this.#options.deliveryTimeoutMs, signal } = bounds;
    const kept = records.map(keepRecord);
    const sizes = records.map(({ cost }) => cost);
    const shareOf = (index: number): Share | undefined => this.#pipeline.shareOf(kept[index] as Accepted);
    const turn = this.#budget.take({ sizes, shareOf, timeoutMs, signal }, (index) =>
      enter(kept[index] as Accepted, index),
    );
    this.#entering.add(turn);
    try {
      await turn;
    } finally {
      this.#entering.delete(turn);
    }
  }

  async #settleAll(): Promise<void> {
    await Promise.allSettled(this.#entering);
    await this.#pipeline.flush();
  }
}
recognizeAcrossCopies(Producer, 'Producer');
