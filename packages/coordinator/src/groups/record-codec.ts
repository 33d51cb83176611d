/**
 * The stored form of group records. Keys and values use the protobuf wire format, so that later versions can add
 * fields. A record without a value is a tombstone for its key. The key's first field is the kind of record.
 *
 *     key    1 kind (1 group, 2 member, 3 offset, 4 barrier, 5 staged, 6 baseline)   2 group id
 *            3 member id, topic or name of the baseline   4 partition   5 producer id
 *     group  1 epoch   2 topic (1 name, 2 partition count), repeated   3 empty since, ms
 *            4 classic head (`classic/codec.ts`)   5 has group.protocol=consumer (from metadata.version 13)
 *     member 1 instance id   2 client id   3 rack id   4 topic, repeated   5 assignor   6 rebalance timeout, ms
 *            7 epoch   8 known epoch   9 topic (1 name, 2 partitions: two varints each. The first is twice the
 *            partition number, plus 1 if it is in the target assignment. The second is the epoch since which the member
 *            has held it, or 0), repeated
 *            10 topic pattern   11 classic member (`classic/codec.ts`)   12 consumer member (`consumer/codec.ts`)
 *            13 session timeout, ms (from metadata.version 20)   14 client host (from metadata.version 21)
 *     offset 1 topic id   2 offset   3 leader epoch   4 metadata   5 member epoch   6 committed at, ms
 *            8 Kafka's offset, in two's complement (from metadata.version 13)
 *     staged as offset, and 7 producer epoch
 *     baseline (from metadata.version 7)   1 topic id   2 partition count   3 unsubscribed at, ms
 */
import {
  DomainError,
  formatTopicPartition,
  readBool,
  readMessage,
  readText,
  readUint53,
  readUint64,
  type TopicPartitionName,
  visitFields,
  WireReader,
  WireWriter,
  writeText,
} from '@fleetmq/shared';
import { decodeClassicHead, decodeClassicState, encodeClassicHead, encodeClassicState } from './classic/codec.ts';
import { decodeConsumerState, encodeConsumerState } from './consumer/codec.ts';
import { assignorOf } from './requests.ts';
import type {
  Baseline,
  ClassicHead,
  ClassicState,
  CommittedOffset,
  ConsumerState,
  GroupHead,
  GroupRecord,
  HeldPartition,
  Member,
} from './values.ts';

export interface StoredRecord {
  readonly key: Uint8Array;
  /** Undefined for a tombstone. */
  readonly value: Uint8Array | undefined;
}

const kindNumbers = { group: 1, member: 2, offset: 3, barrier: 4, staged: 5, baseline: 6 } as const;
/** This limit is generous because string lengths are checked when a request arrives. */
const textMax = 65_536;

/** A record that changes no state. Storing it proves to a coordinator that no other has taken over the log. */
export const barrierRecord: StoredRecord = {
  key: new WireWriter(2).varintField(1, kindNumbers.barrier).finish(),
  value: undefined,
};

/** The prefix of every member record's key, as a string. */
export const memberKeyPrefix: string = String.fromCharCode(
  ...new WireWriter(2).varintField(1, kindNumbers.member).finish(),
);

export function encodeGroupRecord(record: GroupRecord): StoredRecord {
  return { key: encodeKey(record), value: encodeValue(record) };
}

/**
 * Returns undefined for a barrier, and for a record kind from a later version. Throws INVALID_REQUEST for a malformed
 * record.
 */
export function decodeGroupRecord({ key, value }: StoredRecord): GroupRecord | undefined {
  const { kind, groupId, name, partition, producerId } = decodeKey(key);
  const reader = value && new WireReader(value);
  switch (kind) {
    case kindNumbers.group:
      return { kind: 'group', groupId, value: reader && decodeHead(reader) };
    case kindNumbers.baseline:
      return { kind: 'baseline', groupId, name, value: reader && decodeBaseline(reader) };
    case kindNumbers.member:
      return { kind: 'member', groupId, memberId: name, value: reader && decodeMember(reader, name) };
    case kindNumbers.offset: {
      const target = { topic: name, partition };
      return { kind: 'offset', groupId, target, value: reader && decodeOffset(reader, target).offset };
    }
    case kindNumbers.staged: {
      const target = { topic: name, partition };
      const value = reader && decodeOffset(reader, target);
      const staged = value && { ...value.offset, producerId, producerEpoch: value.producerEpoch };
      return { kind: 'staged', groupId, producerId, target, value: staged };
    }
    default:
      return undefined;
  }
}

function encodeKey(record: GroupRecord): Uint8Array {
  const writer = new WireWriter(64).varintField(1, kindNumbers[record.kind]);
  writeText(writer, 2, record.groupId);
  if (record.kind === 'baseline') writeText(writer, 3, record.name);
  if (record.kind === 'member') writeText(writer, 3, record.memberId);
  if (record.kind === 'offset' || record.kind === 'staged') {
    writeText(writer, 3, record.target.topic).varintField(4, record.target.partition);
  }
  if (record.kind === 'staged') writer.varint64Field(5, record.producerId);
  return writer.finish();
}

function decodeKey(key: Uint8Array) {
  const decoded = { kind: 0, groupId: '', name: '', partition: 0, producerId: 0n };
  visitFields(new WireReader(key), (field, reader) => {
    if (field === 1) decoded.kind = readUint53(reader, 'kind');
    else if (field === 2) decoded.groupId = readText(reader, 'group_id', textMax);
    else if (field === 3) decoded.name = readText(reader, 'name', textMax);
    else if (field === 4) decoded.partition = readUint53(reader, 'partition');
    else if (field === 5) decoded.producerId = readUint64(reader, 'producer_id');
  });
  if (decoded.kind === 0) throw new DomainError('INVALID_REQUEST', 'the key of a group record has no kind');
  return decoded;
}

function encodeValue(record: GroupRecord): Uint8Array | undefined {
  if (record.value === undefined) return undefined;
  switch (record.kind) {
    case 'group':
      return encodeHead(record.value);
    case 'baseline':
      return encodeBaseline(record.value);
    case 'member':
      return encodeMember(record.value);
    case 'offset':
      return encodeOffset(record.value).finish();
    case 'staged':
      return encodeOffset(record.value).varintField(7, record.value.producerEpoch).finish();
  }
}

function encodeHead({ epoch, partitionCounts, emptySinceMs, classic, isConsumer }: GroupHead): Uint8Array {
  const writer = new WireWriter().varintField(1, epoch).varintField(3, emptySinceMs);
  for (const [topic, count] of partitionCounts) {
    writer.bytesField(2, writeText(new WireWriter(64), 1, topic).varintField(2, count).finish());
  }
  if (classic !== undefined) writer.bytesField(4, encodeClassicHead(classic));
  if (isConsumer) writer.varintField(5, 1);
  return writer.finish();
}

function decodeHead(reader: WireReader): GroupHead {
  let epoch = 0;
  let emptySinceMs = 0;
  let isConsumer = false;
  let classic: ClassicHead | undefined;
  const partitionCounts = new Map<string, number>();
  visitFields(reader, (field, value) => {
    if (field === 1) epoch = readUint53(value, 'epoch');
    else if (field === 3) emptySinceMs = readUint53(value, 'empty_since');
    else if (field === 4) classic = decodeClassicHead(readMessage(value, 'classic'));
    else if (field === 5) isConsumer = readBool(value, 'is_consumer');
    else if (field === 2) {
      const entry = { topic: '', count: 0 };
      visitFields(readMessage(value, 'topic'), (part, reader) => {
        if (part === 1) entry.topic = readText(reader, 'topic', textMax);
        else if (part === 2) entry.count = readUint53(reader, 'partition_count');
      });
      partitionCounts.set(entry.topic, entry.count);
    }
  });
  return { epoch, partitionCounts, emptySinceMs, ...(classic && { classic }), ...(isConsumer ? { isConsumer } : {}) };
}

function encodeBaseline({ topicId, partitionCount, unsubscribedAtMs }: Baseline): Uint8Array {
  return writeText(new WireWriter(64), 1, topicId)
    .varintField(2, partitionCount)
    .varintField(3, unsubscribedAtMs)
    .finish();
}

function decodeBaseline(reader: WireReader): Baseline {
  const baseline = { topicId: '', partitionCount: 0, unsubscribedAtMs: 0 };
  visitFields(reader, (field, value) => {
    if (field === 1) baseline.topicId = readText(value, 'topic_id', textMax);
    else if (field === 2) baseline.partitionCount = readUint53(value, 'partition_count');
    else if (field === 3) baseline.unsubscribedAtMs = readUint53(value, 'unsubscribed_at');
  });
  return baseline;
}

function encodeMember(member: Member): Uint8Array {
  const writer = new WireWriter(1_024);
  writeText(writer, 1, member.instanceId);
  writeText(writer, 2, member.clientId);
  writeText(writer, 3, member.rackId);
  for (const topic of member.topics) writeText(writer, 4, topic);
  writeText(writer, 5, member.assignor);
  writer.varintField(6, member.rebalanceTimeoutMs).varintField(7, member.epoch).varintField(8, member.knownEpoch);
  const partitions = [...new Map([...member.held, ...member.target])];
  for (const [topic, entries] of Map.groupBy(partitions, ([, target]) => target.topic)) {
    const places = new WireWriter(entries.length * 4);
    for (const [key, { partition }] of entries) {
      places.varint(partition * 2 + (member.target.has(key) ? 1 : 0)).varint(member.held.get(key)?.sinceEpoch ?? 0);
    }
    writer.bytesField(9, writeText(new WireWriter(64), 1, topic).bytesField(2, places.finish()).finish());
  }
  writeText(writer, 10, member.topicPattern);
  if (member.classic !== undefined) writer.bytesField(11, encodeClassicState(member.classic));
  if (member.consumer !== undefined) writer.bytesField(12, encodeConsumerState(member.consumer, member.held));
  writeText(writer, 14, member.clientHost ?? '');
  return writer.varintField(13, member.sessionTimeoutMs ?? 0).finish();
}

function decodeMember(reader: WireReader, memberId: string): Member {
  const texts = { instanceId: '', clientId: '', rackId: '', assignor: '', topicPattern: '' };
  const numbers = { rebalanceTimeoutMs: 0, epoch: 0, knownEpoch: 0 };
  const topics: string[] = [];
  const target = new Map<string, TopicPartitionName>();
  const held = new Map<string, HeldPartition>();
  let classic: ClassicState | undefined;
  let consumer: ConsumerState | undefined;
  let session: Pick<Member, 'sessionTimeoutMs'> = {};
  let host: Pick<Member, 'clientHost'> = {};
  visitFields(reader, (field, value) => {
    if (field === 1) texts.instanceId = readText(value, 'instance_id', textMax);
    else if (field === 2) texts.clientId = readText(value, 'client_id', textMax);
    else if (field === 3) texts.rackId = readText(value, 'rack_id', textMax);
    else if (field === 4) topics.push(readText(value, 'topic', textMax));
    else if (field === 5) texts.assignor = readText(value, 'assignor', textMax);
    else if (field === 10) texts.topicPattern = readText(value, 'topic_pattern', textMax);
    else if (field === 11) classic = decodeClassicState(readMessage(value, 'classic'));
    else if (field === 12) consumer = decodeConsumerState(readMessage(value, 'consumer'));
    else if (field === 13) session = { sessionTimeoutMs: readUint53(value, 'session_timeout') };
    else if (field === 14) host = { clientHost: readText(value, 'client_host', textMax) };
    else if (field === 6) numbers.rebalanceTimeoutMs = readUint53(value, 'rebalance_timeout');
    else if (field === 7) numbers.epoch = readUint53(value, 'epoch');
    else if (field === 8) numbers.knownEpoch = readUint53(value, 'known_epoch');
    else if (field === 9) {
      const { topic, places } = readTopic(value);
      while (!places.done) {
        const place = places.varint();
        const sinceEpoch = places.varint();
        const partition = Math.floor(place / 2);
        const key = formatTopicPartition(topic, partition);
        if (place % 2 === 1) target.set(key, { topic, partition });
        if (sinceEpoch > 0) held.set(key, { topic, partition, sinceEpoch });
      }
    }
  });
  const member = { ...texts, ...numbers, memberId, assignor: assignorOf(texts.assignor), topics, target, held };
  return { ...member, ...session, ...host, ...(classic && { classic }), ...(consumer && { consumer }) };
}

function readTopic(value: WireReader) {
  const entry = { topic: '', places: new WireReader(new Uint8Array(0)) };
  visitFields(readMessage(value, 'topic'), (field, reader) => {
    if (field === 1) entry.topic = readText(reader, 'topic', textMax);
    else if (field === 2) entry.places = readMessage(reader, 'partitions');
  });
  return entry;
}

function encodeOffset(committed: CommittedOffset): WireWriter {
  const { topicId, offset, kafkaOffset, leaderEpoch, metadata, memberEpoch, committedAtMs } = committed;
  const writer = writeText(new WireWriter(96), 1, topicId).varintField(2, offset).varintField(3, leaderEpoch);
  if (kafkaOffset !== undefined) writer.varint64Field(8, BigInt.asUintN(64, kafkaOffset));
  return writeText(writer, 4, metadata).varintField(5, memberEpoch).varintField(6, committedAtMs);
}

function decodeOffset(reader: WireReader, target: TopicPartitionName) {
  let producerEpoch = 0;
  let kafkaOffset: bigint | undefined;
  const decoded = { topicId: '', offset: 0, leaderEpoch: 0, metadata: '', memberEpoch: 0, committedAtMs: 0 };
  visitFields(reader, (field, value) => {
    if (field === 1) decoded.topicId = readText(value, 'topic_id', textMax);
    else if (field === 2) decoded.offset = readUint53(value, 'offset');
    else if (field === 3) decoded.leaderEpoch = readUint53(value, 'leader_epoch');
    else if (field === 4) decoded.metadata = readText(value, 'metadata', textMax);
    else if (field === 5) decoded.memberEpoch = readUint53(value, 'member_epoch');
    else if (field === 6) decoded.committedAtMs = readUint53(value, 'committed_at');
    else if (field === 7) producerEpoch = readUint53(value, 'producer_epoch');
    else if (field === 8) kafkaOffset = BigInt.asIntN(64, readUint64(value, 'kafka_offset'));
  });
  return { offset: { ...target, ...decoded, ...(kafkaOffset !== undefined && { kafkaOffset }) }, producerEpoch };
}
