import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatP99Verdicts, formatSteadyFigures, formatSustainedRates } from './pages.ts';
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

test('a rate is a tie unless the paired rounds agree, and is left out if Kafka was not measured at it', () => {
  const at = (system, perSecond, ...p99s) => ({
    system,
    perSecond,
    samples: p99s.map((p99) => ({ p50: 1, p99, cores: 1 })),
  });
  const ours = [1000, 2000, 3000, 4000].map((perSecond) => at('FleetMQ', perSecond, 10, 50, 90));
  const theirs = [
    at('Kafka, default', 1000, 11, 51, 91),
    at('Kafka, default', 2000, 99, 99, 89),
    at('Kafka, default', 3000, 9, 49, 89),
  ];
  const lines = formatP99Verdicts([{ rounds: roundsOf([...ours, ...theirs]) }, report]).split('\n');
  assert.deepEqual(lines.slice(2), [
    '| One node | 1,000 | 2,000 | 3,000 |',
    '| Three nodes, three replicas | - | - | - |',
  ]);
});

test('a system that was not measured at a rate has a dash', () => {
  assert.match(formatSteadyFigures([report, report]), /\| p99 at 2,000 records\/s, ms \| 30 .* \| 120 .* \| - \|/);
});
