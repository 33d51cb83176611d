import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clockSuite } from '../testing/clock-suite.ts';
import { ShiftedClock } from './clock.ts';

clockSuite('the clock of a fleet', () => {
  const clock = new ShiftedClock();
  return { clock, timers: clock, advance: async (ms) => clock.advance(Math.ceil(ms)) };
});

test('an advance shortens the delay of a pending timer', async () => {
  const clock = new ShiftedClock();
  const hour = 3_600_000;
  const rang = new Promise<void>((resolve) => clock.after(hour, resolve));
  clock.advance(hour - 20);
  await rang;
});

test('a negative or fractional advance is refused', () => {
  for (const ms of [-1, 0.5, Number.NaN]) {
    assert.throws(() => new ShiftedClock().advance(ms), {
      code: 'INVALID_REQUEST',
      message: `cannot advance the clock by ${ms} ms: expected a whole number of 0 or more`,
    });
  }
});
