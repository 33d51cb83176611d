/**
 * A TCP proxy that can throttle traffic to its server or go silent. While silent, it keeps and accepts connections but
 * forwards nothing.
 */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

export class MuteCable implements Disposable {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #target = Promise.withResolvers<number>();
  #isMute = false;
  /** The total rate of all connections toward the server. */
  #bytesPerSecond = Number.POSITIVE_INFINITY;
  #freeAtMs = 0;

  private constructor() {
    this.#server = createServer({ noDelay: true }, (near) => void this.#join(near));
  }

  /** Starts listening on `port`. Incoming connections wait until `leadTo` sets a target. */
  static async open(): Promise<MuteCable> {
    const cable = new MuteCable();
    cable.#server.listen(0, '127.0.0.1');
    await once(cable.#server, 'listening');
    return cable;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  leadTo(port: number): void {
    this.#target.resolve(port);
  }

  mute(): void {
    this.#isMute = true;
    for (const socket of this.#sockets) socket.pause();
  }

  unmute(): void {
    this.#isMute = false;
    for (const socket of this.#sockets) socket.resume();
  }

  slowDown(bytesPerSecond: number): void {
    this.#bytesPerSecond = bytesPerSecond;
  }

  [Symbol.dispose](): void {
    this.#target.resolve(0);
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }

  async #join(near: Socket): Promise<void> {
    near.pause();
    const far = connect({ port: await this.#target.promise, host: '127.0.0.1', noDelay: true });
    for (const [one, other] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.add(one);
      one.on('data', (bytes) => {
        if (one === near && this.#bytesPerSecond !== Number.POSITIVE_INFINITY) this.#crawl(near, far, bytes);
        else other.write(bytes);
      });
      one.on('error', () => other.destroy());
      one.on('close', () => {
        this.#sockets.delete(one);
        other.destroy();
      });
      if (this.#isMute) one.pause();
      else one.resume();
    }
  }

  /** Delivers the bytes when a link of this speed would, and reads nothing more until then. */
  #crawl(near: Socket, far: Socket, bytes: Buffer): void {
    const nowMs = performance.now();
    this.#freeAtMs = Math.max(nowMs, this.#freeAtMs) + (bytes.length / this.#bytesPerSecond) * 1_000;
    near.pause();
    setTimeout(() => {
      far.write(bytes);
      if (!this.#isMute) near.resume();
    }, this.#freeAtMs - nowMs);
  }
}
