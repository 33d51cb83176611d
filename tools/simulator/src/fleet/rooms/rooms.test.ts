import assert from 'node:assert/strict';
import { test } from 'node:test';
import { play } from '../../testing/play.ts';
import { openClient, openClientOfBroker } from '../clients/open-client.ts';
import { runFleet } from '../run.ts';
import { addressesOfBroker, clientAddress, clientNumberOf } from '../world.ts';
import { rooms } from './seed.ts';

async function run(seed: number, faultsMs = 30_000) {
  const result = await runFleet({ seed, fixed: { ...rooms(seed), faultsMs } });
  assert.equal(result.failure, undefined, JSON.stringify(result.failure));
  return result;
}

test('a rooms seed indexes, compacts and erases under random faults, and is deterministic', async () => {
  const { counts, traceHash } = await run(1, 10_000);
  const shown = ['removals', 'revocations', 'older pages', 'records followed', 'erasures reported', 'tables'];
  const stored = ['index files', 'compacted rows and titles', 'records erased from all disks'];
  for (const name of [...shown, ...stored]) assert.ok(counts.get(`rooms: ${name}`) > 0, `no "${name}"`);
  assert.equal((await run(1, 10_000)).traceHash, traceHash);
});

test("a gateway that is stranded with the table's former leader neither denies new members nor admits removed ones", async () => {
  const { counts } = await run(3);
  assert.equal(counts.get('fault: stale-leader'), 1);
  assert.ok(counts.get('fault: damaged index file') > 0);
});

test('a gateway does not miss the removals whose tombstones expire while it is cut off', async () => {
  const { counts } = await run(6);
  assert.equal(counts.get('fault: no-brokers'), 1);
});

test("a former leader reports its successor's records neither as erased nor as absent", async () => {
  await play(
    async (stage) => {
      const { world } = stage;
      const backend = openClient(world, clientNumberOf('room backend'), true);
      const number = clientNumberOf('room moderator');
      const { admin } = openClientOfBroker(world, number, 1);
      await backend.admin.topics.create('chat', { assignments: [[1, 2, 3]], config: { erasable: 'true' } });
      await admin.erase('chat', { key: 'room' });
      stage.cutOff(1);
      stage.cutBoth([clientAddress + number], [2, 3].flatMap(addressesOfBroker));
      await stage.failover(1, 'chat');
      const { offset } = await backend.producer().send('chat', 'secret', { key: 'room' });
      for (const options of [{ key: 'room' }, { key: 'room', offset }])
        await assert.rejects(admin.erase('chat', options), { code: /^(TIMEOUT|NOT_AVAILABLE)$/ });
    },
    { sendEveryMs: 2_000 },
  );
});
