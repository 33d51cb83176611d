/** The changes of a configuration, as a host proposes them. */
import type { NodeId } from '../values/ids.ts';

export type ConfChangeType =
  'ConfChangeAddNode' | 'ConfChangeRemoveNode' | 'ConfChangeUpdateNode' | 'ConfChangeAddLearnerNode';

/** One operation of a change. */
export interface ConfChangeSingle {
  readonly type: ConfChangeType;
  readonly nodeId: NodeId;
}

/** A change of one node needs no joint configuration. A host that enters one must leave it with its next change. */
export type ConfStep =
  | ({ readonly kind: 'one-step' } & ConfChangeSingle)
  | { readonly kind: 'enter-joint'; readonly changes: readonly ConfChangeSingle[] }
  | { readonly kind: 'leave-joint' };

/** `context` is the host's own data, which it gets back when the change is applied. */
export type ConfChange = ConfStep & { readonly context: Uint8Array };

export function operationsOf(step: ConfStep): readonly ConfChangeSingle[] {
  if (step.kind === 'one-step') return [step];
  return step.kind === 'enter-joint' ? step.changes : [];
}
