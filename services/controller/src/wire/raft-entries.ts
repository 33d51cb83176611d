/**
 * Converts log entries and configurations between the Raft core's values and the messages of `controller/raft.proto`. A
 * round trip preserves an entry's index, term, type and meaning, and a normal entry's data byte for byte.
 */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { timestampFromMs, timestampMs } from '@bufbuild/protobuf/wkt';
import {
  type LogEntry,
  LogEntrySchema,
  LogEntryType,
  type RaftConfiguration,
  RaftConfigurationChangeSchema,
  RaftConfigurationSchema,
  type RaftPeer,
  type RaftSingleChange,
} from '@fleetmq/gen/controller/raft';
import {
  type ConfChange,
  type ConfChangeSingle,
  type ConfChangeType,
  type ConfState,
  decodeConfChange,
  type Entry,
  encodeConfChange,
  operationsOf,
} from '@fleetmq/raft';
import { DomainError, type LogIndex, type Term, toSafeInteger } from '@fleetmq/shared';
import { memberOf } from '../domain/membership.ts';
import { joinEntryData, splitEntryData } from './entry-data.ts';
import { decodeMembership, memberToProto } from './membership.ts';

const kinds: Readonly<Record<ConfChangeType, string>> = {
  ConfChangeAddNode: 'add_voter',
  ConfChangeAddLearnerNode: 'add_learner',
  ConfChangeRemoveNode: 'remove',
  ConfChangeUpdateNode: 'update',
};
const transitions: Readonly<Record<ConfChange['kind'], string>> = {
  'one-step': '',
  'enter-joint': 'explicit',
  'leave-joint': 'auto',
};

export function entryToProto(entry: Entry): LogEntry {
  const place = { term: BigInt(entry.term), index: BigInt(entry.index) };
  if (entry.type !== 'EntryNormal') {
    const data = changeToBytes(decodeConfChange(entry.type, entry.data));
    return create(LogEntrySchema, { ...place, type: LogEntryType.LOG_CONFIGURATION, data });
  }
  if (entry.data.length === 0) return create(LogEntrySchema, { ...place, type: LogEntryType.LOG_NOOP });
  const { timestampMs: ms, command } = splitEntryData(entry.data);
  const timestamp = timestampFromMs(ms);
  return create(LogEntrySchema, { ...place, type: LogEntryType.LOG_COMMAND, data: command, timestamp });
}

/** Throws INVALID_REQUEST if the message is not a valid entry. */
export function entryFromProto(message: LogEntry): Entry {
  const term = toSafeInteger<Term>(message.term, 'term');
  const index = toSafeInteger<LogIndex>(message.index, 'log index');
  switch (message.type) {
    case LogEntryType.LOG_NOOP:
      return { term, index, type: 'EntryNormal', data: new Uint8Array(0) };
    case LogEntryType.LOG_CONFIGURATION:
      return { term, index, ...encodeConfChange(changeFromBytes(message.data)) };
    case LogEntryType.LOG_COMMAND: {
      if (message.timestamp === undefined) throw new DomainError('INVALID_REQUEST', `entry ${index} has no timestamp`);
      const data = joinEntryData({ timestampMs: timestampMs(message.timestamp), command: message.data });
      return { term, index, type: 'EntryNormal', data };
    }
    default:
      throw new DomainError(
        'INVALID_REQUEST',
        `entry ${index} has type ${message.type}, which this version does not support`,
      );
  }
}

/** Omits the members' addresses, which are not part of the core's configuration. */
export function configurationToProto(state: ConfState): RaftConfiguration {
  return create(RaftConfigurationSchema, {
    voters: [...state.voters],
    votersOutgoing: [...state.votersOutgoing],
    learners: [...state.learners],
    learnersNext: [...state.learnersNext],
  });
}

export function configurationFromProto(message: RaftConfiguration): ConfState {
  const { voters, votersOutgoing, learners, learnersNext } = message;
  return { voters, votersOutgoing, learners, learnersNext };
}

function changeToBytes(change: ConfChange): Uint8Array {
  const changes = operationsOf(change).map(({ type, nodeId }) => ({
    kind: kinds[type],
    controllerId: nodeId,
    ...peerOf(change.context, nodeId),
  }));
  const message = create(RaftConfigurationChangeSchema, {
    changes,
    transition: transitions[change.kind],
    context: change.context,
    singleStep: change.kind === 'one-step',
  });
  return toBinary(RaftConfigurationChangeSchema, message);
}

/** This field is only informational, for readers of the wire format. The context is authoritative. */
function peerOf(context: Uint8Array, controllerId: number): { peer: RaftPeer } | undefined {
  const member = memberOf(decodeMembership(context), controllerId);
  return member && { peer: memberToProto(member) };
}

function changeFromBytes(bytes: Uint8Array): ConfChange {
  const message = fromBinary(RaftConfigurationChangeSchema, bytes);
  const changes = message.changes.map(singleFromProto);
  const { context } = message;
  // Validate the context, because bytes that no node could apply must not enter the log.
  decodeMembership(context);
  if (message.singleStep) {
    const single = changes[0];
    if (single === undefined)
      throw new DomainError('INVALID_REQUEST', 'a single-step configuration change must name a controller');
    return { kind: 'one-step', ...single, context };
  }
  const kind = nameOf(transitions, message.transition || 'auto');
  if (kind === 'enter-joint') return { kind, changes, context };
  if (changes.length > 0)
    throw new DomainError('INVALID_REQUEST', 'a change that leaves a joint configuration must not name a controller');
  return { kind: 'leave-joint', context };
}

function singleFromProto(message: RaftSingleChange): ConfChangeSingle {
  return { type: nameOf(kinds, message.kind), nodeId: message.controllerId };
}

function nameOf<Name extends string>(table: Readonly<Record<Name, string>>, text: string): Name {
  for (const name of Object.keys(table) as Name[]) if (table[name] === text) return name;
  throw new DomainError(
    'INVALID_REQUEST',
    `the configuration change contains "${text}", which this version does not support`,
  );
}
