import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Pace } from './pace.ts';

test('a batch that has missed its round is due at once, and a later one waits for the next round', () => {
  const pace = new Pace();
  pace.onSent(100, true);
  assert.equal(pace.dueAtMs(102), 105);
  pace.onSent(103, false);
  assert.equal(pace.dueAtMs(102), 105);
  pace.onSent(106, false);
  assert.deepEqual([pace.dueAtMs(102), pace.dueAtMs(107)], [106, 111]);
});

test('small requests between large ones do not shorten the wait, until the large ones have stopped', () => {
  const pace = new Pace();
  pace.onSent(0, true);
  pace.onWritten(1, 1);
  for (let i = 0; i < 50; i++) pace.onWritten(81, i % 10 === 0 ? 30 : 1);
  assert.equal(Math.round(pace.dueAtMs(1)), 80);
  for (let i = 0; i < 100; i++) pace.onWritten(81, 1);
  assert.equal(pace.dueAtMs(1), 5);
});
