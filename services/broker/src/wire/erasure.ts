/** Converts the request and the result of EraseRecords. */
import { type EraseRecordsRequest, ErasureTarget } from '@fleetmq/gen/client/consumer';
import { DomainError, toOffset } from '@fleetmq/shared';

export const erasureTargets = {
  found: ErasureTarget.FOUND,
  removed: ErasureTarget.REMOVED,
  absent: ErasureTarget.ABSENT,
} as const;

export function erasedRecordsOf({
  records,
}: EraseRecordsRequest): { readonly offset: number } | { readonly beforeOffset: number } {
  if (records.case === 'offset') return { offset: toOffset(records.value) };
  if (records.case === 'beforeOffset') return { beforeOffset: Number(records.value) };
  throw new DomainError('INVALID_REQUEST', 'EraseRecords needs offset or before_offset');
}
