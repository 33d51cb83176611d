import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { codec } from '@fleetmq/client/node';
import { Start } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { offsetsOf } from '../backup/cluster.ts';
import { numbered, readerOf, settings, stubOf, textsOf } from './testing/calls.ts';

const fleet = await startFleet({ controllers: 1, brokers: 3, settings });
const stub = stubOf(fleet.url);
after(async () => {
  await stub[Symbol.asyncDispose]();
  await fleet[Symbol.asyncDispose]();
});
const { client } = fleet;
const { admin } = client;
const producer = client.producer({ compression: 'lz4' });
const range = (length) => textsOf({ messages: numbered(length) });
const sorted = (texts) => texts.toSorted((a, b) => a - b);
const fill = (topic, count, partitions = 1) =>
  producer.send(range(count).map((value, n) => ({ topic, value, partition: n % partitions })));
const membersOf = async (group) => (await admin.groups.describe(group)).members;

let topics = 0;
/** Returns a request for a new topic and a group of the same name. */
async function newTopic(count, partitions = 1) {
  const topic = `t${++topics}`;
  await admin.topics.create(topic, { assignments: Array.from({ length: partitions }, (_, n) => [1 + (n % 3)]) });
  await fill(topic, count, partitions);
  return { topic, group: topic };
}

test('every record arrives whole, whether or not it is text', async () => {
  const { topic } = await newTopic(0);
  const binary = Uint8Array.of(255);
  const headers = [
    { key: 'a', value: Uint8Array.of(49) },
    { key: 'b', value: binary },
    { key: 'a', value: Uint8Array.of(50) },
  ];
  await producer.send([
    { topic, key: 'é', value: 'ü', timestamp: 5000 },
    { topic, key: binary, value: binary, headers },
    { topic, key: '', value: null },
  ]);
  const rawHeaders = headers.slice(0, 2).map(({ key, value }) => ({ name: key, value }));
  assert.partialDeepStrictEqual((await stub.pull({ topic, asText: true })).messages, [
    { offset: 0n, key: 'é', text: 'ü', time: { seconds: 5n } },
    { offset: 1n, rawKey: binary, data: binary, headers: { a: '2' }, rawHeaders },
    { offset: 2n, rawKey: new Uint8Array(0), tombstone: true },
  ]);
  assert.equal(Buffer.from((await stub.pull({ topic })).messages[0].data).toString(), 'ü');
});

test('a cursor commits its own messages, and a repeated call repeats them', async () => {
  const request = await newTopic(6);
  const reader = readerOf(stub, { ...request, maxMessages: 2 });
  const committed = async () => Object.values(await offsetsOf(client, request.group));
  const { cursor } = await reader.pull();
  assert.deepEqual(await committed(), [0]);
  for (const _ of [1, 2]) assert.deepEqual(textsOf(await reader.pull({ cursor })), ['2', '3']);
  assert.deepEqual(await committed(), [2]);
  const leave = { cursor: reader.cursor, leave: true };
  for (const _ of [1, 2]) assert.deepEqual(textsOf(await reader.pull(leave)), []);
  assert.deepEqual([await committed(), await membersOf(request.group)], [[4], []]);
});

test('partitions take turns, and new ones are read in full', async () => {
  const { topic } = await newTopic(30, 3);
  const reader = readerOf(stub, { topic, maxMessages: 2 });
  assert.deepEqual(await reader.until(8), ['0', '3', '1', '4', '2', '5', '6', '9']);
  const latest = readerOf(stub, { topic, start: Start.LATEST });
  await latest.pull();
  await admin.topics.addPartitions(topic, 4);
  await client.append(topic, 3, [{ value: 'new' }], { expectedOffset: 0 });
  assert.deepEqual(await latest.until(1), ['new']);
});

test('a group that starts at the latest offset gets what is written while it is stopped', async () => {
  const request = { ...(await newTopic(8, 4)), start: Start.LATEST };
  const reader = readerOf(stub, request);
  await reader.pull();
  await reader.pull({ leave: true });
  await fill(request.topic, 4, 4);
  assert.deepEqual(sorted(await reader.until(4)), range(4));
});

test('a group whose offsets are gone continues at its cursor, or else says that it skips', async () => {
  const request = { ...(await newTopic(1)), start: Start.LATEST };
  const { cursor, warnings } = await stub.pull({ ...request, wait: {} });
  assert.match(warnings.join(), /offsets-retention-ms, so it skips/);
  await stub.pull({ ...request, cursor, leave: true });
  await admin.groups.delete(request.group);
  await fill(request.topic, 3);
  assert.deepEqual(textsOf(await stub.pull({ ...request, cursor, asText: true })), range(3));
});

test('members that wait in a crowd keep their sessions and get their messages', async () => {
  const { topic } = await newTopic(0, 2);
  const join = async (_, n) => {
    const request = { topic, group: `${topic}-${n}`, asText: true };
    return { ...request, cursor: (await stub.pull({ ...request, wait: { seconds: 1n } })).cursor };
  };
  const members = await Promise.all(Array.from({ length: 30 }, join));
  const pulls = members.map((request) => stub.pull({ ...request, wait: { seconds: 30n } }));
  await stub.pull({ topic, wait: { seconds: 1n } });
  await fill(topic, 1);
  for (const response of await Promise.all(pulls))
    assert.deepEqual([textsOf(response), response.rejoined], [['0'], false]);
});

test('a waiting call returns a committed transaction, and no aborted one', async () => {
  const request = await newTopic(0);
  const waiting = readerOf(stub, request).pull({ wait: { seconds: 30n } });
  await using writer = client.transactionalProducer({ transactionalId: 'x' });
  await assert.rejects(writer.transaction((tx) => tx.send(request.topic, 'aborted').then(() => assert.fail())));
  await writer.transaction((tx) => tx.send(request.topic, 'committed'));
  assert.deepEqual(textsOf(await waiting), ['committed']);
});

test('members that join and leave repeat nothing, also beside a Node member and with lost responses', async () => {
  const request = { ...(await newTopic(120, 6)), maxMessages: 3 };
  const [first, second] = [readerOf(stub, request), readerOf(stub, request)];
  await first.pull();
  assert.deepEqual(textsOf(await second.pull()), []);
  for (const reader of [first, second, first, second]) {
    await stub.pull({ ...request, wait: {}, cursor: reader.cursor });
    assert.equal((await reader.pull()).rejoined, false);
  }
  assert.ok(second.texts.length > 0);
  const ofNode = [];
  await using node = client.consumer({ topic: request.topic, group: request.group, value: codec.string });
  await node.start();
  void node.run({ eachRecord: ({ value }) => void ofNode.push(value) });
  await first.pull({ leave: true });
  const all = () => [...first.texts, ...second.texts, ...ofNode];
  await waitFor('all messages', async () => (await second.pull()) && new Set(all()).size === 120);
  assert.deepEqual([sorted(all()), ofNode.length > 0], [range(120), true]);
});

test('a bad request or cursor is refused, and commits nothing', async () => {
  const request = await newTopic(2);
  const { cursor } = await stub.pull(request);
  for (const [change, message] of [
    [{ cursor: cursor.slice(0, -2) }, /corrupt/],
    [{ cursor: '!' }, /corrupt/],
    [{ group: '' }, /belongs to group/],
    [{ topic: 't1' }, /belongs to topic/],
    [{ maxMessages: 10_001 }, /max_messages/],
    [{ processingTimeout: { nanos: 5 } }, /processing_timeout/],
    [{ wait: { seconds: -1n } }, /negative/],
    [{ start: 7 }, /start is 7/],
    [{ start: Start.LATEST, startTime: {} }, /only one/],
  ]) {
    await assert.rejects(stub.pull({ ...request, cursor, ...change }), { code: 'INVALID_REQUEST', message });
  }
  assert.deepEqual(Object.values(await offsetsOf(client, request.group)), [0]);
  await admin.topics.delete(request.topic);
  await admin.topics.create(request.topic);
  await assert.rejects(stub.pull({ ...request, cursor }), { code: 'TOPIC_NOT_FOUND', message: /without a cursor/ });
});

test('messages that were deleted before they were read are reported', async () => {
  const request = await newTopic(0);
  const reader = readerOf(stub, request);
  await reader.pull();
  await fill(request.topic, 4);
  await admin.deleteRecords([{ topic: request.topic, partition: 0, beforeOffset: 3 }]);
  assert.match((await reader.pull()).warnings[0], /offsets 0 to 2 were deleted/);
  assert.deepEqual(reader.texts, ['3']);
});

test('a member over its quota still commits', async () => {
  const request = { ...(await newTopic(0)), clientId: 'limited', maxMessages: 1 };
  await producer.send(Array(2).fill({ topic: request.topic, value: 'x'.repeat(500_000) }));
  const quota = { user: 'ANONYMOUS', clientId: 'limited', consumeBytesPerSecond: 1024 };
  await admin.quotas.set(quota);
  const reader = readerOf(stub, request);
  await reader.until(1);
  assert.deepEqual([(await reader.pull()).warnings, reader.texts.length], [['the user is over its consume quota'], 1]);
  assert.deepEqual(Object.values(await offsetsOf(client, request.group)), [1]);
  await admin.quotas.delete(quota);
  await reader.until(2);
});

test('a slow member is told that it rejoined, and one that is always slow gets an error', async () => {
  const [hasty, patient] = [await newTopic(1), await newTopic(1)];
  const slow = readerOf(stub, { ...hasty, processingTimeout: { seconds: 20n } });
  const allowed = readerOf(stub, { ...patient, processingTimeout: { seconds: 3600n } });
  await allowed.pull();
  const isRemoved = async () => {
    fleet.clock.advance(2000);
    return (await membersOf(hasty.group)).length === 0;
  };
  for (const rejoined of [false, true, true]) {
    assert.equal((await slow.pull()).rejoined, rejoined);
    await waitFor('the removal', isRemoved);
  }
  assert.deepEqual(slow.texts, ['0', '0', '0']);
  for (const leave of [false, true])
    await assert.rejects(slow.pull({ leave }), { code: 'PROCESSING_TIMEOUT', message: /processing_timeout/ });
  assert.deepEqual([(await allowed.pull()).rejoined, allowed.texts], [false, ['0']]);
});

test('extend keeps messages through a rebalance without committing them, and fails once they are lost', async () => {
  const request = { ...(await newTopic(4, 2)), processingTimeout: { seconds: 20n }, wait: {} };
  const { cursor } = await stub.pull(request);
  const second = readerOf(stub, request);
  for (let step = 0; step < 30; step++) {
    const extended = await stub.pull({ topic: request.topic, group: request.group, cursor, extend: true });
    assert.partialDeepStrictEqual(extended, { cursor, rejoined: false });
    assert.deepEqual([extended.messages, extended.warnings, textsOf(await second.pull())], [[], [], []]);
    fleet.clock.advance(2000);
  }
  assert.deepEqual(Object.values(await offsetsOf(client, request.group)), [0, 0]);
  const next = await stub.pull({ ...request, cursor });
  assert.deepEqual([next.rejoined, Object.values(await offsetsOf(client, request.group))], [false, [2, 2]]);
  await stub.pull({ ...request, cursor: next.cursor, leave: true });
  await assert.rejects(stub.pull({ ...request, cursor: next.cursor, extend: true }), { code: 'PROCESSING_TIMEOUT' });
  for (const change of [{}, { cursor, leave: true }])
    await assert.rejects(stub.pull({ ...request, ...change, extend: true }), { code: 'INVALID_REQUEST' });
});

test('members have hosts, and a removed one loses its messages at once', async () => {
  const request = { ...(await newTopic(2)), processingTimeout: { seconds: 3600n } };
  const [dead, replacement] = [readerOf(stub, request), readerOf(stub, request)];
  await dead.pull();
  const [{ memberId }] = await membersOf(request.group);
  await replacement.pull();
  await using node = client.consumer({ topic: request.topic, group: `${request.group}-node` });
  await node.start();
  const members = [...(await membersOf(request.group)), ...(await membersOf(`${request.group}-node`))];
  assert.deepEqual(
    members.map(({ clientHost }) => clientHost),
    Array(3).fill('127.0.0.1'),
  );
  await admin.groups.removeMember(request.group, memberId);
  await assert.rejects(admin.groups.removeMember(request.group, memberId), { code: 'UNKNOWN_MEMBER' });
  assert.deepEqual(await replacement.until(2), ['0', '1']);
  assert.equal((await dead.pull()).rejoined, true);
});

test('an idle member gives up partitions during its wait, and joins again after its removal', async () => {
  const request = await newTopic(0, 2);
  const [idle, second] = [readerOf(stub, request), readerOf(stub, request)];
  await idle.pull();
  const [{ memberId }] = await membersOf(request.group);
  await admin.groups.removeMember(request.group, memberId);
  assert.equal((await idle.pull({ wait: { nanos: 1e6 } })).rejoined, true);
  let isWaiting = true;
  const waiting = idle.pull({ wait: { seconds: 30n } }).finally(() => (isWaiting = false));
  await waitFor('the handover', async () => {
    await second.pull();
    return (await membersOf(request.group)).every(({ assignment }) => assignment.length === 1);
  });
  assert.ok(isWaiting);
  await fill(request.topic, 2, 2);
  await waiting;
  assert.deepEqual(sorted([...idle.texts, ...(await second.until(1))]), ['0', '1']);
});

test('a member leaves when its topic is deleted or recreated', async () => {
  for (const [isRecreated, leave] of [
    [false, true],
    [true, true],
    [true, false],
  ]) {
    const request = await newTopic(1);
    const { cursor } = await stub.pull(request);
    await admin.topics.delete(request.topic);
    if (isRecreated) await admin.topics.create(request.topic);
    if (!leave) await assert.rejects(stub.pull({ ...request, cursor }), { code: 'TOPIC_NOT_FOUND' });
    else
      for (const _ of [1, 2]) assert.match((await stub.pull({ ...request, cursor, leave })).warnings[0], /was deleted/);
    assert.equal((await admin.groups.list()).find(({ groupId }) => groupId === request.group)?.memberCount ?? 0, 0);
  }
});

test('an offline partition is a warning beside others, and an error alone', async () => {
  const request = await newTopic(2, 2);
  const { topic } = await newTopic(100);
  const small = readerOf(stub, { topic, maxMessages: 10 });
  await small.pull();
  await fleet.broker(1).stop();
  await fleet.waitForActiveBrokers(2);
  const reader = readerOf(stub, request);
  assert.deepEqual(await reader.until(1), ['1']);
  assert.match((await reader.pull()).warnings[0], /^partition 0 cannot be read/);
  await assert.rejects(small.pull(), { code: 'NOT_AVAILABLE' });
  await fleet.broker(1).start();
  assert.deepEqual(await reader.until(2), ['1', '0']);
});
