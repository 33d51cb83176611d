/** A release's rooms, tokens, passwords and imports open intact. The clock starts at the time when they were frozen. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { offsetsOf, readAll, restore, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { age } from './testing/age.ts';
import { chat, erasedMessage, importedEnd, importedRecords, passwords, user } from './testing/contents.ts';
import { callImport } from './testing/import-calls.ts';
import { releases } from './testing/release.ts';
import { startFrozen } from './testing/start-frozen.ts';

const refused = { code: 'UNAUTHENTICATED' };
const kept = chat.filter(({ key }, offset) => key !== 'room-2' && offset !== erasedMessage.offset);
const keptIn = (room) => kept.filter(({ key }) => key === room).map(({ value }) => value);

async function historyOf(client, topic, room) {
  const consumer = client.consumer({
    topic,
    onlyKeys: [room],
    from: { last: chat.length },
    until: 'end',
    value: codec.string,
  });
  return await Array.fromAsync(consumer, ({ value }) => value);
}

async function assertRooms(client, topic) {
  for (const room of ['room-0', 'room-1', 'room-2'])
    assert.deepEqual(await historyOf(client, topic, room), keptIn(room));
}

for (const { version, secured } of releases().filter((release) => 'secured' in release)) {
  test(`the secured cluster of release ${version} does not start open`, async (t) => {
    using directory = storeDirectory();
    await assert.rejects(startFrozen(t, secured, directory.path), /has been secured/);
  });

  test(`the secured cluster of release ${version}`, async (t) => {
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, secured, directory.path, { secure: true });
    const { client, url, clock } = fleet;
    const { admin } = client;
    const connectWith = (auth) => connect({ url, clock, tls: { ca: fleet.security.ca }, auth });
    const logIn = async (password) => (await connectWith({ username: user.name, password })).close();

    await t.test('the stored key index is used, and erased records stay hidden', async () => {
      await assertRooms(client, 'chat');
      const runs = Object.keys(secured.files).filter((path) => path.endsWith('.keys'));
      assert.ok(runs.length > 0 && runs.every((path) => existsSync(join(directory.path, path))));
      assert.deepEqual(await valuesOf(client, 'erased'), ['first', 'last']);
    });

    await t.test('the backup has the erasure markers', async () => {
      await restore(client, { topic: 'chat', as: 'copy' });
      await assertRooms(client, 'copy');
    });

    await t.test("a revoked token stays revoked, and a later one has its subject's rooms", async () => {
      await assert.rejects(connectWith({ token: secured.tokens.revoked }), refused);
      await using ann = await connectWith({ token: secured.tokens.valid });
      assert.deepEqual(await historyOf(ann, 'chat', 'room-0'), keptIn('room-0'));
      await assert.rejects(historyOf(ann, 'chat', 'room-1'), { code: 'UNAUTHORIZED' });
    });

    await t.test('the previous password is accepted, and the one before it is not', async () => {
      await logIn(passwords.current);
      await logIn(passwords.previous);
      await assert.rejects(logIn(passwords.former), refused);
    });

    await t.test('an import can be finished, and imported records and groups keep their offsets', async () => {
      const { importId } = secured;
      const { topics } = await callImport(admin, 'listImports', {});
      assert.deepEqual(
        topics.map((each) => [each.name, each.importId, each.sourceId]),
        [['importing', importId, 'abc']],
      );
      await callImport(admin, 'finishImport', { ref: { importId }, topics: ['importing'] });
      for (const topic of ['imported', 'importing']) {
        const records = await waitFor(`${topic} to be open`, () => readAll(client, topic), { retryErrors: true });
        assert.deepEqual(
          records.map(({ offset, value, timestampMs }) => ({ offset, value, timestampMs })),
          importedRecords,
        );
        assert.deepEqual(await offsetsOf(client, topic), { [`${topic}-0`]: importedRecords[1].offset });
        assert.equal((await client.producer().send(topic, 'next')).offset, importedEnd);
      }
    });

    await t.test(
      'after an upgrade and two days, the markers are applied and the previous password has ended',
      async () => {
        await admin.features.update();
        await age(fleet, 2);
        await waitFor('the erasure', async () => (await valuesOf(client, 'chat')).length <= kept.length);
        assert.deepEqual(
          await valuesOf(client, 'chat'),
          kept.map(({ value }) => value),
        );
        await assertRooms(client, 'chat');
        await logIn(passwords.current);
        await assert.rejects(logIn(passwords.previous), refused);
      },
    );
  });
}
