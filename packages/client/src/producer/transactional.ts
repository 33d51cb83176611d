/**
 * A producer whose records count together or not at all, with the offsets of what was read for them. `transaction` runs its caller's work,
 * and commits when that and everything that was sent in it has succeeded; else it aborts, and throws what went wrong.
 *
 * Each transaction is a producer of its own under the one identity that the coordinator gave for it, so that nothing that is left of an earlier
 * one can get into it. One transaction at a time. A producer that was fenced stays so.
 */
import { ProducerService } from '@fleetmq/gen/client/producer';
import { DomainError, isDomainError, randomId } from '@fleetmq/shared';
import { checkNextOffsets, GroupCalls, type GroupMemberRef, type PartitionOffset } from '../consumer/group/calls.ts';
import type { GroupConsumer } from '../consumer/group/group-consumer.ts';
import type { TransactedPosition, TransactionOutcome } from '../consumer/group/transacted.ts';
import type { CallBounds } from '../metadata.ts';
import type { Channel, UnaryCall } from '../rpc/channel.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody, toClientError, toDuration } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import type { Plain } from '../serde.ts';
import type { Identities } from './identity.ts';
import { checkProducerOptions, inRange, type ProducerOptions, timerMsMax } from './options.ts';
import { Producer, type ProducerDeps } from './producer.ts';
import type { ProducerIdentity } from './window.ts';

export interface TransactionalOptions<Key, Value>
  extends Omit<ProducerOptions<Key, Value>, 'acks' | 'idempotent' | 'onDelivery'> {
  /** The same after each restart of the program: who comes with it fences who had it before. 1 to 249 characters. */
  readonly transactionalId: string;
  /** So long a transaction may be open; then the cluster aborts it. Default 60,000 ms, at most what the brokers allow (15 min). */
  readonly transactionTimeoutMs?: number;
}

/**
 * After so long without a transaction the cluster is asked whether it still knows the producer: it forgets those that rest for days
 * (`transactions.idle-max-ms`), and what was sent under such an identity would fail.
 */
const restMaxMs = 3_600_000;

/** What a transaction may do. Not to be used after it. */
export interface Transaction<Key = Plain, Value = Plain> {
  /** As those of a producer. None of these calls needs to be awaited: a failure aborts the transaction. */
  readonly send: Producer<Key, Value>['send'];
  readonly sendBatch: Producer<Key, Value>['sendBatch'];
  /**
   * The next offsets that the group is to read, which count when the transaction is committed. For those of a group consumer use the option
   * `consumer`. `member`: who commits; absent for a group without members.
   */
  commitOffsets(groupId: string, offsets: readonly PartitionOffset[], member?: GroupMemberRef): Promise<void>;
}

export interface TransactionOptions {
  /**
   * All that this consumer has handed over by the end of the work counts with the transaction. If that fails, the consumer hands it over
   * again, or another member of its group does: do not repeat the work with records that you have kept. Needs `commit: 'manual'`.
   */
  readonly consumer?: Pick<GroupConsumer, 'beginTransaction'>;
}

export class TransactionalProducer<Key = Plain, Value = Plain> implements AsyncDisposable {
  readonly #options: TransactionalOptions<Key, Value>;
  readonly #timeoutMs: number;
  readonly #deps: ProducerDeps;
  readonly #coordinator: CoordinatorCalls;
  #identity: ProducerIdentity | undefined;
  /** Of all attempts to take the id until one is answered: one that comes late must not fence this producer. */
  #incarnationId: string | undefined;
  /** When the coordinator has given the identity. */
  #identifiedAtMs = 0;
  /** It is not known that the transaction of this identity is over. */
  #mayBeOpen = false;
  /** What the coordinator has said, who alone knows: the work may have failed for another producer. */
  #fenced: DomainError | undefined;
  #running: Promise<unknown> | undefined;
  #isClosed = false;

  /** INVALID_CONFIG, UNSUPPORTED_CODEC. */
  constructor(options: TransactionalOptions<Key, Value>, deps: ProducerDeps) {
    // Callers without types may leave it out.
    const { transactionalId = '', transactionTimeoutMs = 60_000 } = options;
    inRange('the length of transactionalId', transactionalId.length, 1, 249);
    checkProducerOptions(options as TransactionalOptions<never, never>, deps.codecs);
    this.#timeoutMs = inRange('transactionTimeoutMs', transactionTimeoutMs, 1, timerMsMax);
    this.#options = options;
    this.#deps = deps;
    this.#coordinator = new CoordinatorCalls(deps.metadata);
  }

  /**
   * Runs `work`, commits, and resolves with its result: then readers can see all of it. When it rejects nothing counts, unless the error has
   * `outcomeUnknown`: then all of it may count, and a `consumer` ends. PRODUCER_FENCED: another producer has the id.
   * TRANSACTION_ABORTED: it took too long. STALE_EPOCH: the group has given partitions of the `consumer` to other members.
   */
  async transaction<Result>(work: Work<Key, Value, Result>, { consumer }: TransactionOptions = {}): Promise<Result> {
    if (this.#running !== undefined) {
      throw new DomainError(
        'INVALID_REQUEST',
        `${this.#options.transactionalId} has an open transaction: one at a time`,
      );
    }
    const position = consumer?.beginTransaction();
    const running = this.#run(work, position);
    this.#running = running;
    try {
      return await running;
    } finally {
      this.#running = undefined;
      // Unless its end has been told, nothing of it was committed.
      position?.end('aborted');
    }
  }

  /**
   * Takes no other transaction, and waits for the open one, bounded by `timeoutMs`, default `transactionTimeoutMs`: then the cluster aborts it.
   * TIMEOUT: it is still open, as it always is for its own work: close the producer behind it.
   */
  async close(bounds: CallBounds = {}): Promise<void> {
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
      const text = `another producer has ${this.#options.transactionalId} now: stop this one`;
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

  /** `reason`: why it is not committed. */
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
    const { transactionalId } = this.#options;
    const calls = new CallsOfWork();
    const onDelivery: ProducerOptions<Key, Value>['onDelivery'] = ({ error }) => {
      calls.failure ??= error;
    };
    const producer = new Producer<Key, Value>(
      { ...this.#options, acks: 'all', idempotent: true, onDelivery },
      { ...this.#deps, onClosed: () => undefined, transaction: new TransactionIdentity(transactionalId, identity) },
    );
    const send = (...record: Parameters<typeof producer.send>): ReturnType<typeof producer.send> => {
      const receipt = producer.send(...record);
      // Some records never get as far as a delivery. The others are waited for when the producer is closed.
      void calls.note(receipt);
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
      await Promise.all([producer.close(), position?.commitIn(transaction, this.#bounds)]);
      if (calls.failure !== undefined) throw calls.failure;
      return result;
    } catch (error) {
      // What is still on its way is refused once the epoch is over.
      await producer.close({ timeoutMs: 1 }).catch(() => undefined);
      throw error;
    }
  }

  /** What went wrong before is what the caller gets to hear, unless the producer has lost its place since. */
  async #giveUp(): Promise<TransactionOutcome> {
    if (this.#fenced !== undefined) return 'unknown';
    try {
      return await this.#settle();
    } catch (error) {
      if (!isDomainError(error) || error.code === 'PRODUCER_FENCED') throw error;
      // The next transaction begins with it.
      return 'unknown';
    }
  }

  /** Aborts what may be open, unless its commit has come through. */
  async #settle(): Promise<'committed' | 'aborted'> {
    try {
      await this.#end('abortTransaction');
      return 'aborted';
    } catch (error) {
      if (isDomainError(error) && error.code === 'UNKNOWN_PRODUCER') {
        // Only who has nothing open is ever forgotten, after days. The next transaction begins with a new identity.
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
      // As who it was: if another producer has the id by now, it is this one that has to stop.
      return await this.#init(identity);
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'UNKNOWN_PRODUCER') throw error;
      return await this.#init();
    }
  }

  async #init(known?: ProducerIdentity): Promise<ProducerIdentity> {
    const { transactionalId } = this.#options;
    const timeout = toDuration(this.#timeoutMs);
    this.#incarnationId ??= randomId(this.#deps.ports.random);
    const who = known ?? { incarnationId: this.#incarnationId };
    const request = { clientId: this.#deps.clientId, transactionalId, timeout, ...who };
    return await this.#identify(async (channel, call) =>
      checkBody(await channel.unary(ProducerService.method.initTransaction, request, call), 'producer id'),
    );
  }

  /** Whoever is told here that another producer has the id is so for good. */
  async #identify(run: (channel: Channel, call: UnaryCall) => Promise<ProducerIdentity>): Promise<ProducerIdentity> {
    try {
      const { producerId, producerEpoch } = await this.#coordinator.call(this.#bounds, run);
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
    const { transactionalId } = this.#options;
    const request = { clientId: this.#deps.clientId, transactionalId, ...this.#identity };
    await this.#identify(async (channel, call) =>
      checkBody(
        method === 'commitTransaction'
          ? await channel.unary(ProducerService.method.commitTransaction, request, call)
          : await channel.unary(ProducerService.method.abortTransaction, request, call),
        'end of the transaction',
      ),
    );
    this.#mayBeOpen = false;
  }

  async #commitOffsets(
    identity: ProducerIdentity,
    ...[groupId, offsets, member]: Parameters<Transaction['commitOffsets']>
  ): Promise<void> {
    checkNextOffsets(offsets);
    const transaction = { transactionalId: this.#options.transactionalId, ...identity };
    const results = await new GroupCalls(this.#deps, groupId).commit(member, offsets, this.#bounds, transaction);
    for (const { error } of results) if (error !== undefined) throw error;
  }

  get #bounds(): CallBounds {
    return { timeoutMs: this.#options.deliveryTimeoutMs ?? 120_000 };
  }
}

type Work<Key, Value, Result> = (transaction: Transaction<Key, Value>) => Promise<Result>;

/** What the work of a transaction has begun. Whoever does not await a call hears of its failure all the same: the transaction fails. */
class CallsOfWork {
  /** The first one. */
  failure: DomainError | undefined;
  readonly #open = new Set<Promise<void>>();

  note(call: Promise<unknown>): Promise<void> {
    return call.then(
      () => undefined,
      (error: unknown) => {
        this.failure ??= toClientError(error);
      },
    );
  }

  /** Has to be over before the commit. */
  follow(call: Promise<void>): Promise<void> {
    const noted = this.note(call);
    this.#open.add(noted);
    void noted.then(() => this.#open.delete(noted));
    return call;
  }

  async ended(): Promise<void> {
    while (this.#open.size > 0) await Promise.all(this.#open);
  }
}

/**
 * The end of a transaction was asked for, and nobody has said which one it was. Also PRODUCER_FENCED leaves that open: an answer may have been lost
 * before another producer came.
 */
function unsure(reason: unknown): unknown {
  return isDomainError(reason) && reason.code === 'TRANSACTION_ABORTED' ? reason : told(reason, true);
}

/** With `outcomeUnknown` and `retriable` as they are for the transaction: those of a single call in it say nothing to who hears of the whole. */
function told(reason: unknown, mayCount: boolean): unknown {
  if (!isDomainError(reason) || !(mayCount || reason.outcomeUnknown)) return reason;
  const { code, message } = reason;
  const what = mayCount ? 'the transaction may have been committed' : 'nothing of the transaction counts';
  const options = { outcomeUnknown: mayCount, cause: reason, ...(mayCount && { retriable: false }) };
  return new DomainError(code, `${what}: ${message}`, options);
}

/** The one identity of a transaction. A partition that cannot go on under it cannot be saved. */
class TransactionIdentity implements Identities {
  readonly transactionalId: string;
  readonly #identity: ProducerIdentity;
  lastError: DomainError | undefined;

  constructor(transactionalId: string, identity: ProducerIdentity) {
    this.transactionalId = transactionalId;
    this.#identity = identity;
  }

  acquire(broken: ProducerIdentity | undefined): Promise<ProducerIdentity> {
    if (broken === undefined) return Promise.resolve(this.#identity);
    const text = `a write of ${this.transactionalId} was lost, so that its transaction is aborted`;
    this.lastError = new DomainError('OUT_OF_ORDER_SEQUENCE', text);
    return Promise.reject(this.lastError);
  }
}
