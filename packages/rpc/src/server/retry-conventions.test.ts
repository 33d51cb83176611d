/** What gRPC's retry policies need from a failed call, on each path into a server. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, constants } from 'node:http2';
import { test } from 'node:test';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { DomainError } from '@fleetmq/shared';
import { serviceRoutes } from '../call/routes.ts';
import { startServer } from '../testing/rpc-server.ts';

const errors = {
  throttled: [new DomainError('LIMIT_EXCEEDED', 'full', { retryAfterMs: 1_250.5 }), '8', '1251'],
  'for months': [new DomainError('LIMIT_EXCEEDED', 'full', { retryAfterMs: 1e12 }), '8', '2147483647'],
  briefly: [new DomainError('NOT_AVAILABLE', 'no leader', { retryAfterMs: 200 }), '14', undefined],
  'at once': [new DomainError('LIMIT_EXCEEDED', 'full', { retryAfterMs: 0 }), '8', undefined],
  'within the jitter': [new DomainError('NOT_AVAILABLE', 'loading', { retryAfterMs: 201 }), '14', '300'],
  'without a delay': [new DomainError('NOT_AVAILABLE', 'down'), '14', undefined],
  'too large': [new DomainError('REQUEST_TOO_LARGE', 'large'), '8', '-1'],
  missing: [new DomainError('TOPIC_NOT_FOUND', 'no topic'), '5', undefined],
};
/** The lane serves the first two, and Connect the others. */
const methods = ['UpdateQuery', 'Subscribe', 'CloseQuery', 'OpenQuery'];

function failingServer(options = {}) {
  const fail = (header) => Promise.reject(errors[header('x-error')][0]);
  async function* failLater(header) {
    if (header('x-first')) yield header('x-first') === 'raw' ? new Uint8Array() : {};
    await fail(header);
  }
  const typed = (handle) => (_, context) => handle((name) => context.requestHeader.get(name));
  const raw = (handle) => (_, context) => handle(context.header);
  const routes = serviceRoutes(
    StreamingService,
    { updateQuery: raw(fail), subscribe: raw(failLater) },
    {
      closeQuery: typed(fail),
      loadChunk: typed(fail),
      bulkLoad: typed(fail),
      openQuery: typed(failLater),
      interactiveQuery: typed(failLater),
    },
  );
  return startServer({ services: [routes], ...options });
}

async function call(server, method, headers, bodyBytes = 0) {
  const session = connect(server.address.url);
  const stream = session.request({
    ':method': 'POST',
    ':path': `/${StreamingService.typeName}/${method}`,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...headers,
  });
  const frame = Buffer.alloc(5 + bodyBytes);
  frame.writeUInt32BE(bodyBytes, 1);
  stream.end(frame).resume();
  const [first, flags] = await once(stream, 'response');
  const isTrailersOnly = (flags & constants.NGHTTP2_FLAG_END_STREAM) !== 0;
  const [last] = isTrailersOnly ? [first] : await once(stream, 'trailers');
  session.destroy();
  return { isTrailersOnly, status: last['grpc-status'], pushback: last['grpc-retry-pushback-ms'] };
}

const refusers = {
  handler: {},
  gate: { gate: ({ header }) => Promise.reject(errors[header('x-error')][0]) },
};

for (const [refuser, options] of Object.entries(refusers)) {
  test(`a call that the ${refuser} fails gets only trailers, with the pushback`, async () => {
    await using server = await failingServer(options);
    for (const method of methods) {
      for (const [name, [, status, pushback]] of Object.entries(errors)) {
        const outcome = await call(server, method, { 'x-error': name });
        assert.deepEqual(outcome, { isTrailersOnly: true, status, pushback }, `${method}: ${name}`);
      }
    }
  });
}

test('the pushback of a retry is at least the backoff that it replaces', async () => {
  await using server = await failingServer();
  const expected = { 1: '1251', 2: '1251', 3: '2400', 4: '4800', 99999: '4800', '-1': '1251', many: '1251' };
  for (const method of methods) {
    for (const [attempts, pushback] of Object.entries(expected)) {
      const outcome = await call(server, method, { 'x-error': 'throttled', 'grpc-previous-rpc-attempts': attempts });
      assert.equal(outcome.pushback, pushback, `${method} after ${attempts}`);
    }
  }
});

test('a request over the size limit forbids its retry', async () => {
  await using server = await failingServer({ limits: { readMaxBytes: 100 } });
  for (const method of methods)
    assert.deepEqual(
      await call(server, method, {}, 101),
      { isTrailersOnly: true, status: '8', pushback: '-1' },
      method,
    );
});

test('a stream that fails after a message has the pushback in its trailers', async () => {
  await using server = await failingServer();
  for (const [method, first] of Object.entries({ Subscribe: 'raw', OpenQuery: 'typed', InteractiveQuery: 'typed' })) {
    const outcome = await call(server, method, { 'x-error': 'throttled', 'x-first': first });
    assert.deepEqual(outcome, { isTrailersOnly: false, status: '8', pushback: '1251' }, method);
  }
});
