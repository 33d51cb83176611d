/** `fleetmq query` and `fleetmq events` against a cluster. */
import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { after, before, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { run } from '../program.ts';
import { execute, testTerminal } from '../testing/terminal.ts';
import { describeGaps } from './report.ts';

let fleet: Fleet;
const query = (...args) => execute(['query', ...args], { url: fleet.url });
const timestamp = Date.UTC(2020, 0);

before(async () => {
  const topics = { sales: { config: { 'retention.ms': '-1' } }, big: { partitions: 2 }, live: {} };
  fleet = await startFleet({ controllers: 1, brokers: 1, topics });
  const sales = [
    '{"id":9007199254740993,"item":"tea","price":-2}',
    '{"id":2,"item":"=cmd()","price":4}',
    '{"id":3,"item":"tea","price":3}',
    'not JSON \x1b[2J',
  ];
  const producer = fleet.client.producer();
  await producer.send(sales.map((value, index) => ({ topic: 'sales', key: `k${index}`, value, timestamp })));
  await producer.send(
    Array.from({ length: 3000 }, (_, n) => ({ topic: 'big', partition: n % 2, value: `${n}`.padEnd(4000) })),
  );
});
after(() => fleet[Symbol.asyncDispose]());

test('records print as a table, and as the JSON that consume prints', async () => {
  const table = await query('sales', '--from', '2');
  assert.deepEqual(table.out.split('\n'), [
    'PARTITION  OFFSET  TIMESTAMP                 KEY  VALUE',
    '        0       2  2020-01-01T00:00:00.000Z  k2   {"id":3,"item":"tea","price":3}',
    '        0       3  2020-01-01T00:00:00.000Z  k3   not JSON \\x1b[2J',
    '',
  ]);
  assert.match(table.err, /^2 matched, 2 records \(.*\) scanned\n$/);
  const consumed = await execute('consume sales --from earliest --until end -o ndjson'.split(' '), { url: fleet.url });
  assert.equal((await query('sales', '-o', 'ndjson')).out, consumed.out);
});

test('rows keep their digits, formulas stay text, and failed records are reported even with --quiet', async () => {
  const args = [
    'sales',
    '-q',
    '-w',
    'value.price < 9',
    '-s',
    'value.id as id, value.item as item',
    '-s',
    '-value.price',
  ];
  const csv = await query(...args, '-o', 'csv');
  assert.equal(csv.out, "id,item,'-value.price\n9007199254740993,tea,2\n2,'=cmd(),-4\n3,tea,-3\n");
  assert.match(csv.err, /^warning: an expression failed for 1 record; the first: offset 3 of sales-0: .*not JSON\)\n$/);
  const json = await query(...args, '-o', 'json');
  assert.match(json.out, /\{"id":9007199254740993,"item":"tea",/);
  assert.partialDeepStrictEqual(JSON.parse(json.out), {
    complete: true,
    stopReason: 'end',
    matchedRecords: 3,
    failedRecords: 1,
  });
  assert.deepEqual(JSON.parse((await query('sales', '-w', 'false', '-o', 'json')).out).results, []);
});

test('a mistake gets a marker and exit code 2', async () => {
  const { code, out, err } = await query('sales', '-s', 'key, 1 + vaule.id');
  assert.match(err, /^error INVALID_REQUEST: invalid --select: .*\n {2}1 \+ vaule\.id\n {6}\^{5}\n$/);
  assert.deepEqual([code, out], [2, '']);
  for (const [line, message] of [
    ['--order-by key', /only aggregates/],
    ['-g key --order-by n', /"n" is not a column: expected key, count\(\)/],
    ['-g key -n 3 --follow', /only in a table on a terminal/],
    ['--follow --newest-first', /cannot be used with/],
    ['-g key --newest-first', /cannot have --newest-first/],
    ['--time-max 11m', /--time-max is 660000 ms, but the maximum is 10 min/],
    ['--page-token ?', /--page-token is malformed/],
  ]) {
    const refused = await query('sales', ...line.split(' '));
    assert.match(refused.err, message);
    assert.equal(refused.code, 2, line);
  }
});

test('a query that exceeds a fixed limit is not advised to retry', async () => {
  const { code, err } = await query('big', '-g', 'text + text');
  assert.match(err, /^error LIMIT_EXCEEDED: .*4096.*\n$/);
  assert.equal(code, 1);
});

test('a limit or budget says how to continue, and the pages add up', async () => {
  for (const [flag, value, exitCode] of [
    ['--limit', '1100', 0],
    ['--scan-max', '4MiB', 1],
  ]) {
    const numbers = [];
    for (let more = []; more !== undefined;) {
      const { code, out, err } = await query('big', '-s', 'value as n', '-o', 'csv', flag, value, ...more);
      numbers.push(...out.split('\n').slice(1, -1).map(Number));
      more = /(--page-token) (\S+)/.exec(err)?.slice(1);
      assert.deepEqual([code, err.includes(`stopped at ${flag}`)], more ? [exitCode, true] : [0, false]);
      assert.ok(numbers.length < 3000 || out.split('\n').length < 3000, 'the first page holds everything');
    }
    assert.deepEqual(
      numbers.sort((a, b) => a - b),
      [...Array(3000).keys()],
    );
  }
});

test('an aggregate over part of a topic never looks complete', async () => {
  const partial = await query('big', '-s', 'count() as n', '--scan-max', '1KiB', '-q', '-o', 'json');
  const { complete, stopReason, results } = JSON.parse(partial.out);
  assert.deepEqual([partial.code, complete, stopReason, results[0].n < 3000], [1, false, 'scan-max', true]);
  assert.match(JSON.parse(partial.err).error.message, /^these rows cover only \d\d?% of the records/);
  const top = await query(
    'sales',
    '-g',
    'value.item as item',
    '-s',
    'sum(value.price) as total',
    '--order-by',
    'total desc',
    '-n',
    '2',
  );
  assert.equal(top.out, 'item    total\n=cmd()      4\ntea         1\n');
  assert.match(top.err, /--limit shows 2 of 3 rows/);
});

test('a live aggregate is redrawn to fit the terminal, and printed in full after Ctrl-C', async () => {
  let output = '';
  const write = (chunk, _encoding, done) => {
    output += chunk;
    done();
  };
  const stdout = Object.assign(new Writable({ write }), { columns: 60, rows: 6 });
  const terminal = testTerminal({ url: fleet.url, isTty: true, stdout });
  const shows = (text) => waitFor(text, () => output.split('\x1b[H').at(-1).replaceAll('\x1b[K', '').startsWith(text));
  const send = (...keys) => fleet.client.producer().send(keys.map((key) => ({ topic: 'live', key, value: '' })));
  await send('b', 'a');
  const exit = run(terminal, ['query', 'live', '-g', 'key', '--follow']);
  await shows('key  count()\na          1\nb          1\n\nlive: 2 matched');
  await send('a', 'c', 'd', 'e');
  await shows('key  count()\na          2\nb          1\nc          1\nand 2 more rows\nlive: 6 matched');
  Object.assign(stdout, { rows: 4 }).emit('resize');
  await shows('key  count()\na          2\nand 4 more rows\nlive:');
  terminal.interrupt();
  assert.equal(await exit, 0);
  assert.match(output.split('\x1b[?1049l')[1], /^key {2}count\(\)\na {10}2\n(. {10}1\n){4}$/);
});

test('a closed pipe ends a live query', async () => {
  const write = (_chunk, _encoding, done) => done(Object.assign(new Error('broken pipe'), { code: 'EPIPE' }));
  const { code, err } = await execute(['query', 'sales', '--follow'], {
    url: fleet.url,
    stdout: new Writable({ write }),
  });
  assert.deepEqual([code, err], [0, '']);
});

test('events prints cluster changes, and records from a cursor', async () => {
  const terminal = testTerminal({ url: fleet.url });
  const exit = run(terminal, ['events', '--cluster', 'topic', '-n', '1']);
  await waitFor('the feed has connected', () => terminal.err().includes('watching topic events'));
  await fleet.client.admin.topics.create('new');
  assert.equal(await exit, 0);
  assert.match(terminal.out(), /^\S+Z {2}topic_created {2}.*"new"/);

  const first = await execute('events sales --from earliest -n 1'.split(' '), { url: fleet.url });
  assert.match(first.out, /^2020\S+ {2}sales-0@0 {2}k0 {2}\{"id":9007199254740993,/);
  const cursor = /(--cursor) (\S+)/.exec(first.err).slice(1);
  const second = await execute(['events', 'sales', ...cursor, '-n', '1', '-o', 'ndjson'], { url: fleet.url });
  assert.partialDeepStrictEqual(JSON.parse(second.out), { type: 'record', record: { offset: 1, key: 'k1' } });
});

test('warnings name each aggregate that left out records, and say when every record failed', () => {
  const aggregateFailures = [
    { column: 'sum(value.n)', records: 2, first: 'no n' },
    { column: 'max(value.t)', records: 3, first: 'a string' },
  ];
  const progress = { scannedRecords: 9, failedRecords: 4, firstFailure: 'no n', aggregateFailures };
  assert.deepEqual(describeGaps(progress), [
    'warning: an expression failed for 4 records; the first: no n',
    'warning: sum(value.n) left out 2 records; the first: no n',
    'warning: max(value.t) left out 3 records; the first: a string',
  ]);
  assert.match(describeGaps({ ...progress, scannedRecords: 4 }).at(-1), /EVERY RECORD FAILED/);
});
