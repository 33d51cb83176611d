/** Brokers meet controllers that have older metadata than they do, or none of it. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { cpSync, existsSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { codec } from '@fleetmq/client';
import { connect } from '@fleetmq/client/node';
import { FleetPlan } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { mainOf, startTestFleet } from '@fleetmq/testkit';

const patiently = { retryErrors: true };

/** One controller and one broker, with the topic `older` in a backup of the controller and `newer` only in the original. */
async function startWithBackup() {
  const broker = ['--broker.retention-check-ms=100', '--broker.watermark-checkpoint-ms=100', '--broker.drain-ms=1s'];
  // The controllers reject changes for one session after each heartbeat, which must not be late on a busy machine.
  const controller = ['--broker.session-timeout-ms=15s'];
  const fleet = await startTestFleet({ controllers: 1, brokers: 1, flags: { broker, controller } });
  const { processes, client } = fleet;
  const path = (...names) => join(processes.dataFolder, ...names);
  const producer = client.producer();
  await client.admin.topics.create('older', { partitions: 1 });
  await producer.send('older', 'a');
  await processes.kill('controller', 1, 'SIGTERM');
  cpSync(path('controller-1'), path('backup'), { recursive: true });
  await processes.restart('controller', 1);
  await client.admin.topics.create('newer', { partitions: 1 });
  await producer.send('newer', 'b');
  return {
    processes,
    client,
    producer,
    path,
    logs: () => readdirSync(path('broker-1', 'partitions')).length,
    logged: (pattern) =>
      waitFor(`${pattern}`, () => pattern.test(readFileSync(path('logs', 'broker-1.log'), 'utf8')), patiently),
    url: fleet.url,
    async read(topic, reader = client) {
      const values = [];
      const consumer = reader.consumer({ topic, from: 'earliest', until: 'end', value: codec.string });
      for await (const { value } of consumer) values.push(value);
      return values;
    },
    /** Stops the controller, saves its directory as `saveAs`, and puts the directory `use` in its place if there is one. */
    async swap(saveAs, use) {
      await processes.kill('controller', 1, 'SIGTERM');
      renameSync(path('controller-1'), path(saveAs));
      if (use !== undefined) renameSync(path(use), path('controller-1'));
    },
    [Symbol.asyncDispose]: () => fleet[Symbol.asyncDispose](),
  };
}

test('a running broker keeps serving, through the gateway too', async () => {
  await using cluster = await startWithBackup();
  const { processes, client, producer } = cluster;

  await cluster.swap('latest');
  await processes.restart('controller', 1);
  await cluster.logged(/formed a new cluster.*do not have this broker's metadata/);
  await producer.send('newer', 'c');

  await cluster.swap('foreign', 'latest');
  await processes.restart('controller', 1);
  await cluster.logged(/the controllers accept heartbeats again/);

  await cluster.swap('latest', 'backup');
  await processes.restart('controller', 1);
  // The watch is refused too, but only a heartbeat makes the controllers reject changes.
  await cluster.logged(/older metadata.*do not have this broker's metadata/);
  await assert.rejects(client.admin.topics.create('rejected', { timeoutMs: 2_000 }));
  await producer.send('newer', 'd');
  assert.deepEqual(await cluster.read('newer'), ['b', 'c', 'd']);

  // The operator accepts the loss. The broker closes the log of the lost topic, but keeps it.
  await processes.kill('controller', 1, 'SIGTERM');
  const flags = new FleetPlan({ ports: processes.ports, dataFolder: processes.dataFolder }).flagsOf('controller', 1);
  await promisify(execFile)(process.execPath, [mainOf('controller'), ...flags, '--quorum.recover=true']);
  await processes.restart('controller', 1);
  await cluster.logged(/keeping a log that the controllers neither assign/);
  await producer.send('older', 'e');
  assert.deepEqual([await cluster.read('older'), cluster.logs()], [['a', 'e'], 2]);
  assert.ok(processes.members.every(({ isRunning }) => isRunning));
});

test('a broker that starts under older metadata deletes nothing', async () => {
  await using cluster = await startWithBackup();
  const { processes, client, producer, path } = cluster;
  const restartWith = async (saveAs, use) => {
    await processes.kill('broker', 1, 'SIGTERM');
    await cluster.swap(saveAs, use);
    await processes.restart('controller', 1);
    await Promise.all([processes.restart('broker', 1), processes.restart('gateway', 1)]);
  };
  // The log of `older` gets a leader epoch that the backup has not reached.
  for (const value of ['c', 'd']) {
    await processes.kill('broker', 1);
    await processes.restart('broker', 1);
    await producer.send('older', value);
  }

  await restartWith('latest', 'backup');
  await cluster.logged(/retention and compaction are paused/);
  await cluster.logged(/keeping a log that the controllers neither assign/);
  // The old client waits for the highest version that it has seen, which the older history may not reach.
  await using restarted = await connect({ url: cluster.url });
  assert.deepEqual((await restarted.admin.describeCluster()).deletionPausedBrokers, [1]);
  await restarted.admin.topics.configure('older', { config: { 'retention.ms': '1' } });
  await restarted.producer().send('older', 'e');
  assert.deepEqual([await cluster.read('older', restarted), cluster.logs()], [['a', 'c', 'd', 'e'], 2]);

  await restartWith('backup', 'latest');
  await waitFor('the topic to be back', async () => (await cluster.read('newer')).join() === 'b', patiently);
  rmSync(path('broker-1', 'deletion-paused'));
  await cluster.logged(/retention and compaction resumed/);
  const isResumed = async () => (await client.admin.describeCluster()).deletionPausedBrokers.length === 0;
  await waitFor('the report to end', isResumed, patiently);

  // A topic that is really deleted while the broker is down still goes.
  await processes.kill('broker', 1, 'SIGTERM');
  await client.admin.topics.delete('newer');
  await processes.restart('broker', 1);
  await waitFor('its log to be set aside', () => cluster.logs() === 1, patiently);
  assert.equal(existsSync(path('broker-1', 'deletion-paused')), false);
});

test('a new producer under older metadata is not taken for one that the log knows', async () => {
  await using cluster = await startWithBackup();
  const { processes, path } = cluster;
  for (const value of ['c', 'd']) {
    await processes.kill('broker', 1, 'SIGTERM');
    await cluster.swap(`before-${value}`);
    cpSync(path('backup'), path('controller-1'), { recursive: true });
    await processes.restart('controller', 1);
    await Promise.all([processes.restart('broker', 1), processes.restart('gateway', 1)]);
    await using restarted = await connect({ url: cluster.url });
    await restarted.producer().send('older', value);
    assert.equal((await cluster.read('older', restarted)).at(-1), value);
  }
});

for (const [length, changes, message] of [
  ['longer', { latest: 8, backup: 0 }, /the controllers have a different history than/],
  ['shorter', { latest: 0, backup: 8 }, /the controllers have older metadata/],
] as const) {
  test(`running nodes reconnect to the latest metadata history, which is ${length} than theirs`, async () => {
    await using cluster = await startWithBackup();
    const { processes, client } = cluster;
    const change = async (count) => {
      for (let index = 0; index < count; index++) await client.admin.topics.create(`topic-${index}`, { partitions: 1 });
    };
    const restartNodes = async (between = async () => undefined) => {
      await Promise.all([processes.kill('broker', 1, 'SIGTERM'), processes.kill('gateway', 1, 'SIGTERM')]);
      await between();
      await Promise.all([processes.restart('broker', 1), processes.restart('gateway', 1)]);
    };
    await change(changes.latest);
    await restartNodes(async () => {
      await cluster.swap('latest', 'backup');
      await processes.restart('controller', 1);
    });
    await change(changes.backup);

    await cluster.swap('backup', 'latest');
    await processes.restart('controller', 1);
    await cluster.logged(message);
    await cluster.producer.send('older', 'c');
    const refusal = () => client.admin.describeCluster({ timeoutMs: 2_000 }).then(() => '', String);
    await waitFor('the gateway to say why', async () => message.test(await refusal()), patiently);
    assert.ok(processes.members.every(({ isRunning }) => isRunning));
    await processes.kill('gateway', 1, 'SIGTERM');
    await processes.restart('gateway', 1);
    assert.match((await client.admin.describeCluster()).lostMetadata, /stop all brokers and gateways and then start/);

    await restartNodes();
    // The old client waits for the highest version that it has seen.
    await using restarted = await connect({ url: cluster.url });
    assert.equal((await restarted.admin.describeCluster()).lostMetadata, '');
    await restarted.producer().send('older', 'd');
    assert.deepEqual(await cluster.read('older', restarted), ['a', 'c', 'd']);
    assert.deepEqual(await cluster.read('newer', restarted), ['b']);
  });
}
