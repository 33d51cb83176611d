/** What a leader has learned about one member in this term, and which of the flows supplies it. `match` never decreases. */
import { assert, type LogIndex } from '@fleetmq/shared';
import type { Progress } from '../status.ts';
import { higherIndex, lowerIndex, type NodeId, noIndex, shift } from '../values/ids.ts';
import { type Flow, Installing, Searching, Streaming } from './flows.ts';
import { SendWindow, type WindowLimits } from './send-window.ts';
import type { Update } from './updates.ts';

export class MemberProgress {
  readonly id: NodeId;
  /** Whether the member has responded since the last quorum check. */
  isActive = false;
  /** The commit index in the last message to the member. */
  announcedCommit: LogIndex = noIndex;
  readonly #limits: WindowLimits;
  #match: LogIndex = noIndex;
  #flow: Flow;

  /** The first append follows the entry at `guess`. */
  constructor(id: NodeId, guess: LogIndex, limits: WindowLimits) {
    this.id = id;
    this.#limits = limits;
    this.#flow = new Searching(guess);
  }

  get match(): LogIndex {
    return this.#match;
  }

  get flow(): Flow {
    return this.#flow;
  }

  /** The flow, if it allows a message now. */
  get openFlow(): Searching | Streaming | undefined {
    return this.#flow instanceof Installing || this.#flow.isWaiting ? undefined : this.#flow;
  }

  sent(update: Update): void {
    const flow = this.openFlow;
    assert(flow !== undefined, 'a member gets no update while its flow waits');
    if ('entries' in update) flow.sent(update.entries);
    else this.#flow = new Installing(update.snapshot.index);
    this.announcedCommit = 'entries' in update ? update.commit : update.snapshot.index;
  }

  /** Returns false if the acknowledgment says nothing new. One of `match` itself is new if it ends a search. */
  acknowledged(index: LogIndex, compactedIndex: LogIndex): boolean {
    const lowestNews = this.#flow instanceof Searching ? this.#match : this.#match + 1;
    if (index < lowestNews) return false;
    const stream = (): Streaming => new Streaming(index, new SendWindow(this.#limits));
    this.#match = index;
    this.#flow = this.#flow.acknowledged({ match: index, canContinue: index >= compactedIndex, stream });
    return true;
  }

  /** Returns false if the rejection is stale. Otherwise the member needs an append at its new position. */
  rejected(index: LogIndex, possibleMatch: LogIndex): boolean {
    const search = this.#flow.rejected({ index, possibleMatch, match: this.#match });
    if (search !== undefined) this.#fallBack(search);
    return search !== undefined;
  }

  /** A stream cannot continue after a gap. */
  unreachable(): void {
    if (this.#flow instanceof Streaming) this.#fallBack(new Searching(this.#match));
  }

  /** The search begins when the member responds, because it may still be installing the snapshot. */
  snapshotEnded(isDelivered: boolean): void {
    if (!(this.#flow instanceof Installing)) return;
    const search = new Searching(higherIndex(this.#match, isDelivered ? this.#flow.position : noIndex));
    search.isWaiting = true;
    this.#fallBack(search);
  }

  /** Waiting for an append's response would never end if that was lost, so any heartbeat response ends the wait too. */
  heartbeatAnswered(): void {
    if (!(this.#flow instanceof Installing)) this.#flow.isWaiting = false;
  }

  report(isLearner: boolean): Progress {
    return {
      match: this.#match,
      next: shift(this.#flow.position, 1),
      state: this.#flow.name,
      recentActive: this.isActive,
      isLearner,
      isPaused: this.openFlow === undefined,
    };
  }

  /** The messages past the new position may be lost, with the commit index that they announced. */
  #fallBack(flow: Searching): void {
    this.#flow = flow;
    this.announcedCommit = lowerIndex(this.announcedCommit, flow.position);
  }
}
