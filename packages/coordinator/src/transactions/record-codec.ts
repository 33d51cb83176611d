/** Converts transactional producers to and from their stored form, which proto/storage/transactions.proto specifies. */
import { EnlistedTopicField, TransactionalProducerField, TransactionKeyField } from '@fleetmq/gen/fields';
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
  wireBytes,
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
  const key = writeText(new WireWriter(64), TransactionKeyField.transactionalId, transactionalId).finish();
  return { key, value: value && encodeProducer(value) };
}

/** Returns undefined for a barrier. Throws INVALID_REQUEST for a malformed record, or an unknown phase or outcome. */
export function decodeTransactionRecord({ key, value }: StoredRecord): TransactionRecord | undefined {
  let transactionalId = '';
  visitFields(new WireReader(key), (field, reader) => {
    // In a barrier's key, this field is a varint.
    if (field === TransactionKeyField.transactionalId && reader.wireType === wireBytes)
      transactionalId = readText(reader, 'transactional_id', textMax);
  });
  if (transactionalId === '') return undefined;
  return { transactionalId, value: value && decodeProducer(new WireReader(value), transactionalId) };
}

function encodeProducer(producer: TransactionalProducer): Uint8Array {
  const { producerId, producerEpoch, timeoutMs, phase, partitions, groups, ended } = producer;
  const writer = new WireWriter(256);
  writer.varint64Field(TransactionalProducerField.producerId, producerId);
  writer.varintField(TransactionalProducerField.producerEpoch, producerEpoch);
  writer.varintField(TransactionalProducerField.timeoutMs, timeoutMs);
  writer.varintField(TransactionalProducerField.phase, phases.indexOf(phase));
  for (const [topicId, enlisted] of Map.groupBy(partitions.values(), (each) => each.topicId)) {
    const numbers = packed(enlisted.map(({ partition }) => partition));
    const topic = new WireWriter(128);
    writeText(topic, EnlistedTopicField.name, enlisted[0]?.topic ?? '');
    writeText(topic, EnlistedTopicField.topicId, topicId);
    writer.bytesField(
      TransactionalProducerField.topics,
      topic.bytesField(EnlistedTopicField.partitions, numbers).finish(),
    );
  }
  for (const groupId of groups) writeText(writer, TransactionalProducerField.groupIds, groupId);
  if (ended !== undefined) {
    writer.varintField(TransactionalProducerField.endedOutcome, outcomes.indexOf(ended.outcome));
    writer.varintField(TransactionalProducerField.endedEpoch, ended.producerEpoch);
  }
  if (producer.incarnationId !== '')
    writeText(writer, TransactionalProducerField.incarnationId, producer.incarnationId);
  const { kept } = producer;
  if (kept !== undefined) {
    writer.varintField(TransactionalProducerField.keptEpoch, kept.producerEpoch + 1);
    writer.varintField(TransactionalProducerField.isExpired, Number(kept.isExpired));
  }
  if (producer.initializers !== undefined)
    writer.bytesField(TransactionalProducerField.initializers, packed(producer.initializers));
  if (producer.isInterrupted) writer.varintField(TransactionalProducerField.isInterrupted, 1);
  if (producer.initialEpoch !== undefined)
    writer.varintField(TransactionalProducerField.initialEpoch, producer.initialEpoch + 1);
  if (producer.hasEpochlessWrites) writer.varintField(TransactionalProducerField.hasEpochlessWrites, 1);
  return writer.finish();
}

function packed(numbers: readonly number[]): Uint8Array {
  const writer = new WireWriter(numbers.length * 2);
  for (const number of numbers) writer.varint(number);
  return writer.finish();
}

function readPacked(value: WireReader, name: string): number[] {
  const numbers: number[] = [];
  for (const reader = readMessage(value, name); !reader.done;) numbers.push(reader.varint());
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
  let initialEpoch = -1;
  let hasEpochlessWrites = false;
  visitFields(reader, (field, value) => {
    if (field === TransactionalProducerField.producerId) producerId = readUint64(value, 'producer_id');
    else if (field === TransactionalProducerField.producerEpoch)
      plain.producerEpoch = readUint53(value, 'producer_epoch');
    else if (field === TransactionalProducerField.timeoutMs) plain.timeoutMs = readUint53(value, 'timeout');
    else if (field === TransactionalProducerField.phase) phase = readUint53(value, 'phase');
    else if (field === TransactionalProducerField.topics) {
      for (const each of readTopic(value)) partitions.set(formatTopicPartition(each.topic, each.partition), each);
    } else if (field === TransactionalProducerField.groupIds) groups.add(readText(value, 'group_id', textMax));
    else if (field === TransactionalProducerField.endedOutcome) before.outcome = readUint53(value, 'outcome');
    else if (field === TransactionalProducerField.endedEpoch) before.producerEpoch = readUint53(value, 'ended_epoch');
    else if (field === TransactionalProducerField.incarnationId)
      plain.incarnationId = readText(value, 'incarnation_id', textMax);
    else if (field === TransactionalProducerField.keptEpoch) kept.producerEpoch = readUint53(value, 'kept_epoch') - 1;
    else if (field === TransactionalProducerField.isExpired) kept.isExpired = readUint53(value, 'expired') !== 0;
    else if (field === TransactionalProducerField.initializers) initializers = readPacked(value, 'initializers');
    else if (field === TransactionalProducerField.isInterrupted) isInterrupted = readUint53(value, 'interrupted') !== 0;
    else if (field === TransactionalProducerField.initialEpoch) initialEpoch = readUint53(value, 'initial_epoch') - 1;
    else if (field === TransactionalProducerField.hasEpochlessWrites)
      hasEpochlessWrites = readUint53(value, 'has_epochless_writes') !== 0;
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
    ...(initialEpoch >= 0 && { initialEpoch }),
    ...(hasEpochlessWrites ? { hasEpochlessWrites } : {}),
  };
}

function readTopic(value: WireReader): EnlistedPartition[] {
  const entry = { topic: '', topicId: '', numbers: [] as number[] };
  visitFields(readMessage(value, 'topic'), (field, reader) => {
    if (field === EnlistedTopicField.name) entry.topic = readText(reader, 'topic', textMax);
    else if (field === EnlistedTopicField.topicId) entry.topicId = readText(reader, 'topic_id', textMax);
    else if (field === EnlistedTopicField.partitions) entry.numbers = readPacked(reader, 'partitions');
  });
  const { topic, topicId, numbers } = entry;
  return numbers.map((partition) => ({ topic, topicId, partition }));
}
