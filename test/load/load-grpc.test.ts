/** Bulk loads from a plain gRPC client that has only the contract of the last release. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { crc32 } from 'node:zlib';
import { seededRandom } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { type Fleet, startFleet } from '@fleetmq/testkit';
import { type Client, credentials, loadPackageDefinition, status } from '@grpc/grpc-js';
import { loadFileDescriptorSetFromBuffer } from '@grpc/proto-loader';
import { assertLoaded, bytesOf, jsonLines } from './testing/load.ts';

const image = readFileSync(new URL('../../proto/baseline/0.9.0.binpb', import.meta.url));
const definition = loadFileDescriptorSetFromBuffer(image, { enums: String, longs: Number, defaults: true });
const { StreamingService } = loadPackageDefinition(definition).rustmq.streaming;
let fleet: Fleet;
let stub: Client;
let topics = 0;

before(async () => {
  const settings = { gateway: { 'load.concurrent': 3 }, broker: { 'groups.partitions': 2 } };
  fleet = await startFleet({ controllers: 1, brokers: 1, settings });
  stub = new StreamingService(new URL(fleet.url).host, credentials.createInsecure());
});
after(async () => {
  stub.close();
  await fleet[Symbol.asyncDispose]();
});

async function newLoad(format: string, text) {
  const input = Buffer.from(text);
  const header = { topic: `topic-${++topics}`, format, load_id: 'file' };
  await fleet.client.admin.topics.create(header.topic, { partitions: 2 });
  // A plain gRPC client does not retry, so the broker must already know the topic.
  await fleet.client.admin.listOffsets(header.topic, 'latest');
  const chunkOf = (position: number, end?: number) => {
    const data = input.subarray(position, end);
    return { position, data, crc32: crc32(data) };
  };
  const call = (request) => promisify(stub.LoadChunk).call(stub, { header, ...request });
  return {
    topic: header.topic,
    size: input.length,
    chunkOf,
    call,
    send: (position: number, end = input.length) => call({ chunk: chunkOf(position, end), last: end >= input.length }),
    stream() {
      const { promise, resolve } = Promise.withResolvers();
      const requests = stub.BulkLoad((error, response) => resolve(error ?? response));
      requests.write({ header });
      return { requests, outcome: promise };
    },
  };
}

const progressOf = ({ error_code, position, records }) => [error_code, position, records];
/** The gateway drops what it holds of a load that is silent, as if another gateway had taken over. */
const forgetSessions = () => fleet.clock.advance(61_000);

test('chunks may end anywhere, and be sent again from any earlier position', async () => {
  const rows = Array.from({ length: 30 }, (_, n) => `${n};"Zoë ""📏""\r\n${n}"\r\n`);
  const values = rows.map((_, n) => JSON.stringify({ n, text: `Zoë "📏"\r\n${n}` }));
  for (const seed of [1, 2, 3]) {
    const random = seededRandom(seed);
    const below = (limit: number) => Math.floor(random.next() * limit);
    const load = await newLoad('csv', `\ufeffTitle\r\nn;text\r\n${rows.join('')}`);
    for (let next = 0, records = 0; records < rows.length || next < load.size;) {
      const end = next + 1 + below(60);
      const response = await load.send(next, end);
      assert.match(response.error_code, /^(OK|OFFSET_OUT_OF_RANGE)$/, response.error_message);
      next = response.error_code === 'OK' ? end : response.position;
      records = response.records;
      if (below(20) === 0) forgetSessions();
      if (below(20) === 0) next = Math.max(0, response.position - below(200));
    }
    await assertLoaded(fleet.client, load.topic, values);
  }
});

test('a gap, a corrupt chunk and a different input are refused with the position', async () => {
  const lines = jsonLines(10);
  const load = await newLoad('ndjson', bytesOf(lines));
  const row = bytesOf(lines.slice(0, 1)).length;
  assert.deepEqual(progressOf(await load.send(5, 50)), ['OFFSET_OUT_OF_RANGE', 0, 0]);
  assert.deepEqual(progressOf(await load.send(0, 100)), ['OK', 3 * row, 3]);
  const damaged = { ...load.chunkOf(100, 120), crc32: 1 };
  assert.deepEqual(progressOf(await load.call({ chunk: damaged })), ['CORRUPT_BATCH', 3 * row, 3]);
  assert.deepEqual(progressOf(await load.call({})), ['OK', 3 * row, 3]);
  assert.deepEqual(progressOf(await load.send(100, load.size - 1)), ['OK', 9 * row, 9]);
  assert.deepEqual(progressOf(await load.call({ last: true })), ['OK', load.size - 1, 10]);
  const other = { position: 0, data: bytesOf(jsonLines(3, 1)) };
  assert.deepEqual(progressOf(await load.call({ chunk: other })), ['DUPLICATE_REQUEST', load.size - 1, 10]);
  assert.equal((await load.call({ chunk: { data: Buffer.alloc(2 ** 20 + 1) } })).error_code, 'REQUEST_TOO_LARGE');
  await assertLoaded(fleet.client, load.topic, lines);
});

test('a stream that is cancelled inside a row resumes with other chunks', async () => {
  const rows = Array.from({ length: 2_000 }, (_, n) => `x,${100_000 + n}`);
  const load = await newLoad('csv', bytesOf(['a,b', ...rows]));
  const first = load.stream();
  for (let at = 0; at < 9_009; at += 7) first.requests.write({ chunk: load.chunkOf(at, at + 7) });
  await waitFor('the complete rows', async () => (await load.call({})).records === 1_000);
  first.requests.cancel();
  assert.equal((await first.outcome).code, status.CANCELLED);

  const query = load.stream();
  query.requests.end();
  assert.deepEqual(progressOf(await query.outcome), ['OK', 9_004, 1_000]);
  const second = load.stream();
  for (let at = 50; at < load.size; at += 4_001) second.requests.write({ chunk: load.chunkOf(at, at + 4_001) });
  second.requests.end();
  assert.deepEqual(progressOf(await second.outcome), ['OK', load.size, 2_000]);
  await assertLoaded(
    fleet.client,
    load.topic,
    rows.map((row) => `{"a":"x","b":${row.slice(2)}}`),
  );
});

test('a stream reports a bad row without waiting for the rest', async () => {
  const load = await newLoad('ndjson', '1\n2\nthree\n4\n');
  const { requests, outcome } = load.stream();
  requests.write({ chunk: load.chunkOf(0) });
  assert.deepEqual(progressOf(await outcome), ['INVALID_REQUEST', 4, 2]);
  assert.match((await outcome).error_message, /^line 3: invalid JSON/);
});

test('concurrent loads are limited, and idle ones lose their slot', async () => {
  forgetSessions();
  const load = await newLoad('ndjson', '1\n2\n3\n4\n');
  const outcomes = [];
  for (const end of [2, 4, 6]) {
    const { requests, outcome } = load.stream();
    requests.write({ chunk: load.chunkOf(0, end) });
    outcomes.push(outcome);
    await waitFor('the row', async () => {
      const ends = await fleet.client.admin.listOffsets(load.topic, 'latest');
      return ends.some(({ offset }) => Number(offset) === end / 2);
    });
  }
  await assert.rejects(load.send(0), { code: status.RESOURCE_EXHAUSTED, message: /limit of 3 loads/ });
  await waitFor('the streams end', async () => {
    forgetSessions();
    return await Promise.race([Promise.all(outcomes), fleet.client.ping().then(() => false)]);
  });
  for (const outcome of outcomes) assert.match((await outcome).message, /silent for 60000 ms/);
  assert.deepEqual(progressOf(await load.send(0)), ['OK', 8, 4]);
});
