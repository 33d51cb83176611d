/** Converts the positions and results of ListOffsets and DeleteRecords. */
import { create } from '@bufbuild/protobuf';
import {
  type DeleteRecordsPartitionResponse,
  DeleteRecordsPartitionResponseSchema,
  type ListOffsetsPartitionResponse,
  ListOffsetsPartitionResponseSchema,
  OffsetBoundary,
  type StartPosition,
} from '@fleetmq/gen/client/consumer';
import type { ErrorCode } from '@fleetmq/gen/common/errors';
import type { TopicPartition } from '@fleetmq/gen/common/types';
import { type DomainError, type TopicPartitionName, toOffset, toResultError } from '@fleetmq/shared';
import { earliest, type Position } from './fetch.ts';

export function targetOf(topicPartition: TopicPartition | undefined): TopicPartitionName {
  return { topic: topicPartition?.topic ?? '', partition: topicPartition?.partition ?? 0 };
}

/** Throws OFFSET_OUT_OF_RANGE for an offset that no log can have. */
export function positionOf(position: StartPosition | undefined): Position {
  switch (position?.position.case) {
    case 'offset':
      return { kind: 'offset', offset: toOffset(position.position.value) };
    case 'timestamp': {
      const { seconds, nanos } = position.position.value;
      return { kind: 'time', timestampMs: Number(seconds) * 1_000 + Math.floor(nanos / 1_000_000) };
    }
    case 'boundary':
      return position.position.value === OffsetBoundary.LATEST ? { kind: 'latest' } : earliest;
    default:
      return earliest;
  }
}

export function locatedToProto(
  target: TopicPartitionName,
  located: { readonly offset: number; readonly timestampMs: number | undefined; readonly leaderEpoch: number },
  sizeBytes: number | undefined,
  tiering?: { readonly remoteBytes: number; readonly problem: string | undefined },
): ListOffsetsPartitionResponse {
  const { offset, timestampMs, leaderEpoch } = located;
  const size = sizeBytes === undefined ? {} : { sizeBytes: BigInt(sizeBytes) };
  const remote = tiering && { remoteBytes: BigInt(tiering.remoteBytes), tieringProblem: tiering.problem ?? '' };
  const answer = { topicPartition: target, offset: BigInt(offset), leaderEpoch, ...size, ...remote };
  if (timestampMs === undefined) return create(ListOffsetsPartitionResponseSchema, answer);
  const seconds = Math.floor(timestampMs / 1_000);
  const timestamp = { seconds: BigInt(seconds), nanos: (timestampMs - seconds * 1_000) * 1_000_000 };
  return create(ListOffsetsPartitionResponseSchema, { ...answer, timestamp });
}

export function failedOffset(target: TopicPartitionName, error: DomainError): ListOffsetsPartitionResponse {
  return create(ListOffsetsPartitionResponseSchema, { topicPartition: target, ...failure(error) });
}

export function deletedToProto(target: TopicPartitionName, logStartOffset: number): DeleteRecordsPartitionResponse {
  return create(DeleteRecordsPartitionResponseSchema, {
    topicPartition: target,
    logStartOffset: BigInt(logStartOffset),
  });
}

export function failedDeletion(target: TopicPartitionName, error: DomainError): DeleteRecordsPartitionResponse {
  return create(DeleteRecordsPartitionResponseSchema, { topicPartition: target, ...failure(error) });
}

/** The error fields of a failed result, with the generated type of the code. */
export function errorToProto(error: DomainError): { errorCode: ErrorCode; errorMessage: string } {
  const { errorCode, errorMessage } = toResultError(error);
  return { errorCode: errorCode as ErrorCode, errorMessage };
}

function failure(error: DomainError) {
  return { ...errorToProto(error), leaderHint: error.leaderHint ?? '' };
}
