/**
 * What the leader knows about one member's log, and whether it may send to it. All flow control is here. The states
 * are:
 *
 * - Probe: the end of the follower's log is a guess. One append with entries is sent per heartbeat interval, until one
 *   is accepted or a rejection moves `next`.
 * - Replicate: the logs match up to `match`. Appends are pipelined, and `next` runs ahead within the `inflights`
 *   window.
 * - Snapshot: the entries that the follower needs have been compacted. Nothing is sent until it reports an index that
 *   the log still covers, or the host reports the outcome of the transfer.
 *
 * Invariants: 0 <= match < next; pendingSnapshot is zero except in Snapshot, where `next` starts just after it.
 *
 * Sources: dissertation, sections 3.5 and 10.2; etcd's tracker.Progress.
 */
import type { LogIndex } from '@fleetmq/shared';
import { Inflights } from './inflights.ts';
import { higherIndex, lowerIndex, noIndex, shift } from './messages.ts';

export type ProgressState = 'StateProbe' | 'StateReplicate' | 'StateSnapshot';

export interface ProgressOptions {
  readonly match: LogIndex;
  readonly next: LogIndex;
  readonly isLearner: boolean;
  readonly recentActive: boolean;
  readonly maxInflightMsgs: number;
  readonly maxInflightBytes: number;
}

export class Progress {
  /** The follower's log is known to match the leader's up to here. */
  match: LogIndex;
  /** The index of the next entry to send. The entries between `match` and `next` are in flight. */
  next: LogIndex;
  state: ProgressState = 'StateProbe';
  /** In StateSnapshot, the index of the snapshot that was sent. */
  pendingSnapshot: LogIndex = noIndex;
  /** Whether the member has responded since the last quorum check. */
  recentActive: boolean;
  /** While this is set, no append is sent. An append response or the next heartbeat response clears it. */
  appendsPaused = false;
  isLearner: boolean;
  readonly inflights: Inflights;
  /** The highest commit index sent to the follower. It is lowered when messages are known to have been lost. */
  #sentCommit: LogIndex = noIndex;

  constructor(options: ProgressOptions, inflights?: Inflights) {
    this.match = options.match;
    this.next = options.next;
    this.isLearner = options.isLearner;
    this.recentActive = options.recentActive;
    this.inflights = inflights ?? new Inflights(options.maxInflightMsgs, options.maxInflightBytes);
  }

  #enter(state: ProgressState): void {
    this.appendsPaused = false;
    this.pendingSnapshot = noIndex;
    this.state = state;
    this.inflights.reset();
  }

  /** Starts probing after `match`, or after the snapshot if one was sent and has not been reported as failed. */
  becomeProbe(): void {
    const behindSnapshot = this.state === 'StateSnapshot' ? shift(this.pendingSnapshot, 1) : noIndex;
    this.#enter('StateProbe');
    this.next = higherIndex(shift(this.match, 1), behindSnapshot);
    this.#regressSentCommit();
  }

  becomeReplicate(): void {
    this.#enter('StateReplicate');
    this.next = shift(this.match, 1);
  }

  becomeSnapshot(index: LogIndex): void {
    this.#enter('StateSnapshot');
    this.pendingSnapshot = index;
    this.next = shift(index, 1);
    this.#sentCommit = index;
  }

  /** Records that an append with `count` entries and `bytes` of payload was sent. Not valid in StateSnapshot. */
  sentEntries(count: number, bytes: number): void {
    if (this.state === 'StateReplicate') {
      if (count > 0) {
        this.next = shift(this.next, count);
        this.inflights.add(this.next - 1, bytes);
      }
      // An append that fills the window, or is sent while it is full, acts as a probe: the next waits for a response.
      this.appendsPaused = this.inflights.isFull;
    } else if (count > 0) {
      this.appendsPaused = true;
    }
  }

  sentCommit(commit: LogIndex): void {
    this.#sentCommit = commit;
  }

  /** Whether sending `commit` could advance the follower's commit index, which never passes the entries sent. */
  canBumpCommit(commit: LogIndex): boolean {
    return commit > this.#sentCommit && this.#sentCommit < this.next - 1;
  }

  /** Records that the follower acknowledged `index`. Returns false and changes nothing if the response is stale. */
  maybeUpdate(index: LogIndex): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = higherIndex(this.next, shift(index, 1));
    this.appendsPaused = false;
    return true;
  }

  /**
   * Records that the follower rejected the append that follows index `rejected`, and suggested that the logs may match
   * at `matchHint`. Returns false and changes nothing if the rejection is stale because it was reordered or duplicated.
   */
  maybeDecrease(rejected: LogIndex, matchHint: LogIndex): boolean {
    if (this.state === 'StateReplicate') {
      if (rejected <= this.match) return false;
      this.next = shift(this.match, 1);
      this.#regressSentCommit();
      return true;
    }
    // Probes are sent one at a time, so a current rejection must refer to the latest one.
    if (this.next - 1 !== rejected) return false;
    this.next = higherIndex(lowerIndex(rejected, shift(matchHint, 1)), shift(this.match, 1));
    this.#regressSentCommit();
    this.appendsPaused = false;
    return true;
  }

  get isPaused(): boolean {
    return this.state === 'StateSnapshot' || this.appendsPaused;
  }

  /** Returns a deep copy, for status reports and for trying out a configuration change. */
  clone(): Progress {
    const copy = new Progress(
      {
        match: this.match,
        next: this.next,
        isLearner: this.isLearner,
        recentActive: this.recentActive,
        maxInflightMsgs: 0,
        maxInflightBytes: 0,
      },
      this.inflights.clone(),
    );
    copy.state = this.state;
    copy.pendingSnapshot = this.pendingSnapshot;
    copy.appendsPaused = this.appendsPaused;
    copy.#sentCommit = this.#sentCommit;
    return copy;
  }

  #regressSentCommit(): void {
    this.#sentCommit = lowerIndex(this.#sentCommit, shift(this.next, -1));
  }
}
