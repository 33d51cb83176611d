/**
 * Shares a limited number of connections among a page's streams. A browser opens at most six HTTP/1.1 connections per host
 * and queues further requests, so six streams would block every other call. A client's subscriptions need only one, unless its
 * gateway is of release 0.5.0 or earlier.
 *
 * While there are more subscriptions than slots, they take turns in arrival order. A subscription whose turn is over
 * ends as if the server had ended it, and its consumer subscribes again at its next offsets. Queries and event feeds
 * keep their slots instead, and may have all but one.
 */
import { DomainError, type Timer, type Timers } from '@fleetmq/shared';
import type { ServerStreamCall } from './channel.ts';
import { cancelled } from './errors.ts';

/** A turn lasts until the first response, and then at least this long. */
const turnMs = 200;

export class StreamSlots {
  readonly #timers: Timers;
  readonly #waiting = new Set<() => void>();
  readonly #slots: () => number;
  #kept = 0;
  #used = 0;

  /** The number of slots changes when the page learns which HTTP version it uses. */
  constructor(slots: () => number, timers: Timers) {
    this.#slots = slots;
    this.#timers = timers;
  }

  async *run(
    call: ServerStreamCall,
    open: (signal: AbortSignal) => AsyncIterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array> {
    const kept = Number(call.keepsSlot === true);
    const keptMax = this.#slots() - 1;
    if (kept > 0 && this.#kept >= keptMax) {
      const text = `a page can run ${keptMax} queries and event feeds at once; without HTTP/2 over https://, browsers allow few connections`;
      throw new DomainError('LIMIT_EXCEEDED', text);
    }
    this.#kept += kept;
    await this.#acquire(call).catch((error: unknown) => {
      this.#kept -= kept;
      throw error;
    });
    const turn = new AbortController();
    let timer: Timer | undefined;
    // This must not depend on the generator being resumed: a consumer with a full buffer leaves it suspended.
    const release = (): void => {
      if (turn.signal.aborted) return;
      timer?.cancel();
      call.signal.removeEventListener('abort', release);
      turn.abort(call.signal.reason);
      this.#kept -= kept;
      this.#release();
    };
    call.signal.addEventListener('abort', release);
    try {
      if (call.signal.aborted) throw cancelled(call.signal.reason);
      for await (const message of open(turn.signal)) {
        if (turn.signal.aborted) break;
        timer ??= this.#timers.every(turnMs, () => {
          if (kept === 0 && this.#waiting.size > 0) release();
        });
        yield message;
      }
    } catch (error) {
      if (call.signal.aborted || !turn.signal.aborted) throw error;
    } finally {
      release();
    }
  }

  #acquire({ signal, onData }: ServerStreamCall): Promise<void> {
    if (signal.aborted) return Promise.reject(cancelled(signal.reason));
    if (this.#used < this.#slots()) {
      this.#used++;
      return Promise.resolve();
    }
    return new Promise((resolve, reject) => {
      // Waiting for a turn must not look like a silent server.
      const heartbeat = this.#timers.every(turnMs, () => onData?.());
      const leave = (): void => {
        heartbeat.cancel();
        this.#waiting.delete(leave);
        signal.removeEventListener('abort', leave);
        if (signal.aborted) reject(cancelled(signal.reason));
        else resolve();
      };
      this.#waiting.add(leave);
      signal.addEventListener('abort', leave);
    });
  }

  #release(): void {
    const [next] = this.#waiting;
    if (next === undefined) this.#used--;
    else next();
  }
}
