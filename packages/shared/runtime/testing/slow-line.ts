/** For tests: a way to a TCP port over which bytes come slowly, in one direction or both. */
import { once } from 'node:events';
import * as net from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';

export interface SlowLineOptions {
  /** A port of this machine. */
  readonly target: number;
  /** Where the line begins. Default: any. */
  readonly port?: number;
  /** Bytes per second, to the target and back. Default: as fast as they come. */
  readonly up?: number;
  readonly down?: number;
}

export interface SlowLine extends AsyncDisposable {
  readonly port: number;
}

/** Bytes come in pieces that take so long. */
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
