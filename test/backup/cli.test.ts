/** An operator uses `fleetmq backup` against `fleetmq server`. The tests share one server and build on each other. */
import assert from 'node:assert/strict';
import { readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { type Client, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { fleetmq } from '../deploy/testing/command.ts';
import { numbered, objectsOf, startBackedUp, storeDirectory, valuesOf } from './cluster.ts';

const isoTime = String.raw`\d{4}-\d\d-\d\dT[\d:]{8}\.\d{3}Z`;
const start = (url: string, line: string) => fleetmq(line.split(' '), { FLEETMQ_URL: url });

/** Runs a command, checks its exit code, and returns its output. */
async function run(url: string, line: string, expected = 0) {
  const { code, stdout, stderr } = await start(url, line).ended;
  assert.equal(code, expected, `fleetmq ${line}\n${stdout}\n${stderr}`);
  return { stdout, stderr };
}

test('without backup.url, the commands say how to set it, and the cluster is healthy', async () => {
  await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: {} } });
  for (const line of ['backup status', 'backup restore --yes']) {
    assert.match((await run(fleet.url, line, 1)).stderr, /BACKUP_OFF.*\n.*set backup\.url/);
  }
  assert.match((await run(fleet.url, 'cluster health')).stdout, /^healthy.*\nbackup: off$/);
  assert.match((await run(fleet.url, 'topic delete orders --dry-run')).stdout, /permanently delete topic orders/);
});

test('fleetmq dev turns backup on', async () => {
  using directory = storeDirectory();
  const backup = pathToFileURL(join(directory.path, 'store')).href;
  const size = ['--controllers=1', '--brokers=1', '--free-ports'];
  await using dev = fleetmq(['dev', ...size, `--data=${join(directory.path, 'data')}`, '--backup.url', backup]);
  const { gateway } = await dev.ready();
  await run(gateway.url, 'backup sync');
  const { state, url } = JSON.parse((await run(gateway.url, 'backup status -o json')).stdout);
  assert.deepEqual([state, url], ['current', backup]);
  await dev.stop();
});

describe('a single node with a backup', () => {
  const stack = new AsyncDisposableStack();
  const values = numbered(0, 6, 5_000);
  let store: string;
  let url: string;
  let client: Client;
  let earlier: string;
  let chunk: { path: string; bytes: Buffer };

  async function write(topic: string, some: readonly string[]) {
    await using producer = client.producer({ compression: 'none' });
    for (const value of some) await producer.send({ topic, partition: 0, value });
  }

  function corrupt() {
    const bytes = Buffer.from(chunk.bytes);
    bytes[bytes.indexOf('5.....') + 100] ^= 1;
    writeFileSync(chunk.path, bytes);
  }

  before(async () => {
    const { path } = stack.use(storeDirectory());
    store = join(path, 'store');
    const flags = [`--data.folder=${join(path, 'data')}`, '--listen.client.port=0', '--groups.partitions=1'];
    const backup = ['--backup.url', pathToFileURL(store).href, '--backup.chunk-bytes=4KiB'];
    const ready = await stack.use(fleetmq(['server', ...flags, ...backup])).ready();
    assert.equal(ready.backup, backup[1]);
    ({ url } = ready);
    client = stack.use(await connect({ url }));
    await client.admin.topics.create('orders');
  });
  after(() => stack.disposeAsync());

  test('sync prints a time that restores exactly the records before it', async () => {
    await write('orders', values.slice(0, 3));
    [earlier] = new RegExp(isoTime).exec((await run(url, 'backup sync')).stdout);
    await write('orders', values.slice(3));
    await client.admin.backup.sync();
    const path = objectsOf(store, 'chunks').find((each) => readFileSync(each).includes('5.....'));
    chunk = { path, bytes: readFileSync(path) };

    assert.match((await run(url, 'backup status')).stdout, /^state +up to date\nurl +file:/);
    assert.match((await run(url, 'cluster health')).stdout, /^backup: up to date, lag \d/m);
    assert.match((await run(url, 'backup restore -t orders --yes', 1)).stderr, /TOPIC_ALREADY_EXISTS.*\n.*--as NAME/);
    const line = `backup restore -t orders --as then --at ${earlier} -c retention.ms=-1`;
    assert.match((await run(url, `${line} --dry-run`)).stdout, /^then \(from orders\) +1 +1 +3$/m);
    assert.match((await run(url, line, 2)).stderr, /give --yes/);
    const { state, plan } = JSON.parse((await run(url, `${line} --yes -o json`)).stdout);
    assert.deepEqual([state, plan.timeMs], ['done', Date.parse(earlier)]);
    assert.deepEqual(await valuesOf(client, 'then'), values.slice(0, 3));
    assert.equal((await client.admin.topics.describe('then')).topic.config['retention.ms'], '-1');
  });

  test('a deleted topic is listed, completed and restored with its last record', async () => {
    await client.admin.topics.create('notes');
    await write('notes', ['last']);
    assert.match((await run(url, 'topic delete notes --dry-run')).stdout, /would delete .*can restore it for 7 d/);
    await run(url, 'topic delete notes --yes');
    await client.admin.backup.sync();
    const { stdout } = await run(url, 'backup list');
    assert.match(stdout, new RegExp(String.raw`\(this cluster\): restorable from ${isoTime} to ${isoTime}`));
    assert.match(stdout, new RegExp(`^notes +1 +1 +${isoTime}$`, 'm'));
    const completion = fleetmq(['__complete', 'fleetmq backup restore --topic n'], { FLEETMQ_URL: url });
    assert.equal((await completion.ended).stdout, 'notes');
    assert.match((await run(url, 'backup restore -t notes --yes')).stdout, /^restored topic notes as of/m);
    assert.deepEqual(await valuesOf(client, 'notes'), ['last']);
  });

  test('a corrupt object blocks a restore, which resumes once the object is back, even after Ctrl-C', async () => {
    assert.match((await run(url, 'backup verify')).stdout, /is intact/);
    corrupt();
    const line = 'backup restore -t orders --as copy --yes';
    assert.match((await run(url, line, 1)).stderr, /is blocked.*\n.*--partial.*fleetmq topic delete copy/);
    assert.match((await run(url, 'backup status', 1)).stdout, /is blocked.*\n.*restore --topic orders --as copy$/);
    assert.match((await run(url, 'topic describe copy --timeout 2s')).stderr, /copy is being restored/);
    assert.match((await run(url, 'topic list')).stdout, /^copy /m);
    assert.match((await run(url, `${line} --at ${earlier}`, 2)).stderr, /does not match --at/);

    // A link to itself makes the store fail, which the restore retries.
    rmSync(chunk.path);
    symlinkSync(chunk.path, chunk.path);
    await using watching = start(url, line);
    await waitFor(
      () => `a retry in: ${watching.stderr()}`,
      () => watching.stderr().includes('retrying: '),
    );
    const { code, stderr } = await watching.stop('SIGINT');
    assert.equal(code, 1);
    assert.match(stderr, /attaching to.*stopped watching, but the restore continues/s);

    writeFileSync(`${store}.chunk`, chunk.bytes);
    renameSync(`${store}.chunk`, chunk.path);
    await waitFor('the restore', async () => (await client.admin.backup.status()).restoreIds.length === 0);
    assert.deepEqual(await valuesOf(client, 'copy'), values);
  });

  test('each piece of advice for a blocked restore works', async () => {
    const line = (name: string) => `backup restore -t orders --as ${name} --yes`;
    const block = async (name: string) => {
      const { backup } = client.admin;
      const { restoreId } = await backup.plan({ topic: 'orders', as: name });
      assert.equal((await backup.restore(restoreId)).state, 'blocked');
    };
    corrupt();
    for (const name of ['rest', 'older', 'repaired']) await block(name);
    assert.match((await run(url, `${line('rest')} --partial`)).stdout, /Skipped:\n.*\norders +0 +(\d-)?5 /);
    const rest = await valuesOf(client, 'rest');
    assert.ok(rest.length >= 3 && rest.length < 6);
    assert.deepEqual(rest, values.slice(0, rest.length));

    await run(url, 'topic delete older --yes --timeout 2s');
    await run(url, `${line('older')} --at ${earlier}`);
    assert.deepEqual(await valuesOf(client, 'older'), values.slice(0, 3));

    writeFileSync(chunk.path, chunk.bytes);
    await run(url, line('repaired'));
    assert.deepEqual(await valuesOf(client, 'repaired'), values);
  });

  test('a whole cluster is restored, and a plan with problems needs --partial', async () => {
    await client.admin.backup.sync();
    await using fresh = await startBackedUp(store);
    corrupt();
    assert.match((await run(fresh.url, 'backup verify', 1)).stdout, /^orders +0 +(\d-)?5 +\S/m);
    await run(fresh.url, 'backup restore --yes', 1);
    writeFileSync(chunk.path, chunk.bytes);
    assert.match((await run(fresh.url, 'backup restore')).stderr, /attaching to/);
    assert.deepEqual(await valuesOf(fresh.client, 'orders'), values);

    for (const kind of ['chunks', 'tails']) for (const path of objectsOf(store, kind)) rmSync(path);
    const line = 'backup restore -t notes --as lost --yes';
    const { stdout, stderr } = await run(url, line, 1);
    assert.match(stdout, /Missing from the backup:\n.*\nnotes +0 +0 /);
    assert.match(stderr, /nothing was restored\n.*--partial/);
    assert.match((await run(url, `${line} --partial`)).stdout, /without what was missing/);
  });

  test('a store that fails makes the cluster unhealthy, but does not stop a deletion', async () => {
    renameSync(store, `${store}.moved`);
    writeFileSync(store, '');
    assert.match((await run(url, 'backup sync', 1)).stderr, /BACKUP_STORE_FAILED/);
    assert.match((await run(url, 'backup status', 1)).stdout, /^state +failing: \S/);
    assert.match((await run(url, 'cluster health', 1)).stdout, /^ {2}the backup is failing: .*\nbackup: failing/m);
    assert.match((await run(url, 'topic delete then --yes')).stderr, /may not be in the backup.*\ndeleted topic then/);
  });
});

test('a user without permissions on the cluster can still delete a topic', async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, { secure: true, topics: { orders: {} } });
  const password = 'a long enough password';
  await fleet.client.admin.users.set('ann', password);
  await fleet.client.admin.acls.create({
    principal: 'User:ann',
    operation: 'DELETE',
    resourceType: 'topic',
    resourceName: 'orders',
  });
  const ca = join(store.path, 'ca.crt');
  writeFileSync(ca, fleet.security.ca);
  const env = { FLEETMQ_URL: fleet.url, FLEETMQ_TLS_CA: ca, FLEETMQ_USER: 'ann', FLEETMQ_PASSWORD: password };
  const asAnn = (line: string) => fleetmq(line.split(' '), env).ended;
  assert.equal((await asAnn('backup status')).code, 4);
  assert.match((await asAnn('topic delete orders --dry-run')).stdout, /unless the cluster has a backup/);
  assert.equal((await asAnn('topic delete orders --yes')).code, 0);
});
