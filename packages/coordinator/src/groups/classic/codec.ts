/** Converts the classic parts of a group's head and members to and from `ClassicHead` and `ClassicMember` of `fleetmq.storage.v1`. */
import { ClassicHeadField, ClassicMemberField, ClassicProtocolField } from '@fleetmq/gen/fields';
import {
  DomainError,
  type FieldTable,
  property,
  readBytes,
  readFields,
  readMessage,
  readUint53,
  text,
  type WireReader,
  WireWriter,
  writeText,
} from '@fleetmq/shared';
import type { ClassicHead, ClassicProtocol, ClassicState } from '../values.ts';

const phases = ['stable', 'joining', 'syncing'] as const;
const readName = text(65_536);
const noBytes = new Uint8Array(0);

/** The memory of a replayed record is reused. */
function copyBytes(reader: WireReader, name: string): Uint8Array {
  return new Uint8Array(readBytes(reader, name));
}

function readPhase(reader: WireReader, name: string): ClassicHead['phase'] {
  const number = readUint53(reader, name);
  const phase = phases[number];
  if (phase !== undefined) return phase;
  throw new DomainError('INVALID_REQUEST', `a group record has the unknown phase ${number}`);
}

const headFields: FieldTable<ClassicHead> = {
  [ClassicHeadField.phase]: property('phase', 'phase', readPhase),
  [ClassicHeadField.generation]: property('generation', 'generation', readUint53),
  [ClassicHeadField.protocolType]: property('protocolType', 'protocol_type', readName),
  [ClassicHeadField.protocolName]: property('protocolName', 'protocol_name', readName),
  [ClassicHeadField.leaderId]: property('leaderId', 'leader_id', readName),
};

const protocolFields: FieldTable<ClassicProtocol> = {
  [ClassicProtocolField.name]: property('name', 'name', readName),
  [ClassicProtocolField.metadata]: property('metadata', 'metadata', copyBytes),
};

const memberFields: FieldTable<ClassicState & { readonly protocols: ClassicProtocol[] }> = {
  [ClassicMemberField.joinId]: property('joinId', 'join_id', readName),
  [ClassicMemberField.joinedGeneration]: property('joinedGeneration', 'joined_generation', readUint53),
  [ClassicMemberField.clientHost]: property('clientHost', 'client_host', readName),
  [ClassicMemberField.sessionTimeoutMs]: property('sessionTimeoutMs', 'session_timeout', readUint53),
  [ClassicMemberField.protocols]: (reader, { protocols }) => {
    protocols.push(readFields(readMessage(reader, 'protocol'), protocolFields, { name: '', metadata: noBytes }));
  },
  [ClassicMemberField.assignment]: property('assignment', 'assignment', copyBytes),
};

export function encodeClassicHead({
  phase,
  generation,
  protocolType,
  protocolName,
  leaderId,
}: ClassicHead): Uint8Array {
  const writer = new WireWriter(128);
  writer.varintField(ClassicHeadField.phase, phases.indexOf(phase));
  writer.varintField(ClassicHeadField.generation, generation);
  writeText(writer, ClassicHeadField.protocolType, protocolType);
  writeText(writer, ClassicHeadField.protocolName, protocolName);
  return writeText(writer, ClassicHeadField.leaderId, leaderId).finish();
}

export function decodeClassicHead(reader: WireReader): ClassicHead {
  const head: ClassicHead = { phase: 'stable', generation: 0, protocolType: '', protocolName: '', leaderId: '' };
  return readFields(reader, headFields, head);
}

export function encodeClassicState(state: ClassicState): Uint8Array {
  const writer = new WireWriter(512);
  writeText(writer, ClassicMemberField.joinId, state.joinId);
  writer.varintField(ClassicMemberField.joinedGeneration, state.joinedGeneration);
  writeText(writer, ClassicMemberField.clientHost, state.clientHost);
  writer.varintField(ClassicMemberField.sessionTimeoutMs, state.sessionTimeoutMs);
  for (const { name, metadata } of state.protocols) {
    const start = writer.beginMessage(ClassicMemberField.protocols);
    writeText(writer, ClassicProtocolField.name, name);
    writer.bytesField(ClassicProtocolField.metadata, metadata);
    writer.endMessage(start);
  }
  return writer.bytesField(ClassicMemberField.assignment, state.assignment).finish();
}

export function decodeClassicState(reader: WireReader): ClassicState {
  const state = {
    joinId: '',
    joinedGeneration: 0,
    clientHost: '',
    sessionTimeoutMs: 0,
    protocols: [],
    assignment: noBytes,
  };
  return readFields(reader, memberFields, state);
}
