/** Creates and deletes the topics of a session, and waits until the server has applied such changes. */
import assert from 'node:assert/strict';
import {
  CreateTopics,
  DeleteTopics,
  DescribeConfigs,
  IncrementalAlterConfigs,
  ListOffsets,
  Metadata,
} from '@fleetmq/kafka/messages';
import { errorsIn } from './normalize.ts';
import { range, type Session } from './session.ts';

export const timeoutMs = 30_000;
export const barrierTopic = 'barrier';
export const missingTopic = { name: 'missing', topicId: '7'.repeat(32) };
let barriers = 0;

export const configsOf = (settings: object) => Object.entries(settings).map(([name, value]) => ({ name, value }));
export const topicResource = (resourceName: string) => ({ resourceType: 2, resourceName });

/**
 * Kafka's broker applies metadata in order, but after the controller has responded, and it shows a batch of changes
 * before it has applied them. So all earlier changes are in effect once two later ones have appeared in turn.
 */
export async function settle(s: Session) {
  for (const value of [String(++barriers), String(++barriers)]) {
    const configs = configsOf({ 'delete.retention.ms': value });
    const resources = [{ ...topicResource(barrierTopic), configs, configurationKeys: ['delete.retention.ms'] }];
    await s.send(IncrementalAlterConfigs, { resources });
    await s.until('a metadata change', async () => {
      return (await s.send(DescribeConfigs, { resources })).results[0].configs[0]?.value === value;
    });
  }
}

export async function createTopic(s: Session, numPartitions = 1, settings = {}, name = s.name()) {
  const topics = [{ name, numPartitions, replicationFactor: 1, configs: configsOf(settings) }];
  const [{ errorCode, errorMessage, topicId }] = (await s.send(CreateTopics, { topics })).topics;
  assert.equal(errorCode, 0, errorMessage);
  s.alias(topicId, `ID of ${name}`);
  const topic = { name, topicId, partitions: range(numPartitions) };
  await endOffsets(s, topic);
  return topic;
}

export async function deleteTopics(s: Session, topicNames: string[]) {
  await s.send(DeleteTopics, { topicNames, timeoutMs }, 5);
  await settle(s);
}

export async function deleteOwnTopics(s: Session) {
  const names = (await s.send(Metadata, { topics: null })).topics.map(({ name }) => name);
  await deleteTopics(
    s,
    names.filter((name) => name.includes(s.prefix)),
  );
}

export function listOffsetsRequest({ name, partitions }, timestamp = -1n, isolationLevel = 0) {
  const topics = [{ name, partitions: partitions.map((partitionIndex) => ({ partitionIndex, timestamp })) }];
  return { replicaId: -1, isolationLevel, topics, timeoutMs };
}

/** Waits until every partition has a leader, and returns the end offsets by partition. */
export function endOffsets(s: Session, topic, isolationLevel = 0): Promise<Record<number, number>> {
  return s.until(`the leaders of ${topic.name}`, async () => {
    const response = await s.send(ListOffsets, listOffsetsRequest(topic, -1n, isolationLevel));
    if (errorsIn(response).length > 0) return false;
    return Object.fromEntries(response.topics[0].partitions.map((each) => [each.partitionIndex, Number(each.offset)]));
  });
}
