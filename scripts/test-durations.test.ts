import assert from 'node:assert/strict';
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { expectedMsOf, formatSlowest, recordDurations, updateSeconds } from './test-durations.ts';

const results = Array.from({ length: 12 }, (_, n) => ({ file: `${n}.test.ts`, tookMs: n * 1_000, cpuMs: n * 500 }));

test('a run replaces the durations of its own files only', () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-durations-'));
  const path = join(directory.path, 'dist', 'durations.json');
  recordDurations(results.slice(1, 3), path);
  recordDurations([{ ...results[2], tookMs: 7.4 }], path);
  assert.deepEqual(JSON.parse(readFileSync(path, 'utf8')), {
    '1.test.ts': { tookMs: 1_000, cpuMs: 500 },
    '2.test.ts': { tookMs: 7, cpuMs: 1_000 },
  });
});

test('an update takes what was measured, keeps the other files, and drops those that are gone', () => {
  const committed = { measured: 5, unmeasured: 6, gone: 7 };
  const measured = { measured: { tookMs: 8_200 }, added: { tookMs: 40 }, other: { tookMs: 1 } };
  const updated = updateSeconds(['added', 'measured', 'new', 'unmeasured'], committed, measured);
  assert.deepEqual(updated, { added: 1, measured: 9, unmeasured: 6 });
});

test('a file without a committed duration is expected to take a minute', () => {
  assert.equal(expectedMsOf('known', { known: 5 }), 5_000);
  assert.equal(expectedMsOf('new', { known: 5 }), 60_000);
});

test('the table has the ten slowest files, from the slowest', () => {
  const rows = formatSlowest(results).filter((line) => line.includes('.test.ts'));
  assert.equal(rows.length, 10);
  assert.match(rows[0], /^11\.test\.ts +11\.0 s +5\.5 s$/);
  assert.deepEqual(formatSlowest(results.slice(0, 3)), []);
});
