/**
 * Starts a listener's TLS handshakes and subscriptions a few at a time. Each takes about a millisecond, so the thousands that
 * arrive after a restart would otherwise hold up every other call, including the cluster's heartbeats.
 *
 * The newest starts first. In order of arrival, each client of an overloaded server would be served just before its timeout,
 * give up and retry, so the overload would never end. The limits on connections and streams bound how many wait.
 */
import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { peerDeadline } from './peer-deadline.ts';

const startsPerTurn = 8;
/** Far more than a ClientHello. */
const helloBytesMax = 64 * 1024;

export class Arrivals {
  readonly #waiting: (() => void)[] = [];
  #turn: NodeJS.Immediate | undefined;

  /** Calls `start` in a later turn of the event loop, unless the socket or stream closes first. */
  add(source: EventEmitter & { readonly destroyed: boolean }, start: () => void): void {
    const leave = (): void => {
      const index = this.#waiting.indexOf(run);
      if (index >= 0) this.#waiting.splice(index, 1);
    };
    const run = (): void => {
      source.off('close', leave);
      if (!source.destroyed) start();
    };
    source.on('close', leave);
    this.#waiting.push(run);
    this.#turn ??= setImmediate(() => this.#runTurn());
  }

  /**
   * Adds a socket once it has sent its first bytes. It is read meanwhile, so that a client that gives up costs no handshake.
   * TLS also allocates a smaller buffer for a socket whose first bytes have been read.
   */
  addSocket(socket: Socket, timeoutMs: number, start: () => void): void {
    const chunks: Buffer[] = [];
    const stopTimer = peerDeadline(timeoutMs, () => socket.destroy());
    const handOver = (): void => {
      if (socket.readableEnded) return;
      stopTimer();
      socket.off('data', collect).off('close', stopTimer).pause().unshift(Buffer.concat(chunks));
      start();
    };
    const collect = (chunk: Buffer): void => {
      if (chunks.push(chunk) === 1) this.add(socket, handOver);
      else if (socket.bytesRead > helloBytesMax) socket.destroy();
    };
    socket.on('data', collect).on('close', stopTimer);
  }

  #runTurn(): void {
    const due = this.#waiting.splice(-startsPerTurn);
    this.#turn = this.#waiting.length === 0 ? undefined : setImmediate(() => this.#runTurn());
    for (const run of due) run();
  }
}
