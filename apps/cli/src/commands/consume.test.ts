import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { run } from '../program.ts';
import { closedAddress, corruptingRelay } from '../testing/sockets.ts';
import { commandsFor, execute as executeWith, testTerminal } from '../testing/terminal.ts';

const fleet = await startFleet({
  controllers: 1,
  brokers: 1,
  topics: { big: {}, shared: { partitions: 2 }, stored: {}, odd: {}, idle: {}, corrupt: {} },
});
const directory = mkdtempSync(join(tmpdir(), 'fleetmq-consume-'));
after(async () => {
  await fleet[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});
const { execute, succeed } = commandsFor(fleet.url);
const everything = ['--from', 'earliest', '--until', 'end'];
const committedBy = async (group) => Number((await fleet.client.admin.groups.describe(group)).lags[0].committedOffset);

// 20 batches of 100 records, 100 kB each.
for (let batch = 0; batch < 20; batch++) await succeed(['produce', 'big'], `${'x'.repeat(999)}\n`.repeat(100));

/** Runs a bash script in which `"$@"` is a real process that consumes all of `big` as a member of `group`. */
function inShell(script, group) {
  const main = fileURLToPath(new URL('../main.ts', import.meta.url));
  const args = [process.execPath, main, 'consume', 'big', '-g', group, ...everything, '--url', fleet.url];
  return new Promise((resolve) => {
    execFile('bash', ['-o', 'pipefail', '-c', script, 'bash', ...args], { cwd: directory }, (error, out, err) =>
      resolve({ code: error?.code ?? 0, out, err }),
    );
  });
}

test('a group does not commit records that a short write dropped', async () => {
  // The write that crosses the limit is cut short without an error.
  const { code, err } = await inShell('ulimit -f 190; "$@" > export', 'short');
  assert.equal(code, 1);
  assert.match(err, /^error EFBIG: cannot write the output/);
  const lines = readFileSync(join(directory, 'export'), 'utf8').split('\n').length - 1;
  assert.ok((await committedBy('short')) <= lines && lines < 200, `${lines} lines`);
});

test('a closed pipe ends the command quietly, and the rest stays uncommitted', async () => {
  assert.deepEqual(await inShell('"$@" | head -c 1', 'closed'), { code: 0, out: 'x', err: '' });
  assert.ok((await committedBy('closed')) < 2000);
});

test('a slow pipe gets everything, without warnings from Node', async () => {
  const { code, out, err } = await inShell('"$@" | dd bs=64 2>/dev/null | wc -l', 'slow');
  assert.deepEqual([code, Number(out), err], [0, 2000, '2000 records\n']);
  assert.equal(await committedBy('slow'), 2000);
});

test('a group resumes from its offsets, and says that --from does not apply', async () => {
  await succeed(['produce', 'shared'], 'one\ntwo\nthree\n');
  const first = await execute(['consume', 'shared', '-g', 'readers', '--from', 'earliest', '-n', '1']);
  const rest = await execute(['consume', '/^shar/', '-g', 'readers', ...everything]);
  assert.deepEqual([first.out, first.err, rest.out], ['one\n', '1 record\n', 'two\nthree\n']);
  assert.match(rest.err, /^group readers resumes from its committed offsets, not --from/);
  assert.equal(await succeed(['consume', 'shared', '-g', 'readers', '--until', 'end']), '');
});

test('a new group and a bounded read start at the earliest record, in every spelling', async () => {
  await succeed(['produce', 'stored'], 'one\ntwo\n');
  for (const line of [
    'consume stored --until end',
    'consume stored --until 2',
    'consume stored -n 2',
    'consume stored -e',
    'consume stored -p 0 --max-messages 2',
    'consume stored -g first --until end',
    'consume stored -G second -c 2',
    'topic consume stored -g third --until end',
  ]) {
    assert.equal(await succeed(line.split(' ')), 'one\ntwo\n', line);
  }
  assert.equal(await succeed(['consume', 'stored', '--from', 'latest', '--until', 'end']), '');
});

test('records are escaped on a terminal, and nowhere else', async () => {
  const value = '\x1b]0;title\x07\u202e';
  await succeed(['produce', 'odd', '-k', 'a\nb', '-H', 'h\r=\x9b'], value);
  const args = ['consume', 'odd', ...everything, '-f', '%k %h %s\\n'];
  const onTerminal = async (...flags) => (await executeWith([...args, ...flags], { url: fleet.url, isTty: true })).out;
  assert.equal(await onTerminal(), 'a\\nb h\\r=\\x9b \\x1b]0;title\\x07\\u202e\n');
  assert.equal(await succeed(args), `a\nb h\r=\x9b ${value}\n`);
  assert.equal(await onTerminal('--raw'), await succeed(args));
  assert.match(await succeed(['consume', 'odd', ...everything, '-o', 'ndjson']), /^[ -~]+\n$/);
});

test('on a terminal it says what it is waiting for, and Ctrl-C ends it with exit code 0', async () => {
  const terminal = testTerminal({ url: fleet.url, isTty: true });
  const running = run(terminal, ['consume', 'idle']);
  await waitFor('the notice', () => /^waiting for new records in idle.*--from earliest/m.test(terminal.err()));
  await succeed(['produce', 'idle'], 'x\n');
  await waitFor('the record', () => terminal.out() === 'x\n');
  terminal.interrupt();
  assert.equal(await running, 0);
  assert.match(terminal.err(), /^1 record$/m);
});

test('a wait for --until OFFSET names the partitions that are too short', async () => {
  await fleet.client.admin.topics.create('uneven', { partitions: 2 });
  await fleet.client.producer().send({ topic: 'uneven', partition: 0, value: 'x' });
  const terminal = testTerminal({ url: fleet.url, isTty: true });
  const running = run(terminal, ['consume', 'uneven', '--from', '0', '--until', '1']);
  await waitFor('the notice', () => /^waiting for uneven-1 to reach offset 1; --until end/m.test(terminal.err()));
  terminal.interrupt();
  assert.equal(await running, 1);
  assert.match(terminal.err(), /try: --until end stops/);
});

test('Ctrl-C before --until is a failure', async () => {
  const terminal = testTerminal({ url: fleet.url });
  const running = run(terminal, ['consume', 'shared', '--from', 'earliest', '--until', '99']);
  await waitFor('a record', terminal.out);
  terminal.interrupt();
  assert.equal(await running, 1);
});

test('an unreadable batch stops the output, unless --skip-unreadable is given', async () => {
  // A compressed batch always carries a checksum, and LZ4 leaves the start of this value readable.
  const lines = ['before', 'corrupt-me'.padEnd(500, '.'), 'after'];
  for (const line of lines) await succeed(['produce', 'corrupt', '-z', 'lz4'], line);
  using relay = await corruptingRelay(fleet.url, 'corrupt-me');
  const args = ['consume', 'corrupt', ...everything, '-q', '--url', relay.address];
  const stopped = await execute(args);
  assert.deepEqual([stopped.code, stopped.out], [1, 'before\n']);
  assert.match(stopped.err, /^error CORRUPT_BATCH: .*offset 2\n {2}try: add --skip-unreadable/);
  const skipped = await execute([...args, '--skip-unreadable']);
  assert.deepEqual([skipped.code, skipped.out], [0, 'before\nafter\n']);
  assert.match(skipped.err, /^skipped unreadable offsets 1 to 1 of corrupt-0/);
});

test('it connects to brokers, or to the first gateway that responds', async () => {
  const gateways = `${await closedAddress()}, localhost:${new URL(fleet.url).port}`;
  for (const flags of [
    ['--url', gateways],
    ['--brokers', fleet.brokers[0]],
  ]) {
    assert.equal(await succeed(['consume', 'big', '--from', '7', '-n', '1', '-p', '0', '-f', '%o', ...flags]), '7');
  }
});

test('topic values prints the newest committed value of each key, however little memory it has', async () => {
  await fleet.client.admin.topics.create('kv', { partitions: 2 });
  assert.equal((await execute(['topic', 'values', 'kv'])).err, '0 values\n');
  const written = [
    ['b', '1'],
    ['gone', '2'],
    ['a', '\x1b[2J'],
    [null, '3'],
    ['b', '4'],
    ['gone', null],
    ['ba', '5'],
  ];
  await fleet.client.producer().send(written.map(([key, value]) => ({ topic: 'kv', key, value })));
  const aborted = fleet.client.transactionalProducer({ transactionalId: 'kv' }).transaction(async ({ send }) => {
    await send('kv', 'aborted', { key: 'b' });
    throw new Error('on purpose');
  });
  await assert.rejects(aborted, /on purpose/);
  for (const memory of ['1B', '1MiB']) {
    const { out, err } = await execute(['topic', 'values', 'kv', '--memory', memory]);
    assert.deepEqual([out, err], ['a\t\x1b[2J\nb\t4\nba\t5\n', 'skipped 1 record without a key\n3 values\n']);
  }
  const { key, value } = JSON.parse((await execute(['topic', 'values', 'kv', '--prefix=b', '-n1', '-ojson'])).out);
  assert.deepEqual([key, value], ['b', '4']);
});
