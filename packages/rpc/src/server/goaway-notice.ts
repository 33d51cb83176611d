/**
 * Sends the preliminary GOAWAY of RFC 9113, section 6.8, which asks a client to open no more streams but still accepts those in
 * flight. Node has no such frame: after its own GOAWAY it refuses them, and gRPC's clients do not resend a large request.
 *
 * Nothing else may write to a socket whose handle Node's HTTP/2 has taken over, so the session must run on `relayOf(socket)`.
 * That costs a copy of all bytes. Node writes only whole frames, so the notice cannot land inside another frame.
 */
import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/** A GOAWAY frame of 8 bytes on stream 0, with the largest stream ID and NO_ERROR. */
const notice = Buffer.from(['000008', '07', '00', '00000000', '7fffffff', '00000000'].join(''), 'hex');

/** Returns a stream that reads and writes the socket, and hides its handle. */
export function relayOf(socket: Socket): Duplex {
  const relay = new Duplex({
    read: () => void socket.resume(),
    writev(writes, done) {
      socket.cork();
      for (const write of writes) socket.write(write.chunk, write === writes.at(-1) ? done : undefined);
      socket.uncork();
    },
    final: (done) => void socket.end(done),
    destroy(error, done) {
      socket.destroy();
      done(error);
    },
  });
  socket.on('data', (chunk: Buffer) => {
    if (!relay.push(chunk)) socket.pause();
  });
  socket.on('end', () => relay.push(null));
  socket.on('close', () => relay.destroy());
  return relay;
}

/** The session must be on the socket's relay, and must not have sent a GOAWAY of its own. */
export function sendGoAwayNotice(socket: Socket): void {
  if (socket.writable) socket.write(notice);
}
