import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FaultTimes } from './fault-times.ts';
import { Scheduler } from './scheduler.ts';

test('a restart waits while faults are injected, and is immediate once healing has begun', async () => {
  const scheduler = new Scheduler();
  // With this draw, every delay equals its mean.
  const random = { next: () => 1 - 1 / Math.E };
  const times = new FaultTimes({ scheduler, seed: { faultEveryMs: 1_000, faultLastsMs: 30_000 } }, random);
  const restartsMs = [];
  const restart = () => restartsMs.push(Math.round(scheduler.time.nowMs));
  times.restartLater(restart);
  scheduler.time.after(40_000, () => {
    times.end();
    times.restartLater(restart);
  });
  await scheduler.run(100_000, () => false);
  assert.deepEqual(restartsMs, [30_000, 40_000]);
});
