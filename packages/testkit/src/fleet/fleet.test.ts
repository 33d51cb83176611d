import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import * as os from 'node:os';
import * as path from 'node:path';
import { describe, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { codec } from '@fleetmq/client/node';
import { silentLogger } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { producerGivingUpOn } from '../../../client/src/testing/deadlines.ts';
import { ShiftedClock } from './clock.ts';
import { type Fleet, startFleet } from './fleet.ts';

async function valuesOf(fleet: Fleet, topic: string): Promise<string[]> {
  const values: string[] = [];
  const consumer = fleet.client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
  for await (const { value } of consumer) values.push(value as string);
  return values;
}

async function send(fleet: Fleet, topic: string, count: number): Promise<string[]> {
  await using producer = fleet.client.producer();
  const values = Array.from({ length: count }, (_, number) => `${topic}-${number}`);
  await Promise.all(values.map((value) => producer.send(topic, value)));
  return values;
}

describe('an in-process cluster', () => {
  test('serves any client, and keeps every record while brokers and controllers are killed', async () => {
    await using fleet = await startFleet({ topics: { orders: { partitions: 2, replicationFactor: 3 } } });
    const answer = await fetch(`${fleet.url}/rustmq.client.MetadataService/ListTopics`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'connect-protocol-version': '1' },
      body: '{}',
    });
    assert.match(await answer.text(), /"name":"orders"/);
    const sent = await send(fleet, 'orders', 100);

    const leader = await fleet.waitForLeader('orders', 0);
    await fleet.broker(leader).kill();
    assert.equal(fleet.broker(leader).isRunning, false);
    await fleet.controller(1).kill();
    assert.notEqual(await fleet.waitForLeader('orders', 0), leader);
    await fleet.waitForActiveBrokers(2);
    await fleet.broker(leader).start();
    await fleet.controller(1).start();
    await fleet.waitForActiveBrokers(3);
    await fleet.broker((leader % 3) + 1).stop();
    assert.deepEqual((await valuesOf(fleet, 'orders')).sort(), sent.sort());
  });

  test('reopens the data directory of an earlier cluster', async () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'fleetmq-fleet-'));
    try {
      const options = { controllers: 1, brokers: 1, storage: { folder }, topics: { kept: {} } };
      let sent: string[];
      {
        await using fleet = await startFleet(options);
        sent = await send(fleet, 'kept', 10);
      }
      await using fleet = await startFleet({ ...options, topics: { kept: {}, added: {} } });
      assert.deepEqual(await valuesOf(fleet, 'kept'), sent);
      assert.equal((await send(fleet, 'added', 1)).length, 1);
    } finally {
      fs.rmSync(folder, { recursive: true });
    }
  });

  test('keeps its brokers in service while the event loop stalls, but fences a killed one', async () => {
    const fenced = [];
    const warn = ({ broker }, message) => message.startsWith('broker fenced') && fenced.push(broker);
    const logger = { ...silentLogger, warn, child: () => logger };
    await using fleet = await startFleet({
      controllers: 1,
      logger,
      topics: { orders: { partitions: 3, replicationFactor: 3 } },
    });
    // A heartbeat takes several turns of the event loop. Each stall is too short for the controller to take it for a pause.
    for (let turn = 0; turn < 12; turn++) {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 350);
      await setImmediate();
    }
    await send(fleet, 'orders', 10);
    assert.deepEqual(fenced, []);

    await fleet.broker(2).kill();
    await waitFor('a fenced broker', () => fenced.length > 0);
    assert.deepEqual(fenced, [2]);
  });

  test('is in service before any broker has sent its second regular heartbeat', async (t) => {
    const { after } = ShiftedClock.prototype;
    t.mock.method(ShiftedClock.prototype, 'after', function (delayMs, run) {
      return after.call(this, delayMs < 30_000 ? delayMs : 3_600_000, run);
    });
    const controller = { 'broker.heartbeat-ms': '1min', 'broker.session-timeout-ms': '10min' };
    await using fleet = await startFleet({ controllers: 1, settings: { controller }, startTimeoutMs: 120_000 });
    await fleet.waitForActiveBrokers(3);
  });

  test('needs no gateway', async () => {
    await using fleet = await startFleet({ controllers: 1, brokers: 1, gateway: false });
    assert.equal((await fleet.client.ping()).clusterId.length, 32);
    assert.deepEqual(fleet.kafkaBrokers, []);
    await assert.rejects(
      fetch(fleet.url),
      (error: Error) => (error.cause as NodeJS.ErrnoException).code === 'ECONNREFUSED',
    );
  });

  test('accepts settings by name, and names one that it refuses', async () => {
    const size = { controllers: 1, brokers: 1 };
    const withSettings = (settings: Record<string, number>) => startFleet({ ...size, settings: { broker: settings } });
    const refused = (message: RegExp) => ({ code: 'INVALID_CONFIG', message });
    await assert.rejects(
      withSettings({ 'limits.partition': 1 }),
      refused(/limits.partition .*did you mean --limits.partitions/),
    );
    await assert.rejects(withSettings({ 'limits.partitions': 0 }), refused(/limits.partitions = 0/));
    await assert.rejects(withSettings({ 'node.id': 7 }), refused(/node.id of a broker is up to the fleet/));
    await assert.rejects(startFleet({ brokers: 10 }), refused(/brokers is 10, expected 1 to 9/));
    await using fleet = await withSettings({ 'limits.partitions': 1 });
    assert.throws(() => fleet.broker(2), { code: 'INVALID_REQUEST', message: 'the cluster has no broker 2' });
  });

  test('limits its memory, and recovers when space is freed', async () => {
    const memoryBytesMax = 2_000_000;
    await using fleet = await startFleet({
      controllers: 1,
      brokers: 1,
      memoryBytesMax,
      topics: { full: {}, other: {} },
    });
    await using stack = new AsyncDisposableStack();
    const producer = await producerGivingUpOn(stack, fleet.url, 'DISK_FULL');
    const value = new Uint8Array(500_000);
    const fill = async (): Promise<void> => {
      for (;;) await producer.send('full', value);
    };
    await assert.rejects(fill(), { code: 'DISK_FULL' });
    await fleet.client.admin.topics.delete('full');
    await waitFor('writes resume', () => producer.send('other', value), { retryErrors: true });
  });

  test('expires records but no brokers when its clock advances by days', async () => {
    await using fleet = await startFleet({ topics: { old: {}, kept: { config: { 'retention.ms': '-1' } } } });
    const sent = await send(fleet, 'kept', 10);
    await send(fleet, 'old', 10);
    fleet.clock.advance(8 * 86_400_000);
    const startOf = async (topic: string) => (await fleet.client.admin.listOffsets(topic, 'earliest'))[0]?.offset;
    await waitFor('old records are deleted', async () => (await startOf('old')) === 10);
    await send(fleet, 'old', 5);
    await fleet.waitForActiveBrokers(3);
    assert.deepEqual(await valuesOf(fleet, 'kept'), sent);
    assert.equal((await valuesOf(fleet, 'old')).length, 5);
  });

  test('keeps producers and consumers working when its clock advances by days', async () => {
    await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { t: {} } });
    await using producer = fleet.client.producer();
    const consumer = fleet.client.consumer({ topic: 't', from: 'earliest', value: codec.string });
    const records = consumer[Symbol.asyncIterator]();
    for (const value of ['today', 'tomorrow', 'the day after']) {
      await producer.send('t', value);
      assert.equal((await records.next()).value?.value, value);
      fleet.clock.advance(86_400_000);
    }
    await consumer.close();
  });

  test('leaves nothing open after many concurrent and successive clusters', async () => {
    const small = { controllers: 1, brokers: 1 };
    for (let round = 0; round < 10; round++) {
      const fleets = await Promise.all(Array.from({ length: 3 }, () => startFleet({ ...small, topics: { t: {} } })));
      assert.equal(new Set(fleets.map(({ url }) => url)).size, 3);
      await Promise.all(fleets.map(async (fleet) => assert.equal((await send(fleet, 't', 3)).length, 3)));
      await Promise.all(fleets.map((fleet) => fleet[Symbol.asyncDispose]()));
    }
    // Timers would keep this file from ending.
    const open = (): readonly string[] => process.getActiveResourcesInfo().filter((kind) => kind.startsWith('TCP'));
    await waitFor(
      () => `${open().join(', ')} are open`,
      () => open().length === 0,
    );
  });
});
