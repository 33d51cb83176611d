/** What a WebCall does with a client that does not read, and with pushed responses, over both versions of HTTP. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { encodeEnvelope } from '@connectrpc/connect/protocol';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { pushKey } from '../call/push.ts';
import { rawServerStream } from '../call/routes.ts';
import { budgetFull } from '../server/response-writer.ts';
import { startRpcServer } from '../server/rpc-server.ts';
import { streamingRoutes } from '../testing/rpc-server.ts';

const path = '/rustmq.streaming.StreamingService/Subscribe';
const headers = { 'content-type': 'application/connect+proto', 'connect-protocol-version': '1' };

/** Resolves once the handler has yielded its first response, and is asked for its second, which `finish` provides. */
async function open(stack: AsyncDisposableStack, version: number, limits = {}) {
  const asked = Promise.withResolvers();
  const last = Promise.withResolvers();
  async function* handler(_request, context) {
    yield Buffer.from('first');
    asked.resolve(context);
    yield await last.promise;
  }
  const raw = [rawServerStream(StreamingService.method.subscribe, handler)];
  const listen = { host: '127.0.0.1', port: 0 };
  const server = await startRpcServer({
    listen,
    services: [{ ...streamingRoutes(), raw: [...others(), ...raw] }],
    limits,
  });
  stack.defer(() => server.cut());
  const { url } = server.address;
  const request =
    version === 1
      ? http.request(url + path, { method: 'POST', headers })
      : http2
          .connect(url)
          .on('error', () => undefined)
          .request({ ':method': 'POST', ':path': path, ...headers });
  request.on('error', () => undefined).end(encodeEnvelope(0, new Uint8Array(0)));
  const [response] = await once(request, 'response');
  const body = version === 1 ? response.on('error', () => undefined) : request;
  const context = await asked.promise;
  return { body, context, push: context.values.get(pushKey), finish: last.resolve };
}

const others = () => streamingRoutes().raw.filter(({ method }) => method !== StreamingService.method.subscribe);
const large = Buffer.alloc(4_000_000, 'x');

for (const version of [1, 2]) {
  test(`HTTP/${version}: pushed and yielded responses keep their order, and a full stream refuses a push`, async () => {
    await using stack = new AsyncDisposableStack();
    const { body, push, finish } = await open(stack, version);
    const left = [];
    assert.ok(push(Buffer.from('small'), (wasSent) => left.push(wasSent)));
    assert.ok(push(large, (wasSent) => left.push(wasSent)));
    assert.deepEqual([push(Buffer.from('refused')), left], [false, [true]]);
    finish(Buffer.from('last'));
    assert.deepEqual(String(await buffer(body)).match(/first|small|x{9}x*|refused|last/g), [
      'first',
      'small',
      String(large),
      'last',
    ]);
    assert.deepEqual(left, [true, true]);
  });

  test(`HTTP/${version}: giving up on a client that does not read frees its response`, async () => {
    await using stack = new AsyncDisposableStack();
    const { context, push } = await open(stack, version);
    const left = [];
    push(large, (wasSent) => left.push(wasSent));
    const closed = new Promise((resolve) => context.onClose(resolve));
    context.giveUp(budgetFull());
    await closed;
    assert.deepEqual([left, context.signal.reason.code], [[false], 'LIMIT_EXCEEDED']);
  });

  test(`HTTP/${version}: a client that reads nothing loses its stream`, async () => {
    await using stack = new AsyncDisposableStack();
    const { context, push } = await open(stack, version, { stallMs: 300 });
    await waitFor('the end of the call', () => !push(large) && context.signal.aborted);
  });
}
