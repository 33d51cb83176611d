import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatSteadyFigures, formatSustainedRates } from './pages.ts';
import { pointsOf, roundsOf } from './rows.ts';

const pointOf = (system, perSecond, p99) => ({
  system,
  perSecond,
  samples: [1, 2, 3].map((round) => ({ p50: round, p99, cores: round / 10 })),
});
const points = [
  pointOf('fast', 1000, 10),
  pointOf('middle', 1000, 20),
  pointOf('slow', 1000, 400),
  pointOf('fast', 2000, 30),
  pointOf('middle', 2000, 120),
];
const report = { rounds: roundsOf(points) };

test('the stored rows keep every sample', () => {
  assert.deepEqual(
    pointsOf(JSON.parse(JSON.stringify(report))),
    Map.groupBy(points, ({ system }) => system),
  );
});

test('a sustained rate says if it is outside the ladder', () => {
  assert.match(formatSustainedRates([report, report]), /\| One node \| 2,000 or more \| 1,000 \| under 1,000 \|/);
});

test('a system that was not measured at a rate has a dash', () => {
  assert.match(formatSteadyFigures([report, report]), /\| p99 at 2,000 records\/s, ms \| 30 .* \| 120 .* \| - \|/);
});
