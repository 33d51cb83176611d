import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { isTestedNode } from '../tested-node.ts';
import { startRpcServer } from './rpc-server.ts';

const onLinux = { skip: !(isTestedNode && process.platform === 'linux') && 'needs Linux and a tested Node' };

/** Returns the bytes that the kernel holds for a server's only connection. */
function queuedBytes(port) {
  const rows = readFileSync('/proc/net/tcp', 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/[\s:]+/));
  const row = rows.find((each) => Number.parseInt(each[2], 16) === port && each[5] === '01');
  return Number.parseInt(row?.[6] ?? '0', 16);
}

test('the kernel buffers little for a client that does not read', onLinux, async () => {
  const warnings = [];
  process.on('warning', ({ message }) => warnings.push(message));
  const createHandler = () => (_request, response) => response.end(Buffer.alloc(30e6));
  const server = await startRpcServer({ listen: { host: '127.0.0.1', port: 0 }, services: [], createHandler });
  const { port } = server.address;
  const socket = connect(port, '127.0.0.1').on('error', () => undefined);
  socket.write('GET / HTTP/1.1\r\nhost: localhost\r\n\r\n');
  await once(socket, 'readable');
  const bytes = await waitFor('the buffer to fill', () => queuedBytes(port) > 100_000 && queuedBytes(port));
  socket.destroy();
  await server.cut();
  assert.ok(bytes < 512 * 1024, `the kernel holds ${bytes} bytes`);
  assert.deepEqual(warnings, []);
});
