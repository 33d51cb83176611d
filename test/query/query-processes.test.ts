/** Queries against a gateway in its own process: a foreign client, memory, cost and hostile expressions. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startTestFleet } from '@fleetmq/testkit';
import { credentials, loadPackageDefinition } from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { atOffset, dial, range } from './testing/query-calls.ts';

const fleet = await startTestFleet({ controllers: 1, brokers: 1, flags: { gateway: ['--query.heap-bytes=64MiB'] } });
const gateway = dial(fleet.url);
const { pid } = fleet.processes.member('gateway');
after(async () => {
  for (const resource of [gateway, fleet]) await resource[Symbol.asyncDispose]();
});

const linux = { skip: process.platform === 'linux' ? false : 'reads /proc' };
const childrenOfGateway = () => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
const peakMb = (id) => Number(/VmHWM:\s+(\d+) kB/.exec(readFileSync(`/proc/${id}/status`, 'utf8'))[1]) / 1024;

/** The same for all records, because the size of an encoded timestamp depends on its milliseconds. */
const timestamp = Date.now();

/** Writes batches of 1,000 records of 135 bytes. It bypasses the gateway, whose memory is measured. */
async function fill(topic: string, count: number) {
  await fleet.client.admin.topics.create(topic, { partitions: 1 });
  await using direct = await connect({ brokers: fleet.brokers });
  const producer = direct.producer({ batchRecords: 1_000, lingerMs: 10_000 });
  const batch = range(0, 1_000).map((n) => {
    return {
      topic,
      value: Buffer.from(JSON.stringify({ n, note: 'x'.repeat(116) }).padEnd(135)),
      timestamp,
    };
  });
  for (let sent = 0; sent < count; sent += batch.length) await producer.sendBatch(batch);
  await producer.flush();
}
await fill('small', 2_000);
await fill('large', 2_000_000);

test('the gateway starts no evaluator before its first query', linux, () => assert.deepEqual(childrenOfGateway(), []));

test('memory does not grow with the number of records scanned', linux, async (t) => {
  async function peaksAfter(count: number) {
    const query = { topics: ['large'], filter: 'value.n == 7', until: atOffset(count), limit: 1e6 };
    const { records, progress } = await gateway.query(query);
    assert.deepEqual([records.length, Number(progress.scannedRecords)], [count / 1_000, count]);
    return [pid, ...childrenOfGateway()].map(peakMb).map(Math.round);
  }
  const [few, many] = [await peaksAfter(500_000), await peaksAfter(2_000_000)];
  t.diagnostic(`peak MB of the gateway and its evaluator: ${few} after 500,000 records, ${many} after 2,000,000`);
  // The larger scan reads 200 MB more. The smaller one is long enough for garbage to reach its usual level.
  for (const index of [0, 1]) assert.ok(many[index] - few[index] < 80, `from ${few} to ${many} MB`);
});

test('the newest 50 records of a large topic cost no more bytes than those of a small one', async () => {
  const [small, large] = await Promise.all(
    ['small', 'large'].map((topic) => gateway.query({ topics: [topic], newestFirst: true, limit: 50 })),
  );
  assert.deepEqual(
    large.records.map(({ offset }) => offset),
    range(1_999_950, 2_000_000).reverse(),
  );
  // The sequence number in a batch's header takes one more byte in the large topic.
  assert.ok(large.progress.scannedBytes <= small.progress.scannedBytes + 8n, `${large.progress.scannedBytes} bytes`);
  assert.equal(large.progress.scannedRecords, 50n);
});

test('all five calls work from @grpc/grpc-js', async (t) => {
  const includeDirs = [fileURLToPath(new URL('../../proto', import.meta.url))];
  const { rustmq } = loadPackageDefinition(
    loadSync('streaming/stream.proto', { includeDirs, longs: Number, oneofs: true }),
  );
  const stub = new rustmq.streaming.StreamingService(new URL(fleet.url).host, credentials.createInsecure());
  t.after(() => stub.close());
  const query = { topics: ['small'], select: ['value.n'], limit: 1 };
  const summaryOf = ({ part, row, done }) => row?.cells[0] ?? done?.reason ?? part;
  const withoutProgress = (parts) => parts.map(summaryOf).filter((part) => part !== 'progress');

  const interactive = stub.interactiveQuery();
  interactive.end({ start: query });
  assert.deepEqual(withoutProgress(await interactive.toArray()), ['started', '0', 'limit']);

  const parts = [];
  const requests = [
    (queryId) => promisify(stub.updateQuery.bind(stub))({ queryId, more: 1 }),
    (queryId) => promisify(stub.closeQuery.bind(stub))({ queryId }),
  ];
  for await (const { part } of stub.openQuery({ query, keepOpen: true })) {
    parts.push(part);
    if (part.done) await requests.shift()?.(part.queryId);
  }
  assert.deepEqual(withoutProgress(parts), ['started', '0', 'limit', '1', 'limit', 'closed']);

  const events = stub.subscribe({ topics: ['small'], filter: 'offset == 1999', start: { offset: 1_000 } });
  const { record } = await new Promise((resolve) => events.on('data', (event) => event.record && resolve(event)));
  assert.deepEqual([record.offset, JSON.parse(record.record.value).n], [1_999, 999]);
  events.cancel();
  await once(events, 'error');
});

test('a hostile expression fails alone, while the gateway keeps serving', async () => {
  await fleet.client.admin.topics.create('lists', { partitions: 1 });
  const producer = fleet.client.producer();
  await producer.send('lists', JSON.stringify(Array(400_000).fill(1)));
  using bystander = gateway.open({ topics: ['small'], select: ['count()'], follow: true });
  await bystander.until(({ progress }) => progress?.live);
  let count = 2_000;
  for (const [filter, expected] of [
    ['value.exists(x, 2.0 in value)', /ran for more than 3000 ms on one record/],
    ['size(value.map(x, value + value)) > 0', /needed more than \d+ bytes of memory|ran for more/],
  ]) {
    const hostile = gateway.query({ topics: ['lists'], filter });
    const { offset } = await producer.send('small', '{}');
    const consumer = fleet.client.consumer({ topic: 'small', from: offset, until: 'end' });
    assert.equal((await Array.fromAsync(consumer)).length, 1);
    assert.match((await hostile).error, expected);
    count++;
    await bystander.until(({ table }) => table[0] === String(count));
  }
});

test('the evaluator exits when its gateway is killed', linux, async () => {
  await gateway.query({ validateOnly: true });
  const [child] = childrenOfGateway();
  const isRunning = () => /^\d+ \(.*\) [^Z]/.test(readFileSync(`/proc/${child}/stat`, 'utf8'));
  assert.ok(isRunning());
  process.kill(pid, 'SIGKILL');
  await waitFor('the evaluator to exit', () => !existsSync(`/proc/${child}`) || !isRunning(), { retryErrors: true });
});
