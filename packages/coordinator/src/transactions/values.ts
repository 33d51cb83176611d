/** A transaction coordinator's state: one immutable value per transactional ID, which each record replaces as a whole. */
import type { TopicPartitionName } from '@fleetmq/shared';

/**
 * idle -> open, with the first write; open -> committing | aborting, when the end is decided; these -> idle, when every partition and group
 * has been told, with the next epoch.
 */
export type TransactionPhase = 'idle' | 'open' | 'committing' | 'aborting';

/** A partition that was written to. */
export interface EnlistedPartition extends TopicPartitionName {
  /** One that was made anew under the name is not meant. */
  readonly topicId: string;
}

/** What became of an epoch that is over. `renewed`: its producer asked for another one. */
export interface EndedEpoch {
  readonly producerEpoch: number;
  readonly outcome: 'committed' | 'aborted' | 'renewed';
}

export interface TransactionalProducer {
  readonly transactionalId: string;
  readonly producerId: bigint;
  /** Of the call by which the producer took the id; may be empty. */
  readonly incarnationId: string;
  /** Of the open transaction, or of the next one. Rises with each transaction (KIP-890). */
  readonly producerEpoch: number;
  /** So long a transaction may be open. */
  readonly timeoutMs: number;
  readonly phase: TransactionPhase;
  /** By `topic-partition`. */
  readonly partitions: ReadonlyMap<string, EnlistedPartition>;
  /** Consumer groups that offsets were committed for. */
  readonly groups: ReadonlySet<string>;
  /** The epoch before, so that a call that is repeated gets its answer again. Undefined: somebody else has taken over since. */
  readonly ended: EndedEpoch | undefined;
}

/** A value under its key; undefined: it is gone. */
export interface TransactionRecord {
  readonly transactionalId: string;
  readonly value: TransactionalProducer | undefined;
}
