/** Converts the requests and the results of EraseRecords and EraseSelected. */
import { type EraseRecordsRequest, ErasureTarget } from '@fleetmq/gen/client/consumer';
import { DomainError, toOffset } from '@fleetmq/shared';
import { type ErasureSelector, erasureSelectorOf } from '../domain/erasure-selector.ts';

export const erasureTargets = {
  found: ErasureTarget.FOUND,
  removed: ErasureTarget.REMOVED,
  absent: ErasureTarget.ABSENT,
} as const;

export function erasedRecordsOf({
  records,
}: EraseRecordsRequest):
  | { readonly offset: number; readonly author?: ErasureSelector }
  | { readonly beforeOffset: number } {
  if (records.case === 'offset') return { offset: toOffset(records.value) };
  if (records.case === 'beforeOffset') return { beforeOffset: Number(records.value) };
  if (records.case === 'authored') {
    const { offset, subject } = records.value;
    return { offset: toOffset(offset), author: erasureSelectorOf({ subjects: [subject], keys: [], keyPrefixes: [] }) };
  }
  throw new DomainError('INVALID_REQUEST', 'EraseRecords needs offset, before_offset or authored');
}

interface Offsets<Value> {
  readonly fromOffset: Value;
  readonly toOffset: Value;
}

export function searchedOffsetsOf(offsets: Offsets<bigint>): Offsets<number> {
  return { fromOffset: Number(offsets.fromOffset), toOffset: Number(offsets.toOffset) };
}

export function searchedOffsetsToProto(offsets: Offsets<number>): Offsets<bigint> {
  return { fromOffset: BigInt(offsets.fromOffset), toOffset: BigInt(offsets.toOffset) };
}
