/** The work that a node hands to its host. packages/raft/README.md gives the order in which the host must do it. */
import type { Message } from '../values/message.ts';
import type { HardState, ReadState, SoftState } from '../values/state.ts';

export interface Ready {
  /** This and `hardState` are undefined if the host already has their current values. */
  readonly softState: SoftState | undefined;
  readonly hardState: HardState | undefined;
  readonly readStates: readonly ReadState[];
  /** The messages to other nodes, followed by at most one MsgStorageAppend and at most one MsgStorageApply. */
  readonly messages: readonly Message[];
}
