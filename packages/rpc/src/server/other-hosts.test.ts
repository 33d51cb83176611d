import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startRpcServer } from './rpc-server.ts';

const needsLinux = { skip: process.platform !== 'linux' && 'needs Linux' };

test('a listener accepts connections at exactly its hosts, until it closes', needsLinux, async () => {
  await using server = await startRpcServer({
    listen: { host: '127.3.0.1', port: 0 },
    otherHosts: ['127.3.0.2'],
    services: [],
  });
  const get = (last) =>
    fetch(`http://127.3.0.${last}:${server.address.port}/`).then(
      () => true,
      () => false,
    );
  assert.deepEqual(await Promise.all([1, 2, 3].map(get)), [true, true, false]);
  await server.close();
  assert.deepEqual(await Promise.all([1, 2].map(get)), [false, false]);
});
