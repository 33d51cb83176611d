/** When response headers and early errors reach a client, on every protocol. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import * as net from 'node:net';
import { text } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { StreamingService } from '@fleetmq/gen/streaming/stream';
import { methodPath } from '../call/routes.ts';
import { frame } from '../lane/testing/lane.ts';
import { callers, errorOf, startServer } from '../testing/rpc-server.ts';
import type { RpcServer } from './rpc-server.ts';

const { interactiveQuery, subscribe, updateQuery } = StreamingService.method;
/** More than the socket buffers hold, so that the upload blocks unless the server reads it. */
const oversized = frame(Buffer.alloc(24 * 2 ** 20));

// The timeout is shorter than the server's request timeout, which would otherwise end a hung call.
describe('a listener', () => {
  let server: RpcServer;
  before(async () => {
    server = await startServer({ reflection: true });
  });
  after(() => server.close({ drainMs: 0 }));

  test('sends the headers of a bidirectional call before it has a request', async (t) => {
    const session = http2.connect(server.address.url);
    t.after(() => session.destroy());
    const types = ['grpc+proto', 'grpc+json', 'grpc-web+proto', 'grpc-web-text+proto', 'connect+proto'];
    for (const path of [methodPath(interactiveQuery), '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo']) {
      for (const type of types.map((name) => `application/${name}`)) {
        const headers = { 'content-type': type, te: 'trailers', 'connect-protocol-version': '1' };
        const stream = session.request({ ':method': 'POST', ':path': path, ...headers });
        const [response] = await once(stream, 'response');
        assert.deepEqual([response[':status'], response['content-type']], [200, type]);
        const isGrpc = type.startsWith('application/grpc+');
        const ending = once(stream.end().resume(), isGrpc ? 'trailers' : 'end');
        assert.equal((await ending)[0]?.['grpc-status'], isGrpc ? '0' : undefined);
      }
    }
    const wrong = session.request({ ':method': 'POST', ':path': methodPath(interactiveQuery), 'content-type': 'a/b' });
    assert.equal((await once(wrong, 'response'))[0][':status'], 415);
  });

  test('tells proxies not to buffer a stream, and clients which encodings it accepts', async () => {
    const post = async (path, type) => {
      const headers = { 'content-type': `application/${type}`, 'connect-protocol-version': '1' };
      const response = await fetch(server.address.url + path, { method: 'POST', headers, body: frame(Buffer.of()) });
      await response.arrayBuffer();
      return ['x-accel-buffering', 'grpc-accept-encoding', 'connect-accept-encoding'].map((name) =>
        response.headers.get(name),
      );
    };
    assert.deepEqual(await post(methodPath(subscribe), 'grpc-web'), ['no', 'gzip', null]);
    assert.deepEqual(await post(methodPath(subscribe), 'connect+proto'), ['no', null, 'gzip']);
    assert.deepEqual(await post(methodPath(updateQuery), 'grpc-web'), [null, 'gzip', null]);
    assert.deepEqual(await post('/no.Such/Method', 'grpc-web'), [null, 'gzip', null]);
  });

  for (const [version, connection] of [
    ['1.1', 'keep-alive'],
    ['1.1', 'close'],
    ['1.0', 'close'],
  ]) {
    test(`reports an oversized request to a client that reads only after sending (HTTP/${version}, ${connection})`, async () => {
      for (const type of ['grpc-web', 'proto']) {
        const socket = net.connect(server.address.port, '127.0.0.1').pause();
        const head = (length, mode) =>
          `POST ${methodPath(updateQuery)} HTTP/${version}\r\nhost: a\r\nconnect-protocol-version: 1\r\n` +
          `content-type: application/${type}\r\nconnection: ${mode}\r\ncontent-length: ${length}\r\n\r\n`;
        socket.write(head(oversized.length, connection));
        assert.ifError(await new Promise((resolve) => socket.write(oversized, resolve)));
        const isReused = connection === 'keep-alive';
        if (isReused) socket.write(head(0, 'close'));
        const responses = await text(socket);
        assert.match(responses, /grpc-status: 8|resource_exhausted/);
        assert.equal(responses.match(/HTTP\/1.1 \d{3}/g).length, isReused ? 2 : 1);
      }
    });
  }

  test('lets an HTTP/2 client finish sending an oversized request', async (t) => {
    const session = http2.connect(server.address.url, { maxSessionMemory: 64 });
    t.after(() => session.destroy());
    const headers = { ':method': 'POST', ':path': methodPath(updateQuery), 'content-type': 'application/grpc-web' };
    const stream = session.request(headers).end(oversized);
    const [body] = await Promise.all([text(stream.iterator({ destroyOnReturn: false })), once(stream, 'close')]);
    assert.match(body, /grpc-status: 8/);
    assert.equal(stream.rstCode, http2.constants.NGHTTP2_NO_ERROR);
  });

  test('reports an oversized request on every protocol, and the connection stays usable', async () => {
    for (const caller of callers(server.address.url)) {
      await using _ = caller;
      const error = await errorOf(caller.client.updateQuery({ queryId: 'x'.repeat(5 * 2 ** 20) }));
      assert.equal(error.code, 'REQUEST_TOO_LARGE', caller.name);
      assert.equal((await caller.client.updateQuery({ queryId: 'a' })).errorMessage, 'a', caller.name);
    }
  });
});
