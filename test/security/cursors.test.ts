/** Neither a cursor nor a new partition gives a caller the records of a partition that it may not read. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { fromConnectError } from '@fleetmq/rpc';
import { partitionOfKey } from '@fleetmq/shared';
import { grantOf, recordFor, startAccessCluster } from './testing/access-cluster.ts';
import {
  cursorsAtStart,
  eventFeed,
  followQuery,
  key,
  keyReads,
  otherReads,
  serverSentEvents,
  stubsOf,
  watch,
} from './testing/partition-reads.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
const { fleet } = cluster;
const { admin } = fleet.client;
const root = stubsOf(cluster, await cluster.login(fleet.security.user, fleet.security.password));

const write = (topic: string, partition: number) =>
  cluster.root.producer.produce({
    ...recordFor(topic),
    topicPartition: { topic, partition },
    records: [{ key: Buffer.from(key), value: Buffer.from('v') }],
  });
const deny = (user: string, grant: string) =>
  admin.acls.create({ principal: `User:${user}`, allow: false, ...grantOf(grant) });

/** Adds the partition with this number, and writes a record to it. */
async function addPartition(topic: string, partition: number): Promise<void> {
  await admin.topics.addPartitions(topic, partition + 1);
  await write(topic, partition);
}

let count = 0;
/** Creates a topic with one partition and one record, and a caller who may use partitions 0 and 1 unless `limit` is `nothing`. */
async function callLimitedBy(limit: string, { isEndUser = false } = {}) {
  const topic = `growing-${count++}`;
  await cluster.createTopics(topic);
  const atStart = await cursorsAtStart(root, topic);
  await write(topic, 0);
  const cursors = { ...atStart, older: (await root.messages.history({ topic })).newer };

  const on = (partitions = '') => ['READ', 'WRITE'].map((each) => `${each} topic ${topic} ${partitions}`.trim());
  if (limit === 'a deny rule') for (const grant of on('2')) await deny(topic, grant);
  let { token } = await cluster.user(
    topic,
    ...on(limit === 'an allow rule' ? '0 1' : ''),
    'READ group *',
    'CREATE token *',
  );
  if (limit === 'a scope') {
    ({ token } = await fleet.client.createToken({ scope: [...on('0 1'), 'READ group *'].map(grantOf) }));
  }
  if (isEndUser) {
    const grants = [{ operation: 'READ', topic, keyPrefix: key }];
    ({ token } = await stubsOf(cluster, token).messages.createToken({ subject: 'ann', grants }));
  }
  return { ...stubsOf(cluster, token), topic, cursors };
}

function codeOf(error): string {
  const { code } = error.name === 'ConnectError' ? fromConnectError(error) : error;
  if (typeof code !== 'string') throw error;
  return code === 'UNAUTHORIZED' ? 'denied' : code;
}

/** Starts a read. `take` returns its next partitions in ascending order, followed by its error if it fails first. */
function open(call, read) {
  const ending = new AbortController();
  const records = read({ ...call, signal: ending.signal });
  async function take(length = 1): Promise<string> {
    const seen = [];
    try {
      while (seen.length < length) {
        const { done, value } = await records.next();
        if (done) break;
        seen.push(value);
      }
    } catch (error) {
      seen.push(codeOf(error));
    }
    return seen.sort().join(' ');
  }
  return {
    take,
    async [Symbol.asyncDispose]() {
      ending.abort();
      await records.return().catch(() => undefined);
    },
  };
}

/** By what a call needs, what it returns once the topic has 2 partitions, and then 3. */
const unlimitedOutcomes = {
  'the whole topic': ['0 1', '0 1 2'],
  'every partition': ['0 1', '0 1 2'],
  'each partition alone': ['0 1', '0 1 2'],
  "the cursor's partitions": ['0', '0'],
};
const limitedOutcomes = {
  'the whole topic': ['denied', 'denied'],
  'every partition': ['0 1', 'denied'],
  'each partition alone': ['0 1', '0 1 denied'],
  "the cursor's partitions": ['0', '0'],
};

const callers = [
  { limit: 'nothing' },
  { limit: 'an allow rule' },
  { limit: 'a deny rule' },
  { limit: 'a scope' },
  { limit: 'nothing', isEndUser: true },
  { limit: 'an allow rule', isEndUser: true },
  { limit: 'a deny rule', isEndUser: true },
];

for (const { limit, isEndUser } of callers) {
  const who = `${isEndUser ? "an end user whose token's creator is" : 'a caller who is'} limited by ${limit}`;
  const isLimited = limit !== 'nothing';

  test(`${who} reads only its partitions of a topic that has grown`, async () => {
    const call = await callLimitedBy(limit, { isEndUser });
    const outcomes = isLimited ? limitedOutcomes : unlimitedOutcomes;
    const partitions = [0];
    const actual = {};
    const expected = {};
    for (const added of [1, 2]) {
      await addPartition(call.topic, added);
      partitions.push(added);
      for (const [name, needs, read] of isEndUser ? keyReads : [...keyReads, ...otherReads]) {
        const row = `${name}, with ${partitions.length} partitions`;
        expected[row] = outcomes[needs][added - 1];
        await using reading = open({ ...call, partitions }, read);
        // History ends by itself, so it can show that it has nothing more.
        const length = needs === "the cursor's partitions" ? Number.POSITIVE_INFINITY : expected[row].split(' ').length;
        actual[row] = await reading.take(length);
      }
    }
    assert.deepEqual(actual, expected);
  });

  test(`${who} gets only its own new partitions on an open Watch`, async () => {
    const call = await callLimitedBy(limit, { isEndUser });
    await using stream = open(call, watchFromCursor);
    await using events = open(call, eventsFromCursor);
    const next = async () => [await stream.take(), await events.take()];
    assert.deepEqual(await next(), ['0', '0']);
    await addPartition(call.topic, 1);
    assert.deepEqual(await next(), ['1', '1']);
    await addPartition(call.topic, 2);
    assert.deepEqual(await next(), isLimited ? ['denied', 'denied'] : ['2', '2']);
  });
}

function watchFromCursor(call) {
  return watch(call, { keys: [key], cursor: call.cursors.watch });
}

function eventsFromCursor(call) {
  return serverSentEvents(call, call.cursors.watch);
}

const streams = [
  ['Watch', watchFromCursor, 'an allow rule'],
  ["an end user's Watch", watchFromCursor, 'an allow rule', { isEndUser: true }],
  ['a stream of server-sent events', eventsFromCursor, 'a deny rule'],
  ['a query that follows', followQuery, 'nothing'],
  ['an event feed', (call) => eventFeed(call, call.cursors.events), 'nothing'],
];

for (const [name, read, limit, options] of streams) {
  test(`${name} ends when it loses a partition that was added after it began`, async () => {
    const call = await callLimitedBy(limit, options);
    await using stream = open(call, read);
    assert.equal(await stream.take(), '0');
    await addPartition(call.topic, 1);
    assert.equal(await stream.take(), '1');
    await deny(call.topic, `READ topic ${call.topic} 1`);
    await write(call.topic, 1);
    assert.equal(await stream.take(), 'denied');
  });
}

test('a cursor of another topic reads nothing, even if that topic had the same name', async () => {
  const other = await callLimitedBy('nothing');
  const call = await callLimitedBy('an allow rule');
  await admin.topics.delete(call.topic);
  await cluster.createTopics(call.topic);
  await write(call.topic, 0);
  const reads = keyReads.filter(([name]) => /from a cursor|Last-Event-ID/.test(name));
  assert.equal(reads.length, 4);
  for (const { cursors } of [other, call]) {
    for (const [name, , read] of reads) {
      await using reading = open({ ...call, cursors }, read);
      assert.equal(await reading.take(), 'TOPIC_NOT_FOUND', name);
    }
  }
  const elsewhere = { topic: other.topic, cursor: (await root.messages.pull({ topic: call.topic })).cursor };
  await assert.rejects(other.messages.pull(elsewhere), /the cursor belongs to topic/);
});

test('a cursor does not show whether a denied partition exists', async () => {
  const call = await callLimitedBy('an allow rule');
  await using reading = open(call, (each) => watch(each, { allKeys: true, cursor: `${call.cursors.watch}.0.0` }));
  assert.equal(await reading.take(), 'denied');
});

test('rooms and queues need the whole topic, whatever the cursor', async () => {
  const call = await callLimitedBy('an allow rule');
  const queue = 'jobs';
  await admin.topics.create(queue, { partitions: 1, config: { 'cleanup.policy': 'queue' } });
  await cluster.grant(call.topic, `READ topic ${queue} 0`);
  const feeds = [
    { room: { name: key } },
    { room: { name: key }, cursor: 'r1.0' },
    { topic: queue, job: { ref: '0:0' } },
    { topic: queue, job: { ref: '0:0', chunks: true }, cursor: `0-0-0-0-0-${call.cursors.watch}` },
  ];
  for (const feed of feeds) {
    await using reading = open(call, (each) => watch(each, feed));
    assert.equal(await reading.take(), 'denied', JSON.stringify(feed));
  }
  const { cursor } = await root.messages.work({ queue, wait: {} });
  await assert.rejects(call.messages.work({ queue, cursor }), /as a whole/);
  await assert.rejects(call.messages.work({ queue: call.topic, cursor }), /as a whole/);
});

test('Publish never chooses a new partition that is denied', async () => {
  const { messages, topic } = await callLimitedBy('a deny rule');
  await admin.topics.addPartitions(topic, 3);
  const used = new Set();
  for (let round = 0; round < 20; round++) {
    const { receipts } = await messages.publish({ topic, messages: [{ text: 'v' }] });
    used.add(receipts[0].partition);
  }
  assert.deepEqual(used.difference(new Set([0, 1])), new Set());
  const deniedKey = [...'abcdefghij'].find((each) => partitionOfKey(Buffer.from(each), 3) === 2);
  await assert.rejects(messages.publish({ topic, messages: [{ key: deniedKey, text: 'v' }] }), /partition 2/);
});

test("a waiting Pull gets nothing from the gateway's cache once it has lost the partition", async () => {
  const { messages, topic } = await callLimitedBy('nothing');
  const { cursor } = await messages.pull({ topic });
  const request = { topic, cursor, wait: { seconds: 30n } };
  // With this many, further calls wait without a fetch of their own, in which the leader would check them.
  const crowd = Array.from({ length: 16 }, () => root.messages.pull(request));
  await root.messages.history({ topic });
  const waiting = messages.pull(request).then((response) => `${response.messages.length} messages`, String);
  await messages.history({ topic });
  await deny(topic, `READ topic ${topic} 0`);
  await write(topic, 0);
  assert.match(await waiting, /partition 0: a deny rule applies/);
  for (const response of await Promise.all(crowd)) assert.equal(response.messages.length, 1);
});
