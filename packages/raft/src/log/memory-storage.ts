/** An in-memory RaftStorage, for tests and as the in-memory part of a host's storage. */
import { assert, DomainError, type LogIndex, type Term } from '@fleetmq/shared';
import { type Entry, type EntryId, emptyBytes, limitEntries } from '../values/entry.ts';
import { noIndex, noTerm, shift } from '../values/ids.ts';
import { type ConfState, emptyConfState, emptyHardState, type HardState, type Snapshot } from '../values/state.ts';
import type { RaftStorage } from './storage.ts';

export class MemoryStorage implements RaftStorage {
  #hardState: HardState = emptyHardState;
  #snapshot: Snapshot = { index: noIndex, term: noTerm, confState: emptyConfState, data: emptyBytes };
  /** The last compacted entry, which `#entries` follow. */
  #base: EntryId = { index: noIndex, term: noTerm };
  #entries: Entry[] = [];

  initialState(): { hardState: HardState; confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#snapshot.confState };
  }

  entries(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    if (low <= this.#base.index) return undefined;
    this.#assertStored(shift(high, -1));
    return limitEntries(this.#entries.slice(this.#positionOf(low), this.#positionOf(high)), maxBytes);
  }

  term(index: LogIndex): Term | undefined {
    return index === this.#base.index ? this.#base.term : this.#entries[this.#positionOf(index)]?.term;
  }

  lastIndex(): LogIndex {
    return shift(this.#base.index, this.#entries.length);
  }

  firstIndex(): LogIndex {
    return shift(this.#base.index, 1);
  }

  snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  setHardState(state: HardState): void {
    this.#hardState = state;
  }

  /**
   * Appends entries, replacing any from the first one's index onward and skipping those that have been compacted.
   * Leaving a gap after the last entry is a bug in the caller.
   */
  append(entries: readonly Entry[]): void {
    const kept = entries.filter(({ index }) => index > this.#base.index);
    const [first] = kept;
    if (first === undefined) return;
    this.#assertStored(shift(first.index, -1));
    this.#entries.length = this.#positionOf(first.index);
    for (const entry of kept) this.#entries.push(entry);
  }

  /** Replaces the log and snapshot with a snapshot from another node. Throws STALE_EPOCH if it is not newer. */
  applySnapshot(snapshot: Snapshot): void {
    if (this.#snapshot.index !== noIndex) this.#requireNewer(snapshot.index);
    this.#snapshot = snapshot;
    this.#base = { index: snapshot.index, term: snapshot.term };
    this.#entries = [];
  }

  /** Creates a snapshot of the state after `index`, keeping the log. Throws STALE_EPOCH if it would not be newer. */
  createSnapshot(index: LogIndex, confState: ConfState, data: Uint8Array): Snapshot {
    this.#requireNewer(index);
    this.#assertStored(index);
    this.#snapshot = { index, term: this.term(index) ?? noTerm, confState, data };
    return this.#snapshot;
  }

  /**
   * Discards the entries up to and including `index`, which must have been applied. Throws INVALID_REQUEST if `index`
   * has already been compacted.
   */
  compact(index: LogIndex): void {
    if (index <= this.#base.index) {
      const text = `cannot compact up to index ${index}: the log already starts at ${this.firstIndex()}`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    this.#assertStored(index);
    const position = this.#positionOf(index);
    this.#base = { index, term: (this.#entries[position] as Entry).term };
    this.#entries = this.#entries.slice(position + 1);
  }

  #positionOf(index: LogIndex): number {
    return index - this.#base.index - 1;
  }

  #assertStored(index: LogIndex): void {
    assert(index <= this.lastIndex(), () => `the stored log ends at index ${this.lastIndex()}, and lacks ${index}`);
  }

  #requireNewer(index: LogIndex): void {
    if (index > this.#snapshot.index) return;
    const text = `a snapshot at index ${index} is not newer than the stored one at ${this.#snapshot.index}`;
    throw new DomainError('STALE_EPOCH', text);
  }
}
