/** The work that a node hands to its host. packages/raft/README.md gives the order in which the host must do it. */
import type { Entry } from '../values/entry.ts';
import type { Message } from '../values/message.ts';
import type { HardState, ReadState, Snapshot, SoftState } from '../values/state.ts';

export interface Ready {
  /** This and `hardState` are undefined if the host already has their current values. */
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  readonly readStates: readonly ReadState[];
  /**
   * They overwrite the stored log from the first one's index. If one is a configuration change, it must not survive a crash without the
   * commit index that goes with it.
   */
  readonly entries: readonly Entry[];
  /** The leader's snapshot, which replaces the stored log and the state machine. It always needs a sync, and comes without `committedEntries`. */
  readonly snapshot: Snapshot | undefined;
  /** The next commands and configuration changes for the state machine. */
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  /** Whether `entries` or `hardState` has something that `messages` may promise. A new commit index is not such a thing. */
  readonly mustSync: boolean;
}
