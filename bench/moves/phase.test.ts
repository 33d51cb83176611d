import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type PhaseFigures, phaseTable, quiet } from './phase.ts';

function run(phase: string, perSecond: number, p99: number, errors = 0): PhaseFigures {
  const load = { seconds: 4, perSecond, p50: 1, p99, max: 2 * p99, errors };
  return { phase, steady: load, busy: load };
}

test('a phase is divided by the median of all quiet runs, and errors of both loads are reported', () => {
  const runs = [run(quiet, 900, 10), run('moves', 500, 40, 1), run(quiet, 1000, 20), run(quiet, 1100, 30)];
  const { columns, rows } = phaseTable('', runs, '');
  assert.deepEqual(rows, [
    [quiet, '1,000 (20 %)', '1.00', '1.00', '20.0 (100 %)', '1.00', '60.0', '0', '4.0, 4.0; 4.0, 4.0; 4.0, 4.0'],
    ['moves', '500', '0.50', '1.00', '40.0', '2.00', '80.0', '2', '4.0, 4.0'],
  ]);
  assert.ok(rows.every((row) => row.length === columns.length));
});
