/** The baseline's process: a `node:http2` server that checks a token, and writes one buffer to every stream of a room. */
import { once } from 'node:events';
import { createSecureServer, type IncomingHttpHeaders, type ServerHttp2Stream } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { serveParent } from '../child.ts';
import { envelope, streamType } from '../envelopes.ts';
import type { NodePeerApi } from './node-peer.ts';
import { RecentMessages } from './recent-messages.ts';
import { roomOf } from './tokens.ts';

const recent = new RecentMessages();
const streamsByRoom = new Map<string, ServerHttp2Stream[]>();

function responseWith(messages: readonly string[]): Buffer {
  return envelope({ updates: [{ messages: messages.map((text) => ({ text })) }] });
}

/** Visitors stay until the case ends, so streams are never removed. */
function subscribe(stream: ServerHttp2Stream, { authorization = '' }: IncomingHttpHeaders): void {
  const room = roomOf(authorization.slice('Bearer '.length));
  stream.on('error', () => undefined);
  stream.resume().respond({ 'content-type': streamType });
  stream.write(responseWith(recent.of(room)));
  const streams = streamsByRoom.get(room) ?? [];
  streams.push(stream);
  streamsByRoom.set(room, streams);
}

serveParent({
  async listen({ cert, key }) {
    const server = createSecureServer({ cert, key, noDelay: true }).on('stream', subscribe);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return (server.address() as AddressInfo).port;
  },
  async publish(batch) {
    for (const { room, message } of batch) {
      recent.add(room, message);
      const response = responseWith([message]);
      for (const stream of streamsByRoom.get(room) ?? []) stream.write(response);
    }
  },
} satisfies NodePeerApi);
