/** The server checks what a caller with generated stubs really does, and does not just trust its epochs and its open stream. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { type ClientReadableStream, status } from '@grpc/grpc-js';
import { recordsOf, recordsWith, stubsOf, withInlineErrors } from './testing/stubs.ts';

let fleet: Fleet;
let rpc: ReturnType<typeof stubsOf>;

before(async () => {
  const broker = { 'groups.partitions': 1, 'groups.heartbeat-ms': 100, 'transactions.partitions': 1 };
  fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker } });
  rpc = withInlineErrors(stubsOf(fleet.url));
});

after(async () => {
  rpc[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});

function write(topic, count) {
  return rpc.Produce({ topicPartition: { topic }, records: recordsWith(Array(count).fill('x')), acks: 'ACK_ALL' });
}

/** Creates a topic and a group of the same name. The member queues the end of each result, and keeps its newest epoch. */
async function join(topic, count, joinFields = {}) {
  await rpc.CreateTopic({ name: topic });
  await write(topic, count);
  const { memberId, memberEpoch } = await rpc.JoinGroup({ groupId: topic, topics: [topic], ...joinFields });
  const ids = { groupId: topic, memberId, memberEpoch };
  const producer = { transactionalId: topic };
  const follow = ({ producerId, producerEpoch }) => Object.assign(producer, { producerId, producerEpoch });
  follow(await rpc.InitTransaction(producer));
  const ends = [];
  let stream: ClientReadableStream<unknown> | undefined;
  const cancel = () => stream?.removeAllListeners('data').cancel();
  return {
    ids,
    ends,
    /** Resolves once the stream has delivered the records up to `end`. */
    async subscribe(end, fields = {}, options = {}) {
      cancel();
      stream = rpc.Subscribe({ ...ids, stayMember: true, ...fields }, options);
      const known = ends.length;
      let isAssigned = false;
      stream.on('error', () => {});
      stream.on('data', ({ assignment, memberEpoch: epoch, partitions }) => {
        if (assignment) ids.memberEpoch = epoch;
        if (assignment) isAssigned = true;
        for (const result of partitions) if (recordsOf(result).length > 0) ends.push(result.nextOffset);
      });
      const ended = new Promise((resolve) => stream.once('status', resolve));
      await waitFor('the records', () => isAssigned && (end === undefined || ends.slice(known).includes(end)));
      return { ended };
    },
    /** Commits these offsets in one transaction, and returns the code of the last. */
    async transact(...offsets) {
      let code = 'OK';
      for (const offset of offsets) {
        const request = { ...ids, ...producer, offsets: [{ topicPartition: { topic }, offset }] };
        code = (await rpc.CommitOffsets(request)).offsets[0].errorCode;
      }
      follow(await (code === 'OK' ? rpc.CommitTransaction(producer) : rpc.AbortTransaction(producer)));
      return code;
    },
    async isMember() {
      return (await rpc.DescribeGroup(ids)).members.some((each) => each.memberId === memberId);
    },
    cancel,
    [Symbol.dispose]: cancel,
  };
}

for (const [queued, later] of [
  [1, 0],
  [1, 5],
  [20, 0],
  [20, 5],
]) {
  test(`the second copy of ${queued} queued records is refused, with ${later} new ones after it`, async () => {
    const topic = `queued-${queued}-${later}`;
    using member = await join(topic, queued);
    await member.subscribe(queued);
    member.cancel();
    if (later > 0) await write(topic, later);
    await member.subscribe(queued + later);
    assert.equal(await member.transact(member.ends[0]), 'OK');
    assert.deepEqual([member.ends[0], member.ends[1]], [queued, 1]);
    assert.equal(await member.transact(member.ends[1]), 'STALE_EPOCH');
  });
}

test('a second copy is refused within one transaction, and after a further stream has started past it', async () => {
  using both = await join('both-copies', 10);
  await both.subscribe(10);
  await both.subscribe(10);
  assert.equal(await both.transact(10, 1), 'STALE_EPOCH');

  using slow = await join('third-stream', 1);
  await slow.subscribe(1);
  await slow.subscribe(1);
  assert.equal(await slow.transact(1), 'OK');
  await slow.subscribe(undefined);
  assert.equal(await slow.transact(1), 'STALE_EPOCH');
});

test('a second copy is refused in a group that had no offset, because its streams commit no start', async () => {
  using member = await join('no-start', 5);
  await member.subscribe(5, { commitStart: false });
  const firstCopy = member.ends.splice(0);
  await member.subscribe(5, { commitStart: false });
  assert.equal(await member.transact(...firstCopy), 'OK');
  assert.equal(await member.transact(member.ends[0]), 'STALE_EPOCH');
});

test('a member that repeats nothing may restate an offset, retry a commit, and commit late outside a transaction', async () => {
  using member = await join('restated', 10);
  await member.subscribe(10);
  await member.subscribe(10);
  assert.equal(await member.transact(1, 1), 'OK');
  assert.equal(await member.transact(10), 'OK');
  assert.equal(await member.transact(10), 'OK');
  await member.subscribe(undefined);
  assert.equal(await member.transact(10), 'OK');
  await write('restated', 1);
  assert.deepEqual([await member.transact(11), await member.transact(11)], ['OK', 'OK']);
  const late = await rpc.CommitOffsets({
    ...member.ids,
    offsets: [{ topicPartition: { topic: 'restated' }, offset: 3 }],
  });
  assert.deepEqual([late.offsets[0].errorCode, late.offsets[0].offset], ['OK', 11]);
});

test('a member that sends its own heartbeats may process records again', async () => {
  using member = await join('seeking', 10);
  await rpc.GroupHeartbeat({ ...member.ids, owned: [{ topic: 'seeking' }] });
  assert.deepEqual([await member.transact(10), await member.transact(1)], ['OK', 'OK']);
});

async function stallOf({ groupId }) {
  const conditions = await fleet.client.admin.conditions();
  return conditions.find(({ code, subject }) => code === 'MEMBER_STALLED' && subject === `group ${groupId}`);
}

const ownSession = { sessionTimeout: { seconds: 5 }, clientId: 'billing' };

test('a member that has stopped is named, and is removed only if it has asked for that', async () => {
  const cases = [
    ['no-limit', {}, ownSession, 'keeps'],
    ['below-limit', { maxUncommitted: 10 }, ownSession, 'keeps'],
    ['no-session-timeout', { maxUncommitted: 5 }, { rebalanceTimeout: { seconds: 5 } }, 'keeps'],
    ['at-limit', { maxUncommitted: 5 }, ownSession, 'was removed'],
    ['own-timeout', { processingTimeout: { seconds: 5 } }, {}, 'was removed'],
  ];
  const check = async ([topic, fields, joinFields, outcome]) => {
    using member = await join(topic, 5, joinFields);
    const { ended } = await member.subscribe(5, fields);
    const isNamed = async () => (await stallOf(member.ids))?.message.includes(`${topic} ${outcome}`);
    await waitFor(`the condition of ${topic}`, isNamed);
    assert.ok((await stallOf(member.ids)).message.startsWith(`member ${member.ids.memberId}`));
    if (outcome === 'keeps') return assert.equal(await member.transact(5), 'OK');
    assert.match((await ended).details, /committed none of its records for 5 s: join again/);
    await waitFor('the member to leave', async () => !(await member.isMember()));
  };
  await Promise.all(cases.map(check));
});

test('a member whose handler hangs is removed although its reader keeps subscribing', async () => {
  using member = await join('resubscribing', 5);
  const fields = { processingTimeout: { seconds: 3 }, maxAge: { seconds: 1 } };
  let streams = 0;
  let code = status.OK;
  for (; code === status.OK && streams < 60; streams++)
    ({ code } = await (await member.subscribe(undefined, fields)).ended);
  assert.match((await stallOf(member.ids)).message, /was removed/);
});

test("a member's stream ends with OK before its deadline, and the member stays", async () => {
  using member = await join('deadline', 5, { sessionTimeout: { seconds: 600 } });
  const fields = { stayMember: false, heartbeatInterval: { nanos: 100_000_000 } };
  const { ended } = await member.subscribe(5, fields, { deadline: Date.now() + 120_000 });
  fleet.clock.advance(119_000);
  assert.equal((await ended).code, status.OK);
  assert.equal(await member.transact(5), 'OK');
});

test('responses without a correlation_id come in the order of the requests, from a gateway and from a broker', async () => {
  await rpc.CreateTopic({ name: 'paired', partitionCount: 3, config: { 'max.message.bytes': '2048' } });
  using broker = stubsOf(`http://${fleet.brokers[0]}`);
  for (const partition of [0, 1, 2])
    await rpc.Produce({ topicPartition: { topic: 'paired', partition }, records: recordsWith(['x']), acks: 'ACK_ALL' });
  const requests = Array.from({ length: 60 }, (_, n) => {
    const isRefused = n % 3 === 2;
    const topicPartition = { topic: 'paired', partition: n % 3 };
    return { topicPartition, records: recordsWith([isRefused ? 'x'.repeat(4_000) : 'x']), acks: 'ACK_ALL' };
  });
  for (const server of [rpc, broker]) {
    const stream = server.ProduceStream();
    for (const request of requests) stream.write({ ...request, inlineErrors: true });
    stream.end();
    const codes = (await stream.toArray()).map(({ errorCode }) => errorCode);
    assert.deepEqual(codes, Array(20).fill(['OK', 'OK', 'RECORD_TOO_LARGE']).flat());
  }
});
