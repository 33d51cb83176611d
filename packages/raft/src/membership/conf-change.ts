/**
 * Membership change requests, and their encoding in log entries.
 *
 * The one-step form names a single node. The joint form has a list of changes and a transition: `auto` uses joint
 * consensus only for multiple changes, while `implicit` and `explicit` always do. An empty `auto` change leaves the
 * joint configuration. After `explicit`, the host must propose it; otherwise the leader does.
 *
 * proto/storage/raft.proto specifies the encoding. Zero bytes decode as the empty change, so that
 * no size limit can reject the leader's own request to leave.
 */
import {
  ConfChangeField,
  ConfChangeSingleField,
  ConfChangeSingleTag,
  ConfChangeTag,
  JointConfChangeField,
  JointConfChangeTag,
} from '@fleetmq/gen/internal';
import { DomainError, fieldTag, WireReader, WireWriter, wireVarint } from '@fleetmq/shared';
import { type EntryType, emptyBytes, type NodeId } from '../messages.ts';

export type ConfChangeType =
  | 'ConfChangeAddNode'
  | 'ConfChangeRemoveNode'
  | 'ConfChangeUpdateNode'
  | 'ConfChangeAddLearnerNode';

export type ConfChangeTransition =
  | 'ConfChangeTransitionAuto'
  | 'ConfChangeTransitionJointImplicit'
  | 'ConfChangeTransitionJointExplicit';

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

const typesByNumber: readonly ConfChangeType[] = [
  'ConfChangeAddNode',
  'ConfChangeRemoveNode',
  'ConfChangeUpdateNode',
  'ConfChangeAddLearnerNode',
];
const transitionsByNumber: readonly ConfChangeTransition[] = [
  'ConfChangeTransitionAuto',
  'ConfChangeTransitionJointImplicit',
  'ConfChangeTransitionJointExplicit',
];

export function asJointChange(change: ConfChange): JointConfChange {
  if (change.kind === 'joint') return change;
  return {
    kind: 'joint',
    transition: 'ConfChangeTransitionAuto',
    changes: [{ type: change.type, nodeId: change.nodeId }],
    context: change.context,
  };
}

export function leavesJoint(change: JointConfChange): boolean {
  return change.transition === 'ConfChangeTransitionAuto' && change.changes.length === 0;
}

/** Returns undefined for a simple change. Otherwise, reports whether the joint configuration is left automatically. */
export function entersJoint(change: JointConfChange): { readonly autoLeave: boolean } | undefined {
  if (change.transition === 'ConfChangeTransitionAuto' && change.changes.length <= 1) return undefined;
  return { autoLeave: change.transition !== 'ConfChangeTransitionJointExplicit' };
}

/** Encodes a change as the type and data of a log entry. */
export function encodeConfChange(change: ConfChange): { readonly type: EntryType; readonly data: Uint8Array } {
  const writer = new WireWriter(32);
  if (change.kind === 'one-step') {
    scalar(writer, ConfChangeField.id, 0);
    scalar(writer, ConfChangeField.type, typesByNumber.indexOf(change.type));
    scalar(writer, ConfChangeField.nodeId, change.nodeId);
    if (change.context.length > 0) writer.bytesField(ConfChangeField.context, change.context);
    return { type: 'EntryConfChange', data: writer.finish().slice() };
  }
  scalar(writer, JointConfChangeField.transition, transitionsByNumber.indexOf(change.transition));
  for (const single of change.changes) {
    const inner = new WireWriter(16);
    scalar(inner, ConfChangeSingleField.type, typesByNumber.indexOf(single.type));
    scalar(inner, ConfChangeSingleField.nodeId, single.nodeId);
    writer.bytesField(JointConfChangeField.changes, inner.finish());
  }
  if (change.context.length > 0) writer.bytesField(JointConfChangeField.context, change.context);
  return { type: 'EntryConfChangeV2', data: writer.finish().slice() };
}

/**
 * Throws INVALID_REQUEST if the bytes are not a valid configuration change, or if the caller passes a normal entry,
 * which is a bug.
 */
export function decodeConfChange(type: EntryType, data: Uint8Array): ConfChange {
  if (type === 'EntryConfChange') return decodeOneStep(data);
  if (type === 'EntryConfChangeV2') return decodeJoint(data);
  throw new DomainError('INVALID_REQUEST', `an entry of type ${type} is not a configuration change`);
}

/** Writes a scalar even if it is zero, as proto2 does. */
function scalar(writer: WireWriter, field: number, value: number): void {
  writer.varint(fieldTag(field, wireVarint)).varint(value);
}

function decodeOneStep(data: Uint8Array): OneStepConfChange {
  let type: ConfChangeType = 'ConfChangeAddNode';
  let nodeId = 0;
  let context = emptyBytes;
  const reader = new WireReader(data);
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === ConfChangeTag.type) type = typeOf(reader.varint());
    else if (tag === ConfChangeTag.nodeId) nodeId = reader.varint();
    else if (tag === ConfChangeTag.context) context = reader.view().slice();
    else reader.skip(tag % 8);
  }
  return { kind: 'one-step', type, nodeId, context };
}

function decodeJoint(data: Uint8Array): JointConfChange {
  let transition: ConfChangeTransition = 'ConfChangeTransitionAuto';
  const changes: ConfChangeSingle[] = [];
  let context = emptyBytes;
  const reader = new WireReader(data);
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === JointConfChangeTag.transition) transition = transitionOf(reader.varint());
    else if (tag === JointConfChangeTag.changes) changes.push(decodeSingle(reader.view()));
    else if (tag === JointConfChangeTag.context) context = reader.view().slice();
    else reader.skip(tag % 8);
  }
  return { kind: 'joint', transition, changes, context };
}

function decodeSingle(data: Uint8Array): ConfChangeSingle {
  let type: ConfChangeType = 'ConfChangeAddNode';
  let nodeId = 0;
  const reader = new WireReader(data);
  while (!reader.done) {
    const tag = reader.varint();
    if (tag === ConfChangeSingleTag.type) type = typeOf(reader.varint());
    else if (tag === ConfChangeSingleTag.nodeId) nodeId = reader.varint();
    else reader.skip(tag % 8);
  }
  return { type, nodeId };
}

function typeOf(number: number): ConfChangeType {
  const type = typesByNumber[number];
  if (type === undefined)
    throw new DomainError('INVALID_REQUEST', `${number} is not a valid configuration change type`);
  return type;
}

function transitionOf(number: number): ConfChangeTransition {
  const transition = transitionsByNumber[number];
  if (transition === undefined) throw new DomainError('INVALID_REQUEST', `${number} is not a valid transition`);
  return transition;
}
