/** What `cluster rebalance` does when something gets in its way. */
import assert from 'node:assert/strict';
import { after, afterEach, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { run } from '../program.ts';
import { execute, testTerminal } from '../testing/terminal.ts';

const settings = { controller: { 'broker.slow-ms': 0 } };
const fleet = await startFleet({ controllers: 1, brokers: 2, settings });
const { admin } = fleet.client;
after(() => fleet[Symbol.asyncDispose]());
afterEach(async () => {
  for (const { name } of await admin.topics.list()) await admin.topics.delete(name);
});

const rebalance = (...flags) => execute(['cluster', 'rebalance', ...flags], { url: fleet.url });
const createOnFirst = (name, count) => admin.topics.create(name, { assignments: Array(count).fill([1]) });
const brokersOf = async (name) =>
  (await admin.topics.describe(name)).topic.partitions.flatMap(({ replicas }) => replicas).sort();

function start(...flags) {
  const terminal = testTerminal({ url: fleet.url });
  return { ...terminal, code: run(terminal, ['cluster', 'rebalance', '--yes', ...flags]) };
}

/** Starts a rebalance whose first batch, a partition of `big`, would take hours. */
async function startStuck(...flags) {
  await createOnFirst('big', 2);
  await createOnFirst('small', 2);
  await using producer = fleet.client.producer({ compression: 'none' });
  for (const partition of [0, 1, 0, 1, 0, 1]) await producer.send('big', Buffer.alloc(100_000), { partition });
  const command = start('--throttle', '10B', '--batch-size', '1', ...flags);
  const id = await waitFor('the first batch', () => /reassignment (\w+):/.exec(command.err())?.[1]);
  return { ...command, id };
}

test('a dry run and a refusal show the plan and change nothing', async () => {
  await createOnFirst('small', 4);
  assert.match(
    (await rebalance('--dry-run')).out,
    /1 +active +4 -> 2 +4 -> 2\n.* 0 -> 2\ndry run: this would move 2 replicas and change 2 leaders\n$/,
  );
  const refused = await execute(['cluster', 'rebalance'], { url: fleet.url, isTty: true, stdin: 'n\n' });
  assert.match(refused.err, /This will move 2 replicas.*not confirmed/s);
  assert.deepEqual(await brokersOf('small'), [1, 1, 1, 1]);
});

test('after Ctrl-C, a second run waits for the running batch and does the rest', async () => {
  const first = await startStuck();
  first.interrupt();
  assert.equal(await first.code, 1);
  assert.match(first.err(), new RegExp(`CANCELLED: .*\n.*partition cancel ${first.id}`));
  assert.match((await rebalance('--dry-run')).out, /wait for the reassignment of 1 partition, then move 1 replica /);
  const second = start();
  await waitFor('the notice', () => second.err().includes(`waiting for reassignment ${first.id}`));
  assert.deepEqual(await brokersOf('small'), [1, 1]);
  await admin.topics.delete('big');
  assert.equal(await second.code, 0, second.err());
  assert.deepEqual(await brokersOf('small'), [1, 2]);
});

test('cancelling a batch stops the rebalance', async () => {
  const { id, code, err } = await startStuck();
  await admin.reassignments.cancel(id);
  assert.equal(await code, 1);
  assert.match(err(), /was cancelled, so the rebalance has stopped/);
  assert.deepEqual(await brokersOf('small'), [1, 1]);
});

test('deleting a topic does not stop it', async () => {
  const { code, out } = await startStuck();
  await admin.topics.delete('big');
  assert.equal(await code, 0);
  assert.match(out(), /differs from the plan.*4 -> 1.*the cluster is balanced\n$/s);
});

test('a stalled batch is named', async () => {
  const { code, err } = await startStuck('--stall-timeout', '100ms');
  assert.equal(await code, 1);
  assert.match(err(), /no closer to moving big-\d.*\n.*higher --throttle/);
});

test('a broker that is drained meanwhile gets nothing more', async () => {
  const { code, err } = await startStuck();
  await admin.drainBroker(2);
  await admin.topics.delete('big');
  assert.equal(await code, 1);
  assert.match(err(), /skipped 1 partition \(.*changed meanwhile\): small-\d/);
  assert.match((await rebalance('--yes')).out, /2 +draining +0 +0\nnothing has to move/);
  await admin.drainBroker(2, { cancel: true });
});

test('offline and under-replicated partitions are skipped, and fail the command', async () => {
  await admin.topics.create('alone', { assignments: [[2]] });
  await admin.topics.create('shared', { assignments: [[1, 2]] });
  await fleet.broker(2).kill();
  await waitFor('the fencing', async () => (await admin.describeCluster()).offlinePartitionCount === 1);
  const { code, out } = await rebalance('--yes', '-o', 'json');
  assert.deepEqual([code, ...JSON.parse(out).skipped.map(({ reason }) => reason)], [1, 'offline', 'under-replicated']);
});
