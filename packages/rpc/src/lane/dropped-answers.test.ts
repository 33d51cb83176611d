/** The memory of an unread response is released, but never while the socket may still read it. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import * as net from 'node:net';
import { test } from 'node:test';
import { BufferPool, DomainError, type Lease } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { methodPath, type RawContext } from '../call/routes.ts';
import { internalLimits } from '../server/rpc-server.ts';
import type { ListenerLimits } from '../server/rpc-server-limits.ts';
import type { OwnedMessage } from './frames.ts';
import { connect, frame, startLane, unaryMethod } from './testing/lane.ts';

const mebibyte = 1024 * 1024;
const reason = new DomainError('LIMIT_EXCEEDED', 'others need the memory');
/** The byte that fills a response, and the byte that overwrites it as soon as it is released. */
const [content, spoiled] = [1, 2];

async function startAnswering(bytes: number, listener: Partial<ListenerLimits> = {}) {
  const contexts: RawContext[] = [];
  const answer = new Uint8Array(bytes).fill(content);
  let releases = 0;
  const release = (): void => {
    releases++;
    answer.fill(spoiled);
  };
  const lane = await startLane(
    {
      unary: async (_request, context) => {
        contexts.push(context);
        return { pieces: [answer], release };
      },
    },
    { limits: { writeMaxBytes: bytes }, listener },
  );
  return { lane, contexts, releases: () => releases };
}

function call(session: http2.ClientHttp2Session): http2.ClientHttp2Stream {
  const path = methodPath(unaryMethod);
  const stream = session.request({
    ':method': 'POST',
    ':path': path,
    'content-type': 'application/grpc',
    te: 'trailers',
  });
  stream.on('error', () => undefined);
  stream.end(frame(Uint8Array.of(0)));
  return stream;
}

const endings: Readonly<Record<string, (context: RawContext, stream: http2.ClientHttp2Stream) => void>> = {
  'is given up': (context) => context.giveUp?.(reason),
  'resets its stream': (_context, stream) => stream.close(http2.constants.NGHTTP2_CANCEL),
  'is gone': (_context, stream) => stream.session?.destroy(),
};

for (const [what, end] of Object.entries(endings)) {
  for (const initialWindowSize of [0, 1_000]) {
    test(`memory comes back from a caller with a window of ${initialWindowSize} bytes who ${what}`, async () => {
      const { lane, contexts, releases } = await startAnswering(mebibyte);
      await using _lane = lane;
      const session = http2.connect(lane.url, { settings: { initialWindowSize } });
      session.on('error', () => undefined);
      const stream = call(session);
      await once(stream, initialWindowSize === 0 ? 'response' : 'readable');
      assert.equal(releases(), 0);
      end(contexts[0] as RawContext, stream);
      await waitFor('the memory has come back', () => releases() === 1);
      session.destroy();
    });
  }
}

/**
 * Starts a proxy to the port that reads no responses until `flow` is called. That resolves with all the received bytes
 * once the server has closed the connection.
 */
async function blockedWay(port: number) {
  const received: Buffer[] = [];
  const far = Promise.withResolvers<net.Socket>();
  const server = net.createServer((near) => {
    const socket = net.connect(port, '127.0.0.1');
    for (const each of [near, socket]) each.on('error', () => undefined);
    near.pipe(socket);
    // The client needs the first bytes to complete its HTTP/2 handshake.
    socket.once('data', (first: Buffer) => {
      socket.pause();
      near.write(first);
      far.resolve(socket);
    });
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as net.AddressInfo).port}`,
    async flow(): Promise<Buffer> {
      const socket = await far.promise;
      // A reset is expected here, and `once` would throw it.
      const closed = new Promise((resolve) => socket.once('close', resolve));
      socket.on('data', (chunk: Buffer) => received.push(chunk));
      socket.resume();
      await closed;
      return Buffer.concat(received);
    },
    [Symbol.dispose]: () => void server.close(),
  };
}

test('what still waits in a socket when its HTTP/2 session is ended is what it was when it was sent', async () => {
  // The window exceeds the kernel's buffers at both ends. The response exceeds the window, so HTTP/2 also queues part of the
  // same memory.
  const [answerBytes, windowBytes] = [32 * mebibyte, 24 * mebibyte];
  // A silent client's session is closed at the second check, and its socket at the third.
  const { lane, contexts } = await startAnswering(answerBytes, { pingMs: 1, pingTimeoutMs: 1, checkMs: 500 });
  await using _lane = lane;
  using way = await blockedWay(lane.port);
  const session = http2.connect(way.url, { settings: { initialWindowSize: windowBytes } });
  session.on('error', () => undefined);
  await once(session, 'connect');
  session.setLocalWindowSize(2 ** 30);
  call(session);
  await waitFor('the call has ended with its session', () => contexts.length === 1 && lane.lane.openCalls === 0);
  await new Promise((resolve) => setImmediate(resolve));
  const bytes = await way.flow();
  assert.ok(bytes.includes(Buffer.alloc(100, content)), 'nothing was left to send');
  assert.ok(!bytes.includes(Buffer.alloc(100, spoiled)), 'memory that had been given back was sent');
  session.destroy();
});

test('who takes long answers gets them whole, beside others on the connection and beyond it who do not', async () => {
  const buffers = new BufferPool({ poison: true });
  const unary = async (request: Uint8Array): Promise<OwnedMessage> => {
    const lease = buffers.take(300_000) as Lease;
    lease.bytes.fill(request[0] as number);
    return { pieces: [lease.bytes], release: () => lease.release() };
  };
  await using lane = await startLane({ unary }, { listener: internalLimits });
  await using client = connect(lane.url);
  const narrow = http2.connect(lane.url, { settings: { initialWindowSize: 100_000 } });
  narrow.on('error', () => undefined);
  for (let round = 1; round <= 40; round++) {
    const leaving = new AbortController();
    const { signal } = leaving;
    const left = Promise.allSettled(
      [7, 8, 9].map((tag) => client.rawUnary(unaryMethod, Uint8Array.of(tag), { signal })),
    );
    const stuck = call(narrow);
    const taken = [1, 2, 3].map((tag) => client.rawUnary(unaryMethod, Uint8Array.of(tag)));
    await once(stuck, 'response');
    leaving.abort();
    stuck.close(http2.constants.NGHTTP2_CANCEL);
    for (const [index, answer] of (await Promise.all(taken)).entries()) {
      assert.ok(Buffer.alloc(answer.length, index + 1).equals(answer), `round ${round}`);
    }
    await left;
  }
  narrow.destroy();
});
