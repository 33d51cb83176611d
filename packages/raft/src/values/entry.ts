/**
 * Log entries and their sizes. Neither the core nor the host changes an entry after passing it on, so the log, the messages and
 * the storage share entries without copying them.
 */
import { type LogIndex, type Term, varintSize } from '@fleetmq/shared';

/**
 * `EntryNormal` carries a command, or empty data for the no-op at the start of a term. The other two carry a
 * configuration change in its one-step and joint forms respectively.
 */
export type EntryType = 'EntryNormal' | 'EntryConfChange' | 'EntryConfChangeV2';

export interface Entry {
  readonly term: Term;
  readonly index: LogIndex;
  readonly type: EntryType;
  readonly data: Uint8Array;
}

/** An index and a term together identify an entry and all the entries before it (the log matching property). */
export interface EntryId {
  readonly index: LogIndex;
  readonly term: Term;
}

export const emptyBytes: Uint8Array = new Uint8Array(0);

/** The tags of the type, the term and the index, and the type's value. */
const fixedBytes = 4;

/** Returns the index of the last entry. `entries` must not be empty. */
export function lastIndexOf(entries: readonly Entry[]): LogIndex {
  return (entries.at(-1) as Entry).index;
}

export function isConfChange({ type }: Entry): boolean {
  return type === 'EntryConfChange' || type === 'EntryConfChangeV2';
}

/** Returns the encoded size, which is that of a protobuf message with the entry's four fields. */
export function entrySize({ term, index, data }: Entry): number {
  const dataField = data.length === 0 ? 0 : 1 + varintSize(data.length) + data.length;
  return fixedBytes + varintSize(term) + varintSize(index) + dataField;
}

export function entriesSize(entries: readonly Entry[]): number {
  return entries.reduce((total, entry) => total + entrySize(entry), 0);
}

/** Returns the total length of the entries' data. */
export function payloadSize(entries: readonly Entry[]): number {
  return entries.reduce((total, { data }) => total + data.length, 0);
}
