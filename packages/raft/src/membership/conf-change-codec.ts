/** Converts configuration changes to and from the data of log entries, which proto/storage/raft.proto specifies. */
import { ConfChangeSingleTag, ConfChangeTag, JointConfChangeTag } from '@fleetmq/gen/fields';
import { DomainError, WireReader, WireWriter } from '@fleetmq/shared';
import { type EntryType, emptyBytes } from '../values/entry.ts';
import { type ConfChange, type ConfChangeSingle, type ConfChangeType, operationsOf } from './conf-change.ts';

/** The position in this list is the stored number. */
const types: readonly ConfChangeType[] = [
  'ConfChangeAddNode',
  'ConfChangeRemoveNode',
  'ConfChangeUpdateNode',
  'ConfChangeAddLearnerNode',
];
/** The stored transition of each kind of joint change. */
const transitions = { 'leave-joint': 0, 'enter-joint': 2 } as const;

/** A one-step change and an operation of a joint change both have a type and a node ID, but under different field numbers. */
type OperationTags = Readonly<Record<keyof ConfChangeSingle, number>>;

/** Encodes a change as the type and data of a log entry. The format has every number, even a 0. */
export function encodeConfChange(change: ConfChange): { readonly type: EntryType; readonly data: Uint8Array } {
  const writer = new WireWriter();
  const finish = (contextTag: number): Uint8Array => {
    if (change.context.length > 0) writeBytes(writer, contextTag, change.context);
    return writer.finish().slice();
  };
  if (change.kind === 'one-step') {
    writer.varint(ConfChangeTag.id).varint(0);
    writeOperation(writer, ConfChangeTag, change);
    return { type: 'EntryConfChange', data: finish(ConfChangeTag.context) };
  }
  writer.varint(JointConfChangeTag.transition).varint(transitions[change.kind]);
  for (const operation of operationsOf(change)) {
    const nested = writeOperation(new WireWriter(32), ConfChangeSingleTag, operation);
    writeBytes(writer, JointConfChangeTag.changes, nested.finish());
  }
  return { type: 'EntryConfChangeV2', data: finish(JointConfChangeTag.context) };
}

function writeOperation(writer: WireWriter, tags: OperationTags, { type, nodeId }: ConfChangeSingle): WireWriter {
  writer.varint(tags.type).varint(types.indexOf(type));
  return writer.varint(tags.nodeId).varint(nodeId);
}

function writeBytes(writer: WireWriter, tag: number, bytes: Uint8Array): void {
  writer.varint(tag).varint(bytes.length).raw(bytes);
}

/** Throws INVALID_REQUEST if the bytes are not a valid configuration change, or if the entry is a normal one. */
export function decodeConfChange(type: EntryType, data: Uint8Array): ConfChange {
  if (type === 'EntryConfChange') return readOneStep(new WireReader(data));
  if (type === 'EntryConfChangeV2') return readJoint(new WireReader(data));
  throw new DomainError('INVALID_REQUEST', `an entry of type ${type} has no configuration change`);
}

function readOneStep(reader: WireReader): ConfChange {
  let context = emptyBytes;
  const readContext = (): void => {
    context = new Uint8Array(reader.view());
  };
  const operation = readOperation(reader, ConfChangeTag, { [ConfChangeTag.context]: readContext });
  return { kind: 'one-step', ...operation, context };
}

function readJoint(reader: WireReader): ConfChange {
  let transition = 0;
  let context = emptyBytes;
  const changes: ConfChangeSingle[] = [];
  readTags(reader, {
    [JointConfChangeTag.transition]: () => {
      transition = reader.varint();
    },
    [JointConfChangeTag.changes]: () => {
      changes.push(readOperation(new WireReader(reader.view()), ConfChangeSingleTag));
    },
    [JointConfChangeTag.context]: () => {
      context = new Uint8Array(reader.view());
    },
  });
  if (transition === transitions['enter-joint']) return { kind: 'enter-joint', changes, context };
  if (transition === transitions['leave-joint'] && changes.length === 0) return { kind: 'leave-joint', context };
  const text = `a change with transition ${transition} and ${changes.length} operations is not supported`;
  throw new DomainError('INVALID_REQUEST', text);
}

type TagReaders = Readonly<Record<number, () => void>>;

function readOperation(reader: WireReader, tags: OperationTags, others: TagReaders = {}): ConfChangeSingle {
  let type: ConfChangeType = 'ConfChangeAddNode';
  let nodeId = 0;
  readTags(reader, {
    ...others,
    [tags.type]: () => {
      type = readType(reader);
    },
    [tags.nodeId]: () => {
      nodeId = reader.varint();
    },
  });
  return { type, nodeId };
}

/** Skips any other tag, including that of a known field with another wire type. */
function readTags(reader: WireReader, readers: TagReaders): void {
  while (!reader.done) {
    const tag = reader.varint();
    const read = readers[tag];
    if (read === undefined) reader.skip(tag % 8);
    else read();
  }
}

function readType(reader: WireReader): ConfChangeType {
  const number = reader.varint();
  const type = types[number];
  if (type === undefined)
    throw new DomainError('INVALID_REQUEST', `${number} is not a valid configuration change type`);
  return type;
}
