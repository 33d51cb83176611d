import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BoundedWall } from './bounded-wall.ts';

const minute = 60_000;
const hour = 60 * minute;

/**
 * Reads the clock every minute while `offsetAt` gives the wall clock's error. Returns how far the readings were ahead
 * of the true time at most (`ahead`), and the error of the last reading (`behind`).
 */
function worst(minutes: number, offsetAt: (minute: number) => number): { ahead: number; behind: number } {
  const origin = 1_700_000_000_000;
  const now = { monotonicMs: 0, wallMs: origin + offsetAt(0) };
  const wall = new BoundedWall({ monotonicMs: () => now.monotonicMs, wallMs: () => now.wallMs });
  let ahead = 0;
  let behind = 0;
  for (let i = 1; i <= minutes; i++) {
    now.monotonicMs = i * minute;
    now.wallMs = origin + i * minute + offsetAt(i);
    const error = wall.earliestMs() - (origin + i * minute);
    ahead = Math.max(ahead, error);
    behind = error;
  }
  return { ahead, behind: -behind };
}

test('a correct or slightly drifting clock is followed exactly', () => {
  assert.deepEqual(
    worst(600, () => 0),
    { ahead: 0, behind: -0 },
  );
  const drift = worst(600, (i) => i * 100);
  assert.ok(drift.ahead <= 600 * 100 && drift.behind === -600 * 100);
});

test('a ten-minute jump ahead, by an hour or by years, adds at most 30 seconds', () => {
  for (const jump of [hour, 20 * 365 * 24 * hour]) {
    const { ahead } = worst(120, (i) => (i >= 50 && i < 60 ? jump : 0));
    assert.ok(ahead <= minute / 2 && ahead > 0, `${ahead}`);
  }
});

test('a strobing clock has little effect, and a backward jump is followed', () => {
  assert.ok(worst(600, (i) => (i % 2) * hour).ahead <= 6 * minute);
  assert.equal(worst(120, (i) => (i > 60 ? -hour : 0)).behind, hour);
});

test('a lasting jump that corrects the clock is eventually adopted', () => {
  const { behind } = worst(60 * 30, (i) => (i === 0 ? -hour : 0));
  assert.equal(behind, -0);
});

test('P23: whatever the wall clock does, no age is overestimated by more than 5%', async () => {
  const step = fc.record({ elapsedMs: fc.nat(hour), offsetMs: fc.integer({ min: -1_000 * hour, max: 1_000 * hour }) });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 20 }), (steps) => {
      const now = { monotonicMs: 0, offsetMs: 0 };
      const wallMs = (): number => 1_700_000_000_000 + now.monotonicMs + now.offsetMs;
      const wall = new BoundedWall({ monotonicMs: () => now.monotonicMs, wallMs });
      const stamps = [{ atMs: 0, stampMs: wall.latestMs() }];
      for (const { elapsedMs, offsetMs } of steps) {
        now.monotonicMs += elapsedMs;
        now.offsetMs = offsetMs;
        for (const { atMs, stampMs } of stamps) {
          assert.ok(wall.earliestMs() - stampMs <= (now.monotonicMs - atMs) * 1.05 + 1);
        }
        assert.ok(wall.latestMs() >= wallMs() && wall.earliestMs() <= wallMs());
        stamps.push({ atMs: now.monotonicMs, stampMs: wall.latestMs() });
      }
    }),
  );
});
