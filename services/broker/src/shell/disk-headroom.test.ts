import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { DiskHeadroom } from './disk-headroom.ts';

function start(disk: { free: number; pending: number }) {
  const ports = { freeBytes: async () => disk.free, pendingBytes: () => disk.pending, logger: silentLogger };
  return new DiskHeadroom({ ...ports, headroomBytes: 1_000 });
}

test('producers are rejected first, then followers, then internal topics, until space is freed', async () => {
  const disk = { free: 0, pending: 0 };
  const headroom = start(disk);
  const writers = ['producer', 'follower', 'internal'] as const;
  for (const [free, rejected] of [
    [999, 1],
    [499, 2],
    [63, 2],
    [62, 3],
    [1_000, 0],
  ] as const) {
    disk.free = free;
    await headroom.measure();
    assert.equal(headroom.freeBytesIfFull, rejected === 0 ? undefined : free);
    for (const writer of writers.slice(0, rejected)) {
      assert.throws(() => headroom.admit(writer, 0), { code: 'DISK_FULL' });
    }
    for (const writer of writers.slice(rejected)) headroom.admit(writer, 0);
  }
});

test('bytes that are pending, or admitted during a measurement, count as used', async () => {
  const headroom = start({ free: 2_000, pending: 600 });
  const measured = headroom.measure();
  headroom.admit('producer', 300);
  await measured;
  headroom.admit('producer', 101);
  assert.equal(headroom.freeBytesIfFull, 999);
});

test('a measurement that fails rejects, and admits writes until the next one', async () => {
  const disk = { free: 0, pending: 0 };
  const headroom = start(disk);
  await headroom.measure();
  Object.defineProperty(disk, 'free', { get: () => assert.fail('statfs failed') });
  await assert.rejects(headroom.measure(), { code: 'STORAGE_FAILED', message: /statfs failed/ });
  headroom.admit('producer', 1);
});
