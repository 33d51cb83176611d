/** What the command line, the console and the metrics show of tiered storage. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { storeDirectory } from '../backup/cluster.ts';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab } from '../console/testing/console-tab.ts';
import { fleetmq } from '../deploy/testing/command.ts';
import { tiered } from './cluster.ts';
import { breakStore, brokerMetrics, createOld, startCluster } from './testing/old-records.ts';

const run = async ({ url }, line: string) => (await fleetmq(line.split(' '), { FLEETMQ_URL: url }).ended).stdout;
const failingSeconds = async (fleet) =>
  (await brokerMetrics(fleet)).values('fleetmq_broker_tiering_failing_seconds')[0];

test('without a backup, topic describe says why records stay local, and the cluster is healthy', async () => {
  await using fleet = await startFleet({
    controllers: 1,
    brokers: 1,
    topics: { orders: { partitions: 2, config: tiered } },
  });
  assert.match(await run(fleet, 'topic describe orders'), /^tiered storage of 2 partitions: .*backup\.url/m);
  fleet.clock.advance(120_000);
  assert.match(await run(fleet, 'cluster health'), /^healthy/);
  assert.equal(await failingSeconds(fleet), 0);
});

test('sizes and a lasting failure show everywhere', async (t) => {
  using store = storeDirectory();
  await using fleet = await startCluster(store.path);
  const { admin } = fleet.client;
  await admin.topics.create('plain');
  const { committed } = await createOld(fleet, 'orders');
  assert.match(
    await run(fleet, 'topic describe orders'),
    /30 records, \S+ KiB local, \S+ KiB remote\n\n.* LOCAL +REMOTE\n/,
  );
  const [{ sizeBytes, remoteBytes, tieringProblem }] = JSON.parse(
    await run(fleet, 'topic describe orders -o json'),
  ).offsets;
  assert.equal(tieringProblem, undefined);
  assert.ok(sizeBytes + remoteBytes > 45_000 && sizeBytes + remoteBytes < 50_000, `${sizeBytes} + ${remoteBytes}`);
  const usage = async (prefix) => (await admin.metrics.topics({ prefix })).topics[0];
  assert.equal((await usage('orders')).remoteBytes, remoteBytes);
  assert.equal((await usage('plain')).remoteBytes, undefined);
  assert.deepEqual((await brokerMetrics(fleet)).values('fleetmq_topic_remote_bytes'), [remoteBytes]);

  await using browser = needsChromium.skip ? undefined : await launchChromium();
  const tab = browser && (await ConsoleTab.open(browser, fleet.url));
  await t.test('the console shows both sizes and the old records', needsChromium, async () => {
    await tab.go('topics');
    await tab.sees('Remote');
    await tab.click('orders', 'link');
    await tab.sees(/KiB local, \S+ KiB remote/);
    await tab.seesRows('Records', (rows) => rows.length, committed.length);
  });

  using outage = breakStore('is down');
  await using producer = fleet.client.producer({ compression: 'none' });
  await producer.send({ topic: 'orders', partition: 0, value: 'x'.repeat(10_000) });
  await waitFor('the failure', async () => (await failingSeconds(fleet)) > 0);
  assert.equal((await usage('orders')).tieringFailure, undefined);
  fleet.clock.advance(61_000);
  assert.match(await run(fleet, 'topic describe orders'), /^tiered storage of partition 0: .*switched off/m);
  assert.match(await run(fleet, 'cluster health'), /^ {2}tiered storage is failing for topic orders: .*switched off/m);
  await t.test('the console shows the failure', needsChromium, async () => {
    await tab.click('Partitions', 'link');
    await tab.sees(/Tiered storage of partition 0: .*switched off/);
    await tab.audit();
    const [table, lastCell] = await Promise.all(
      ['section[aria-label=Partitions]', 'td'].map((each) => tab.page.locator(each).last().boundingBox()),
    );
    assert.ok(
      lastCell.x + lastCell.width <= table.x + table.width + 1,
      'the remote sizes are visible without scrolling',
    );
    await tab.go('overview');
    await tab.sees(/tiered storage is failing for topic orders/i);
  });
  outage[Symbol.dispose]();
  await waitFor('the recovery', async () => (await failingSeconds(fleet)) === 0);
});

test('consume and a lookup by time say that they are waiting for the store', async () => {
  using store = storeDirectory();
  await using fleet = await startCluster(store.path);
  await createOld(fleet, 'orders');
  using _ = breakStore('hangs');
  await using consume = fleetmq(['consume', 'orders', '--from', 'earliest'], { FLEETMQ_URL: fleet.url });
  // Unlike the client, fetch has no timeout of its own, which could come before the response.
  const partitions = [{ topicPartition: { topic: 'orders' }, position: { timestamp: new Date(1) } }];
  const response = await fetch(`${fleet.url}/rustmq.client.ConsumerService/ListOffsets`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'connect-protocol-version': '1', 'connect-timeout-ms': '12000' },
    body: JSON.stringify({ partitions }),
  });
  assert.match(await response.text(), /the store/);
  await waitFor('the notice', () => /tiered storage: .*the store/.test(consume.stderr()));
});
