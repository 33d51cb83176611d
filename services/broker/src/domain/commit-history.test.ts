import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { CommitHistory } from './commit-history.ts';

test('P23: only old enough records are reported, and each one soon after it is old enough', async () => {
  const ageMs = 1_600;
  await fc.assert(
    fc.property(fc.array(fc.nat(2), { maxLength: 600, size: 'max' }), (appends) => {
      const history = new CommitHistory();
      const committedAt = [];
      for (const [tick, count] of appends.entries()) {
        const monotonicMs = tick * 10;
        committedAt.push(...Array(count).fill(monotonicMs));
        const offset = history.olderThan(ageMs, { monotonicMs, leaderEpoch: 1, highWatermark: committedAt.length });
        const countOlder = (ms) => committedAt.filter((atMs) => monotonicMs - atMs > ms).length;
        assert.ok(offset <= countOlder(ageMs) && offset >= countOlder(ageMs + 100), `${offset} at ${monotonicMs}`);
      }
    }),
  );
});

test('offsets that may have been reused count as new', () => {
  for (const change of [{ leaderEpoch: 2 }, { highWatermark: 5 }]) {
    const history = new CommitHistory();
    const first = { monotonicMs: 0, leaderEpoch: 1, highWatermark: 10 };
    history.olderThan(100, first);
    history.olderThan(100, { ...first, ...change, monotonicMs: 50 });
    assert.equal(history.olderThan(100, { ...first, leaderEpoch: change.leaderEpoch ?? 1, monotonicMs: 101 }), 0);
  }
});
