/** Reads the requests of KeyService, and encodes records so that they show nothing of their batch's other records or producer. */
import {
  FindLastRequestSchema,
  type KeySelection as KeySelectionMessage,
  SubscribeKeysRequestSchema,
} from '@fleetmq/gen/client/keys';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { OpenBatch } from '@fleetmq/record';
import { singleRecordsOf } from '@fleetmq/record/internal';
import { DomainError, toSafeInteger, WireWriter } from '@fleetmq/shared';
import { type KeySelection, toLatin1 } from '@fleetmq/shared/internal';
import type { KeyedRecord } from '../domain/keys/block.ts';
import { decodeRequest } from './decode-request.ts';
import { fetchLayout, fieldHeader } from './entries.ts';

export interface KeyRead {
  readonly clientId: string;
  readonly topic: string;
  readonly topicId: string;
  readonly selection: KeySelection;
  readonly partitions: readonly { readonly partition: number }[];
}

export interface KeySubscriptionRequest extends KeyRead {
  readonly partitions: readonly Readonly<Record<'partition' | 'offset' | 'awaitedOffset', number>>[];
  readonly heartbeatMs: number;
  readonly maxAgeMs: number;
}

export interface LastRequest extends KeyRead {
  readonly count: number;
  readonly endOffsets: readonly number[];
}

const everyKey: KeySelection = { keys: new Set(), prefixes: [''] };
const heartbeatMs = { min: 100, max: 30_000 };
const maxAgeMs = 30 * 60_000;

/** Throws INVALID_REQUEST, as `readFindLast` does. */
export function readSubscribeKeys(bytes: Uint8Array): KeySubscriptionRequest {
  const request = decodeRequest(SubscribeKeysRequestSchema, bytes);
  const { clientId, topic, topicId } = request;
  checkCommon(
    clientId,
    request.partitions.map(({ partition }) => partition),
  );
  const wantedMs = durationFromProto(request.heartbeatInterval, 'heartbeat_interval') || heartbeatMs.max;
  return {
    clientId,
    topic,
    topicId,
    selection: readSelection(request.selection ?? { keys: [], prefixes: [] }),
    partitions: request.partitions.map(({ partition, offset, awaitedOffset }) => ({
      partition,
      offset: toSafeInteger<number>(offset, 'offset'),
      awaitedOffset: toSafeInteger<number>(awaitedOffset, 'awaited_offset'),
    })),
    heartbeatMs: Math.min(heartbeatMs.max, Math.max(heartbeatMs.min, wantedMs)),
    maxAgeMs: Math.min(maxAgeMs, durationFromProto(request.maxAge, 'max_age') || maxAgeMs),
  };
}

export function readFindLast(bytes: Uint8Array): LastRequest {
  const { clientId, topic, selection, partitions, count, endOffsets } = decodeRequest(FindLastRequestSchema, bytes);
  checkCommon(clientId, partitions);
  checkCount(count, 1, 10_000, 'records');
  if (endOffsets.length > 0 && endOffsets.length !== partitions.length)
    throw new DomainError('INVALID_REQUEST', 'end_offsets must be empty, or have one offset for each partition');
  return {
    clientId,
    topic,
    topicId: '',
    selection: selection === undefined ? everyKey : readSelection(selection),
    partitions: partitions.map((partition) => ({ partition })),
    count,
    endOffsets: endOffsets.map(Number),
  };
}

function readSelection({ keys, prefixes }: Pick<KeySelectionMessage, 'keys' | 'prefixes'>): KeySelection {
  checkCount(keys.length + prefixes.length, 1, 1_000, 'keys and prefixes');
  checkCount(prefixes.length, 0, 32, 'prefixes');
  const lengths = [...keys, ...prefixes].map(({ length }) => length);
  for (const length of lengths) checkCount(length, 1, 1_024, 'bytes in a key or prefix');
  checkCount(
    lengths.reduce((sum, length) => sum + length),
    1,
    65_536,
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

function checkCount(count: number, min: number, max: number, what: string): void {
  if (count < min || count > max)
    throw new DomainError('INVALID_REQUEST', `expected ${min} to ${max} ${what}, got ${count}`);
}

/** Encodes each record from this offset on as a `batches` field. The results share no memory with the batch. */
export function* keyedRecordsOf(batch: OpenBatch, from: number): Generator<KeyedRecord> {
  const { appendTimeMs } = batch.header;
  for (const { key, offset, frame } of singleRecordsOf(batch, from)) {
    yield { key: key === undefined ? '' : toLatin1(key), offset, appendTimeMs, encoded: frame };
  }
}

/** Returns what precedes `recordBytes` of encoded records in one partition's result. `place` is its encoded TopicPartition. */
export function encodeResultHead(
  place: Uint8Array,
  nextOffset: number,
  end: number,
  recordBytes: number,
): Uint8Array[] {
  const writer = WireWriter.transient(place.length + 24).bytesField(1, place);
  const head = writer.varintField(3, end).varintField(10, nextOffset).finish();
  return [fieldHeader(fetchLayout.results, head.length + recordBytes), head];
}

export function encodePartitionCount(count: number): Uint8Array {
  return WireWriter.transient(8).varintField(7, count).finish();
}

export function encodeLast({ offsets, isPartial }: { offsets: readonly number[]; isPartial: boolean }): Uint8Array {
  const writer = new WireWriter();
  const start = writer.beginMessage(3);
  for (const offset of offsets) writer.varint(offset);
  return writer.endMessage(start).varintField(4, Number(isPartial)).finish();
}
