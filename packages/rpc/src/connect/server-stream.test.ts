import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import { buffer } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { create, toBinary } from '@bufbuild/protobuf';
import { encodeEnvelope } from '@connectrpc/connect/protocol';
import { SubscriptionRequestSchema } from '@fleetmq/gen/streaming/stream';
import { DomainError } from '@fleetmq/shared';
import { startRpcServer } from '../server/rpc-server.ts';
import { streamingRoutes } from '../testing/rpc-server.ts';

/** A server with an interceptor has no fast path. */
async function start(interceptors) {
  const seen = { codes: [], isFast: false };
  const server = await startRpcServer({
    listen: { host: '127.0.0.1', port: 0 },
    services: [streamingRoutes()],
    interceptors,
    async gate({ header, onClose }) {
      seen.isFast = onClose !== undefined;
      if (header('authorization') === 'wrong') throw new DomainError('UNAUTHENTICATED', 'wrong "tökén"');
      if (header('authorization') === 'slow') await new Promise(() => undefined);
    },
    onCall: ({ code }) => seen.codes.push(code),
  });
  const session = http2.connect(server.address.url);
  after(async () => {
    session.destroy();
    await server.close({ drainMs: 0 });
  });
  return { seen, session };
}

const fast = await start([]);
const library = await start([(next) => next]);

async function call({ session, seen }, type: string, body: Uint8Array, extra = {}) {
  const request = session.request({
    ':method': 'POST',
    ':path': '/rustmq.streaming.StreamingService/Subscribe',
    'content-type': `application/${type}+proto`,
    'connect-protocol-version': '1',
    ...extra,
  });
  const [{ date: _, ...headers }] = await once(request.end(body), 'response');
  const text = (await buffer(request)).toString('latin1');
  return { headers: Object.entries(headers).sort(), text, codes: seen.codes.splice(0) };
}

const bodyOf = (topics) =>
  encodeEnvelope(0, toBinary(SubscriptionRequestSchema, create(SubscriptionRequestSchema, { topics })));
const cases = {
  'no message': [[]],
  'small and large messages': [['a', 'b'.repeat(200_000), 'c']],
  'an immediate error': [['fail']],
  'an error after a message': [['a', 'fail']],
  'a refusal by the gate': [['a'], { authorization: 'wrong' }],
  'a deadline': [['a'], { authorization: 'slow', 'connect-timeout-ms': '20', 'grpc-timeout': '20m' }],
};

for (const type of ['connect', 'grpc-web']) {
  for (const [what, [topics, headers]] of Object.entries(cases)) {
    test(`${type}: ${what} has the same result as in the Connect library`, async () => {
      const body = bodyOf(topics);
      assert.deepEqual(await call(fast, type, body, headers), await call(library, type, body, headers));
      assert.deepEqual([fast.seen.isFast, library.seen.isFast], [true, false]);
    });
  }

  test(`${type}: a request that is truncated, missing or repeated is refused`, async () => {
    const body = bodyOf(['a']);
    assert.deepEqual((await call(fast, type, body.subarray(0, -1))).codes, ['INVALID_REQUEST']);
    for (const each of [Buffer.alloc(0), Buffer.concat([body, body])])
      assert.match((await call(fast, type, each)).text, /"unimplemented"|grpc-status: 12/);
  });
}
