/**
 * The three ways in which a leader supplies a member. Each holds only its own state, and an event that ends it returns the next one.
 * The next append follows the entry at `position`.
 */
import type { LogIndex } from '@fleetmq/shared';
import { type Entry, lastIndexOf, payloadSize } from '../values/entry.ts';
import { higherIndex, lowerIndex, shift } from '../values/ids.ts';
import type { SendWindow } from './send-window.ts';

export type Flow = Searching | Streaming | Installing;

/** What the leader knows once it has taken an acknowledgment into account. */
export interface Acknowledged {
  readonly match: LogIndex;
  /** Whether the leader's log still has the entries after `match`. */
  readonly canContinue: boolean;
  /** Creates a flow that streams from `match`. */
  readonly stream: () => Streaming;
}

/** A member has reported that its log lacks the leader's entry at `index`. */
export interface Rejection {
  readonly index: LogIndex;
  /** The logs cannot match past this index. */
  readonly possibleMatch: LogIndex;
  /** The logs are known to match up to this index. */
  readonly match: LogIndex;
}

/** The position is a guess, which one append at a time tests. */
export class Searching {
  readonly name = 'StateProbe';
  readonly position: LogIndex;
  isWaiting = false;

  constructor(position: LogIndex) {
    this.position = position;
  }

  /** An empty append is cheap, so it may be repeated. */
  sent(entries: readonly Entry[]): void {
    this.isWaiting = entries.length > 0;
  }

  acknowledged({ stream }: Acknowledged): Flow {
    return stream();
  }

  /** Only the response to the current guess counts. The next guess is the highest index that is not ruled out. */
  rejected({ index, possibleMatch, match }: Rejection): Searching | undefined {
    if (index !== this.position) return undefined;
    const guess = lowerIndex(possibleMatch, shift(index, -1));
    return new Searching(higherIndex(guess, match));
  }
}

/** The logs match, so several appends are in flight at once (dissertation, section 10.2.2). */
export class Streaming {
  readonly name = 'StateReplicate';
  readonly window: SendWindow;
  position: LogIndex;
  isWaiting = false;

  constructor(position: LogIndex, window: SendWindow) {
    this.position = position;
    this.window = window;
  }

  sent(entries: readonly Entry[]): void {
    if (entries.length > 0) {
      this.position = lastIndexOf(entries);
      this.window.sent({ lastIndex: this.position, payloadBytes: payloadSize(entries) });
    }
    this.isWaiting = this.window.isFull;
  }

  acknowledged({ match }: Acknowledged): Flow {
    this.position = higherIndex(this.position, match);
    this.window.acknowledged(match);
    this.isWaiting = false;
    return this;
  }

  /** The stream has a gap, unless the member has since acknowledged that index. */
  rejected({ index, match }: Rejection): Searching | undefined {
    return index > match ? new Searching(match) : undefined;
  }
}

/** The host is sending a snapshot that ends at the position, and the member gets no appends meanwhile. */
export class Installing {
  readonly name = 'StateSnapshot';
  readonly position: LogIndex;

  constructor(position: LogIndex) {
    this.position = position;
  }

  /** The member need not reach the position, because the host may have sent it another snapshot. */
  acknowledged({ match, canContinue, stream }: Acknowledged): Flow {
    return canContinue ? stream() : new Installing(higherIndex(this.position, match));
  }

  /** Any rejected append is older than the snapshot, which will repair the log. */
  rejected(): undefined {
    return undefined;
  }
}
