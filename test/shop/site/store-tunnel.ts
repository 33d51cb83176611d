/** Runs in a machine's own network namespace, where it gives the store the loopback address that it has in every other run. */
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { proxyHost, storePort } from './settings.ts';

createServer({ noDelay: true }, (socket) => {
  const upstream = connect({ host: proxyHost, port: storePort, noDelay: true });
  pipeline(socket, upstream, socket, () => socket.destroy());
}).listen(storePort, '127.0.0.1');
