/** Scenarios for @platformatic/kafka. Usage, where it is installed: node platformatic.mjs HOST:PORT SCENARIO */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { setTimeout as delay } from 'node:timers/promises';

const load = createRequire(`${process.cwd()}/`);
const { Admin, Consumer, Producer, stringDeserializers, stringSerializers } = load('@platformatic/kafka');

const [address, scenario] = process.argv.slice(2);
const common = { clientId: scenario, bootstrapBrokers: [address] };
const admin = new Admin(common);
const producerWith = (options) => new Producer({ ...common, serializers: stringSerializers, ...options });
const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);
const messagesOf = (topic, numbers) => numbers.map((each) => ({ topic, key: `${each}`, value: `${each}` }));
const createTopics = (...topics) => admin.createTopics({ topics, partitions: 4, replicas: 1 });

/** The suite's timeout limits the wait. */
async function waitFor(condition) {
  while (!condition()) await delay(20);
}

async function join(topic, options = {}) {
  const timing = { heartbeatInterval: 200, maxWaitTime: 100 };
  const consumer = new Consumer({ ...common, ...timing, groupId: topic, deserializers: stringDeserializers });
  const stream = await consumer.consume({ topics: [topic], mode: 'committed', fallbackMode: 'earliest', ...options });
  const messages = [];
  stream.on('data', (message) => messages.push(message));
  return { consumer, messages };
}

async function expectNumbers(members, numbers) {
  const read = () => members.flatMap(({ messages }) => messages.map(({ value }) => Number(value)));
  await waitFor(() => read().length >= numbers.length);
  assert.deepEqual(
    read().sort((left, right) => left - right),
    numbers,
  );
}

const scenarios = {
  async produce() {
    await createTopics('produce');
    const producer = producerWith({ idempotent: true });
    for (const [index, compression] of ['none', 'gzip', 'snappy', 'lz4', 'zstd'].entries()) {
      await producer.send({ messages: messagesOf('produce', range(index * 500, (index + 1) * 500)), compression });
    }
    await expectNumbers([await join('produce')], range(0, 2_500));
  },

  async group() {
    await createTopics('group');
    const members = [await join('group'), await join('group')];
    await waitFor(() => members.every(({ consumer }) => consumer.assignments?.[0]?.partitions.length === 2));
    await producerWith().send({ messages: messagesOf('group', range(0, 200)) });
    await expectNumbers(members, range(0, 200));
    assert.ok(members.every(({ messages }) => messages.length > 0));
    await members[0].consumer.close(true);
    await waitFor(() => members[1].consumer.assignments?.[0]?.partitions.length === 4);
  },

  /** Copies each record in an aborted transaction, and then in a committed one. */
  async transactions() {
    await createTopics('source', 'target');
    await producerWith().send({ messages: messagesOf('source', range(0, 8)) });
    const source = await join('source', { autocommit: false });
    await expectNumbers([source], range(0, 8));
    const producer = producerWith({ idempotent: true, transactionalId: 'copier' });
    for (const message of source.messages) {
      for (const end of ['abort', 'commit']) {
        const transaction = await producer.beginTransaction();
        await transaction.send({ messages: messagesOf('target', [message.value]) });
        await transaction.addConsumer(source.consumer);
        await transaction.addOffset(message);
        await transaction[end]();
      }
    }
    await expectNumbers([await join('target')], range(0, 8));
    await source.consumer.close(true);
    const successor = await join('source');
    await producerWith().send({ messages: messagesOf('source', range(8, 40)) });
    await expectNumbers([successor], range(8, 40));
  },
};

await scenarios[scenario]();
process.exit(0);
