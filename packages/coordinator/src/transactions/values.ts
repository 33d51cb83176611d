/**
 * A transaction coordinator's state: one immutable value per transactional ID, which each record replaces as a whole.
 */
import type { TopicPartitionName } from '@fleetmq/shared';

/**
 * A producer goes from `idle` to `open` with its first write, and on to `committing` or `aborting` when the outcome is
 * decided. It returns to `idle`, with the next epoch, once every partition and group has been notified.
 */
export type TransactionPhase = 'idle' | 'open' | 'committing' | 'aborting';

/** A partition that the transaction writes to. */
export interface EnlistedPartition extends TopicPartitionName {
  /** Distinguishes the topic from one that is recreated with the same name. */
  readonly topicId: string;
}

/** How a past epoch ended. `renewed` means that its producer requested a new epoch. */
export interface EndedEpoch {
  readonly producerEpoch: number;
  readonly outcome: 'committed' | 'aborted' | 'renewed';
}

export interface TransactionalProducer {
  readonly transactionalId: string;
  readonly producerId: bigint;
  /** The incarnation ID of the init call with which the producer acquired the transactional ID. It may be empty. */
  readonly incarnationId: string;
  /** The epoch of the open transaction, or of the next one. It increases with each transaction (KIP-890). */
  readonly producerEpoch: number;
  /** How long a transaction may stay open. */
  readonly timeoutMs: number;
  readonly phase: TransactionPhase;
  /** Keyed by `topic-partition`. */
  readonly partitions: ReadonlyMap<string, EnlistedPartition>;
  /** The consumer groups for which the transaction commits offsets. */
  readonly groups: ReadonlySet<string>;
  /**
   * The previous epoch, which is kept so that a retry gets the original response. Undefined if there is none, or if
   * another producer has taken over since.
   */
  readonly ended: EndedEpoch | undefined;
  /** Present for a Kafka client that keeps one epoch across transactions. */
  readonly kept?: KeptEpoch | undefined;
  /** The hashes of the callers that have initialized the ID, newest first (named.ts). */
  readonly initializers?: readonly number[];
  /** With `initializers`: the last transaction was aborted without its producer's request, and the producer has not confirmed that. */
  readonly isInterrupted?: true;
  /** With `initializers`: the epoch that the last init returned, while the producer may use it for every transaction (initial-epoch.ts). */
  readonly initialEpoch?: number;
  /** A write without an epoch has been given the current one. */
  readonly hasEpochlessWrites?: true;
}

export interface KeptEpoch {
  /** The only epoch that the client knows, which is the one that it was initialized with. */
  readonly producerEpoch: number;
  /**
   * A transaction was aborted without the client's request. The client must not open another, which it would take for
   * the same one, and so commit only a part of.
   */
  readonly isExpired: boolean;
}

/** A producer's new state. An undefined value is a tombstone. */
export interface TransactionRecord {
  readonly transactionalId: string;
  readonly value: TransactionalProducer | undefined;
}
