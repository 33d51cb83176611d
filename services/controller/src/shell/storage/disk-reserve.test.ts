import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { nodeClock, nodeTimers } from '@fleetmq/shared/node';
import { DiskReserve } from './disk-reserve.ts';

test('below the disk reserve, commands are refused and leadership transfer is retried periodically until space is freed', async () => {
  let freeBytes = 2_000;
  let handOvers = 0;
  using reserve = new DiskReserve({
    disk: { freeBytes: async () => freeBytes },
    clock: nodeClock,
    timers: nodeTimers,
    logger: silentLogger,
    reserveBytes: 1_000,
    checkMs: 3_600_000,
    handOver: async () => {
      handOvers++;
    },
  });
  await reserve.check();
  assert.deepEqual([reserve.refusal(), handOvers], [undefined, 0]);
  freeBytes = 999;
  await reserve.check();
  assert.deepEqual([reserve.refusal()?.code, handOvers], ['DISK_FULL', 1]);
  for (let check = 0; check < 5; check++) await reserve.check();
  assert.equal(handOvers, 2);
  freeBytes = 1_000;
  await reserve.check();
  assert.equal(reserve.refusal(), undefined);
  freeBytes = 0;
  await reserve.check();
  assert.equal(handOvers, 3);
});

test('the reserve is for the commands that keep the cluster running or free space, until it is nearly gone', async () => {
  let freeBytes = 1_000_000;
  using reserve = new DiskReserve({
    disk: { freeBytes: async () => freeBytes },
    clock: nodeClock,
    timers: nodeTimers,
    logger: silentLogger,
    reserveBytes: 2_000_000,
    handOver: async () => undefined,
  });
  const growing = [{ kind: 'create-topic', internal: false }, { kind: 'add-partitions' }];
  const kinds = ['delete-topic', 'alter-config', 'register-broker', 'change-isr', 'alter-security'];
  const commands = [...growing, { kind: 'create-topic', internal: true }, ...kinds.map((kind) => ({ kind }))];
  const rejected = () => commands.filter((command) => reserve.refusal(command as never) !== undefined);
  await reserve.check();
  assert.deepEqual([rejected(), reserve.freeBytesIfFull], [growing, 1_000_000]);
  freeBytes = 100_000;
  await reserve.check();
  assert.deepEqual(rejected(), commands);
});
