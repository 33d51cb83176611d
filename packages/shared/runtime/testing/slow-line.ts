/** A TCP proxy for tests that limits bandwidth in one or both directions. */
import { once } from 'node:events';
import * as net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export interface SlowLineOptions {
  /** The local port to forward to. */
  readonly target: number;
  /** The port to listen on. Default: any free port. */
  readonly port?: number;
  /** The bytes per second to the target (`up`) and back (`down`). Default: unlimited. */
  readonly up?: number;
  readonly down?: number;
}

export interface SlowLine extends AsyncDisposable {
  readonly port: number;
}

/** The transmission time of each forwarded chunk. */
const pieceMs = 80;

export async function slowLine({ target, port = 0, up, down }: SlowLineOptions): Promise<SlowLine> {
  const sockets = new Set<net.Socket>();
  const server = net.createServer((near) => {
    const far = net.connect(target, '127.0.0.1');
    for (const [from, to, bytesPerSecond] of [
      [near, far, up],
      [far, near, down],
    ] as const) {
      sockets.add(from);
      from.on('error', () => undefined);
      from.on('close', () => to.destroy());
      if (bytesPerSecond === undefined) from.pipe(to);
      else crawl(from, to, bytesPerSecond).catch(() => to.destroy());
    }
  });
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  return {
    port: (server.address() as net.AddressInfo).port,
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };
}

async function crawl(from: net.Socket, to: net.Socket, bytesPerSecond: number): Promise<void> {
  const pieceBytes = Math.ceil((bytesPerSecond * pieceMs) / 1_000);
  for await (const bytes of from) {
    for (let at = 0; at < bytes.length; at += pieceBytes) {
      const piece = bytes.subarray(at, at + pieceBytes);
      await sleep((piece.length / bytesPerSecond) * 1_000);
      to.write(piece);
    }
  }
}
