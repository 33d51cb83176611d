import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { TokenBucket } from './token-bucket.ts';

test('a bucket allows its burst at once, and then its rate', () => {
  const bucket = new TokenBucket({ burst: 3, perSecond: 10 }, 0);
  const takes = (nowMs: number, count: number): boolean[] => Array.from({ length: count }, () => bucket.take(nowMs));
  assert.deepEqual(takes(0, 4), [true, true, true, false]);
  // The debt of one token is repaid first.
  assert.deepEqual(takes(200, 2), [true, false]);
  assert.deepEqual(takes(10_000, 4), [true, true, true, false]);
  assert.equal(new TokenBucket({ burst: 3, perSecond: 1 }, 0).take(0, 4), false);
});

test('a debt outlasts a change of rate, and is then repaid at the new rate', () => {
  const bucket = new TokenBucket({ burst: 100, perSecond: 1_000 }, 0);
  assert.equal(bucket.debtMs(0), 0);
  bucket.take(0, 2_100);
  assert.equal(bucket.debtMs(0), 2_000);
  bucket.setRate({ burst: 1_000, perSecond: 10_000 }, 1_000);
  assert.equal(bucket.debtMs(1_000), 100);
  assert.equal(bucket.balance(5_000), 1_000);
});

test('a sender that waits out its debt sends at most the rate, one burst and one message in any period', async () => {
  const sends = fc.array(fc.record({ waitMs: fc.nat(500), bytes: fc.integer({ min: 1, max: 5_000 }) }));
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 100_000 }), sends, (perSecond, messages) => {
      const burst = perSecond / 10;
      const bucket = new TokenBucket({ burst, perSecond }, 0);
      let nowMs = 0;
      const sent = messages.map(({ waitMs, bytes }) => {
        nowMs += waitMs;
        nowMs += Math.ceil(bucket.debtMs(nowMs)) + 1;
        assert.ok(bucket.balance(nowMs) > 0);
        bucket.take(nowMs, bytes);
        return { atMs: nowMs, bytes };
      });
      for (const [index, first] of sent.entries()) {
        let before = 0;
        for (const { atMs, bytes } of sent.slice(index)) {
          assert.ok(before <= ((atMs - first.atMs) / 1_000) * perSecond + burst);
          before += bytes;
        }
      }
    }),
  );
});
