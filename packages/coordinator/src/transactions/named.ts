/**
 * Decides whether a write belongs to the transaction that its records name in `Record.transactional_id`. It does only if its caller has
 * initialized that ID, because the field may also be a mere label, or have been copied from another producer's records.
 *
 * Such a write may have no epoch, so the coordinator refuses what the epoch would have fenced: a caller that has been replaced, and
 * one that has not noticed that its transaction was aborted, and would otherwise leave the rest of it in the next one.
 */
import { DomainError } from '@fleetmq/shared';
import type { Decision } from '../groups/requests.ts';
import { withoutInitialEpoch } from './initial-epoch.ts';
import type { ProducerIdentity } from './requests.ts';
import type { TransactionalProducer, TransactionRecord } from './values.ts';

export interface NamingCaller {
  /** A hash of the caller's principal and client ID. */
  readonly callerHash: number;
  /** 0 if the write has none. Otherwise it identifies the caller instead of the hash. */
  readonly producerId: bigint;
}

export interface NamedTransaction {
  readonly transactionalId: string;
  /** `ending` means that the previous transaction must end first. */
  readonly identity: ProducerIdentity | 'ending';
}

/** The number of callers that a transactional ID remembers. The records of an even earlier one would be stored outside any transaction. */
const initializersMax = 16;

/**
 * Finds the first of these producers that the caller has initialized. The result is undefined if their names are only labels.
 * Throws PRODUCER_FENCED or TRANSACTION_ABORTED.
 */
export function findNamedTransaction(
  producers: Iterable<TransactionalProducer>,
  caller: NamingCaller,
): Decision<NamedTransaction | undefined, TransactionRecord> {
  for (const known of producers) {
    const identity = identityFor(known, caller);
    if (identity === undefined) continue;
    const { transactionalId } = known;
    const isFirstEpochless = identity !== 'ending' && caller.producerId === 0n && !known.hasEpochlessWrites;
    const value = { ...known, hasEpochlessWrites: true } as const;
    return { answer: { transactionalId, identity }, records: isFirstEpochless ? [{ transactionalId, value }] : [] };
  }
  return { answer: undefined, records: [] };
}

function identityFor(known: TransactionalProducer, caller: NamingCaller): NamedTransaction['identity'] | undefined {
  const { transactionalId, producerId, producerEpoch, initializers = [] } = known;
  if (caller.producerId !== 0n) return caller.producerId === producerId ? { producerId, producerEpoch } : undefined;
  if (!initializers.includes(caller.callerHash)) return undefined;
  if (initializers[0] !== caller.callerHash) {
    const text = `another caller has initialized ${transactionalId}, which these records name in transactional_id`;
    throw new DomainError('PRODUCER_FENCED', text);
  }
  if (known.isInterrupted) {
    const text = `the transaction of ${transactionalId} timed out or was aborted by force: call AbortTransaction, and redo it`;
    throw new DomainError('TRANSACTION_ABORTED', text);
  }
  return known.phase === 'committing' || known.phase === 'aborting' ? 'ending' : { producerId, producerEpoch };
}

/** Notes a call of InitTransaction that returns the producer's epoch. `callerHash` is undefined while the cluster may not store it. */
export function initializedBy(producer: TransactionalProducer, callerHash: number | undefined): TransactionalProducer {
  if (callerHash === undefined) return withoutInitialEpoch(producer);
  const earlier = (producer.initializers ?? []).filter((hash) => hash !== callerHash);
  const initializers = [callerHash, ...earlier].slice(0, initializersMax);
  return { ...uninterrupted(producer), initializers, initialEpoch: producer.producerEpoch };
}

export function uninterrupted({ isInterrupted: _, ...producer }: TransactionalProducer): TransactionalProducer {
  return producer;
}
