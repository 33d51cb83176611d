import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pacer } from './pacer.ts';

test('a burst of wakeups runs in order over several turns, and a single one in the same turn', async () => {
  const [turns, woken] = [[], []];
  const pacer = new Pacer({ monotonicMs: () => 0 }, (run) => turns.push(run));
  for (let index = 0; index < 200; index++) pacer.run(() => woken.push(index));
  assert.deepEqual(woken, []);
  await Promise.resolve();
  for (const count of [64, 128, 192]) {
    assert.deepEqual([woken.length, turns.length], [count, 1]);
    turns.pop()();
  }
  pacer.run(() => woken.push(200));
  await Promise.resolve();
  assert.deepEqual([woken, turns], [[...Array(201).keys()], []]);
});

test('slow wakeups end a turn sooner, even if each comes in a callback of its own', async () => {
  const [turns, clock] = [[], { nowMs: 0, monotonicMs: () => clock.nowMs }];
  const pacer = new Pacer(clock, (run) => turns.push(run));
  for (let index = 0; index < 10; index++) {
    pacer.run(() => Object.assign(clock, { nowMs: clock.nowMs + 0.25 }));
    await Promise.resolve();
  }
  for (const nowMs of [1, 2]) {
    assert.equal(clock.nowMs, nowMs);
    turns.pop()();
  }
  assert.deepEqual([clock.nowMs, turns], [2.5, []]);
});
