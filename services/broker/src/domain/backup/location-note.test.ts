import assert from 'node:assert/strict';
import { test } from 'node:test';
import { afterStart, awaitsHeartbeat, hasShortenedRetention } from './location-note.ts';

/** Returns the note after these starts, which follow one at `a` with a retention of 1,000 ms. */
function after(...starts) {
  return [[0, 'a', 1_000], ...starts].reduce(
    (last, [nowMs, location, retentionMs]) =>
      afterStart(last, { location, retentionMs, periodMs: retentionMs / 4 }, nowMs),
    undefined,
  );
}

const waitsAt = (note, nowMs) => [awaitsHeartbeat(note, nowMs), hasShortenedRetention(note, nowMs)];

test('a restart in place waits for nothing, and a move only for two heartbeats', () => {
  assert.deepEqual(waitsAt(after([100, 'a', 4]), 100), [false, false]);
  assert.deepEqual(waitsAt(after([100, 'b', 1_000]), 599), [true, false]);
  assert.deepEqual(waitsAt(after([100, 'b', 1_000]), 600), [false, false]);
});

test("a moved directory keeps the original's retention for that long, however it is restarted", () => {
  for (const retentionMs of [4, 1_000]) {
    for (const location of ['b', 'c']) {
      const note = after([100, 'b', retentionMs], [200, location, 4]);
      assert.deepEqual(waitsAt(note, 599), [true, true]);
      assert.deepEqual(waitsAt(note, 1_099), [false, true]);
      assert.deepEqual(waitsAt(note, 1_200), [false, false]);
    }
  }
});

test('frequent moves and a clock that was ahead do not stop expiry forever', () => {
  const moves = Array.from({ length: 10 }, (_, index) => [600 * (index + 1), `host ${index}`, 800]);
  assert.deepEqual(waitsAt(after(...moves), 6_400), [false, false]);
  assert.deepEqual(waitsAt(after([1e12, 'b', 1_000]), 100), [false, false]);
});
