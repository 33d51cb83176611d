import assert from 'node:assert/strict';
import { once } from 'node:events';
import * as http2 from 'node:http2';
import * as net from 'node:net';
import { test } from 'node:test';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { connectionOf } from './connection.ts';
import { DropWatch } from './drop-watch.ts';
import { createSniffingServer } from './rpc-server-listener.ts';

const endings = [
  ['a close by the peer', 1, ({ socket }) => socket.destroy()],
  ['a reset by the peer', 1, ({ socket }) => socket.resetAndDestroy()],
  ["the peer's GOAWAY", 0, ({ session }) => session.close()],
  ['a drain', 0, ({ server }) => server.drain()],
  ['a cut by the server', 0, ({ server }) => server.cut()],
] as const;

for (const [name, expected, end] of endings) {
  test(`${name} ${expected ? 'is' : 'is not'} a drop`, async (t) => {
    let drops = 0;
    const server = createSniffingServer((request, response) => {
      connectionOf(request).onDropped(() => drops++);
      response.end();
    });
    t.after(() => server.drain(0));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as net.AddressInfo;
    const socket = net.connect(port, '127.0.0.1');
    const session = http2.connect(`http://127.0.0.1:${port}`, { createConnection: () => socket });
    session.on('error', () => undefined);
    await once(session.request().resume(), 'close');
    await new Promise((resolve) => setImmediate(resolve));
    await end({ socket, session, server });
    await waitFor('the close', () => server.openConnections === 0);
    assert.equal(drops, expected);
  });
}

/** In a script, a letter is a call on that connection, `drop` drops connection a, and a number passes milliseconds. */
function isReported(script, { headers = {}, isWorker = false } = {}) {
  let [nowMs, reports] = [0, 0];
  const [due, listeners] = [new Set(), new Set()];
  const register = (set, callback) => set.add(callback) && (() => set.delete(callback));
  const connections = {
    a: { address: '[::ffff:10.0.0.1]:5000', onDropped: (listener) => register(listeners, listener) },
    b: { address: '10.0.0.1:5001', onDropped: () => () => undefined },
  };
  const watch = new DropWatch({
    clock: { monotonicMs: () => nowMs },
    timers: { after: (_ms, callback) => ({ cancel: register(due, callback) }) },
    report: async () => reports++,
  });
  const header = (name) => ({ 'content-type': 'application/grpc+proto', ...headers })[name];
  for (const step of script.split(' ')) {
    if (step === 'drop') for (const listener of listeners) listener();
    else if (step in connections)
      watch[isWorker ? 'noteWorker' : 'note']({ connection: connections[step], header }, 'g', 'm');
    else nowMs += Number(step);
  }
  for (const callback of due) callback();
  return reports > 0;
}

const workerAt = (address) => ({ isWorker: true, headers: { 'fleetmq-local-address': address } });

for (const [name, expected, script, options] of [
  ['a member with regular heartbeats', true, 'a 1000 a 1000 drop'],
  ['a worker after a long poll', true, 'a 10000 a drop', workerAt('10.0.0.1:5000')],
  ['a worker that names no address', false, 'a a drop', workerAt(undefined)],
  ['a worker behind a proxy on its own machine', false, 'a a drop', workerAt('10.0.0.1:4999')],
  ['a worker behind a proxy on another machine', false, 'a a drop', workerAt('10.0.0.2:5000')],
  ['a member with slow heartbeats', false, 'a 5000 a drop'],
  ['a connection for each call', false, 'b a drop', workerAt('10.0.0.1:5000')],
  ['an idle connection', false, 'a a 3000 drop'],
  ['a connection that was replaced', false, 'a a b drop'],
  ['a caller that returns at once', false, 'a a drop b'],
  ['gRPC-Web', false, 'a a drop', { headers: { 'content-type': 'application/grpc-web+proto' } }],
  ['Connect', false, 'a a drop', { headers: { 'content-type': 'application/json' } }],
  ['an HTTP proxy', false, 'a a drop', { headers: { 'x-forwarded-proto': 'https' } }],
]) {
  test(`${name} is ${expected ? '' : 'not '}reported`, () => assert.equal(isReported(script, options), expected));
}
