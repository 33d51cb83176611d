/**
 * Decides which jobs keep their key in the queue's state, because key grants must still apply when the record is gone. Pages are
 * rewritten at every change, so a job that no end user could ask about by then keeps only the key's hash.
 */
import type { RecordView } from '@fleetmq/record';
import { scopedIdHeader, subjectHeader, toLatin1 } from '@fleetmq/shared/internal';

export type KeptKeys = 'none' | 'of-end-users' | 'all';

/** One more than the longest key grant has, so a key that is cut here still equals none. */
const keptBytesMax = 3 * 256 + 1;

/** Returns as much of a key as decides whether a key grant covers it. */
export function grantedPartOf(key: Uint8Array | undefined): string {
  return key === undefined ? '' : toLatin1(key.subarray(0, keptBytesMax));
}

/** Returns an empty string if the job keeps no key. */
export function keptKeyOf(record: RecordView, kept: KeptKeys): string {
  if (kept === 'none') return '';
  const isKept = kept === 'all' || record.headers.some(({ key }) => key === subjectHeader || key === scopedIdHeader);
  return isKept ? grantedPartOf(record.key) : '';
}
