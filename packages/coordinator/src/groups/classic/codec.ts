/**
 * The stored form of the classic parts of a group's head and members, from metadata.version 8.
 *
 *     head    1 phase (0 stable, 1 joining, 2 syncing)   2 generation   3 protocol type   4 protocol name   5 leader id
 *     member  1 join id   2 joined generation   3 client host   4 session timeout, ms
 *             5 protocol (1 name, 2 metadata), repeated   6 assignment
 */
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
  1: property('phase', 'phase', readPhase),
  2: property('generation', 'generation', readUint53),
  3: property('protocolType', 'protocol_type', readName),
  4: property('protocolName', 'protocol_name', readName),
  5: property('leaderId', 'leader_id', readName),
};

const protocolFields: FieldTable<ClassicProtocol> = {
  1: property('name', 'name', readName),
  2: property('metadata', 'metadata', copyBytes),
};

const memberFields: FieldTable<ClassicState & { readonly protocols: ClassicProtocol[] }> = {
  1: property('joinId', 'join_id', readName),
  2: property('joinedGeneration', 'joined_generation', readUint53),
  3: property('clientHost', 'client_host', readName),
  4: property('sessionTimeoutMs', 'session_timeout', readUint53),
  5: (reader, { protocols }) => {
    protocols.push(readFields(readMessage(reader, 'protocol'), protocolFields, { name: '', metadata: noBytes }));
  },
  6: property('assignment', 'assignment', copyBytes),
};

export function encodeClassicHead({
  phase,
  generation,
  protocolType,
  protocolName,
  leaderId,
}: ClassicHead): Uint8Array {
  const writer = new WireWriter(128).varintField(1, phases.indexOf(phase)).varintField(2, generation);
  writeText(writer, 3, protocolType);
  writeText(writer, 4, protocolName);
  return writeText(writer, 5, leaderId).finish();
}

export function decodeClassicHead(reader: WireReader): ClassicHead {
  const head: ClassicHead = { phase: 'stable', generation: 0, protocolType: '', protocolName: '', leaderId: '' };
  return readFields(reader, headFields, head);
}

export function encodeClassicState(state: ClassicState): Uint8Array {
  const writer = writeText(new WireWriter(512), 1, state.joinId).varintField(2, state.joinedGeneration);
  writeText(writer, 3, state.clientHost).varintField(4, state.sessionTimeoutMs);
  for (const { name, metadata } of state.protocols) {
    writer.bytesField(5, writeText(new WireWriter(), 1, name).bytesField(2, metadata).finish());
  }
  return writer.bytesField(6, state.assignment).finish();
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
