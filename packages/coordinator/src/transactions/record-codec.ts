/**
 * The stored form of transactional producers, in the protobuf wire format. The key is the transactional ID (field 1).
 *
 *     value  1 producer id   2 producer epoch   3 timeout, ms   4 phase (0 idle, 1 open, 2 committing, 3 aborting)
 *            5 topic (1 name, 2 topic id, 3 partition numbers, packed), repeated   6 group id, repeated
 *            7 outcome of the previous epoch (1 committed, 2 aborted, 3 renewed)   8 that epoch   9 incarnation id
 *            from metadata.version 8:   10 kept epoch, plus 1   11 whether it has expired
 *            from metadata.version 23:  12 caller hashes, packed   13 whether it is interrupted
 */
import {
  DomainError,
  formatTopicPartition,
  readMessage,
  readText,
  readUint53,
  readUint64,
  visitFields,
  WireReader,
  WireWriter,
  writeText,
} from '@fleetmq/shared';
import type { StoredRecord } from '../groups/record-codec.ts';
import type {
  EndedEpoch,
  EnlistedPartition,
  TransactionalProducer,
  TransactionPhase,
  TransactionRecord,
} from './values.ts';

const phases: readonly TransactionPhase[] = ['idle', 'open', 'committing', 'aborting'];
const outcomes: readonly (EndedEpoch['outcome'] | undefined)[] = [undefined, 'committed', 'aborted', 'renewed'];
/** This limit is generous because string lengths are checked when a request arrives. */
const textMax = 65_536;

export function encodeTransactionRecord({ transactionalId, value }: TransactionRecord): StoredRecord {
  const key = writeText(new WireWriter(64), 1, transactionalId).finish();
  return { key, value: value && encodeProducer(value) };
}

/** Returns undefined for a barrier. Throws INVALID_REQUEST for a malformed record, or an unknown phase or outcome. */
export function decodeTransactionRecord({ key, value }: StoredRecord): TransactionRecord | undefined {
  let transactionalId = '';
  visitFields(new WireReader(key), (field, reader) => {
    // In a barrier's key, field 1 is a varint.
    if (field === 1 && reader.wireType === 2) transactionalId = readText(reader, 'transactional_id', textMax);
  });
  if (transactionalId === '') return undefined;
  return { transactionalId, value: value && decodeProducer(new WireReader(value), transactionalId) };
}

function encodeProducer(producer: TransactionalProducer): Uint8Array {
  const { producerId, producerEpoch, timeoutMs, phase, partitions, groups, ended } = producer;
  const writer = new WireWriter(256).varint64Field(1, producerId).varintField(2, producerEpoch);
  writer.varintField(3, timeoutMs).varintField(4, phases.indexOf(phase));
  for (const [topicId, enlisted] of Map.groupBy(partitions.values(), (each) => each.topicId)) {
    const numbers = packed(enlisted.map(({ partition }) => partition));
    const topic = writeText(writeText(new WireWriter(128), 1, enlisted[0]?.topic ?? ''), 2, topicId);
    writer.bytesField(5, topic.bytesField(3, numbers).finish());
  }
  for (const groupId of groups) writeText(writer, 6, groupId);
  if (ended !== undefined) {
    writer.varintField(7, outcomes.indexOf(ended.outcome)).varintField(8, ended.producerEpoch);
  }
  if (producer.incarnationId !== '') writeText(writer, 9, producer.incarnationId);
  const { kept } = producer;
  if (kept !== undefined) writer.varintField(10, kept.producerEpoch + 1).varintField(11, Number(kept.isExpired));
  if (producer.initializers !== undefined) writer.bytesField(12, packed(producer.initializers));
  if (producer.isInterrupted) writer.varintField(13, 1);
  return writer.finish();
}

function packed(numbers: readonly number[]): Uint8Array {
  const writer = new WireWriter(numbers.length * 2);
  for (const number of numbers) writer.varint(number);
  return writer.finish();
}

function readPacked(value: WireReader, name: string): number[] {
  const numbers: number[] = [];
  for (const reader = readMessage(value, name); !reader.done; ) numbers.push(reader.varint());
  return numbers;
}

function decodeProducer(reader: WireReader, transactionalId: string): TransactionalProducer {
  const plain = { producerEpoch: 0, timeoutMs: 0, incarnationId: '' };
  const partitions = new Map<string, EnlistedPartition>();
  const groups = new Set<string>();
  const before = { outcome: 0, producerEpoch: 0 };
  const kept = { producerEpoch: -1, isExpired: false };
  let producerId = 0n;
  let phase = 0;
  let initializers: number[] | undefined;
  let isInterrupted = false;
  visitFields(reader, (field, value) => {
    if (field === 1) producerId = readUint64(value, 'producer_id');
    else if (field === 2) plain.producerEpoch = readUint53(value, 'producer_epoch');
    else if (field === 3) plain.timeoutMs = readUint53(value, 'timeout');
    else if (field === 4) phase = readUint53(value, 'phase');
    else if (field === 5) {
      for (const each of readTopic(value)) partitions.set(formatTopicPartition(each.topic, each.partition), each);
    } else if (field === 6) groups.add(readText(value, 'group_id', textMax));
    else if (field === 7) before.outcome = readUint53(value, 'outcome');
    else if (field === 8) before.producerEpoch = readUint53(value, 'ended_epoch');
    else if (field === 9) plain.incarnationId = readText(value, 'incarnation_id', textMax);
    else if (field === 10) kept.producerEpoch = readUint53(value, 'kept_epoch') - 1;
    else if (field === 11) kept.isExpired = readUint53(value, 'expired') !== 0;
    else if (field === 12) initializers = readPacked(value, 'initializers');
    else if (field === 13) isInterrupted = readUint53(value, 'interrupted') !== 0;
  });
  const named = <Name>(names: readonly Name[], number: number, what: string): Name => {
    if (number < names.length) return names[number] as Name;
    const text = `the stored state of transactional ID ${JSON.stringify(transactionalId)} has the unknown ${what} ${number}`;
    throw new DomainError('INVALID_REQUEST', `${text}; a newer release may have written it`);
  };
  const outcome = named(outcomes, before.outcome, 'outcome');
  const ended = outcome && { outcome, producerEpoch: before.producerEpoch };
  return {
    ...plain,
    transactionalId,
    producerId,
    phase: named(phases, phase, 'phase'),
    partitions,
    groups,
    ended,
    ...(kept.producerEpoch >= 0 && { kept }),
    ...(initializers !== undefined && { initializers }),
    ...(isInterrupted ? { isInterrupted } : {}),
  };
}

function readTopic(value: WireReader): EnlistedPartition[] {
  const entry = { topic: '', topicId: '', numbers: [] as number[] };
  visitFields(readMessage(value, 'topic'), (field, reader) => {
    if (field === 1) entry.topic = readText(reader, 'topic', textMax);
    else if (field === 2) entry.topicId = readText(reader, 'topic_id', textMax);
    else if (field === 3) entry.numbers = readPacked(reader, 'partitions');
  });
  const { topic, topicId, numbers } = entry;
  return numbers.map((partition) => ({ topic, topicId, partition }));
}
