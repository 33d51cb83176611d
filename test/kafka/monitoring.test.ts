/** The groups of Kafka clients in the CLI, the metrics and the console. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { JoinGroup, SyncGroup } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import kafkajs from 'kafkajs';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { ConsoleTab, columns } from '../console/testing/console-tab.ts';
import { scrape } from '../metrics/testing/scrape.ts';
import { connectWire, errorOf } from './testing/wire-client.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const flags = { broker: ['--groups.partitions=1'] };
const fleet = stack.use(await startTestFleet({ controllers: 1, brokers: 1, inMemory: true, flags }));
const { admin } = fleet.client;
await admin.topics.create('orders', { partitions: 2 });
for (const value of ['a', 'b', 'c']) await fleet.client.producer().send('orders', value, { partition: 0 });
await admin.groups.reset('archive', 'earliest', { partitions: [{ topic: 'orders', partition: 0 }] });

// A consumer that has committed one of the three records.
const kafka = new kafkajs.Kafka({
  brokers: [new URL(fleet.url).host],
  clientId: 'shop',
  logLevel: kafkajs.logLevel.NOTHING,
});
const consumer = kafka.consumer({ groupId: 'billing', maxWaitTimeInMs: 500 });
stack.defer(() => consumer.disconnect());
await consumer.subscribe({ topic: 'orders' });
await consumer.run({ autoCommit: false, eachMessage: async () => undefined });
await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }]);

// A member with a protocol of its own, like a worker of Kafka Connect.
const worker = stack.use(await connectWire(fleet.url));
const group = { groupId: 'workers', protocolType: 'connect' };
const protocols = [{ name: 'sessioned', metadata: Buffer.from('worker') }];
const { memberId, generationId } = await worker.call(JoinGroup, { ...group, sessionTimeoutMs: 600_000, protocols });
const assignments = [{ memberId, assignment: Buffer.from('tasks') }];
assert.equal(errorOf(await worker.call(SyncGroup, { ...group, memberId, generationId, assignments })), 'NONE');

test('the CLI shows their protocol type, lag and assignments', async () => {
  const { succeed } = commandsFor(fleet.url);
  const lines = async (...args) => (await succeed(['group', ...args])).replace(/ +/g, ' ').trim().split(/\n+/);
  assert.deepEqual(await lines('list'), [
    'GROUP STATE MEMBERS LAG CLIENTS',
    'archive empty 0 3 -',
    'billing stable 1 2 Kafka (consumer)',
    'workers stable 1 - Kafka (connect)',
  ]);
  const described = await lines('describe', 'billing');
  assert.deepEqual(described.slice(0, 4), [
    'group billing stable lag at least 2 Kafka (consumer)',
    'TOPIC PARTITION COMMITTED END LAG',
    'orders 0 1 3 2',
    'orders 1 - 0 -',
  ]);
  assert.match(described.at(-1), /^shop-\S+ shop orders 0,1 127\.0\.0\.1$/);
});

test('the metrics have their lag and members', async () => {
  const read = async () => {
    const metrics = await scrape({ host: '127.0.0.1', port: fleet.processes.ports.brokers[0].ops });
    const values = ['lag_records', 'members'].flatMap((name) =>
      metrics.values(`fleetmq_group_${name}`, { group: 'billing' }),
    );
    return values.length > 0 && values;
  };
  assert.deepEqual(await waitFor('the metrics of the group', read), [2, 1]);
});

test('the console marks them, and does not mistake an opaque assignment for an empty one', needsChromium, async () => {
  await using browser = await launchChromium();
  const tab = await ConsoleTab.open(browser, fleet.url);
  await tab.go('groups');
  await tab.seesRows('Groups', columns(0, 1, 2), [
    'archive Empty 0',
    'billing Kafka (consumer) Stable 1',
    'workers Kafka (connect) Stable 1',
  ]);
  await tab.click('billing', 'link');
  await tab.seesRows('Partitions', columns(0, 1, 2, 3, 4, 6), ['orders 0 1 3 2 shop']);
  await tab.sees('Subscribes to orders');
  await tab.sees('Kafka (consumer)');
  await tab.go('groups/workers');
  await tab.seesRows('Members', columns(0, 3), ['wire –']);
});
