/** Converts the messages of LookUpKeys (broker/keys.proto). A continuation only narrows its request, so it needs no signature. */
import { type KeyRange, type LookUpKeysRequest, LookupOrder } from '@fleetmq/gen/broker/keys';
import type { KeySelection } from '@fleetmq/gen/client/keys';
import { FoundRecordField, KeyRangeResultField, LookUpKeysResponseField } from '@fleetmq/gen/fields';
import {
  type FoundRecord,
  KeyRanges,
  type LookupPosition,
  type LookupRequest,
  selectedKeyBytesMax,
} from '@fleetmq/log';
import { UnreadableFrameError } from '@fleetmq/record';
import { DomainError, isDomainError, toResultError, WireReader, WireWriter } from '@fleetmq/shared';
import { assertPartitionCount } from '../domain/fetch.ts';

export interface KeyLookup extends Pick<LookupRequest, 'keys' | 'order' | 'limit'> {
  readonly topicId: string;
  readonly ranges: readonly RangeRequest[];
  readonly maxBytes: number;
  readonly omitsFrames: boolean;
}

export interface Continuation extends LookupPosition {
  readonly endOffset: number;
}

export interface RangeRequest {
  readonly partition: number;
  readonly from: number;
  readonly to: number;
  readonly continuation: Continuation | undefined;
}

export interface RangeResult {
  readonly partition: number;
  readonly error: DomainError | undefined;
  readonly records: readonly FoundRecord[];
  readonly continuation: Continuation | undefined;
  readonly reachedOffset: number;
  readonly logStartOffset: number;
  readonly endOffset: number;
}

const rangesMax = 1_000;
const keysMax = 5_000;
const prefixesMax = 32;
const responseBytesMax = 3 * 1024 * 1024;
const continuationVersion = 1;
const continuationBytesMax = 2 * selectedKeyBytesMax;

const orders = new Map<LookupOrder, KeyLookup['order']>([
  [LookupOrder.OLDEST_FIRST, 'oldest-first'],
  [LookupOrder.NEWEST_FIRST, 'newest-first'],
  [LookupOrder.NEWEST_PER_KEY, 'newest-per-key'],
]);

/** Throws INVALID_REQUEST. */
export function keyLookupOf(request: LookUpKeysRequest): KeyLookup {
  const order = orders.get(request.order);
  if (order === undefined) throw new DomainError('INVALID_REQUEST', `invalid order ${request.order}: expected 1 to 3`);
  assertPartitionCount(request.ranges.length, rangesMax);
  return {
    topicId: request.topicId,
    keys: keysOf(request.selection),
    order,
    limit: request.limit || Number.POSITIVE_INFINITY,
    ranges: request.ranges.map(rangeOf),
    maxBytes: Math.min(request.maxBytes || responseBytesMax, responseBytesMax),
    omitsFrames: request.omitsFrames,
  };
}

/** Returns a LookUpKeysResponse. The protobuf library would copy each frame once for each level of nesting. */
export function encodeLookupResults(results: readonly RangeResult[], omitsFrames: boolean): Uint8Array {
  const frameBytes = omitsFrames
    ? 0
    : results
        .flatMap(({ records }) => records)
        .reduce((sum, { key, frame }) => sum + key.length + frame.length + 48, 0);
  const writer = new WireWriter(frameBytes + 256 * results.length);
  for (const result of results) {
    const start = writer.beginMessage(LookUpKeysResponseField.results);
    writeRangeResult(writer, result, omitsFrames);
    writer.endMessage(start);
  }
  return writer.finish();
}

function writeRangeResult(writer: WireWriter, result: RangeResult, omitsFrames: boolean): void {
  const { error, continuation } = result;
  const { errorCode = 0, errorMessage = '' } = error === undefined ? {} : toResultError(error);
  writer.varintField(KeyRangeResultField.errorCode, errorCode);
  writer.textField(KeyRangeResultField.errorMessage, errorMessage);
  writer.varintField(KeyRangeResultField.resumeOffset, error instanceof UnreadableFrameError ? error.resumeOffset : 0);
  for (const { key, offset, appendTimeMs, frame } of result.records) {
    const start = writer.beginMessage(KeyRangeResultField.records);
    writer.bytesField(FoundRecordField.key, key);
    writer.varintField(FoundRecordField.offset, offset);
    writer.varintField(FoundRecordField.appendTimeMs, appendTimeMs);
    if (!omitsFrames) writer.bytesField(FoundRecordField.frame, frame);
    writer.endMessage(start);
  }
  if (continuation !== undefined) writer.bytesField(KeyRangeResultField.continuation, encodeContinuation(continuation));
  writer.varintField(KeyRangeResultField.reachedOffset, result.reachedOffset);
  writer.varintField(KeyRangeResultField.logStartOffset, result.logStartOffset);
  writer.varintField(KeyRangeResultField.endOffset, result.endOffset);
}

function keysOf(selection: KeySelection | undefined): KeyRanges {
  const { keys = [], prefixes = [] } = selection ?? {};
  const all = [...keys, ...prefixes];
  if (all.length === 0 || all.length > keysMax || prefixes.length > prefixesMax) {
    const text = `${keys.length} keys and ${prefixes.length} prefixes in one selection; 1 to ${keysMax} are allowed together, and at most ${prefixesMax} prefixes`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  const invalid = all.find(({ length }) => length === 0 || length > selectedKeyBytesMax);
  if (invalid === undefined) return KeyRanges.of(keys, prefixes);
  const text = `a selected key or prefix has ${invalid.length} bytes; 1 to ${selectedKeyBytesMax} are allowed`;
  throw new DomainError('INVALID_REQUEST', text);
}

function rangeOf({ partition, fromOffset, toOffset, continuation }: KeyRange): RangeRequest {
  return {
    partition,
    from: Math.min(Number(fromOffset), Number.MAX_SAFE_INTEGER),
    to: Number(toOffset ?? Number.POSITIVE_INFINITY),
    continuation: continuation.length === 0 ? undefined : decodeContinuation(continuation),
  };
}

function encodeContinuation({ offset, count, endOffset, key }: Continuation): Uint8Array {
  const writer = new WireWriter(32 + key.length).varint(continuationVersion);
  return writer.varint(offset).varint(count).varint(endOffset).varint(key.length).raw(key).finish();
}

function decodeContinuation(bytes: Uint8Array): Continuation {
  const reader = new WireReader(bytes);
  try {
    const version = reader.varint();
    const continuation = {
      offset: reader.varint(),
      count: reader.varint(),
      endOffset: reader.varint(),
      key: reader.view(),
    };
    if (version === continuationVersion && reader.done && bytes.length <= continuationBytesMax) return continuation;
  } catch (error) {
    if (!isDomainError(error)) throw error;
  }
  throw new DomainError('INVALID_REQUEST', `invalid continuation (${bytes.length} bytes)`);
}
