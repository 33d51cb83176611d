/**
 * Decides which transaction a commit or abort means, if its epoch is not the current one. Usually it is a retry, and means the
 * transaction of that epoch. But a write that names its transaction only in its records has no epoch (named.ts), so its caller has no
 * reason to read the next epoch from a response, and may end every transaction with the one that InitTransaction returned.
 *
 * A request must never succeed as a retry while such writes are open, because its caller would take them for committed or aborted.
 *
 * For that caller, a delayed copy of a request looks the same as the next request, and can end a transaction early. A producer is
 * therefore no longer taken for such a caller once it has used a later epoch, or has joined a transaction with its epoch.
 */
import { DomainError } from '@fleetmq/shared';
import type { ProducerIdentity } from './requests.ts';
import type { TransactionalProducer } from './values.ts';

/** Returns the epoch that the request ends or has ended. Throws PRODUCER_FENCED if that would leave its caller's writes open. */
export function epochToEnd(known: TransactionalProducer | undefined, shown: ProducerIdentity): number {
  const { producerId, producerEpoch } = shown;
  if (known?.producerId !== producerId || producerEpoch >= known.producerEpoch) return producerEpoch;
  const { transactionalId, initialEpoch, hasEpochlessWrites, ended } = known;
  if (producerEpoch === initialEpoch) {
    return hasEpochlessWrites ? known.producerEpoch : (ended?.producerEpoch ?? producerEpoch);
  }
  if (!hasEpochlessWrites || ended?.producerEpoch !== producerEpoch) return producerEpoch;
  const open = `epoch ${producerEpoch} of ${transactionalId} has ended, and later writes are open in epoch ${known.producerEpoch}`;
  throw new DomainError('PRODUCER_FENCED', `${open}. Use the epoch that the last commit or abort returned`);
}

/** Whether the request has the initial epoch, and means a later transaction that has writes. */
export function meansLaterEpoch(known: TransactionalProducer, shownEpoch: number): boolean {
  return known.hasEpochlessWrites === true && shownEpoch === known.initialEpoch;
}

export function withoutInitialEpoch({ initialEpoch: _, ...producer }: TransactionalProducer): TransactionalProducer {
  return producer;
}

export function withoutEpochlessWrites({
  hasEpochlessWrites: _,
  ...producer
}: TransactionalProducer): TransactionalProducer {
  return producer;
}
