/** Converts the messages of ReadJobs, in both directions. */
import type { MessageInitShape } from '@bufbuild/protobuf';
import type {
  ReadJobsRequest,
  ReadJobsRequestSchema,
  ReadJobsResponse,
  ReadJobsResponseSchema,
} from '@fleetmq/gen/broker/queue';
import { apiVersion } from '@fleetmq/metadata';
import { toOffset } from '@fleetmq/shared';

export interface QueuePartition {
  readonly topicId: string;
  readonly partition: number;
}

/** See ReadJobsRequest. */
export interface JobsRead extends QueuePartition {
  readonly offset: number;
  readonly maxBytes: number;
  readonly maxWaitMs?: number;
  readonly uncommitted: boolean;
}

export interface LogExtent {
  readonly logStartOffset: number;
  readonly lastStableOffset: number;
  readonly highWatermark: number;
}

/** See ReadJobsResponse. */
export interface ReadResult extends LogExtent {
  readonly batches: Uint8Array;
  readonly nextOffset: number;
  /** Frees `batches` at once. Hundreds of queues that each read a large batch for a few jobs would otherwise keep the collector busy. */
  readonly free?: () => void;
}

type WireExtent = Pick<ReadJobsResponse, keyof LogExtent>;

export function readToProto(read: JobsRead, known?: LogExtent): MessageInitShape<typeof ReadJobsRequestSchema> {
  return { version: apiVersion, ...read, offset: BigInt(read.offset), ...(known && { known: extentToProto(known) }) };
}

/** Leaves out the wait, which the caller limits. */
export function readFromProto({ topicId, partition, offset, maxBytes, uncommitted }: ReadJobsRequest): JobsRead {
  return { topicId, partition, offset: toOffset(offset), maxBytes, uncommitted };
}

export function resultToProto(result: ReadResult): MessageInitShape<typeof ReadJobsResponseSchema> {
  return { ...extentToProto(result), batches: result.batches, nextOffset: BigInt(result.nextOffset) };
}

export function resultFromProto(response: ReadJobsResponse): ReadResult {
  return { ...extentFromProto(response), batches: response.batches, nextOffset: Number(response.nextOffset) };
}

export function extentFromProto({ logStartOffset, lastStableOffset, highWatermark }: WireExtent): LogExtent {
  return {
    logStartOffset: Number(logStartOffset),
    lastStableOffset: Number(lastStableOffset),
    highWatermark: Number(highWatermark),
  };
}

function extentToProto({ logStartOffset, lastStableOffset, highWatermark }: LogExtent): WireExtent {
  return {
    logStartOffset: BigInt(logStartOffset),
    lastStableOffset: BigInt(lastStableOffset),
    highWatermark: BigInt(highWatermark),
  };
}
