/**
 * Obtains producer IDs from the cluster. All partitions of a producer start with one shared identity. A partition whose
 * sequence breaks continues with its own next epoch (KIP-360), so an abandoned batch that is still in flight is refused
 * instead of landing after newer ones.
 *
 * These IDs serve only idempotence. A duplicate request wastes at most one ID, so requests are retried freely.
 */
import { ProducerService } from '@fleetmq/gen/client/producer';
import type { DomainError } from '@fleetmq/shared';
import { checkBody, toClientError } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { ProducerIdentity } from './window.ts';

/** Supplies producer IDs to partitions. */
export interface Identities {
  /** Why the last request failed; undefined once one succeeded. */
  readonly lastError: DomainError | undefined;
  /** Returns the shared identity, or the successor of an identity whose sequence has broken. */
  acquire(broken: ProducerIdentity | undefined, signal: AbortSignal): Promise<ProducerIdentity>;
}

export class IdentitySource implements Identities {
  readonly #metadata: Metadata;
  readonly #clientId: string;
  readonly #timeoutMs: number;
  #shared: Promise<ProducerIdentity> | undefined;
  lastError: DomainError | undefined;

  constructor(metadata: Metadata, clientId: string, timeoutMs: number) {
    this.#metadata = metadata;
    this.#clientId = clientId;
    this.#timeoutMs = timeoutMs;
  }

  async acquire(broken: ProducerIdentity | undefined, signal: AbortSignal): Promise<ProducerIdentity> {
    if (broken !== undefined) return await this.#ask(signal, broken);
    this.#shared ??= this.#ask(signal);
    try {
      return await this.#shared;
    } catch (error) {
      this.#shared = undefined;
      throw error;
    }
  }

  async #ask(signal: AbortSignal, before?: ProducerIdentity): Promise<ProducerIdentity> {
    const request = { clientId: this.#clientId, ...before };
    try {
      const { producerId, producerEpoch } = await this.#metadata.hedgedCall(
        { timeoutMs: this.#timeoutMs, signal },
        async (channel, call) =>
          checkBody(await channel.unary(ProducerService.method.initTransaction, request, call), 'producer id'),
      );
      this.lastError = undefined;
      return { producerId, producerEpoch };
    } catch (thrown) {
      this.lastError = toClientError(thrown);
      throw this.lastError;
    }
  }
}
