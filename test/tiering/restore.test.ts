/** Restores that open tiered topics first, read their old records in place, and copy those in the background. */
import assert from 'node:assert/strict';
import { cpSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { Identity } from '../../services/broker/src/shell/backup/continuity/identity.ts';
import { Archive } from '../../services/broker/src/shell/store/archive.ts';
import { DirectoryStore } from '../../services/broker/src/stores/directory-store.ts';
import { numbered, readAll, restore, storeDirectory, valuesOf, write } from '../backup/cluster.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';
import {
  offsetsOfObject,
  patiently,
  remoteObjects,
  startOf,
  startTiered,
  tiered,
  topic,
  untilOffloaded,
} from './cluster.ts';

const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const values = numbered(0, 60, 3_000);
const startMs = Date.now() - 3_600_000;

/** The backup of a lost cluster. `mixed` has two transactions that span its objects, and end in its recent records. */
const original = stack.use(storeDirectory());
const lost = await (async () => {
  await using fleet = await startTiered(original.path, { broker: { 'backup.chunk-bytes': '4 KiB' } });
  const { client } = fleet;
  for (const name of ['short', 'mixed']) await client.admin.topics.create(name, { partitions: 1, config: tiered });
  await client.admin.topics.create('plain', { partitions: 1 });
  await write(client, topic, values);
  await write(client, 'short', values.slice(0, 6));
  await write(client, 'plain', values.slice(0, 40));
  await using commits = client.transactionalProducer({ transactionalId: 'commits' });
  await using aborts = client.transactionalProducer({ transactionalId: 'aborts' });
  const abort = new Error('abort');
  await commits.transaction(async (kept) => {
    const aborted = aborts.transaction(async (dropped) => {
      for (const [index, value] of values.slice(0, 16).entries())
        await (index % 2 ? dropped : kept).send({ topic: 'mixed', value, timestamp: startMs + 1_000 * index });
      throw abort;
    });
    await assert.rejects(aborted, abort);
  });
  for (const name of [topic, 'short', 'mixed']) await untilOffloaded(client, name);
  await client.admin.backup.sync();
  const [{ clusterId }] = await client.admin.backup.list();
  const { topicId } = (await client.admin.topics.describe(topic)).topic;
  const decisionsId = (await client.admin.topics.describe('__transactions')).topic.topicId;
  return { clusterId, topicId, decisionsId, mixed: await readAll(client, 'mixed') };
})();

function copyOfBackup() {
  const store = storeDirectory();
  cpSync(original.path, store.path, { recursive: true });
  return store;
}

const startEmpty = (path: string, options = {}) => startTiered(path, { topics: {}, ...options });
const oldObjects = (path: string) => remoteObjects(path).filter((each) => each.includes(lost.topicId));
const removeLost = (path: string) => rmSync(join(path, lost.clusterId), { recursive: true });

/** Fails the writes whose keys match, until it is disposed. */
function refuseWrites(t, pattern = /\/remote\//) {
  const { put } = DirectoryStore.prototype;
  const { mock } = t.mock.method(DirectoryStore.prototype, 'put', function (key, ...rest) {
    if (pattern.test(key)) return Promise.reject(new DomainError('BACKUP_STORE_FAILED', 'the store is full'));
    return put.call(this, key, ...rest);
  });
  return { [Symbol.dispose]: () => mock.restore() };
}

/** Resolves once the topics are open, with a function that resumes the restore and waits for its outcome. */
async function open({ admin: { backup } }, options = {}) {
  const { restoreId } = await backup.plan(options);
  const watching = new AbortController();
  const onProgress = ({ isOpen }) => isOpen && watching.abort();
  await backup
    .restore(restoreId, { signal: watching.signal, onProgress })
    .catch((error) => watching.signal.aborted || Promise.reject(error));
  assert.ok(watching.signal.aborted, 'the topics have not opened');
  const until = (what: string, holds) =>
    waitFor(what, async () => [await backup.progress(restoreId)].find(holds), patiently);
  return { restoreId, until, finish: (more = {}) => backup.restore(restoreId, more) };
}

const conditionsOf = async ({ admin }) => JSON.stringify(await admin.conditions());

test('ten times the history takes no more requests before the first write', async (t) => {
  using store = copyOfBackup();
  await using fleet = await startEmpty(store.path);
  const { client } = fleet;
  const calls = ['get', 'list'].map((name) => t.mock.method(DirectoryStore.prototype, name).mock);
  const counts = [];
  const listed = [];
  // This is the last step before the topics open.
  t.mock.method(Identity.prototype, 'recordOrigin', async () => {
    const keys = calls.flatMap((mock) => mock.calls).map(({ arguments: [key] }) => key);
    counts.push(keys.filter((key) => key.startsWith(`${lost.clusterId}/remote/`)).length);
    const lists = calls[1].calls.filter(({ arguments: [key] }) =>
      key.startsWith(`${lost.clusterId}/chunks/${lost.topicId}`),
    );
    listed.push(...(await Promise.all(lists.map(({ result }) => result))).map(({ length }) => length));
  });
  for (const name of ['short', topic]) {
    for (const mock of calls) mock.resetCalls();
    const { finish } = await open(client, { topic: name });
    await write(client, name, ['new']);
    assert.equal((await finish()).state, 'done');
  }
  const [short, long] = [counts[0], counts.at(-1)];
  assert.ok(short > 0 && long <= short + 1 && long < 5, `${short} and ${long} requests for old objects`);
  assert.ok(Math.max(...listed) < 20, `listings of ${listed} chunks`);
  removeLost(store.path);
  assert.deepEqual(await valuesOf(client, topic), [...values, 'new']);
});

test('transactions and times are read alike in place, from the copies, and after another restore', async (t) => {
  using store = copyOfBackup();
  await using fleet = await startEmpty(store.path, { brokers: 2 });
  const { client } = fleet;
  await using wire = await connectWire(fleet.url);
  const check = async (name: string) => {
    assert.deepEqual(await readAll(client, name), lost.mixed);
    assert.equal((await client.admin.listOffsets(name, new Date(startMs + 3_500)))[0].offset, 4);
    const offsets = [];
    await waitFor('the Kafka records', async () => {
      const { records } = await wire.fetch(name, (offsets.at(-1) ?? -1) + 1, { isolationLevel: 1 });
      return offsets.push(...records.map(({ offset }) => Number(offset))) >= 8;
    });
    assert.deepEqual(offsets, [0, 2, 4, 6, 8, 10, 12, 14]);
  };
  using full = refuseWrites(t);
  const { until, finish } = await open(client, { topic: 'mixed', replicationFactor: 2 });
  await check('mixed');
  const stalled = await until('the failure', ({ retrying }) => /the store is full/.test(retrying));
  assert.ok(stalled.state === 'running' && stalled.restoredOffsets < stalled.totalOffsets);
  for (const id of [1, 2]) {
    await fleet.broker(id).stop();
    await fleet.broker(id).start();
  }
  full[Symbol.dispose]();
  const done = await finish();
  assert.deepEqual([done.state, done.restoredOffsets], ['done', done.totalOffsets]);
  removeLost(store.path);
  await check('mixed');

  await client.admin.backup.sync();
  assert.deepEqual((await client.admin.backup.verify()).problems, []);
  await restore(client, { topic: 'mixed', as: 'borrowed' });
  await check('borrowed');
  await client.admin.backup.sync();
  await restore(client, { topic: 'borrowed', as: 'replayed', config: { 'remote.storage.enable': 'false' } });
  await check('replayed');
});

test("a restore is done only once the cluster's own backup no longer needs the source", async (t) => {
  using store = copyOfBackup();
  let clusterId: string;
  {
    await using second = await startEmpty(store.path, { broker: { 'backup.interval-ms': '1h' } });
    const { backup } = second.client.admin;
    using noCopies = refuseWrites(t);
    const { restoreId, until, finish } = await open(second.client, { topic: 'short' });
    await backup.sync();
    ({ clusterId } = (await backup.list()).find(({ isOwn }) => isOwn));
    noCopies[Symbol.dispose]();
    using noPoints = refuseWrites(t, /\/points\//);
    const { state } = await until(
      'the copies',
      ({ state, retrying }) => state === 'done' || /backup yet/.test(retrying),
    );
    assert.deepEqual([state, (await backup.status()).restoreIds], ['running', [restoreId]]);
    noPoints[Symbol.dispose]();
    await backup.sync();
    assert.equal((await finish()).state, 'done');
    assert.deepEqual((await backup.status()).restoreIds, []);

    assert.equal((await restore(second.client, { topic, clusterId: lost.clusterId })).state, 'done');
    removeLost(store.path);
    await second.broker(1).kill();
  }
  await using third = await startEmpty(store.path);
  assert.equal((await restore(third.client, { clusterId })).state, 'done');
  assert.deepEqual(await valuesOf(third.client, topic), values);
});

test('a cluster that dies during its copy can be restored, and so can that time once the source is gone', async (t) => {
  using store = copyOfBackup();
  using full = refuseWrites(t);
  let clusterId: string;
  {
    await using second = await startEmpty(store.path);
    await open(second.client);
    await write(second.client, topic, ['second']);
    await second.client.admin.backup.sync();
    ({ clusterId } = (await second.client.admin.backup.list()).find(({ isOwn }) => isOwn));
  }
  await using third = await startEmpty(store.path);
  const { client } = third;
  const { finish } = await open(client, { clusterId });
  const at = await client.admin.backup.sync();
  assert.deepEqual(await valuesOf(client, topic), [...values, 'second']);
  full[Symbol.dispose]();
  assert.equal((await finish()).state, 'done');
  await client.admin.backup.sync();
  removeLost(store.path);
  assert.deepEqual(await readAll(client, 'mixed'), lost.mixed);
  assert.equal((await restore(client, { topic, as: 'earlier', at })).state, 'done');
  assert.deepEqual(await valuesOf(client, 'earlier'), [...values, 'second']);
});

test('lost objects block the copy with their offsets, until they are put back, deleted or skipped', async (t) => {
  using store = copyOfBackup();
  await using fleet = await startEmpty(store.path);
  const { client } = fleet;
  using full = refuseWrites(t);
  const { until, finish } = await open(client, { topic });
  const [deleted, returned, skipped, corrupted] = [3, 8, 13, 18].map((index) => oldObjects(store.path)[index]);
  const aside = join(store.path, basename(returned));
  renameSync(returned, aside);
  for (const path of [deleted, skipped]) rmSync(path);
  const bytes = readFileSync(corrupted);
  writeFileSync(corrupted, bytes.with(-100, bytes.at(-100) ^ 1));
  full[Symbol.dispose]();
  const offsetsOf = ({ problems }) => problems.map(({ startOffset, endOffset }) => [startOffset, endOffset]);
  const blockedAt = (path: string) =>
    until(
      `the block at ${path}`,
      (now) => now.state === 'blocked' && now.isOpen && String(offsetsOf(now)) === String(offsetsOfObject(path)),
    );

  await blockedAt(deleted);
  await waitFor(
    'the condition',
    async () => /REMOTE_RECORDS_MISSING[^}]*--partial/.test(await conditionsOf(client)),
    patiently,
  );
  await assert.rejects(valuesOf(client, topic), { code: 'BACKUP_CORRUPT', offset: offsetsOfObject(deleted)[0] });
  const start = offsetsOfObject(deleted)[1];
  await client.admin.deleteRecords([{ topic, partition: 0, beforeOffset: start }]);
  await blockedAt(returned);
  renameSync(aside, returned);
  await blockedAt(skipped);

  const done = await finish({ partial: true });
  const end = offsetsOfObject(corrupted)[1];
  const gaps = [offsetsOfObject(skipped), [end - 1, end]];
  assert.deepEqual([done.state, offsetsOf(done)], ['done', gaps]);
  removeLost(store.path);
  const kept = values.filter(
    (_, offset) => offset >= start && !gaps.some(([from, to]) => from <= offset && offset < to),
  );
  assert.deepEqual(await valuesOf(client, topic), kept);
});

test('a plan finds a lost directory, and a partial restore skips nothing while its source is unmounted', async (t) => {
  using source = copyOfBackup();
  using own = storeDirectory();
  await using fleet = await startEmpty(own.path, { broker: { 'backup.restore-url': pathToFileURL(source.path).href } });
  const { client } = fleet;
  const [directory, aside] = [join(source.path, lost.clusterId), join(own.path, 'aside.d')];
  renameSync(join(directory, 'remote'), aside);
  assert.equal((await client.admin.backup.plan({ topic })).problems[0].startOffset, 0);
  renameSync(aside, join(directory, 'remote'));

  using full = refuseWrites(t);
  const { until, finish } = await open(client, { topic });
  assert.deepEqual(await valuesOf(client, topic), values);
  const finishing = finish({ partial: true });
  renameSync(directory, aside);
  const waiting = await until('the failure', ({ retrying }) => /cannot restore offsets 0 to/.test(retrying));
  assert.deepEqual([waiting.state, waiting.problems], ['running', []]);
  renameSync(aside, directory);
  full[Symbol.dispose]();
  assert.deepEqual((await finishing).problems, []);
  removeLost(source.path);
  assert.deepEqual(await valuesOf(client, topic), values);
});

test('a failing copy is a condition, retention still applies, and deleting the topic cancels the restore', async (t) => {
  using store = copyOfBackup();
  await using fleet = await startEmpty(store.path);
  const { client } = fleet;
  using _full = refuseWrites(t);
  const { restoreId, until } = await open(client, { topic });
  assert.deepEqual((await client.admin.backup.status()).restoreIds, [restoreId]);
  await waitFor(
    'the condition',
    async () => {
      fleet.clock.advance(5_000);
      return /TIERING_FAILING.*restored records cannot be copied/.test(await conditionsOf(client));
    },
    patiently,
  );
  await client.admin.topics.configure(topic, { config: { 'retention.bytes': '60000' } });
  await waitFor('retention', async () => (await startOf(client)) > 30, patiently);
  await client.admin.topics.delete(topic);
  await until('the cancellation', ({ state }) => state === 'inactive');
  assert.ok(oldObjects(store.path).every(existsSync));
});

test("an idle cluster's copy continues after a deposed coordinator has announced its term", async (t) => {
  using store = copyOfBackup();
  await using fleet = await startEmpty(store.path);
  const { backup } = fleet.client.admin;
  using full = refuseWrites(t);
  const { until } = await open(fleet.client, { topic: 'short' });
  await backup.sync();
  const { clusterId } = (await backup.list()).find(({ isOwn }) => isOwn);
  writeFileSync(join(store.path, clusterId, 'term'), '1');
  full[Symbol.dispose]();
  await until('the copy', ({ state }) => state === 'done');
});

test('a cluster whose store is read-only restores a history that fits to its disks', async (t) => {
  using store = copyOfBackup();
  using _readOnly = refuseWrites(t, /./);
  await using fleet = await startEmpty(store.path);
  const { state, plan } = await restore(fleet.client, { topic });
  assert.equal(state, 'done');
  assert.match(plan.notes.join(), /backup is failing/);
  assert.deepEqual(await valuesOf(fleet.client, topic), values);
});

test('a restore that ends before a commit hides its records in the store too', async (t) => {
  using store = copyOfBackup();
  await using fleet = await startEmpty(store.path);
  const { readPoint } = Archive.prototype;
  t.mock.method(Archive.prototype, 'readPoint', async function (...args) {
    const point = await readPoint.apply(this, args);
    // The commit marker of `mixed` is at offset 17, and the coordinator's decision at offset 5 of its log.
    for (const position of point.positions.values()) {
      if (position.remote && position.cutOffset === 18) Object.assign(position, { cutOffset: 17, endOffset: 17 });
      if (position.topicId === lost.decisionsId && position.cutOffset > 5)
        Object.assign(position, { cutOffset: 5, endOffset: 5 });
    }
    return point;
  });
  assert.equal((await restore(fleet.client, { topic: 'mixed' })).state, 'done');
  assert.deepEqual(await readAll(fleet.client, 'mixed'), []);
});

test('a drill with a shorter retention downloads only what that keeps', async (t) => {
  const settings = { broker: { 'backup.restore-url': pathToFileURL(original.path).href } };
  await using fleet = await startEmpty(original.path, { settings });
  const { client } = fleet;
  const { mock } = t.mock.method(DirectoryStore.prototype, 'get');
  const downloads = () =>
    mock.calls.filter(({ arguments: [key] }) => /\/(remote|chunks)\//.test(key) && key.includes(lost.topicId)).length;
  await restore(client, { topic, as: 'expired', config: { 'retention.ms': '1' } });
  assert.equal(downloads(), 0);
  for (const [name, all] of [
    [topic, values],
    ['plain', values.slice(0, 40)],
  ]) {
    const { plan } = await restore(client, { topic: name, config: { 'retention.bytes': '30000' } });
    const [{ offsetCount }] = plan.topics;
    assert.ok(offsetCount >= 10 && offsetCount <= 14, `${offsetCount} offsets of ${name}`);
    assert.deepEqual((await valuesOf(client, name)).slice(-10), all.slice(-10));
  }
  assert.ok(downloads() <= 14, `${downloads()} downloads`);
});
