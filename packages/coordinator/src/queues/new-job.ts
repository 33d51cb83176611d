/**
 * Turns a record into a job, from its key and headers alone. Any producer can write them, and the write has already
 * been acknowledged, so a record that makes no sense becomes a dead job with the reason as its error.
 */

import { jobDelayHeader, jobDelayMaxMs, jobIdBytesMax, jobIdHeader } from '@fleetmq/shared';
import { scopedIdHeader } from '@fleetmq/shared/internal';
import type { NewJob } from './values.ts';

export interface JobRecord {
  readonly offset: number;
  readonly key: Uint8Array | undefined;
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array }[];
}

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function jobOfRecord(partition: number, record: JobRecord, addedMs: number): NewJob {
  const { offset, key, headers } = record;
  let [id, delayMs, error] = ['', 0, ''];
  for (const header of headers) {
    if (header.key === jobDelayHeader) {
      const text = textOf(header.value, 20);
      delayMs = /^\d+$/.test(text) ? Number(text) : Number.POSITIVE_INFINITY;
    } else if (header.key === jobIdHeader) {
      id = textOf(header.value, jobIdBytesMax);
      if (id === '') error = `invalid header ${jobIdHeader}: expected 1 to ${jobIdBytesMax} bytes of UTF-8`;
    }
  }
  const scoped = id === '' ? undefined : headers.find((header) => header.key === scopedIdHeader);
  if (scoped !== undefined) id = textOf(scoped.value, jobIdBytesMax) || id;
  if (delayMs > jobDelayMaxMs) {
    error = `invalid header ${jobDelayHeader}: expected decimal digits, from 0 to ${jobDelayMaxMs} (30 days)`;
  }
  // Append times are rounded down to a millisecond.
  const dueMs = error !== '' ? addedMs : delayMs === 0 ? 0 : addedMs + delayMs + 1;
  return { partition, offset, key: key === undefined ? 0 : hashKey(key), id, addedMs, dueMs, error };
}

/** Returns an empty string if the bytes are too many or are not UTF-8. */
function textOf(bytes: Uint8Array, bytesMax: number): string {
  try {
    return bytes.length > bytesMax ? '' : utf8.decode(bytes);
  } catch {
    return '';
  }
}

/** Joins FNV-1a with 16 bits of a second hash, and is never 0. Hashes are stored, so this must not change. */
function hashKey(key: Uint8Array): number {
  let [low, high] = [0x811c_9dc5, 0x9747_b28c];
  for (const byte of key) {
    low = Math.imul(low ^ byte, 0x0100_0193);
    high = Math.imul(high ^ byte, 0x5bd1_e995);
    high ^= high >>> 15;
  }
  return (high >>> 16) * 2 ** 32 + (low >>> 0) + 1;
}
