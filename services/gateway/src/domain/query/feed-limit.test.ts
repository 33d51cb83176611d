import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FeedLimit } from './feed-limit.ts';

test('an interruption of up to a minute adds to what a feed may send', () => {
  const available = [-5_000, 0, 20_000, 3_600_000].map((unusedMs) => new FeedLimit(10, unusedMs, 0).available(0));
  assert.deepEqual(available, [10, 10, 210, 610]);
});

test('the credit is used last, and only once', () => {
  const limit = new FeedLimit(10, 2_000, 0);
  for (let sent = 0; sent < 25; sent++) limit.take(0);
  assert.deepEqual([limit.available(0), limit.unusedMs], [5, 500]);
  assert.equal(limit.available(100_000), 15);
});
