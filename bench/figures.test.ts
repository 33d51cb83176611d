import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cellsWithTarget, formatFigures } from './figures.ts';

test('every figure has its spread, and a target is judged by the median of the per-round ratios', () => {
  const round = (value, baseline) => [
    ...[{ atLeast: 0.55 }, { atMost: 0.55 }].map((target) => ({ title: 'Reads', unit: 'ms', value, baseline, target })),
    { title: 'Delay', unit: 'ms', values: { Ours: value, Theirs: Math.max(0, value - 30) } },
  ];
  const rounds = [round(10, 20), round(30, 100), round(40, 50)];
  assert.deepEqual(formatFigures([{ rounds }], cellsWithTarget).split('\n'), [
    '| Case | Measured | Baseline | Ratio | Target |',
    '| --- | --- | --- | --- | --- |',
    '| Reads, ms | 30.0 (100%) | 50.0 (160%) | 0.50 (100%) | at least 0.55: missed |',
    '| Reads, ms | 30.0 (100%) | 50.0 (160%) | 0.50 (100%) | at most 0.55: met |',
    '',
    '| Case | Ours | Theirs |',
    '| --- | --- | --- |',
    '| Delay, ms | 30.0 (100%) | 0 (up to 10.0) |',
  ]);
});
