/** FleetMQ's own readers see the records in tiered storage as they see local ones, and outlast the store's faults. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import { createClient } from '@connectrpc/connect';
import { createConnectTransport } from '@connectrpc/connect-web';
import { codec, connect, UnreadableBatchError } from '@fleetmq/client/node';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { errorName } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { storeDirectory } from '../backup/cluster.ts';
import { readerOf, stubOf } from '../messages/testing/calls.ts';
import { breakStore, brokerMetrics, corrupt, createOld, startCluster } from './testing/old-records.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const store = stack.use(storeDirectory());
const fleet = stack.use(await startCluster(store.path));
const { admin } = fleet.client;
const clients = { gateway: fleet.client, broker: stack.use(await connect({ brokers: fleet.brokers })) };
const [atGateway, atBroker] = [fleet.url, `http://${fleet.brokers[0]}`].map((baseUrl) =>
  createClient(ConsumerService, createConnectTransport({ baseUrl })),
);
const whole = { from: 'earliest', until: 'end', value: codec.string };
const brief = ({ offset, value }) => `${offset} ${value.slice(0, 30)}`;
const assertReads = async (reader, records) =>
  assert.deepEqual(await Array.fromAsync(reader, brief), records.map(brief));

test('Pull reads the committed old records', async () => {
  const { committed } = await createOld(fleet, 'pulled');
  await using stub = stubOf(fleet.url);
  const reader = readerOf(stub, { topic: 'pulled', group: 'pulled' });
  assert.deepEqual(
    await reader.until(committed.length),
    committed.map(({ value }) => value),
  );
});

for (const [via, client] of Object.entries(clients)) {
  test(`consumers at a ${via} read old records by offset, time and isolation`, async () => {
    const topic = `read-${via}`;
    const { all, committed } = await createOld(fleet, topic);
    const read = (options) => client.consumer({ topic, ...whole, ...options });
    await assertReads(read({}), committed);
    await assertReads(read({ group: topic }), committed);
    await assertReads(read({ isolation: 'uncommitted' }), all);
    for (const { offset, timestampMs } of all) {
      await assertReads(
        read({ from: new Date(timestampMs - 1) }),
        committed.filter((each) => each.offset >= offset),
      );
    }
  });

  for (const fault of ['is down', 'hangs']) {
    test(`while the store ${fault}, a group at a ${via} reads its live partition, and then the old one`, async () => {
      const topic = `${fault.replace(' ', '-')}-${via}`;
      const { committed } = await createOld(fleet, topic);
      using outage = breakStore(fault);
      const subscribes = async () =>
        (await brokerMetrics(fleet)).sum('fleetmq_request_duration_seconds_count', { method: 'Subscribe' });
      const [before, startMs] = [await subscribes(), performance.now()];
      const options = { from: 'earliest', outOfRange: 'latest', unavailableTimeoutMs: 100, value: codec.string };
      await using consumer = client.consumer({ topic, group: topic, ...options });
      await using producer = client.producer();
      const records = consumer[Symbol.asyncIterator]();
      await waitFor(
        'the retries',
        async () => {
          const { offset } = await producer.send({ topic, partition: 1, value: 'live' });
          assert.equal(brief((await records.next()).value), `${offset} live`);
          return offset >= 3 && (fault === 'hangs' ? outage.directories.size > 0 : (await subscribes()) >= before + 5);
        },
        { intervalMs: 200 },
      );
      const retries = (await subscribes()) - before;
      assert.ok(retries < 10 + (performance.now() - startMs) / 100, `${retries} retries`);
      outage[Symbol.dispose]();
      for (const record of committed) assert.equal(brief((await records.next()).value), brief(record));
    });
  }

  test(`a consumer at a ${via} gets the offsets of a corrupt object, and can skip them`, async () => {
    const topic = `corrupt-${via}`;
    const { all, committed } = await createOld(fleet, topic);
    corrupt(store.path, all[5].value);
    const error = await Array.fromAsync(client.consumer({ topic, ...whole })).catch((thrown) => thrown);
    assert.ok(error instanceof UnreadableBatchError, String(error));
    assert.equal(error.code, 'BACKUP_CORRUPT');
    const isLost = ({ offset }) => offset >= error.offset && offset < error.resumeOffset;
    assert.ok(isLost(all[5]), error.message);
    await assertReads(
      client.consumer({ topic, ...whole, onUnreadable() {} }),
      committed.filter((each) => !isLost(each)),
    );
    await assert.rejects(fleet.client.query({ topic }).toArray(), {
      code: 'BACKUP_CORRUPT',
      message: /offsets \d+ to \d+/,
    });
  });
}

test('a query waits for old records, and reads them in both directions and by time', async () => {
  const { all, committed } = await createOld(fleet, 'query');
  const query = (options) => fleet.client.query({ topic: 'query', value: codec.string, ...options });
  using outage = breakStore('hangs');
  const fetches = async () =>
    (await brokerMetrics(fleet)).sum('fleetmq_request_duration_seconds_count', { method: 'Fetch' });
  const before = await fetches();
  const forward = assertReads(query({}), committed);
  await waitFor('an empty fetch', async () => (await fetches()) > before);
  outage[Symbol.dispose]();
  await forward;
  await assertReads(query({ newestFirst: true }), committed.toReversed());
  const [from, until] = [3, 8].map((index) => new Date(all[index].timestampMs - 1));
  await assertReads(query({ from, until, isolation: 'uncommitted' }), all.slice(3, 8));
});

test('a group is reset into old records, and its lag counts them even while the store hangs', async () => {
  const { all } = await createOld(fleet, 'lag');
  const partitions = [0, 1].map((partition) => ({ topic: 'lag', partition }));
  await using producer = fleet.client.producer();
  await producer.send({ ...partitions[1], value: 'live' });
  const lags = async () =>
    (await admin.groups.describe('lag')).lags.map(({ lag, lagTime }) => [lag, lagTime !== undefined]);
  using outage = breakStore('hangs');
  await admin.groups.reset('lag', 'earliest', { partitions });
  await waitFor('the age of the live record', async () => (await lags())[1][1]);
  assert.deepEqual(await lags(), [
    [30n, false],
    [1n, true],
  ]);
  outage[Symbol.dispose]();
  await admin.groups.reset('lag', new Date(all[3].timestampMs), { partitions });
  await waitFor('the age of the old record', async () => (await lags())[0][1]);
  assert.deepEqual(await lags(), [
    [24n, true],
    [1n, true],
  ]);
});

test("a gateway's Fetch and Subscribe report an outage with its cause", async () => {
  await createOld(fleet, 'raw');
  using _ = breakStore('is down');
  const partitions = [0, 1].map((partition) => ({ topicPartition: { topic: 'raw', partition } }));
  const errorsOf = (response) =>
    response.partitions.map(({ errorCode, errorMessage }) => errorCode && `${errorName(errorCode)} ${errorMessage}`);
  const [old, live] = errorsOf(await atGateway.fetch({ partitions, maxWait: { seconds: 20n } }));
  assert.match(old, /^NOT_AVAILABLE .*switched off/);
  assert.equal(live, 0);
  const ending = new AbortController();
  const responses = atGateway.subscribe({ partitions }, { signal: ending.signal })[Symbol.asyncIterator]();
  assert.equal(await waitFor('the error', async () => errorsOf((await responses.next()).value)[0]), old);
  ending.abort();
});

test('a broker looks up a start time in all partitions at once', async () => {
  const { all } = await createOld(fleet, 'times', { old: 3 });
  using outage = breakStore('hangs');
  const start = { position: { case: 'timestamp', value: timestampFromMs(all[2].timestampMs) } };
  const response = atBroker.fetchBatch({ topics: ['times'], start, maxWait: { seconds: 20n } });
  await waitFor('three lookups', () => outage.directories.size >= 3);
  outage[Symbol.dispose]();
  const firsts = (await response).partitions.map(({ errorMessage, batches }) => errorMessage || batches[0].baseOffset);
  assert.deepEqual(new Set(firsts), new Set([4n]));
});

for (const [via, service] of Object.entries({ gateway: atGateway, broker: atBroker })) {
  test(`a FetchBatch at a ${via} is not empty while old records are loading`, async () => {
    const topics = [`batch-${via}`];
    await createOld(fleet, topics[0]);
    using _ = breakStore('hangs');
    const { partitions } = await service.fetchBatch({ topics });
    assert.deepEqual(
      partitions.map(({ errorCode }) => errorName(errorCode)),
      ['NOT_AVAILABLE'],
    );
  });
}
