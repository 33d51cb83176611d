/**
 * The three ways in which a leader supplies a member. Each holds only its own state, and an event that ends it returns the next one.
 * The next append follows the entry at `position`.
 */
import type { LogIndex } from '@fleetmq/shared';
import { type Entry, lastIndexOf, payloadSize } from '../values/entry.ts';
import { higherIndex } from '../values/ids.ts';
import type { Inflights } from './inflights.ts';

export type Flow = Searching | Streaming | Installing;

/** What the leader knows once it has taken an acknowledgment into account. */
export interface Acknowledged {
  readonly match: LogIndex;
  /** Whether the leader's log still has the entries after `match`. */
  readonly canContinue: boolean;
  /** Creates a flow that streams from `match`. */
  readonly stream: () => Streaming;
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

  retryFrom(position: LogIndex): Flow {
    return new Searching(position);
  }
}

/** The logs match, so several appends are in flight at once (dissertation, section 10.2.2). */
export class Streaming {
  readonly name = 'StateReplicate';
  readonly window: Inflights;
  position: LogIndex;
  isWaiting = false;

  constructor(position: LogIndex, window: Inflights) {
    this.position = position;
    this.window = window;
  }

  sent(entries: readonly Entry[]): void {
    if (entries.length > 0) {
      this.position = lastIndexOf(entries);
      this.window.add(this.position, payloadSize(entries));
    }
    this.isWaiting = this.window.isFull;
  }

  acknowledged({ match }: Acknowledged): Flow {
    this.position = higherIndex(this.position, match);
    this.window.freeUpTo(match);
    this.isWaiting = false;
    return this;
  }
}

/** The host is sending a snapshot, and the member gets no appends meanwhile. */
export class Installing {
  readonly name = 'StateSnapshot';
  readonly snapshotIndex: LogIndex;
  readonly position: LogIndex;

  constructor(snapshotIndex: LogIndex, position: LogIndex = snapshotIndex) {
    this.snapshotIndex = snapshotIndex;
    this.position = position;
  }

  /** The member need not reach `snapshotIndex`, because the host may have sent it another snapshot. */
  acknowledged({ match, canContinue, stream }: Acknowledged): Flow {
    return canContinue ? stream() : this.retryFrom(higherIndex(this.position, match));
  }

  retryFrom(position: LogIndex): Flow {
    return new Installing(this.snapshotIndex, position);
  }
}
