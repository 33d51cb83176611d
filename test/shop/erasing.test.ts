/** A customer deletes her account. This uses the shop's topics and queues on three brokers, but in one process, for the test clock. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { zstdDecompressSync } from 'node:zlib';
import { codec, connect, NonRetriableError } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { readAll, restore, startBackedUp, storeDirectory } from '../backup/cluster.ts';
import { filesWithoutRow } from '../erasure/testing/file-kinds.ts';
import { features, firstPartitions } from './app/features.ts';

const users = ['ann', 'anna', 'bob'];
const topics = ['messages', 'members', 'carts'];
const places = [
  'a room',
  'a notice',
  'a cart',
  'an old cart',
  'a job',
  'a reminder',
  'a saved value',
  'an error',
  'a result',
];
const strings = { key: codec.string, value: codec.string };
const zstdMagic = Buffer.from('28b52ffd', 'hex');
const stepMs = 3_600_000;

/** The numbers make zstd encode the text, instead of storing it once as it is. */
const textOf = (user, place) => `${user}'s text in ${place} ${Array.from({ length: 200 }, (_, at) => at * at)}`;

/** Yields the file, and whatever decompresses at any position in it, so that it depends on no format of ours. */
function* contentsOf(bytes) {
  yield bytes;
  for (let at = bytes.indexOf(zstdMagic); at >= 0; at = bytes.indexOf(zstdMagic, at + 1)) {
    try {
      yield zstdDecompressSync(bytes.subarray(at));
    } catch {
      // The magic number was a coincidence.
    }
  }
}

/** Returns the places whose text of this user is in any file, each with the path of one such file. */
function search(directory, user) {
  const found = {};
  for (const name of readdirSync(directory, { recursive: true })) {
    try {
      for (const bytes of contentsOf(readFileSync(join(directory, name))))
        for (const place of places) if (bytes.includes(`${user}'s text in ${place}`)) found[place] = name;
    } catch (error) {
      if (!['EISDIR', 'ENOENT', 'ENXIO'].includes(error.code)) throw error;
    }
  }
  return found;
}

async function printLabel(job) {
  await job.updateValue(textOf(job.key, 'a saved value'));
  if (job.id.endsWith('bad')) throw new NonRetriableError(textOf(job.key, 'an error'));
  return textOf(job.key, 'a result');
}

async function visit({ client, url, security }, user) {
  const all = { operation: 'ALL', resourceType: 'key' };
  const scope = [
    { ...all, resourceName: 'messages', keysFrom: 'members' },
    { ...all, resourceName: 'carts', keyPrefix: `${user}/` },
    { ...all, resourceName: 'labels', key: user },
  ];
  const { token } = await client.createToken({ subject: user, scope });
  await using page = await connect({ url, tls: { ca: security.ca }, auth: { token } });
  await page.producer().send('messages', textOf(user, 'a room'), { key: 'lobby' });
  await using carts = await page.table('carts', { ...strings, onlyKeys: { prefix: `${user}/` } });
  for (const place of ['an old cart', 'a cart']) await carts.set(`${user}/1`, textOf(user, place));
  const labels = page.queue('labels', strings);
  await labels.result(await labels.add(textOf(user, 'a job'), { key: user, jobId: 'good' }));
  await assert.rejects(labels.result(await labels.add(textOf(user, 'a job'), { key: user, jobId: 'bad' })), /an error/);
}

async function fill(fleet) {
  const { client } = fleet;
  const settings = Object.assign({}, ...features.map((feature) => ({ ...feature.topics, ...feature.queues })));
  for (const topic of topics)
    await client.admin.topics.create(topic, {
      partitions: firstPartitions,
      config: { ...settings[topic], erasable: true },
    });
  await client.admin.queues.create('labels', {
    ...settings.labels,
    keepResultsMs: 7 * 86_400_000,
    partitions: firstPartitions,
  });
  await using _worker = client.queue('labels', strings).work(printLabel);
  await using producer = client.producer({ compression: 'zstd' });
  await producer.send(users.map((user) => ({ topic: 'members', key: `${user}/lobby`, value: '' })));
  for (const user of users) await visit(fleet, user);
  const forAll = (topic, place) => users.map((key) => ({ topic, partition: 0, key, value: textOf(key, place) }));
  await producer.send(forAll('messages', 'a notice'));
  const headers = { 'fleetmq-delay-ms': String(30 * 86_400_000) };
  await producer.send(forAll('labels', 'a reminder').map((job) => ({ ...job, headers })));
  await client.admin.backup.sync();
}

/** Returns all that the application can read, as one line for each record, row and job. */
async function readShop(client) {
  const entries = await readAll(client, 'messages');
  for (const name of ['members', 'carts']) {
    await using table = await client.table(name, strings);
    entries.push(...table);
  }
  for (const state of ['delayed', 'dead', 'completed'])
    entries.push(...(await Array.fromAsync(client.admin.queues.jobs('labels', { state }))));
  function asText(name, value) {
    if (this[name] instanceof Uint8Array) return Buffer.from(this[name]).toString();
    return typeof value === 'bigint' ? String(value) : value;
  }
  return entries.map((entry) => JSON.stringify(entry, asText)).sort();
}

test("by the stated time, no file or object has the customer's text, and all other data is equal, also after a restore", async () => {
  using disks = storeDirectory();
  using store = storeDirectory();
  let expected = [];
  {
    const broker = { 'backup.retention-ms': '2d', 'broker.compaction-check-ms': 200 };
    await using fleet = await startBackedUp(store.path, {
      brokers: 3,
      broker,
      secure: true,
      storage: { folder: disks.path },
    });
    const { client, clock, security } = fleet;
    await fill(fleet);
    for (const { path } of [disks, store]) assert.deepEqual(Object.keys(search(path, 'ann')).sort(), places.toSorted());
    assert.deepEqual([...filesWithoutRow('server', disks.path), ...filesWithoutRow('store', store.path)], []);
    expected = (await readShop(client)).filter((line) => !/\bann\b/.test(line));
    assert.equal(expected.length, 14);

    await client.revokeTokens({ subject: 'ann' });
    const login = ['--tls-ca', security.caFile, '--user', security.user, '--password-file', security.passwordFile];
    const command = [
      'erase',
      ...topics,
      'labels',
      '--subject',
      'ann',
      '--key',
      'ann',
      '--key-prefix',
      'ann/',
      '-o',
      'json',
      ...login,
    ];
    const run = async (flag) => JSON.parse(await commandsFor(fleet.url).succeed([...command, flag]));
    const { goneByMs, topics: outcomes } = await run('--yes');
    assert.deepEqual(
      outcomes.map(({ count }) => count),
      [2, 1, 2, 3],
    );
    assert.equal((await run('--status')).isGone, false);
    while (clock.wallMs() < goneByMs) {
      clock.advance(Math.ceil(Math.min(stepMs, goneByMs - clock.wallMs())));
      await client.admin.backup.sync();
    }
    await waitFor('the status to confirm it', async () => (await run('--status')).isGone, { intervalMs: 1_000 });
    for (const { path } of [disks, store]) assert.deepEqual(search(path, 'ann'), {});
    assert.deepEqual(await readShop(client), expected);
  }
  await using restored = await startBackedUp(store.path);
  await restore(restored.client, { confirmOpen: true });
  assert.deepEqual(await readShop(restored.client), expected);
});
