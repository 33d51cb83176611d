/** Creating, growing, describing and deleting topics. */
import { noUuid } from '@fleetmq/kafka';
import { CreatePartitions, CreateTopics, DeleteTopics, Metadata } from '@fleetmq/kafka/messages';
import { createTopic, missingTopic, settle, timeoutMs } from '../topics.ts';

async function describe(s, name) {
  await settle(s);
  const { topics } = await s.call(
    Metadata,
    { topics: [{ name }], allowAutoTopicCreation: false },
    s.version(Metadata, 4),
  );
  if (topics[0].topicId !== noUuid) s.alias(topics[0].topicId, `ID of ${name}`);
}

export async function creation(s) {
  const existing = await createTopic(s, 1, {}, `${s.name()}.a`);
  const assigned = (...assignments) => ({ numPartitions: -1, replicationFactor: -1, assignments });
  const brokerIds = [s.server.nodeId];
  await s.each(
    {
      plain: [{ numPartitions: s.int(1, 4) }],
      defaults: [{ numPartitions: -1, replicationFactor: -1 }],
      'no topics': [],
      repeated: [{}, {}],
      existing: [{ name: existing.name }, {}],
      'colliding name': [{ name: existing.name.replace('.', '_') }],
      'longest name': [{ name: s.name().padEnd(249, 'x') }],
      'leading underscores': [{ name: `__${s.name()}` }],
      'invalid names': ['', '.', '..', 'a b', 'é', 'x'.repeat(250)].map((name) => ({ name })),
      'invalid partitions': [{ numPartitions: s.pick(0, -2) }],
      'too many partitions': [{ numPartitions: s.pick(100_001, 2 ** 31 - 1) }],
      'invalid replication': [{ replicationFactor: s.pick(0, -2, 2, 32_767) }],
      assignment: [assigned({ partitionIndex: 0, brokerIds }, { partitionIndex: 1, brokerIds })],
      'assignment with a gap': [assigned({ partitionIndex: 1, brokerIds })],
      'assignment to a missing broker': [assigned({ partitionIndex: 0, brokerIds: [99] })],
      'assignment and counts': [{ assignments: [{ partitionIndex: 0, brokerIds }] }],
    },
    async (entries) => {
      const name = s.name();
      const topics = entries.map((entry) => ({ name, numPartitions: 1, replicationFactor: 1, ...entry }));
      for (const validateOnly of [true, false]) {
        await s.call(CreateTopics, { topics, validateOnly }, s.version(CreateTopics), (response) =>
          response.topics.map(({ configs, topicId, ...topic }) => topic),
        );
      }
      await describe(s, topics[0]?.name ?? name);
    },
  );
}

export async function growth(s) {
  await s.each(
    {
      more: [{ count: s.int(3, 5) }],
      'not more': [{ count: s.pick(2, 1, 0, -1) }],
      repeated: [{}, {}],
      missing: [{ name: s.pick('missing', 'a b', '') }, {}],
      assignment: [{ assignments: [{ brokerIds: [s.server.nodeId] }] }],
      'assignment to a missing broker': [{ assignments: [{ brokerIds: [99] }] }],
      'empty assignment': [{ assignments: [] }],
    },
    async (entries) => {
      const { name } = await createTopic(s, 2);
      const topics = entries.map((entry) => ({ name, count: 3, assignments: null, ...entry }));
      await s.call(CreatePartitions, { topics, timeoutMs, validateOnly: s.pick(false, false, true) });
      await describe(s, name);
    },
  );
}

export async function deletion(s) {
  await s.each(
    {
      'by name': ({ name }) => [{ name }, { name: 'missing' }],
      'by ID': ({ topicId }) => [{ topicId }, { topicId: missingTopic.topicId }],
      'name and ID': ({ name, topicId }) => [{ name, topicId }],
      'neither name nor ID': () => [{}],
      repeated: ({ name }) => [{ name }, { name }],
      'invalid name': () => [{ name: s.pick('a b', 'x'.repeat(250)) }],
    },
    async (entriesOf) => {
      const topic = await createTopic(s);
      const topics = entriesOf(topic);
      const version = s.version(DeleteTopics, topics[0].name && !topics[0].topicId ? 1 : 6);
      await s.call(DeleteTopics, { topics, topicNames: topics.map(({ name }) => name), timeoutMs }, version);
      await describe(s, topic.name);
    },
  );
}

export async function metadata(s) {
  const { name, topicId } = await createTopic(s, s.int(1, 3));
  await s.each(
    {
      repeated: [[{ name }, { name }], 0],
      missing: [[{ name: 'missing' }, { name }], 4],
      'invalid names': [[{ name: '' }, { name: 'a b' }, { name: 'x'.repeat(250) }], 0],
      'by ID': [[topicId, topicId, missingTopic.topicId].map((topicId) => ({ topicId, name: null })), 12],
      'ID with another name': [[{ topicId, name: 'missing' }], 12],
    },
    ([topics, since]) => s.call(Metadata, { topics, allowAutoTopicCreation: false }, s.version(Metadata, since)),
  );
  await s.each({ all: null, none: [] }, (topics) =>
    s.call(Metadata, { topics }, s.version(Metadata), (response) =>
      response.topics.filter((topic) => topic.name === name),
    ),
  );
  await s.case('operations', () =>
    s.call(
      Metadata,
      { topics: [{ name }], includeTopicAuthorizedOperations: true, includeClusterAuthorizedOperations: true },
      s.version(Metadata, 8),
    ),
  );
  await s.case('offsets topic', () => s.call(Metadata, { topics: [{ name: '__consumer_offsets' }] }, s.int(0, 9)));
  await s.case('automatic creation', async () => {
    const topics = [{ name: s.name() }];
    await s.call(Metadata, { topics });
    await s.until('the topic', async () => (await s.send(Metadata, { topics })).topics[0].errorCode === 0);
    await describe(s, topics[0].name);
  });
}
