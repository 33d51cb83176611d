/**
 * A node's log as the protocol sees it, with its commit index. Its older part is in the host's storage. The rest is the *tail*,
 * which stays in memory until the host reports it written, and hides whatever the storage has at its indexes and beyond. A
 * snapshot from the leader likewise hides the whole storage until it is written.
 *
 *     compacted | stored | tail, being written | tail, not yet handed to the host
 *
 * The commit index never decreases or passes the end, and no entry at or before it is ever replaced.
 */
import { assert, type LogIndex, type Term } from '@fleetmq/shared';
import type { Entry, EntryId } from '../values/entry.ts';
import { lowerIndex, noIndex, shift } from '../values/ids.ts';
import type { Snapshot } from '../values/state.ts';
import { EntryRun } from './entry-run.ts';
import type { RaftStorage } from './storage.ts';

/** What the host has yet to be asked to write. */
export interface Unwritten {
  readonly snapshot: Snapshot | undefined;
  readonly entries: readonly Entry[];
}

export class Log {
  readonly #storage: RaftStorage;
  #commit: LogIndex = noIndex;
  #tail: EntryRun;
  /** The host has been handed everything up to here. */
  #handedIndex: LogIndex;
  #pending: { readonly snapshot: Snapshot; isHanded: boolean } | undefined;

  constructor(storage: RaftStorage) {
    this.#storage = storage;
    this.#tail = new EntryRun(storage.lastIndex());
    this.#handedIndex = this.#tail.last;
  }

  get commit(): LogIndex {
    return this.#commit;
  }

  /** The tail follows this index. */
  get stableIndex(): LogIndex {
    return this.#tail.after;
  }

  get lastIndex(): LogIndex {
    return this.#tail.last;
  }

  get last(): EntryId {
    const index = this.lastIndex;
    const term = this.termAt(index);
    assert(term !== undefined, () => `the storage has no term for its last entry, at index ${index}`);
    return { index, term };
  }

  /** The entries up to here are gone, but the term of this one is still known. */
  get compactedIndex(): LogIndex {
    return this.#pending?.snapshot.index ?? shift(this.#storage.firstIndex(), -1);
  }

  /** The snapshot that has replaced the log, until the host reports it written. */
  get pendingSnapshot(): Snapshot | undefined {
    return this.#pending?.snapshot;
  }

  /** Returns undefined before the last compacted entry, and after the last entry. */
  termAt(index: LogIndex): Term | undefined {
    if (index > this.stableIndex) return this.#tail.at(index)?.term;
    const snapshot = this.#pending?.snapshot;
    if (snapshot === undefined || index > snapshot.index) return this.#storage.term(index);
    return index === snapshot.index ? snapshot.term : undefined;
  }

  has({ index, term }: EntryId): boolean {
    return this.termAt(index) === term;
  }

  /** Whether this log is more up to date than one that ends with that entry (dissertation, section 3.6.1). */
  isAheadOf(other: EntryId): boolean {
    const { index, term } = this.last;
    return term === other.term ? index > other.index : term > other.term;
  }

  /**
   * Returns the highest index at which this log may match one that has this entry. Terms never decrease along a log, so no entry
   * with a higher term can match, and a binary search finds the last one before them. An unknown term may match.
   */
  lastPossibleMatch({ index, term }: EntryId): LogIndex {
    const mayMatch = (at: number): boolean => (this.termAt(at as LogIndex) ?? term) <= term;
    if (mayMatch(index)) return index;
    let low = 0;
    let high: number = index;
    while (high - low > 1) {
      const middle = Math.floor((low + high) / 2);
      if (mayMatch(middle)) low = middle;
      else high = middle;
    }
    return low as LogIndex;
  }

  /** Returns as many of the entries from `first` to `last` as fit, but at least one. Returns undefined if `first` is compacted. */
  read(first: LogIndex, last: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    assert(first <= last && last <= this.lastIndex, 'a read of the log is within it, and is not empty');
    const stored = this.#readStored(first, lowerIndex(last, this.stableIndex), maxBytes);
    // If the storage has stopped early, the tail lacks the next index and adds nothing.
    return stored && this.#tail.collect(first + stored.length, last, maxBytes, stored);
  }

  #readStored(first: LogIndex, last: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    if (first <= this.compactedIndex) return undefined;
    if (first > last) return [];
    const entries = this.#storage.entries(first, shift(last, 1), maxBytes);
    assert(entries?.length !== 0, () => `the storage has no entry at index ${first}`);
    return entries;
  }

  /** Adds consecutive entries. It skips those that it has, and from the first other one it replaces the rest of the log. */
  merge(entries: readonly Entry[]): void {
    const start = entries.findIndex((entry) => !this.has(entry));
    if (start < 0) return;
    const kept = shift((entries[start] as Entry).index, -1);
    assert(kept >= this.#commit, () => `the committed entry at index ${kept + 1} would be replaced`);
    this.#tail.overwrite(entries.slice(start));
    this.#handedIndex = lowerIndex(this.#handedIndex, kept);
  }

  /** Replaces the whole log. */
  replaceWith(snapshot: Snapshot): void {
    assert(snapshot.index > this.#commit, 'a snapshot replaces a log only if it commits more');
    this.#pending = { snapshot, isHanded: false };
    this.#tail = new EntryRun(snapshot.index);
    this.#handedIndex = snapshot.index;
    this.#commit = snapshot.index;
  }

  /** Returns whether the commit index has risen. */
  raiseCommit(index: LogIndex): boolean {
    if (index <= this.#commit) return false;
    assert(
      index <= this.lastIndex,
      () => `this node has lost entries: index ${index} is committed, but its log ends at ${this.lastIndex}`,
    );
    this.#commit = index;
    return true;
  }

  get hasUnwritten(): boolean {
    return this.#handedIndex < this.lastIndex || this.#pending?.isHanded === false;
  }

  /** Returns each entry and snapshot once. */
  takeUnwritten(): Unwritten {
    const entries = this.#tail.collect(this.#handedIndex + 1, this.lastIndex, Number.POSITIVE_INFINITY);
    const snapshot = this.#pending?.isHanded === false ? this.#pending.snapshot : undefined;
    this.#handedIndex = this.lastIndex;
    if (this.#pending !== undefined) this.#pending.isHanded = true;
    return { snapshot, entries };
  }

  /** Notes that the storage has the log up to this entry. It has no effect if that entry has left the tail since. */
  entriesWritten(last: EntryId): void {
    if (this.#tail.at(last.index)?.term !== last.term) return;
    this.#tail.dropThrough(last.index);
    if (this.#handedIndex < last.index) this.#handedIndex = last.index;
  }

  /** Notes that the storage has the snapshot at this index. A newer one that has arrived since stays pending. */
  snapshotWritten(index: LogIndex): void {
    if (this.#pending?.snapshot.index === index) this.#pending = undefined;
  }
}
