/** Reads the results of committing or fetching a group's offsets, for its members and for `admin.groups`. */
import type { TopicPartition } from '@fleetmq/gen/common/types';
import { type DomainError, formatTopicPartition, type Offset, toOffset } from '@fleetmq/shared';
import { errorOfResult } from '../../rpc/errors.ts';
import type { PartitionRef } from '../../rpc/offsets.ts';

/** The result of a commit for one partition. */
export interface CommitResult extends PartitionRef {
  /** The offset that is now committed, or undefined if there is none or the commit was rejected. */
  readonly offset: Offset | undefined;
  /** The ID of the topic that has the name now, or empty if there is none. */
  readonly topicId: string;
  /** Why the commit was rejected, or undefined if it succeeded. */
  readonly error: DomainError | undefined;
}

interface WireOffset {
  readonly topicPartition?: TopicPartition | undefined;
  readonly errorCode: number;
  readonly errorMessage: string;
  readonly offset?: bigint | undefined;
  readonly topicId: string;
}

/** Converts one entry of a response. */
export function resultOf(result: WireOffset): CommitResult {
  const { topic, partition } = result.topicPartition as TopicPartition;
  return {
    topic,
    partition,
    topicId: result.topicId,
    offset: result.offset === undefined ? undefined : toOffset(result.offset),
    error: errorOfResult(result, formatTopicPartition(topic, partition)),
  };
}
