/** The requests that producers and partition leaders send to a transaction coordinator, and its responses. */
import type { EnlistedPartition } from './values.ts';

/** Who a producer says that it is. */
export interface ProducerIdentity {
  readonly producerId: bigint;
  readonly producerEpoch: number;
}

export interface TransactionCaller extends ProducerIdentity {
  readonly transactionalId: string;
}

export interface InitRequest extends TransactionCaller {
  /** `producerId` 0: whoever had the transactional id before is fenced. Otherwise only its own epoch is renewed. */
  readonly producerId: bigint;
  /** The same in all attempts of one producer to begin. Default empty: each is another producer's. */
  readonly incarnationId?: string;
  /** The id that a new producer gets; nobody else has it. */
  readonly newProducerId: bigint;
  /** Undefined: the default. */
  readonly timeoutMs: number | undefined;
}

export interface EnlistRequest extends TransactionCaller {
  readonly partitions: readonly EnlistedPartition[];
  readonly groups: readonly string[];
}

export interface EndRequest extends TransactionCaller {
  readonly isCommit: boolean;
}

/** The identity for the next transaction; undefined: one is being ended, and the same call is to be repeated when that is done. */
export type NextIdentity = ProducerIdentity | undefined;
