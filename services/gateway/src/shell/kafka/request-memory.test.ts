import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryBudget } from '@fleetmq/shared';
import { freeBytes, MemoryAccount, RequestMemory } from './request-memory.ts';

const mebibyte = 2 ** 20;

function setUp(budget = new MemoryBudget()) {
  const memory = new RequestMemory(8 * mebibyte, budget);
  const evicted = [];
  const open = (name, partial = 0, complete = 0) => {
    const account = new MemoryAccount(() => evicted.push(name));
    memory.add(account, partial * mebibyte, complete * mebibyte);
    return account;
  };
  return { memory, evicted, open, twoSeconds: () => [memory.relieve(), memory.relieve()] };
}

test('small requests never fill the memory', () => {
  const { memory, open } = setUp();
  for (let count = 0; count < 1_000; count++) open('poller', 0, freeBytes / mebibyte);
  assert.ok(memory.admits(open('other')));
});

test('a request that waits or stops arriving makes way without being closed, and leaves nothing behind', () => {
  for (const [partial, complete] of [
    [9, 0],
    [0, 9],
  ]) {
    const { memory, evicted, open, twoSeconds } = setUp();
    const [stalled, other] = [open('stalled', partial, complete), open('other')];
    memory.admits(stalled);
    assert.equal(memory.admits(other), false);
    twoSeconds();
    assert.deepEqual([memory.admits(other), evicted], [true, []]);
    memory.add(stalled, -partial * mebibyte, -complete * mebibyte);
    open('next', 0, 9);
    assert.equal(memory.admits(other), false);
  }
});

test('an overflowing reserve closes the largest stalled connections, but none that progresses or waits for memory', () => {
  const { memory, evicted, open } = setUp();
  for (const size of [3, 6, 4]) open(`stalled ${size}`, 0, size);
  const busy = open('busy', 7);
  const waiting = open('waiting', 7);
  for (let second = 0; second < 2; second++) {
    memory.add(busy, 2 * mebibyte, 0);
    void memory.changed(waiting, new AbortController().signal);
    assert.equal(memory.relieve(), 1);
  }
  assert.deepEqual(evicted, ['stalled 6']);
});

test("with the process's budget used up, requests wait sooner, but one always advances and none is closed", () => {
  const budget = new MemoryBudget();
  const { memory, evicted, open, twoSeconds } = setUp(budget);
  const [first, second] = [open('first', 2), open('second', 2)];
  assert.deepEqual([memory.admits(first), memory.admits(second), memory.isLimitedByBudget], [true, true, false]);
  budget.totalBytes = 0;
  assert.deepEqual([memory.admits(first), memory.admits(second), memory.isLimitedByBudget], [true, false, true]);
  twoSeconds();
  assert.deepEqual([memory.admits(second), evicted], [true, []]);
});
