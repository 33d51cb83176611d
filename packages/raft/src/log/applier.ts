/**
 * Hands the committed entries to the host in order, each once, and limits how many bytes it has yet to apply. The applied index
 * never passes the commit index.
 */
import { assert, type LogIndex } from '@fleetmq/shared';
import type { RaftConfig } from '../options.ts';
import { type Entry, entriesSize, isConfChange, lastIndexOf } from '../values/entry.ts';
import { higherIndex, lowerIndex, shift } from '../values/ids.ts';
import type { Log } from './log.ts';

type ApplierOptions = Pick<RaftConfig, 'asyncStorageWrites' | 'maxCommittedSizePerReady'>;

export class Applier {
  readonly #log: Log;
  readonly #options: ApplierOptions;
  #applied: LogIndex;
  #handedIndex: LogIndex;
  #outstandingBytes = 0;
  /** The last batch was cut short, so the next entry does not fit until the host has made progress. */
  #isWaiting = false;

  constructor(log: Log, applied: LogIndex, options: ApplierOptions) {
    this.#log = log;
    this.#options = options;
    this.#applied = applied;
    this.#handedIndex = applied;
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  get hasBatch(): boolean {
    const isFull = this.#isWaiting || this.#outstandingBytes >= this.#options.maxCommittedSizePerReady;
    return !isFull && this.#log.pendingSnapshot === undefined && this.#handedIndex < this.#lastToApply;
  }

  /** A host that writes in the background could otherwise apply an entry, crash, and restart with a log that lacks it. */
  get #lastToApply(): LogIndex {
    const { commit, stableIndex } = this.#log;
    return this.#options.asyncStorageWrites ? lowerIndex(commit, stableIndex) : commit;
  }

  takeBatch(): readonly Entry[] {
    if (!this.hasBatch) return [];
    const last = this.#lastToApply;
    const batch = this.#read(this.#handedIndex, last, this.#options.maxCommittedSizePerReady - this.#outstandingBytes);
    this.#handedIndex = lastIndexOf(batch);
    this.#outstandingBytes += entriesSize(batch);
    this.#isWaiting = this.#handedIndex < last;
    return batch;
  }

  /** Notes that the host has applied these entries, or a snapshot if there are none, up to the index. */
  done(index: LogIndex, entries: readonly Entry[]): void {
    assert(index <= this.#log.commit, () => `the host has applied index ${index}, which is not committed`);
    this.#applied = higherIndex(this.#applied, index);
    this.#handedIndex = higherIndex(this.#handedIndex, index);
    this.#outstandingBytes = Math.max(0, this.#outstandingBytes - entriesSize(entries));
    this.#isWaiting = false;
  }

  /** Whether a configuration change is committed and not yet applied, so that the active configuration may be outdated. */
  hasUnappliedChange(): boolean {
    const { commit } = this.#log;
    for (let seen = this.#applied; seen < commit; ) {
      const entries = this.#read(seen, commit, this.#options.maxCommittedSizePerReady);
      if (entries.some(isConfChange)) return true;
      seen = lastIndexOf(entries);
    }
    return false;
  }

  #read(after: LogIndex, last: LogIndex, maxBytes: number): readonly Entry[] {
    const entries = this.#log.read(shift(after, 1), last, maxBytes);
    assert(entries !== undefined, () => `the host has compacted index ${after + 1} before it was applied`);
    return entries;
  }
}
