/**
 * Clients that know two gateways keep working when the first loses its link to the broker or the controller. The cluster has
 * one broker, so that every leader and coordinator is behind the cut. The simulator's trials cover several brokers.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, test } from 'node:test';
import { type Client, codec, connect as connectNode } from '@fleetmq/client/node';
import { connect as connectWeb } from '@fleetmq/client/web';
import { claimSlot, missingRequirement } from '@fleetmq/faults/chaos';
import { startFleetProcesses } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf } from '@fleetmq/testkit';
import { cutBetween } from '../../tools/faults/src/chaos/links.ts';
import { PrivateNetwork } from '../../tools/faults/src/chaos/network.ts';

const skip = await missingRequirement();
const opened = new AsyncDisposableStack();
after(() => opened.disposeAsync());
/** This only ends a hang: a client that stayed with the first gateway would never recover. */
const timeoutMs = 120_000;
const cluster = skip ? undefined : await startCluster();

async function startCluster() {
  const slot = opened.use(await claimSlot());
  const network = await PrivateNetwork.create(slot, ['c1', 'b1', 'g1', 'g2']);
  const { url } = opened.use(
    await startFleetProcesses({
      controllers: 1,
      brokers: 1,
      dataFolder: slot.folder,
      ports: 7600,
      entryPoint: mainOf,
      hostOf: (role, id) => network.addressOf(role[0] + id),
      throughOf: (role, id) => network.through(role[0] + id),
    }),
  );
  const [enter, ...through] = network.through('g2');
  const flags = [`--controllers=${network.addressOf('c1')}:7711`, `--listen.client.host=${network.addressOf('g2')}`];
  const second = spawn(enter, [...through, process.execPath, mainOf('gateway'), '--security.mode=open', ...flags], {
    stdio: 'ignore',
  });
  const ended = once(second, 'exit');
  opened.defer(async () => {
    second.kill('SIGKILL');
    await ended;
  });
  const secondUrl = `http://${network.addressOf('g2')}:7600`;
  return { network, urls: [url, secondUrl], other: opened.use(await connectNode({ url: secondUrl, timeoutMs })) };
}

/** Each prepares a use of the client, and returns a function that completes its next round. */
const uses: Record<string, (client: Client, name: string, other: Client) => Promise<(round: number) => unknown>> = {
  async producer(client, name, other) {
    await other.admin.topics.create(name, { partitions: 1 });
    const producer = client.producer();
    return async (round) => {
      // The large records need separate calls, and the small ones share a stream.
      const values = ['a', 'b'.repeat(50_000), 'c'];
      const receipts = await Promise.all(values.map((value) => producer.send(name, value)));
      assert.deepEqual(
        receipts.map(({ offset }) => offset - 3 * round),
        [0, 1, 2],
      );
    };
  },
  async append(client, name, other) {
    await other.admin.topics.create(name, { partitions: 1 });
    return (round) => client.append(name, 0, [{ value: 'v' }], { expectedOffset: round });
  },
  async transaction(client, name, other) {
    await other.admin.topics.create(name, { partitions: 1 });
    const producer = client.transactionalProducer({ transactionalId: name });
    return () => producer.transaction((transaction) => transaction.send(name, 'v'));
  },
  consumer: (client, name, other) => reads(other, name, () => client.consumer({ topic: name, from: 'earliest' })),
  group: (client, name, other) =>
    reads(other, name, () => client.consumer({ topic: name, group: name, from: 'earliest' })),
  async queue(client, name, other) {
    await other.admin.queues.create(name, { keepResultsMs: 60_000 });
    client.queue(name).work(() => 'done', { onError: () => undefined });
    const queue = other.queue(name);
    return async () => assert.equal(await queue.result(await queue.add('job'), { timeoutMs }), 'done');
  },
  async table(client, name, other) {
    await other.admin.topics.create(name, { partitions: 1, config: { 'cleanup.policy': 'compact' } });
    const table = await client.table(name, { value: codec.json() });
    const producer = other.producer();
    return async (round) => {
      await producer.send(name, String(round), { key: 'k' });
      await waitFor('the table to have the value', () => table.get('k') === round);
    };
  },
};

async function reads(other: Client, name: string, open: () => AsyncIterable<{ offset: number }>) {
  await other.admin.topics.create(name, { partitions: 1 });
  const [producer, records] = [other.producer(), open()[Symbol.asyncIterator]()];
  const seen = new Set<number>();
  return async () => {
    const { offset } = await producer.send(name, 'v');
    while (!seen.has(offset)) seen.add((await records.next()).value.offset);
    assert.equal(seen.size, offset + 1);
  };
}

for (const refuses of [false, true]) {
  const how = refuses ? 'refused' : 'dropped';
  test(`clients leave a gateway whose packets to the broker are ${how}`, { skip }, async (t) => {
    const { network, urls, other } = cluster;
    await using stack = new AsyncDisposableStack();
    const rounds = new Map<string, (round: number) => unknown>();
    for (const [platform, connect] of Object.entries({ node: connectNode, web: connectWeb })) {
      for (const [use, prepare] of Object.entries(uses)) {
        // A client that they shared would move them all as soon as one of them failed.
        const name = `${how}-${platform}-${use}`;
        const next = await prepare(stack.use(await connect({ url: urls })), name, other);
        await next(0);
        rounds.set(name, next);
      }
    }
    stack.defer(() => network.healAll());
    await network.inject('cut', {
      cuts: cutBetween(['g1'], ['b1']).map((cut) => ({ ...cut, refuses: refuses && cut.to === 'b1' })),
    });
    const cutAtMs = performance.now();
    await Promise.all(
      [...rounds].map(async ([name, next]) => {
        await next(1);
        t.diagnostic(`${name}: ${Math.round(performance.now() - cutAtMs)} ms`);
      }),
    );
    await network.healAll();
    await Promise.all([...rounds.values()].map((next) => next(2)));
  });
}

test('an active client leaves a gateway that has lost the controllers', { skip }, async () => {
  const { network, urls, other } = cluster;
  await using client = await connectNode({ url: urls });
  const next = await uses.consumer(client, 'known', other);
  await next(0);
  await network.inject('cut', { cuts: cutBetween(['g1'], ['c1']) });
  await other.admin.topics.create('new');
  // The first gateway reports the topic as missing, which is not retried.
  const producer = client.producer();
  await waitFor('the new topic to be found', () => producer.send('new', 'v').catch(() => undefined));
  await next(1);
});
