/** A visitor with Socket.IO's own client, which opens a WebSocket without polling first. */
import assert from 'node:assert/strict';
import { loadForeign } from '../../client/foreign-module.ts';
import { agentFor, type Visit } from './client.ts';

interface Socket {
  on<Value>(event: string, listener: (value: Value) => void): void;
}

export async function openSocketIo(visit: Visit): Promise<void> {
  const { url, modules, token, onMessage } = visit;
  const { io } = loadForeign<{ io(url: string, options: object): Socket }>(modules, 'socket.io-client');
  const socket = io(url, { transports: ['websocket'], forceNew: true, agent: agentFor(visit), auth: { token } });
  for (const event of ['connect_error', 'disconnect'])
    socket.on(event, (reason) => assert.fail(`a visitor was disconnected: ${reason}`));
  socket.on('message', onMessage);
  socket.on('recent', (messages: string[]) => messages.forEach(onMessage));
  await new Promise((resolve) => socket.on('recent', resolve));
}
