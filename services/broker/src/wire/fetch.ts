/**
 * Decodes FetchRequest, FetchBatchRequest and SubscribeRequest and encodes their responses (client/consumer.proto). A
 * response is a list of pieces: small encoded headers, with the log's bytes between them exactly as they were read.
 * Stored frames are `batches` entries of FetchPartitionResponse, so the concatenated pieces form a valid message.
 */

import { OffsetBoundary } from '@fleetmq/gen/client/consumer';
import {
  AbortedTransactionField,
  FetchBatchRequestField,
  FetchPartitionField,
  FetchPartitionResponseField,
  FetchRequestField,
  FetchResponseField,
  StartPositionField,
  SubscribePartitionField,
  SubscribeRequestField,
} from '@fleetmq/gen/fields';
import { UnreadableFrameError } from '@fleetmq/record';
import {
  brokerErrorFieldsOf,
  DomainError,
  type FieldTable,
  fetchResponses,
  headFields,
  type Lease,
  noTopicPartition,
  type PartitionSummary,
  property,
  readBool,
  readBytes,
  readDurationMs,
  readField,
  readFields,
  readMessage,
  readText,
  readTimestampMs,
  readTopicPartition,
  readUint32,
  readUint53,
  readUint64,
  type SummarizedMessage,
  type TopicPartitionName,
  text,
  visitFields,
  WireReader,
  WireWriter,
  wireBytes,
  writeError,
  writeTopicPartition,
} from '@fleetmq/shared';

const cursorBytesMax = 256 * 1024;
/** The limit for a topic or group name. It exceeds any valid name, so that later validation gives a specific error. */
const nameBytesMax = 1_024;

export interface FetchPartitionParams {
  readonly target: TopicPartitionName;
  readonly fetchOffset: number;
  /** 0 allows the size of the whole response. */
  readonly maxBytes: number;
  /** 0 disables the check. */
  readonly leaderEpoch: number;
  /** An empty string disables the check. */
  readonly topicId: string;
}

export interface FetchRequest {
  readonly replicaId: number;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly partitions: readonly FetchPartitionParams[];
  readonly isolationLevel: number | undefined;
  readonly acceptedCodecs: Set<number>;
}

type AssertCount = (count: number) => void;

/** A position in a partition. A request that has none starts at `earliest`. */
export type Position =
  | { readonly kind: 'offset'; readonly offset: number }
  | { readonly kind: 'time'; readonly timestampMs: number }
  | { readonly kind: 'earliest' }
  | { readonly kind: 'latest' };

export const earliest: Position = { kind: 'earliest' };

const fetchFields: FieldTable<FetchRequest> = {
  ...headFields,
  // An encoder may sign-extend -1 to 64 bits, which protobuf truncates.
  [FetchRequestField.replicaId]: property('replicaId', 'replica_id', (reader, name) =>
    Number(BigInt.asUintN(32, readUint64(reader, name))),
  ),
  [FetchRequestField.maxWait]: property('maxWaitMs', 'max_wait', readDurationMs),
  [FetchRequestField.minBytes]: property('minBytes', 'min_bytes', readUint32),
  [FetchRequestField.maxBytes]: property('maxBytes', 'max_bytes', readUint32),
  [FetchRequestField.isolationLevel]: property('isolationLevel', 'isolation_level', readUint32),
  [FetchRequestField.acceptedCodecs]: (reader, { acceptedCodecs }) => readCodecs(reader, acceptedCodecs),
};

export function decodeFetch(bytes: Uint8Array, assertCount: AssertCount): FetchRequest {
  const partitions: FetchPartitionParams[] = [];
  const ask: FetchRequest = {
    replicaId: 0,
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 0,
    partitions,
    isolationLevel: undefined,
    acceptedCodecs: new Set(),
  };
  const reader = new WireReader(bytes);
  while (!reader.done) {
    const field = reader.next();
    if (field === FetchRequestField.partitions) {
      assertCount(partitions.length + 1);
      partitions.push(readFetchPartition(reader));
    } else readField(reader, field, fetchFields, ask);
  }
  assertCount(partitions.length);
  return ask;
}

const fetchPartitionFields: FieldTable<FetchPartitionParams> = {
  [FetchPartitionField.topicPartition]: property('target', 'topic_partition', readTopicPartition),
  [FetchPartitionField.fetchOffset]: property('fetchOffset', 'fetch_offset', readUint53),
  [FetchPartitionField.partitionMaxBytes]: property('maxBytes', 'partition_max_bytes', readUint32),
  [FetchPartitionField.currentLeaderEpoch]: property('leaderEpoch', 'current_leader_epoch', readUint32),
};

function readFetchPartition(reader: WireReader): FetchPartitionParams {
  const ask: FetchPartitionParams = {
    target: noTopicPartition,
    fetchOffset: 0,
    maxBytes: 0,
    leaderEpoch: 0,
    topicId: '',
  };
  return readFields(readMessage(reader, 'partitions'), fetchPartitionFields, ask);
}

/** Accepts both the packed and the unpacked encoding, as protobuf requires. */
function readCodecs(reader: WireReader, codecs: Set<number>): void {
  if (reader.wireType !== wireBytes) {
    codecs.add(readUint32(reader, 'accepted_codecs'));
    return;
  }
  const packed = reader.message();
  while (!packed.done) codecs.add(packed.varint());
}

export interface FetchBatchRequest {
  readonly topics: readonly string[];
  readonly cursor: Uint8Array;
  readonly start: Position;
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
  readonly isolationLevel: number | undefined;
  readonly acceptedCodecs: Set<number>;
}

const noBytes: Uint8Array = new Uint8Array(0);

const fetchBatchFields: FieldTable<FetchBatchRequest> = {
  ...headFields,
  [FetchBatchRequestField.cursor]: property('cursor', 'cursor', readCursor),
  [FetchBatchRequestField.start]: property('start', 'start', readPosition),
  [FetchBatchRequestField.maxWait]: property('maxWaitMs', 'max_wait', readDurationMs),
  [FetchBatchRequestField.minBytes]: property('minBytes', 'min_bytes', readUint32),
  [FetchBatchRequestField.maxBytes]: property('maxBytes', 'max_bytes', readUint32),
  [FetchBatchRequestField.isolationLevel]: property('isolationLevel', 'isolation_level', readUint32),
  [FetchBatchRequestField.acceptedCodecs]: (reader, { acceptedCodecs }) => readCodecs(reader, acceptedCodecs),
};

export function decodeFetchBatch(bytes: Uint8Array, assertCount: AssertCount): FetchBatchRequest {
  const topics: string[] = [];
  const ask: FetchBatchRequest = {
    topics,
    cursor: noBytes,
    start: earliest,
    maxWaitMs: 0,
    minBytes: 0,
    maxBytes: 0,
    isolationLevel: undefined,
    acceptedCodecs: new Set(),
  };
  const reader = new WireReader(bytes);
  while (!reader.done) {
    const field = reader.next();
    if (field === FetchBatchRequestField.topics) {
      assertCount(topics.length + 1);
      topics.push(readText(reader, 'topics', nameBytesMax));
    } else readField(reader, field, fetchBatchFields, ask);
  }
  assertCount(topics.length);
  return ask;
}

export interface SubscribePartitionParams {
  readonly target: TopicPartitionName;
  readonly start: Position;
  /** The topic ID that the reader expects. An empty string disables the check. */
  readonly topicId: string;
}

export interface SubscribeRequest {
  readonly partitions: readonly SubscribePartitionParams[];
  readonly cursor: Uint8Array;
  readonly isolationLevel: number | undefined;
  readonly acceptedCodecs: Set<number>;
  readonly maxBytes: number;
  readonly heartbeatMs: number | undefined;
  readonly maxAgeMs: number | undefined;
  readonly groupId: string;
  readonly replacesFetch: boolean;
}

const subscribeFields: FieldTable<SubscribeRequest> = {
  ...headFields,
  [SubscribeRequestField.cursor]: property('cursor', 'cursor', readCursor),
  [SubscribeRequestField.isolationLevel]: property('isolationLevel', 'isolation_level', readUint32),
  [SubscribeRequestField.acceptedCodecs]: (reader, { acceptedCodecs }) => readCodecs(reader, acceptedCodecs),
  [SubscribeRequestField.maxBytes]: property('maxBytes', 'max_bytes', readUint32),
  [SubscribeRequestField.heartbeatInterval]: property('heartbeatMs', 'heartbeat_interval', readDurationMs),
  [SubscribeRequestField.maxAge]: property('maxAgeMs', 'max_age', readDurationMs),
  [SubscribeRequestField.groupId]: property('groupId', 'group_id', text(nameBytesMax)),
  [SubscribeRequestField.replacesFetch]: property('replacesFetch', 'replaces_fetch', readBool),
};

/** A request that names a group does not have to list any partitions. */
export function decodeSubscribe(bytes: Uint8Array, assertCount: AssertCount): SubscribeRequest {
  const partitions: SubscribePartitionParams[] = [];
  const ask: SubscribeRequest = {
    partitions,
    cursor: noBytes,
    isolationLevel: undefined,
    acceptedCodecs: new Set(),
    maxBytes: 0,
    heartbeatMs: undefined,
    maxAgeMs: undefined,
    groupId: '',
    replacesFetch: false,
  };
  const reader = new WireReader(bytes);
  while (!reader.done) {
    const field = reader.next();
    if (field === SubscribeRequestField.partitions) {
      assertCount(partitions.length + 1);
      partitions.push(readSubscribePartition(reader));
    } else readField(reader, field, subscribeFields, ask);
  }
  if (ask.groupId === '') assertCount(partitions.length);
  return ask;
}

const subscribePartitionFields: FieldTable<SubscribePartitionParams> = {
  [SubscribePartitionField.topicPartition]: property('target', 'topic_partition', readTopicPartition),
  [SubscribePartitionField.start]: property('start', 'start', readPosition),
  [SubscribePartitionField.topicId]: property('topicId', 'topic_id', text(nameBytesMax)),
};

function readSubscribePartition(reader: WireReader): SubscribePartitionParams {
  const ask: SubscribePartitionParams = { target: noTopicPartition, start: earliest, topicId: '' };
  return readFields(readMessage(reader, 'partitions'), subscribePartitionFields, ask);
}

/** Decodes a StartPosition. */
function readPosition(reader: WireReader, name: string): Position {
  let position = earliest;
  visitFields(readMessage(reader, name), (field, value) => {
    if (field === StartPositionField.offset) position = { kind: 'offset', offset: readUint53(value, 'offset') };
    else if (field === StartPositionField.timestamp)
      position = { kind: 'time', timestampMs: readTimestampMs(value, 'timestamp') };
    else if (field === StartPositionField.boundary)
      position = readUint32(value, 'boundary') === OffsetBoundary.LATEST ? { kind: 'latest' } : earliest;
  });
  return position;
}

function readCursor(reader: WireReader, name: string): Uint8Array {
  const cursor = readBytes(reader, name);
  if (cursor.length <= cursorBytesMax) return cursor;
  throw new DomainError('INVALID_REQUEST', `${name} of ${cursor.length} bytes exceeds the limit of ${cursorBytesMax}`);
}

/** An aborted transaction as it is reported to readers. */
export interface AbortedTransaction {
  readonly producerId: bigint;
  readonly firstOffset: number;
}

/** The fetch result for one partition. */
export interface PartitionAnswer {
  readonly target: TopicPartitionName;
  readonly error: DomainError | undefined;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  readonly leaderEpoch: number;
  readonly nextOffset: number;
  /** The frames as they are stored, or an empty array. */
  readonly batches: Uint8Array;
  /** The aborted transactions in `batches`, for READ_COMMITTED readers. */
  readonly aborted: readonly AbortedTransaction[];
  /** Set while the records are being read from the store. It resolves when the read should be repeated. */
  readonly loading?: Promise<void> | undefined;
  /** A lease on the memory of `batches`. */
  readonly lease?: Lease | undefined;
}

/** Releases the leases of the results. */
export function releaseAnswers(answers: readonly PartitionAnswer[]): void {
  for (const { lease } of answers) lease?.release();
}

/**
 * Encodes a FetchResponse or FetchBatchResponse, which have the same fields. An undefined `cursor` is omitted. The memory of the
 * batches is released once they have been sent.
 */
export function fetchMessage(
  answers: readonly PartitionAnswer[],
  cursor?: Uint8Array,
): Pick<SummarizedMessage, 'pieces' | 'release'> {
  const capacity = answers.reduce((sum, { target }) => sum + partitionOverhead(target), (cursor?.length ?? 0) + 16);
  const writer = WireWriter.transient(capacity);
  const pieces: Uint8Array[] = [];
  const results: PartitionSummary[] = [];
  let pieceStart = 0;
  let batchBytes = 0;
  for (const answer of answers) {
    const { batches } = answer;
    const start = writer.length + batchBytes;
    const header = encodePartitionHeader(answer);
    const { length } = writer.bytesHeader(FetchResponseField.partitions, header.length + batches.length).raw(header);
    if (answer.error === undefined) results.push(summaryOf(answer, start, length + batchBytes));
    if (batches.length === 0) continue;
    pieces.push(writer.finish().subarray(pieceStart), batches);
    pieceStart = length;
    batchBytes += batches.length;
  }
  if (cursor !== undefined) writer.bytesField(FetchResponseField.cursor, cursor);
  const headers = writer.finish();
  if (headers.length > pieceStart) pieces.push(headers.subarray(pieceStart));
  const release = (): void => releaseAnswers(answers);
  // A gateway parses errors itself, which are rare, and uses summaries only for subscriptions, which have cursors.
  if (results.length < answers.length || cursor === undefined) return { pieces, release };
  const end = headers.length + batchBytes;
  return fetchResponses.attach({ results, cursor: { start: end - cursor.length, end } }, pieces, release);
}

function summaryOf(answer: PartitionAnswer, start: number, batchesAt: number): PartitionSummary {
  const { target, nextOffset, highWatermark, lastStableOffset, logStartOffset } = answer;
  const { topic, partition } = target;
  const span = { start, end: batchesAt + answer.batches.length };
  return {
    topic,
    partition,
    code: 'OK',
    message: '',
    nextOffset,
    highWatermark,
    lastStableOffset,
    logStartOffset,
    span,
    batchesAt,
  };
}

const headerMemory = new Uint8Array(512);
const errorFields = brokerErrorFieldsOf(FetchPartitionResponseField);

/** Encodes a FetchPartitionResponse without its batches. The next call overwrites the result. */
function encodePartitionHeader(partition: PartitionAnswer): Uint8Array {
  const { target, error } = partition;
  const writer = new WireWriter(headerMemory);
  writeTopicPartition(writer, FetchPartitionResponseField.topicPartition, target);
  if (error !== undefined) writeError(writer, error, errorFields);
  if (error instanceof UnreadableFrameError)
    writer.varintField(FetchPartitionResponseField.resumeOffset, error.resumeOffset);
  writer.varintField(FetchPartitionResponseField.highWatermark, partition.highWatermark);
  writer.varintField(FetchPartitionResponseField.lastStableOffset, partition.lastStableOffset);
  writer.varintField(FetchPartitionResponseField.logStartOffset, partition.logStartOffset);
  writer.varintField(FetchPartitionResponseField.leaderEpoch, partition.leaderEpoch);
  for (const { producerId, firstOffset } of partition.aborted) {
    const start = writer.beginMessage(FetchPartitionResponseField.abortedTransactions);
    writer.varint64Field(AbortedTransactionField.producerId, producerId);
    writer.varintField(AbortedTransactionField.firstOffset, firstOffset);
    writer.endMessage(start);
  }
  return writer.varintField(FetchPartitionResponseField.nextOffset, partition.nextOffset).finish();
}

/** A slight overestimate of the bytes that a partition adds to a response besides its batches. */
export function partitionOverhead(target: TopicPartitionName): number {
  return target.topic.length + 64;
}
