/** A release's topics and transactions of `metadata.version` 23 open intact. The clock starts at the time when they were frozen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { commandsFor } from '../../apps/cli/src/testing/terminal.ts';
import { readAll, restore, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { stubsOf, withInlineErrors } from '../stubs/testing/stubs.ts';
import { age } from './testing/age.ts';
import { beats, prunedStart, prunedValues } from './testing/contents.ts';
import { releases } from './testing/release.ts';
import { startFrozen } from './testing/start-frozen.ts';
import { produceKeyed, produceNamed } from './testing/transaction-calls.ts';

async function assertPruned(client, topic) {
  const stored = (await readAll(client, topic)).map(({ offset, value }) => [offset, value]);
  assert.deepEqual(stored, [...prunedValues.entries()].slice(prunedStart));
}

for (const { version, pruned } of releases().filter((release) => 'pruned' in release)) {
  test(`the pruned cluster of release ${version}`, async (t) => {
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, pruned, directory.path);
    using rpc = withInlineErrors(stubsOf(fleet.url));
    const { client } = fleet;
    const { admin } = client;
    const { named, keyed, interrupted } = pruned.producers;

    await t.test('records join the open transaction that they name, and an earlier client is fenced', async () => {
      assert.equal((await produceNamed(rpc, 'named', 'former', 'fenced')).errorCode, 'PRODUCER_FENCED');
      assert.equal((await produceNamed(rpc, 'named', 'current', 'after the upgrade')).errorCode, 'OK');
      const request = { partitions: [{ topicPartition: { topic: 'named' } }], isolationLevel: 'READ_COMMITTED' };
      assert.equal((await rpc.Fetch(request)).partitions[0].lastStableOffset, 0);
      await rpc.CommitTransaction(named);
      assert.deepEqual(await valuesOf(client, 'named'), ['before the upgrade', 'after the upgrade']);
    });

    await t.test('an idempotency key identifies a retry until its transaction ends', async () => {
      assert.partialDeepStrictEqual(await produceKeyed(rpc, keyed, 'once'), { duplicate: true, offset: 0 });
      const { producerEpoch } = await rpc.CommitTransaction(keyed);
      assert.deepEqual(await valuesOf(client, 'keyed'), ['once']);
      const next = { ...keyed, producerEpoch };
      await produceKeyed(rpc, next, 'once');
      await rpc.CommitTransaction(next);
      assert.deepEqual(await valuesOf(client, 'keyed'), ['once', 'once']);
    });

    await t.test('the rest of an interrupted transaction is refused until its producer aborts', async () => {
      const produce = async (value) => (await produceNamed(rpc, 'interrupted', 'current', value)).errorCode;
      assert.equal(await produce('second half'), 'TRANSACTION_ABORTED');
      const { producerEpoch } = await rpc.AbortTransaction(interrupted);
      assert.equal(await produce('redone'), 'OK');
      await rpc.CommitTransaction({ ...interrupted, producerEpoch });
      assert.deepEqual(await valuesOf(client, 'interrupted'), ['redone']);
    });

    await t.test('a segment without its deleted records has the others at their offsets', async () => {
      await assertPruned(client, 'pruned');
      assert.deepEqual((await admin.backup.verify()).problems, []);
      await restore(client, { topic: 'pruned', as: 'copy' });
      await assertPruned(client, 'copy');
    });

    await t.test('applied erasure markers are not counted as records', async () => {
      assert.deepEqual(await valuesOf(client, 'counted'), ['first in counted', 'last in counted']);
      // The count includes the offsets of the two erased records.
      assert.match(await commandsFor(fleet.url).succeed(['topic', 'describe', 'counted']), /\b4 records/);
    });

    await t.test('a topic stays out of the backup, and is restored empty', async () => {
      assert.deepEqual(await valuesOf(client, 'beats'), beats);
      assert.deepEqual((await admin.backup.status()).excludedTopics, ['beats']);
      await restore(client, { topic: 'beats', as: 'empty', at: new Date(pruned.writtenAtMs) });
      assert.deepEqual(await valuesOf(client, 'empty'), []);
    });

    await t.test('the records survive an upgrade and a year of maintenance', async () => {
      await admin.features.update();
      await age(fleet, 365);
      await assertPruned(client, 'pruned');
      assert.deepEqual(await valuesOf(client, 'beats'), beats);
      assert.deepEqual(await valuesOf(client, 'named'), ['before the upgrade', 'after the upgrade']);
    });
  });
}
