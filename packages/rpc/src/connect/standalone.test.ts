import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Code, createClient, createRouterTransport } from '@connectrpc/connect';
import { createAsyncIterable } from '@connectrpc/connect/protocol';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { silentLogger } from '@fleetmq/shared';
import { rawServerStream, rawUnary } from '../call/routes.ts';
import { serverStreamMethod, unaryMethod } from '../lane/testing/lane.ts';
import { createRpcParts } from '../server/rpc-server.ts';
import { streamingRoutes } from '../testing/rpc-server.ts';
import { bridgeRaw, deadlineInterceptor, errorInterceptor } from './standalone.ts';

test('the interceptors and the bridge work on a plain Connect router', async () => {
  const [codes, deadlines] = [[], []];
  const routes = [
    rawUnary(unaryMethod, (_, { deadlineMs }) => new Promise(() => deadlines.push(deadlineMs <= 20))),
    rawServerStream(serverStreamMethod, async function* () {
      yield new Uint8Array(0);
      throw new Error('a secret');
    }),
  ];
  const interceptors = [
    errorInterceptor({ logger: silentLogger, onCall: ({ code }) => codes.push(code) }),
    deadlineInterceptor({ defaultTimeoutMs: 20 }),
  ];
  const transport = createRouterTransport(({ service }) => service(unaryMethod.parent, bridgeRaw(routes)), {
    router: { interceptors },
  });
  await assert.rejects(transport.unary(unaryMethod, undefined, undefined, undefined, {}), /default deadline of 20 ms/);
  const { message } = await transport.stream(
    serverStreamMethod,
    undefined,
    undefined,
    undefined,
    createAsyncIterable([{}]),
  );
  await assert.rejects(Array.fromAsync(message), /internal error [\w-]+$/);
  assert.deepEqual([codes, deadlines], [['TIMEOUT', 'UNKNOWN_ERROR'], [true]]);
});

function mount(routerOf, interceptors = []) {
  const contexts = [];
  const routes = streamingRoutes((context) => contexts.push(context));
  const closeQuery = async (_, { signal }) => {
    if (!signal.aborted) await once(signal, 'abort');
    throw signal.reason;
  };
  const parts = createRpcParts({ services: [{ ...routes, typed: { ...routes.typed, closeQuery } }], interceptors });
  const transport = createRouterTransport(parts.routes, { router: routerOf(parts.routerOptions) });
  return { parts, contexts, client: createClient(StreamingService, transport) };
}

const shortDeadline = deadlineInterceptor({ defaultTimeoutMs: 20 });
for (const [name, routerOf, interceptors] of [
  ['without routerOptions', () => ({})],
  ['with another request gate', (options) => ({ ...options, requestGate: () => undefined })],
  ['with other interceptors', (options) => ({ ...options, interceptors: [] })],
  [
    'with the standalone interceptors',
    () => ({ interceptors: [errorInterceptor({ logger: silentLogger }), shortDeadline] }),
  ],
  ["with a deadlineInterceptor among a listener's", (options) => options, [shortDeadline]],
]) {
  test(`routes ${name} see the drain and the client's deadline`, async () => {
    const { parts, contexts, client } = mount(routerOf, interceptors);
    assert.equal((await client.updateQuery({ queryId: 'q' }, { timeoutMs: 500_000 })).errorMessage, 'q');
    assert.equal((await Array.fromAsync(client.openQuery({}, { timeoutMs: 500_000 }))).length, 3);
    parts.beginDrain();
    const [{ deadlineMs, draining }] = contexts;
    assert.ok(deadlineMs > 100_000 && deadlineMs <= 500_000, `${deadlineMs} ms`);
    assert.ok(draining.aborted);
    // Only the server enforces a deadline that is given as a header.
    const headers = { 'connect-timeout-ms': '30' };
    await assert.rejects(client.closeQuery({}, { headers }), { code: Code.DeadlineExceeded });
  });
}

test("a deadlineInterceptor shortens a listener's default deadline", async () => {
  const { contexts, client } = mount((options) => options, [shortDeadline]);
  await assert.rejects(client.updateQuery({ queryId: 'hang' }), /default deadline of 20 ms/);
  assert.ok(contexts[0].signal.aborted && contexts[0].deadlineMs <= 20);
});
