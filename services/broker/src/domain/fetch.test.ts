import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BehindEnd, boundFetch, clampOffset, clientFetchBounds, readableFrom } from './fetch.ts';
import { ackTimeoutMs, assertTimestamp, defaultProduceBounds } from './produce.ts';

const mebibyte = 1024 * 1024;
const fetches = [
  { ask: { maxBytes: 0, minBytes: 0, maxWaitMs: 0 }, callMs: undefined, is: [mebibyte, 1, 0] },
  { ask: { maxBytes: 50 * mebibyte, minBytes: 1, maxWaitMs: 1e9 }, callMs: undefined, is: [3 * mebibyte, 1, 30_000] },
  { ask: { maxBytes: 100, minBytes: 5_000, maxWaitMs: 10 }, callMs: undefined, is: [100, 100, 10] },
  { ask: { maxBytes: 100, minBytes: 1, maxWaitMs: 20_000 }, callMs: 10_000, is: [100, 1, 9_900] },
  { ask: { maxBytes: 100, minBytes: 1, maxWaitMs: 20_000 }, callMs: 100, is: [100, 1, 90] },
];
for (const { ask, callMs, is } of fetches) {
  test(`a fetch of ${JSON.stringify(ask)} with a deadline of ${callMs} ms`, () => {
    const { maxBytes, minBytes, maxWaitMs } = boundFetch(ask, callMs, clientFetchBounds);
    assert.deepEqual([maxBytes, minBytes, maxWaitMs], is);
  });
}

test('offsets are readable from just after the last deleted record up to the end of the log', () => {
  const log = { startOffset: 10, deletedEndOffset: 8, endOffset: 22 };
  const leader = { highWatermark: 20, leaderEpoch: 3 };
  assert.deepEqual(
    [8, 9, 10, 15, 20, 22].map((offset) => readableFrom(offset, log, leader)),
    [10, 10, 10, 15, 20, 22],
  );
  for (const offset of [7, 23]) {
    const read = () => readableFrom(offset, log, leader);
    assert.throws(read, { code: 'OFFSET_OUT_OF_RANGE', message: /outside 10..20/ });
    assert.throws(read, (error) => error instanceof BehindEnd === (offset === 23));
  }
  assert.deepEqual(
    [5, 15, 25].map((offset) => clampOffset(offset, 10, 20)),
    [10, 15, 20],
  );
});

test('P26: a produce request does not wait past its deadline', () => {
  assert.equal(ackTimeoutMs(undefined, undefined, defaultProduceBounds), 30_000);
  assert.equal(ackTimeoutMs(1e9, undefined, defaultProduceBounds), 600_000);
  assert.equal(ackTimeoutMs(0, undefined, defaultProduceBounds), 30_000);
  assert.equal(ackTimeoutMs(30_000, 5_000, defaultProduceBounds), 4_900);
});

test("timestamps must be within the topic's limits", () => {
  const bounds = { timestampAfterMaxMs: 100, timestampBeforeMaxMs: 1_000 };
  const clock = { earliestMs: 10_000, latestMs: 10_000 };
  for (const time of [0, 9_000, 10_000, 10_100]) assertTimestamp(time, clock, bounds);
  for (const time of [8_999, 10_101]) {
    assert.throws(() => assertTimestamp(time, clock, bounds), {
      code: 'INVALID_REQUEST',
      message: /Correct the producer.s or the broker.s clock/,
    });
  }
  // One wall clock has just jumped by a day. The other was wrong at startup and has since been corrected.
  const dayMs = 86_400_000;
  for (const time of [9_000, 10_100]) {
    assertTimestamp(time, { earliestMs: 10_000, latestMs: 10_000 + dayMs }, bounds);
    assertTimestamp(time, { earliestMs: 10_000 - dayMs, latestMs: 10_000 }, bounds);
  }
  assertTimestamp(1e15, clock, { timestampAfterMaxMs: undefined, timestampBeforeMaxMs: undefined });
});
