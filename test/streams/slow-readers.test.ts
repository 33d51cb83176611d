/** Large responses and slow readers delay only their own calls, and only a caller that has stopped reading is reset. */
import assert from 'node:assert/strict';
import { after, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@fleetmq/client/node';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { assertSame, large, mib, textOf } from '../large-records/testing/records.ts';
import { needsRoot, startServer } from '../large-records/testing/server.ts';
import { recordsWith, stubsOf } from '../stubs/testing/stubs.ts';
import { markOf, Stream, transports } from './testing/transports.ts';

const limitBytes = 512 * mib;
const patiently = { timeoutMs: 180_000 };
const topic = 'scans';
const largeMessages = '--limits.message-bytes=16MiB';
const { history, watch } = MessageService.method;
const times = (count, make) => Array.from({ length: count }, (_, index) => make(index));

/** Creates the topic for large records. */
async function writerFor({ url }) {
  const client = await connect({ url, ...patiently });
  await client.admin.topics.create(topic, { partitions: 1, config: large });
  const producer = client.producer({ recordBytes: 15 * mib, compression: 'none' });
  return {
    send: (key, text) => producer.send(topic, text, { key }),
    [Symbol.asyncDispose]: () => client.close(),
  };
}

/** A Watch that begins with the newest message of these keys. */
const watching = (...keys) => ({
  request: { feeds: [{ topic, keys, last: 1 }], asText: true },
  query: [['topic', topic], ['last', '1'], ...keys.map((key) => ['keys', key])],
});

describe('with grpc-js, 100 subscriptions behind a backlog do not disturb writes on their connection', () => {
  async function writeBesideSubscriptions({ url }) {
    using rpc = stubsOf(url);
    for (const name of ['backlog', 'results']) await rpc.CreateTopic({ name, partitionCount: 1 });
    const write = (name, values) =>
      rpc.Produce({ topicPartition: { topic: name }, records: recordsWith(values), acks: 'ACK_ALL' });
    for (let count = 0; count < 300; count++) await write('backlog', Array(10).fill(textOf('', 10_000)));

    const partitions = [{ topicPartition: { topic: 'backlog' }, start: { offset: 0 } }];
    const calls = times(100, () => rpc.Subscribe({ partitions }));
    const handled = calls.map(() => 0);
    const failures = [];
    for (const [index, call] of calls.entries()) {
      call.on('error', () => undefined);
      call.on('status', ({ details }) => failures.push(`a subscription has ended: ${details}`));
      // The handler takes a second for each response.
      call.on('data', () => {
        handled[index]++;
        call.pause();
        setTimeout(() => call.resume(), 1_000).unref();
      });
    }
    let writes = 0;
    await waitFor(
      'ten responses of every subscription',
      async () => {
        await write('results', ['done']).catch(({ message }) => failures.push(`a write has failed: ${message}`));
        return failures.length > 0 || (++writes >= 20 && Math.min(...handled) >= 10);
      },
      { ...patiently, intervalMs: 100 },
    );
    const seen = [...new Set(failures)];
    for (const call of calls) call.cancel();
    assert.deepEqual(seen, []);
  }

  test('without a memory limit', async () => {
    await using server = await startServer();
    await server.survives(() => writeBesideSubscriptions(server));
  });

  test('under 512 MiB', needsRoot, async () => {
    await using server = await startServer({ limitBytes });
    await server.survives(() => writeBesideSubscriptions(server));
  });
});

test(
  '900 visitors who are far behind in 50 partitions neither stop the server nor block History',
  needsRoot,
  async () => {
    await using server = await startServer({ limitBytes });
    using rpc = stubsOf(server.url);
    await rpc.CreateTopic({ name: topic, partitionCount: 50 });
    const historyOf = (query) => rpc['MessageService.History']({ topic, ...query });
    const { newer } = await historyOf({ keyPrefixes: ['k'] });
    for (let index = 0; index < 60; index++)
      await rpc.Publish({ topic, messages: [{ key: `k${index}`, text: textOf('', 900_000) }] });
    await rpc.Publish({ topic, messages: [{ key: 'small', text: 'found' }] });
    const findSmall = async () => (await historyOf({ keys: ['small'], asText: true })).messages[0].text;
    // This builds the indexes, which is bulk work that the visitors would delay.
    assert.equal(await findSmall(), 'found');

    using streams = new DisposableStack();
    const events = transports.find(({ isEvents }) => isEvents);
    const query = { topic, key_prefixes: 'k', cursor: newer };
    const options = { url: server.url, query, request: {}, reader: () => undefined };
    await server.survives(async () => {
      const visitors = times(900, () => streams.use(new Stream(events, watch, options)));
      await Promise.all(visitors.map(({ begun }) => begun));
      await waitFor('unread responses', async () => (await server.unreadBytes()) > 2 * mib, patiently);
      assert.equal(await findSmall(), 'found');
    });
  },
);

test('40 visitors behind a slow proxy keep their streams, and do not hold up a fast one', needsRoot, async () => {
  await using server = await startServer({ limitBytes });
  using rpc = stubsOf(server.url);
  await rpc.CreateTopic({ name: topic, partitionCount: 1 });
  const publish = (key, text) => rpc.Publish({ topic, messages: [{ key, text }] });
  const documentBytes = 900_000;
  await publish('fast', textOf('', documentBytes));

  // For the server, a slow reader behind a fast link looks like one that pauses for many seconds.
  using streams = new DisposableStack();
  const resumed = Promise.withResolvers();
  const reader = (body, take) => resumed.promise.then(() => body.on('data', take));
  const visitors = [];
  for (let index = 0; index < 40; index++) {
    const key = `slow-${index}`;
    await publish(key, textOf(key, documentBytes) + markOf('document'));
    visitors.push(streams.use(new Stream(transports[0], watch, { url: server.url, ...watching(key), reader })));
    const isUnread = async () => (await server.unreadBytes()) > visitors.length * documentBytes;
    await waitFor(`${visitors.length} unread documents`, isUnread, { intervalMs: 20 });
  }
  const { messages } = await rpc['MessageService.History']({ topic, keys: ['fast'], asText: true });
  assert.equal(messages[0].text.length, documentBytes);

  resumed.resolve();
  await waitFor('all documents', () => visitors.every(({ marks, isClosed }) => marks.has('document') || isClosed));
  assert.equal(visitors.filter(({ isClosed }) => isClosed).length, 0);
});

describe('a large message reaches 60 visitors on their open streams', needsRoot, () => {
  const forPages = transports.filter(({ name }) => /server-sent|Connect/.test(name));

  /** It only searches the bytes for marks, because decoding 60 large messages would make this process a slow reader. */
  function visit(url, transport) {
    const visitor = { name: transport.name, bytes: 0, marks: new Set(), tail: '' };
    const reader = (body) =>
      body.on('data', (chunk) => {
        const text = visitor.tail + chunk.toString('latin1');
        for (const [, name] of text.matchAll(/mark\((\w+)\)/g)) visitor.marks.add(name);
        visitor.tail = text.slice(-200);
        visitor.bytes += chunk.length;
      });
    return Object.assign(visitor, {
      stream: new Stream(transport, watch, { url, ...watching('k'), reader }),
    });
  }

  for (const size of [5, 15]) {
    test(`${size} MiB`, async () => {
      await using server = await startServer({ limitBytes, flags: [largeMessages] });
      await using writer = await writerFor(server);
      using streams = new DisposableStack();
      const visitors = times(60, (index) => visit(server.url, forPages[index % forPages.length]));
      for (const { stream } of visitors) streams.use(stream);

      async function broadcast(mark, bytes = 0) {
        await writer.send('k', textOf('', bytes) + markOf(mark));
        const isDone = ({ marks, stream }) => marks.has(mark) || stream.isClosed;
        await waitFor(`the ${mark} message`, () => visitors.every(isDone), patiently);
        const ended = visitors.filter(({ stream }) => stream.isClosed);
        assert.equal(
          ended.length,
          0,
          `${ended.length} streams have ended, such as ${ended[0]?.name}: ${ended[0]?.tail}`,
        );
        for (const visitor of visitors) assert.ok(visitor.bytes > bytes, visitor.name);
      }
      await server.survives(async () => {
        await broadcast('first');
        await broadcast('large', size * mib - 2_048);
        await broadcast('last');
      });
    });
  }
});

test('24 simultaneous History calls for records of 15 MiB wait for memory, and all succeed', needsRoot, async (t) => {
  await using server = await startServer({ limitBytes, flags: [largeMessages] });
  await using writer = await writerFor(server);
  const keys = times(24, (index) => `key-${index}`);
  for (const key of keys) await writer.send(key, textOf(key));

  async function read(key, index) {
    const response = await fetch(`${server.url}/${MessageService.typeName}/History`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', 'accept-encoding': 'identity' },
      body: JSON.stringify({ topic, keys: [key], asText: index % 2 === 0 }),
    });
    return { ok: response.ok, body: Buffer.from(await response.arrayBuffer()) };
  }
  let peakBytes = 0;
  using _sampling = setInterval(() => {
    peakBytes = Math.max(peakBytes, server.usedBytes());
  }, 10);
  await server.survives(async () => {
    const responses = await Promise.all(keys.map(read));
    const peak = `the peak was ${Math.round(peakBytes / mib)} MiB`;
    t.diagnostic(peak);
    const refused = responses.filter(({ ok }) => !ok);
    assert.equal(refused.length, 0, `${refused.length} calls were refused: ${refused[0]?.body}`);
    for (const [index, { body }] of responses.entries()) {
      const [{ text, data }] = JSON.parse(body).messages;
      assertSame([text || Buffer.from(data, 'base64')], [textOf(keys[index])]);
    }
    assert.ok(peakBytes < 420 * mib, peak);
  });
});

describe('limits.stall-ms', () => {
  const stallMs = 3_000;
  const startBytes = 100_000;
  const text = textOf('');
  const calls = [watch, history].flatMap((method) =>
    transports.filter(({ isEvents }) => method === watch || !isEvents).map((transport) => ({ method, transport })),
  );
  const stack = new AsyncDisposableStack();
  after(() => stack.disposeAsync());

  async function prepare() {
    // The memory for responses stays nearly empty, so only a timeout can reset a call.
    const timeouts = [`--limits.stall-ms=${stallMs}`, `--limits.flush-ms=${stallMs}`];
    const server = stack.use(await startServer({ flags: [largeMessages, '--limits.answer-bytes=4GiB', ...timeouts] }));
    const writer = stack.use(await writerFor(server));
    await writer.send('k', text);
    return { server, writer };
  }

  let previous = null;
  /** Resolves once the message has begun. Calls start in turn, because encoding all responses at once would pause the server. */
  function start(t, { method, transport }, reader, keys = ['k']) {
    previous = (previous ?? prepare()).then(async ({ server, writer }) => {
      const fields = method === watch ? watching(...keys) : { request: { topic, keys, asText: true } };
      const caller = new Stream(transport, method, { url: server.url, ...fields, reader });
      t.after(() => caller[Symbol.dispose]());
      await waitFor('the start of the message', () => caller.bodyBytes > startBytes || caller.isClosed, patiently);
      return { server, writer, caller };
    });
    return previous;
  }

  async function receives(caller, hasArrived = () => caller.largestBytes >= text.length) {
    await waitFor('a message, or the end of the call', () => hasArrived() || caller.isClosed, patiently);
    return hasArrived();
  }
  const endOf = ({ status, bodyBytes }) => `the call has ended with ${status} after ${bodyBytes} bytes`;

  describe('a caller that keeps reading is never reset', { concurrency: true }, () => {
    // The message takes four times the limit. The server sees progress about once a second, when the kernel frees its buffer.
    const bytesPerMs = text.length / (4 * stallMs);
    function readSteadily(body, take) {
      let dueMs = 0;
      body.on('data', async (chunk) => {
        take(chunk);
        dueMs = Math.max(dueMs, performance.now() - 500) + chunk.length / bytesPerMs;
        const earlyMs = dueMs - performance.now();
        if (earlyMs <= 0) return;
        body.pause();
        await sleep(earlyMs);
        body.resume();
      });
    }

    for (const [index, call] of calls.entries()) {
      test(`reading ${call.method.name} with ${call.transport.name}`, async (t) => {
        const ownKey = `own-${index}`;
        const { caller, writer } = await start(t, call, readSteadily, ['k', ownKey]);
        assert.ok(await receives(caller), endOf(caller));
        if (call.method !== watch) return;
        // A stream that was reset still delivers what the kernel had taken.
        await writer.send(ownKey, markOf('next'));
        assert.ok(await receives(caller, () => caller.marks.has('next')), endOf(caller));
      });
    }
  });

  describe('a caller that stops reading is reset', { concurrency: true }, () => {
    for (const call of calls) {
      test(`stalling ${call.method.name} with ${call.transport.name}`, async (t) => {
        const resumed = Promise.withResolvers();
        let bytes = 0;
        const { caller, server } = await start(t, call, (body, take) =>
          body.on('data', (chunk) => {
            take(chunk);
            bytes += chunk.length;
            if (bytes <= startBytes) return;
            body.pause();
            void resumed.promise.then(() => body.resume());
          }),
        );
        assert.ok(bytes > startBytes, endOf(caller));
        // A client that does not read cannot see that its connection was closed.
        const isDropped = async () => (await server.unreadBytes()) === 0;
        await waitFor('the server to drop the response', isDropped, { ...patiently, intervalMs: 500 });
        resumed.resolve();
        assert.ok(!(await receives(caller)), 'the server counted no unread bytes, but still sent the whole message');
      });
    }
  });
});
