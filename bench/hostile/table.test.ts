import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Span } from './fleet.ts';
import { besetTable } from './table.ts';

function span(p99: number, rest: Partial<Span> = {}): Span {
  const server = { cpu: 0.2, peakMb: 100 };
  const latencies = { calls: 1000, p50: 1, p99, max: 2 * p99 };
  return {
    ...latencies,
    others: 0,
    steal: 0,
    broker: server,
    gateway: server,
    failures: [],
    report: undefined,
    ...rest,
  };
}

test("each kind's p99 is divided by that of all quiet intervals, and failures are reported", () => {
  const report = { operations: 5, answers: {}, unexpected: ['broker: OK, not CORRUPT_BATCH'] };
  const { columns, rows } = besetTable([
    { kind: 'bombs', quiet: [span(4), span(5)], beset: [span(9), span(10, { others: 0.5 })] },
    { kind: 'floods', quiet: [span(6)], beset: [span(15, { report, failures: ['TIMEOUT'] })] },
  ]);
  assert.deepEqual(
    rows.map((row) => [row[0], row[3], row[4], row[10], row[11]]),
    [
      ['in quiet', '5.00 (40 %)', '1.00', '0', '-'],
      ['bombs', '9.50 (11 %) *', '1.90', '0', '-'],
      ['floods', '15.0', '3.00', '1', 'broker: OK, not CORRUPT_BATCH'],
    ],
  );
  assert.ok(rows.every((row) => row.length === columns.length));
});
