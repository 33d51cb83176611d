import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BoundedWall } from '../bounded-wall.ts';
import { History } from './history.ts';

const hour = 3_600_000;

/** Takes the points' times in hours, oldest first. Each point has its own edition, so none is thinned out. */
function historyOf(hours: number[]): History {
  const stamp = { term: 1, parentTerm: 0, parentRound: 0, isComplete: true };
  const points = hours.map((each, index) => ({ ...stamp, round: index + 1, edition: index + 1, timeMs: each * hour }));
  return new History(points.reverse());
}

test('a restore ends in the point after its time, whichever way the clock has jumped', () => {
  for (const [name, hours, at, now, expected] of [
    ['a correct clock', [10, 11, 12], 10.5, 13, 11],
    ['ahead, and corrected', [10, 900, 901, 12, 13], 12.5, 14, 13],
    ['the first corrected point', [10, 900, 901, 12, 13], 12, 14, 12],
    ['after the corrected end', [10, 900, 12], 13, 14, 12],
    ['a time that was passed twice', [10, 12, 14, 11, 13, 15], 12.5, 16, 13],
    ['behind, and corrected', [10, 11, 1, 2, 14], 10.5, 15, 11],
    ['behind twice', [10, 11, 1, 2, 14, 15, 1, 18], 10.5, 19, 11],
    ['while the clock was ahead', [10, 900, 901, 12, 13], 11.5, 14, 12],
    ['while the clock was slightly ahead', [10, 12, 14, 11, 13], 10.5, 16, 11],
    ['still ahead', [10, 900, 901], 11.5, 12, 901],
    ['a broker whose own clock is behind', [10, 11, 12], 10.5, 1, 11],
  ]) {
    const { point, wasBehind } = historyOf(hours).at(at * hour, now * hour);
    assert.deepEqual([point.timeMs / hour, wasBehind], [expected, false], name);
  }
  assert.equal(historyOf([10, 11, 1, 2, 14]).at(12 * hour, 15 * hour).wasBehind, true);
  assert.equal(historyOf([900, 901, 12, 13]).firstMs, 12 * hour);
});

test('if the clock may have been either ahead or behind, a restore gets the later records and says so', () => {
  for (const [name, hours, at, now, expected] of [
    ['ahead and corrected, or still behind', [40, 41, 1, 2], 40.5, 3, 2],
    ['ahead twice, or behind and corrected', [40, 41, 1, 2, 45], 40.5, 3, 45],
    ['ahead before a downtime, or behind after one', [9, 20, 21, 10, 11, 23], 20.5, 24, 23],
  ]) {
    const { point, wasBehind } = historyOf(hours).at(at * hour, now * hour);
    assert.deepEqual([point.timeMs / hour, wasBehind], [expected, true], name);
  }
});

test('a restore ends in no point from before its time, whenever the clock was days ahead or behind', async () => {
  const errors = fc.array(fc.constantFrom(0, 0, 0, 500, 800, -500, -800), { minLength: 1, maxLength: 12 });
  const property = fc.property(errors, fc.nat(), (errorHours, pick) => {
    const trueHours = [0, ...errorHours].map((_, index) => 1_000 + index);
    const history = historyOf(trueHours.map((each, index) => each + (errorHours[index - 1] ?? 0)));
    const index = pick % trueHours.length;
    const { point } = history.at((trueHours[index] + 0.5) * hour, (trueHours.at(-1) + 1) * hour);
    assert.ok(history.points.indexOf(point) >= Math.min(index + 1, trueHours.length - 1));
  });
  await fc.assert(property, { numRuns: 2_000 });
});

test('a misdated point expires with the next correctly dated one', () => {
  const kept = (hours, oldest) =>
    historyOf(hours)
      .kept(oldest * hour, 20 * hour, 20 * hour)
      .map(({ timeMs }) => timeMs / hour);
  assert.deepEqual(kept([9, 10, 900, 901, 12, 13, 14], 11), [10, 900, 901, 12, 13, 14]);
  assert.deepEqual(kept([9, 10, 900, 901, 12, 13, 14], 12.5), [12, 13, 14]);
  assert.deepEqual(kept([9, 10, 1, 2, 13, 14], 11), [10, 1, 2, 13, 14]);
  assert.deepEqual(kept([9, 10, 1, 2, 13, 14], 13.5), [13, 14]);
});

test('a clock that was set back is believed only once it has settled, and its return is remembered as long', () => {
  const now = { monotonicMs: 0, offsetMs: 900 * hour };
  const wall = new BoundedWall({ monotonicMs: () => now.monotonicMs, wallMs: () => now.monotonicMs + now.offsetMs });
  now.offsetMs = 10 * hour;
  assert.deepEqual([wall.horizonMs(hour), wall.hasReturned(hour)], [900 * hour, false]);
  now.monotonicMs = 2 * hour;
  assert.equal(wall.horizonMs(hour), 12 * hour);
  now.offsetMs = 900 * hour;
  assert.equal(wall.hasReturned(hour), true);
  now.monotonicMs = 4 * hour;
  assert.equal(wall.hasReturned(hour), false);
});
