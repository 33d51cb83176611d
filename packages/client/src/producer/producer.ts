/**
 * The producer as callers see it. Takes records, finds room for each and hands them to the queues of their topic; the sender does
 * the rest. Order: records of one partition leave in the order in which `send` took them, also while the topic's metadata is
 * still on its way or callers wait for memory.
 *
 * `send` answers with a receipt per record. `trySend` and `sendBatch` make no promise per record: their failures are told to
 * `onDelivery`, and else thrown by the next `flush` or `close`, so none is lost in silence.
 * Bounds: the budget (bytes, records, waiting callers) covers everything that was accepted and is not settled.
 */
import type { Codecs } from '@fleetmq/record';
import { type Checksum, DomainError, isTopicName } from '@fleetmq/shared';
import type { CallBounds, Metadata } from '../metadata.ts';
import type { ClientPorts } from '../ports.ts';
import { toClientError } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import { type Plain, plainSerde, type Serde } from '../serde.ts';
import { Budget, type Later } from './budget.ts';
import { DeliveryReports } from './delivery-reports.ts';
import { type Identities, IdentitySource } from './identity.ts';
import { type CheckedOptions, checkProducerOptions, type ProducerOptions } from './options.ts';
import { Packer } from './packer.ts';
import {
  type Accepted,
  acceptRecord,
  awaitPlace,
  keepRecord,
  type ProducerRecord,
  type Receipt,
  type SendOptions,
} from './record.ts';
import { Sender } from './sender.ts';
import { TopicQueues } from './topic-queues.ts';

export interface ProducerDeps {
  readonly metadata: Metadata;
  readonly clientId: string;
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly later: Later;
  readonly ports: ClientPorts;
  /** The producer is that of one transaction. */
  readonly transaction?: (Identities & { readonly transactionalId: string }) | undefined;
  /** Runs when the producer has been closed. */
  readonly onClosed?: () => void;
}

/** After a look at the clock so many more records take their time from it: a look for each would be a tenth of what a small record costs. */
const recordsPerTime = 63;

export class Producer<Key = Plain, Value = Plain> implements AsyncDisposable {
  readonly #options: CheckedOptions;
  readonly #deps: ProducerDeps;
  readonly #serdes: { readonly key: Serde<Key>; readonly value: Serde<Value> };
  readonly #wallMs: () => number;
  readonly #budget: Budget;
  readonly #sender: Sender;
  readonly #reports: DeliveryReports;
  readonly #queues: TopicQueues;
  /** Callers that wait for memory; what comes later stands behind them. */
  readonly #entering = new Set<Promise<void>>();
  /** The last flush, for everybody who closes: from its begin on nothing more is taken. */
  #closing: Promise<void> | undefined;

  constructor(options: ProducerOptions<Key, Value>, deps: ProducerDeps) {
    this.#options = checkProducerOptions(options as ProducerOptions<never, never>, deps.codecs);
    this.#deps = deps;
    this.#serdes = {
      key: options.key ?? (plainSerde as unknown as Serde<Key>),
      value: options.value ?? (plainSerde as unknown as Serde<Value>),
    };
    const { acks, requestTimeoutMs, requestBytes, requestsMax, bufferBytes, bufferRecords } = this.#options;
    const { transaction, metadata, ports } = deps;
    const { clock, timers } = ports;
    this.#wallMs = () => Math.floor(clock.wallMs());
    this.#budget = new Budget({ bytesMax: bufferBytes, recordsMax: bufferRecords, timers, later: deps.later });
    this.#reports = new DeliveryReports(this.#budget, options.onDelivery);
    this.#sender = new Sender(
      {
        clientId: deps.clientId,
        transactionalId: transaction?.transactionalId,
        acks,
        requestTimeoutMs,
        requestBytes,
        requestsMax,
      },
      {
        ports,
        metadata,
        identities: transaction ?? new IdentitySource(metadata, deps.clientId, requestTimeoutMs),
        isPressed: () => this.#budget.hasWaiters,
        onSettled: this.#reports.settle,
        onRetry: options.onRetry,
      },
    );
    const build = { ...this.#options.build, transactional: transaction !== undefined };
    this.#queues = new TopicQueues(this.#options, {
      metadata,
      ports,
      budget: this.#budget,
      sender: this.#sender,
      reports: this.#reports,
      packer: new Packer({ build, checksum: deps.checksum }),
      random: options.random ?? ports.random,
      partitioner: options.partitioner,
    });
  }

  /** Estimated bytes and number of records that are accepted and not settled. */
  get buffered(): { readonly bytes: number; readonly records: number } {
    return { bytes: this.#budget.usedBytes, records: this.#budget.usedRecords };
  }

  /**
   * Sends one record, or many, and resolves with where they lie. Waits for memory when the buffer is full.
   * Errors: what the record is refused for, or TIMEOUT (not retriable) when its outcome is unknown.
   */
  send(topic: string, value: Value | null, options?: SendOptions<Key>): Promise<Receipt>;
  send(records: readonly ProducerRecord<Key, Value>[]): Promise<Receipt[]>;
  send(
    target: string | readonly ProducerRecord<Key, Value>[],
    value?: Value | null,
    options: SendOptions<Key> = {},
  ): Promise<Receipt | Receipt[]> {
    try {
      if (typeof target === 'string') return this.#sendOne(this.#accept(target, value as Value | null, options));
      return this.#sendMany(target.map((record) => this.#accept(record.topic, record.value, record)));
    } catch (error) {
      return Promise.reject(error);
    }
  }

  /** Takes a record if there is room for it now. Makes no promise for it: see `onDelivery` and `flush`. */
  trySend(topic: string, value: Value | null, options: SendOptions<Key> = {}): boolean {
    const record = this.#accept(topic, value, options);
    if (!this.#budget.tryTake(record.cost)) {
      this.#sender.wake();
      return false;
    }
    this.#queues.enter(record, undefined);
    return true;
  }

  /** Takes all records, waiting for memory as needed; resolves once they are buffered, not written. See `onDelivery`, `flush`. */
  async sendBatch(records: Iterable<ProducerRecord<Key, Value>>, bounds: CallBounds = {}): Promise<void> {
    let nowMs = 0;
    let timedRecords = 0;
    for (const input of records) {
      if (timedRecords-- === 0) {
        nowMs = this.#wallMs();
        timedRecords = recordsPerTime;
      }
      const record = this.#accept(input.topic, input.value, input, nowMs);
      if (this.#budget.tryTake(record.cost)) {
        this.#queues.enter(record, undefined);
      } else {
        await this.#enterInTurn([record], (kept) => this.#queues.enter(kept, undefined), bounds);
        timedRecords = 0;
      }
    }
  }

  /**
   * Resolves when everything that was accepted before is settled. Throws when a record failed whose caller holds no promise
   * and no `onDelivery` was given; each failure is thrown once.
   */
  async flush(bounds: CallBounds = {}): Promise<void> {
    await withDeadline(this.#settleAll(), 'flush', this.#deps.ports.timers, bounds);
    this.#reports.throwUnreported();
  }

  /**
   * Flushes, then takes nothing more. Throws as `flush` does. Without `timeoutMs` each record has the rest of its own time (see
   * `deliveryTimeoutMs`), and fails with its own error. Who closes it again meanwhile waits for the same records; whose time is over
   * first breaks them off.
   */
  async close(bounds: CallBounds = {}): Promise<void> {
    if (this.#queues.isEnded) return;
    if (this.#closing === undefined) {
      this.#closing = this.flush();
      this.#closing.catch(() => undefined); // Whoever waits gets it; there may be nobody any more.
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
    if (this.#queues.isEnded) return;
    this.#queues.end(new DomainError('CANCELLED', 'the producer was closed before the record was sent'));
    this.#deps.onClosed?.();
  }

  #accept(topic: string, value: Value | null, options: SendOptions<Key>, nowMs: number = this.#wallMs()): Accepted {
    if (this.#closing !== undefined) throw new DomainError('CANCELLED', 'the producer is closed');
    if (!this.#queues.known.has(topic) && !isTopicName(topic)) {
      throw new DomainError('INVALID_REQUEST', `"${topic}" is no topic name`);
    }
    return acceptRecord(topic, value, options, this.#serdes, nowMs);
  }

  #sendOne(record: Accepted): Promise<Receipt> {
    return this.#sendNow(record) ?? (this.#sendInTurn([record])[0] as Promise<Receipt>);
  }

  /** Those that find no room wait as one caller: there may be more of them than callers may wait. */
  #sendMany(records: readonly Accepted[]): Promise<Receipt[]> {
    const receipts: Promise<Receipt>[] = [];
    for (const record of records) {
      const receipt = this.#sendNow(record);
      if (receipt === undefined) break;
      receipts.push(receipt);
    }
    return Promise.all(receipts.concat(this.#sendInTurn(records.slice(receipts.length))));
  }

  /** Undefined: there is no room. */
  #sendNow(record: Accepted): Promise<Receipt> | undefined {
    if (!this.#budget.tryTake(record.cost)) return undefined;
    const { tell, receipt } = awaitPlace();
    this.#queues.enter(record, tell);
    return receipt();
  }

  #sendInTurn(records: readonly Accepted[]): Promise<Receipt>[] {
    const places = records.map(awaitPlace);
    let next = 0;
    const enter = (record: Accepted): void => this.#queues.enter(record, places[next++]?.tell);
    this.#enterInTurn(records, enter, {}).catch((error) => {
      for (const { tell } of places.slice(next)) tell(toClientError(error));
    });
    return places.map(({ receipt }) => receipt());
  }

  /** `enter` gets each record when it has its room. */
  async #enterInTurn(
    records: readonly Accepted[],
    enter: (record: Accepted) => void,
    bounds: CallBounds,
  ): Promise<void> {
    this.#sender.wake();
    const { timeoutMs = this.#options.deliveryTimeoutMs, signal } = bounds;
    const kept = records.map(keepRecord);
    const sizes = records.map(({ cost }) => cost);
    const turn = this.#budget.take({ sizes, timeoutMs, signal }, (index) => enter(kept[index] as Accepted));
    this.#entering.add(turn);
    try {
      await turn;
    } finally {
      this.#entering.delete(turn);
    }
  }

  async #settleAll(): Promise<void> {
    await Promise.allSettled(this.#entering);
    await this.#queues.flush();
  }
}
