/** The work that a node hands to its host. docs/internals/raft.md gives the order in which the host must do it. */
import type { Entry } from '../values/entry.ts';
import type { Message } from '../values/message.ts';
import type { HardState, ReadState, Snapshot, SoftState } from '../values/state.ts';

export interface Ready {
  /** Set only if it has changed since the last Ready. */
  readonly softState: SoftState | undefined;
  /** Set only if it has changed since the last Ready. */
  readonly hardState: HardState | undefined;
  readonly readStates: readonly ReadState[];
  /** The entries to write to storage. */
  readonly entries: readonly Entry[];
  /** The snapshot to write and apply. If it is set, `committedEntries` is empty. */
  readonly snapshot: Snapshot | undefined;
  /** The entries to apply to the state machine. */
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /**
   * Whether the term, vote or log changed, in which case the write must be durable before messages are sent. A change
   * to the commit index alone needs no sync.
   */
  readonly mustSync: boolean;
}
