/**
 * Callers that never read their large responses cannot stop a server that has default settings and a real limit of 512 MiB.
 * The tests share one server, which is replaced only if it has died.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { after, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from '@connectrpc/connect';
import { createGrpcTransport } from '@connectrpc/connect-node';
import { connect } from '@fleetmq/client/node';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { Fetch } from '@fleetmq/kafka/messages';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connectWire } from '../kafka/testing/wire-client.ts';
import { assertSame, fetchValues, mib, textOf } from '../large-records/testing/records.ts';
import { needsRoot, startServer } from '../large-records/testing/server.ts';
import { Stream, transports } from './testing/transports.ts';
import { unaryRows } from './testing/unary-rows.ts';

const limitBytes = 512 * mib;
const patiently = { timeoutMs: 180_000 };
/** An HTTP/2 client takes this much of a response without reading it. */
const windowBytes = 65_535;
const fillers = { 'random text': (bytes) => textOf('', bytes), 'zero bytes': (bytes) => '\0'.repeat(bytes) };
const unaryTransports = transports.filter(({ isEvents }) => !isEvents);
const overHttp2 = unaryTransports.filter(({ version }) => version === 2);
const inJson = (version) => unaryTransports.find((each) => each.version === version && each.name.includes('JSON'));
const [history, ...otherRows] = unaryRows;
/** Every response is checked to be counted. A crowd takes far longer, so each way to build a response gets only one. */
const crowdedRows = otherRows.filter(({ name }) => /\/(Pull|Fetch|Work|ListJobs|AwaitJobs|ListTopics)$/.test(name));
/** On a busy machine, the crowd's work can outlast the server's own timeouts. A refusal for lack of memory has another code. */
const timeouts = ['Unavailable', 'DeadlineExceeded'];
const neverRead = () => undefined;

let shared = null;
after(() => shared?.stack.disposeAsync());

async function runningServer() {
  if (shared?.server.isUp()) return shared;
  await shared?.stack.disposeAsync();
  const stack = new AsyncDisposableStack();
  const server = stack.use(await startServer({ limitBytes }));
  shared = { stack, server, url: server.url, places: new Map() };
  shared.client = stack.use(await connect({ url: server.url, ...patiently }));
  const transport = createGrpcTransport({ baseUrl: server.url });
  shared.call = async ({ parent, localName }, request) => {
    const response = await createClient(parent, transport)[localName](request);
    assert.ok(!response.errorMessage, response.errorMessage);
    return response;
  };
  await shared.client.admin.topics.create('small', { partitions: 1 });
  return shared;
}

/** Prepares the row's data, once for each server and filler. */
async function placeFor(row, filler = 'random text') {
  const { server, url, client, call, places } = await runningServer();
  const name = `${row.name}-${filler}`.replaceAll(/\W/g, '-');
  if (!places.has(name)) {
    const place = { server, url, client, call, name, text: fillers[filler] };
    places.set(name, Object.assign(place, await row.prepare(place)));
  }
  return places.get(name);
}

const start = (row, place, { transport, ...options }) =>
  new Stream(transport, row.method, { url: place.url, request: row.request(place), ...options });

/** Makes the call as the protocol prescribes, reads its response, and returns the size of the body. */
async function read(row, place, style) {
  const attempt = async () => {
    using caller = start(row, place, style);
    await waitFor(`the response of ${row.name}`, () => caller.isClosed, patiently);
    return !timeouts.includes(caller.status) && caller;
  };
  const { status, largestBytes, bodyBytes } = await waitFor(`${row.name} to be served in time`, attempt, patiently);
  assert.equal(status, 'OK', `${row.name} of a caller that reads has ended with ${status}`);
  assert.ok(largestBytes >= row.bytes, `the response of ${row.name} has only ${largestBytes} bytes`);
  return bodyBytes;
}

const smallCalls = [
  {
    name: 'a small Publish',
    method: MessageService.method.publish,
    fields: { messages: [{ key: 'k', text: 'hello' }] },
  },
  { name: 'a small History', method: MessageService.method.history, fields: { keys: ['k'], limit: 1 } },
].map(({ fields, ...row }) => ({ ...row, bytes: 1, request: () => ({ topic: 'small', ...fields }) }));

const whenNothingIsUnread = (server) =>
  waitFor('fleetmq_gateway_answer_bytes to be 0', async () => (await server.unreadBytes()) === 0, { intervalMs: 50 });

/**
 * Adds callers until their responses exceed the server's memory, or 200 if that would take thousands. `arrive` adds one, and
 * resolves once its response has begun. Most arrive in small waves, because a limit on calls in progress would refuse a burst and
 * so hide what finished calls leave behind. The last 100 arrive together, as do all that remain once the server makes a wave wait.
 * It resolves when those have begun too, or the memory for responses is full.
 */
async function gather(server, responseBytes, arrive) {
  let unbegun = 0;
  const wave = (count) => {
    unbegun += count;
    const begun = Promise.all(Array.from({ length: count }, () => arrive().then(() => unbegun--)));
    return Promise.race([begun.then(() => true), sleep(700, false, { ref: false })]);
  };
  let left = responseBytes < mib / 2 ? 100 : Math.ceil(limitBytes / responseBytes);
  for (let isServed = true; isServed && left > 0; left -= 5) isServed = await wave(5);
  await wave(Math.max(0, left) + 100);
  await waitFor('the crowd', async () => unbegun === 0 || (await server.waitingReads()) > 0, patiently);
}

/** `crowd` adds callers that do not read to a stack, and `readLarge` is the caller that does. */
async function withstands(place, crowd, readLarge) {
  const { server } = place;
  using callers = new DisposableStack();
  await server.survives(async () => {
    await crowd(callers);
    for (const row of smallCalls) await read(row, place, { transport: inJson(2) });
    await readLarge();
    callers.dispose();
    await whenNothingIsUnread(server);
  });
}

function testCrowd(row, { filler = 'random text', callsPerConnection = 1, ...style }) {
  const traits = [style.transport.name, filler, style.acceptsGzip ? 'gzip' : 'uncompressed'];
  if (callsPerConnection > 1) traits.push(`${callsPerConnection} calls per connection`);
  test(`${row.name}: ${traits.join(', ')}`, async () => {
    const place = await placeFor(row, filler);
    const responseBytes = await read(row, place, { ...style, acceptsGzip: false });
    let count = 0;
    let session = null;
    const crowd = (callers) =>
      gather(place.server, responseBytes, () => {
        if (callsPerConnection > 1 && (count++ % callsPerConnection === 0 || session.closed || session.destroyed))
          session = http2.connect(place.url, { maxSessionMemory: 1_000 }).on('error', () => undefined);
        return callers.use(start(row, place, { ...style, session, reader: neverRead })).begun;
      });
    await withstands(place, crowd, () => read(row, place, style));
  });
}

describe('a response is counted until its caller has read it', needsRoot, () => {
  for (const row of unaryRows) {
    test(`${row.name} is counted`, async (t) => {
      const place = await placeFor(row);
      const { server } = place;
      for (const transport of overHttp2) {
        const bytes = await read(row, place, { transport });
        if (transport === overHttp2[0]) t.diagnostic(`${row.name} has ${bytes} bytes`);
        if (bytes < 2 * windowBytes) continue;
        await whenNothingIsUnread(server);
        using caller = start(row, place, { transport, reader: neverRead });
        await caller.begun;
        const counted = await server.unreadBytes();
        assert.ok(
          counted >= bytes - 2 * windowBytes,
          `${counted} of ${bytes} bytes are counted with ${transport.name}`,
        );
      }
      await whenNothingIsUnread(server);
    });
  }
});

describe('the server stays up and serves others while hundreds of callers do not read', needsRoot, () => {
  for (const transport of unaryTransports) testCrowd(history, { transport, acceptsGzip: false });
  for (const version of [1, 2]) testCrowd(history, { transport: inJson(version), filler: 'zero bytes' });
  testCrowd(history, { transport: inJson(2), filler: 'zero bytes', acceptsGzip: true });
  testCrowd(history, { transport: inJson(2), acceptsGzip: true, callsPerConnection: 10 });
  testCrowd(history, { transport: overHttp2[0], callsPerConnection: 100 });

  for (const [index, row] of crowdedRows.entries()) {
    testCrowd(row, {
      transport: overHttp2[index % overHttp2.length],
      acceptsGzip: index % 4 === 3,
      callsPerConnection: index % 3 === 2 ? 10 : 1,
    });
    if (row.hasText) testCrowd(row, { transport: inJson(1 + (index % 2)), filler: 'zero bytes' });
  }

  test(`${history.name}: pipelined over HTTP/1.1`, async () => {
    const place = await placeFor(history);
    const { hostname, port } = new URL(place.url);
    const body = JSON.stringify(history.request(place));
    const head = `POST /${MessageService.typeName}/History HTTP/1.1\r\nhost: ${hostname}\r\ncontent-type: application/json`;
    const request = `${head}\r\ncontent-length: ${body.length}\r\n\r\n${body}`;
    const crowd = async (callers) => {
      const socket = callers.adopt(connectTcp(Number(port), hostname), (each) => each.destroy());
      socket.on('error', () => undefined).write(request.repeat(600));
      await once(socket, 'readable');
    };
    await withstands(place, crowd, () => read(history, place, { transport: inJson(1) }));
  });

  test("Kafka's Fetch", async () => {
    const place = await placeFor(history);
    const partitions = [{ partition: 0, fetchOffset: 0n, partitionMaxBytes: mib }];
    const crowd = (callers) =>
      gather(place.server, history.bytes, async () => {
        const { socket, send, closed } = callers.use(await connectWire(place.url));
        socket.pause();
        // The kernel's buffers take the first few responses.
        for (let count = 0; count < 8; count++) send(Fetch, { topics: [{ topic: place.name, partitions }] }, 12);
        await Promise.race([closed, waitFor('a response', () => socket.bytesRead > 0 || socket.destroyed, patiently)]);
      });
    await withstands(place, crowd, async () => {
      using wire = await connectWire(place.url);
      assertSame(await fetchValues(wire, place.name, 1), [place.text(history.bytes)]);
    });
  });
});
