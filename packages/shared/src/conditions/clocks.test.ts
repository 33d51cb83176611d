import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ClockWatch } from './clocks.ts';

const hour = 3_600_000;
const startMs = 1e12;

/** Each step lets time pass, sets the clock's error, and gives the expected message. */
const transcripts: Record<string, { storedMs?: number; steps: [number, number, RegExp?][] }> = {
  'a pause and a small step are not faults': {
    steps: [
      [hour, 0],
      [5_000, 900],
      [5_000, -900],
    ],
  },
  'a jump forward is reported briefly': {
    steps: [
      [5_000, 2 * hour, /jumped forward by 2 h/],
      [25_000, 2 * hour, /forward/],
      [5_000, 2 * hour],
    ],
  },
  'a jump that is undone ends at once': {
    steps: [
      [5_000, 2 * hour, /forward/],
      [5_000, 0],
      [5_000, -2 * hour, /2 h behind/],
      [5_000, 0],
    ],
  },
  'a clock that went back is reported until it has caught up': {
    steps: [
      [0, -600_000, /10 min behind/],
      [500_000, -600_000, /10 min behind/],
      [100_000, -600_000],
    ],
  },
  'a stored time far ahead is forgotten after an hour': {
    storedMs: startMs + 72 * hour,
    steps: [
      [0, 0, /3 d behind/],
      [hour - 1, 0, /3 d behind/],
      [1, 0],
      [5_000, 0],
    ],
  },
  'the correction of a clock that started behind is not a jump': {
    storedMs: startMs + hour,
    steps: [
      [0, 0, /behind/],
      [5_000, 2 * hour],
    ],
  },
};

for (const [name, { storedMs, steps }] of Object.entries(transcripts)) {
  test(name, () => {
    const time = { nowMs: 0, errorMs: 0 };
    const watch = new ClockWatch(
      { monotonicMs: () => time.nowMs, wallMs: () => startMs + time.nowMs + time.errorMs },
      storedMs,
    );
    for (const [passMs, errorMs, expected = /^$/] of steps) {
      time.nowMs += passMs;
      time.errorMs = errorMs;
      assert.match(watch.findings('broker 1')[0]?.message ?? '', expected, `at ${time.nowMs} ms`);
    }
  });
}

test('a pause between the readings of the two clocks is not a jump', () => {
  const time = { nowMs: 0, pauseMs: 0 };
  const watch = new ClockWatch({ monotonicMs: () => time.nowMs, wallMs: () => (time.nowMs += time.pauseMs) });
  time.pauseMs = 60_000;
  assert.deepEqual(watch.findings('broker 1'), []);
});
