/**
 * The tail of the log that is not yet in storage: entries, and at most one snapshot that is being installed.
 *
 * Work that no Ready has carried is "next", and work that was handed out but not acknowledged is "in progress". Both
 * stay here until storage is known to have them, so that reads of the log are consistent throughout. entries[i] has
 * index offset + i, and the entries below `offsetInProgress` are in progress.
 *
 * Invariants: offset <= offsetInProgress <= offset + entries.length, and the snapshot's index is below offset. `offset`
 * may be before the end of storage, in which case the next write truncates storage there.
 *
 * Source: etcd's log_unstable.go.
 */
import { assert, type LogIndex, type Term } from '@fleetmq/shared';
import type { RaftLogger } from './logger.ts';
import { type Entry, type EntryId, higherIndex, lastIndexOf, lowerIndex, type Snapshot, shift } from './messages.ts';

export class Unstable {
  /** This array is modified in place, so it is never shared. */
  #entries: Entry[] = [];
  #offset: LogIndex;
  #offsetInProgress: LogIndex;
  #snapshot: Snapshot | undefined;
  #isSnapshotInProgress = false;
  readonly #logger: RaftLogger;

  /** `offset` is the index just after the last one in storage. */
  constructor(offset: LogIndex, logger: RaftLogger) {
    this.#offset = offset;
    this.#offsetInProgress = offset;
    this.#logger = logger;
  }

  get offset(): LogIndex {
    return this.#offset;
  }

  get offsetInProgress(): LogIndex {
    return this.#offsetInProgress;
  }

  /** The number of entries, both next and in progress. */
  get length(): number {
    return this.#entries.length;
  }

  /** The pending snapshot, whether next or in progress. */
  get snapshot(): Snapshot | undefined {
    return this.#snapshot;
  }

  /** Returns undefined if there is no snapshot here, in which case storage has the first index. */
  firstIndex(): LogIndex | undefined {
    return this.#snapshot === undefined ? undefined : shift(this.#snapshot.index, 1);
  }

  /** Returns undefined if the tail is empty, in which case storage has the last index. */
  lastIndex(): LogIndex | undefined {
    if (this.#entries.length > 0) return lastIndexOf(this.#entries);
    return this.#snapshot?.index;
  }

  /** Returns undefined if the index is not in the unstable tail. */
  term(index: LogIndex): Term | undefined {
    if (index < this.#offset) return this.#snapshot?.index === index ? this.#snapshot.term : undefined;
    return this.#entries[index - this.#offset]?.term;
  }

  nextEntries(): readonly Entry[] {
    return this.#entries.slice(this.#offsetInProgress - this.#offset);
  }

  nextSnapshot(): Snapshot | undefined {
    return this.#isSnapshotInProgress ? undefined : this.#snapshot;
  }

  /** Marks all next work as in progress, because a Ready has taken it. */
  acceptInProgress(): void {
    if (this.#entries.length > 0) this.#offsetInProgress = shift(lastIndexOf(this.#entries), 1);
    if (this.#snapshot !== undefined) this.#isSnapshotInProgress = true;
  }

  /**
   * Records that storage has the log up to this entry. The caller guarantees that no write in progress will overwrite
   * it. The call is ignored if the entry is not in the tail or has since been replaced.
   */
  stableTo(id: EntryId): void {
    const term = this.term(id.index);
    if (term === undefined) {
      this.#logger.info(`entry at index ${id.index} missing from unstable log; ignoring`);
      return;
    }
    if (id.index < this.#offset) {
      this.#logger.info(`entry at index ${id.index} matched unstable snapshot; ignoring`);
      return;
    }
    if (term !== id.term) {
      this.#logger.info(
        `entry at (index,term)=(${id.index},${id.term}) mismatched with entry at (${id.index},${term}) in unstable log; ignoring`,
      );
      return;
    }
    this.#entries = this.#entries.slice(id.index + 1 - this.#offset);
    this.#offset = shift(id.index, 1);
    this.#offsetInProgress = higherIndex(this.#offsetInProgress, this.#offset);
  }

  /** Records that storage has the snapshot at this index. A pending snapshot with a different index is kept. */
  stableSnapshotTo(index: LogIndex): void {
    if (this.#snapshot?.index !== index) return;
    this.#snapshot = undefined;
    this.#isSnapshotInProgress = false;
  }

  /** Replaces the tail with this snapshot and no entries. */
  restore(snapshot: Snapshot): void {
    this.#offset = shift(snapshot.index, 1);
    this.#offsetInProgress = this.#offset;
    this.#entries = [];
    this.#snapshot = snapshot;
    this.#isSnapshotInProgress = false;
  }

  /** Stores `entries`, which must not be empty, discarding any entries from the first one's index onward. */
  truncateAndAppend(entries: readonly Entry[]): void {
    const from = (entries[0] as Entry).index;
    assert(from <= this.#offset + this.#entries.length, `entries from ${from} leave a gap in the unstable log`);
    if (from === this.#offset + this.#entries.length) {
      for (const entry of entries) this.#entries.push(entry);
    } else if (from <= this.#offset) {
      this.#logger.info(`replace the unstable entries from index ${from}`);
      this.#entries = [...entries];
      this.#offset = from;
      this.#offsetInProgress = from;
    } else {
      this.#logger.info(`truncate the unstable entries before index ${from}`);
      this.#entries = [...this.slice(this.#offset, from), ...entries];
      this.#offsetInProgress = lowerIndex(this.#offsetInProgress, from);
    }
  }

  /** Returns the entries in [low, high), all of which must be in the unstable tail. */
  slice(low: LogIndex, high: LogIndex): readonly Entry[] {
    assert(low <= high, `invalid unstable.slice ${low} > ${high}`);
    const upper = this.#offset + this.#entries.length;
    assert(
      low >= this.#offset && high <= upper,
      `unstable.slice[${low},${high}) out of bound [${this.#offset},${upper}]`,
    );
    return this.#entries.slice(low - this.#offset, high - this.#offset);
  }
}
