import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { DomainError, isDomainError, type Logger, silentLogger } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import type { CallObservation } from '../call/environment.ts';
import { methodPath, type RawContext, rawUnary, serviceRoutes } from '../call/routes.ts';
import {
  type Caller,
  callers,
  clientIds,
  collect,
  ended,
  errorOf,
  startServer,
  streamingRoutes,
} from '../testing/rpc-server.ts';

test('every protocol over every HTTP version calls raw and typed methods of every kind', async () => {
  await using server = await startServer();
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    const { client, name, hasBidi } = caller;
    assert.equal((await client.updateQuery({ queryId: 'ü' })).errorMessage, 'ü', name);
    assert.equal((await client.closeQuery({ queryId: 'q' })).errorMessage, 'q true', name);
    const events = await collect(client.subscribe({ topics: ['a', 'b'] }));
    assert.deepEqual(
      events.map(({ cursor }) => Buffer.from(cursor).toString()),
      ['a', 'b'],
      name,
    );
    assert.deepEqual(
      (await collect(client.openQuery({}))).map(({ part }) => part?.queryId),
      ['0', '1', '2'],
      name,
    );
    assert.equal((await client.bulkLoad(clientIds(3))).position, 3n, name);
    if (!hasBidi) continue;
    assert.deepEqual(
      (await collect(client.interactiveQuery(clientIds(2)))).map(({ queryId }) => queryId),
      ['c0', 'c1'],
      name,
    );
  }
  await waitFor('all calls are closed', () => server.activeCalls === 0);
});

test('every protocol carries the whole error', async () => {
  await using server = await startServer();
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    const { client, name } = caller;
    const raw = await errorOf(client.updateQuery({ queryId: 'fail' }));
    assert.deepEqual(
      [raw.code, raw.message, raw.leaderHint, raw.retryAfterMs, raw.retriable],
      ['NOT_LEADER', 'led by 2: "ä"\r\n', '2@h:1', 40, true],
      name,
    );
    assert.equal((await errorOf(client.closeQuery({ queryId: 'fail' }))).code, 'TOPIC_NOT_FOUND', name);
    assert.equal((await errorOf(collect(client.subscribe({ topics: ['a', 'fail'] })))).code, 'CORRUPT_LOG', name);
    assert.equal((await errorOf(collect(client.openQuery({ clientId: 'fail' })))).code, 'LIMIT_EXCEEDED', name);
    const unknown = await errorOf(client.updateQuery({ queryId: 'throw' }));
    assert.equal(unknown.code, 'UNKNOWN_ERROR', name);
    assert.match(unknown.message, /^internal error [0-9a-f-]{36}$/, name);
  }
});

test('a deadline that would overflow a timer is capped', async () => {
  await using server = await startServer();
  const headers = { 'connect-timeout-ms': '9999999999', 'grpc-timeout': '99999999H' };
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    const { client, name } = caller;
    if (name === 'lane') continue; // The lane sets that header itself.
    assert.equal((await client.updateQuery({ queryId: 'u' }, { headers })).errorMessage, 'u', name);
    assert.equal((await client.closeQuery({ queryId: 'q' }, { headers })).errorMessage, 'q true', name);
    assert.equal((await collect(client.subscribe({ topics: ['a', 'b'] }, { headers }))).length, 2, name);
    assert.equal((await collect(client.openQuery({}, { headers }))).length, 3, name);
  }
});

test('explicit and default deadlines are enforced on every path, even if the handler ignores its signal', async () => {
  await using server = await startServer({ limits: { defaultTimeoutMs: 60 } });
  const check = async (caller: Caller): Promise<void> => {
    await using _ = caller;
    const { client, name } = caller;
    // Our own client always sets a deadline.
    for (const timeoutMs of name === 'lane' ? [30] : [30, undefined]) {
      const options = timeoutMs === undefined ? {} : { timeoutMs };
      assert.equal((await errorOf(client.updateQuery({ queryId: 'hang' }, options))).code, 'TIMEOUT', name);
      assert.equal((await errorOf(client.closeQuery({ queryId: 'hang' }, options))).code, 'TIMEOUT', name);
    }
  };
  await Promise.all(callers(server.address.url).map(check));
});

test('a bridged handler knows its deadline and its caller', async () => {
  const seen: RawContext[] = [];
  await using server = await startServer({ services: [streamingRoutes((context) => seen.push(context))] });
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    await caller.client.updateQuery({}, { headers: { 'x-word': 'w' } });
    const context = seen.pop();
    assert.ok(context?.deadlineMs !== undefined && context.deadlineMs <= 30_000, caller.name);
    assert.ok(context.peer.startsWith('127.0.0.1:'), caller.name);
    assert.equal(context.header('x-word'), 'w', caller.name);
    assert.equal(context.draining.aborted, false);
  }
});

test('a raw response reaches a binary client unchanged, and is transcoded for a JSON client', async () => {
  // Re-encoding would drop the empty strings and shorten the two-byte encoding of 7.
  const answer = Buffer.from('12000887001a00', 'hex');
  const { updateQuery } = StreamingService.method;
  const routes = streamingRoutes();
  const raw = [...routes.raw.filter(({ method }) => method !== updateQuery), rawUnary(updateQuery, async () => answer)];
  await using server = await startServer({ services: [{ ...routes, raw }] });
  const call = async (contentType: string, body: string) => {
    const headers = { 'content-type': contentType, 'connect-protocol-version': '1' };
    const response = await fetch(`${server.address.url}${methodPath(updateQuery)}`, { method: 'POST', headers, body });
    return Buffer.from(await response.arrayBuffer());
  };
  assert.equal((await call('application/proto', '')).toString('hex'), answer.toString('hex'));
  assert.equal(JSON.parse((await call('application/json', '{}')).toString()).errorCode, 'STALE_EPOCH');
});

test('every path runs the same gate and reports to the same observer', async () => {
  const observed: CallObservation[] = [];
  await using server = await startServer({
    gate: ({ header, connection }) => {
      assert.ok(connection.address.startsWith('127.0.0.1:'));
      if (header('authorization') !== 'good') throw new DomainError('UNAUTHENTICATED', 'log in first');
    },
    onCall: (observation) => observed.push(observation),
  });
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    const { client, name } = caller;
    assert.equal((await errorOf(client.updateQuery({}))).code, 'UNAUTHENTICATED', name);
    assert.equal((await errorOf(client.closeQuery({}))).code, 'UNAUTHENTICATED', name);
    assert.equal((await errorOf(collect(client.openQuery({})))).code, 'UNAUTHENTICATED', name);
    observed.length = 0;
    await client.updateQuery({}, { headers: { authorization: 'good' } });
    await collect(client.openQuery({}, { headers: { authorization: 'good' } }));
    assert.deepEqual(
      observed.map(({ method, code }) => `${method.name} ${code}`),
      ['UpdateQuery OK', 'OpenQuery OK'],
      name,
    );
  }
});

test('message size limits apply on every path', async () => {
  await using server = await startServer({ limits: { readMaxBytes: 10_000, writeMaxBytes: 5_000 } });
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    const { client, name } = caller;
    const call = (size: number) => errorOf(client.updateQuery({ queryId: 'x'.repeat(size) }));
    for (const size of [6_000, 20_000]) {
      assert.ok(['REQUEST_TOO_LARGE', 'LIMIT_EXCEEDED'].includes((await call(size)).code), `${name} ${size}`);
    }
    const { message } = await errorOf(client.closeQuery({ queryId: 'x'.repeat(20_000) }));
    assert.match(message, /larger than max.*10000 bytes.*: send smaller requests/, name);
  }
  const headers = { 'content-type': 'application/json', 'connect-protocol-version': '1' };
  const url = `${server.address.url}/${StreamingService.typeName}/CloseQuery`;
  const response = await fetch(url, { method: 'POST', headers, body: ' '.repeat(20_000) });
  assert.equal(response.status, 429);
  assert.match(await response.text(), /send smaller requests/);
});

test('a client cancellation ends the handler on every path', async () => {
  await using server = await startServer();
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    ended.length = 0;
    const abort = new AbortController();
    await errorOf(
      (async () => {
        for await (const { part } of caller.client.openQuery({ clientId: 'forever' }, { signal: abort.signal })) {
          if (part?.queryId === '2') abort.abort();
        }
      })(),
    );
    await waitFor(`${caller.name}: the handler has ended`, () => ended.length === 1);
  }
});

async function post(
  url: string,
  headers: Record<string, string>,
  body: string,
): Promise<{ status: number; text: string }> {
  const response = await fetch(url, { method: 'POST', headers, body });
  return { status: response.status, text: await response.text() };
}

test('curl: JSON with the protocol header works, anything else is refused with a reason', async () => {
  await using server = await startServer();
  const url = `${server.address.url}/rustmq.streaming.StreamingService/UpdateQuery`;
  const json = { 'content-type': 'application/json', 'connect-protocol-version': '1', connection: 'close' };
  const ok = await post(url, json, '{"queryId":"curl"}');
  assert.deepEqual([ok.status, JSON.parse(ok.text)], [200, { errorMessage: 'curl' }]);
  const failed = await post(url, json, '{"queryId":"fail"}');
  assert.equal(failed.status, 503);
  assert.equal(JSON.parse(failed.text).details[0].type, 'rustmq.common.ErrorResponse');
  const { 'connect-protocol-version': __, ...without } = json;
  assert.equal((await post(url, without, '{}')).status, 400);
  const form = await post(url, { ...json, 'content-type': 'text/plain' }, '{}');
  assert.deepEqual([form.status, JSON.parse(form.text).code], [415, 'invalid_argument']);
  assert.match(form.text, /UpdateQuery does not accept .*text\/plain.* send content-type: application\/json/);
  const stream = await post(url.replace('UpdateQuery', 'Subscribe'), json, '{}');
  assert.equal(stream.status, 415);
  assert.match(stream.text, /it is a stream/);
  assert.equal((await post(url, json, '{"queryId":')).status, 400);
  const nowhere = await post(`${server.address.url}/no/where`, json, '{}');
  assert.deepEqual([nowhere.status, JSON.parse(nowhere.text).code], [404, 'unimplemented']);
  const got = await fetch(url, { headers: { connection: 'close' } });
  assert.equal(got.status, 405);
  assert.match(await got.text(), /send a POST/);
  const grpc = await post(url, { ...json, 'content-type': 'application/grpc' }, '');
  assert.equal(grpc.status, 505);
  assert.match(grpc.text, /HTTP\/2/);
});

test('an unmounted method is UNIMPLEMENTED in every protocol', async () => {
  await using server = await startServer({ services: [] });
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    assert.equal((await errorOf(caller.client.updateQuery({}))).code, 'UNIMPLEMENTED', caller.name);
  }
});

test('a method without a handler fails to compile and fails at startup', async () => {
  // @ts-expect-error: closeQuery and others are missing
  serviceRoutes(StreamingService, {}, { loadChunk: () => ({}) });
  await assert.rejects(
    startServer({ services: [{ service: StreamingService, typed: {}, raw: [] }] }),
    /without a handler/,
  );
});

test('the error for a port in use includes the address', async () => {
  await using server = await startServer();
  const { port } = server.address;
  await assert.rejects(startServer({ listen: { host: '127.0.0.1', port } }), (error) => {
    assert.ok(isDomainError(error) && error.code === 'INVALID_CONFIG');
    assert.match(error.message, new RegExp(`127\\.0\\.0\\.1:${port}.*in use`));
    return true;
  });
});

test('close lets open calls finish, ends streams that outlast it, and refuses new ones', async () => {
  const server = await startServer();
  const release = Promise.withResolvers<void>();
  const slow = await startServer({
    services: [
      streamingRoutes((context) => context.draining.addEventListener('abort', () => release.resolve(), { once: true })),
    ],
  });
  await server.close();
  await assert.rejects(
    fetch(server.address.url),
    (error: Error) => (error.cause as NodeJS.ErrnoException).code === 'ECONNREFUSED',
  );

  const all = callers(slow.address.url);
  const streams = all.map(({ client }) => errorOf(collect(client.openQuery({ clientId: 'forever' }))));
  const calls = all.map(({ client }) => errorOf(client.updateQuery({ queryId: 'hang' })));
  await waitFor('all calls are open', () => slow.activeCalls === 2 * all.length);
  const closing = slow.close({ drainMs: 50 });
  await release.promise;
  for (const [index, error] of (await Promise.all([...streams, ...calls])).entries()) {
    assert.equal(error.code, 'SHUTTING_DOWN', `${all[index % all.length]?.name}: ${error.message}`);
  }
  await closing;
  assert.equal(slow.activeCalls, 0);
  for (const caller of all) await caller[Symbol.asyncDispose]();
});

test('cut() drops calls without a response and leaves nothing open', async () => {
  const server = await startServer();
  const all = callers(server.address.url);
  const calls = all.map(({ client }) => errorOf(client.updateQuery({ queryId: 'hang' })));
  await waitFor('all calls are open', () => server.activeCalls === all.length);
  await server.cut();
  for (const [index, error] of (await Promise.all(calls)).entries()) {
    assert.notEqual(error.code, 'SHUTTING_DOWN', `${all[index]?.name}: ${error.message}`);
  }
  assert.equal(server.activeCalls, 0);
  await assert.rejects(
    fetch(server.address.url),
    (error: Error) => (error.cause as NodeJS.ErrnoException).code === 'ECONNREFUSED',
  );
  for (const caller of all) await caller[Symbol.asyncDispose]();
});

test('close waits for a call that ends in time', async () => {
  const release = Promise.withResolvers<void>();
  const routes = streamingRoutes();
  const raw = routes.raw.map((route) =>
    route.kind === 'unary' ? { ...route, handler: () => release.promise.then(() => new Uint8Array()) } : route,
  );
  const server = await startServer({ services: [{ ...routes, raw }] });
  const all = callers(server.address.url);
  const calls = all.map(({ client }) => client.updateQuery({}));
  await waitFor('all calls are open', () => server.activeCalls === all.length);
  const closing = server.close({ drainMs: 3_600_000 });
  await sleep(20);
  release.resolve();
  await Promise.all(calls);
  await closing;
  for (const caller of all) await caller[Symbol.asyncDispose]();
});

test('unexpected errors are logged with the ID that the caller received', async () => {
  const lines: Record<string, unknown>[] = [];
  const logger: Logger = { ...silentLogger, warn: (fields) => void lines.push(fields) };
  await using server = await startServer({ logger });
  for (const caller of callers(server.address.url)) {
    await using _ = caller;
    const error = await errorOf(caller.client.updateQuery({ queryId: 'throw' }));
    const line = lines.pop();
    assert.ok(line !== undefined && error.message.endsWith(line['errorId'] as string), caller.name);
    assert.match(String(line['err']), /secret/);
  }
});
