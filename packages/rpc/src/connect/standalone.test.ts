import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createRouterTransport } from '@connectrpc/connect';
import { createAsyncIterable } from '@connectrpc/connect/protocol';
import { silentLogger } from '@fleetmq/shared';
import { rawServerStream, rawUnary } from '../call/routes.ts';
import { serverStreamMethod, unaryMethod } from '../lane/testing/lane.ts';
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
