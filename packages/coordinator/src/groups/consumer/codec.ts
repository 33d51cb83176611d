/**
 * The stored form of a member's `ConsumerState`, from metadata.version 13.
 *
 *     1 client host   2 names an assignor   3 is stopped   4 topic (1 name, 2 id, 3 revoked partitions: varints), repeated
 */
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
  1: property('name', 'name', readName),
  2: property('id', 'id', readName),
  3: (reader, { revoked }) => {
    const partitions = readMessage(reader, 'revoked');
    while (!partitions.done) revoked.push(partitions.varint());
  },
};

const stateFields: FieldTable<ConsumerState & { topicIds: Map<string, string>; revoked: Set<string> }> = {
  1: property('clientHost', 'client_host', readName),
  2: property('namesAssignor', 'names_assignor', readBool),
  3: property('isStopped', 'is_stopped', readBool),
  4: (reader, { topicIds, revoked }) => {
    const topic = readFields(readMessage(reader, 'topic'), topicFields, { name: '', id: '', revoked: [] });
    topicIds.set(topic.name, topic.id);
    for (const partition of topic.revoked) revoked.add(formatTopicPartition(topic.name, partition));
  },
};

export function encodeConsumerState(state: ConsumerState, held: HeldPartitions): Uint8Array {
  const writer = writeText(new WireWriter(256), 1, state.clientHost);
  writer.varintField(2, Number(state.namesAssignor)).varintField(3, Number(state.isStopped));
  const revoked = Map.groupBy(
    [...state.revoked].flatMap((key) => held.get(key) ?? []),
    ({ topic }) => topic,
  );
  for (const [name, id] of state.topicIds) {
    const partitions = new WireWriter(16);
    for (const { partition } of revoked.get(name) ?? []) partitions.varint(partition);
    const topic = writeText(new WireWriter(128), 1, name);
    writer.bytesField(4, writeText(topic, 2, id).bytesField(3, partitions.finish()).finish());
  }
  return writer.finish();
}

export function decodeConsumerState(reader: WireReader): ConsumerState {
  const state = { clientHost: '', namesAssignor: false, isStopped: false };
  return readFields(reader, stateFields, { ...state, topicIds: new Map(), revoked: new Set() });
}
