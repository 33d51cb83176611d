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
