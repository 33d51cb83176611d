/** The state of one open transaction: the calls that its work has made, and the identity that it writes with. */
import { DomainError } from '@fleetmq/shared';
import { toClientError } from '../rpc/errors.ts';
import type { Identities } from './identity.ts';
import type { ProducerIdentity } from './window.ts';

/** Tracks the calls that a transaction's work starts. A failed call fails the transaction even if it is not awaited. */
export class CallsOfWork {
  /** The first failure. */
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
  readonly #identity: ProducerIdentity;
  lastError: DomainError | undefined;

  constructor(transactionalId: string, identity: ProducerIdentity) {
    this.transactionalId = transactionalId;
    this.#identity = identity;
  }

  acquire(broken: ProducerIdentity | undefined): Promise<ProducerIdentity> {
    if (broken === undefined) return Promise.resolve(this.#identity);
    const text = `a write of ${this.transactionalId} failed, so its transaction is aborted`;
    this.lastError = new DomainError('OUT_OF_ORDER_SEQUENCE', text);
    return Promise.reject(this.lastError);
  }
}
