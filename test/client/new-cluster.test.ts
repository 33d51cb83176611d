/** Clients that run on while their cluster is thrown away and another one is made under its address. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect as connectTo, createServer, type Socket } from 'node:net';
import { test } from 'node:test';
import { codec } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';

/** One address, behind which there is always another gateway. */
async function openDoor() {
  const sockets = new Set<Socket>();
  let target: URL | undefined;
  const server = createServer((inside) => {
    if (target === undefined) return void inside.destroy();
    const outside = connectTo(Number(target.port), target.hostname);
    for (const [socket, other] of [
      [inside, outside],
      [outside, inside],
    ] as const) {
      sockets.add(socket);
      socket.on('error', () => undefined);
      socket.on('close', () => {
        sockets.delete(socket);
        other.destroy();
      });
      socket.pipe(other);
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const leadTo = (url: string | undefined): void => {
    target = url === undefined ? undefined : new URL(url);
    for (const socket of sockets) socket.destroy();
  };
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    leadTo,
    async [Symbol.asyncDispose]() {
      leadTo(undefined);
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

test('producers and groups continue in a re-created cluster, and no record is mistaken for one from the old cluster', async () => {
  const options = { controllers: 1, brokers: 1, topics: { orders: { partitions: 1 } } };
  await using door = await openDoor();
  const old = await startFleet(options);
  door.leadTo(old.url);
  // Versions of the old cluster are far ahead of those of the new one.
  for (let n = 0; n < 30; n++) await old.client.admin.topics.create(`t${n}`);
  await using client = await connect({ url: door.url });
  await using producer = client.producer();
  for (let n = 0; n < 2; n++) await producer.send('orders', `old ${n}`);

  const orders = { topic: 'orders', from: 'earliest', value: codec.string } as const;
  const seen: (string | null)[] = [];
  const member = client.consumer({ ...orders, group: 'baristas' });
  const serving = (async () => {
    for await (const { value } of member) seen.push(value);
  })();
  const alone = client.consumer(orders);
  const reading = (async () => {
    for await (const _ of alone);
  })();
  const ended = assert.rejects(reading, { code: 'TOPIC_NOT_FOUND' });
  await waitFor('the group has read', () => seen.length === 2);

  door.leadTo(undefined);
  await old[Symbol.asyncDispose]();
  await using anew = await startFleet(options);
  await using stranger = anew.client.producer();
  for (let n = 0; n < 4; n++) await stranger.send('orders', `stranger ${n}`);
  door.leadTo(anew.url);

  for (let n = 0; n < 4; n++) assert.equal((await producer.send('orders', `new ${n}`)).offset, 4 + n);
  await ended;
  // Those that it read before it heard that it is no member any more come twice.
  await waitFor('the group goes on', () => new Set(seen).size === 10);
  await member.close();
  await serving;
});
