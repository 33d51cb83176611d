/**
 * Reads what a gateway needs from a produce request: its destination, its timeout, and whether it is safe to retry. A
 * retry is safe if the broker can detect a duplicate, by producer ID and sequence number or by idempotency key.
 */

import {
  AppendRequestField,
  ProduceBatchRequestField,
  ProducePartitionDataField,
  ProduceRequestField,
  ProduceResponseField,
  RecordBatchField,
  RecordBatchTag,
} from '@fleetmq/gen/fields';
import {
  concatBytes,
  type DomainError,
  type ErrorName,
  encodeMs,
  errorFieldsOf,
  type ProduceSummary,
  produceRequests,
  produceResponses,
  readBytes,
  readDurationMs,
  readMessage,
  readUint64,
  readUnchangedKeys,
  text,
  type UnchangedKeys,
  visitFields,
  WireReader,
  WireWriter,
  writeError,
} from '@fleetmq/shared';
import type { ProduceHead } from '../domain/produce-pipeline.ts';
import { type Entry, produceBatchLayout, type SplitRequest, splitRequest } from './entries.ts';

/** How long a produce call waits for acknowledgments if the request sets no timeout. */
const timeoutDefaultMs = 30_000;
/** The maximum timeout of a produce call. */
const timeoutMaxMs = 600_000;

/** A request as its caller sent it. */
export interface ProduceCall extends ProduceHead {
  readonly summary: ProduceSummary;
}

/**
 * Throws INVALID_REQUEST if the bytes are not a valid ProduceRequest, and UNSUPPORTED_VERSION for another major
 * version.
 */
export function readProduce(request: Uint8Array): ProduceCall {
  const summary = produceRequests.read(request);
  const { target, correlationId, producerId, idempotencyKey: key } = summary;
  const { topic, partition } = target;
  const isSafe = producerId !== 0n || (key !== undefined && key.end > key.start);
  return { topic, partition, request, summary, timeoutMs: boundTimeout(summary.timeoutMs), correlationId, isSafe };
}

/** Returns the request for another attempt after one that may have been written. The leader would otherwise number it again. */
export function asRetry(head: ProduceHead): ProduceHead {
  if (head.summary === undefined || head.summary.baseSequence || head.summary.batch !== undefined) return head;
  const field = new WireWriter(8).varintField(ProduceRequestField.isRetry, 1).finish();
  return { ...head, request: concatBytes([head.request, field]), summary: { ...head.summary, isRetry: true } };
}

export interface AppendHead extends ProduceCall {
  /** Empty unless the caller means one particular topic with that name. */
  readonly topicId: string;
  readonly unchanged: UnchangedKeys | undefined;
}

/** Reads an AppendRequest, which shares its field numbers with ProduceRequest. Throws like `readProduce`. */
export function readAppend(request: Uint8Array): AppendHead {
  let topicId = '';
  let unchanged: UnchangedKeys | undefined;
  visitFields(new WireReader(request), (field, reader) => {
    if (field === AppendRequestField.topicId) topicId = text(64)(reader, 'topic_id');
    else if (field === AppendRequestField.unchangedKeys) unchanged = readUnchangedKeys(reader);
  });
  return { ...readProduce(request), topicId, unchanged };
}

export interface ProduceBatchParams extends SplitRequest {
  readonly timeoutMs: number;
}

/**
 * Throws INVALID_REQUEST if the bytes are not a valid ProduceBatchRequest, or if it has no partitions or too many.
 * Throws UNSUPPORTED_VERSION for another major version.
 */
export function readProduceBatch(request: Uint8Array, entriesMax: number): ProduceBatchParams {
  const split = splitRequest(request, produceBatchLayout, { entriesMax });
  let timeoutMs: number | undefined;
  for (const part of split.common) {
    visitFields(new WireReader(part), (field, reader) => {
      if (field === ProduceBatchRequestField.timeout) timeoutMs = readDurationMs(reader, 'timeout');
    });
  }
  return { ...split, timeoutMs: boundTimeout(timeoutMs) };
}

/** Whether the batch of a ProducePartitionData may be resent after an attempt with an unknown outcome. */
export function isSafeEntry(entry: Entry): boolean {
  let isSafe = false;
  visitFields(new WireReader(entry.content), (field, reader) => {
    if (field === ProducePartitionDataField.batch) isSafe = isSafeBatch(readMessage(reader, 'batch')) || isSafe;
  });
  return isSafe;
}

/** A batch may have a hundred thousand records, so they are skipped in one run. */
function isSafeBatch(batch: WireReader): boolean {
  let isSafe = false;
  visitFields(batch, (field, reader) => {
    if (field === RecordBatchField.producerId) isSafe = readUint64(reader, 'producer_id') !== 0n || isSafe;
    else if (field === RecordBatchField.idempotencyKey)
      isSafe = readBytes(reader, 'idempotency_key').length > 0 || isSafe;
    else if (field === RecordBatchField.records) {
      reader.skip(reader.wireType);
      reader.skipRun(RecordBatchTag.records);
    }
  });
  return isSafe;
}

function boundTimeout(timeoutMs: number | undefined): number {
  return timeoutMs === undefined || timeoutMs === 0 ? timeoutDefaultMs : Math.min(timeoutMs, timeoutMaxMs);
}

/** Encodes a field that overrides the timeout of a ProduceRequest when it is appended to the request. */
export function timeoutField(timeoutMs: number): Uint8Array {
  const writer = WireWriter.transient(32);
  writer.bytesField(ProduceRequestField.timeout, encodeMs(Math.max(1, Math.floor(timeoutMs))));
  return writer.finish();
}

/** Returns the error code and message of a ProduceResponse. */
export function readProduceCode(answer: Uint8Array): { readonly code: ErrorName | 'OK'; readonly message: string } {
  const { code, message } = produceResponses.read(answer);
  return { code, message };
}

/** Encodes the ProduceResponse for a request that failed in the gateway. */
export function produceError(head: ProduceHead, error: DomainError): Uint8Array {
  const writer = WireWriter.transient(128);
  writeError(writer, error, errorFieldsOf(ProduceResponseField));
  return writer.varint64Field(ProduceResponseField.correlationId, head.correlationId).finish();
}
