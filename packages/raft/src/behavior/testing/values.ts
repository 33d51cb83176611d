/** Builds the values that the behavior tests pass in and expect back, from plain numbers and short strings. */
import type { LogIndex, Term } from '@fleetmq/shared';
import {
  type ConfChange,
  type ConfChangeSingle,
  type ConfState,
  createMessage,
  type Entry,
  emptyConfState,
  encodeConfChange,
  type Message,
  type MessageType,
  type Snapshot,
} from '../../index.ts';
import { emptyBytes } from '../../values/entry.ts';

/** A message's fields, with plain numbers in place of terms and indexes. */
export type Fields = { [Key in keyof Message]?: Message[Key] extends number ? number : Message[Key] };

export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function entry(term: number, index: number, text = ''): Entry {
  return { term: term as Term, index: index as LogIndex, type: 'EntryNormal', data: bytes(text) };
}

export function changeEntry(term: number, index: number, change: ConfChange): Entry {
  return { ...entry(term, index), ...encodeConfChange(change) };
}

export function members(lists: Partial<ConfState>): ConfState {
  return { ...emptyConfState, ...lists };
}

export function snapshot(term: number, index: number, lists: Partial<ConfState> = { voters: [1, 2, 3] }): Snapshot {
  return { index: index as LogIndex, term: term as Term, confState: members(lists), data: emptyBytes };
}

/** Creates a message that is by default from node 1 in term 2, which is the first term in which a test node can lead. */
export function message(type: MessageType, fields: Fields = {}): Message {
  return createMessage(type, { from: 1, term: 2, ...fields } as Partial<Message>);
}

export const addVoter = (nodeId: number): ConfChangeSingle => ({ type: 'ConfChangeAddNode', nodeId });
export const addLearner = (nodeId: number): ConfChangeSingle => ({ type: 'ConfChangeAddLearnerNode', nodeId });
export const remove = (nodeId: number): ConfChangeSingle => ({ type: 'ConfChangeRemoveNode', nodeId });
export const update = (nodeId: number): ConfChangeSingle => ({ type: 'ConfChangeUpdateNode', nodeId });

export function oneStep(operation: ConfChangeSingle): ConfChange {
  return { kind: 'one-step', ...operation, context: emptyBytes };
}

export function enterJoint(...changes: ConfChangeSingle[]): ConfChange {
  return { kind: 'enter-joint', changes, context: emptyBytes };
}

export const leaveJoint: ConfChange = { kind: 'leave-joint', context: emptyBytes };

/** Reduces messages to their types and recipients, such as `MsgApp to 2`. */
export function routes(messages: readonly Message[]): string[] {
  return messages.map(({ type, to }) => `${type} to ${to}`);
}

export function indexes(entries: readonly Entry[]): number[] {
  return entries.map(({ index }) => index);
}
