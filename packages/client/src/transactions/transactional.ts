/**
 * The transactional producer. `transaction` runs its caller's work, and commits if that and all its sends succeed.
 * Otherwise it aborts and throws.
 *
 * Each transaction uses its own `Producer`, under the identity that the coordinator issued for it, so nothing left over
 * from an earlier transaction can get into it. One transaction runs at a time, and a fenced producer stays fenced.
 */
import type { ProducerService } from '@fleetmq/gen/client/producer';
import { DomainError, isDomainError, randomId } from '@fleetmq/shared';
import { checkNextOffsets, GroupCalls, type GroupMemberRef, type PartitionOffset } from '../consumer/groups/calls.ts';
import type { GroupConsumer } from '../consumer/groups/group-consumer.ts';
import { historyOfMember } from '../consumer/groups/topic-history.ts';
import type { TransactedPosition, TransactionOutcome } from '../consumer/groups/transacted.ts';
import type { ConsumedRecord } from '../consumer/record.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkCloseBounds } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import type { ProducerDeps } from '../producer/deps.ts';
import { type ProducerCode, producerPart } from '../producer/on-demand.ts';
import { type ProducerOptions, withDefaults } from '../producer/options.ts';
import { Producer } from '../producer/producer.ts';
import { hasBounds } from '../producer/send-checks.ts';
import type { ProducerIdentity } from '../producer/window.ts';
import type { Channel, UnaryCall } from '../rpc/channel.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody, toDuration } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import type { Plain } from '../values/serde.ts';
import {
  checkTransactionalOptions,
  checkTransactionOptions,
  type TransactionalOptions,
  type TransactionOptions,
} from './options.ts';

/**
 * After this long without a transaction, the producer checks that the cluster still knows it. Producers that are idle
 * for days expire (`transactions.idle-max-ms`), and sends under an expired identity would fail.
 */
const restMaxMs = 3_600_000;

/**
 * The calls that a transaction's work can make. They need not be awaited: any failure aborts the transaction. The exception is a
 * record that is refused with TOPIC_NOT_FOUND, if the work creates the topic and sends the same record again.
 */
export interface Transaction<Key = Plain, Value = Plain> {
  /** Like a producer's `send`. Consumers see the records once the transaction commits. */
  readonly send: Producer<Key, Value>['send'];
  /** Like a producer's `sendBatch`. */
  readonly sendBatch: Producer<Key, Value>['sendBatch'];
  /**
   * Commits, with the transaction, the next offsets that a group should read. Omit `member` for a group without
   * members. For a group consumer, use the `consumer` option instead.
   */
  commitOffsets(groupId: string, offsets: readonly PartitionOffset[], member?: GroupMemberRef): Promise<void>;
}

/** Writes records, and optionally a group's offsets, atomically. Create one with `client.transactionalProducer()`. */
export class TransactionalProducer<Key = Plain, Value = Plain> implements AsyncDisposable {
  readonly #transactionalId: string;
  readonly #options: ProducerOptions<Key, Value>;
  readonly #timeoutMs: number;
  readonly #deps: ProducerDeps;
  readonly #coordinator: CoordinatorCalls;
  #identity: ProducerIdentity | undefined;
  /** All InitTransaction attempts share this ID until one succeeds, so that a late one cannot fence this producer. */
  #incarnationId: string | undefined;
  /** When the coordinator issued the identity. */
  #identifiedAtMs = 0;
  /** Whether this identity's transaction may still be open. */
  #mayBeOpen = false;
  /** Set only from the coordinator's response, because a fencing error from `work` may concern another producer. */
  #fenced: DomainError | undefined;
  #running: Promise<unknown> | undefined;
  #isClosed = false;

  constructor(given: TransactionalOptions<Key, Value>, deps: ProducerDeps) {
    const { transactionalId, transactionTimeoutMs = 60_000, ...options } = checkTransactionalOptions(given);
    withDefaults(options, deps.codecs); // Refuses an unsupported codec now, rather than in the first transaction.
    this.#transactionalId = transactionalId;
    this.#timeoutMs = transactionTimeoutMs;
    this.#options = options;
    this.#deps = deps;
    this.#coordinator = new CoordinatorCalls(deps.metadata);
  }

  /**
   * Runs `work` in a transaction, commits it, and resolves with the work's result. If it rejects, nothing was
   * committed, unless the error has `outcomeUnknown`: then everything may have been, and a `consumer` ends.
   *
   * @throws PRODUCER_FENCED if another producer has taken the `transactionalId`.
   * @throws TRANSACTION_ABORTED if the transaction timed out or an operator aborted it.
   * @throws STALE_EPOCH if the group has moved partitions of the `consumer` to other members.
   * @throws Whatever `work` or one of its sends throws.
   * @example
   * await producer.transaction(async (transaction) => {
   *   await transaction.send('debits', 'alice 5');
   *   await transaction.send('credits', 'bob 5');
   * });
   */
  async transaction<Result>(work: Work<Key, Value, Result>, options: TransactionOptions = {}): Promise<Result> {
    checkArgument('work', work, is.function);
    const { consumer } = checkTransactionOptions(options);
    if (this.#running !== undefined) {
      throw new DomainError(
        'INVALID_REQUEST',
        `${this.#transactionalId} has an open transaction: a producer runs one at a time`,
      );
    }
    const position = consumer?.beginTransaction();
    const running = this.#run(work, position);
    this.#running = running;
    try {
      return await running;
    } finally {
      this.#running = undefined;
      // If no outcome has been reported yet, nothing was committed.
      position?.end('aborted');
    }
  }

  /**
   * Processes a group's records exactly once, until the consumer ends. It calls `work` with the records that have arrived, in a
   * transaction that also commits their offsets. If a rebalance, a timeout or an outage aborts that, it logs a warning and
   * continues, and the records are delivered again. The consumer needs `commit: 'manual'`.
   *
   * @see docs/using/transactions.md#handling-failures
   * @throws Any other error of `transaction` or of the consumer, which is then closed.
   * @example
   * await producer.run(consumer, async (transaction, sales) => {
   *   await transaction.send(sales.map(({ value }) => ({ topic: 'invoices', value })));
   * });
   */
  async run<InputKey, InputValue>(
    consumer: GroupConsumer<InputKey, InputValue>,
    work: (
      transaction: Transaction<Key, Value>,
      records: readonly ConsumedRecord<InputKey, InputValue>[],
    ) => Promise<unknown>,
  ): Promise<void> {
    const { runTransactions } = await this.#deps.parts.load(producerPart, this.#bounds);
    await runTransactions(this, consumer, work, this.#deps.ports);
  }

  /**
   * Stops accepting transactions, and waits for the open one. `timeoutMs` defaults to `transactionTimeoutMs`, after
   * which the cluster aborts it.
   *
   * @throws TIMEOUT if the transaction is still open, as it always is when `close` is awaited inside its own work.
   */
  async close(options: CallBounds = {}): Promise<void> {
    const bounds = checkCloseBounds(options);
    this.#isClosed = true;
    const ended = Promise.resolve(this.#running?.catch(() => undefined));
    try {
      await withDeadline(ended, 'transaction', this.#deps.ports.timers, { timeoutMs: this.#timeoutMs, ...bounds });
    } finally {
      this.#deps.onClosed?.();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run<Result>(work: Work<Key, Value, Result>, position: TransactedPosition | undefined): Promise<Result> {
    if (this.#isClosed) throw new DomainError('CANCELLED', 'the producer is closed');
    if (this.#fenced !== undefined) {
      const text = `another producer has taken the transactional ID ${this.#transactionalId}: stop this one`;
      throw new DomainError('PRODUCER_FENCED', text, { cause: this.#fenced });
    }
    const identity = await this.#begin();
    let result: Result;
    try {
      result = await this.#work(identity, work, position);
    } catch (error) {
      await this.#giveUp();
      throw told(error, false);
    }
    const { outcome, reason } = await this.#commit();
    position?.end(outcome);
    if (outcome !== 'committed') throw reason;
    return result;
  }

  async #begin(): Promise<ProducerIdentity> {
    try {
      if (this.#mayBeOpen) await this.#settle();
      const identity = await this.#current();
      this.#mayBeOpen = true;
      return identity;
    } catch (error) {
      throw told(error, false);
    }
  }

  /** Commits the transaction. If that fails, `reason` holds the error. */
  async #commit(): Promise<{ readonly outcome: TransactionOutcome; readonly reason: unknown }> {
    let reason: unknown;
    try {
      await this.#end('commitTransaction');
      return { outcome: 'committed', reason };
    } catch (error) {
      reason = error;
    }
    try {
      const outcome = await this.#giveUp();
      return { outcome, reason: outcome === 'unknown' ? unsure(reason) : told(reason, false) };
    } catch (error) {
      return { outcome: 'unknown', reason: unsure(error) };
    }
  }

  async #work<Result>(
    identity: ProducerIdentity,
    work: Work<Key, Value, Result>,
    position: TransactedPosition | undefined,
  ): Promise<Result> {
    const transactionalId = this.#transactionalId;
    // Getting the identity has loaded the part.
    const { CallsOfWork, TransactionIdentity } = this.#deps.parts.loaded(producerPart) as ProducerCode;
    const calls = new CallsOfWork();
    const lists: Promise<void>[] = [];
    const onDelivery: ProducerOptions<Key, Value>['onDelivery'] = (report) => {
      calls.noteError(report.error);
      this.#options.onDelivery?.(report);
    };
    const writer = new TransactionIdentity(transactionalId, identity, calls.missed);
    const producer = new Producer<Key, Value>(
      { ...this.#options, acks: 'all', idempotent: true, onDelivery },
      { ...this.#deps, onClosed: () => undefined, transaction: writer },
    );
    const send = (...record: Parameters<typeof producer.send>): ReturnType<typeof producer.send> => {
      const receipt = producer.send(...record);
      // Some records fail without a delivery report. Closing the producer waits for the others, but the promise for a
      // list, or with a time limit, rejects slightly later.
      const noted = calls.note(receipt);
      const options = record.at(typeof record[0] === 'string' ? 2 : 1);
      if (Array.isArray(record[0]) || hasBounds(options)) lists.push(noted);
      return receipt;
    };
    try {
      const result = await work({
        send: send as Producer<Key, Value>['send'],
        sendBatch: (...asked) => calls.follow(producer.sendBatch(...asked)),
        commitOffsets: (...asked) => calls.follow(this.#commitOffsets(identity, ...asked)),
      });
      await calls.ended();
      const transaction = { transactionalId, ...identity };
      await Promise.all([producer.close(), ...lists, position?.commitIn(transaction, this.#bounds)]);
      if (calls.failure !== undefined) throw calls.failure;
      return result;
    } catch (error) {
      // Requests still in flight are rejected once the abort ends the epoch.
      await producer.close({ timeoutMs: 1 }).catch(() => undefined);
      throw error;
    }
  }

  /** Tries to abort. The caller gets the original error, unless the producer has since been fenced. */
  async #giveUp(): Promise<TransactionOutcome> {
    if (this.#fenced !== undefined) return 'unknown';
    try {
      return await this.#settle();
    } catch (error) {
      if (!isDomainError(error) || error.code === 'PRODUCER_FENCED') throw error;
      // The next transaction retries the abort first.
      return 'unknown';
    }
  }

  /** Aborts the transaction that may be open, unless its commit has already succeeded. */
  async #settle(): Promise<'committed' | 'aborted'> {
    try {
      await this.#end('abortTransaction');
      return 'aborted';
    } catch (error) {
      if (isDomainError(error) && error.code === 'UNKNOWN_PRODUCER') {
        // Producers expire only after days with no open transaction. The next transaction gets a new identity.
        this.#identity = undefined;
        this.#mayBeOpen = false;
        return 'aborted';
      }
      if (!isDomainError(error) || error.code !== 'TRANSACTION_COMMITTED') throw error;
      await this.#end('commitTransaction');
      return 'committed';
    }
  }

  /** The identity of the next transaction. */
  async #current(): Promise<ProducerIdentity> {
    const identity = this.#identity;
    if (identity === undefined) return await this.#init();
    if (this.#deps.ports.clock.monotonicMs() - this.#identifiedAtMs < restMaxMs) return identity;
    try {
      // Sending the old identity ensures that this producer is the one fenced if another has taken the ID.
      return await this.#init(identity);
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'UNKNOWN_PRODUCER') throw error;
      return await this.#init();
    }
  }

  async #init(known?: ProducerIdentity): Promise<ProducerIdentity> {
    const transactionalId = this.#transactionalId;
    const timeout = toDuration(this.#timeoutMs);
    this.#incarnationId ??= randomId(this.#deps.ports.random);
    const who = known ?? { incarnationId: this.#incarnationId };
    const request = { clientId: this.#deps.clientId, transactionalId, timeout, ...who };
    return await this.#identify(async (methods, channel, call) =>
      checkBody(await channel.unary(methods.initTransaction, request, call), 'producer id'),
    );
  }

  /** Makes a coordinator call that returns an identity. PRODUCER_FENCED from it fences this producer permanently. */
  async #identify(
    run: (methods: typeof ProducerService.method, channel: Channel, call: UnaryCall) => Promise<ProducerIdentity>,
  ): Promise<ProducerIdentity> {
    const { parts } = this.#deps;
    const { method } = (parts.loaded(producerPart) ?? (await parts.load(producerPart, this.#bounds))).ProducerService;
    try {
      const { producerId, producerEpoch } = await this.#coordinator.call(this.#bounds, (channel, call) =>
        run(method, channel, call),
      );
      this.#identifiedAtMs = this.#deps.ports.clock.monotonicMs();
      this.#identity = { producerId, producerEpoch };
      this.#incarnationId = undefined;
      return this.#identity;
    } catch (error) {
      if (isDomainError(error) && error.code === 'PRODUCER_FENCED') this.#fenced = error;
      throw error;
    }
  }

  async #end(method: 'commitTransaction' | 'abortTransaction'): Promise<void> {
    const transactionalId = this.#transactionalId;
    const request = { clientId: this.#deps.clientId, transactionalId, ...this.#identity };
    await this.#identify(async (methods, channel, call) =>
      checkBody(
        method === 'commitTransaction'
          ? await channel.unary(methods.commitTransaction, request, call)
          : await channel.unary(methods.abortTransaction, request, call),
        'end of the transaction',
      ),
    );
    this.#mayBeOpen = false;
  }

  async #commitOffsets(
    identity: ProducerIdentity,
    ...[groupId, offsets, member]: Parameters<Transaction['commitOffsets']>
  ): Promise<void> {
    checkArgument('groupId', groupId, is.string);
    checkNextOffsets(offsets);
    const transaction = { transactionalId: this.#transactionalId, ...identity };
    const history = member && historyOfMember.get(member);
    const named = offsets.map((entry) => history?.identify(entry) ?? entry);
    const results = await new GroupCalls(this.#deps, groupId).commit(member, named, this.#bounds, transaction);
    for (const { error } of results) if (error !== undefined) throw error;
  }

  get #bounds(): CallBounds {
    return { timeoutMs: this.#options.deliveryTimeoutMs ?? 120_000 };
  }
}

type Work<Key, Value, Result> = (transaction: Transaction<Key, Value>) => Promise<Result>;

/**
 * Returns the error for a commit whose outcome is unknown. That includes PRODUCER_FENCED, because a successful response
 * may have been lost before another producer took over.
 */
function unsure(reason: unknown): unknown {
  return isDomainError(reason) && reason.code === 'TRANSACTION_ABORTED' ? reason : told(reason, true);
}

/** Returns the error with `outcomeUnknown` and `retriable` set for the whole transaction rather than for one call. */
function told(reason: unknown, mayCount: boolean): unknown {
  if (!isDomainError(reason) || !(mayCount || reason.outcomeUnknown)) return reason;
  const { code, message } = reason;
  const what = mayCount ? 'the transaction may have been committed' : 'the transaction was not committed';
  const options = { outcomeUnknown: mayCount, cause: reason, ...(mayCount && { retriable: false }) };
  return new DomainError(code, `${what}: ${message}`, options);
}
