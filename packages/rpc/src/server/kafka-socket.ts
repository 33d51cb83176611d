/** Presents a socket that speaks Kafka's protocol without Node's types, so that its server also runs in the simulator. */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { DomainError, whenAborted } from '@fleetmq/shared';
import { writePieces } from '../lane/frames.ts';
import { isTestedNode } from '../tested-node.ts';
import { describeConnection, type PeerConnection } from './connection.ts';

export interface KafkaSocket {
  readonly connection: PeerConnection;
  /** The address that the client connected to, as far as the server can tell: under TLS, the name that it asked for. */
  readonly reached: { readonly host: string; readonly port: number };
  readonly closed: AbortSignal;
  /** Aborts when the listener begins to close. */
  readonly draining: AbortSignal;
  /** Returns the next bytes, or undefined once there are no more or the listener is draining. */
  read(): Promise<Uint8Array | undefined>;
  /** Resolves when the bytes have been flushed, or the connection has closed. */
  write(pieces: readonly Uint8Array[]): Promise<void>;
  destroy(): void;
}

/** Resolves when the connection should be closed, and never rejects. */
export type KafkaHandler = (socket: KafkaSocket) => Promise<void>;

export function kafkaSocketOf(socket: Socket, draining: AbortSignal): KafkaSocket {
  const closing = new AbortController();
  let wake: (() => void) | undefined;
  const onChange = (): void => wake?.();
  const stopListening = whenAborted(draining, onChange);
  socket.on('readable', onChange).once('close', () => {
    closing.abort(new DomainError('CANCELLED', 'the client has closed its connection'));
    stopListening();
    onChange();
  });
  // A dual-stack listener sees IPv4 addresses in their IPv6 form.
  const host = (socket as TLSSocket).servername || (socket.localAddress ?? '').replace(/^::ffff:(?=\d+\.)/, '');
  return {
    connection: describeConnection(socket, 'kafka'),
    reached: { host, port: socket.localPort ?? 0 },
    closed: closing.signal,
    draining,
    async read() {
      while (!draining.aborted) {
        const chunk = socket.read() as Buffer | null;
        if (chunk !== null) return new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length);
        if (socket.destroyed) break;
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      return undefined;
    },
    write: (pieces) =>
      new Promise((resolve) => {
        if (!socket.writable) return resolve();
        // The caller reuses the pieces' memory once this resolves, even if the write has failed.
        if (!isTestedNode) return void socket.write(Buffer.concat(pieces), () => resolve());
        writePieces(socket, pieces, () => resolve());
      }),
    destroy: () => socket.destroy(),
  };
}
