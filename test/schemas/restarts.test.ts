/** Schemas and loads of protobuf topics while real processes are killed. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { valueCodecOf } from '@fleetmq/client/formats';
import { connect } from '@fleetmq/client/node';
import { buildOrder } from '@fleetmq/schema/testing';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { bytesOf, jsonLines } from '../load/testing/load.ts';

const flags = { controller: ['--raft.snapshot-entries=10'] };
const fleet = await startTestFleet({ controllers: 1, brokers: 1, flags });
const direct = await connect({ brokers: fleet.brokers });
after(async () => {
  await direct.close();
  await fleet[Symbol.asyncDispose]();
});
const { client, processes } = fleet;
const { admin } = client;
const fields = 'int32 n = 1; string city = 2;';
const enforced = { 'schema.enforce': 'true' };

test('versions and their numbering survive a snapshot and a restart of every process', async () => {
  await admin.topics.create('kept', { partitions: 1, config: enforced });
  await admin.schemas.set('kept', buildOrder(fields));
  await admin.schemas.set('kept', buildOrder('bool gift = 1;'), { force: true });
  await admin.schemas.set('kept', buildOrder('bool gift = 1; bool paid = 2;'));
  await admin.schemas.delete('kept', { version: 3 });
  const versions = await admin.schemas.versions('kept');
  const snapshots = () =>
    readdirSync(join(processes.dataFolder, 'controller-1'), { recursive: true }).filter((name) => /snap/.test(name));
  const earlier = snapshots();
  for (let index = 0; index < 25; index++)
    await admin.topics.configure('kept', { config: { 'retention.ms': `${1e9 + index}` } });
  await waitFor('a new snapshot', () => snapshots().some((name) => !earlier.includes(name)));

  const roles = ['controller', 'broker', 'gateway'];
  for (const role of roles) await processes.kill(role, 1);
  for (const role of roles) await processes.restart(role, 1);
  await fleet.waitForActiveBrokers(1, 60_000);
  assert.deepEqual(await admin.schemas.versions('kept'), versions);
  await using producer = client.producer();
  await assert.rejects(producer.send('kept', 'text'), { code: 'SCHEMA_VIOLATION', message: /version 2/ });
  assert.equal((await admin.schemas.set('kept', buildOrder('bool gift = 1; int32 n = 2;'))).version, 4);
});

test('a load stores each row once although its gateway is killed and the schema gets a new version', async () => {
  // With small batches a chunk takes many writes, so a kill at the sight of new records lands between two of them.
  await admin.topics.create('loaded', { partitions: 3, config: { ...enforced, 'max.message.bytes': '4096' } });
  await admin.schemas.set('loaded', buildOrder(fields));
  const lines = jsonLines(60_000);
  const load = (signal) => client.load('loaded', bytesOf(lines), { format: 'ndjson', loadId: 'orders', signal });
  const stopping = new AbortController();
  const interrupted = assert.rejects(load(stopping.signal), { code: 'CANCELLED' });
  const stored = async () =>
    (await direct.admin.listOffsets('loaded', 'latest')).reduce((sum, { offset }) => sum + Number(offset), 0);
  await waitFor('some rows', async () => (await stored()) > 5_000, { intervalMs: 1 });
  await processes.kill('gateway', 1);
  stopping.abort();
  await interrupted;
  await processes.restart('gateway', 1);
  await admin.schemas.set('loaded', buildOrder(`${fields} bool gift = 3;`));
  const { records: total, earlierRecords } = await load();
  assert.ok(total === lines.length && earlierRecords < total, `${earlierRecords} of ${total}`);

  const { decode } = valueCodecOf(await admin.schemas.get('loaded'));
  const records = direct.consumer({ topic: 'loaded', from: 'earliest', until: 'end', isolation: 'uncommitted' });
  const rows = await Array.fromAsync(records, ({ valueBytes }) => JSON.parse(decode(valueBytes).json));
  assert.deepEqual(
    rows.sort((a, b) => a.n - b.n).map(({ n, city }) => JSON.stringify({ n, city })),
    lines,
  );
});
