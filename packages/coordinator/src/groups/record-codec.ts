/** Converts group records to and from their stored form, which proto/storage/groups.proto specifies. */
import {
  GroupBaselineField,
  GroupHeadField,
  GroupKeyField,
  GroupMemberField,
  GroupOffsetField,
  GroupTopicField,
  MemberTopicField,
} from '@fleetmq/gen/fields';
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
  key: new WireWriter(2).varintField(GroupKeyField.kind, kindNumbers.barrier).finish(),
  value: undefined,
};

/** The prefix of every member record's key, as a string. */
export const memberKeyPrefix: string = String.fromCharCode(
  ...new WireWriter(2).varintField(GroupKeyField.kind, kindNumbers.member).finish(),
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
  const writer = new WireWriter(64).varintField(GroupKeyField.kind, kindNumbers[record.kind]);
  writeText(writer, GroupKeyField.groupId, record.groupId);
  if (record.kind === 'baseline') writeText(writer, GroupKeyField.name, record.name);
  if (record.kind === 'member') writeText(writer, GroupKeyField.name, record.memberId);
  if (record.kind === 'offset' || record.kind === 'staged') {
    writeText(writer, GroupKeyField.name, record.target.topic);
    writer.varintField(GroupKeyField.partition, record.target.partition);
  }
  if (record.kind === 'staged') writer.varint64Field(GroupKeyField.producerId, record.producerId);
  return writer.finish();
}

function decodeKey(key: Uint8Array) {
  const decoded = { kind: 0, groupId: '', name: '', partition: 0, producerId: 0n };
  visitFields(new WireReader(key), (field, reader) => {
    if (field === GroupKeyField.kind) decoded.kind = readUint53(reader, 'kind');
    else if (field === GroupKeyField.groupId) decoded.groupId = readText(reader, 'group_id', textMax);
    else if (field === GroupKeyField.name) decoded.name = readText(reader, 'name', textMax);
    else if (field === GroupKeyField.partition) decoded.partition = readUint53(reader, 'partition');
    else if (field === GroupKeyField.producerId) decoded.producerId = readUint64(reader, 'producer_id');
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
    case 'staged': {
      const writer = encodeOffset(record.value);
      writer.varintField(GroupOffsetField.producerEpoch, record.value.producerEpoch);
      return writer.finish();
    }
  }
}

function encodeHead({ epoch, partitionCounts, emptySinceMs, classic, isConsumer }: GroupHead): Uint8Array {
  const writer = new WireWriter();
  writer.varintField(GroupHeadField.epoch, epoch);
  writer.varintField(GroupHeadField.emptySinceMs, emptySinceMs);
  for (const [topic, count] of partitionCounts) {
    const start = writer.beginMessage(GroupHeadField.topics);
    writeText(writer, GroupTopicField.name, topic);
    writer.varintField(GroupTopicField.partitionCount, count);
    writer.endMessage(start);
  }
  if (classic !== undefined) writer.bytesField(GroupHeadField.classic, encodeClassicHead(classic));
  if (isConsumer) writer.varintField(GroupHeadField.isConsumer, 1);
  return writer.finish();
}

function decodeHead(reader: WireReader): GroupHead {
  let epoch = 0;
  let emptySinceMs = 0;
  let isConsumer = false;
  let classic: ClassicHead | undefined;
  const partitionCounts = new Map<string, number>();
  visitFields(reader, (field, value) => {
    if (field === GroupHeadField.epoch) epoch = readUint53(value, 'epoch');
    else if (field === GroupHeadField.emptySinceMs) emptySinceMs = readUint53(value, 'empty_since');
    else if (field === GroupHeadField.classic) classic = decodeClassicHead(readMessage(value, 'classic'));
    else if (field === GroupHeadField.isConsumer) isConsumer = readBool(value, 'is_consumer');
    else if (field === GroupHeadField.topics) {
      const entry = { topic: '', count: 0 };
      visitFields(readMessage(value, 'topic'), (part, reader) => {
        if (part === GroupTopicField.name) entry.topic = readText(reader, 'topic', textMax);
        else if (part === GroupTopicField.partitionCount) entry.count = readUint53(reader, 'partition_count');
      });
      partitionCounts.set(entry.topic, entry.count);
    }
  });
  return { epoch, partitionCounts, emptySinceMs, ...(classic && { classic }), ...(isConsumer ? { isConsumer } : {}) };
}

function encodeBaseline({ topicId, partitionCount, unsubscribedAtMs }: Baseline): Uint8Array {
  const writer = new WireWriter(64);
  writeText(writer, GroupBaselineField.topicId, topicId);
  writer.varintField(GroupBaselineField.partitionCount, partitionCount);
  writer.varintField(GroupBaselineField.unsubscribedAtMs, unsubscribedAtMs);
  return writer.finish();
}

function decodeBaseline(reader: WireReader): Baseline {
  const baseline = { topicId: '', partitionCount: 0, unsubscribedAtMs: 0 };
  visitFields(reader, (field, value) => {
    if (field === GroupBaselineField.topicId) baseline.topicId = readText(value, 'topic_id', textMax);
    else if (field === GroupBaselineField.partitionCount)
      baseline.partitionCount = readUint53(value, 'partition_count');
    else if (field === GroupBaselineField.unsubscribedAtMs)
      baseline.unsubscribedAtMs = readUint53(value, 'unsubscribed_at');
  });
  return baseline;
}

function encodeMember(member: Member): Uint8Array {
  const writer = new WireWriter(1_024);
  writeText(writer, GroupMemberField.instanceId, member.instanceId);
  writeText(writer, GroupMemberField.clientId, member.clientId);
  writeText(writer, GroupMemberField.rackId, member.rackId);
  for (const topic of member.topics) writeText(writer, GroupMemberField.topics, topic);
  writeText(writer, GroupMemberField.assignor, member.assignor);
  writer.varintField(GroupMemberField.rebalanceTimeoutMs, member.rebalanceTimeoutMs);
  writer.varintField(GroupMemberField.epoch, member.epoch);
  writer.varintField(GroupMemberField.knownEpoch, member.knownEpoch);
  const partitions = [...new Map([...member.held, ...member.target])];
  for (const [topic, entries] of Map.groupBy(partitions, ([, target]) => target.topic)) {
    const places = new WireWriter(entries.length * 4);
    for (const [key, { partition }] of entries) {
      places.varint(partition * 2 + (member.target.has(key) ? 1 : 0)).varint(member.held.get(key)?.sinceEpoch ?? 0);
    }
    const start = writer.beginMessage(GroupMemberField.assignment);
    writeText(writer, MemberTopicField.name, topic);
    writer.bytesField(MemberTopicField.partitions, places.finish());
    writer.endMessage(start);
  }
  writeText(writer, GroupMemberField.topicPattern, member.topicPattern);
  if (member.classic !== undefined) writer.bytesField(GroupMemberField.classic, encodeClassicState(member.classic));
  if (member.consumer !== undefined)
    writer.bytesField(GroupMemberField.consumer, encodeConsumerState(member.consumer, member.held));
  writeText(writer, GroupMemberField.clientHost, member.clientHost ?? '');
  writer.varintField(GroupMemberField.sessionTimeoutMs, member.sessionTimeoutMs ?? 0);
  return writer.varintField(GroupMemberField.hasStream, member.hasStream ? 1 : 0).finish();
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
  let stream: Pick<Member, 'hasStream'> = {};
  visitFields(reader, (field, value) => {
    if (field === GroupMemberField.instanceId) texts.instanceId = readText(value, 'instance_id', textMax);
    else if (field === GroupMemberField.clientId) texts.clientId = readText(value, 'client_id', textMax);
    else if (field === GroupMemberField.rackId) texts.rackId = readText(value, 'rack_id', textMax);
    else if (field === GroupMemberField.topics) topics.push(readText(value, 'topic', textMax));
    else if (field === GroupMemberField.assignor) texts.assignor = readText(value, 'assignor', textMax);
    else if (field === GroupMemberField.topicPattern) texts.topicPattern = readText(value, 'topic_pattern', textMax);
    else if (field === GroupMemberField.classic) classic = decodeClassicState(readMessage(value, 'classic'));
    else if (field === GroupMemberField.consumer) consumer = decodeConsumerState(readMessage(value, 'consumer'));
    else if (field === GroupMemberField.sessionTimeoutMs)
      session = { sessionTimeoutMs: readUint53(value, 'session_timeout') };
    else if (field === GroupMemberField.clientHost) host = { clientHost: readText(value, 'client_host', textMax) };
    else if (field === GroupMemberField.hasStream) stream = readUint53(value, 'has_stream') ? { hasStream: true } : {};
    else if (field === GroupMemberField.rebalanceTimeoutMs)
      numbers.rebalanceTimeoutMs = readUint53(value, 'rebalance_timeout');
    else if (field === GroupMemberField.epoch) numbers.epoch = readUint53(value, 'epoch');
    else if (field === GroupMemberField.knownEpoch) numbers.knownEpoch = readUint53(value, 'known_epoch');
    else if (field === GroupMemberField.assignment) {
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
  return { ...member, ...session, ...host, ...stream, ...(classic && { classic }), ...(consumer && { consumer }) };
}

function readTopic(value: WireReader) {
  const entry = { topic: '', places: new WireReader(new Uint8Array(0)) };
  visitFields(readMessage(value, 'topic'), (field, reader) => {
    if (field === MemberTopicField.name) entry.topic = readText(reader, 'topic', textMax);
    else if (field === MemberTopicField.partitions) entry.places = readMessage(reader, 'partitions');
  });
  return entry;
}

function encodeOffset(committed: CommittedOffset): WireWriter {
  const { topicId, offset, kafkaOffset, leaderEpoch, metadata, memberEpoch, committedAtMs } = committed;
  const writer = new WireWriter(96);
  writeText(writer, GroupOffsetField.topicId, topicId);
  writer.varintField(GroupOffsetField.offset, offset);
  writer.varintField(GroupOffsetField.leaderEpoch, leaderEpoch);
  if (kafkaOffset !== undefined) writer.varint64Field(GroupOffsetField.kafkaOffset, BigInt.asUintN(64, kafkaOffset));
  writeText(writer, GroupOffsetField.metadata, metadata);
  writer.varintField(GroupOffsetField.memberEpoch, memberEpoch);
  writer.varintField(GroupOffsetField.committedAtMs, committedAtMs);
  return writer;
}

function decodeOffset(reader: WireReader, target: TopicPartitionName) {
  let producerEpoch = 0;
  let kafkaOffset: bigint | undefined;
  const decoded = { topicId: '', offset: 0, leaderEpoch: 0, metadata: '', memberEpoch: 0, committedAtMs: 0 };
  visitFields(reader, (field, value) => {
    if (field === GroupOffsetField.topicId) decoded.topicId = readText(value, 'topic_id', textMax);
    else if (field === GroupOffsetField.offset) decoded.offset = readUint53(value, 'offset');
    else if (field === GroupOffsetField.leaderEpoch) decoded.leaderEpoch = readUint53(value, 'leader_epoch');
    else if (field === GroupOffsetField.metadata) decoded.metadata = readText(value, 'metadata', textMax);
    else if (field === GroupOffsetField.memberEpoch) decoded.memberEpoch = readUint53(value, 'member_epoch');
    else if (field === GroupOffsetField.committedAtMs) decoded.committedAtMs = readUint53(value, 'committed_at');
    else if (field === GroupOffsetField.producerEpoch) producerEpoch = readUint53(value, 'producer_epoch');
    else if (field === GroupOffsetField.kafkaOffset) kafkaOffset = BigInt.asIntN(64, readUint64(value, 'kafka_offset'));
  });
  return { offset: { ...target, ...decoded, ...(kafkaOffset !== undefined && { kafkaOffset }) }, producerEpoch };
}
