/** Tests the plain path in a process that reports an untested Node version. The lane's own tests cover the fast path. */
import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { describe, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { silentLogger } from '@fleetmq/shared';
import { HandClock } from '@fleetmq/shared/testing';

// The version is read on import.
Object.defineProperty(process.versions, 'node', { value: '26.999.0' });
const { writeFrame } = await import('./lane/frames.ts');
const { createCallEnvironment } = await import('./call/environment.ts');
const { ResponseWriter } = await import('./server/response-writer.ts');
const { unknownConnection } = await import('./server/connection.ts');
const { kafkaSocketOf } = await import('./server/kafka-socket.ts');
const { startServer } = await import('./testing/rpc-server.ts');
const { isTestedVersion } = await import('./tested-node.ts');

test('a tested version stands for its patch releases, and for no other minor version', () => {
  const tested = ['26.8.2', '26.15.0', '26.15.2'];
  const untested = ['26.1.5', '26.80.0', '26.150.0', '27.15.1', '126.15.1'];
  assert.deepEqual([...tested, ...untested].filter(isTestedVersion), tested);
});

/** A stream that reports each write as complete, but keeps using its memory. */
function retainingStream(error?: Error) {
  const chunks: Buffer[] = [];
  const stream = new Writable({
    write(chunk, _encoding, done) {
      chunks.push(chunk);
      done(error);
    },
  });
  return { stream: stream.on('error', () => undefined), sent: () => Buffer.concat(chunks) };
}

const senders = {
  'a request': (stream, message) => writeFrame(stream, message),
  'a response'(output, message) {
    const environment = createCallEnvironment({}, new HandClock());
    const outlet = { output, connection: unknownConnection, windowBytes: 2 ** 20 };
    new ResponseWriter({}, environment, outlet, { bufferBytes: 0 }).write(message);
  },
  'a Kafka response': (stream, { pieces, release }) =>
    kafkaSocketOf(stream, new AbortController().signal).write(pieces).then(release),
};

for (const [name, send] of Object.entries(senders)) {
  test(`${name} stays intact if Node reads it after its memory was reused`, async (t) => {
    const { stream, sent } = retainingStream();
    const bytes = Buffer.alloc(100_000, 1);
    const release = t.mock.fn(() => bytes.fill(2));
    await send(stream, { pieces: [bytes], release });
    await nextTurn();
    assert.equal(release.mock.callCount(), 1);
    assert.ok(sent().includes(Buffer.alloc(bytes.length, 1)));
  });
}

test('a failed request keeps its memory for a retry', async (t) => {
  const release = t.mock.fn();
  writeFrame(retainingStream(new Error('reset')).stream, { pieces: [Buffer.alloc(100_000)], release });
  await nextTurn();
  assert.equal(release.mock.callCount(), 0);
});

test('a process logs once that it takes the plain path', async () => {
  const lines: string[] = [];
  const logger = { ...silentLogger, info: (fields, message) => lines.push(`${fields.nodeVersion} ${message}`) };
  await using _first = await startServer({ logger });
  await using _second = await startServer({ logger });
  assert.equal(lines.filter((line) => line.startsWith('26.999.0 using the plain data path')).length, 1);
});

describe("the lane's memory tests", async () => {
  await import('./lane/received-memory-lane.test.ts');
  await import('./lane/dropped-answers.test.ts');
});
