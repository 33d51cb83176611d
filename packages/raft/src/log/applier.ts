/**
 * Hands the committed entries to the host in order, each once. The host has a budget of bytes, which a batch uses up and its
 * completion gives back, so a slow state machine does not fill the memory. The applied index never passes the commit index.
 */
import { assert, type LogIndex } from '@fleetmq/shared';
import type { RaftConfig } from '../options.ts';
import { type Entry, entriesSize, isConfChange, lastIndexOf } from '../values/entry.ts';
import { higherIndex, lowerIndex, shift } from '../values/ids.ts';
import type { Log } from './log.ts';

type ApplierOptions = Pick<RaftConfig, 'maxCommittedSizePerReady'>;

/** The entries after one index, up to and including another. */
interface Range {
  readonly after: LogIndex;
  readonly last: LogIndex;
}

/** What the host has been handed, and has not yet reported as applied. */
interface Backlog {
  readonly last: LogIndex;
  readonly bytes: number;
  /** The last batch was cut, so the budget counts as used up. */
  readonly isFull?: boolean;
}

export class Applier {
  readonly #log: Log;
  readonly #options: ApplierOptions;
  #applied: LogIndex;
  #backlog: Backlog;

  constructor(log: Log, applied: LogIndex, options: ApplierOptions) {
    this.#log = log;
    this.#options = options;
    this.#applied = applied;
    this.#backlog = { last: applied, bytes: 0 };
  }

  get applied(): LogIndex {
    return this.#applied;
  }

  get hasBatch(): boolean {
    return this.#due() !== undefined;
  }

  takeBatch(): readonly Entry[] {
    const due = this.#due();
    if (due === undefined) return [];
    const batch = this.#read(due, this.#budgetBytes);
    const last = lastIndexOf(batch);
    this.#backlog = { last, bytes: this.#backlog.bytes + entriesSize(batch), isFull: last < due.last };
    return batch;
  }

  /** Notes that the host has applied these entries, or a snapshot if there are none, up to the index. */
  done(index: LogIndex, entries: readonly Entry[]): void {
    assert(index <= this.#log.commit, () => `the host has applied index ${index}, which is not committed`);
    const { last, bytes } = this.#backlog;
    this.#backlog = { last: higherIndex(last, index), bytes: Math.max(0, bytes - entriesSize(entries)) };
    // A snapshot can overtake a batch.
    this.#applied = higherIndex(this.#applied, index);
  }

  /** Whether a configuration change is committed and not yet applied, so that the active configuration may be outdated. */
  hasUnappliedChange(): boolean {
    const last = this.#log.commit;
    for (let after = this.#applied; after < last;) {
      const entries = this.#read({ after, last }, this.#options.maxCommittedSizePerReady);
      if (entries.some(isConfChange)) return true;
      after = lastIndexOf(entries);
    }
    return false;
  }

  get #budgetBytes(): number {
    return this.#backlog.isFull ? 0 : this.#options.maxCommittedSizePerReady - this.#backlog.bytes;
  }

  /** Returns the entries that the host may apply next, if there are any and it has the budget for some. */
  #due(): Range | undefined {
    const { commit, stableIndex, pendingSnapshot } = this.#log;
    // A host's two queues are independent, so it could apply an unwritten entry, crash, and restart with a log that lacks it.
    const last = lowerIndex(commit, stableIndex);
    const after = this.#backlog.last;
    return after < last && this.#budgetBytes > 0 && pendingSnapshot === undefined ? { after, last } : undefined;
  }

  #read({ after, last }: Range, maxBytes: number): readonly Entry[] {
    const entries = this.#log.read(shift(after, 1), last, maxBytes);
    assert(entries !== undefined, () => `the host has compacted index ${after + 1} before it was applied`);
    return entries;
  }
}
