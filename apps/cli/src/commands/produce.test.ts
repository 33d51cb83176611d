import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { after, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { run } from '../program.ts';
import { commandsFor, testTerminal } from '../testing/terminal.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
const directory = mkdtempSync(join(tmpdir(), 'fleetmq-produce-'));
after(async () => {
  await fleet[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});
const { execute, succeed } = commandsFor(fleet.url);
const create = (topic, ...flags) => succeed(['topic', 'create', topic, ...flags]);
const readAll = (topic, ...flags) => succeed(['consume', topic, '--from', 'earliest', '--until', 'end', ...flags]);

test('lines, keys, headers and files round-trip', async () => {
  await create('lines');
  await succeed(['produce', 'lines', '-k', '-V'], 'one\n');
  await succeed(['produce', 'lines', '-K', ':', '-H', 'h=x', '-z', 'lz4', '-f', '-'], 'k:two\nk:\n');
  assert.equal(await readAll('lines', '-f', '%o:%k=%s [%h]\\n'), '0:-V=one []\n1:k=two [h=x]\n2:k= [h=x]\n');
  const file = join(directory, 'lines.gz');
  writeFileSync(file, gzipSync(Array.from({ length: 20_000 }, (_, n) => `line ${n}\r\n`).join('')));
  const produced = await execute([
    'produce',
    'lines',
    '-f',
    file,
    '-o',
    'json',
    '--acks',
    'majority',
    '--timeout',
    '7d',
  ]);
  assert.deepEqual(JSON.parse(produced.out), [{ partition: 0, records: 20_000, first: 3, last: 20_002 }]);
  assert.match(produced.err, /^20000 records to lines in /);
  assert.equal(await succeed(['consume', 'lines', '--from', '-1', '-n', '1']), 'line 19999\n');
  assert.match((await execute(['produce', 'lines', '-f', directory])).err, /is a directory/);
});

test('--raw stores every byte', async () => {
  await create('raw');
  const input = Buffer.from('\xff\xfea\r\n\n\x1f\x8b\0\n', 'latin1');
  await succeed(['produce', 'raw', '--raw'], input);
  const terminal = testTerminal({ url: fleet.url });
  await run(terminal, ['consume', 'raw', '--from', 'earliest', '--until', 'end']);
  assert.deepEqual(terminal.outBytes(), input);
});

test('consume -o ndjson piped into produce --ndjson copies a topic', async () => {
  const settings = ['-p', '2', '-c', 'max.message.bytes=3145728', '-c', 'retention.ms=-1'];
  for (const topic of ['source', 'copy']) await create(topic, ...settings);
  await using producer = fleet.client.producer();
  const records = [
    { key: '', value: null, timestamp: 5 },
    {
      key: Uint8Array.of(0xff),
      value: '',
      headers: [
        ['h', '1'],
        ['h', Uint8Array.of(0xfe)],
      ],
    },
    { value: new Uint8Array(1_000_000), partition: 1 },
  ];
  await producer.send(records.map((record) => ({ topic: 'source', partition: 0, ...record })));
  const dump = async (topic) =>
    (await readAll(topic, '-o', 'ndjson')).replaceAll(`"topic":"${topic}"`, '').split('\n').sort();
  await succeed(['produce', 'copy', '--ndjson'], await readAll('source', '-o', 'ndjson'));
  assert.deepEqual(await dump('copy'), await dump('source'));
});

test('a bad line stops the input exactly there, and --skip resumes', async () => {
  const headers = Array.from({ length: 100_001 }, () => ['h', '']);
  const cases = [
    ['oops', 2, /invalid JSON/],
    [JSON.stringify({ value: 'x'.repeat(1_500_000) }), 1, /RECORD_TOO_LARGE/],
    [JSON.stringify({ value: 'x'.repeat(4_000_000) }), 1, /RECORD_TOO_LARGE/],
    ['{"value":"c","partition":4}', 1, /PARTITION_NOT_FOUND/],
    ['{"value":"c","timestamp":"2099-01-01T00:00:00Z"}', 1, /timestamp/],
    [JSON.stringify({ value: 'c', headers }), 1, /headers/],
  ];
  for (const [index, [bad, exitCode, reason]] of cases.entries()) {
    const topic = `bad-${index}`;
    await create(topic);
    const inputWith = (third) => `{"value":"a"}\n\n{"value":"b"}\n${third}\n{"value":"d"}\n`;
    const { code, err } = await execute(['produce', topic, '--ndjson'], inputWith(bad));
    assert.equal(code, exitCode, err);
    assert.match(err, /^2 records to .*\nerror \w+: line 4: .*\n {2}try: .*--skip 2 /);
    assert.match(err, reason);
    assert.equal(await readAll(topic), 'a\nb\n');
    await succeed(['produce', topic, '--ndjson', '--skip', '2'], inputWith('{"value":"c"}'));
    assert.equal(await readAll(topic), 'a\nb\nc\nd\n');
  }
  assert.match((await execute(['produce', 'bad-0', '--skip', '3'], 'a\n')).err, /input has only 1 record/);
});

test('a failed record ends the command while stdin is still open', async () => {
  const stdin = new PassThrough();
  stdin.write('a\n');
  const { code, err } = await execute(['produce', 'missing'], stdin);
  assert.equal(code, 1);
  assert.match(err, /^error TOPIC_NOT_FOUND: line 1: /m);
});

test('records without a key are spread over all partitions', async () => {
  await create('spread', '-p', '3');
  const parts = JSON.parse(await succeed(['produce', 'spread', '-o', 'json'], `${'x'.repeat(1_000)}\n`.repeat(12_000)));
  assert.deepEqual([parts.length, parts.reduce((sum, { records }) => sum + records, 0)], [3, 12_000]);
});

test('on a terminal it says that it is waiting for input, and Ctrl-C keeps what was typed', async () => {
  await create('typed');
  const stdin = new PassThrough();
  const terminal = testTerminal({ url: fleet.url, stdin, isTty: true });
  const running = run(terminal, ['produce', 'typed']);
  await waitFor('the notice', () => terminal.err().startsWith('waiting for input'));
  stdin.write('a\n');
  await waitFor('the record', async () => (await readAll('typed')) === 'a\n');
  terminal.interrupt();
  assert.equal(await running, 0);
});

test('Ctrl-C in the middle of a file fails, and says where to resume', async () => {
  await create('halted');
  const file = join(directory, 'long');
  writeFileSync(file, `${'x'.repeat(99)}\n`.repeat(20_000));
  const terminal = testTerminal({ url: fleet.url, isTty: true });
  // The first thing written to a real terminal is the progress bar, just before the file is read.
  const errors = [];
  const stderr = Object.assign(new PassThrough(), { isTTY: true, columns: 80 }).on('data', (chunk) => {
    errors.push(chunk);
    terminal.interrupt();
  });
  assert.equal(await run({ ...terminal, stderr }, ['produce', 'halted', '-f', file]), 1);
  const [{ offset }] = await fleet.client.admin.listOffsets('halted', 'latest');
  assert.match(errors.join(''), new RegExp(`error CANCELLED: .*\n.*--skip ${offset} `));
});
