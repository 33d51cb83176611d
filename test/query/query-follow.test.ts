/** Live queries, on three brokers. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { dial, range, startSecondGateway } from './testing/query-calls.ts';

const fleet = await startFleet({ controllers: 1, brokers: 3 });
const { admin } = fleet.client;
const producer = fleet.client.producer();
const gateway = dial(fleet.url);
after(async () => {
  for (const resource of [gateway, fleet]) await resource[Symbol.asyncDispose]();
});

const createTopic = (name: string, partitions: number) =>
  admin.topics.create(name, { partitions, config: { 'retention.ms': '-1' } });
const isLive = ({ progress }) => progress?.live;
const valuesOf = (topic: string, numbers: number[], fields = (_n: number) => ({})) =>
  numbers.map((n) => ({ topic, value: String(n), ...fields(n) }));

test('an aggregate sends its history, and then only the rows that change', async () => {
  await createTopic('clicks', 2);
  await producer.send(valuesOf('clicks', [1, 2, 3]));
  using results = gateway.open({ topics: ['clicks'], groupBy: ['value % 2'], select: ['sum(value)'], follow: true });
  assert.deepEqual((await results.until(isLive)).table.sort(), ['0 2', '1 4']);
  const { length } = results.rows;
  await producer.send('clicks', '10');
  await results.until(({ table }) => table.includes('0 12'));
  assert.deepEqual([results.table.sort(), results.rows.length], [['0 12', '1 4'], length + 1]);
});

test('old windows close to make room, and only then are their records late', async () => {
  await createTopic('ticks', 2);
  const at = (n: number) => ({ timestamp: 1_000 * n, partition: n % 2 });
  await producer.send(valuesOf('ticks', range(0, 12_000), at));
  using results = gateway.open({ topics: ['ticks'], window: { seconds: 1n }, follow: true });
  await results.until(isLive);
  assert.deepEqual([results.table.length, results.progress.lateRecords], [12_000, 0n]);
  assert.ok(results.rows.filter(({ closed }) => closed).length >= 2_000);
  await producer.send(valuesOf('ticks', [0, 6_000], at));
  await results.until(({ progress }, part) => part === 'progress' && progress.matchedRecords === 12_002n);
  assert.equal(results.progress.lateRecords, 1n);
  assert.deepEqual(
    results.table.filter((row) => !row.endsWith(' 1')),
    ['"1970-01-01T01:40:00.000Z" 2'],
  );
});

test('a live query reads partitions that are added, and fails when its topic is deleted', async () => {
  await createTopic('resized', 1);
  using results = gateway.open({ topics: ['resized'], follow: true });
  await results.until(isLive);
  await admin.topics.addPartitions('resized', 2);
  await producer.send('resized', 'new', { partition: 1 });
  assert.deepEqual((await results.next('match')).texts, ['new']);
  await admin.topics.delete('resized');
  assert.match((await results.until()).error, /^TOPIC_NOT_FOUND/);
});

test('a gateway that shuts down sends a token, from which another one continues', async () => {
  await createTopic('moved', 2);
  await producer.send(valuesOf('moved', range(0, 10)));
  await using leaving = await startSecondGateway(fleet);
  const query = { topics: ['moved'], follow: true };
  using first = leaving.open(query);
  await first.until(isLive);
  await Promise.all([leaving.stop(), assert.rejects(first.until(), { code: 'SHUTTING_DOWN' })]);
  await producer.send(valuesOf('moved', range(10, 20)));
  const second = await gateway.query({ ...query, pageToken: first.progress.pageToken, limit: 10 });
  assert.deepEqual(
    [...first.texts, ...second.texts].map(Number).sort((a, b) => a - b),
    range(0, 20),
  );
});

test('history runs into live data with no gap or duplicate, across two leader changes', async () => {
  await createTopic('steady', 3);
  let sent = 0;
  const send = (count: number) => {
    sent += count;
    return producer.send(valuesOf('steady', range(sent - count, sent), (n) => ({ partition: n % 3 })));
  };
  await send(30_000);
  let isWriting = true;
  const writing = (async () => {
    while (isWriting) await send(30);
  })();
  const topics = ['steady'];
  using records = gateway.open({ topics, follow: true });
  using totals = gateway.open({ topics, select: ['count()', 'sum(value)'], follow: true });
  using tail = await gateway.subscribe({ topics, start: {}, recordsPerSecondMax: 1e6 });

  // Flow control holds `records` in its history while the first leader goes.
  await records.next('match');
  const stopped = fleet.broker(await fleet.waitForLeader('steady', 0));
  await stopped.stop();
  await records.until(isLive);
  await stopped.start();
  await fleet.waitForActiveBrokers(3);
  await fleet.broker(await fleet.waitForLeader('steady', 1)).kill();
  await send(30);
  isWriting = false;
  await writing;

  await totals.until(({ table }) => table[0] === `${sent} ${(sent * (sent - 1)) / 2}`);
  for (const results of [records, tail]) {
    await results.until(({ records }) => records.length >= sent);
    for (const partition of [0, 1, 2]) {
      const numbers = results.records
        .filter((record) => record.partition === partition)
        .map(({ text }) => Number(text));
      assert.deepEqual(
        numbers,
        range(0, sent / 3).map((index) => 3 * index + partition),
      );
    }
  }
});
