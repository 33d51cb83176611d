/**
 * Decides which jobs keep their key in the queue's state, because key grants and erasures must still apply when the record is gone.
 * A job that nobody could ask about by then keeps only the key's hash. An erasure never goes by a hash, which another user's key may share.
 */
import type { RecordView } from '@fleetmq/record';
import { scopedIdHeader, selectsKey, subjectHeader, toLatin1 } from '@fleetmq/shared';
import { type ErasureSelector, subjectOf } from './erasure-selector.ts';

export type KeptKeys = 'none' | 'of-end-users' | 'all';

/** See `Job.keyText` and `Job.subject`. */
interface JobOwner {
  readonly keyText?: string | undefined;
  readonly subject?: string | undefined;
}

/** One more than the longest key grant has, so a key that is cut here still equals none. */
const keptBytesMax = 3 * 256 + 1;
/** The limit for a key and a subject together, so that a page always fits in a record. */
const ownerBytesMax = keptBytesMax + 64;

/** Returns as much of a key as decides whether a key grant covers it. */
export function grantedPartOf(key: Uint8Array | undefined): string {
  return key === undefined ? '' : toLatin1(key.subarray(0, keptBytesMax));
}

/** Returns an empty string if the job keeps no key. */
function keptKeyOf(record: RecordView, kept: KeptKeys): string {
  if (kept === 'none' || record.key === undefined) return '';
  const isKept =
    kept !== 'of-end-users' || record.headers.some(({ key }) => key === subjectHeader || key === scopedIdHeader);
  return isKept ? grantedPartOf(record.key) : '';
}

/** Returns undefined if the job keeps neither a key nor a subject. */
export function keptOwnerOf(record: RecordView, kept: KeptKeys): { keyText?: string; subject?: string } | undefined {
  const keyText = keptKeyOf(record, kept);
  const key = keyText === '' ? undefined : { keyText };
  if (kept !== 'all') return key;
  const subject = subjectOf(record);
  return keyText.length + subject.length > ownerBytesMax ? key : { ...key, subject };
}

/** Returns undefined if too little was kept to decide. */
export function selectsOwner(selector: ErasureSelector, owner: JobOwner): boolean | undefined {
  const { subjects } = selector;
  const byKey = selectsKeptKey(selector, owner);
  if (byKey || subjects.has(owner.subject ?? '')) return true;
  return owner.subject === undefined && subjects.size > 0 ? undefined : byKey;
}

function selectsKeptKey(selector: ErasureSelector, { keyText, subject }: JobOwner): boolean | undefined {
  const { keys, prefixes } = selector;
  if (keyText === undefined) return subject === undefined && keys.size + prefixes.length > 0 ? undefined : false;
  if (keyText.length < keptBytesMax) return selectsKey(selector, keyText);
  if (prefixes.some((prefix) => keyText.startsWith(prefix))) return true;
  return [...keys, ...prefixes].some((entry) => entry.startsWith(keyText)) ? undefined : false;
}
