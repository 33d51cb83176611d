/** The port through which the core reads its stored log. Only the host writes to it. */
import type { LogIndex, Term } from '@fleetmq/shared';
import type { Entry } from '../values/entry.ts';
import type { ConfState, HardState, Snapshot } from '../values/state.ts';

/**
 * All calls are synchronous, and must reflect a write once the host has acknowledged it. A method that cannot return a result
 * throws, and the core must not be used again.
 */
export interface RaftStorage {
  /**
   * Returns the state at startup, which is `emptyHardState` and `emptyConfState` for a new node. The configuration must
   * be the one at the state machine's applied index (the `applied` option), which is that of the snapshot it starts
   * from.
   */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState };
  /**
   * Returns the longest prefix of the entries in [low, high) that fits in `maxBytes` of encoded size, but at least one
   * entry. Returns undefined if `low` has been compacted. The core calls this only with firstIndex <= low < high <=
   * lastIndex + 1, unless a compaction has intervened. Neither side may modify the result.
   */
  entries(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] | undefined;
  /**
   * Returns the term of the entry at `index`, from firstIndex - 1 (the last compacted entry) to lastIndex. Returns
   * undefined outside that range.
   */
  term(index: LogIndex): Term | undefined;
  /** Returns the index of the last entry, or of the snapshot if no entry follows it, or 0 if there is neither. */
  lastIndex(): LogIndex;
  /** Returns the index just after the last compacted entry, or 1 for a new node. */
  firstIndex(): LogIndex;
  /**
   * Returns a snapshot for a member that needs compacted entries. Its index must be at least firstIndex - 1, and its
   * configuration must include the member, so it should reflect the current or a recent state of the state machine.
   * Returns undefined if none is available now, and the core retries after the member's next heartbeat response.
   */
  snapshot(): Snapshot | undefined;
}
