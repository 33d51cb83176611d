/** A timestamp that the application did not choose never makes a record expire early, whichever clock is wrong. */
import assert from 'node:assert/strict';
import { mkdtempDisposableSync, renameSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, before, mock, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { codec, connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { fleetmq } from '../deploy/testing/command.ts';

const hourMs = 3_600_000;
const realNow = Date.now;
const directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-clocks-'));
const errorFile = join(directory.path, 'error');
let server: ReturnType<typeof fleetmq>;
let ready: Awaited<ReturnType<typeof server.ready>>;
let observer: Awaited<ReturnType<typeof connect>>;
/** The server's clock only moves forward, as it does when it is corrected after a suspend. */
let serverErrorMs = -1_000 * hourMs;
let topics = 0;

function writeServerError() {
  writeFileSync(`${errorFile}.next`, String(serverErrorMs));
  renameSync(`${errorFile}.next`, errorFile);
}

const serverNow = () => realNow() + serverErrorMs;

async function advanceServer(ms) {
  serverErrorMs += ms;
  writeServerError();
  const wantedMs = serverNow();
  await waitFor(
    "the server's clock",
    async () => (await observer.producer().send('probe', 'x')).timestampMs >= wantedMs,
  );
}

/** Sets this process's clock relative to the server's current one. */
function setDevice(differenceMs) {
  const errorMs = serverErrorMs + differenceMs;
  mock.method(Date, 'now', () => realNow() + errorMs);
}

before(async () => {
  writeServerError();
  const preload = join(directory.path, 'clock.mjs');
  const source = `
    import { readFileSync } from 'node:fs';
    const read = () => Number(readFileSync(${JSON.stringify(errorFile)}, 'utf8'));
    const now = Date.now;
    let errorMs = read();
    setInterval(() => { errorMs = read(); }, 20).unref();
    Date.now = () => now() + errorMs;`;
  writeFileSync(preload, source);
  const flags = [`--data.folder=${join(directory.path, 'data')}`, '--listen.client.port=0'];
  server = fleetmq(['server', ...flags], { NODE_OPTIONS: `--import=${pathToFileURL(preload)}` });
  ready = await server.ready();
  observer = await connect({ url: ready.url });
  await observer.admin.topics.create('probe');
});

afterEach(() => mock.restoreAll());

after(async () => {
  await observer.close();
  process.kill(ready.pid, 'SIGKILL');
  await server.ended;
  directory.remove();
});

/** Returns a client that has already compared its clock for a new topic. */
async function clientWithTopic() {
  const topic = `topic-${topics++}`;
  await observer.admin.topics.create(topic, { partitions: 1, config: { 'retention.ms': '6h' } });
  const client = await connect({ url: ready.url });
  const producer = client.producer();
  await producer.send(topic, 'first');
  await client.append(topic, 0, [{ value: 'second' }], { expectedOffset: 1 });
  return { client, producer, topic, [Symbol.asyncDispose]: () => client.close() };
}

async function timesAfterSetup(topic) {
  const consumer = observer.consumer({ topic, from: 'earliest', until: 'end', value: codec.bytes });
  return (await Array.fromAsync(consumer, ({ timestampMs }) => timestampMs)).slice(2);
}

const writes = {
  'a small send': ({ producer, topic }) => producer.send(topic, 'small'),
  'a large send': ({ producer, topic }) => producer.send(topic, crypto.getRandomValues(new Uint8Array(60_000))),
  'an append': ({ client, topic }) => client.append(topic, 0, [{ value: 'appended' }], { expectedOffset: 2 }),
};
const differences = { 'was right all along': 9 * hourMs, 'is still as far behind as the server was': 0 };

for (const [clock, differenceMs] of Object.entries(differences)) {
  for (const [name, write] of Object.entries(writes)) {
    test(`after the server's clock is corrected, ${name} has the new time if the client's clock ${clock}`, async () => {
      setDevice(differenceMs);
      await using writer = await clientWithTopic();
      await advanceServer(9 * hourMs);
      const startMs = serverNow();
      await write(writer);
      const [timeMs] = await timesAfterSetup(writer.topic);
      assert.ok(timeMs >= startMs && timeMs <= serverNow(), `the record is ${serverNow() - timeMs} ms old`);
    });
  }
}

test("a record without a timestamp is not backdated by its neighbors' own timestamps", async () => {
  setDevice(-9 * hourMs);
  await using writer = await clientWithTopic();
  const { producer, topic } = writer;
  const startMs = serverNow();
  const value = () => crypto.getRandomValues(new Uint8Array(20_000));
  await producer.send([1_000, undefined, 2_000].map((timestamp) => ({ topic, value: value(), timestamp })));
  const [first, second, third] = await timesAfterSetup(topic);
  assert.deepEqual([first, second >= startMs, third], [1_000, true, 2_000]);
  const [{ offset }] = await observer.admin.listOffsets(topic, new Date(startMs));
  assert.equal(offset, 3);
});

test('a timestamp that the application chose stays, however old it is', async () => {
  setDevice(0);
  await using writer = await clientWithTopic();
  const { client, producer, topic } = writer;
  await client.append(topic, 0, [{ value: 'appended', timestamp: 1_000 }], { expectedOffset: 2 });
  await producer.send(topic, 'sent', { timestamp: 2_000 });
  assert.deepEqual(await timesAfterSetup(topic), [1_000, 2_000]);
});
