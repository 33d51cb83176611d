/**
 * What a leader knows about one member's log, and how much it may send to it. `match` never decreases, and `next` is always past it.
 *
 * While the leader *probes*, `next` is a guess, and one append at a time tests it. Once the logs match, it *replicates*, with a window
 * of appends in flight (dissertation, section 10.2.2). It sends nothing while a *snapshot* is in flight.
 */
import { assert, type LogIndex } from '@fleetmq/shared';
import type { RaftConfig } from '../options.ts';
import type { Progress, ProgressState } from '../status.ts';
import { type Entry, lastIndexOf, payloadSize } from '../values/entry.ts';
import { higherIndex, lowerIndex, type NodeId, noIndex, shift } from '../values/ids.ts';
import { Inflights } from './inflights.ts';

type WindowLimits = Pick<RaftConfig, 'maxInflightMsgs' | 'maxInflightBytes'>;

export class MemberProgress {
  readonly id: NodeId;
  /** Whether the member has responded since the last quorum check. */
  isActive = false;
  /** The commit index in the last message to the member. */
  announcedCommit: LogIndex = noIndex;
  readonly #window: Inflights;
  #state: ProgressState = 'StateProbe';
  #match: LogIndex = noIndex;
  #next: LogIndex;
  /** Appends wait for a response. */
  #isWaiting = false;
  #snapshotIndex: LogIndex = noIndex;

  constructor(id: NodeId, next: LogIndex, limits: WindowLimits) {
    this.id = id;
    this.#next = next;
    this.#window = new Inflights(limits.maxInflightMsgs, limits.maxInflightBytes);
  }

  get match(): LogIndex {
    return this.#match;
  }

  get next(): LogIndex {
    return this.#next;
  }

  get isProbed(): boolean {
    return this.#state === 'StateProbe';
  }

  get isPaused(): boolean {
    return this.#isWaiting || this.#state === 'StateSnapshot';
  }

  get isWindowFull(): boolean {
    return this.#window.isFull;
  }

  /** Whether an append would let the member commit more of what it has been sent. */
  wouldLearnFrom(commit: LogIndex): boolean {
    return this.announcedCommit < Math.min(commit, this.#next - 1);
  }

  appendSent(entries: readonly Entry[], commit: LogIndex): void {
    assert(!this.isPaused, 'a paused member gets no append');
    this.announcedCommit = commit;
    if (this.isProbed) {
      this.#isWaiting = entries.length > 0;
      return;
    }
    if (entries.length > 0) {
      this.#window.add(lastIndexOf(entries), payloadSize(entries));
      this.#next = shift(lastIndexOf(entries), 1);
    }
    this.#isWaiting = this.#window.isFull;
  }

  snapshotSent(index: LogIndex): void {
    this.#enter('StateSnapshot', index);
    this.#snapshotIndex = index;
    this.announcedCommit = index;
  }

  /** The member then gets no append until it has responded, because it may still be installing the snapshot. */
  snapshotEnded(isDelivered: boolean): void {
    if (this.#state !== 'StateSnapshot') return;
    this.#probeAfter(isDelivered ? higherIndex(this.#match, this.#snapshotIndex) : this.#match);
    this.#isWaiting = true;
  }

  /** The appends in flight are probably lost. */
  unreachable(): void {
    if (this.#state === 'StateReplicate') this.#probeAfter(this.#match);
  }

  /** Each heartbeat response allows one more append, in case the last one or its response was lost. */
  heartbeatAnswered(): void {
    this.#isWaiting = false;
  }

  /** Returns false if the acknowledgment says nothing new. */
  acknowledged(index: LogIndex, compactedIndex: LogIndex): boolean {
    const endsProbe = this.isProbed && index === this.#match;
    if (index <= this.#match && !endsProbe) return false;
    this.#match = index;
    this.#next = higherIndex(this.#next, shift(index, 1));
    this.#isWaiting = false;
    if (this.#state === 'StateReplicate') this.#window.freeUpTo(index);
    // The host may have sent an older snapshot than the core's, which is enough if the log continues from there.
    else if (this.isProbed || index >= compactedIndex) this.#enter('StateReplicate', index);
    return true;
  }

  /** Takes the `index` of the rejected append, and where the logs may still match. Returns false if the rejection is stale. */
  rejected(index: LogIndex, possibleMatch: LogIndex): boolean {
    if (this.#state === 'StateReplicate') {
      if (index <= this.#match) return false;
      this.#probeAfter(this.#match);
      return true;
    }
    if (index !== this.#next - 1) return false;
    const guess = higherIndex(this.#match, lowerIndex(possibleMatch, shift(index, -1)));
    this.#next = shift(guess, 1);
    this.#isWaiting = false;
    this.announcedCommit = lowerIndex(this.announcedCommit, guess);
    return true;
  }

  report(isLearner: boolean): Progress {
    return copyOf({
      match: this.#match,
      next: this.#next,
      state: this.#state,
      pendingSnapshot: this.#snapshotIndex,
      recentActive: this.isActive,
      appendsPaused: this.#isWaiting,
      isLearner,
      isPaused: this.isPaused,
      inflights: this.#window,
    });
  }

  #probeAfter(index: LogIndex): void {
    this.#enter('StateProbe', index);
    this.announcedCommit = lowerIndex(this.announcedCommit, index);
  }

  /** The next append follows the entry at `previous`. */
  #enter(state: ProgressState, previous: LogIndex): void {
    this.#state = state;
    this.#next = shift(previous, 1);
    this.#isWaiting = false;
    this.#snapshotIndex = noIndex;
    this.#window.reset();
  }
}

function copyOf(progress: Omit<Progress, 'clone'>): Progress {
  return { ...progress, inflights: progress.inflights.clone(), clone };
}

function clone(this: Progress): Progress {
  return copyOf(this);
}
