/** Socket.IO's process. It has connection state recovery, with which a visitor could resume as with FleetMQ's cursor. */
import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { loadForeign } from '../../client/foreign-module.ts';
import { serveParent } from '../child.ts';
import type { NodePeerApi } from './node-peer.ts';
import { RecentMessages } from './recent-messages.ts';
import { roomOf } from './tokens.ts';

interface Emitter {
  emit(event: string, value: unknown): void;
}

interface Socket extends Emitter {
  readonly handshake: { readonly auth: { readonly token: string } };
  join(room: string): void;
}

interface SocketIo {
  on(event: 'connection', listener: (socket: Socket) => void): void;
  to(room: string): Emitter;
}

const recent = new RecentMessages();
let io: SocketIo;

function subscribe(socket: Socket): void {
  const room = roomOf(socket.handshake.auth.token);
  socket.join(room);
  socket.emit('recent', recent.of(room));
}

serveParent({
  async listen({ cert, key, modules }) {
    const { Server } = loadForeign<{ Server: new (server: object, options: object) => SocketIo }>(modules, 'socket.io');
    const server = createServer({ cert, key });
    io = new Server(server, { transports: ['websocket'], serveClient: false, connectionStateRecovery: {} });
    io.on('connection', subscribe);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  },
  async publish(batch) {
    for (const { room, message } of batch) {
      recent.add(room, message);
      io.to(room).emit('message', message);
    }
  },
} satisfies NodePeerApi);
