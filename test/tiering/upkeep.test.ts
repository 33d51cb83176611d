/** The only copy is watched, a small disk is relieved, and nobody deletes the history by accident. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { execute } from '../../apps/cli/src/testing/terminal.ts';
import { DiskPressure } from '../../services/broker/src/shell/tiering/disk-pressure.ts';
import { DirectoryStore } from '../../services/broker/src/stores/directory-store.ts';
import { numbered, storeDirectory, valuesOf, write } from '../backup/cluster.ts';
import { cleared, conditionsOf, raised } from '../health/conditions.ts';
import { offsetsOfObject, patiently, remoteObjects, startOf, startTiered, topic, untilOffloaded } from './cluster.ts';

const [hourMs, mib] = [3_600_000, 1024 * 1024];
const values = numbered(0, 60, 800);

async function fill({ client }) {
  await write(client, topic, values);
  await untilOffloaded(client);
  await client.admin.backup.sync();
}

test('objects that nobody reads are reported with their offsets until they are back or given up', async (t) => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path, { config: { 'retention.ms': '365d' } });
  const { client, clock } = fleet;
  await fill(fleet);
  const [first, second, , truncated] = remoteObjects(store.path);
  const intact = readFileSync(truncated);
  for (const path of [first, second]) rmSync(path);
  truncateSync(truncated, 10);
  const [[, gapEnd], [start, end]] = [second, truncated].map(offsetsOfObject);

  clock.advance(6 * hourMs);
  const { message, subject } = await raised(client, 'REMOTE_RECORDS_MISSING');
  assert.equal(subject, `topic ${topic}`);
  assert.ok(message.startsWith(`offsets 0 to ${gapEnd - 1}, ${start} to ${end - 1} of events-0 are missing`), message);

  await fleet.broker(1).stop();
  const list = t.mock.method(DirectoryStore.prototype, 'list');
  await fleet.broker(1).start();
  await raised(client, 'REMOTE_RECORDS_MISSING');
  const listings = () => list.mock.calls.filter(({ arguments: [prefix] }) => /\/remote\/./.test(prefix)).length;
  const [before, sinceMs] = [listings(), clock.monotonicMs()];
  for (let round = 0; round < 20; round++) await client.admin.backup.sync();
  // Retention and expiry each list once, and the audit twice a minute.
  assert.ok(listings() - before <= 3 + (clock.monotonicMs() - sinceMs) / 30_000, `${listings() - before} listings`);

  writeFileSync(truncated, intact);
  const remaining = `give up all records before offset ${gapEnd}`;
  await waitFor(
    remaining,
    async () => {
      clock.advance(5_000);
      return (await conditionsOf(client)).some((each) => each.message.endsWith(remaining));
    },
    patiently,
  );
  await client.admin.deleteRecords([{ topic, partition: 0, beforeOffset: gapEnd }]);
  await cleared(client);
  assert.deepEqual(await valuesOf(client, topic), values.slice(gapEnd));
});

const sixHours = { 'local.retention.bytes': '-2', 'local.retention.ms': '6h', 'segment.bytes': '128MiB' };

async function writeBytes({ client }, name, count) {
  await using producer = client.producer({ deliveryTimeoutMs: 120_000 });
  for (let index = 0; index < count; index++) await producer.send(name, randomBytes(mib / 4));
}

test('a burst that exceeds the disk moves to the store early, unless the topic keeps its records local', async () => {
  using store = storeDirectory();
  const broker = { 'backup.chunk-bytes': '2 MiB', 'limits.disk-headroom-bytes': '2 MiB' };
  await using fleet = await startTiered(store.path, { broker, config: sixHours, memoryBytesMax: 24 * mib });
  const { admin } = fleet.client;
  await admin.topics.create('local', { partitions: 1, config: { 'remote.storage.enable': 'true' } });
  await writeBytes(fleet, 'local', 8);
  await writeBytes(fleet, topic, 8);
  await admin.backup.sync();
  assert.deepEqual(remoteObjects(store.path), []);

  await writeBytes(fleet, topic, 200);
  assert.match((await raised(fleet.client, 'OFFLOADING_EARLY')).message, /broker 1 is short of disk space/);
  assert.equal((await admin.listOffsets('local', 'latest', { sizes: true }))[0].remoteBytes, 0);
  assert.equal(
    (await Array.fromAsync(fleet.client.consumer({ topic, from: 'earliest', until: 'end' }), () => 1)).length,
    208,
  );
  await admin.topics.configure(topic, { config: { 'local.retention.ms': '1m' } });
  fleet.clock.advance(hourMs);
  await untilOffloaded(fleet.client);
  fleet.clock.advance(hourMs);
  await cleared(fleet.client);
});

test("a leader with a large disk offloads early for a follower's small one", async (t) => {
  using store = storeDirectory();
  const options = { brokers: 2, replicationFactor: 2, broker: { 'backup.chunk-bytes': '2 MiB' }, config: sixHours };
  await using fleet = await startTiered(store.path, options);
  const { leaderId } = (await fleet.client.admin.topics.describe(topic)).topic.partitions[0];
  const leaders = new WeakSet();
  const { firstShort } = DiskPressure.prototype;
  t.mock.method(DiskPressure.prototype, 'firstShort', function (replicas) {
    leaders.add(this);
    return firstShort.call(this, replicas);
  });
  let isKnown = false;
  t.mock.getter(DiskPressure.prototype, 'isShort', function () {
    isKnown ||= leaders.has(this);
    return isKnown && !leaders.has(this);
  });
  await writeBytes(fleet, topic, 8);
  const { message } = await raised(fleet.client, 'OFFLOADING_EARLY');
  assert.match(message, new RegExp(`broker ${3 - leaderId} is short`));
  await waitFor('an object', () => remoteObjects(store.path).length > 0, patiently);
});

test('on a terminal, a change that deletes remote records says how many and asks', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path);
  await fill(fleet);
  const remote = offsetsOfObject(remoteObjects(store.path).at(-1))[1];
  const ask = (line, stdin = 'n\n', isTty = true) => execute(line.split(' '), { url: fleet.url, stdin, isTty });
  const off = `topic alter ${topic} -c remote.storage.enable=false -c remote.log.delete.on.disable=true`;
  for (const [line, expected] of [
    [`topic alter ${topic} -c retention.ms=1`, remote],
    ['cluster alter -c retention.ms=1', remote],
    [`topic alter ${topic} -c retention.bytes=${30 * 900}`, 30],
    [off, remote],
  ]) {
    const { code, err } = await ask(line);
    const [, count] = /This will delete about (\d+) records \(.*\) of topic events from tiered storage/.exec(err) ?? [];
    assert.ok(code === 2 && Math.abs(count - expected) <= 6, `${line}: ${expected} expected, ${code}, ${err}`);
  }
  assert.equal(await startOf(fleet.client), 0);

  for (const line of ['retention.ms=1d', 'local.retention.bytes=2048', 'retention.ms=1 --dry-run']) {
    const { code, err } = await ask(`topic alter ${topic} -c ${line}`);
    assert.ok(code === 0 && !err.includes('This will'), `${line}: ${err}`);
  }
  assert.equal((await ask(`topic alter ${topic} -c retention.bytes=${40 * 900}`, '', false)).code, 0);
  assert.equal((await ask(`topic alter ${topic} -c retention.bytes=${30 * 900} --yes`, '')).code, 0);
  assert.equal((await ask(off, 'y\n')).code, 0);
  await waitFor('the deletion', async () => (await startOf(fleet.client)) >= remote, patiently);
});

test('a deleted topic leaves nothing in the store after the steps that erase it', async () => {
  using store = storeDirectory();
  await using fleet = await startTiered(store.path, { broker: { 'backup.retention-ms': '1d' } });
  const { client, clock } = fleet;
  await using producer = client.producer({ compression: 'none' });
  for (const value of values) await producer.send(topic, `secret ${value}`);
  await untilOffloaded(client);
  await client.admin.backup.sync();
  const holders = () =>
    readdirSync(store.path, { recursive: true, withFileTypes: true }).filter(
      (each) => each.isFile() && readFileSync(join(each.parentPath, each.name)).includes('secret'),
    );
  assert.notEqual(holders().length, 0);
  await client.admin.topics.delete(topic);
  for (let hour = 0; hour < 25; hour++) {
    await client.admin.backup.sync();
    clock.advance(hourMs);
  }
  await waitFor('the expiry', () => holders().length === 0, patiently);
  assert.deepEqual(remoteObjects(store.path), []);
  await assert.rejects(client.admin.backup.plan({ topic }), { code: 'BACKUP_NOT_FOUND' });
});
