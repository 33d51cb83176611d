import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { Meter } from '../bench/meter.ts';
import { run } from '../program.ts';
import { commandsFor, testTerminal } from '../testing/terminal.ts';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { admin } = fleet.client;
const { execute, succeed } = commandsFor(fleet.url);

/** Every run ends at its record count, long before its duration. */
const argsOf = (line) => `bench -d 10m ${line}`.split(' ');
const countsOf = ({ results }) => results.map(({ name, records, bytes }) => [name, records, bytes]);
const temporaryTopics = () => admin.topics.list({ prefix: 'fleetmq-bench-' });
const readAll = (topic) => succeed(['consume', topic, '--from', 'earliest', '--until', 'end', '-f', '%k=%s ']);

test('every phase counts its records, and the temporary topic is deleted', async () => {
  const report = JSON.parse(await succeed(argsOf('-n 300 -s 100 -p 3 --keys 10 --rate 5000 --json')));
  assert.deepEqual([report.partitions, report.replicas, report.valueBytes], [3, 1, 100]);
  const names = ['produce', 'consume', 'acknowledgment', 'end-to-end'];
  assert.deepEqual(
    countsOf(report),
    names.map((name) => [name, 300, 30_000]),
  );
  for (const { name, latencyMs } of report.results) assert.equal(latencyMs?.p50 > 0, name !== 'consume', name);
  assert.deepEqual(await temporaryTopics(), []);
});

test('a phase ends after its duration, and the default output is a table', async () => {
  const { code, out, err } = await execute('bench -d 200ms --only produce --callers 4'.split(' '));
  assert.equal(code, 0, err);
  assert.match(out, /^1 partition, 1 replica, 1.0 KiB values, acks all, compression none\n\nMEASURE .* P99.9 +MAX\n/);
  assert.match(out, /\nproduce +[\d,]+ +[\d,]+ +[\d.]+ \w+( +[\d.]+){5}\n$/);
  assert.match(err, /^created temporary topic (\S+)\nproducing with 4 callers\ndeleted topic \1\n$/);
});

test('the topic is also deleted after a failed record and after Ctrl-C', async () => {
  for (const phase of ['produce', 'produce --callers 3', 'latency']) {
    const { code, out, err } = await execute(argsOf(`--only ${phase} -s 100KiB -c max.message.bytes=10000`));
    assert.deepEqual([code, out], [1, ''], err);
    assert.match(err, /error RECORD_TOO_LARGE/);
  }
  const terminal = testTerminal({ url: fleet.url });
  const running = run(terminal, argsOf('-n 1000 --rate 1 --json'));
  await waitFor('the latency phase has begun', () => terminal.err().includes('measuring latency'));
  terminal.interrupt();
  assert.equal(await running, 1);
  assert.match(terminal.err(), /"code":"CANCELLED"/);
  assert.equal(JSON.parse(terminal.out()).results.length, 2);
  assert.deepEqual(await temporaryTopics(), []);
});

test('an existing topic is written only with consent, and is kept', async () => {
  await succeed(['produce', 'orders', '--create'], 'old\n');
  const args = argsOf('-t orders -n 3 --only produce,consume --keys 2 -f - --json');
  const refused = await execute(args, 'a\nbb\n');
  assert.equal(refused.code, 2);
  assert.match(refused.err, /give --yes/);
  await succeed([...args, '--dry-run'], 'a\nbb\n');
  const read = JSON.parse(await succeed(argsOf('-t orders --only consume --json')));
  assert.deepEqual(countsOf(read), [['consume', 1, 3]]);
  assert.equal(await readAll('orders'), '=old ');

  assert.deepEqual(countsOf(JSON.parse(await succeed([...args, '--yes'], 'a\nbb\n'))), [
    ['produce', 3, 4],
    ['consume', 3, 4],
  ]);
  assert.equal(await readAll('orders'), '=old key-0=a key-1=bb key-0=a ');
});

test('options that are invalid or would be ignored are refused', async () => {
  const cases = {
    '--only write': /invalid phase "write"/,
    '--only consume': /nothing to read/,
    '--only produce --rate 5': /--rate has no effect without the latency phase/,
    '--only consume -t t -s 5': /--size has no effect/,
    '--only consume -t t --dry-run': /--dry-run has no effect/,
    '-s 1GiB': /at most 3MiB/,
    '-t t -p 2': /--partitions/,
    '--yes': /--yes has no effect without --topic/,
    '-f -': /has no lines/,
    '--json -o table': /--json/,
  };
  for (const [line, pattern] of Object.entries(cases)) {
    const { code, err } = await execute(argsOf(line));
    assert.match(err, pattern, line);
    assert.equal(code, 2, line);
  }
});

test('percentiles are those of the recorded latencies', () => {
  const meter = new Meter('latency');
  for (let microseconds = 1; microseconds <= 2000; microseconds++) meter.addLatency(microseconds / 1000);
  assert.deepEqual(meter.result().latencyMs, { p50: 1, p90: 1.8, p99: 1.98, p999: 1.998, max: 2 });
});
