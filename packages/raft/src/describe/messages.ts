/** Formats entries, messages and Readies. Programs may parse this output, so it never changes. */
import { isDomainError } from '@fleetmq/shared';
import type { Ready } from '../host/ready.ts';
import { asJointChange } from '../membership/conf-change.ts';
import { decodeConfChange } from '../membership/conf-change-codec.ts';
import type { Entry } from '../values/entry.ts';
import { appendThread, applyThread, type NodeId, noNode } from '../values/ids.ts';
import type { Message } from '../values/message.ts';
import { type HardState, isEmptySnapshot, type Snapshot, type SoftState } from '../values/state.ts';
import { describeChanges, describeConfState } from './members.ts';
import { bracketed, indented, joined, lines, type Part, quoted } from './text.ts';

/** `Term:1 Vote:2 Commit:3` */
export function describeHardState({ term, vote, commit }: HardState): string {
  return joined([`Term:${term}`, vote !== noNode && `Vote:${vote}`, `Commit:${commit}`]);
}

/** `Lead:1 State:StateFollower` */
export function describeSoftState({ lead, role }: SoftState): string {
  return `Lead:${lead} State:${role}`;
}

export function describeSnapshot({ index, term, confState }: Snapshot): string {
  return `Index:${index} Term:${term} ConfState:${describeConfState(confState)}`;
}

/** `1/12 EntryNormal "data"`, `1/13 EntryConfChangeV2 v2 r3` */
export function describeEntry(entry: Entry): string {
  return joined([`${entry.term}/${entry.index}`, entry.type, describeData(entry)]);
}

function describeData({ type, data }: Entry): string {
  if (type === 'EntryNormal') return quoted(data);
  try {
    return describeChanges(asJointChange(decodeConfChange(type, data)).changes);
  } catch (error) {
    if (isDomainError(error)) return error.message;
    throw error;
  }
}

/** Formats one newline-terminated line per entry. */
export function describeEntries(entries: readonly Entry[]): string {
  return lines(entries.map(describeEntry));
}

const specialNames: ReadonlyMap<NodeId, string> = new Map([
  [noNode, 'None'],
  [appendThread, 'AppendThread'],
  [applyThread, 'ApplyThread'],
]);

/** `1->2 MsgApp Term:2 Log:1/5 Commit:5 Entries:[2/6 EntryNormal ""]`. The sender and the receiver are hexadecimal. */
export function describeMessage(message: Message): string {
  const { from, to, type, term, logTerm, index, commit, vote, snapshot } = message;
  const nameOf = (id: NodeId): string => specialNames.get(id) ?? id.toString(16);
  const entries = message.entries.map(describeEntry);
  const responses = message.responses.map(describeMessage);
  const head = joined([
    `${nameOf(from)}->${nameOf(to)} ${type} Term:${term} Log:${logTerm}/${index}`,
    message.reject && `Rejected (Hint: ${message.rejectHint})`,
    commit !== 0 && `Commit:${commit}`,
    vote !== noNode && `Vote:${vote}`,
    entries.length > 0 && `Entries:${entries.length === 1 ? bracketed(entries) : block(entries)}`,
  ]);
  const snapshotLine = !isEmptySnapshot(snapshot) && indented(`Snapshot: ${describeSnapshot(snapshot as Snapshot)}`);
  return joined([joined([head, snapshotLine], '\n'), responses.length > 0 && `Responses:${block(responses)}`]);
}

function block(items: readonly string[]): string {
  return `[\n${lines(items.map(indented))}]`;
}

/** Formats all the work in a Ready, in the order of its fields. */
export function describeReady(ready: Ready): string {
  const { softState, hardState, snapshot } = ready;
  const reads = ready.readStates.map(({ index, context }) => `{${index} ${bracketed(context)}}`);
  const section = (title: string, items: readonly string[]): Part => items.length > 0 && [title, ...items].join('\n');
  const parts = [
    softState && describeSoftState(softState),
    hardState && `HardState ${describeHardState(hardState)}`,
    reads.length > 0 && `ReadStates ${bracketed(reads)}`,
    section('Entries:', ready.entries.map(describeEntry)),
    snapshot && `Snapshot ${describeSnapshot(snapshot)}`,
    section('CommittedEntries:', ready.committedEntries.map(describeEntry)),
    section('Messages:', ready.messages.map(describeMessage)),
  ];
  const body = joined(parts, '\n');
  return body === '' ? '<empty Ready>' : lines([`Ready MustSync=${ready.mustSync}:`, body]);
}
