/** What a caller asks the producer to append, and what the steps of the append have found out so far. */
import type { ListenerName } from '@fleetmq/metadata';
import type { Rights } from '@fleetmq/security';
import type { DomainError, TopicPartitionName } from '@fleetmq/shared';
import type { RequestSpan } from '@fleetmq/telemetry';
import type { AppendCondition } from '../../domain/append-condition.ts';
import type { SequencedRequest } from '../../domain/sequencing.ts';
import type { ProduceOutcome } from '../../wire/produce.ts';

/** The parameters that the batches of one request share. */
export interface AppendRequest extends SequencedRequest {
  readonly acks: number;
  readonly customAckCount: number;
  readonly timeoutMs: number | undefined;
  /** The time left until the call's deadline, or undefined if it has none. */
  readonly callMs: number | undefined;
  /** The listener whose addresses appear in leader hints. */
  readonly listener: ListenerName;
  /** The caller's rights. They are absent for the broker's own writes. */
  readonly rights?: Rights | undefined;
  /** Present if the request is sampled. */
  readonly span?: RequestSpan | undefined;
  /** Whether the write comes from this broker itself, which may write to internal topics. Default false. */
  readonly isOwn?: boolean;
  /** Whether a gateway has transcoded the batch. See `transcodedHeader`. */
  readonly isTranscoded?: boolean | undefined;
  /** See `ProduceRequest.resumes_sequence`. */
  readonly resumesSequence?: boolean | undefined;
  /** Empty or absent unless the producer is transactional. */
  readonly transactionalId?: string;
  /**
   * The ID of the topic whose partition is already enlisted with the transaction coordinator. By default, the partition
   * is enlisted when necessary.
   */
  readonly enlistedTopicId?: string;
  /** Refuses the batch unless it is a duplicate, which was accepted before the schema or its enforcement changed. */
  readonly violation?: DomainError;
  /** Present only in an Append. */
  readonly condition?: AppendCondition | undefined;
  /** Present if the batch may join a transaction that its records name, until that has been looked up. */
  readonly clientId?: string | undefined;
  /** Present once the batch has waited for the `Sequencer`. */
  readonly comparison?: Comparison;
}

/** A request with one batch. */
export interface AppendCommand extends AppendRequest {
  readonly target: TopicPartitionName;
}

export type TellOutcome = (outcome: ProduceOutcome) => void;

/** Whether the batch has the same records as the one that was at `offset` in this leader epoch. */
export interface Comparison {
  readonly offset: number | undefined;
  readonly leaderEpoch: number;
  /** Undefined if no difference was found, but some of the stored records are deleted or corrupt. */
  readonly isSame: boolean | undefined;
}
