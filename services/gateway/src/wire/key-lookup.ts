/** Converts the messages of a broker's LookUpKeys. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  type KeyRangeResult,
  LookUpKeysRequestSchema,
  LookUpKeysResponseSchema,
  LookupOrder,
} from '@fleetmq/gen/broker/keys';
import { UnreadableFrameError } from '@fleetmq/record';
import { DomainError, errorName, fromLatin1, type KeySelection, type TopicId, toLatin1 } from '@fleetmq/shared';
import type { KeyedRecord } from '../domain/keys/block.ts';

const orders = {
  'oldest-first': LookupOrder.OLDEST_FIRST,
  'newest-first': LookupOrder.NEWEST_FIRST,
  'newest-per-key': LookupOrder.NEWEST_PER_KEY,
} as const;

/** See LookUpKeysRequest. */
export interface Lookup {
  readonly topic: string;
  readonly topicId: TopicId;
  readonly selection: KeySelection;
  readonly order: keyof typeof orders;
  readonly limit?: number;
  readonly maxBytes?: number;
  readonly omitsFrames?: boolean;
  /** Whether it is for a subscriber that is behind. This is not sent. */
  readonly isCatchUp?: boolean;
}

/** See KeyRange. */
export interface LookupRange {
  readonly partition: number;
  readonly from?: number;
  readonly to?: number | undefined;
  readonly continuation?: Uint8Array | undefined;
}

/** See KeyRangeResult. */
export interface Found {
  readonly records: readonly KeyedRecord[];
  readonly continuation: Uint8Array | undefined;
  readonly reached: number;
  /** Of the log. */
  readonly start: number;
  readonly end: number;
}

export function encodeLookup(lookup: Lookup, ranges: readonly LookupRange[]): Uint8Array {
  const { topicId, selection, order, limit = 0, maxBytes = 0, omitsFrames = false } = lookup;
  const request = create(LookUpKeysRequestSchema, {
    topicId,
    selection: { keys: [...selection.keys].map(fromLatin1), prefixes: selection.prefixes.map(fromLatin1) },
    ranges: ranges.map(({ partition, from = 0, to, continuation = new Uint8Array(0) }) => ({
      partition,
      fromOffset: BigInt(from),
      toOffset: to === undefined ? undefined : BigInt(to),
      continuation,
    })),
    order: orders[order],
    limit,
    maxBytes,
    omitsFrames,
  });
  return toBinary(LookUpKeysRequestSchema, request);
}

export function readLookupResults(response: Uint8Array): (Found | DomainError)[] {
  return fromBinary(LookUpKeysResponseSchema, response).results.map(readResult);
}

function readResult(result: KeyRangeResult): Found | DomainError {
  const { errorCode, errorMessage, resumeOffset, continuation } = result;
  if (errorCode !== 0 && resumeOffset > 0n)
    return new UnreadableFrameError(errorName(errorCode), errorMessage, Number(resumeOffset));
  if (errorCode !== 0) return new DomainError(errorName(errorCode), errorMessage);
  const records = result.records.map(({ key, offset, appendTimeMs, frame }) => ({
    key: toLatin1(key),
    offset: Number(offset),
    appendTimeMs: Number(appendTimeMs),
    encoded: frame,
  }));
  return {
    records,
    continuation: continuation.length > 0 ? continuation : undefined,
    reached: Number(result.reachedOffset),
    start: Number(result.logStartOffset),
    end: Number(result.endOffset),
  };
}
