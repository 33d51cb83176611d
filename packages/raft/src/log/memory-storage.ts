/** An in-memory RaftStorage, for tests and as the in-memory part of a host's storage. */
import { assert, DomainError, type LogIndex, type Term } from '@fleetmq/shared';
import { type Entry, emptyBytes } from '../values/entry.ts';
import { noIndex, noTerm, shift } from '../values/ids.ts';
import { type ConfState, emptyConfState, emptyHardState, type HardState, type Snapshot } from '../values/state.ts';
import { EntryRun } from './entry-run.ts';
import type { RaftStorage } from './storage.ts';

export class MemoryStorage implements RaftStorage {
  #hardState: HardState = emptyHardState;
  #snapshot: Snapshot = { index: noIndex, term: noTerm, confState: emptyConfState, data: emptyBytes };
  #run = new EntryRun(noIndex);
  /** The term of the entry before the run. */
  #compactedTerm: Term = noTerm;

  initialState(): { hardState: HardState; confState: ConfState } {
    return { hardState: this.#hardState, confState: this.#snapshot.confState };
  }

  entries(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] | undefined {
    return low > this.#run.after ? this.#run.collect(low, this.#withinLog(shift(high, -1)), maxBytes) : undefined;
  }

  term(index: LogIndex): Term | undefined {
    return index === this.#run.after ? this.#compactedTerm : this.#run.at(index)?.term;
  }

  lastIndex(): LogIndex {
    return this.#run.last;
  }

  firstIndex(): LogIndex {
    return shift(this.#run.after, 1);
  }

  snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  setHardState(state: HardState): void {
    this.#hardState = state;
  }

  /** Takes a Ready's entries. Compacted ones are skipped, and the others overwrite the log, which they must not leave a gap in. */
  append(entries: readonly Entry[]): void {
    this.#run.overwrite(entries.filter(({ index }) => index > this.#run.after));
  }

  /** Takes a Ready's snapshot, after which the log is empty. Throws STALE_EPOCH unless it is newer than the stored one. */
  applySnapshot(snapshot: Snapshot): void {
    if (this.#snapshot.index !== noIndex) this.#requireNewer(snapshot.index);
    this.#snapshot = snapshot;
    this.#run = new EntryRun(snapshot.index);
    this.#compactedTerm = snapshot.term;
  }

  /** Stores the host's own snapshot, and leaves the log alone. Throws STALE_EPOCH unless it is newer than the stored one. */
  createSnapshot(index: LogIndex, confState: ConfState, data: Uint8Array): Snapshot {
    this.#requireNewer(index);
    this.#snapshot = { index, term: this.term(this.#withinLog(index)) ?? noTerm, confState, data };
    return this.#snapshot;
  }

  /** Frees applied entries, so that the log then starts after `index`. Throws INVALID_REQUEST if it already does. */
  compact(index: LogIndex): void {
    const last = this.#run.at(this.#withinLog(index));
    if (last === undefined) {
      const text = `cannot compact up to index ${index}: the log already starts at ${this.firstIndex()}`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    this.#run.dropThrough(index);
    this.#compactedTerm = last.term;
  }

  #withinLog(index: LogIndex): LogIndex {
    assert(index <= this.#run.last, () => `the stored log ends at index ${this.#run.last}, and lacks ${index}`);
    return index;
  }

  #requireNewer(index: LogIndex): void {
    if (index > this.#snapshot.index) return;
    const text = `a snapshot at index ${index} is not newer than the stored one at ${this.#snapshot.index}`;
    throw new DomainError('STALE_EPOCH', text);
  }
}
