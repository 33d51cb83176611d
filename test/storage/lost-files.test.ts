/** Deletes and replaces the data directories of running nodes, and single files in them. */
import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { type Client, codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet, startTestFleet } from '@fleetmq/testkit';
import { producerGivingUpOn } from '../../packages/client/src/testing/deadlines.ts';
import { temporaryFolder } from '../../packages/testkit/src/temporary-folder.ts';
import { fleetmq } from '../deploy/testing/command.ts';
import { cleared, conditionsOf, raised } from '../health/conditions.ts';

const topic = 'orders';
const patiently = { retryErrors: true, intervalMs: 100 };

const run = (url: string, ...args: string[]) => fleetmq(args, { FLEETMQ_URL: url }).ended;

/** Disposing of the result kills the process. */
async function startServer(data: string) {
  const server = fleetmq(['server', `--data.folder=${data}`, '--listen.client.port=0']);
  const { url, gateway } = await server.ready();
  const client = await connect({ url });
  const isReady = async () => (await fetch(`http://127.0.0.1:${gateway.listeners.ops.port}/readyz`)).ok;
  const dispose = async () => {
    await client.close({ timeoutMs: 1 }).catch(() => undefined);
    await server.stop('SIGKILL');
  };
  return { ...server, url, client, isReady, [Symbol.asyncDispose]: dispose };
}

/** Writes until it is stopped, and lists the values that were acknowledged. */
function keepWriting(client: Client) {
  const producer = client.producer();
  const acknowledged: string[] = [];
  let isStopped = false;
  const writing = (async () => {
    for (let n = 0; !isStopped; n++) {
      await producer.send(topic, String(n), { key: String(n) });
      acknowledged.push(String(n));
    }
  })();
  return {
    async more(count = 30) {
      const wanted = acknowledged.length + count;
      await Promise.race([writing, waitFor('more acknowledgments', () => acknowledged.length >= wanted)]);
    },
    async stop() {
      isStopped = true;
      await writing;
      return acknowledged.sort();
    },
  };
}

async function valuesOf(client: Client): Promise<string[]> {
  const records = await Array.fromAsync(
    client.consumer({ topic, from: 'earliest', until: 'end', value: codec.string }),
  );
  return records.map(({ value }) => value).sort();
}

function filesIn(folder: string, pattern: RegExp): string[] {
  const names = fs.readdirSync(folder, { recursive: true }).filter((name) => pattern.test(name));
  assert.notDeepEqual(names, []);
  return names.sort().map((name) => join(folder, name));
}

test('a server whose directory is replaced rejects writes, serves reads, and needs only a restart once it is back', async () => {
  await using stack = new AsyncDisposableStack();
  const data = join(temporaryFolder(stack), 'data');
  await using server = await startServer(data);
  await server.client.admin.topics.create(topic);
  await server.client.producer().send(topic, 'before');
  assert.equal(await server.isReady(), true);

  fs.renameSync(data, `${data}.away`);
  fs.mkdirSync(data);
  assert.match((await raised(server.client, 'DATA_DIRECTORY_LOST')).message, /the data directory \S+ of .* is lost/);
  const producer = await producerGivingUpOn(stack, server.url, 'NOT_AVAILABLE');
  await assert.rejects(producer.send(topic, 'after'), /is lost/);
  assert.deepEqual(await valuesOf(server.client), ['before']);
  assert.equal(await server.isReady(), false);
  const health = await run(server.url, 'cluster', 'health');
  assert.equal(health.code, 1);
  assert.match(health.stdout, /DATA_DIRECTORY_LOST/);
  assert.doesNotMatch((await server.stop()).stderr, /uncaught|timed out/);
  assert.deepEqual(fs.readdirSync(data), []);

  fs.renameSync(`${data}.away`, data);
  await using restarted = await startServer(data);
  assert.deepEqual(await valuesOf(restarted.client), ['before']);
});

test('a server restores the files that it uses while it is written to, and loses nothing when it is killed', async () => {
  await using stack = new AsyncDisposableStack();
  const data = temporaryFolder(stack);
  await using server = await startServer(data);
  await server.client.admin.topics.create(topic, { partitions: 2 });
  const writer = keepWriting(server.client);
  await writer.more();

  const [deleted, replaced] = filesIn(data, /\.log$/);
  const others = filesIn(data, /journal.(state|0\.journal)$|\.wal$|\.snapshot$|hard-state|format$/);
  fs.copyFileSync(replaced, `${data}/older`);
  await writer.more();
  fs.renameSync(`${data}/older`, replaced);
  fs.rmSync(dirname(deleted), { recursive: true });
  for (const path of others) fs.rmSync(path);
  const expected = [deleted, join(dirname(deleted), 'checkpoint'), ...others];
  const restored = () => server.stderr().match(/it has been restored/g)?.length ?? 0;
  await waitFor('the files', () => expected.every(fs.existsSync) && restored() > expected.length);
  await writer.more();
  await server.client.admin.topics.create('later');
  assert.deepEqual(new Set((await conditionsOf(server.client)).map(({ code }) => code)), new Set(['FILE_RESTORED']));
  const acknowledged = await writer.stop();
  await server.stop('SIGKILL');

  await using restarted = await startServer(data);
  assert.deepEqual(await valuesOf(restarted.client), acknowledged);
  await restarted.client.admin.topics.describe('later');
});

test('a sealed segment that is deleted, and an active one that is emptied, are repaired without a restart', async () => {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  const broker = { 'journal.write-bytes': 0, 'broker.scrub-bytes-per-second': 0 };
  await using fleet = await startFleet({ controllers: 1, brokers: 1, storage: { folder }, settings: { broker } });
  const { client } = fleet;
  await client.admin.topics.create(topic, {
    partitions: 1,
    config: { 'segment.bytes': '65536', 'retention.ms': '-1' },
  });
  const producer = client.producer({ compression: 'none' });
  for (let n = 0; n < 5; n++) await producer.send(topic, String(n).padEnd(40_000));
  // The restart closes the sealed segments, which could otherwise be restored. Scrubbing or retention would open them again.
  await fleet.broker(1).stop();
  await fleet.broker(1).start();
  await client.admin.listOffsets(topic, 'latest');
  const segments = filesIn(folder, /\.log$/);
  fs.rmSync(segments[0]);
  fs.truncateSync(segments[4]);
  const isBoth = async () => /offsets 0 to 0, 4 to 4/.test((await raised(client, 'BATCH_CORRUPT')).message);
  await waitFor('both segments to be reported', isBoth);
  await producer.send(topic, '5');

  const repair = await run(fleet.url, 'partition', 'repair', topic, '--unsafe-lose-records');
  assert.equal(repair.code, 0, repair.stderr);
  await cleared(client);
  const expected = ['1', '2', '3', '5'];
  assert.deepEqual(
    (await valuesOf(client)).map((value) => value.trim()),
    expected,
  );
  await fleet.broker(1).kill();
  await fleet.broker(1).start();
  assert.deepEqual(
    (await valuesOf(client)).map((value) => value.trim()),
    expected,
  );
});

test('a cluster fails over from a broker and a controller that lose their directories, and keeps every record', async () => {
  await using fleet = await startTestFleet({ controllers: 3, brokers: 3 });
  const { client, processes } = fleet;
  await client.admin.topics.create(topic, { partitions: 3, replicationFactor: 3 });
  const writer = keepWriting(client);
  await writer.more();
  const leaderId = async () =>
    (await client.admin.describeCluster()).controllers.find(({ leader }) => leader)?.controllerId;
  const controllerId = await leaderId();
  const brokerData = join(processes.dataFolder, 'broker-1');
  const controllerData = join(processes.dataFolder, `controller-${controllerId}`);

  for (const name of fs.readdirSync(brokerData)) fs.rmSync(join(brokerData, name), { recursive: true, maxRetries: 3 });
  fs.renameSync(controllerData, `${controllerData}.away`);
  const lost = async () => (await conditionsOf(client)).filter(({ code }) => code === 'DATA_DIRECTORY_LOST');
  await waitFor('both nodes to report', async () => (await lost()).length === 2, patiently);
  const inSync = async () =>
    (await client.admin.topics.describe(topic)).topic.partitions.map((each) => each.inSyncReplicas);
  await waitFor('the failover', async () => !(await inSync()).flat().includes(1), patiently);
  await waitFor('another leader', async () => ![undefined, controllerId].includes(await leaderId()), patiently);
  assert.equal((await raised(client, 'CONTROLLER_UNREACHABLE')).subject, `controller ${controllerId}`);
  await writer.more();
  const acknowledged = await writer.stop();
  assert.deepEqual(await valuesOf(client), acknowledged);
  assert.equal((await lost()).length, 2);
  assert.deepEqual([fs.readdirSync(brokerData), fs.existsSync(controllerData)], [[], false]);

  await processes.kill('broker', 1, 'SIGTERM');
  await processes.kill('controller', controllerId, 'SIGTERM');
  fs.renameSync(`${controllerData}.away`, controllerData);
  await processes.restart('controller', controllerId);
  await processes.restart('broker', 1);
  await cleared(client);
});
