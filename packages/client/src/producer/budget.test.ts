import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ambientPorts } from '../rpc/ports.ts';
import { Budget } from './budget.ts';

const { timers } = ambientPorts;
const wait = { timeoutMs: 60_000 };
const later = (run: () => void): void => run();

test('limits bytes and records, but accepts one oversized record when empty', () => {
  const budget = new Budget({ bytesMax: 100, recordsMax: 2, timers, later });
  assert.equal(budget.tryTake(1000), true);
  assert.equal(budget.tryTake(1), false);
  budget.give(1000, 1);
  assert.equal(budget.tryTake(1), true);
  assert.equal(budget.tryTake(1), true);
  assert.equal(budget.tryTake(1), false, 'a third record');
});

test('serves waiters in order as soon as space is free, ahead of later callers', async () => {
  const budget = new Budget({ bytesMax: 10, recordsMax: 100, timers, later });
  assert.equal(budget.tryTake(10), true);
  const order: string[] = [];
  const large = budget.take({ sizes: [8], ...wait }, () => order.push('large'));
  const small = budget.take({ sizes: [2], ...wait }, () => order.push('small'));
  budget.give(4, 0);
  assert.deepEqual(order, [], 'the small one does not overtake');
  budget.give(6, 1);
  assert.deepEqual(order, ['large', 'small']);
  assert.equal(budget.tryTake(1), false);
  await Promise.all([large, small]);
});

test('a caller with many records waits once, and gets space for each before later callers', async () => {
  const budget = new Budget({ bytesMax: 10, recordsMax: 100, waitersMax: 2, timers, later });
  const order: string[] = [];
  const many = budget.take({ sizes: [4, 5, 6, 3, 1], ...wait }, (index) => order.push(`${index}`));
  const next = budget.take({ sizes: [1], ...wait }, () => order.push('next'));
  assert.deepEqual(order, ['0', '1']);
  budget.give(4, 1);
  assert.deepEqual(order, ['0', '1'], '6 bytes more do not fit');
  budget.give(5, 1);
  assert.deepEqual(order, ['0', '1', '2', '3', '4']);
  await many;
  budget.give(6, 1);
  await next;
  assert.deepEqual([budget.usedBytes, budget.usedRecords], [5, 3]);
});

test('a wait fails on a timeout, an abort or a full queue, and stops blocking others', async () => {
  const budget = new Budget({ bytesMax: 10, recordsMax: 100, waitersMax: 2, timers, later });
  budget.tryTake(10);
  const abort = new AbortController();
  const late = budget.take({ sizes: [5], timeoutMs: 5 }, () => assert.fail());
  const left = budget.take({ sizes: [5], ...wait, signal: abort.signal }, () => assert.fail());
  await assert.rejects(budget.take({ sizes: [1], ...wait }), {
    code: 'LIMIT_EXCEEDED',
    message: /2 calls are already waiting/,
  });
  abort.abort();
  await assert.rejects(left, { code: 'CANCELLED' });
  await assert.rejects(late, { code: 'LIMIT_EXCEEDED', message: /after 5 ms/ });
  budget.give(10, 1);
  assert.equal(budget.hasWaiters, false);
  assert.equal(budget.tryTake(10), true);
});

test('hands out freed space in one deferred task, and lets no caller jump the queue', async () => {
  const tasks: (() => void)[] = [];
  const budget = new Budget({ bytesMax: 10, recordsMax: 100, timers, later: (run) => tasks.push(run) });
  budget.tryTake(5);
  budget.tryTake(5);
  const order: string[] = [];
  const first = budget.take({ sizes: [6], ...wait }, () => order.push('first'));
  budget.give(5, 1);
  budget.give(5, 1);
  assert.deepEqual(order, []);
  assert.equal(budget.tryTake(1), false);
  assert.equal(tasks.length, 1);
  tasks.shift()?.();
  await first;
  assert.deepEqual(order, ['first']);
  budget.give(6, 1);
  assert.equal(tasks.length, 0, 'nobody waits');
});

test('during a stall, a record overtakes only those of other partitions, within the reserve', async () => {
  let isStalled = false;
  const budget = new Budget({ bytesMax: 100, recordsMax: 100, timers, later, hasStall: () => isStalled });
  const share = (name: string) => ({ name, hasRoom: () => name !== 'stuck' });
  const tryReserve = (bytes: number, name: string) => budget.tryTakeReserve(bytes, () => share(name));
  const names = ['stuck', 'a', 'b', 'b'];
  const order: number[] = [];
  budget.tryTake(100);
  const shareOf = (index: number) => share(names[index]);
  const all = budget.take({ sizes: [1, 20, 10, 1], shareOf, ...wait }, (index) => order.push(index));
  assert.equal(tryReserve(1, 'c'), false);
  isStalled = true;
  budget.give(0, 0);
  assert.deepEqual(order, [1]);
  assert.deepEqual([tryReserve(1, 'b'), tryReserve(6, 'c'), tryReserve(5, 'c')], [false, false, true]);
  budget.give(100, 1);
  await all;
  assert.deepEqual(order, [1, 0, 2, 3]);
});
