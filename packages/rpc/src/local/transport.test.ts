/** The same cases run over a socket and over the local transport, which must behave alike. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import {
  bidiMethod,
  bytesOf,
  connect,
  failsWith,
  serverStreamMethod,
  startLane,
  textOf,
  unaryMethod,
} from '../lane/testing/lane.ts';
import { createLocalTransport } from './transport.ts';

const never = () => new Promise(() => undefined);

async function* echo(requests) {
  yield* requests;
}

async function start(way, handlers, options = {}) {
  const fixture = await startLane(handlers, options);
  const socket = connect(fixture.url, { limits: { callsMax: 2 } });
  const uses = { socket: 0 };
  const local = createLocalTransport(fixture.lane, {
    node: { role: 'gateway' },
    buffers: undefined,
    callsMax: 2,
    socket() {
      uses.socket++;
      return socket;
    },
  });
  const client = way === 'local' ? local : socket;
  return {
    client,
    uses,
    call: async (text, options = {}) => textOf(await client.rawUnary(unaryMethod, bytesOf(text), options)),
    async [Symbol.asyncDispose]() {
      await client.close();
      await fixture[Symbol.asyncDispose]();
    },
  };
}

for (const way of ['socket', 'local']) {
  describe(`over the ${way} transport`, () => {
    test('errors keep their details, unexpected ones are hidden, and each call is observed once', async () => {
      const codes = [];
      const unary = async (request) => {
        if (textOf(request) === 'bug') throw new Error('a secret');
        if (textOf(request) === 'large') return new Uint8Array(101);
        if (textOf(request) === 'ok') return request;
        throw new DomainError('NOT_LEADER', 'ask another', { leaderHint: 'b:1' });
      };
      const limits = { readMaxBytes: 100, writeMaxBytes: 100 };
      await using rig = await start(way, { unary }, { limits, onCall: ({ code }) => codes.push(code) });
      assert.equal(await rig.call('ok'), 'ok');
      await assert.rejects(rig.call('x'), { code: 'NOT_LEADER', message: 'ask another', leaderHint: 'b:1' });
      await assert.rejects(rig.call('bug'), { code: 'UNKNOWN_ERROR', message: /^internal error [\w-]+$/ });
      for (const text of ['large', 'x'.repeat(101)])
        await assert.rejects(rig.call(text), failsWith('REQUEST_TOO_LARGE'));
      assert.deepEqual(codes, ['OK', 'NOT_LEADER', 'UNKNOWN_ERROR', 'REQUEST_TOO_LARGE', 'REQUEST_TOO_LARGE']);
    });

    test('a deadline, a cancellation and closing the transport each abort the handler', async () => {
      const signals = [];
      await using rig = await start(way, { unary: (_, { signal }) => signals.push(signal) && never() });
      const abort = new AbortController();
      const failures = [{ signal: abort.signal }, {}].map((options) =>
        assert.rejects(rig.call('x', options), failsWith('CANCELLED')),
      );
      await assert.rejects(rig.call('one too many'), failsWith('LIMIT_EXCEEDED'));
      await waitFor('both handlers', () => signals.length === 2);
      abort.abort();
      await assert.rejects(rig.call('x', { timeoutMs: 50 }), { code: 'TIMEOUT', outcomeUnknown: true });
      await rig.client.close();
      await Promise.all(failures);
      await waitFor('the aborts', () => signals.every(({ aborted }) => aborted));
      assert.equal(rig.client.openCalls, 0);
    });

    test('no handler runs for a call that the gate refuses, or that ends while the gate waits', async () => {
      const [opened, codes] = [Promise.withResolvers(), []];
      let [gated, runs] = [0, 0];
      const gate = async ({ header }) => {
        gated++;
        if (header('key') !== 'right') throw new DomainError('UNAUTHORIZED', 'wrong key');
        await opened.promise;
      };
      const handlers = { unary: async (request) => ++runs && request, bidi: (requests) => ++runs && echo(requests) };
      await using rig = await start(way, handlers, { gate, onCall: ({ code }) => codes.push(code) });
      const both = (options) => [rig.call('x', options), rig.client.rawBidi(bidiMethod, options).responses.next()];
      await Promise.all(both({}).map((call) => assert.rejects(call, failsWith('UNAUTHORIZED'))));
      const [abort, headers] = [new AbortController(), { key: 'right' }];
      const ended = both({ headers, signal: abort.signal }).map((call) => assert.rejects(call, failsWith('CANCELLED')));
      await waitFor('the gate', () => gated === 4);
      abort.abort();
      await Promise.all([...ended, waitFor('the cancellations', () => codes.length === 4)]);
      opened.resolve();
      assert.deepEqual([await rig.call('x', { headers }), runs], ['x', 1]);
    });

    test("a cancelled stream runs its handler's cleanup, also if nobody is reading", async () => {
      let isCleanedUp = false;
      async function* bidi() {
        try {
          for (;;) yield new Uint8Array(100_000);
        } finally {
          isCleanedUp = true;
        }
      }
      await using rig = await start(way, { bidi });
      const abort = new AbortController();
      await rig.client.rawBidi(bidiMethod, { signal: abort.signal, timeoutMs: 2 ** 40 }).responses.next();
      abort.abort();
      await waitFor('the cleanup', () => isCleanedUp);
    });

    test('a handler can abandon a subscriber that does not read', async () => {
      const contexts = [];
      async function* serverStream(_, context) {
        for (contexts.push(context); ;) yield new Uint8Array(100_000);
      }
      await using rig = await start(way, { serverStream });
      const responses = rig.client.rawServerStream(serverStreamMethod, bytesOf(''));
      await responses.next();
      contexts[0].giveUp(new DomainError('LIMIT_EXCEEDED', 'not read'));
      await assert.rejects(Array.fromAsync(responses), failsWith('LIMIT_EXCEEDED'));
    });

    test('a sender that has capacity can send a message of any valid size', async () => {
      await using rig = await start(way, { bidi: echo });
      const stream = rig.client.rawBidi(bidiMethod);
      assert.equal(stream.send(new Uint8Array(10)), true);
      stream.send(new Uint8Array(3_000_000));
      stream.end();
      assert.deepEqual(await Array.fromAsync(stream.responses, ({ length }) => length), [10, 3_000_000]);
    });

    test('a sender is stopped while the handler does not read, and loses nothing', async () => {
      const reading = Promise.withResolvers();
      async function* bidi(requests) {
        await reading.promise;
        for await (const request of requests) yield request.slice(0, 1);
      }
      await using rig = await start(way, { bidi }, { limits: { receiveBufferBytes: 1_000_000 } });
      const stream = rig.client.rawBidi(bidiMethod);
      const received = Array.fromAsync(stream.responses, ([first]) => first);
      const room = [];
      const send = () => room.push(stream.send(new Uint8Array(100_000).fill(room.length)));
      assert.throws(() => {
        while (room.length < 100) send();
      }, failsWith('LIMIT_EXCEEDED'));
      assert.deepEqual([room[0], room.at(-1)], [true, false]);
      reading.resolve();
      await stream.drained();
      send();
      stream.end();
      assert.throws(send, failsWith('INVALID_REQUEST'));
      assert.deepEqual(await received, [...room.keys()]);
    });
  });
}

test('local calls use no socket until the listener drains, and share no memory', async () => {
  const draining = new AbortController();
  const [response, nodes] = [bytesOf('response'), []];
  const unary = async (request, { connection }) => {
    nodes.push([textOf(request), connection.node?.role]);
    return { pieces: [response], release: () => response.fill(0) };
  };
  await using rig = await start(
    'local',
    { unary, bidi: echo, serverStream: (request) => echo([request]) },
    { draining: draining.signal },
  );
  const request = bytesOf('request');
  const pending = rig.client.rawUnary(unaryMethod, request);
  const stream = rig.client.rawBidi(bidiMethod);
  stream.send(request);
  stream.end();
  request.fill(0);
  assert.deepEqual([textOf(await pending), response[0]], ['response', 0]);
  assert.deepEqual(await Array.fromAsync(stream.responses, textOf), ['request']);
  assert.deepEqual(await Array.fromAsync(rig.client.rawServerStream(serverStreamMethod, bytesOf('s')), textOf), ['s']);
  assert.equal(rig.uses.socket, 0);
  draining.abort();
  await rig.call('late');
  assert.deepEqual(nodes, [
    ['request', 'gateway'],
    ['late', undefined],
  ]);
});
