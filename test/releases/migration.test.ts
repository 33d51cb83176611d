/** The migration of an old release's metadata at startup: the consent that it needs, and a kill after each of its commands. */
import assert from 'node:assert/strict';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';
import { Proposals } from '../../services/controller/src/shell/raft/propose.ts';
import { readAll, storeDirectory } from '../backup/cluster.ts';
import { settings } from './testing/contents.ts';
import { frozenAtLevel, releases, unpack } from './testing/release.ts';

const start = (folder, controller = settings.controller) =>
  startFleet({ controllers: 1, brokers: 1, storage: { folder }, settings: { ...settings, controller } });
const levelOf = async ({ admin }) => (await admin.features.list())[0].level;

async function contentsOf(client) {
  const { admin } = client;
  const topics = {};
  for (const { name } of await admin.topics.list()) {
    const { config } = (await admin.topics.describe(name)).topic;
    topics[name] = { config, records: await readAll(client, name) };
  }
  return { level: await levelOf(client), acls: await admin.acls.list(), topics };
}

test('the migration lists what it would activate and delete, and changes nothing without consent', async () => {
  using directory = storeDirectory();
  unpack(frozenAtLevel(12), directory.path);
  const message =
    'the data is at metadata.version 12, and this release must migrate it to 24. That would activate ACLs that were stored but ' +
    'ignored: allow "User:CN=billing,O=Example" to READ topic "events", allow "User:builder" to CREATE the cluster. It would ' +
    'also remove the last copies of what is already deleted (erased records, replaced rows and finished jobs) from the disks and ' +
    'the backup by a deadline, in these topics: inheriting, profiles. To allow that, start every controller or server once with ' +
    `data.confirm-migration (see "The migration" in the manual's Upgrades)`;
  const folder = join(directory.path, 'data');
  for (let attempt = 0; attempt < 2; attempt++)
    await assert.rejects(start(folder, {}), { code: 'INVALID_CONFIG', message });

  await (await start(folder))[Symbol.asyncDispose]();
  await using fleet = await start(folder, {});
  assert.equal(await levelOf(fleet.client), 24);
});

for (const release of releases()) {
  // Every release's data has a compacted topic.
  const needsConsent = release.version < '0.7.0';
  test(`release ${release.version} ${needsConsent ? 'needs' : 'opens without'} consent`, async () => {
    using directory = storeDirectory();
    unpack(release, directory.path);
    if (needsConsent) return await assert.rejects(start(directory.path, {}), /compacted.*data\.confirm-migration/);
    await using fleet = await start(directory.path, {});
    assert.equal(await levelOf(fleet.client), 24);
  });
}

const clusters = [
  { name: 'the cluster with expiring keys', frozen: frozenAtLevel(12), path: 'data' },
  ...releases()
    .filter(({ version }) => version < '0.9.0')
    .map((frozen) => ({ name: `release ${frozen.version}`, frozen, path: '' })),
];

for (const { name, frozen, path } of clusters) {
  test(`${name} has the same contents wherever its migration is killed`, async (t) => {
    using directory = storeDirectory();
    unpack(frozen, join(directory.path, 'whole'));
    const folder = join(directory.path, 'whole', path);
    // A killed process leaves exactly the files that can be copied at that moment.
    const killed = [];
    const kill = () => {
      killed.push(join(directory.path, `killed-${killed.length}`));
      cpSync(folder, killed.at(-1), { recursive: true, filter: (file) => !/\/(lock[^/]*|disk-reserve)$/.test(file) });
    };
    const { propose } = Proposals.prototype;
    const proposing = t.mock.method(Proposals.prototype, 'propose', async function (command, signal) {
      const result = await propose.call(this, command, signal);
      if (['register-broker', 'set-features', 'alter-config'].includes(command.kind)) kill();
      return result;
    });
    await using whole = await start(folder);
    proposing.mock.restore();
    const expected = await contentsOf(whole.client);
    assert.equal(expected.level, 24);
    assert.ok(Object.values(expected.topics).some(({ records }) => records.length > 0));
    assert.ok(killed.length >= 2);
    for (const copy of killed) {
      await using fleet = await start(copy);
      assert.deepEqual(await contentsOf(fleet.client), expected, copy);
    }
  });
}
