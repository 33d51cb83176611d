import assert from 'node:assert/strict';
import { test } from 'node:test';
import { HandClock } from '../testing/hand-clock.ts';
import { Waiters } from './waiters.ts';

test('a wait ends when its predicate holds, its time is over or its signal aborts, and leaves nothing behind', async () => {
  const [waiters, time, canceling] = [new Waiters(), new HandClock(), new AbortController()];
  const limits = { signal: new AbortController().signal, timers: time.timers, timeoutMs: 100 };
  let version = 0;
  const met = waiters.until(() => version >= 1, limits);
  const late = waiters.until(() => version >= 2, limits);
  const canceled = waiters.until(() => version >= 2, { signal: canceling.signal });
  version = 1;
  waiters.check();
  assert.deepEqual([await met, waiters.size, time.timerCount], [true, 2, 1]);
  time.moveTo(100);
  assert.deepEqual([await late, waiters.size], [false, 1]);
  canceling.abort();
  assert.deepEqual([await canceled, waiters.size], [false, 0]);
});

test('with a signal that has already aborted, the predicate alone decides', async () => {
  const limits = { signal: AbortSignal.abort() };
  const waiters = new Waiters();
  assert.deepEqual([await waiters.until(() => true, limits), await waiters.until(() => false, limits)], [true, false]);
});
