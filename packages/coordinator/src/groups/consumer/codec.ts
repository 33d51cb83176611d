/** Converts a member's `ConsumerState` to and from `fleetmq.storage.v1.ConsumerMember`. */
import { ConsumerMemberField, ConsumerTopicField } from '@fleetmq/gen/fields';
import {
  type FieldTable,
  formatTopicPartition,
  property,
  readBool,
  readFields,
  readMessage,
  text,
  type WireReader,
  WireWriter,
  writeText,
} from '@fleetmq/shared';
import type { ConsumerState, HeldPartitions } from '../values.ts';

const readName = text(65_536);

const topicFields: FieldTable<{ name: string; id: string; revoked: number[] }> = {
  [ConsumerTopicField.name]: property('name', 'name', readName),
  [ConsumerTopicField.id]: property('id', 'id', readName),
  [ConsumerTopicField.revoked]: (reader, { revoked }) => {
    const partitions = readMessage(reader, 'revoked');
    while (!partitions.done) revoked.push(partitions.varint());
  },
};

const stateFields: FieldTable<ConsumerState & { topicIds: Map<string, string>; revoked: Set<string> }> = {
  [ConsumerMemberField.clientHost]: property('clientHost', 'client_host', readName),
  [ConsumerMemberField.namesAssignor]: property('namesAssignor', 'names_assignor', readBool),
  [ConsumerMemberField.isStopped]: property('isStopped', 'is_stopped', readBool),
  [ConsumerMemberField.topics]: (reader, { topicIds, revoked }) => {
    const topic = readFields(readMessage(reader, 'topic'), topicFields, { name: '', id: '', revoked: [] });
    topicIds.set(topic.name, topic.id);
    for (const partition of topic.revoked) revoked.add(formatTopicPartition(topic.name, partition));
  },
};

export function encodeConsumerState(state: ConsumerState, held: HeldPartitions): Uint8Array {
  const writer = writeText(new WireWriter(256), ConsumerMemberField.clientHost, state.clientHost);
  writer.varintField(ConsumerMemberField.namesAssignor, Number(state.namesAssignor));
  writer.varintField(ConsumerMemberField.isStopped, Number(state.isStopped));
  const revoked = Map.groupBy(
    [...state.revoked].flatMap((key) => held.get(key) ?? []),
    ({ topic }) => topic,
  );
  for (const [name, id] of state.topicIds) {
    const partitions = new WireWriter(16);
    for (const { partition } of revoked.get(name) ?? []) partitions.varint(partition);
    const topic = writeText(new WireWriter(128), ConsumerTopicField.name, name);
    writer.bytesField(
      ConsumerMemberField.topics,
      writeText(topic, ConsumerTopicField.id, id).bytesField(ConsumerTopicField.revoked, partitions.finish()).finish(),
    );
  }
  return writer.finish();
}

export function decodeConsumerState(reader: WireReader): ConsumerState {
  const state = { clientHost: '', namesAssignor: false, isStopped: false };
  return readFields(reader, stateFields, { ...state, topicIds: new Map(), revoked: new Set() });
}
