import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Agent, get } from 'node:http';
import * as http2 from 'node:http2';
import { connect } from 'node:net';
import { test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { createClient } from '@connectrpc/connect';
import { StreamingService, SubscriptionRequestSchema } from '@fleetmq/gen/streaming/stream';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { createLaneTransport } from '../lane/client.ts';
import { errorOf, startServer, streamingRoutes } from '../testing/rpc-server.ts';
import { lifetimeMs } from './connection-age.ts';

const [headersType, settingsType, goAwayType] = [1, 4, 7];

function frameOf(type, flags, streamId, payload = Buffer.alloc(0)) {
  const header = Buffer.from([0, 0, payload.length, type, flags, 0, 0, 0, streamId]);
  return Buffer.concat([header, payload]);
}

/** An HTTP/2 client that ignores GOAWAY, like one whose requests were already on their way. */
function deafClient(server) {
  const socket = connect(server.address.port, '127.0.0.1');
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  socket.write(frameOf(settingsType, 0, 0));
  const seen = [];
  let bytes = Buffer.alloc(0);
  socket.on('data', (chunk) => {
    bytes = Buffer.concat([bytes, chunk]);
    while (bytes.length >= 9 && bytes.length >= 9 + bytes.readUIntBE(0, 3)) {
      if (bytes[3] === goAwayType) seen.push(`GOAWAY ${bytes.readUInt32BE(9)}`);
      if (bytes[3] === headersType) seen.push(`response ${bytes.readUInt32BE(5)}`);
      bytes = bytes.subarray(9 + bytes.readUIntBE(0, 3));
    }
  });
  // GET / with the authority "a", from HPACK's static table.
  const request = () => socket.write(frameOf(headersType, 5, 1, Buffer.from('828684410161', 'hex')));
  return { socket, seen, request, [Symbol.dispose]: () => socket.destroy() };
}

test('lifetimes are spread over a tenth of the maximum age, either way', () => {
  assert.deepEqual(
    [0, 0.5, 1].map((random) => Math.round(lifetimeMs(1_000, random))),
    [900, 1_000, 1_100],
  );
});

test('a request that crosses the notice is still served', async () => {
  await using server = await startServer({ limits: { connectionAge: { maxMs: 50, graceMs: 3_600_000 } } });
  using client = deafClient(server);
  await waitFor('the notice', () => client.seen.length === 1);
  client.request();
  await waitFor('the response', () => client.seen.length === 2);
  assert.deepEqual(client.seen, ['GOAWAY 2147483647', 'response 1']);
});

test('a client that ignores the notice loses its connection after the grace period', async () => {
  await using server = await startServer({ limits: { connectionAge: { maxMs: 50, graceMs: 50 } } });
  using client = deafClient(server);
  await once(client.socket, 'close');
  assert.deepEqual(client.seen.slice(0, 2), ['GOAWAY 2147483647', 'GOAWAY 0']);
});

test("a quiet call outlasts the age, the grace period and both sides' keepalive, and later calls reconnect", async () => {
  const peers = new Set();
  const limits = { connectionAge: { maxMs: 200, graceMs: 50 }, checkMs: 50, pingMs: 100, pingTimeoutMs: 1_500 };
  await using server = await startServer({ limits, services: [streamingRoutes(({ peer }) => peers.add(peer))] });
  const keepalive = { intervalMs: 100, timeoutMs: 1_500 };
  await using transport = createLaneTransport({ baseUrl: server.address.url, keepalive });
  const client = createClient(StreamingService, transport);
  const error = await errorOf(client.updateQuery({ queryId: 'hang' }, { timeoutMs: 3_000 }));
  assert.equal(error.code, 'TIMEOUT', error.message);
  await client.updateQuery({});
  assert.equal(peers.size, 2);
});

test('a client that vanishes in the middle of a response leaves nothing behind', async () => {
  await using server = await startServer({ limits: { connectionAge: { maxMs: 3_600_000, graceMs: 50 } } });
  const topics = Array.from({ length: 30 }, () => 'x'.repeat(100_000));
  const message = toBinary(SubscriptionRequestSchema, create(SubscriptionRequestSchema, { topics }));
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(message.length, 1);
  const headers = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
  for (const ending of ['resetAndDestroy', 'destroy']) {
    const socket = connect(server.address.port, '127.0.0.1');
    const options = { createConnection: () => socket, settings: { initialWindowSize: 2 ** 24 } };
    const session = http2.connect(server.address.url, options).on('error', () => undefined);
    session.once('connect', () => session.setLocalWindowSize(2 ** 24));
    const stream = session.request({ ...headers, ':path': `/${StreamingService.typeName}/Subscribe` });
    stream.on('error', () => undefined).end(Buffer.concat([prefix, message]));
    await once(stream, 'data');
    socket[ending]();
    await waitFor('the call and its connection to end', () => server.activeCalls + server.openConnections === 0);
  }
});

test('over HTTP/1.1, the next response closes the connection', async () => {
  await using server = await startServer({ limits: { connectionAge: { maxMs: 50, graceMs: 50 } } });
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  await waitFor('a response that closes its connection', async () => {
    const [response] = await once(get(server.address.url, { agent }), 'response');
    await once(response.resume(), 'end');
    return response.headers.connection === 'close';
  });
  await waitFor('the connection to close', () => server.openConnections === 0);
});
