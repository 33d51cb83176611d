/** Tests frames that are cheap to send. The server responds to normal use, and closes the connection on a flood. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import type { AddressInfo } from 'node:net';
import * as net from 'node:net';
import { describe, test } from 'node:test';
import { silentLogger } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import type { ListenerLimits, NodeHandler } from './rpc-server-limits.ts';
import { createSniffingServer } from './rpc-server-listener.ts';

async function connect(
  limits: Partial<ListenerLimits>,
  handler: NodeHandler = (_request, response) => response.end(),
): Promise<AsyncDisposable & { session: http2.ClientHttp2Session; port: number; warnings: string[] }> {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_fields: object, message: string) => void warnings.push(message) };
  const server = createSniffingServer(handler, { limits, logger });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const session = http2.connect(`http://127.0.0.1:${port}`);
  session.on('error', () => undefined);
  await new Promise((resolve) => session.once('remoteSettings', resolve));
  return {
    session,
    port,
    warnings,
    async [Symbol.asyncDispose]() {
      session.destroy();
      await server.drain(0);
    },
  };
}

describe('frame floods', () => {
  for (const what of ['PING', 'SETTINGS'] as const) {
    test(`${what} frames are acknowledged up to the limit, and more close the connection`, async () => {
      await using peer = await connect({ pingsBurst: 100, pingsPerSecond: 1 });
      const { session } = peer;
      const codes: number[] = [];
      session.on('goaway', (code) => codes.push(code));
      let answers = 0;
      const send = (): void => {
        if (what === 'PING') session.ping(() => answers++);
        else session.settings({ enablePush: false }, () => answers++);
      };
      // The initial SETTINGS frame has already cost 20 tokens.
      const few = what === 'PING' ? 50 : 2;
      for (let i = 0; i < few; i++) {
        send();
        await waitFor('it is answered', () => answers === i + 1);
      }
      assert.deepEqual(codes, []);
      await waitFor('the connection is closed', () => {
        if (!session.destroyed && !session.closed) send();
        return session.destroyed;
      });
      assert.equal(codes[0] ?? http2.constants.NGHTTP2_ENHANCE_YOUR_CALM, http2.constants.NGHTTP2_ENHANCE_YOUR_CALM);
      assert.ok(answers < 100, `${answers} were answered`);
    });
  }
});

/** Encodes GET / followed by RST_STREAM, or GET /index.html alone. Raw frames let the server read them all at once. */
function streamFrames(id: number, isReset: boolean): Buffer {
  const headers = [0x82, 0x86, isReset ? 0x84 : 0x85, 0x41, 1, 0x78];
  const opened = [0, 0, headers.length, 1, 5, 0, 0, id >> 8, id & 0xff, ...headers];
  return Buffer.from(isReset ? [...opened, 0, 0, 4, 3, 0, 0, 0, id >> 8, id & 0xff, 0, 0, 0, 8] : opened);
}

test('during rapid resets, only the first few streams and one that stays open are served', async () => {
  let served = 0;
  let hasAnswered = false;
  const server = createSniffingServer((request, response) => {
    if (request.url === '/') served++;
    else
      response.end(() => {
        hasAnswered = true;
      });
  });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => server.drain(0));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const socket = net.connect((server.address() as AddressInfo).port, '127.0.0.1');
  stack.defer(() => void socket.destroy());
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  socket.write(Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]));
  await once(socket, 'data');
  const flood = Array.from({ length: 50 }, (_, index) => streamFrames(1 + 2 * index, true));
  socket.write(Buffer.concat([...flood, streamFrames(101, false)]));
  await waitFor('the stream that stays is answered', () => hasAnswered && server.activeCalls === 0);
  assert.equal(served, 10);
});

test('a client that replaces all its calls at once keeps its connection', async () => {
  const streamsMax = 128;
  const server = createSniffingServer(() => undefined, { limits: { streamsPerConnectionMax: streamsMax } });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => server.drain(0));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const socket = net.connect((server.address() as AddressInfo).port, '127.0.0.1').resume();
  stack.defer(() => void socket.destroy());
  const idsFrom = (first) => Array.from({ length: streamsMax }, (_, index) => first + 2 * index);
  const open = (ids) => ids.map((id) => streamFrames(id, false));
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  socket.write(Buffer.concat([Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]), ...open(idsFrom(1))]));
  await waitFor('the first calls', () => server.activeCalls === streamsMax);

  // The limit on streams applies once the client has acknowledged it.
  socket.write(Buffer.from([0, 0, 0, 4, 1, 0, 0, 0, 0]));
  const cancellations = idsFrom(1).map((id) => streamFrames(id, true).subarray(-13));
  socket.write(Buffer.concat([...cancellations, ...open(idsFrom(1_001))]));
  await waitFor('the cancellations', () => server.activeCalls === 0);
  socket.write(streamFrames(2_001, false));
  await waitFor('the next call', () => server.activeCalls === 1 || socket.destroyed);
  assert.equal(server.activeCalls, 1);
});

/** Returns the number of calls that were cancelled before the connection closed. */
async function cancelUntilClosed(session: http2.ClientHttp2Session, path: string): Promise<number> {
  let count = 0;
  for (; !session.closed && !session.destroyed && count < 1_000; count++) {
    const stream = session.request({ ':path': path }).on('error', () => undefined);
    const closed = new Promise((resolve) => stream.once('close', resolve));
    if (path === '/answered') await Promise.race([closed, new Promise((resolve) => stream.once('data', resolve))]);
    else
      await Promise.race([
        closed,
        new Promise((resolve) => setImmediate(() => session.destroyed || session.ping(resolve))),
      ]);
    stream.close(http2.constants.NGHTTP2_CANCEL);
    await closed;
  }
  return count;
}

for (const path of ['/answered', '/waiting']) {
  test(`cancelling ${path} calls has a 50 times higher limit than resets, and exceeding it is logged`, async () => {
    await using peer = await connect({ resetsBurst: 4, resetsPerSecond: 0.02 }, (request, response) => {
      if (request.url === '/answered') (response as http2.Http2ServerResponse).write('the first of many');
    });
    const count = await cancelUntilClosed(peer.session, path);
    assert.ok(count >= 200 && count < 400, `${count} were cancelled`);
    assert.deepEqual(peer.warnings, ['connection closed: too many calls were cancelled']);
  });
}

for (const [frames, reason] of [
  [Array.from({ length: 9 }, (_, index) => streamFrames(1 + 2 * index, true)), 'too many streams were reset'],
  [[Buffer.from([0, 0, 1, 1, 5, 0, 0, 0, 1, 0x80])], 'Protocol error'],
] as const) {
  test(`a connection that is closed is logged: ${reason}`, async () => {
    await using peer = await connect({ resetsBurst: 4, resetsPerSecond: 0.02 }, () => undefined);
    const socket = net.connect(peer.port, '127.0.0.1').on('error', () => undefined);
    socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
    socket.write(Buffer.from([0, 0, 0, 4, 0, 0, 0, 0, 0]));
    await once(socket, 'data');
    socket.write(Buffer.concat(frames));
    await waitFor('the warning', () => peer.warnings.length > 0);
    socket.destroy();
    assert.deepEqual(peer.warnings, [`connection closed: ${reason}`]);
  });
}
