/** Where a `ResponseWriter` writes: an HTTP/2 stream, or the response of an HTTP/1.1 connection. */
import type { ServerHttp2Stream } from 'node:http2';
import type { Writable } from 'node:stream';
import { connectionOfSession, type PeerConnection } from './connection.ts';
import { peerDeadline } from './peer-deadline.ts';
import { markAbandoned } from './server-ends.ts';
import { roundsOf, type SliceRounds } from './slice-rounds.ts';

export interface Outlet {
  readonly connection: PeerConnection;
  readonly output: Writable;
  /** Whether nothing can be sent any more. */
  readonly isGone: boolean;
  /** How much the client lets the server send before it has read anything. */
  readonly windowBytes: number;
  /** Present if other calls share the connection. */
  readonly rounds?: SliceRounds | undefined;
}

/** RFC 9113, section 6.9.2. */
const defaultWindowBytes = 65_535;
const resetWithinMs = 5_000;

export class StreamOutlet implements Outlet {
  readonly connection: PeerConnection;
  readonly output: ServerHttp2Stream;

  constructor(connection: PeerConnection, stream: ServerHttp2Stream) {
    this.connection = connection;
    this.output = stream;
  }

  get isGone(): boolean {
    return this.output.destroyed || this.output.closed;
  }

  get windowBytes(): number {
    return this.output.session?.remoteSettings.initialWindowSize ?? defaultWindowBytes;
  }

  get rounds(): SliceRounds | undefined {
    return roundsOf(this.output.session);
  }
}

/**
 * Drops what a stream has not sent. A client that does not read its socket gets no reset either, and its stream would keep the
 * response in memory, so then the connection is closed.
 */
export function resetStream(stream: ServerHttp2Stream, code: number): void {
  const { session } = stream;
  if (session === undefined || session.destroyed || stream.closed) return;
  stream.close(code);
  const { bytesWritten } = session.socket;
  const cancel = peerDeadline(resetWithinMs, () => {
    if (session.destroyed || session.socket.bytesWritten > bytesWritten) return;
    markAbandoned(connectionOfSession(session));
    session.destroy();
  });
  stream.once('close', cancel);
}
