import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { methodPath } from '../call/routes.ts';
import { startLane, unaryMethod } from './testing/lane.ts';

test('a gzip call without a deadline does not wait forever for its gate', async (t) => {
  const gate = () => new Promise(() => undefined);
  await using server = await startLane({ unary: assert.fail }, { gate, limits: { requestTimeoutMs: 200 } });
  const session = connect(server.url);
  t.after(() => session.destroy());
  const headers = {
    ':method': 'POST',
    ':path': methodPath(unaryMethod),
    'content-type': 'application/grpc',
    te: 'trailers',
    'grpc-encoding': 'gzip',
  };
  const [response] = await once(session.request(headers).end(new Uint8Array(5)).resume(), 'response');
  assert.equal(response['grpc-status'], '4');
});
