import assert from 'node:assert/strict';
import { test } from 'node:test';
import { appsTable } from './table.ts';

test('a target is judged by the median of the per-round ratios, in its own direction', () => {
  const round = (value, baseline) =>
    [{ atLeast: 0.6 }, { atMost: 0.6 }].map((target) => ({
      title: 'Reads',
      unit: 'records/s',
      value,
      baseline,
      target,
    }));
  const rounds = [round(10, 20), round(30, 100), round(40, 50)];
  assert.deepEqual(appsTable('', [{ name: 'reads', method: '', rounds, peakMb: 123.4 }]).rows, [
    ['Reads, records/s', '30.0', '50.0', '0.50 (100 %)', 'at least 0.6', 'no', '123'],
    ['Reads, records/s', '30.0', '50.0', '0.50 (100 %)', 'at most 0.6', 'yes', '123'],
  ]);
});
