import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http from 'node:http';
import * as http2 from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { DomainError } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startRpcServer } from '../server/rpc-server.ts';
import { streamingRoutes } from '../testing/rpc-server.ts';
import { callKey } from './connect-call.ts';

/** A server with an interceptor has no fast path. */
async function start(interceptors) {
  const seen = { contexts: [], codes: [] };
  const server = await startRpcServer({
    listen: { host: '127.0.0.1', port: 0 },
    services: [streamingRoutes((context) => seen.contexts.push(context))],
    limits: { defaultTimeoutMs: 300, maxTimeoutMs: 60_000, writeMaxBytes: 1_000 },
    interceptors,
    gate: async ({ header }) => {
      if (header('authorization') === 'wrong') throw new DomainError('UNAUTHENTICATED', 'wrong token');
    },
    onCall: ({ code }) => seen.codes.push(code),
  });
  const session = http2.connect(server.address.url);
  after(async () => {
    session.destroy();
    await server.close({ drainMs: 0 });
  });
  return { ...seen, server, session };
}

const fast = await start([]);
const library = await start([(next) => next]);
const path = '/rustmq.streaming.StreamingService/UpdateQuery';

function open({ server, session }, version: string, body: string, extra = {}) {
  const headers = {
    'content-type': 'application/json',
    'connect-protocol-version': '1',
    'content-length': Buffer.byteLength(body),
    ...extra,
  };
  const request =
    version === 'HTTP/2'
      ? session.request({ ':method': 'POST', ':path': path, ...headers })
      : http.request(server.address.url + path, { method: 'POST', headers });
  return request.on('error', () => undefined);
}

async function call(target, version: string, body: string, headers) {
  target.codes.length = 0;
  const request = open(target, version, body, headers).end(body);
  const [response] = await once(request, 'response');
  const { date: _, ...received } =
    version === 'HTTP/2' ? response : { ...response.headers, status: response.statusCode };
  const text = (await buffer(version === 'HTTP/2' ? request : response)).toString('latin1');
  // The ID of an internal error is random, and also appears in base64.
  const stable = text.replace(/internal error [\w-]+/g, 'internal error').replace(/"value":"CA[\w+/]{60,}"/, '');
  return { headers: Object.entries(received).sort(), body: stable, codes: [...target.codes] };
}

const proto = { 'content-type': 'application/proto' };
const patient = { 'connect-timeout-ms': '9999999999' };
const cases = {
  JSON: ['{"queryId":"ä"}', patient],
  protobuf: ['\x1a\x02ok', { ...proto, ...patient }],
  'empty protobuf': ['', { ...proto, ...patient }],
  'empty JSON': [''],
  'malformed JSON': ['{"queryId":'],
  'an unknown JSON field': ['{"queryID":"x"}'],
  'malformed protobuf': ['\x1a\x7f', proto],
  'a refusal': ['{"queryId":"fail"}'],
  'a refusal of protobuf': ['\x1a\x04fail', proto],
  'a crash': ['{"queryId":"throw"}'],
  'a response over the limit': [`{"queryId":"${'x'.repeat(2_000)}"}`],
  'the default deadline': ['{"queryId":"hang"}'],
  "the caller's deadline": ['{"queryId":"hang"}', { 'connect-timeout-ms': '20' }],
  'a malformed deadline': ['{}', { 'connect-timeout-ms': 'soon' }],
  'a refusal by the gate': ['{}', { authorization: 'wrong' }],
};

for (const version of ['HTTP/1.1', 'HTTP/2']) {
  for (const [what, [body, headers]] of Object.entries(cases)) {
    test(`${version}: ${what} has the same result as in the Connect library`, async () => {
      const [actual, expected] = await Promise.all(
        [fast, library].map((target) => call(target, version, body, headers)),
      );
      assert.deepEqual(actual, expected);
    });
  }

  test(`${version}: the handler sees the capped deadline, the headers and a cancellation`, async () => {
    const body = '{"queryId":"hang"}';
    fast.contexts.length = 0;
    const startMs = performance.now();
    const request = open(fast, version, body, { ...patient, 'x-name': 'value' }).end(body);
    await waitFor('the handler runs', () => fast.contexts.length === 1);
    const [context] = fast.contexts;
    assert.equal(context.values.get(callKey), undefined, 'the library did not serve it');
    const { deadlineMs } = context;
    assert.ok(deadlineMs >= 59_999 - (performance.now() - startMs) && deadlineMs <= 60_000, `${deadlineMs} ms`);
    assert.equal(context.header('x-name'), 'value');
    request.destroy();
    await waitFor('the call is cancelled', () => context.signal.reason?.code === 'CANCELLED');
  });

  test(`${version}: a request that is cut short is not handled`, async () => {
    await waitFor('no call is open', () => fast.server.activeCalls === 0);
    fast.contexts.length = 0;
    const request = open(fast, version, '\x1a\x02ok\x20\x01', proto);
    request.write('\x1a\x02ok');
    await waitFor('the call is open', () => fast.server.activeCalls === 1);
    request.destroy();
    await waitFor('the call is closed', () => fast.server.activeCalls === 0);
    assert.deepEqual(fast.contexts, []);
  });
}
