/** What a group's Subscribe guarantees to a member that has only generated stubs. */
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { recordsOf, recordsWith, stubsOf, withInlineErrors } from './testing/stubs.ts';

let fleet: Fleet;
let rpc: ReturnType<typeof stubsOf>;
/** The groups that have lost a member before its session timeout. */
const removedEarly: string[] = [];

before(async () => {
  const broker = { 'groups.partitions': 1, 'groups.heartbeat-ms': 100, 'transactions.partitions': 1 };
  const warn = ({ groupId, reason }) => /since it joined/.test(reason) && removedEarly.push(groupId);
  const logger = { ...silentLogger, warn, child: () => logger };
  fleet = await startFleet({ controllers: 1, brokers: 1, settings: { broker }, logger });
  rpc = withInlineErrors(stubsOf(fleet.url));
});

after(async () => {
  rpc[Symbol.dispose]();
  await fleet[Symbol.asyncDispose]();
});

/** Creates a topic whose partitions each have this many batches of this size. The group has the topic's name. */
async function fill(topic, { partitionCount = 1, batches = 1, size }) {
  await rpc.CreateTopic({ name: topic, partitionCount });
  const records = recordsWith(Array(size).fill('x'));
  for (let count = 0; count < partitionCount * batches; count++)
    await rpc.Produce({ topicPartition: { topic, partition: count % partitionCount }, records, acks: 'ACK_ALL' });
}

/** A member that receives everything at once, as a client with large buffers does, and commits when the test says so. */
async function join(topic, fields = {}, joinFields = {}) {
  const { memberId, memberEpoch } = await rpc.JoinGroup({ groupId: topic, topics: [topic], ...joinFields });
  const ids = { groupId: topic, memberId, memberEpoch };
  const stream = rpc.Subscribe({ ...ids, ...fields });
  const member = {
    /** The offsets, by partition. */
    received: new Map(),
    assigned: undefined,
    /** The number of records in each result. */
    sizes: [],
    get count() {
      return [...this.received.values()].reduce((sum, { length }) => sum + length, 0);
    },
    async commit(
      offsets = [...this.received].map(([partition, own]) => [partition, own.at(-1) + 1]),
      transaction = {},
    ) {
      const commits = offsets.map(([partition, offset]) => ({ topicPartition: { topic, partition }, offset }));
      const response = await rpc.CommitOffsets({ ...ids, ...transaction, offsets: commits });
      return response.offsets.map(({ errorCode }) => errorCode);
    },
    async [Symbol.asyncDispose]() {
      stream.cancel();
      const isGone = async () => (await rpc.DescribeGroup(ids)).members.every((each) => each.memberId !== memberId);
      await waitFor('the member to leave', isGone);
    },
  };
  stream.on('error', ({ code }) => assert.equal(code, 1, 'only its cancellation ends the stream'));
  stream.on('data', ({ assignment, memberEpoch: epoch, partitions }) => {
    if (assignment) member.assigned = assignment.partitions.map(({ partition }) => partition);
    if (assignment) ids.memberEpoch = epoch;
    for (const result of partitions) {
      const { partition } = result.topicPartition;
      const offsets = recordsOf(result).map(({ offset }) => offset);
      member.sizes.push(offsets.length);
      if (offsets.length > 0) member.received.set(partition, (member.received.get(partition) ?? []).concat(offsets));
    }
  });
  return member;
}

const range = (from, to) => Array.from({ length: to - from }, (_, index) => from + index);

test('a stream starts at a commit in the middle of a batch, also if that is compressed or was made in a transaction', async () => {
  await fleet.client.admin.topics.create('middle');
  await using producer = fleet.client.producer({ compression: 'zstd' });
  await producer.send(range(0, 100).map(() => ({ topic: 'middle', value: 'x'.repeat(2_000) })));
  const { producerId, producerEpoch } = await rpc.InitTransaction({ transactionalId: 'middle' });
  const transaction = { transactionalId: 'middle', producerId, producerEpoch };
  for (const [from, to, isTransactional] of [
    [0, 60],
    [60, 70, true],
    [70, 99],
    [99, 100],
  ]) {
    await using member = await join('middle', { acceptedCodecs: from === 0 ? [] : ['COMPRESSION_ZSTD'] });
    await waitFor('the records', () => member.count >= 100 - from);
    assert.deepEqual(member.received.get(0), range(from, 100));
    assert.deepEqual(await member.commit([[0, to]], isTransactional && transaction), ['OK']);
    if (isTransactional) await rpc.CommitTransaction(transaction);
  }
});

test('a backlog begins with small responses, even within one batch, and follows the commits to its end', async () => {
  await fill('paced', { size: 50_000 });
  await using member = await join('paced');
  await waitFor('the backlog', async () => (await member.commit()) && member.count === 50_000);
  assert.deepEqual(member.received.get(0), range(0, 50_000));
  assert.deepEqual(member.sizes.slice(0, 3), [2, 2, 2]);
});

test('a member that never commits gets the whole backlog', async () => {
  await fill('silent', { batches: 5, size: 1_000 });
  for (const commitStart of [true, false]) {
    await using member = await join('silent', { commitStart });
    await waitFor('the backlog', () => member.count === 5_000);
  }
});

test('max_uncommitted limits what a member is sent, even without commit_start', async () => {
  await fill('limited', { size: 500 });
  await using member = await join('limited', { maxUncommitted: 7, commitStart: false });
  for (const committed of [0, 3, 10, 17]) {
    await member.commit([[0, committed]]);
    await waitFor('the next records', () => member.count >= committed + 7);
    assert.deepEqual(member.received.get(0), range(0, committed + 7));
  }
});

test('a partition moves only once its member has committed what it was sent, so nothing is handled twice', async () => {
  await fill('moving', { partitionCount: 2, batches: 2, size: 300 });
  await using first = await join('moving');
  await waitFor('records of both partitions', () => first.received.size === 2);
  await first.commit([
    [0, 1],
    [1, 1],
  ]);
  await using second = await join('moving');
  await waitFor('the revocation', () => first.assigned.length === 1);
  const moved = 1 - first.assigned[0];
  // Each commit shows that the member still owns the partition, long after the release delay.
  for (let offset = 2; offset < 10; offset++) {
    assert.deepEqual(await first.commit([[moved, offset]]), ['OK']);
    fleet.clock.advance(400);
    await rpc.FetchOffsets({ groupId: 'moving' });
  }
  assert.equal(second.count, 0);
  await rpc.Produce({
    topicPartition: { topic: 'moving', partition: moved },
    records: recordsWith(['x']),
    acks: 'ACK_ALL',
  });
  assert.deepEqual(await first.commit(), ['OK', 'OK']);
  await waitFor('the rest', () => second.received.get(moved)?.at(-1) === 600);
  assert.deepEqual([...first.received.get(moved), ...second.received.get(moved)], range(0, 601));
});

test('a member that stops committing loses the partition before its rebalance_timeout, and stays in the group', async () => {
  await fill('late', { partitionCount: 2, size: 50 });
  await using first = await join('late', {}, { rebalanceTimeout: { seconds: 5 } });
  await waitFor('the records', () => first.count === 100);
  await first.commit([
    [0, 10],
    [1, 10],
  ]);
  await using second = await join('late');
  await waitFor('the partition to move', () => second.count === 40);
  assert.deepEqual((await first.commit()).sort(), ['OK', 'STALE_EPOCH']);
});

test('a stream of a quiet topic responds at once, with a cursor from which nothing is missed', async () => {
  await fill('quiet', { size: 3 });
  const topicPartition = { topic: 'quiet' };
  const request = { partitions: [{ topicPartition, start: { boundary: 'OFFSET_BOUNDARY_LATEST' } }] };
  const firstOf = async (fields) => {
    const stream = rpc.Subscribe({
      ...request,
      heartbeatInterval: { seconds: 30 },
      maxAge: { seconds: 20 },
      ...fields,
    });
    stream.on('error', () => undefined);
    for await (const response of stream.iterator({ destroyOnReturn: false })) {
      stream.cancel();
      return response;
    }
  };
  const { partitions, cursor } = await firstOf();
  assert.deepEqual(partitions, []);
  await rpc.Produce({ topicPartition, records: recordsWith(['new']), acks: 'ACK_ALL' });
  const {
    partitions: [resumed],
  } = await rpc.FetchBatch({ topics: ['quiet'], cursor });
  assert.deepEqual(recordsOf(resumed), [{ offset: 3, value: 'new' }]);
});

test('the retry of a JoinGroup or of a first Pull gets the records, long before a session would end', async () => {
  await fill('rejoined', { size: 3 });
  await rpc.JoinGroup({ groupId: 'rejoined', topics: ['rejoined'] });
  await using member = await join('rejoined');
  const pull = { topic: 'rejoined', group: 'pulled', wait: { seconds: 1 } };
  assert.equal((await rpc.Pull(pull)).messages.length, 3);
  let cursor = '';
  await waitFor('the retry of the Pull to get the messages', async () => {
    const response = await rpc.Pull({ ...pull, cursor });
    cursor = response.cursor;
    return response.messages.length === 3;
  });
  await waitFor('the second member to get the records', () => member.count === 3);
  assert.ok(removedEarly.includes('pulled') && removedEarly.includes('rejoined'));
});
