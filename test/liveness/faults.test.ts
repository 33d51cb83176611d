/**
 * Faults that must not cost a member its partitions or a worker its jobs. After each fault a canary process is killed, and
 * its takeover shows that a grace period has passed.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { startPair } from './testing/pair.ts';
import { startProxy } from './testing/proxy.ts';

const flags = {
  broker: ['--groups.disconnect-grace-ms=3s', '--groups.partitions=1'],
  gateway: ['--limits.drain-ms=1s'],
};
const fleet = await startTestFleet({ controllers: 1, brokers: 3, inMemory: true, flags });
const { url, brokers, processes } = fleet;
const { admin } = fleet.client;
const direct = await connect({ brokers });
after(async () => {
  await direct.close();
  await fleet[Symbol.asyncDispose]();
});

let pairs = 0;
const start = (stack, ...options) =>
  Promise.all(options.map((each) => startPair(stack, { name: `pair-${++pairs}`, admin, peer: direct, ...each })));
const directly = { subject: { brokers } };

function earlyRemovals({ name }) {
  const lines = processes.members.flatMap(({ logFile }) => readFileSync(logFile, 'utf8').split('\n'));
  return lines.filter((line) => line.includes('connection was dropped') && new RegExp(`${name}\\b`).test(line));
}

async function passGracePeriod(canary) {
  await canary.killAndAwaitTakeover();
  await waitFor("the canary's log lines", () => earlyRemovals(canary).length === 2);
}

async function assertUnharmed(pair) {
  assert.deepEqual([...pair.taken, ...earlyRemovals(pair)], []);
  await pair.assertSameMembers();
}

for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
  test(`a gateway that gets ${signal} and stays down`, async () => {
    await using stack = new AsyncDisposableStack();
    const [pair, canary] = await start(stack, { subject: { url } }, directly);
    await processes.kill('gateway', 1, signal);
    await passGracePeriod(canary);
    await processes.restart('gateway', 1);
    await assertUnharmed(pair);
  });
}

test('a proxy that cuts all connections at once, which does not hide a later death', async () => {
  await using stack = new AsyncDisposableStack();
  const proxy = stack.use(await startProxy(url));
  const [pair, canary] = await start(stack, { subject: { url: proxy.url } }, directly);
  proxy.cut();
  await passGracePeriod(canary);
  await assertUnharmed(pair);
  await pair.killAndAwaitTakeover();
  // Behind a proxy, only the member is removed early. The job has waited for its lease.
  assert.equal(earlyRemovals(pair).length, 1);
});

test('a proxy that is down for the whole group', async () => {
  await using stack = new AsyncDisposableStack();
  const proxy = stack.use(await startProxy(url));
  const subject = { url: proxy.url };
  const peer = stack.use(await connect(subject));
  const [pair, first, second] = await start(stack, { subject, peer }, directly, directly);
  proxy.isDown = true;
  proxy.cut();
  await passGracePeriod(first);
  proxy.isDown = false;
  await passGracePeriod(second);
  await assertUnharmed(pair);
});

test('a handler that blocks for 20 s, even behind a proxy that cuts idle connections', async () => {
  await using stack = new AsyncDisposableStack();
  const proxy = stack.use(await startProxy(url, 4_000));
  const [canary, longLease, ...others] = await start(
    stack,
    directly,
    { subject: { url }, leaseMs: 60_000 },
    { subject: { url: proxy.url } },
    directly,
  );
  const blocked = [longLease, ...others];
  const resumed = Promise.all(blocked.map(({ child }) => once(child, 'message')));
  for (const { child } of blocked) child.send(20_000);
  await waitFor('the idle connections to be cut', () => proxy.sockets.size === 0);
  await resumed;
  await passGracePeriod(canary);
  // The default lease is 20 s, so these jobs expire through silence alone.
  for (const { taken } of others) taken.delete('job');
  for (const pair of blocked) await assertUnharmed(pair);
});

test('a killed static member, and a queue that sets its lease, keep their timeouts', async () => {
  await using stack = new AsyncDisposableStack();
  const [pair, ...canaries] = await start(
    stack,
    { subject: { url, instanceId: 'i' }, leaseMs: 60_000 },
    directly,
    directly,
  );
  pair.child.kill('SIGKILL');
  for (const canary of canaries) await passGracePeriod(canary);
  await assertUnharmed(pair);
});

test('a failover of each coordinator, while connections are cut', async () => {
  await using stack = new AsyncDisposableStack();
  const proxy = stack.use(await startProxy(url));
  const survivors = await start(stack, { subject: { url: proxy.url } }, directly);
  for (const topic of ['__groups', '__queues~state']) {
    const [{ leaderId }] = (await admin.topics.describe(topic)).topic.partitions;
    proxy.cut();
    await processes.kill('broker', leaderId);
    await fleet.waitForActiveBrokers(2);
    await processes.restart('broker', leaderId);
    await fleet.waitForActiveBrokers(3);
    await passGracePeriod((await start(stack, directly))[0]);
    for (const pair of survivors) await assertUnharmed(pair);
  }
});
