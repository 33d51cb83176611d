/** A release's erasures, SCRAM-SHA-512 keys and imports of `metadata.version` 22 open intact. The clock starts when they were frozen. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { objectsOf, readAll, restore, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { logInWithSha512 } from '../security/testing/kafka-login.ts';
import { age } from './testing/age.ts';
import {
  compactableOffset,
  importedEnd,
  importedRecords,
  importedRows,
  lateEnd,
  lateRecord,
  messagesOf,
  passwords,
  user,
} from './testing/contents.ts';
import { appendImport, callImport } from './testing/import-calls.ts';
import { releases } from './testing/release.ts';
import { startFrozen } from './testing/start-frozen.ts';

const allOf = (topic) => messagesOf(topic).map(({ value }) => value);
const keptOf = (topic) => allOf(topic).filter((value) => !value.startsWith('secret'));

/** An object that expires while it is read counts until the next attempt. */
function mayHold(path, text) {
  try {
    return readFileSync(path).includes(text);
  } catch (error) {
    if (error.code === 'ENOENT') return true;
    throw error;
  }
}

for (const { version, rewritten } of releases().filter((release) => 'rewritten' in release)) {
  test(`the rewritten cluster of release ${version}`, async (t) => {
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, rewritten, directory.path, { secure: true });
    const { client } = fleet;
    const { admin } = client;
    const refOf = (topic) => ({ importId: rewritten.importIds[topic] });
    const sync = (topic, fields = {}) =>
      callImport(admin, 'syncImport', { ref: refOf(topic), topicPartition: { topic, partition: 0 }, ...fields });
    const logIn = (password) => logInWithSha512(fleet, { username: user.name, password });

    await t.test('the current and the previous password have keys for SCRAM-SHA-512', async () => {
      await logIn(passwords.current);
      await logIn(passwords.previous);
      await assert.rejects(logIn(passwords.former), /SASL/);
    });

    await t.test('a restore reads the rewritten chunk, and one to an earlier time reads the original', async () => {
      assert.deepEqual((await admin.backup.verify()).problems, []);
      // With this lag, the markers in the backup cannot be what removes the records from the copy.
      await restore(client, { topic: 'rewritten', as: 'latest', config: { 'max.compaction.lag.ms': '30d' } });
      assert.deepEqual(await valuesOf(client, 'latest'), keptOf('rewritten'));
      await restore(client, { topic: 'rewritten', as: 'earlier', at: new Date(rewritten.unerasedAtMs) });
      assert.deepEqual(await valuesOf(client, 'earlier'), allOf('rewritten'));
      await admin.topics.delete('earlier');
    });

    await t.test('a late record is copied once, even if its position was not stored', async () => {
      // The log does not show the gap after its last record.
      const positions = { late: lateEnd, interrupted: lateRecord.offset + 1 };
      for (const [topic, position] of Object.entries(positions)) {
        assert.equal((await sync(topic, { late: true })).endOffset, BigInt(position));
        const range = { fromOffset: BigInt(importedEnd), toOffset: BigInt(lateEnd), late: true };
        await assert.rejects(appendImport(admin, refOf(topic), topic, [lateRecord], range), {
          code: 'OFFSET_CONFLICT',
        });
        assert.deepEqual(
          (await readAll(client, topic)).map(({ offset, value, timestampMs }) => ({ offset, value, timestampMs })),
          [...importedRecords, { ...lateRecord, offset: importedEnd }],
        );
      }
    });

    await t.test('an unfinished import knows how far it may have been compacted', async () => {
      assert.equal((await sync('compacting')).compactableOffset, BigInt(compactableOffset));
      await callImport(admin, 'finishImport', { ref: refOf('compacting'), topics: ['compacting'] });
      const rows = await waitFor('the topic to be open', () => valuesOf(client, 'compacting'), { retryErrors: true });
      assert.deepEqual(
        rows.slice(-2),
        importedRows.slice(-2).map(({ value }) => value),
      );
    });

    await t.test('after an upgrade and ten days, the markers are applied and the original chunk is gone', async () => {
      const holders = () => objectsOf(directory.path, 'chunks').filter((path) => mayHold(path, 'key in rewritten'));
      assert.notDeepEqual(holders(), []);
      await admin.features.update();
      await age(fleet, 10);
      await waitFor('the erasure', async () => (await valuesOf(client, 'marked')).length <= 2);
      assert.deepEqual(await valuesOf(client, 'marked'), keptOf('marked'));
      const hasExpired = () => {
        fleet.clock.advance(3_600_000);
        return holders().length === 0;
      };
      await waitFor('the expiry of the original', hasExpired, { intervalMs: 200 });
      await restore(client, { topic: 'rewritten', as: 'aged' });
      assert.deepEqual(await valuesOf(client, 'aged'), keptOf('rewritten'));
      await logIn(passwords.current);
      await assert.rejects(logIn(passwords.previous), /SASL/);
    });
  });
}
