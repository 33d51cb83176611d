/**
 * Handles fetches that span several leaders, as bytes: applies the request's limits, divides them among the leaders,
 * and merges the responses within the requested size. Batches are never inspected; if the response would be too large,
 * whole partitions are returned without their batches.
 *
 * Invariants: the response has one result per entry, in order. An emptied result has the requested offset as its next
 * offset. The first partition with data, in the current rotation, is never emptied, however large it is.
 */
import { FetchPartitionField, FetchPartitionResponseField, FetchRequestField } from '@fleetmq/gen/fields';
import {
  DomainError,
  type ErrorName,
  encodeMs,
  readBytes,
  readDurationMs,
  readErrorCode,
  readErrorMessage,
  readUint32,
  readUint53,
  readUint64,
  type TopicPartitionName,
  visitFields,
  WireReader,
  WireWriter,
  writeTopicPartition,
} from '@fleetmq/shared';
import { type Entry, fetchLayout, type SplitRequest, splitRequest } from './entries.ts';

export interface FetchBounds {
  /** The response size limit if the request sets none. */
  readonly bytesDefault: number;
  /** The maximum response size. */
  readonly bytesMax: number;
  /** No response can be larger, even for a single batch. Default: no limit. */
  readonly messageBytesMax?: number;
  /** The longest wait for `min_bytes`. */
  readonly waitMaxMs: number;
  /** The maximum number of partitions in one call. */
  readonly partitionsMax: number;
}

export const fetchBounds: FetchBounds = {
  bytesDefault: 1024 * 1024,
  bytesMax: 3 * 1024 * 1024,
  waitMaxMs: 30_000,
  partitionsMax: 1_000,
};

/** How much data a fetch asks for, and how long it waits. */
export interface FetchBudget {
  readonly maxWaitMs: number;
  readonly minBytes: number;
  readonly maxBytes: number;
}

export interface FetchParams extends SplitRequest, FetchBudget {}

/**
 * Throws INVALID_REQUEST or UNSUPPORTED_VERSION for an invalid request, and UNAUTHORIZED if a consumer sets
 * `replica_id`.
 */
export function readFetch(request: Uint8Array, bounds: FetchBounds): FetchParams {
  let replicaId = 0;
  const budget = { maxWaitMs: 0, minBytes: 0, maxBytes: 0 };
  const split = splitRequest(request, fetchLayout, {
    entriesMax: bounds.partitionsMax,
    take(field, reader) {
      // An encoder may sign-extend -1 to 64 bits, which protobuf truncates.
      if (field === FetchRequestField.replicaId)
        replicaId = Number(BigInt.asUintN(32, readUint64(reader, 'replica_id')));
      else if (field === FetchRequestField.maxWait) budget.maxWaitMs = readDurationMs(reader, 'max_wait');
      else if (field === FetchRequestField.minBytes) budget.minBytes = readUint32(reader, 'min_bytes');
      else if (field === FetchRequestField.maxBytes) budget.maxBytes = readUint32(reader, 'max_bytes');
    },
  });
  // Consumers that follow Kafka's convention send -1.
  if (replicaId !== 0 && replicaId !== 0xffff_ffff) {
    throw new DomainError('UNAUTHORIZED', `replica_id must be 0, not ${replicaId}: Fetch is only for consumers`);
  }
  return { ...split, ...clampBudget(budget, bounds) };
}

/** A fetch that the gateway makes itself. Absent numbers mean what zero means in a FetchRequest. */
export interface WantedFetch extends Partial<FetchBudget> {
  readonly clientId?: string;
  readonly partitions: readonly (TopicPartitionName & { readonly offset: number; readonly maxBytes?: number })[];
  readonly isolationLevel: number | undefined;
  readonly acceptedCodecs: readonly number[];
}

/** Returns what `readFetch` would for the same request. */
export function fetchParamsOf(
  wanted: WantedFetch,
  bounds: Omit<FetchBounds, 'partitionsMax'> = fetchBounds,
): FetchParams {
  const { clientId = '', maxWaitMs = 0, minBytes = 0, maxBytes = 0 } = wanted;
  const common = new WireWriter(32);
  common.textField(FetchRequestField.clientId, clientId);
  if (wanted.isolationLevel !== undefined)
    common.presentVarintField(FetchRequestField.isolationLevel, wanted.isolationLevel);
  const codecs = common.beginMessage(FetchRequestField.acceptedCodecs);
  for (const codec of wanted.acceptedCodecs) common.varint(codec);
  common.endMessage(codecs);
  const entries = wanted.partitions.map((each): Entry => {
    const { topic, partition } = each;
    const writer = new WireWriter(32 + topic.length);
    writeTopicPartition(writer, FetchPartitionField.topicPartition, each);
    writer.varintField(FetchPartitionField.fetchOffset, each.offset);
    writer.varintField(FetchPartitionField.partitionMaxBytes, each.maxBytes ?? 0);
    const content = writer.finish();
    const field = new WireWriter(4 + content.length).bytesField(fetchLayout.entries, content).finish();
    return { topic, partition, content, field };
  });
  const budget = clampBudget({ maxWaitMs: Math.ceil(maxWaitMs), minBytes, maxBytes }, bounds);
  return { common: [common.finish()], entries, ...budget };
}

/** Applies the default and the maximum to a request's `max_bytes`. */
export function clampBytes(maxBytes: number, bounds: Pick<FetchBounds, 'bytesDefault' | 'bytesMax'>): number {
  return Math.min(maxBytes === 0 ? bounds.bytesDefault : maxBytes, bounds.bytesMax);
}

function clampBudget(budget: FetchBudget, bounds: Omit<FetchBounds, 'partitionsMax'>): FetchBudget {
  const maxBytes = clampBytes(budget.maxBytes, bounds);
  const minBytes = Math.min(Math.max(1, budget.minBytes), maxBytes);
  return { maxWaitMs: Math.min(budget.maxWaitMs, bounds.waitMaxMs), minBytes, maxBytes };
}

/**
 * The smallest share of a response to request from one leader. A smaller share would cost more in calls than it saves
 * in bytes.
 */
const shareMin = 64 * 1024;

/** Divides a budget among `leaders` leaders, so that their responses add up to about the whole budget. */
export function shareOf(budget: FetchBudget, leaders: number): FetchBudget {
  return {
    maxWaitMs: budget.maxWaitMs,
    minBytes: Math.ceil(budget.minBytes / leaders),
    maxBytes: Math.min(budget.maxBytes, Math.max(shareMin, Math.ceil(budget.maxBytes / leaders))),
  };
}

/** Encodes a budget as FetchRequest fields. */
export function encodeBudget(budget: FetchBudget): Uint8Array {
  const writer = WireWriter.transient(32);
  if (budget.maxWaitMs > 0) writer.bytesField(FetchRequestField.maxWait, encodeMs(budget.maxWaitMs));
  writer.varintField(FetchRequestField.minBytes, budget.minBytes);
  writer.varintField(FetchRequestField.maxBytes, budget.maxBytes);
  return writer.finish();
}

/** Returns the `fetch_offset` of a FetchPartition. */
export function fetchOffsetOf(entry: Entry): number {
  let offset = 0;
  visitFields(new WireReader(entry.content), (field, reader) => {
    if (field === FetchPartitionField.fetchOffset) offset = readUint53(reader, 'fetch_offset');
  });
  return offset;
}

/** The fields of a FetchPartitionResponse that the gateway uses. */
export interface FetchSummary {
  readonly code: ErrorName | 'OK';
  readonly message: string;
  /** The total size of its batches. */
  readonly dataBytes: number;
  /** 0 if the response has none. */
  readonly nextOffset: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
}

export function summarize(content: Uint8Array): FetchSummary {
  let code: ErrorName | undefined;
  let message = '';
  let dataBytes = 0;
  let nextOffset = 0;
  let highWatermark = 0;
  let lastStableOffset = 0;
  visitFields(new WireReader(content), (field, reader) => {
    if (field === FetchPartitionResponseField.batches) dataBytes += readBytes(reader, 'batches').length;
    else if (field === FetchPartitionResponseField.errorCode) code = readErrorCode(reader);
    else if (field === FetchPartitionResponseField.nextOffset) nextOffset = readUint53(reader, 'next_offset');
    else if (field === FetchPartitionResponseField.highWatermark) highWatermark = readUint53(reader, 'high_watermark');
    else if (field === FetchPartitionResponseField.lastStableOffset)
      lastStableOffset = readUint53(reader, 'last_stable_offset');
    else if (field === FetchPartitionResponseField.errorMessage) message = readErrorMessage(reader);
  });
  return { code: code ?? 'OK', message, dataBytes, nextOffset, highWatermark, lastStableOffset };
}

export interface FetchResult extends FetchSummary {
  readonly logStartOffset: number;
  readonly resumeOffset: number;
  /** Encoded RecordBatch messages. */
  readonly batches: readonly Uint8Array[];
}

export function readFetchResult(content: Uint8Array): FetchResult {
  let [logStartOffset, resumeOffset] = [0, 0];
  const batches: Uint8Array[] = [];
  visitFields(new WireReader(content), (field, reader) => {
    if (field === FetchPartitionResponseField.logStartOffset) logStartOffset = readUint53(reader, 'log_start_offset');
    else if (field === FetchPartitionResponseField.batches) batches.push(readBytes(reader, 'batches'));
    else if (field === FetchPartitionResponseField.resumeOffset) resumeOffset = readUint53(reader, 'resume_offset');
  });
  return { ...summarize(content), logStartOffset, resumeOffset, batches };
}

/** Adds to a failed result the offset after the batches that cannot be read. */
export function withResumeOffset(content: Uint8Array, resumeOffset: number): Uint8Array {
  const writer = WireWriter.transient(128);
  writer.raw(content);
  writer.varintField(FetchPartitionResponseField.resumeOffset, resumeOffset);
  return writer.finish();
}

/** Returns the result without its batches, with `offset` as the next offset so that the consumer fetches them again. */
export function withoutBatches(content: Uint8Array, offset: number): Uint8Array {
  const writer = WireWriter.transient(128);
  visitFields(new WireReader(content), (field, reader, start) => {
    reader.skip(reader.wireType);
    const isLeftOut =
      field === FetchPartitionResponseField.batches ||
      field === FetchPartitionResponseField.nextOffset ||
      field === FetchPartitionResponseField.abortedTransactions;
    if (!isLeftOut) writer.raw(content.subarray(start, reader.position));
  });
  return writer.varintField(FetchPartitionResponseField.nextOffset, offset).finish();
}

/** A result and the offset that was requested. */
export interface Fetched {
  readonly content: Uint8Array;
  readonly dataBytes: number;
  readonly fetchOffset: number;
  /** Whether the result has an error code, which must be returned to the caller immediately. */
  readonly isError: boolean;
}

/**
 * Fits the results into a response of about `maxBytes`. `turn` rotates which partition comes first when not all of them
 * fit, so that none is starved when a consumer always requests them in the same order.
 */
export function fitResults(results: readonly Fetched[], maxBytes: number, turn: number): Uint8Array[] {
  const fitted = results.map((result) => result.content);
  let taken = 0;
  for (let step = 0; step < results.length; step++) {
    const index = (turn + step) % results.length;
    const { content, dataBytes, fetchOffset } = results[index] as Fetched;
    if (dataBytes === 0) continue;
    if (taken > 0 && taken + dataBytes > maxBytes) fitted[index] = withoutBatches(content, fetchOffset);
    else taken += dataBytes;
  }
  return fitted;
}
