/**
 * The core's view of the log: storage, followed by the unstable tail, with three indexes that never decrease.
 * `committed` is known to be durable on a quorum, `applying` has been handed to the host, and `applied` has been
 * acknowledged by the host.
 *
 * Invariant: applied <= applying <= committed <= last index. Committed entries are never overwritten. An attempt to do
 * so means a protocol bug or a lost disk, and stops the process.
 *
 * `maxApplyingBytes` limits the entries that have been handed out but not yet acknowledged.
 */
import { assert, type LogIndex, type Term } from '@fleetmq/shared';
import { entriesSize, limitEntries } from './entry-size.ts';
import type { RaftLogger } from './logger.ts';
import {
  type Entry,
  type EntryId,
  higherIndex,
  lowerIndex,
  type NodeId,
  noIndex,
  noTerm,
  type Snapshot,
  shift,
} from './messages.ts';
import type { RaftStorage } from './storage.ts';
import { Unstable } from './unstable.ts';

/** The part of a log that an append carries: the entries that follow the entry `previous`. */
export interface LogSlice {
  readonly previous: EntryId;
  readonly entries: readonly Entry[];
}

export class RaftLog {
  readonly #storage: RaftStorage;
  readonly #logger: RaftLogger;
  readonly #maxApplyingBytes: number;
  readonly unstable: Unstable;
  #committed: LogIndex;
  #applying: LogIndex;
  #applied: LogIndex;
  #applyingBytes = 0;
  #isApplyingPaused = false;

  constructor(storage: RaftStorage, logger: RaftLogger, maxApplyingBytes: number) {
    this.#storage = storage;
    this.#logger = logger;
    this.#maxApplyingBytes = maxApplyingBytes;
    this.unstable = new Unstable(shift(storage.lastIndex(), 1), logger);
    // Compacted entries have already been applied.
    const compacted = shift(storage.firstIndex(), -1);
    this.#committed = compacted;
    this.#applying = compacted;
    this.#applied = compacted;
  }

  get committed(): LogIndex {
    return this.#committed;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  firstIndex(): LogIndex {
    return this.unstable.firstIndex() ?? this.#storage.firstIndex();
  }

  lastIndex(): LogIndex {
    return this.unstable.lastIndex() ?? this.#storage.lastIndex();
  }

  lastEntryId(): EntryId {
    const index = this.lastIndex();
    const term = this.term(index);
    assert(term !== undefined, `the term of the last entry ${index} is unknown`);
    return { index, term };
  }

  committedEntryId(): EntryId {
    return { index: this.#committed, term: this.term(this.#committed) ?? noTerm };
  }

  /** Returns undefined if the entry does not exist yet or has been compacted, except for the last compacted entry. */
  term(index: LogIndex): Term | undefined {
    const term = this.unstable.term(index);
    if (term !== undefined) return term;
    if (index + 1 < this.firstIndex() || index > this.lastIndex()) return undefined;
    return this.#storage.term(index);
  }

  matches(id: EntryId): boolean {
    return this.term(id.index) === id.term;
  }

  /**
   * Whether a log that ends with `last` is at least as up to date as this one, and so has every entry committed here.
   * Its last term must be later, or the same with a log that is at least as long.
   */
  isUpToDate(last: EntryId): boolean {
    const own = this.lastEntryId();
    return last.term > own.term || (last.term === own.term && last.index >= own.index);
  }

  /**
   * Appends a leader's entries if the logs match at the preceding entry, overwriting any that conflict. Returns the
   * index of the slice's last entry, up to which the logs now match, or undefined if they do not match.
   */
  maybeAppend(slice: LogSlice, commit: LogIndex): LogIndex | undefined {
    if (!this.matches(slice.previous)) return undefined;
    const last = shift(slice.previous.index, slice.entries.length);
    const fresh = this.#findConflict(slice.entries);
    if (fresh !== undefined) {
      assert(fresh > this.#committed, `entry ${fresh} conflict with committed entry [committed(${this.#committed})]`);
      this.append(slice.entries.slice(fresh - slice.previous.index - 1));
    }
    this.commitTo(lowerIndex(commit, last));
    return last;
  }

  append(entries: readonly Entry[]): void {
    const first = entries[0];
    if (first === undefined) return;
    assert(first.index > this.#committed, `after(${first.index - 1}) is out of range [committed(${this.#committed})]`);
    this.unstable.truncateAndAppend(entries);
  }

  /** Returns the index of the first of `entries` that is new or conflicts with the log. */
  #findConflict(entries: readonly Entry[]): LogIndex | undefined {
    for (const entry of entries) {
      if (this.matches(entry)) continue;
      if (entry.index <= this.lastIndex()) {
        this.#logger.info(
          `found conflict at index ${entry.index} [existing term: ${this.term(entry.index) ?? noTerm}, conflicting term: ${entry.term}]`,
        );
      }
      return entry.index;
    }
    return undefined;
  }

  /**
   * Estimates the last entry that this log shares with another log, whose entry at `index` has `term`. Returns the
   * highest index up to `index` whose term is at most `term` or is unknown, in which case it is reported as 0. Terms
   * never decrease along a log, so this skips a whole diverging tail at once. The leader and the follower both use it
   * to process a rejected append.
   */
  findConflictByTerm(index: LogIndex, term: Term): EntryId {
    for (let guess = index; guess > 0; guess = shift(guess, -1)) {
      const own = this.term(guess);
      if (own === undefined) return { index: guess, term: noTerm };
      if (own <= term) return { index: guess, term: own };
    }
    return { index: noIndex, term: noTerm };
  }

  /** Advances the commit index. A lower index is ignored. */
  commitTo(index: LogIndex): void {
    if (index <= this.#committed) return;
    const last = this.lastIndex();
    assert(
      index <= last,
      `tocommit(${index}) is out of range [lastIndex(${last})]. Was the raft log corrupted, truncated, or lost?`,
    );
    this.#committed = index;
  }

  /**
   * Commits up to `id` if that advances the commit index and the entry there has the given term. Entries from older
   * terms are therefore committed only together with an entry of that term.
   */
  maybeCommit(id: EntryId): boolean {
    if (id.index <= this.#committed || id.term === 0 || !this.matches(id)) return false;
    this.commitTo(id.index);
    return true;
  }

  /** Loads the hard state's commit index at startup. The stored value may be lower than the last compacted index. */
  loadCommit(index: LogIndex, id: NodeId): void {
    assert(
      index <= this.lastIndex(),
      `${id.toString(16)} state.commit ${index} is out of range [${this.#committed}, ${this.lastIndex()}]`,
    );
    this.#committed = higherIndex(this.#committed, index);
  }

  /**
   * Returns the entries in [low, high), limited to `maxBytes` of encoded size but always including the first. Returns
   * undefined if `low` has been compacted.
   */
  slice(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    assert(low <= high, `invalid slice ${low} > ${high}`);
    if (low < this.firstIndex()) return undefined;
    assert(
      high <= this.lastIndex() + 1,
      `slice[${low},${high}) out of bound [${this.firstIndex()},${this.lastIndex()}]`,
    );
    if (low === high) return [];
    const offset = this.unstable.offset;
    if (low >= offset) return limitEntries(this.unstable.slice(low, high), maxBytes);

    const cut = lowerIndex(high, offset);
    const stored = this.#storage.entries(low, cut, maxBytes);
    if (stored === undefined) return undefined;
    assert(stored.length > 0, `entries[${low}:${cut}) is unavailable from storage`);
    if (high <= offset || stored.length < cut - low) return stored;
    const storedBytes = entriesSize(stored);
    if (storedBytes >= maxBytes) return stored;
    const tail = limitEntries(this.unstable.slice(offset, high), maxBytes - storedBytes);
    // `limitEntries` always returns one entry, even an oversized one. That is not needed here, as `stored` has some.
    if (tail.length === 1 && storedBytes + entriesSize(tail) > maxBytes) return stored;
    return [...stored, ...tail];
  }

  /** Returns the entries from `index` onward, limited as in `slice`, or undefined if `index` has been compacted. */
  entries(index: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    const last = this.lastIndex();
    return index > last ? [] : this.slice(index, shift(last, 1), maxBytes);
  }

  /** Whether any committed but unapplied entry satisfies `test`. The entries are read one page at a time. */
  someUnapplied(test: (entry: Entry) => boolean): boolean {
    let low = shift(this.#applied, 1);
    const high = shift(this.#committed, 1);
    while (low < high) {
      const page = this.slice(low, high, this.#maxApplyingBytes);
      assert(page !== undefined && page.length > 0, `got 0 entries in [${low}, ${high})`);
      if (page.some(test)) return true;
      low = shift(low, page.length);
    }
    return false;
  }

  /** Returns undefined if the host has no snapshot available. */
  snapshot(): Snapshot | undefined {
    return this.unstable.snapshot ?? this.#storage.snapshot();
  }

  /** With `allowUnstable`, entries may be applied before they are durable on this node, since a quorum has them. */
  hasNextCommitted(allowUnstable: boolean): boolean {
    // A pending snapshot must be applied first, so that the order of applying is unambiguous.
    if (this.#isApplyingPaused || this.unstable.snapshot !== undefined) return false;
    return this.#applying < this.#maxAppliable(allowUnstable);
  }

  nextCommitted(allowUnstable: boolean): readonly Entry[] {
    if (!this.hasNextCommitted(allowUnstable)) return [];
    const maxBytes = this.#maxApplyingBytes - this.#applyingBytes;
    assert(
      maxBytes > 0,
      `applying entry size (${this.#maxApplyingBytes}-${this.#applyingBytes})=${maxBytes} not positive`,
    );
    const high = shift(this.#maxAppliable(allowUnstable), 1);
    const entries = this.slice(shift(this.#applying, 1), high, maxBytes);
    assert(entries !== undefined, `entries after ${this.#applying} were compacted before they were applied`);
    return entries;
  }

  /** Records that a Ready has taken the committed entries up to `index`, whose encoded size is `bytes`. */
  acceptApplying(index: LogIndex, bytes: number, allowUnstable: boolean): void {
    assert(
      index <= this.#committed,
      `applying(${index}) is out of range [prevApplying(${this.#applying}), committed(${this.#committed})]`,
    );
    this.#applying = index;
    this.#applyingBytes += bytes;
    // Also pause if the Ready stopped short of what could be applied, which means that the next entry did not fit.
    this.#isApplyingPaused = this.#applyingBytes >= this.#maxApplyingBytes || index < this.#maxAppliable(allowUnstable);
  }

  appliedTo(index: LogIndex, bytes: number): void {
    assert(
      index <= this.#committed && index >= this.#applied,
      `applied(${index}) is out of range [prevApplied(${this.#applied}), committed(${this.#committed})]`,
    );
    this.#applied = index;
    this.#applying = higherIndex(this.#applying, index);
    this.#applyingBytes = Math.max(0, this.#applyingBytes - bytes);
    this.#isApplyingPaused = this.#applyingBytes >= this.#maxApplyingBytes;
  }

  /** Replaces the whole log with the snapshot. */
  restore(snapshot: Snapshot): void {
    this.#logger.info(
      `log [${this.describe()}] starts to restore snapshot [index: ${snapshot.index}, term: ${snapshot.term}]`,
    );
    this.#committed = snapshot.index;
    this.unstable.restore(snapshot);
  }

  describe(): string {
    const { offset, offsetInProgress, length } = this.unstable;
    return `committed=${this.#committed}, applied=${this.#applied}, applying=${this.#applying}, unstable.offset=${offset}, unstable.offsetInProgress=${offsetInProgress}, len(unstable.Entries)=${length}`;
  }

  #maxAppliable(allowUnstable: boolean): LogIndex {
    return allowUnstable ? this.#committed : lowerIndex(this.#committed, shift(this.unstable.offset, -1));
  }
}
