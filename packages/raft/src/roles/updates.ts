/** Works out what a member needs next from its leader. It sends nothing, and leaves the node's state as it is. */
import { assert, type LogIndex } from '@fleetmq/shared';
import type { NodeState } from '../node-state.ts';
import { type NodeId, noIndex, shift } from '../values/ids.ts';
import type { Message } from '../values/message.ts';
import type { Snapshot } from '../values/state.ts';
import { type Searching, Streaming } from './flows.ts';

type Append = Pick<Message, 'index' | 'logTerm' | 'entries' | 'commit'>;

/** The fields of a MsgApp or a MsgSnap. */
export type Update = Append | { readonly snapshot: Snapshot };

export interface Recipient {
  readonly id: NodeId;
  readonly isActive: boolean;
  readonly openFlow: Searching | Streaming | undefined;
}

/** Returns undefined if the member must wait, or needs a snapshot that it cannot have yet. */
export function nextUpdate(node: NodeState, member: Recipient): Update | undefined {
  const flow = member.openFlow;
  if (flow === undefined) return undefined;
  const hasRoom = !(flow instanceof Streaming && flow.window.isFull);
  return appendAfter(node, flow.position, hasRoom ? node.log.lastIndex : noIndex) ?? snapshotFor(node, member);
}

/** Whether the update has more than a position and a commit index. */
export function hasContent(update: Update): boolean {
  return 'snapshot' in update || update.entries.length > 0;
}

/** The append has the entries up to `last`, as far as they fit. Returns undefined if the log no longer reaches back to `index`. */
function appendAfter({ log, options }: NodeState, index: LogIndex, last: LogIndex): Append | undefined {
  const logTerm = log.termAt(index);
  if (logTerm === undefined) return undefined;
  const entries = index < last ? log.read(shift(index, 1), last, options.maxSizePerMsg) : [];
  return entries && { index, logTerm, entries, commit: log.commit };
}

/** The host may have to create the snapshot, so it is asked only for a member that responds. */
function snapshotFor({ options, membership }: NodeState, { id, isActive }: Recipient): Update | undefined {
  const snapshot = isActive ? options.storage.snapshot() : undefined;
  if (snapshot === undefined || !membership.isInSnapshot(id, snapshot)) return undefined;
  assert(snapshot.index > noIndex, 'a snapshot with members covers at least one entry');
  return { snapshot };
}
