/** The backup follows a corrected clock, and does not take a downtime for a failure. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { objectsOf, restore, startBackedUp, storeDirectory, valuesOf, write } from './cluster.ts';

const dayMs = 86_400_000;

test('after a clock that was ahead is corrected, times are right, no record is omitted, and points expire', async (t) => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, {
    topics: { orders: { config: { 'retention.ms': '-1' } }, gone: {} },
    broker: { 'backup.interval-ms': '1h', 'backup.retention-ms': '1d' },
  });
  const { client, clock } = fleet;
  const { backup } = client.admin;
  const wallMs = clock.wallMs.bind(clock);
  await backup.sync();
  await fleet.broker(1).stop();
  clock.advance(1_000);
  const beforeMs = wallMs();
  const ahead = t.mock.method(clock, 'wallMs', () => wallMs() + 365 * dayMs);
  await fleet.broker(1).start();
  await write(client, 'orders', ['ahead']);
  await backup.sync();
  await client.admin.topics.delete('gone');
  await backup.sync();
  const notesAt = async (at: number) => (await backup.plan({ topic: 'orders', as: 'copy', at })).notes.join();
  ahead.mock.restore();
  assert.ok((await backup.sync()) <= wallMs());
  assert.match(await notesAt(beforeMs), /was later set back/);

  await write(client, 'orders', ['corrected']);
  clock.advance(10_000);
  assert.ok((await backup.status()).lagMs >= 10_000);
  const at = wallMs() - 1;
  await backup.sync();
  assert.match(await notesAt(at), /dated by a clock that was ahead/);
  await restore(client, { topic: 'orders', as: 'copy', at });
  assert.deepEqual(await valuesOf(client, 'copy'), ['ahead', 'corrected']);

  const points = objectsOf(store.path, 'points');
  await waitFor('the misdated points and the deleted topic to expire', async () => {
    clock.advance(dayMs);
    await backup.sync();
    const [{ topics }] = await backup.list();
    const hasPoints = objectsOf(store.path, 'points').some((path) => points.includes(path));
    return !hasPoints && topics.every(({ name }) => name !== 'gone');
  });
});

test('a restore has every record from before its time, although the clock jumped ahead meanwhile', async (t) => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, {
    topics: { orders: { config: { 'retention.ms': '-1' } } },
    broker: { 'backup.interval-ms': '1h' },
  });
  const { client, clock } = fleet;
  const { backup } = client.admin;
  const wallMs = clock.wallMs.bind(clock);
  let errorMs = 0;
  t.mock.method(clock, 'wallMs', () => wallMs() + errorMs);
  const written = [];
  const add = async (value) => {
    await write(client, 'orders', [value]);
    written.push(value);
  };
  const check = async (as, at, expected) => {
    await restore(client, { topic: 'orders', as, at });
    assert.deepEqual(await valuesOf(client, as), expected, as);
  };

  await backup.sync();
  errorMs = 60_000;
  await add('dated after the time, but before its point');
  errorMs = 0;
  await add('dated correctly');
  clock.advance(10_000);
  const afterJumpMs = wallMs();
  clock.advance(120_000);
  await add('too late');
  await backup.sync();
  await check('brief-jump', afterJumpMs, written.slice(0, -1));

  errorMs = 2 * dayMs;
  await add('in the first point that is ahead');
  const aheadMs = await backup.sync();
  await add('in the second');
  await backup.sync();
  const whileAheadMs = wallMs();
  const writtenWhileAhead = [...written];
  clock.advance(10_000);
  errorMs = 0;
  await check('still-ahead', whileAheadMs, writtenWhileAhead);
  await add('after the correction');
  await backup.sync();
  await check('corrected', whileAheadMs, writtenWhileAhead);
  await check('future', aheadMs + 1, written);

  errorMs = 3 * dayMs;
  await add('before the deletion');
  await backup.sync();
  errorMs = 0;
  await client.admin.topics.delete('orders');
  await client.admin.topics.create('orders');
  await backup.sync();
  const [, advised] = /restore to (\S+Z)/.exec((await backup.plan({ topic: 'orders', as: 'copy' })).notes.join());
  await check('earlier-topic', Date.parse(advised), written);
});

test('a backup that is behind after a downtime raises a condition only if it does not catch up', async () => {
  using store = storeDirectory();
  await using fleet = await startBackedUp(store.path, { brokers: 2 });
  const { admin } = fleet.client;
  const isRaised = async () => (await admin.conditions()).some(({ code }) => code === 'BACKUP_FAILING');
  await admin.topics.create('orders', { partitions: 2, replicationFactor: 1 });
  await admin.backup.sync();
  await fleet.broker(2).stop();
  await fleet.broker(1).stop();
  fleet.clock.advance(17 * 60_000);
  await fleet.broker(1).start();
  await waitFor('a failed round', async () => (await admin.backup.status()).laggingPartitionCount > 0);
  assert.ok((await admin.backup.status()).lagMs >= 17 * 60_000);
  assert.equal(await isRaised(), false);
  fleet.clock.advance(60_000);
  await waitFor('the condition', isRaised);
});
