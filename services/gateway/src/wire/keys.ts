/** Converts the messages of KeyService. Records arrive here already encoded. */

import {
  FindLastRequestSchema,
  HistoryRequestSchema,
  type KeySelection as KeySelectionMessage,
  SubscribeKeysRequestSchema,
} from '@fleetmq/gen/client/keys';
import {
  FetchPartitionResponseField,
  FetchResponseField,
  FindLastResponseField,
  HistoryResponseField,
  UnfinishedPartitionField,
} from '@fleetmq/gen/fields';
import type { TopicImage } from '@fleetmq/metadata';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { type OpenBatch, openBatch, UnreadableFrameError, viewRecords } from '@fleetmq/record';
import {
  DomainError,
  fromLatin1,
  type KeySelection,
  type TopicPartitionName,
  toLatin1,
  toSafeInteger,
  WireReader,
  WireWriter,
  writeTopicPartition,
} from '@fleetmq/shared';
import type { PlacedRecord } from '../domain/keys/newest.ts';
import { decodeRequest } from './decode-request.ts';
import { errorResult, fetchLayout, fieldHeader, joinAnswer } from './entries.ts';
import { withResumeOffset } from './fetch.ts';
import type { LookupRange } from './key-lookup.ts';

export interface KeyRead {
  readonly clientId: string;
  readonly topic: string;
  readonly topicId: string;
  readonly selection: KeySelection;
  /** Empty for all of them. */
  readonly partitions: readonly number[];
  /** Also reads all other partitions that the topic has when the request is admitted. */
  readonly includesOtherPartitions?: boolean;
  readonly skipsDeniedKeys?: boolean;
}

export interface KeySubscriptionRequest extends KeyRead {
  /** One for each of `partitions`. */
  readonly starts: readonly KeyStart[];
  readonly heartbeatMs: number;
  readonly maxAgeMs: number;
}

export interface KeyStart {
  readonly offset: number;
  readonly awaitedOffset: number;
}

/** What a subscription to keys has to report. */
export interface KeyUpdate {
  readonly partitions: readonly PartitionUpdate[];
  /** Present in a heartbeat. */
  readonly partitionCount?: number;
  /** In the form of `toLatin1`. */
  readonly deniedKeys?: readonly string[];
}

export type PartitionUpdate = PartitionProgress | PartitionFailure;

interface PartitionProgress {
  readonly log: TopicPartitionName;
  /** The encoded TopicPartition. */
  readonly place: Uint8Array;
  /** Entries of `batches`, with one record or erasure marker each. */
  readonly records: readonly Uint8Array[];
  /** Every selected record before this offset has been reported. */
  readonly position: number;
  readonly end: number;
}

interface PartitionFailure {
  readonly log: TopicPartitionName;
  readonly failure: DomainError;
  /** Whether the subscription has stopped reading this partition. */
  readonly hasEnded: boolean;
}

export interface LastRequest extends KeyRead {
  readonly hasSelection: boolean;
  readonly count: number;
  readonly timeMs?: number | undefined;
  readonly endOffsets: readonly number[];
}

export interface LastOffsets {
  readonly offsets: readonly number[];
  readonly isPartial: boolean;
  readonly laterOffsets?: readonly number[];
}

export interface HistoryRequest extends KeyRead {
  readonly limit: number;
  readonly isPerKey: boolean;
  readonly endOffsets: readonly number[];
  readonly unfinished: readonly LookupRange[];
}

/** See HistoryResponse. */
export interface HistoryPage extends Pick<HistoryRequest, 'endOffsets' | 'unfinished'> {
  readonly topic: TopicImage;
  readonly records: readonly PlacedRecord[];
  readonly startOffsets: readonly number[];
  readonly hasOlder: boolean;
}

export const everyKey: KeySelection = { keys: new Set(), prefixes: [''] };
export const heartbeatMs = { min: 100, max: 30_000 };
export const historyLimit = { default: 50, max: 10_000 };
export const maxAgeMs = 30 * 60_000;

/** The key index cannot serve such a selection, because it has no records without a key. */
export function selectsEveryKey({ prefixes }: KeySelection): boolean {
  return prefixes.includes('');
}

/** Throws INVALID_REQUEST, as `readFindLast` does. */
export function readSubscribeKeys(bytes: Uint8Array): KeySubscriptionRequest {
  const request = decodeRequest(SubscribeKeysRequestSchema, bytes);
  const { clientId, topic, topicId } = request;
  const partitions = request.partitions.map(({ partition }) => partition);
  checkCommon(clientId, partitions);
  const wantedMs = durationFromProto(request.heartbeatInterval, 'heartbeat_interval') || heartbeatMs.max;
  return {
    clientId,
    topic,
    topicId,
    selection: readSelection(request.selection ?? { keys: [], prefixes: [] }),
    partitions,
    starts: request.partitions.map(({ offset, awaitedOffset }) => ({
      offset: toSafeInteger<number>(offset, 'offset'),
      awaitedOffset: toSafeInteger<number>(awaitedOffset, 'awaited_offset'),
    })),
    skipsDeniedKeys: request.skipsDeniedKeys,
    heartbeatMs: Math.min(heartbeatMs.max, Math.max(heartbeatMs.min, wantedMs)),
    maxAgeMs: Math.min(maxAgeMs, durationFromProto(request.maxAge, 'max_age') || maxAgeMs),
  };
}

export function readFindLast(bytes: Uint8Array): LastRequest {
  const { clientId, topic, selection, partitions, count, endOffsets, timeMs } = decodeRequest(
    FindLastRequestSchema,
    bytes,
  );
  checkCommon(clientId, partitions);
  checkCount(count, 1, 10_000, 'records');
  if (endOffsets.length > 0 && endOffsets.length !== partitions.length)
    throw new DomainError('INVALID_REQUEST', 'end_offsets must be empty, or have one offset for each partition');
  return {
    clientId,
    topic,
    topicId: '',
    selection: selection === undefined ? everyKey : readSelection(selection),
    partitions,
    hasSelection: selection !== undefined,
    count,
    // `Number` would round the largest offsets up to 2^64, which no request to a broker can hold.
    endOffsets: endOffsets.map((offset) => Math.min(Number(offset), Number.MAX_SAFE_INTEGER)),
    timeMs: timeMs === undefined ? undefined : Number(timeMs),
  };
}

export function readHistoryRequest(bytes: Uint8Array): HistoryRequest {
  const request = decodeRequest(HistoryRequestSchema, bytes);
  const { clientId, topic, topicId, perKey, unfinished } = request;
  const limit = request.limit || historyLimit.default;
  const endOffsets = request.endOffsets.map((offset) => toSafeInteger<number>(offset, 'end_offsets'));
  checkCount(clientId.length, 0, 249, 'characters in client_id');
  checkCount(limit, 1, historyLimit.max, 'records');
  const continued = new Set(unfinished.map(({ partition }) => partition));
  if (continued.size < unfinished.length || unfinished.some(({ partition }) => partition >= endOffsets.length))
    throw new DomainError('INVALID_REQUEST', 'unfinished and end_offsets must come from the same response');
  return {
    clientId,
    topic,
    topicId,
    selection: readSelection(request.selection ?? { keys: [], prefixes: [] }),
    partitions: [...endOffsets.keys()],
    limit,
    isPerKey: perKey,
    endOffsets,
    unfinished: unfinished.map(({ partition, continuation }) => ({ partition, continuation })),
  };
}

export function readSelection({ keys, prefixes }: Pick<KeySelectionMessage, 'keys' | 'prefixes'>): KeySelection {
  checkCount(keys.length + prefixes.length, 1, 5_000, 'keys and prefixes');
  checkCount(prefixes.length, 0, 32, 'prefixes');
  const lengths = [...keys, ...prefixes].map(({ length }) => length);
  for (const length of lengths) checkCount(length, 1, 1_024, 'bytes in a key or prefix');
  checkCount(
    lengths.reduce((sum, length) => sum + length),
    1,
    262_144,
    'bytes of keys and prefixes',
  );
  return { keys: new Set(keys.map(toLatin1)), prefixes: prefixes.map(toLatin1) };
}

function checkCommon(clientId: string, partitions: readonly number[]): void {
  checkCount(clientId.length, 0, 249, 'characters in client_id');
  checkCount(partitions.length, 1, 1_000, 'partitions');
  if (new Set(partitions).size < partitions.length)
    throw new DomainError('INVALID_REQUEST', 'a partition is listed twice');
}

export function checkCount(count: number, min: number, max: number, what: string): void {
  if (count < min || count > max)
    throw new DomainError('INVALID_REQUEST', `expected ${min} to ${max} ${what}, got ${count}`);
}

/** Encodes a FetchResponse. */
export function encodeKeyUpdate({ partitions, partitionCount, deniedKeys }: KeyUpdate): Uint8Array[] {
  const pieces = partitions.flatMap((update) => ('failure' in update ? encodeFailure(update) : encodeProgress(update)));
  if (deniedKeys !== undefined) pieces.push(encodeDeniedKeys(deniedKeys));
  if (partitionCount !== undefined)
    pieces.unshift(WireWriter.transient(8).varintField(FetchResponseField.partitionCount, partitionCount).finish());
  return pieces;
}

function encodeProgress({ place, records, position, end }: PartitionProgress): Uint8Array[] {
  const writer = WireWriter.transient(place.length + 24).bytesField(FetchPartitionResponseField.topicPartition, place);
  writer.varintField(FetchPartitionResponseField.highWatermark, end);
  writer.varintField(FetchPartitionResponseField.nextOffset, position);
  const head = writer.finish();
  const recordBytes = records.reduce((sum, { length }) => sum + length, 0);
  return [fieldHeader(fetchLayout.results, head.length + recordBytes), head, ...records];
}

function encodeFailure({ log, failure }: PartitionFailure): readonly Uint8Array[] {
  const result = errorResult(log, failure, fetchLayout);
  const canSkip = failure instanceof UnreadableFrameError;
  return joinAnswer([canSkip ? withResumeOffset(result, failure.resumeOffset) : result], fetchLayout);
}

/** Opens an entry of `batches`. */
export function openFrame(frame: Uint8Array): OpenBatch {
  const reader = new WireReader(frame);
  reader.varint();
  return openBatch(reader.view());
}

export function isMarker(frame: Uint8Array): boolean {
  return openFrame(frame).header.erasure !== undefined;
}

/** Whether the one record in an entry of `batches` has no value. */
export function isTombstone(frame: Uint8Array): boolean {
  const [record] = viewRecords(openFrame(frame));
  return record?.value === undefined;
}

function encodeDeniedKeys(keys: readonly string[]): Uint8Array {
  const writer = new WireWriter();
  for (const key of keys) writer.bytesField(FetchResponseField.deniedKeys, fromLatin1(key));
  return writer.finish();
}

export function encodeLast({ offsets, isPartial, laterOffsets }: LastOffsets): Uint8Array {
  const writer = new WireWriter();
  writeOffsets(writer, FindLastResponseField.offsets, offsets);
  writer.varintField(FindLastResponseField.partial, Number(isPartial));
  if (laterOffsets !== undefined) writeOffsets(writer, FindLastResponseField.laterOffsets, laterOffsets);
  return writer.finish();
}

export function encodeHistory(page: HistoryPage): Uint8Array {
  const { name: topic, topicId } = page.topic;
  const writer = new WireWriter(1_024);
  for (const { partition, frames } of runsOf(page.records)) {
    const start = writer.beginMessage(fetchLayout.results);
    writeTopicPartition(writer, FetchPartitionResponseField.topicPartition, { topic, partition });
    for (const frame of frames) writer.raw(frame);
    writer.endMessage(start);
  }
  writer.textField(HistoryResponseField.topicId, topicId);
  writeOffsets(writer, HistoryResponseField.startOffsets, page.startOffsets);
  writeOffsets(writer, HistoryResponseField.endOffsets, page.endOffsets);
  writer.varintField(HistoryResponseField.hasOlder, Number(page.hasOlder));
  for (const { partition, continuation = new Uint8Array(0) } of page.unfinished) {
    const start = writer.beginMessage(HistoryResponseField.unfinished);
    writer.varintField(UnfinishedPartitionField.partition, partition);
    writer.bytesField(UnfinishedPartitionField.continuation, continuation);
    writer.endMessage(start);
  }
  return writer.finish();
}

/** Groups consecutive records of one partition. */
function runsOf(records: readonly PlacedRecord[]): { partition: number; frames: Uint8Array[] }[] {
  const runs: { partition: number; frames: Uint8Array[] }[] = [];
  for (const { partition, record } of records) {
    const last = runs.at(-1);
    if (last?.partition === partition) last.frames.push(record.encoded);
    else runs.push({ partition, frames: [record.encoded] });
  }
  return runs;
}

function writeOffsets(writer: WireWriter, field: number, offsets: readonly number[]): WireWriter {
  const start = writer.beginMessage(field);
  for (const offset of offsets) writer.varint(offset);
  return writer.endMessage(start);
}
