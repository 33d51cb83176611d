/** Requests with more entries than FleetMQ's own calls take, which is 1,000 or 10,000. */
import {
  ConsumerGroupDescribe,
  CreateTopics,
  DeleteGroups,
  DeleteRecords,
  DeleteTopics,
  DescribeConfigs,
  DescribeGroups,
  DescribeLogDirs,
  DescribeProducers,
  DescribeTransactions,
  FindCoordinator,
  LeaveGroup,
  ListOffsets,
  Metadata,
  OffsetCommit,
  OffsetDelete,
  OffsetFetch,
  Produce,
} from '@fleetmq/kafka/messages';
import { commit, fetchOffsets, offsetEntry } from '../groups.ts';
import { compareRecords, fetchEntry, fetchOnce, someBatch } from '../records.ts';
import { range } from '../session.ts';
import { createTopic, listOffsetsRequest, timeoutMs, topicResource } from '../topics.ts';
import { transactionalProducer } from '../transactional-producer.ts';

const counts = (s) => ({ 'over 1,000': s.int(1_001, 1_020), 'over 10,000': s.int(10_001, 10_020) });
/** So many partitions are slow to create, so all seeds share one topic per server. */
const wideTopics = new WeakMap();

export async function manyPartitions(s) {
  if (!wideTopics.has(s.server)) wideTopics.set(s.server, await createTopic(s, 1_020, {}, `wide-${s.nowMs}`));
  const wide = wideTopics.get(s.server);
  const { name, topicId } = wide;
  s.alias(topicId, 'ID of the wide topic');
  await s.each(counts(s), async (count) => {
    // The partitions that exist come last, where a server that stops early misses them.
    const topic = { ...wide, partitions: range(count).reverse() };
    const [groupId, records] = [s.name(), someBatch(s, {}, 1)];
    await s.each(
      {
        produce: () =>
          s.call(Produce, {
            acks: -1,
            timeoutMs,
            topicData: [{ name, topicId, partitionData: topic.partitions.map((index) => ({ index, records })) }],
          }),
        async read() {
          for (const maxBytes of [1_000, 2 ** 26])
            await fetchOnce(s, { maxBytes, topics: [fetchEntry(topic, topic.partitions)] });
          await s.call(DescribeProducers, { topics: [{ name, partitionIndexes: topic.partitions }] });
          await compareRecords(s, topic, s.int(0, 1_000));
          await s.call(ListOffsets, listOffsetsRequest(topic));
          await s.call(DescribeLogDirs, { topics: [{ topic: name, partitions: topic.partitions }] });
          await s.call(DeleteRecords, { ...listOffsetsRequest(topic), timeoutMs });
        },
        async offsets() {
          await commit(s, { groupId }, topic);
          await fetchOffsets(s, groupId, topic);
          await fetchOffsets(s, groupId);
          await s.call(OffsetDelete, { groupId, topics: [offsetEntry(s, topic)] });
        },
      },
      (run) => run(),
    );
  });
  await s.case('transactional offsets', async () => {
    const producer = await transactionalProducer(s, wide, s.pick(true, false));
    await producer.commitOffsets();
    await producer.end(true);
    await fetchOffsets(s, producer.groupId);
    await s.call(DeleteGroups, { groupsNames: [producer.groupId] });
  });
}

export async function manyNames(s) {
  const topic = await createTopic(s);
  const count = s.pick(...Object.values(counts(s)));
  // The last name is that of a topic and of a group.
  const names = [...range(count - 1).map((index) => `missing-${index}`), topic.name];
  const topics = names.map((name) => ({ name, partitions: [0] }));
  // FleetMQ makes one call for each of these, so a larger count would only take longer.
  const fewer = names.slice(-1_002);
  await commit(s, { groupId: topic.name }, topic);
  await s.case('Fetch', () => fetchOnce(s, { topics: topics.map((each) => fetchEntry(each, [0])) }, s.int(4, 12)));
  for (const [api, request, min, max] of [
    [Metadata, { topics, allowAutoTopicCreation: false }, 4],
    [ListOffsets, { replicaId: -1, topics: topics.flatMap((each) => listOffsetsRequest(each).topics) }],
    [
      DescribeConfigs,
      { resources: names.map((name) => ({ ...topicResource(name), configurationKeys: ['cleanup.policy'] })) },
    ],
    [
      CreateTopics,
      { validateOnly: true, topics: fewer.map((name) => ({ name, numPartitions: 1, replicationFactor: 1 })) },
      2,
      4,
    ],
    [DeleteTopics, { topicNames: fewer.slice(0, -1), timeoutMs }, 1, 5],
    [OffsetCommit, { groupId: topic.name, topics: topics.map((each) => offsetEntry(s, each)) }],
    [OffsetFetch, { groups: fewer.map((groupId) => ({ groupId, topics: null })) }, 8],
    [FindCoordinator, { coordinatorKeys: names }, 4],
    [DescribeTransactions, { transactionalIds: fewer }],
    [ConsumerGroupDescribe, { groupIds: fewer }],
    [DescribeGroups, { groups: fewer }],
    [LeaveGroup, { groupId: topic.name, members: fewer.map((memberId) => ({ memberId })) }, 3],
    [DeleteGroups, { groupsNames: fewer }],
  ]) {
    await s.case(api.name, () => s.call(api, request, s.version(api, min, max)));
  }
}

export function hugeTopic(s) {
  return s.each({ 'below 10,000': 9_990, 'over 10,000': 10_001 }, (numPartitions) =>
    s.call(CreateTopics, { validateOnly: true, topics: [{ name: s.name(), numPartitions, replicationFactor: 1 }] }, 4),
  );
}
