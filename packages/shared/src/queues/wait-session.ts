/**
 * The caller's side of a session in which any number of long polls share one waiting call. The server keeps the waits between
 * calls, so a call names only those that begin or are cancelled. `WaitCall` in client/queue.proto defines the protocol.
 *
 * Nothing is retried here. After any failure the session ends, and each wait's owner repeats its request as an ordinary call.
 *
 * It has an entry point of its own, because a bundler would put it into a page's first download if the main one exported it.
 */

import { whenAborted } from '../async/when-aborted.ts';
import { deferred } from '../portable.ts';
import type { Clock } from '../ports/ports.ts';
import { type EndedWait, type WaitCall, type WaitResult, waitSessionLingerMs, waitsPerCallMax } from './wait-calls.ts';

export interface WaitSessionOptions<Request> {
  readonly sessionId: string;
  readonly clock: Clock;
  /** Defers a step, so that the waits that begin together share a call. */
  readonly later: (step: () => void) => void;
  readonly send: (call: WaitCall<Request>, signal: AbortSignal) => Promise<readonly EndedWait[]>;
}

/** One call waits, and the next one replaces it. */
const callsInFlightMax = 2;

export class WaitSession<Request> {
  readonly #options: WaitSessionOptions<Request>;
  readonly #ending = new AbortController();
  readonly #waits = new Map<number, (result: WaitResult | undefined) => void>();
  readonly #unsent = new Map<number, Request>();
  readonly #cancelledIds: number[] = [];
  #lastId = 0;
  #sequence = 0;
  #callsInFlight = 0;
  /** Whether the latest call is in flight. */
  #isListening = false;
  #isScheduled = false;
  #respondedAtMs = Number.POSITIVE_INFINITY;

  constructor(options: WaitSessionOptions<Request>) {
    this.#options = options;
  }

  /** False once the session has failed, or has been without waits for so long that the server may forget it. */
  get isOpen(): boolean {
    const isRecent = this.#options.clock.monotonicMs() - this.#respondedAtMs < waitSessionLingerMs / 2;
    return !this.#ending.signal.aborted && (this.#waits.size > 0 || isRecent);
  }

  /** Resolves with undefined if the wait or the session fails, or the signal aborts. */
  async wait(request: Request, signal: AbortSignal): Promise<WaitResult | undefined> {
    if (signal.aborted || this.#ending.signal.aborted) return undefined;
    const id = ++this.#lastId;
    const { promise, resolve } = deferred<WaitResult | undefined>();
    this.#waits.set(id, resolve);
    this.#unsent.set(id, request);
    this.#schedule();
    return await promise.finally(whenAborted(signal, () => this.#cancel(id)));
  }

  /** Fails every wait. */
  end(): void {
    this.#ending.abort();
    for (const id of this.#waits.keys()) this.#settle(id, undefined);
  }

  #cancel(id: number): void {
    this.#settle(id, undefined);
    if (!this.#unsent.delete(id)) this.#cancelledIds.push(id);
    this.#schedule();
  }

  #settle(id: number, result: WaitResult | undefined): void {
    this.#waits.get(id)?.(result);
    this.#waits.delete(id);
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#options.later(() => {
      this.#isScheduled = false;
      this.#step();
    });
  }

  #step(): void {
    if (this.#waits.size === 0) {
      // A call that nobody needs must not keep the process alive.
      if (this.#isListening) this.end();
      return;
    }
    const needsCall = (): boolean => !this.#isListening || this.#unsent.size > 0 || this.#cancelledIds.length > 0;
    while (this.#callsInFlight < callsInFlightMax && needsCall()) this.#call();
  }

  #call(): void {
    const { sessionId, clock, send } = this.#options;
    const sequence = ++this.#sequence;
    const waits = [...this.#unsent].slice(0, waitsPerCallMax).map(([id, request]) => ({ id, request }));
    for (const { id } of waits) this.#unsent.delete(id);
    const cancelledIds = this.#cancelledIds.splice(0, waitsPerCallMax);
    const sentAtMs = clock.monotonicMs();
    this.#callsInFlight++;
    this.#isListening = true;
    const onResponse = (ended: readonly EndedWait[]): void => {
      this.#callsInFlight--;
      if (sequence === this.#sequence) this.#isListening = false;
      this.#respondedAtMs = clock.monotonicMs();
      for (const { id, response, delayMs } of ended)
        this.#settle(id, response && { response, atMs: Math.min(sentAtMs + delayMs, this.#respondedAtMs) });
      // The owners of these waits get a turn first, because most begin another.
      this.#options.later(() => this.#schedule());
    };
    send({ sessionId, sequence, waits, cancelledIds }, this.#ending.signal).then(onResponse, () => this.end());
  }
}
