/** Pausing, closing and revocation, seen from an application whose handlers take time. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type TestContext, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connect } from '../../node.ts';
import { turn } from '../../testing/background.ts';
import { FakeCluster } from '../../testing/fake-cluster.ts';

const partition = (number: number) => ({ topic: 't', partition: number });

async function setUp(t: TestContext, { partitions = 2, records = 2, clock = undefined } = {}) {
  const cluster = await FakeCluster.start({ topics: { t: partitions } });
  const client = await connect({ url: cluster.url, clock });
  t.after(async () => {
    await client.close();
    await cluster[Symbol.asyncDispose]();
  });
  await using producer = client.producer();
  await producer.send(
    Array.from({ length: partitions * records }, (_, n) => ({ ...partition(n % partitions), value: 'v' })),
  );
  const member = (options = {}) => client.consumer({ group: 'g', topic: 't', from: 'earliest', ...options });
  return { cluster, client, group: cluster.group, member };
}

test('pause() covers partitions that are assigned later, even before the start', async (t) => {
  const { cluster, group, member } = await setUp(t);
  group.assigned = [partition(0)];
  const consumer = member();
  consumer.pause();
  const seen: number[] = [];
  void consumer.run({ eachRecord: (record) => seen.push(record.partition) });
  await waitFor('it has one partition', () => consumer.assignment.length === 1);
  group.assigned = undefined;
  await waitFor('it has committed both start offsets', () => group.offsets.size === 2);
  assert.equal(cluster.subscriptions, 0);
  consumer.resume([partition(1)]);
  await waitFor('the resumed partition is read', () => seen.length >= 2);
  assert.deepEqual(seen, [1, 1]);
  consumer.resume();
  await waitFor('the other partition is read', () => seen.length === 4);
});

test('pause() covers a partition that a consumer without a group discovers', async (t) => {
  const { cluster, client } = await setUp(t, { partitions: 1 });
  const consumer = client.consumer({ topic: 't', from: 'earliest', discoverMs: 10 });
  consumer.pause();
  await consumer.start();
  cluster.addTopic('t', 2);
  await waitFor('it finds the partition', () => consumer.assignment.length === 2);
  await client.ping();
  assert.equal(cluster.subscriptions, 0);
  consumer.resume();
  await waitFor('it subscribes', () => cluster.subscriptions === 1);
});

test('the pause of a partition survives an eviction, and can end while the partition is revoked', async (t) => {
  const { group, member } = await setUp(t);
  const consumer = member();
  await consumer.start();
  consumer.pause([partition(0)]);
  const stale = new Promise((resolve) => consumer.on('stale', resolve));
  group.hasExpired = true;
  await stale;
  const seen: number[] = [];
  void consumer.run({ eachRecord: (record) => seen.push(record.partition) });
  await waitFor('the other partition is read', () => seen.length >= 2);
  assert.deepEqual(seen, [1, 1]);
  group.assigned = [partition(1)];
  await waitFor('it is revoked', () => group.owned.length === 1);
  consumer.resume([partition(0)]);
  group.assigned = undefined;
  await waitFor('it is read when it returns', () => seen.length === 4);
});

test('close lets a handler finish without a signal, commits it, and releases revoked partitions meanwhile', async (t) => {
  const { group, member } = await setUp(t);
  const consumer = member();
  const begun = Promise.withResolvers();
  const work = Promise.withResolvers();
  const running = consumer.run({
    eachRecord: (record, { signal }) => {
      begun.resolve({ busy: record.partition, signal });
      return work.promise;
    },
  });
  const { busy, signal } = await begun.promise;
  await waitFor('it owns both partitions', () => group.owned.length === 2);
  const closed = consumer.close();
  group.assigned = [partition(busy)];
  await waitFor('the idle partition is released', () => group.owned.length === 1);
  assert.equal(signal.aborted, false);
  work.resolve();
  await Promise.all([closed, running]);
  assert.deepEqual([group.offsets.get(`t-${busy}`), group.offsets.get(`t-${1 - busy}`)], [1, 0]);
});

for (const [reaction, react] of Object.entries({
  returns: (signal: AbortSignal) => once(signal, 'abort'),
  throws: (signal: AbortSignal) => once(signal, 'abort').then(() => signal.throwIfAborted()),
  hangs: () => new Promise(() => undefined),
})) {
  test(`close signals a handler at its timeout, and does not commit one that then ${reaction}`, async (t) => {
    const { group, member } = await setUp(t, { partitions: 1 });
    const consumer = member();
    const begun = Promise.withResolvers<AbortSignal>();
    const running = consumer.run({
      eachRecord: ({ offset }, { signal }) => {
        if (offset === 0) return;
        begun.resolve(signal);
        return react(signal);
      },
    });
    const signal = await begun.promise;
    // A later call can shorten the wait of an earlier one.
    await Promise.all([consumer.close({ timeoutMs: 600_000 }), consumer.close({ timeoutMs: 10 }), running]);
    assert.deepEqual([signal.reason.code, group.offsets.get('t-0')], ['TIMEOUT', 1]);
  });
}

test("the consumer's signal reaches a handler at once, and run waits no longer than closeTimeoutMs", async (t) => {
  const { member } = await setUp(t);
  const abort = new AbortController();
  let aborted = false;
  const running = member({ signal: abort.signal, closeTimeoutMs: 10 }).run({
    eachRecord: (_, { signal }) => {
      abort.abort();
      aborted = signal.aborted;
      return new Promise(() => undefined);
    },
  });
  await assert.rejects(running, { code: 'CANCELLED' });
  assert.equal(aborted, true);
});

test('close waits for the body of a loop if it is given a timeout, and the body can await a plain close', async (t) => {
  const { client, group, member } = await setUp(t, { partitions: 1 });
  const consumer = member();
  let closed: Promise<void> | undefined;
  for await (const _ of consumer) {
    closed = consumer.close({ timeoutMs: 600_000 });
    for (let calls = 0; calls < 5; calls++) await client.ping();
  }
  await closed;
  assert.equal(group.offsets.get('t-0'), 1);
  const other = member({ closeTimeoutMs: 600_000 });
  for await (const _ of other) await other.close();
  assert.equal(group.offsets.get('t-0'), 1);
});

test('a loop that outlasts the rebalance timeout loses only that partition, and its next commit says so', async (t) => {
  const { group, member } = await setUp(t);
  const consumer = member({ rebalanceTimeoutMs: 1000, commitIntervalMs: 60_000 });
  const stale = new Promise((resolve) => consumer.on('stale', resolve));
  const records = consumer[Symbol.asyncIterator]();
  await records.next();
  const busy = (await records.next()).value.partition;
  group.assigned = [partition(1 - busy)];
  assert.deepEqual((await stale).lost, [partition(busy)]);
  await waitFor('it is released', () => group.owned.length === 1);
  assert.equal(group.offsets.get(`t-${busy}`), 1);
  await assert.rejects(consumer.commit(), { code: 'STALE_EPOCH', message: /rebalanceTimeoutMs/ });
  assert.equal((await records.next()).value.partition, 1 - busy);
});

test('a handler that does no I/O lets heartbeats through between records', async (t) => {
  let busyMs = 0;
  const clock = { monotonicMs: () => performance.now() + busyMs, wallMs: () => Date.now() };
  const { group, member } = await setUp(t, { partitions: 1, records: 10, clock });
  for (const way of ['loop', 'run']) {
    group.offsets.clear();
    const consumer = member({ until: 'end' });
    let turns = 0;
    const turnsSeen: number[] = [];
    const eachRecord = () => {
      turnsSeen.push(turns);
      busyMs += 200;
      void turn().then(() => turns++);
    };
    if (way === 'run') await consumer.run({ eachRecord });
    else for await (const _ of consumer) eachRecord();
    assert.ok(new Set(turnsSeen).size > 5, `${way}: ${turnsSeen}`);
  }
});
