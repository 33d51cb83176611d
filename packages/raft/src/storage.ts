/**
 * What the core reads from its host's storage: the persisted log, the latest snapshot and the initial state.
 *
 * The core never writes. A Ready (or a MsgStorageAppend) tells the host what to write, and these methods must reflect
 * the write once the host has acknowledged it. All calls are synchronous and see one consistent state, so a host with
 * real disks keeps the tail of its log in memory. Disk failures are the host's concern: a method that cannot return a
 * result throws, and the core must not be used again.
 */
import type { LogIndex, Term } from '@fleetmq/shared';
import type { ConfState, Entry, HardState, Snapshot } from './messages.ts';

export interface RaftStorage {
  /**
   * State at the start; `emptyHardState` and `emptyConfState` for a new node. The configuration is the one at the index up
   * to which the state machine has applied the log (option `applied`): that of the snapshot which it starts from.
   */
  initialState(): { readonly hardState: HardState; readonly confState: ConfState };
  /**
   * Entries from `low` up to and without `high`, as many of the first as fit in `maxBytes` of encoded size, but at least
   * one. Undefined when `low` is compacted. Asked only for firstIndex <= low < high <= lastIndex + 1, unless a compaction
   * came between. The result must not be changed by either side.
   */
  entries(low: LogIndex, high: LogIndex, maxBytes: number): readonly Entry[] | undefined;
  /** Term of the entry at `index`: known from firstIndex - 1 (the last compacted one) to lastIndex, else undefined. */
  term(index: LogIndex): Term | undefined;
  /** Index of the last entry; that of the snapshot when there is none behind it; 0 when there is neither. */
  lastIndex(): LogIndex;
  /** Index of the first entry that is not compacted: 1 for a new node, else 1 behind the last compacted one. */
  firstIndex(): LogIndex;
  /**
   * A snapshot for a member whose entries are compacted. Its index is at least firstIndex - 1, and its configuration knows
   * the member: so it is to be taken from the state machine as it is now, or not long ago. Undefined: not available now;
   * the core asks again after the member's next heartbeat answer.
   */
  snapshot(): Snapshot | undefined;
}
