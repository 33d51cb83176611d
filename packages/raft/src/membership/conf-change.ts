/** The changes of a configuration, as a host proposes them. */
import { emptyBytes } from '../values/entry.ts';
import type { NodeId } from '../values/ids.ts';

export type ConfChangeType =
  'ConfChangeAddNode' | 'ConfChangeRemoveNode' | 'ConfChangeUpdateNode' | 'ConfChangeAddLearnerNode';

export type ConfChangeTransition =
  'ConfChangeTransitionAuto' | 'ConfChangeTransitionJointImplicit' | 'ConfChangeTransitionJointExplicit';

export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  /** An ID of 0 makes the change a no-op. A host passes that to `applyConfChange` for a change that it has rejected. */
  readonly nodeId: NodeId;
}

/** `context` is the host's own data, which it gets back when the change is applied. */
export interface OneStepConfChange extends ConfChangeSingle {
  readonly kind: 'one-step';
  readonly context: Uint8Array;
}

export interface JointConfChange {
  readonly kind: 'joint';
  readonly transition: ConfChangeTransition;
  readonly changes: readonly ConfChangeSingle[];
  readonly context: Uint8Array;
}

export type ConfChange = OneStepConfChange | JointConfChange;

/** The change that leaves a joint configuration. */
export const leaveJointChange: JointConfChange = {
  kind: 'joint',
  transition: 'ConfChangeTransitionAuto',
  changes: [],
  context: emptyBytes,
};

/** Returns a joint change as it is, and a one-step change as an `Auto` change with one operation and the same context. */
export function asJointChange(change: ConfChange): JointConfChange {
  if (change.kind === 'joint') return change;
  const { type, nodeId, context } = change;
  return { ...leaveJointChange, changes: [{ type, nodeId }], context };
}

/** What a change does to the halves of a configuration. */
export type ChangeEffect = 'simple' | 'leave' | 'enter' | 'enter-and-leave';

export function effectOf({ transition, changes }: JointConfChange): ChangeEffect {
  if (transition === 'ConfChangeTransitionJointExplicit') return 'enter';
  if (transition === 'ConfChangeTransitionJointImplicit' || changes.length > 1) return 'enter-and-leave';
  return changes.length === 1 ? 'simple' : 'leave';
}

/** Whether the transition is `Auto` and there are no operations. */
export function leavesJoint(change: JointConfChange): boolean {
  return effectOf(change) === 'leave';
}

/** Returns undefined unless the change enters a joint configuration, and otherwise whether that is left automatically. */
export function entersJoint(change: JointConfChange): { readonly autoLeave: boolean } | undefined {
  const effect = effectOf(change);
  return effect === 'simple' || effect === 'leave' ? undefined : { autoLeave: effect === 'enter-and-leave' };
}
