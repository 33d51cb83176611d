/**
 * Encodes Subscribe requests and splits responses into partitions and batches without decoding any record. A batch
 * remains a view of the received memory until its records are requested. Unknown fields are skipped.
 */

import { create, toBinary } from '@bufbuild/protobuf';
import { SubscribeRequestSchema } from '@fleetmq/gen/client/consumer';
import type { CompressionType } from '@fleetmq/gen/common/types';
import { FetchPartitionResponseField, FetchResponseTag, TopicPartitionTag } from '@fleetmq/gen/fields';
import { WireReader, wireBytes, wireVarint } from '@fleetmq/shared';
import { toDuration } from '../rpc/errors.ts';
import { type Isolation, isolationLevelOf, toStartPosition } from '../rpc/offsets.ts';
import type { PartitionProgress } from './progress.ts';

export interface SubscribeHead {
  readonly clientId: string;
  /** The size limit of one response, in bytes. */
  readonly maxBytes: number;
  readonly heartbeatMs: number;
  readonly maxAgeMs: number;
  /** The IDs of the codecs that this client can decompress. */
  readonly acceptedCodecs: readonly number[];
  readonly isolation: Isolation;
}

/** Encodes a SubscribeRequest. */
export function encodeSubscribe(
  head: SubscribeHead,
  partitions: readonly Pick<PartitionProgress, 'topic' | 'topicId' | 'partition' | 'fetched'>[],
): Uint8Array {
  const request = create(SubscribeRequestSchema, {
    clientId: head.clientId,
    maxBytes: head.maxBytes,
    heartbeatInterval: toDuration(head.heartbeatMs),
    maxAge: toDuration(head.maxAgeMs),
    acceptedCodecs: head.acceptedCodecs as CompressionType[],
    isolationLevel: isolationLevelOf(head.isolation),
    partitions: partitions.map(({ topic, topicId, partition, fetched }) => {
      return { topicPartition: { topic, partition }, topicId, start: toStartPosition(fetched) };
    }),
  });
  return toBinary(SubscribeRequestSchema, request);
}

export interface FetchedPartition {
  topic: string;
  partition: number;
  errorCode: number;
  errorMessage: string;
  leaderHint: string;
  highWatermark: number;
  logStartOffset: number;
  /** 0 if the server did not report it. */
  nextOffset: number;
  /** The offset after a batch that the broker could not decompress, or 0. */
  resumeOffset: number;
  /** RecordBatch messages. */
  readonly batches: Uint8Array[];
}

export interface FetchedAnswer {
  errorCode: number;
  errorMessage: string;
  readonly partitions: FetchedPartition[];
  /** Only in the heartbeats of a subscription to keys. */
  partitionCount?: number;
  /** The keys that a subscription leaves out, because the caller is no longer a member. */
  deniedKeys?: Uint8Array[];
}

const decoder = new TextDecoder();

/** Decodes a FetchResponse. Throws INVALID_REQUEST if the bytes are not valid protobuf. */
export function decodeFetchResponse(bytes: Uint8Array): FetchedAnswer {
  const answer: FetchedAnswer = { errorCode: 0, errorMessage: '', partitions: [] };
  const reader = new WireReader(bytes);
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === FetchResponseTag.errorCode) answer.errorCode = reader.varint();
    else if (tag === FetchResponseTag.errorMessage) answer.errorMessage = decoder.decode(reader.view());
    else if (tag === FetchResponseTag.partitions) answer.partitions.push(decodePartition(reader.view()));
    else if (tag === FetchResponseTag.partitionCount) answer.partitionCount = reader.varint();
    else if (tag === FetchResponseTag.deniedKeys) {
      answer.deniedKeys ??= [];
      answer.deniedKeys.push(Uint8Array.from(reader.view()));
    } else reader.skip(tag & 7);
  }
  return answer;
}

const field = FetchPartitionResponseField;

function decodePartition(bytes: Uint8Array): FetchedPartition {
  const fetched: FetchedPartition = {
    topic: '',
    partition: 0,
    errorCode: 0,
    errorMessage: '',
    leaderHint: '',
    highWatermark: 0,
    logStartOffset: 0,
    nextOffset: 0,
    resumeOffset: 0,
    batches: [],
  };
  const reader = new WireReader(bytes);
  while (!reader.done) {
    const tag = reader.varint();
    const wireType = tag & 7;
    if (wireType === wireBytes) readBytesField(tag >>> 3, reader.view(), fetched);
    else if (wireType === wireVarint) readNumberField(tag >>> 3, reader.varint(), fetched);
    else reader.skip(wireType);
  }
  return fetched;
}

function readBytesField(number: number, bytes: Uint8Array, fetched: FetchedPartition): void {
  if (number === field.batches) fetched.batches.push(bytes);
  else if (number === field.errorMessage) fetched.errorMessage = decoder.decode(bytes);
  else if (number === field.leaderHint) fetched.leaderHint = decoder.decode(bytes);
  else if (number === field.topicPartition) {
    const place = new WireReader(bytes);
    while (!place.done) {
      const tag = place.varint();
      if (tag === TopicPartitionTag.topic) fetched.topic = decoder.decode(place.view());
      else if (tag === TopicPartitionTag.partition) fetched.partition = place.varint();
      else place.skip(tag & 7);
    }
  }
}

function readNumberField(number: number, value: number, fetched: FetchedPartition): void {
  if (number === field.errorCode) fetched.errorCode = value;
  else if (number === field.highWatermark) fetched.highWatermark = value;
  else if (number === field.logStartOffset) fetched.logStartOffset = value;
  else if (number === field.nextOffset) fetched.nextOffset = value;
  else if (number === field.resumeOffset) fetched.resumeOffset = value;
}
