/**
 * The two measures of entry size, in bytes, that the core's limits use.
 *
 * The encoded size limits messages, storage reads and the entries handed out for applying. It is the size of the Entry
 * message in etcd's raftpb: type, term and index as varints, plus the data. The payload size counts only the data, so
 * empty entries are free. It limits a leader's uncommitted and in-flight entries.
 */
import { varintSize } from '@fleetmq/shared';
import type { Entry } from './messages.ts';

export function entrySize(entry: Entry): number {
  const length = entry.data.length;
  const dataSize = length === 0 ? 0 : 1 + varintSize(length) + length;
  return 4 + varintSize(entry.term) + varintSize(entry.index) + dataSize;
}

export function entriesSize(entries: readonly Entry[]): number {
  let size = 0;
  for (const entry of entries) size += entrySize(entry);
  return size;
}

export function payloadSize(entries: readonly Entry[]): number {
  let size = 0;
  for (const entry of entries) size += entry.data.length;
  return size;
}

/** Returns the longest prefix whose encoded size is at most `maxBytes`. The first entry is always included. */
export function limitEntries(entries: readonly Entry[], maxBytes: number): readonly Entry[] {
  let size = 0;
  for (let count = 0; count < entries.length; count++) {
    size += entrySize(entries[count] as Entry);
    if (size > maxBytes && count > 0) return entries.slice(0, count);
  }
  return entries;
}
