/** The state of one open transaction: the calls that its work has made, and the identity that it writes with. */
import { DomainError } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import type { Identities } from './identity.ts';
import { MissedRecords } from './missed-records.ts';
import type { ProducerIdentity } from './window.ts';

/** Tracks the calls that a transaction's work starts. A failed call fails the transaction even if it is not awaited. */
export class CallsOfWork {
  readonly missed: MissedRecords = new MissedRecords();
  readonly #open = new Set<Promise<void>>();
  /** The first failure that the work cannot make up for. */
  #failure: DomainError | undefined;

  /** Why the transaction must not commit, if it must not. */
  get failure(): DomainError | undefined {
    return this.#failure ?? this.missed.failure;
  }

  noteError(error: DomainError | undefined): void {
    if (error !== undefined && !this.missed.isCurable(error)) this.#failure ??= error;
  }

  note(call: Promise<unknown>): Promise<void> {
    return call.then(
      () => undefined,
      (error: unknown) => this.noteError(toClientError(error)),
    );
  }

  /** Tracks a call that must finish before the commit. */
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

/** A transaction's only identity. A partition whose sequence breaks cannot recover, so the transaction fails. */
export class TransactionIdentity implements Identities {
  readonly transactionalId: string;
  readonly missed: MissedRecords;
  readonly #identity: ProducerIdentity;
  lastError: DomainError | undefined;

  constructor(transactionalId: string, identity: ProducerIdentity, missed: MissedRecords) {
    this.transactionalId = transactionalId;
    this.missed = missed;
    this.#identity = identity;
  }

  acquire(broken: ProducerIdentity | undefined): Promise<ProducerIdentity> {
    if (broken === undefined) return Promise.resolve(this.#identity);
    const text = `a write of ${this.transactionalId} failed, so its transaction is aborted`;
    this.lastError = new DomainError('OUT_OF_ORDER_SEQUENCE', text);
    return Promise.reject(this.lastError);
  }
}
