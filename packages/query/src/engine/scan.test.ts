import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { GroupTable } from '../group-table.ts';
import { inlineEvaluator } from '../inline-evaluator.ts';
import { evaluateKeys } from '../keys.ts';
import { chunkOf, queryText, scanJob } from '../testing/jobs.ts';
import { runJob } from './run-job.ts';

const stoppedClock = { monotonicMs: () => 0 };
const scan = (...job) => runJob('scan', scanJob(...job), stoppedClock);
const numbered = (count) => Array.from({ length: count }, (_, n) => `{"n":${n}}`);

function tickingClock(stepMs) {
  let nowMs = 0;
  return { monotonicMs: () => (nowMs += stepMs) };
}

/** Aggregates each list of records in a job of its own. */
function aggregate(query, ...jobs) {
  const table = new GroupTable(runJob('plan', queryText(query), stoppedClock));
  for (const records of jobs) table.merge(scan(query, [chunkOf(records)]).groups);
  return table;
}
const rowsOf = (table) => table.takeChanges().map(({ cells }) => cells.join(' '));

test('scans that stop at any limit and resume see each record once, in either direction', async () => {
  const chunk = chunkOf(numbered(20));
  const limits = fc.record({
    isBackward: fc.boolean(),
    matchesMax: fc.integer({ min: 1, max: 9 }),
    matchBytesMax: fc.integer({ min: 1, max: 2_000 }),
  });
  await fc.assert(
    fc.property(limits, fc.nat(10), fc.integer({ min: 11, max: 20 }), fc.nat(300), (fields, low, high, stepMs) => {
      const offsets = [];
      let scanned = 0;
      for (const range = { low, high }; range.low < range.high;) {
        const job = scanJob({ filter: 'value.n % 3 != 1' }, [{ ...chunk, ...range }], fields);
        const result = runJob('scan', job, tickingClock(stepMs));
        const [{ matches, position }] = result.chunks;
        assert.ok(matches.length <= fields.matchesMax);
        offsets.push(...matches.map(({ offset }) => offset));
        scanned += result.scannedRecords;
        range[fields.isBackward ? 'high' : 'low'] = position;
      }
      const expected = [...Array(high).keys()].filter((n) => n >= low && n % 3 !== 1);
      assert.deepEqual([offsets, scanned], [fields.isBackward ? expected.reverse() : expected, high - low]);
    }),
  );
});

test('a job ends with its time slice, and leaves later chunks unread', () => {
  const chunk = chunkOf(numbered(9));
  const { chunks } = runJob('scan', scanJob({}, [chunk, chunk]), tickingClock(50));
  assert.deepEqual(
    chunks.map(({ position }) => position),
    [4],
  );
});

test('skipsExcess counts the matches above the limit', () => {
  const result = scan({ filter: 'value.n > 1' }, [chunkOf(numbered(9))], { matchesMax: 2, skipsExcess: true });
  assert.deepEqual([result.chunks[0].matches.length, result.skippedRecords, result.chunks[0].position], [2, 5, 9]);
});

test('a record whose filter fails does not match, and a column that fails is null', () => {
  const records = ['{"ok":true,"n":1}', '{"ok":1}', '{}', '{"ok":true}'];
  const result = scan({ filter: 'value.ok', select: ['offset', 'value.n'] }, [chunkOf(records)]);
  assert.deepEqual(
    result.chunks[0].matches.map(({ content }) => content.join(' ')),
    ['0 1', '3 null'],
  );
  assert.equal(result.failedRecords, 3);
  assert.equal(result.firstFailure, 'offset 1 of orders-2: the filter is neither true nor false');
});

test('deeply nested JSON fails only its own record', () => {
  const result = scan({ select: ['value'] }, [chunkOf(['['.repeat(50_000) + ']'.repeat(50_000), '[]'])]);
  assert.deepEqual(
    [result.chunks[0].matches.map(({ content }) => content[0]), result.failedRecords],
    [['null', '[]'], 1],
  );
});

test('rows and groups that are too large are refused', () => {
  const chunk = chunkOf(['é'.repeat(300_000)]);
  assert.throws(() => scan({ select: ['text', 'text as b'] }, [chunk]), /row for offset 0 of orders-2 is larger/);
  assert.throws(() => scan({ groupBy: ['text'] }, [chunk]), /the limit is 4096/);
  assert.throws(() => scan({ select: ['max(text)'] }, [chunk]), /the limit is 4096/);
});

test('aggregates ignore null and missing values, and sort their groups', () => {
  const select = ['count()', 'count(value.n)', 'sum(value.n)', 'min(value.n)', 'max(value.n)', 'avg(value.n)'];
  const table = aggregate(
    { select, groupBy: ['value.g'] },
    ['{"g":10,"n":1}', '{"g":"a"}', '{"g":9,"n":-1}'],
    ['{"g":10,"n":2.5}', '{"g":10,"n":null}', '{"n":4}'],
  );
  assert.deepEqual(rowsOf(table), [
    'null 1 1 4 4 4 4',
    '9 1 1 -1 -1 -1 -1',
    '10 3 2 3.5 1 2.5 1.75',
    '"a" 1 0 null null null null',
  ]);
  assert.deepEqual(rowsOf(table), []);
  assert.deepEqual(rowsOf(aggregate({ select: ['count()', 'sum(offset)'] })), ['0 null']);
});

test('sums, extremes and groups of integers are exact however the records are divided', async () => {
  const integers = fc.array(fc.oneof(fc.bigInt(-(2n ** 63n), 2n ** 64n), fc.bigInt(2n ** 53n - 2n, 2n ** 53n + 2n)), {
    minLength: 1,
  });
  await fc.assert(
    fc.property(integers, integers, (first, second) => {
      const all = [...first, ...second].sort((left, right) => Number(left - right));
      const jobs = [first.map(String), second.map(String)];
      const totals = aggregate({ select: ['sum(value)', 'min(value)', 'max(value)'] }, ...jobs);
      assert.deepEqual(rowsOf(totals), [`${all.reduce((sum, n) => sum + n)} ${all[0]} ${all.at(-1)}`]);
      assert.deepEqual(
        rowsOf(aggregate({ select: ['value'], groupBy: ['value'] }, ...jobs)),
        [...new Set(all)].map(String),
      );
    }),
  );
});

test('min and max prefer numbers, and count each record of another type once, however the records are divided', async () => {
  const cell = fc.constantFrom(12, 30, -1, 'NA', 'x', true, null);
  const rows = fc.array(fc.record({ a: cell, b: cell }), { minLength: 1 });
  const query = { select: ['min(value.a)', 'count()', 'max(value.a)', 'max(value.b)'] };
  await fc.assert(
    fc.property(rows, rows, (first, second) => {
      const all = [...first, ...second];
      const [a, b] = ['a', 'b'].map((name) => {
        const values = all.map((row) => row[name]);
        const type = ['number', 'string', 'boolean'].find((each) => values.some((value) => typeof value === each));
        return values.filter((value) => typeof value === type).sort((left, right) => (left < right ? -1 : 1));
      });
      const table = aggregate(query, ...[first, second].map((job) => job.map((row) => JSON.stringify(row))));
      const cells = [a[0], all.length, a.at(-1), b.at(-1)].map((value) => JSON.stringify(value ?? null));
      assert.deepEqual(rowsOf(table), [cells.join(' ')]);
      const failed = all.filter((row) => ![...a, null].includes(row.a) || ![...b, null].includes(row.b));
      assert.equal(table.failedRecords, failed.length);
    }),
  );
  assert.equal(
    aggregate({ select: ['max(value)', 'sum(value)'] }, ['1', '"NA"']).failedRecords,
    0,
    'the scan counts it',
  );
});

test('distinct counts and percentiles are exact, and round() applies to an aggregate', () => {
  const select = [
    'count_distinct(value)',
    'approx_count_distinct(value)',
    'median(value)',
    'percentile((value), 0)',
    'percentile(value, 0.875)',
    'percentile(value, 1)',
    'round(avg(value / 7), 2)',
    'round(sum(value), -1)',
  ];
  const table = aggregate({ select }, ['10', '1', 'null', '"1"'], ['2', '1.0', '20']);
  assert.deepEqual(rowsOf(table), ['5 5 2 1 15 20 0.97 30']);
  assert.deepEqual(rowsOf(aggregate({ select })), ['0 0 null null null null null null']);
});

test('estimates stay close in little memory', () => {
  const values = Array.from({ length: 30_000 }, (_, n) => String(n));
  const select = ['approx_count_distinct(value)', 'approx_percentile(value, 0.9)'];
  const table = aggregate({ select }, values.slice(0, 15_000), values.slice(15_000));
  const [row] = rowsOf(table);
  const [distinct, percentile] = row.split(' ').map(Number);
  assert.ok(Math.abs(distinct / 30_000 - 1) < 0.05 && Math.abs(percentile / 27_000 - 1) < 0.005, row);
  assert.ok(table.bytes < 600_000, `${table.bytes} bytes`);
  assert.deepEqual(rowsOf(aggregate({ select }, values)), [row]);
});

test('exact distinct counts that outgrow their memory close old windows, or are refused', () => {
  const values = Array.from({ length: 20 }, (_, n) => String(n).padEnd(1_000_000, 'x'));
  const select = ['count_distinct(text)'];
  assert.throws(() => aggregate({ select }, values).makeRoom(Infinity), /more than 32 MiB: use approx_count_distinct/);
  assert.equal(aggregate({ select, windowMs: 1_000 }, values).makeRoom(Infinity).length, 5);
});

test('a full table closes its oldest windows, and counts their records as late from then on', () => {
  const query = { windowMs: 1_000 };
  const table = aggregate(query, numbered(10_001));
  assert.throws(() => table.makeRoom(-1), /more than 10000 groups/);
  const closed = table.makeRoom(1_000);
  assert.deepEqual(closed, [
    { key: '["1970-01-01T00:00:00.000Z"]', cells: ['"1970-01-01T00:00:00.000Z"', '1'], isClosed: true },
    { key: '["1970-01-01T00:00:01.000Z"]', cells: ['"1970-01-01T00:00:01.000Z"', '1'], isClosed: true },
  ]);
  assert.equal(table.takeChanges().length, 9_999);
  table.merge(scan(query, [chunkOf(numbered(3))]).groups);
  assert.deepEqual([table.lateRecords, rowsOf(table)], [2, ['"1970-01-01T00:00:02.000Z" 2']]);
});

test('evaluateKeys continues after a time slice, and stops at the first failure', async () => {
  const evaluator = inlineEvaluator(tickingClock(100));
  const values = ['{"id":"a"}', '{"id":9007199254740993}', '{"id":null}', '{"id":[1]}', '{}', '{"id":1}'];
  assert.deepEqual(await evaluateKeys(evaluator, 'value.id', values), {
    keys: ['a', '9007199254740993', null, '[1]'],
    failure: 'no such key: id',
  });
  await assert.rejects(evaluateKeys(evaluator, 'offset', []), /invalid key expression: unknown variable "offset"/);
});

test('each aggregate reports the records that it left out, also those that failed for another one', () => {
  const select = ['sum(value.n)', 'max(value.a) as a', 'min(value.b) as b', 'count()'];
  const table = aggregate({ select }, []);
  for (const records of [
    ['{"a":"x","b":"x"}', '{"n":1,"a":"y","b":"y"}'],
    ['{"n":1,"a":7,"b":"z"}'],
    ['{"n":1,"a":1,"b":2}'],
  ]) {
    const { groups, aggregateFailures } = scan({ select }, [chunkOf(records)]);
    table.merge(groups, aggregateFailures);
  }
  assert.deepEqual(
    table.failures.map(({ column, records }) => [column, records]),
    [
      ['sum(value.n)', 1],
      ['a', 2],
      ['b', 3],
    ],
  );
  assert.match(table.failures[0].first, /^offset 0 of orders-2: no such key: n/);
  // The scan has counted the first record.
  assert.equal(table.failedRecords, 2);
});
