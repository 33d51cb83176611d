/** Where a new group begins when its members start together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Client, codec } from '@fleetmq/client';
import { createSimClient } from '@fleetmq/client/sim';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { nodeChecksum, nodeClock, nodeRandom, nodeTimers } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

/** A client that hears late where partitions end. */
function slowClient(url: string, transport: LaneTransport): Client {
  const unary = transport.unary.bind(transport);
  transport.unary = async (...call) => {
    if (call[0].name === 'ListOffsets') await delay(500);
    return unary(...call);
  };
  const ports = { clock: nodeClock, timers: nodeTimers, random: nodeRandom };
  const entrance = { kind: 'gateway', urls: [url] } as const;
  return createSimClient({}, { entrance, transportAt: () => transport, checksum: nodeChecksum, ports });
}

test('members that start together in a new group read only new records', async () => {
  const topics = { orders: { partitions: 2 } };
  const settings = { broker: { 'groups.heartbeat-ms': 100 } };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics, settings });
  await using producer = fleet.client.producer();
  const write = (what: string) =>
    Promise.all([0, 1].map((partition) => producer.send('orders', `${what} ${partition}`, { partition })));
  await write('old');

  await using transport = createLaneTransport({ baseUrl: fleet.url });
  await using first = slowClient(fleet.url, transport);
  const ending = new AbortController();
  const seen: string[] = [];
  const owners = new Map<number, number>();
  const read = async (client: Client, number: number): Promise<void> => {
    const consumer = client.consumer({
      group: 'new',
      topic: 'orders',
      from: 'latest',
      value: codec.string,
      signal: ending.signal,
    });
    consumer.on('rebalance', ({ assigned }) => {
      for (const { partition } of assigned) owners.set(partition, number);
    });
    for await (const { value } of consumer) seen.push(value as string);
  };
  const hasMember = async (): Promise<boolean> =>
    (await fleet.client.admin.groups.describe('new')).members.length === 1;
  const reading = [read(first, 1)];
  try {
    // The second one comes while the first one asks where both partitions end.
    await waitFor('the first one is a member', hasMember, { retryErrors: true });
    reading.push(read(fleet.client, 2));
    await waitFor('each has one', () => new Set(owners.values()).size === 2);
    await write('new');
    const isRead = (): boolean => seen.filter((value) => value.startsWith('new')).length === 2;
    await waitFor('all that is new was read', isRead, { retryErrors: true });
  } finally {
    ending.abort();
    await Promise.allSettled(reading);
  }
  assert.deepEqual(seen.toSorted(), ['new 0', 'new 1']);
});
