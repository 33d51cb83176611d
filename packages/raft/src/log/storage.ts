/** The port through which the core reads its stored log. Only the host writes to it. */
import type { LogIndex, Term } from '@fleetmq/shared';
import type { Entry } from '../values/entry.ts';
import type { ConfState, HardState, Snapshot } from '../values/state.ts';

/** Every method is synchronous, and includes the writes that the host has reported as done. An exception from one of them is fatal for the node. */
export interface RaftStorage {
  /**
   * Returns the state at startup, which is `emptyHardState` and `emptyConfState` for a new node. The configuration must
   * be the one at the state machine's applied index (the `applied` option), which is that of the snapshot it starts
   * from.
   */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState };
  /**
   * Reads from `low` to just before `high`, as far as `maxBytes` of encoded size allow, but at least one entry. The range is never empty,
   * and never reaches past the log's end. Returns undefined if compaction has removed its start.
   * Neither side may modify the result.
   */
  entries(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] | undefined;
  /** The storage knows the terms of its entries, and of the one just before them. For any other index, it returns undefined. */
  term(index: LogIndex): Term | undefined;
  /** Where the log ends. Without entries, that is one before `firstIndex()`. */
  lastIndex(): LogIndex;
  /** Where the log starts, which is 1 until it is first compacted. */
  firstIndex(): LogIndex;
  /**
   * Returns a snapshot for a member that needs compacted entries. Its index must be at least firstIndex - 1, and its
   * configuration must include the member, so it should reflect the current or a recent state of the state machine.
   * Returns undefined if none is available now, and the core retries after the member's next heartbeat response.
   */
  snapshot(): Snapshot | undefined;
}
