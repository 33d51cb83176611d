/** A release's large records and long IDs of `metadata.version` 24 open intact. The clock starts at the time when they were frozen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { offsetsOf, restore, storeDirectory, valuesOf } from '../backup/cluster.ts';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { assertSame, fetchAll } from '../large-records/testing/records.ts';
import { stubsOf } from '../stubs/testing/stubs.ts';
import { age } from './testing/age.ts';
import { largeRecords, longGroupId, payments } from './testing/contents.ts';
import { releases } from './testing/release.ts';
import { startFrozen } from './testing/start-frozen.ts';
import { produceNamed } from './testing/transaction-calls.ts';

async function assertLarge({ url }, topic) {
  using wire = await connectWire(url);
  const stored = await fetchAll(wire, topic, largeRecords.length);
  const contentsOf = ({ value, headers }) => `${value} ${headers}`;
  assertSame(stored.map(contentsOf), largeRecords.map(contentsOf));
}

for (const { version, large } of releases().filter((release) => 'large' in release)) {
  test(`the large records and long IDs of release ${version}`, async (t) => {
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, large, directory.path);
    using rpc = stubsOf(fleet.url);
    const { client } = fleet;
    const { admin } = client;
    const { member, producer } = large;

    await t.test('a large record and one with many headers are in the topic and in its backup', async () => {
      await assertLarge(fleet, 'large');
      await restore(client, { topic: 'large', as: 'copy' });
      await assertLarge(fleet, 'copy');
    });

    await t.test('a group with a long ID keeps its member and its offset', async () => {
      const { members } = await rpc.DescribeGroup({ groupId: longGroupId });
      assert.deepEqual(
        members.map(({ memberId }) => memberId),
        [member.memberId],
      );
      assert.deepEqual(await offsetsOf(client, longGroupId), { 'orders-0': 1 });
    });

    await t.test('a producer with a long ID still commits each transaction with its first epoch', async () => {
      assert.deepEqual(await valuesOf(client, 'payments'), [payments[0]]);
      await rpc.CommitTransaction(producer);
      await produceNamed(rpc, producer.transactionalId, 'cashier', 'after the upgrade', 'payments');
      await rpc.CommitTransaction(producer);
      assert.deepEqual(await valuesOf(client, 'payments'), [...payments, 'after the upgrade']);
    });

    await t.test("the output of a forgotten job is erased by that job's key", async () => {
      await admin.erase('answers', { anyOf: [{ key: 'ann' }] });
      assert.deepEqual(await valuesOf(client, 'answers-output'), [null, 'for bob']);
    });

    await t.test('the records survive an upgrade and a year of maintenance', async () => {
      await admin.features.update();
      await age(fleet, 365);
      await assertLarge(fleet, 'large');
      assert.deepEqual(await valuesOf(client, 'payments'), [...payments, 'after the upgrade']);
    });
  });
}
