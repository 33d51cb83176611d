import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cellsWithTarget, formatFigures } from './figures.ts';

test('every figure has its interval, and a target is judged by the median of the per-round ratios', () => {
  const round = (value, baseline) => [
    { title: 'Reads', unit: 'ms', value, baseline, target: { atLeast: 0.55 } },
    { title: 'Writes', unit: 'ms', value, baseline, target: { atMost: 0.55 } },
    { title: 'Delay', unit: 'ms', values: { Ours: value, Theirs: Math.max(0, value - 30) } },
  ];
  const rounds = [round(10, 20), round(30, 100), round(40, 50)];
  assert.deepEqual(formatFigures([{ rounds }], cellsWithTarget).split('\n'), [
    '| Case | Measured | Baseline | Ratio | Target |',
    '| --- | --- | --- | --- | --- |',
    '| Reads, ms | 30 (10 to 40) | 50 (20 to 100) | 0.50 (0.30 to 0.80) | at least 0.55: missed |',
    '| Writes, ms | 30 (10 to 40) | 50 (20 to 100) | 0.50 (0.30 to 0.80) | at most 0.55: met |',
    '',
    '| Case | Ours | Theirs |',
    '| --- | --- | --- |',
    '| Delay, ms | 30 (10 to 40) | 0 (0 to 10) |',
  ]);
});

test('a sliced ratio is the median of the pairs of all rounds, with its interval', () => {
  const round = (first) => {
    const baseline = [100, 200, 100, 400, 100, 200];
    const value = baseline.map((each, index) => (each * (first + 2 * index)) / 100);
    return [{ title: 'Writes', unit: 'records/s', value: 1, baseline: 1, slices: { value, baseline } }];
  };
  const rowOf = (rounds) => formatFigures([{ rounds }]).split('\n').at(-1);
  assert.equal(
    rowOf([11, 23, 35, 47, 59].map(round)),
    '| Writes, records/s | 1.0 (1.0 to 1.0) | 1.0 (1.0 to 1.0) | 0.40 (0.27 to 0.53) |',
  );
});

test('a page has two significant digits, and shows a figure however wide its interval is', () => {
  const round = (Ours, Theirs) => [{ title: 'Writes', unit: 'records/s', values: { Ours, Theirs } }];
  const rounds = [round(300_183, 100), round(200_000, 50), round(425_000, 151)];
  assert.equal(
    formatFigures([{ rounds }]).split('\n').at(-1),
    '| Writes, records/s | 300,000 (200,000 to 430,000) | 100 (50 to 150) |',
  );
});
