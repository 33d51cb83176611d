/** The requests that producers and partition leaders send to a transaction coordinator, and its responses. */
import type { EnlistedPartition } from './values.ts';

/** The identity that a producer claims in a request. */
export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

export interface TransactionCaller extends ProducerIdentity {
  readonly transactionalId: string;
}

export interface InitRequest extends TransactionCaller {
  /** With 0, the previous owner of the transactional ID is fenced. Otherwise the caller only renews its own epoch. */
  readonly producerId: bigint;
  /**
   * The same in all init attempts of one producer. If it is empty (the default), each attempt counts as a different
   * producer.
   */
  readonly incarnationId?: string;
  /** A unique ID, which is used if the producer is new. */
  readonly newProducerId: bigint;
  /** Undefined selects the default. */
  readonly timeoutMs: number | undefined;
  /** See `NamingCaller`. */
  readonly callerHash?: number | undefined;
}

export interface EnlistRequest extends TransactionCaller {
  readonly partitions: readonly EnlistedPartition[];
  readonly groups: readonly string[];
}

export interface EndRequest extends TransactionCaller {
  readonly isCommit: boolean;
  /** The epoch comes from `resolve` or `resolveEnd`, and the caller will not use the next one. */
  readonly keepsEpoch?: boolean;
}

/** A call by a producer that may keep one epoch across transactions. `producerEpoch` is the one that it knows. */
export interface ResolveRequest extends TransactionCaller {
  readonly purpose: 'open' | 'write' | 'end';
}

export interface Resolved {
  /** The epoch of the transaction that the call is about. */
  readonly producerEpoch: number;
  readonly keepsEpoch: boolean;
}

/**
 * The identity for the next transaction. Undefined means that a transaction is still ending, and the call must be
 * retried afterwards.
 */
export type NextIdentity = ProducerIdentity | undefined;
