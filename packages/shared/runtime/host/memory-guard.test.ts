import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { MemoryGuard } from './memory-guard.ts';

const skip = process.platform !== 'linux' && 'only Linux has cgroups';

test('children are killed only near the limit, one at a time and idle ones first', { skip }, async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const [tight, ample] = [new MemoryGuard({ bytes: 25 * 2 ** 20 }), new MemoryGuard({ bytes: 2 ** 40 })];
  using busy = spawn('cat');
  using idle = spawn('cat');
  using other = spawn('cat');
  tight.watch(busy, () => true);
  tight.watch(idle, () => false);
  ample.watch(other, () => false);
  assert.equal(readFileSync(`/proc/${other.pid}/oom_score_adj`, 'utf8'), '1000\n');
  t.mock.timers.tick(50);
  assert.deepEqual([idle.killed, busy.killed], [true, false]);
  t.mock.timers.tick(50);
  assert.deepEqual([busy.killed, other.killed], [true, false]);
  assert.deepEqual(await once(busy, 'exit'), [null, 'SIGKILL']);
});

test('a child is killed once other processes have filled a shared limit', { skip }, (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  let usedBytes = 2 ** 39;
  const guard = new MemoryGuard({ bytes: 2 ** 40, sharedUsedBytes: () => usedBytes });
  using child = spawn('cat');
  guard.watch(child, () => true);
  t.mock.timers.tick(50);
  assert.equal(child.killed, false);
  usedBytes = 2 ** 40 - 2 ** 20;
  t.mock.timers.tick(50);
  assert.equal(child.killed, true);
});
