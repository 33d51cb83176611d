/** A read that finds the memory for responses full is dropped and repeated. Its caller notices only a delay. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { textOf } from '../large-records/testing/records.ts';
import { scrape } from '../metrics/testing/scrape.ts';
import { markOf, Stream, transports } from '../streams/testing/transports.ts';
import { recordsOf, stubsOf } from '../stubs/testing/stubs.ts';

const gateway = ['--limits.answer-bytes=1MiB', '--limits.fetch-bytes=512KiB', '--limits.answer-patience-ms=1h'];
const fleet = await startTestFleet({ controllers: 1, brokers: 1, flags: { gateway } });
after(() => fleet[Symbol.asyncDispose]());
const { admin } = fleet.client;
const texts = Array.from({ length: 12 }, (_, index) => textOf(String(index), 300_000));

async function fill(topic, values = texts) {
  const producer = fleet.client.producer({ compression: 'none' });
  for (const text of values) await producer.send(topic, text, { key: 'k' });
}

await admin.topics.create('unread', { partitions: 1 });
await fill('unread', [textOf('', 700_000)]);

async function gauge(name) {
  const { sum } = await scrape(fleet.processes.member('gateway').listeners.ops);
  return sum(`fleetmq_gateway_${name}`);
}

const isWaiting = async () => (await gauge('waiting_reads')) === 1;

const readSmallOnly = (body, take) => body.on('data', (chunk) => (chunk.length > 1_000 ? body.pause() : take(chunk)));

/** Starts the call while an unread response takes the memory, and frees that once the call waits. */
async function behindUnread(call) {
  const request = { topic: 'unread', keys: ['k'] };
  using unread = new Stream(transports[0], MessageService.method.history, {
    url: fleet.url,
    request,
    reader: () => undefined,
  });
  await unread.begun;
  const result = call();
  await waitFor('the call to wait', isWaiting);
  unread[Symbol.dispose]();
  return await result;
}

test("a group's first Pull joins once", async () => {
  using rpc = stubsOf(fleet.url);
  await admin.topics.create('pulled', { partitions: 1 });
  await fill('pulled', texts.slice(0, 1));
  const members = async () => (await rpc.DescribeGroup({ groupId: 'billing' })).members;
  const { messages } = await behindUnread(() => rpc.Pull({ topic: 'pulled', group: 'billing', asText: true }));
  assert.deepEqual([messages.map(({ text }) => text === texts[0]), (await members()).length], [[true], 1]);
});

test("a worker's first Work gets the job that it has leased, in its first attempt", async () => {
  using rpc = stubsOf(fleet.url);
  await admin.queues.create('jobs', { partitions: 1 });
  await fill('jobs', texts.slice(0, 1));
  const { jobs } = await behindUnread(() => rpc.Work({ queue: 'jobs', asText: true, wait: { seconds: 20 } }));
  assert.deepEqual(
    jobs.map(({ text, attempt }) => [text === texts[0], attempt]),
    [[true, 1]],
  );
});

for (const transport of [transports[0], transports.at(-1)]) {
  test(`a feed continues on its open stream with ${transport.name}`, async () => {
    const topic = `feeds-${transports.indexOf(transport)}`;
    await admin.topics.create(topic, { partitions: 1 });
    const producer = fleet.client.producer({ compression: 'none' });
    async function watch(key, style, reader) {
      const fields = { request: { feeds: [{ topic, keys: [key] }], asText: true }, query: { topic, keys: key } };
      await producer.send(topic, 'the topic has a leader', { key });
      const stream = new Stream(style, MessageService.method.watch, { url: fleet.url, ...fields, reader });
      await stream.begun;
      return stream;
    }
    using visitor = await watch('own', transport);
    await waitFor('the first update', () => visitor.responses > 1 || (transport.isEvents && visitor.responses > 0));
    await producer.send(topic, markOf('before'), { key: 'own' });
    await waitFor('the first message', () => visitor.marks.has('before'));

    using unread = new DisposableStack();
    for (const [index, key] of ['a', 'b'].entries()) {
      const stream = unread.use(await watch(key, transports[0], readSmallOnly));
      await waitFor('the first update', () => stream.responses > 1);
      await producer.send(topic, textOf(key, 700_000), { key });
      await waitFor('an unread message', async () => (await gauge('answer_bytes')) > (index + 1) * 700_000);
    }
    await producer.send(topic, textOf('', 700_000) + markOf('large'), { key: 'own' });
    await waitFor('the feed to wait', async () => visitor.isClosed || (await isWaiting()));
    await producer.send(topic, markOf('after'), { key: 'own' });
    unread.dispose();
    await waitFor('the last message', () => visitor.marks.has('after') || visitor.isClosed);
    assert.deepEqual([[...visitor.marks], visitor.isClosed], [['before', 'large', 'after'], false]);
    assert.ok(visitor.bodyBytes < 800_000, 'the large message has arrived twice');
  });
}

test('subscriptions that together exceed the memory get every record once, in order', async () => {
  await admin.topics.create('backlog', { partitions: 1 });
  await fill('backlog');
  async function subscribe(index) {
    using rpc = stubsOf(fleet.url);
    const groupId = `group-${index}`;
    const joined =
      index % 2 === 0 && (await rpc.JoinGroup({ groupId, topics: ['backlog'], sessionTimeout: { seconds: 300 } }));
    const partitions = [{ topicPartition: { topic: 'backlog' }, start: { offset: 0 } }];
    const call = rpc.Subscribe(
      joined
        ? { groupId, memberId: joined.memberId, memberEpoch: joined.memberEpoch, maxUncommitted: 100 }
        : { partitions },
    );
    const offsets = [];
    for await (const response of call) {
      offsets.push(...response.partitions.flatMap(recordsOf).map(({ offset }) => offset));
      if (offsets.length >= texts.length) return offsets;
    }
  }
  const all = await Promise.all(Array.from({ length: 20 }, (_, index) => subscribe(index)));
  assert.deepEqual(all, Array(20).fill([...texts.keys()]));
});
