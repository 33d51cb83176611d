/**
 * This broker's transaction coordinators, and the calls that producers, operators and partition leaders make to them. A
 * call that has to wait for a transaction to end is evaluated again afterward, as if its caller had retried it.
 */
import {
  type Decision,
  decodeTransactionRecord,
  type EndRequest,
  type EnlistRequest,
  encodeTransactionRecord,
  findNamedTransaction,
  type InitRequest,
  type NamingCaller,
  type NextIdentity,
  type ProducerIdentity,
  type Resolved,
  type ResolveRequest,
  type TransactionalProducer,
  type TransactionCaller,
  TransactionCoordinator,
  type TransactionLimits,
  type TransactionRecord,
} from '@fleetmq/coordinator';
import { type ListenerName, partitionOfId, transactionsTopic } from '@fleetmq/metadata';
import { type DomainError, isDomainError, type Logger } from '@fleetmq/shared';
import type { Replica } from '../partitions/replica.ts';
import { Coordinators, type CoordinatorsOptions } from './coordinators.ts';
import type { TransactionEnds, TransactionHost } from './transaction-ends.ts';

export interface TransactionsOptions extends CoordinatorsOptions {
  readonly limits: TransactionLimits;
  readonly ends: TransactionEnds;
  readonly logger: Logger;
}

/** The listener on which a call arrived, and the signal that cancels it. */
export interface TransactionCall {
  readonly listener: ListenerName;
  readonly signal: AbortSignal;
}

export interface ProducerView {
  readonly producer: TransactionalProducer;
  /** How long the coordinator has seen the producer in its current phase. */
  readonly ageMs: number;
}

const warningIntervalMs = 600_000;

export class Transactions implements Disposable {
  readonly #coordinators: Coordinators<TransactionCoordinator, TransactionRecord>;
  readonly #options: TransactionsOptions;
  #nextWarningMs = 0;

  constructor(options: TransactionsOptions) {
    this.#options = options;
    const create = (): TransactionCoordinator => new TransactionCoordinator(options.limits);
    this.#coordinators = new Coordinators(
      {
        topic: transactionsTopic,
        idField: 'transactional_id',
        create,
        encode: encodeTransactionRecord,
        decode: decodeTransactionRecord,
        // A restore needs only the decisions about open transactions, so an empty transaction changes nothing for it.
        isIdle: (_, { value }) => value?.phase === 'idle',
        attend: (host) => this.#goOn(host),
      },
      options,
    );
  }

  [Symbol.dispose](): void {
    this.#coordinators[Symbol.dispose]();
  }

  /** See `Coordinators.wake`. */
  wake(): void {
    this.#coordinators.wake();
  }

  /** See `Coordinators.idleOffsetsOf`. */
  idleOffsetsOf(replica: Replica): number {
    return this.#coordinators.idleOffsetsOf(replica);
  }

  /** See `Coordinators.hosts`. */
  hosts(): Generator<TransactionHost, void> {
    return this.#coordinators.hosts();
  }

  init(request: InitRequest, call: TransactionCall): Promise<ProducerIdentity> {
    return this.#untilEnded(request.transactionalId, call, (coordinator) => {
      const { transactionalId } = request;
      if (
        coordinator.producers.size >= this.#options.limits.producersMax &&
        !coordinator.producers.has(transactionalId)
      )
        this.#warnOfLimit(transactionalId);
      return coordinator.init(request);
    });
  }

  #warnOfLimit(transactionalId: string): void {
    const { clock, logger, limits } = this.#options;
    if (clock.monotonicMs() < this.#nextWarningMs) return;
    this.#nextWarningMs = clock.monotonicMs() + warningIntervalMs;
    logger.warn(
      { transactionalId, limit: limits.producersMax },
      'transactions.per-partition is reached: each new transactional ID evicts an idle one, or is refused if none is idle',
    );
  }

  end(request: EndRequest, call: TransactionCall): Promise<ProducerIdentity> {
    let resolved: EndRequest | undefined;
    return this.#untilEnded(request.transactionalId, call, (coordinator) => {
      resolved ??= coordinator.resolveEnd(request);
      return coordinator.end(resolved);
    });
  }

  async enlist(request: EnlistRequest): Promise<void> {
    for (;;) {
      const host = await this.#hostOf(request.transactionalId, 'internal');
      // A deposed coordinator may not know that the transaction has ended.
      if (await host.callForCertain((coordinator) => coordinator.enlist(request))) return;
      await this.#options.ends.finish(host, request.transactionalId);
    }
  }

  /** Returns one of these transactions that the caller has initialized, if there is one. Rejects with the errors of `findNamedTransaction`. */
  async findNamed(ids: readonly string[], caller: NamingCaller): Promise<TransactionCaller | undefined> {
    const partitionCount = this.#options.watch.image.topicByName(transactionsTopic)?.partitionCount ?? 1;
    const byCoordinator = Map.groupBy(ids, (id) => partitionOfId(id, partitionCount));
    const found = await Promise.all([...byCoordinator.values()].map((own) => this.#findNamedAt(own, caller)));
    return found.find((transaction) => transaction !== undefined);
  }

  async #findNamedAt(ids: readonly string[], caller: NamingCaller): Promise<TransactionCaller | undefined> {
    for (;;) {
      const host = await this.#hostOf(ids[0] as string, 'internal');
      const found = await host.call((coordinator) => {
        const producers = ids.flatMap((id) => coordinator.find(id) ?? []);
        return findNamedTransaction(producers, caller);
      });
      // A deposed coordinator may not know the ID, and the records would then outlive an abort. A stale epoch is fenced anyway.
      if (found === undefined) return await host.read(() => undefined);
      const { transactionalId, identity } = found;
      if (identity !== 'ending') return { transactionalId, ...identity };
      await this.#options.ends.finish(host, transactionalId);
    }
  }

  /** Creates the coordinators' topic in the background. The next call that needs it tries again after a failure. */
  createTopic(): void {
    this.#coordinators.createTopic().catch(assertDomainError);
  }

  async resolve(request: ResolveRequest, { listener, signal }: TransactionCall): Promise<Resolved> {
    for (;;) {
      const host = await this.#hostOf(request.transactionalId, listener);
      signal.throwIfAborted();
      const decide = (coordinator: TransactionCoordinator) => coordinator.resolve(request);
      // A deposed coordinator would return an earlier transaction. A write to that is fenced, but ending it succeeds.
      const resolved = await (request.purpose === 'write' ? host.call(decide) : host.callForCertain(decide));
      if (resolved !== undefined) return resolved;
      await this.#options.ends.finish(host, request.transactionalId);
    }
  }

  /** Returns whether there was a transaction to abort. */
  async forceAbort(
    transactionalId: string,
    only: ProducerIdentity | undefined,
    { listener, signal }: TransactionCall,
  ): Promise<boolean> {
    const host = await this.#hostOf(transactionalId, listener);
    const isAborted = await host.call((coordinator) => coordinator.forceAbort(transactionalId, only));
    if (isAborted && !signal.aborted) await this.#options.ends.finish(host, transactionalId);
    return isAborted;
  }

  /** Rejects with UNKNOWN_PRODUCER for an unknown transactional ID. */
  async describe(transactionalId: string, listener: ListenerName): Promise<ProducerView> {
    const host = await this.#hostOf(transactionalId, listener);
    return host.call((coordinator, { nowMs }) => {
      const producer = coordinator.producerOf(transactionalId);
      return { answer: { producer, ageMs: coordinator.ageMs(producer, nowMs) }, records: [] };
    });
  }

  /** Returns the producers that this broker coordinates, in no particular order. */
  async list(onCorrupt?: (partition: number, reason: string) => void): Promise<ProducerView[]> {
    const lists = (await this.#coordinators.all(onCorrupt)).map((host) =>
      host.call((coordinator, { nowMs }) => {
        const answer = [...coordinator.producers.keys()].map((transactionalId) => {
          const producer = coordinator.producerOf(transactionalId);
          return { producer, ageMs: coordinator.ageMs(producer, nowMs) };
        });
        return { answer, records: [] };
      }),
    );
    return (await Promise.all(lists)).flat();
  }

  /**
   * Completes the transactions that timed out or that an earlier coordinator left unfinished, because no client may
   * ever ask about them again.
   */
  #goOn(host: TransactionHost): void {
    // Whatever cannot be stored now is retried in a second, and the delay is harmless.
    host.callAll((coordinator) => coordinator.settle()).catch(assertDomainError);
    for (const { transactionalId } of host.coordinator.ending()) {
      this.#options.ends.finish(host, transactionalId).catch((error: unknown) => {
        assertDomainError(error);
        const fields = { transactionalId, reason: error.message };
        this.#options.logger.info(fields, 'transaction completion deferred to the next coordinator');
      });
    }
  }

  async #untilEnded(
    transactionalId: string,
    { listener, signal }: TransactionCall,
    decide: (coordinator: TransactionCoordinator) => Decision<NextIdentity, TransactionRecord>,
  ): Promise<ProducerIdentity> {
    for (let isFirst = true; ; isFirst = false) {
      const host = await this.#hostOf(transactionalId, listener);
      // A caller that has canceled may have retried elsewhere, and this call must not take the next epoch from it.
      signal.throwIfAborted();
      // A deposed coordinator may not know of the caller's latest writes, and would take the call for a retry.
      const next = await (isFirst ? host.callForCertain(decide) : host.call(decide));
      if (next !== undefined) return next;
      await this.#options.ends.finish(host, transactionalId);
    }
  }

  #hostOf(transactionalId: string, listener: ListenerName): Promise<TransactionHost> {
    return this.#coordinators.hostOf(transactionalId, listener);
  }
}

/** Rethrows any other error. */
function assertDomainError(error: unknown): asserts error is DomainError {
  if (!isDomainError(error)) throw error;
}
