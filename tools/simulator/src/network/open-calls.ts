/**
 * The calls in flight on the simulated network. Each ends exactly once for its caller, with a response, a failure, a
 * timeout or a cancellation, and the server learns of that if the notification gets through. A killed process resets
 * its connections. One that loses power sends nothing, and its half-open connections end after a delay.
 */
import type { Call } from '@fleetmq/rpc';
import { DomainError, type Timer } from '@fleetmq/shared';
import type { VirtualTime } from '../clock.ts';
import type { SimProcess } from '../process.ts';
import type { Links } from './links.ts';

/** A call's endpoints and timeout. */
export interface CallEnds {
  readonly from: number;
  readonly to: number;
  readonly process: SimProcess;
  readonly signal: AbortSignal | undefined;
  readonly timeoutMs: number | undefined;
}

/** One call. It is a class because a run has thousands, and object literals with getters cost several times more. */
export class OpenCall {
  readonly client: SimProcess;
  readonly from: number;
  readonly to: number;
  server: SimProcess | undefined;
  readonly #calls: OpenCalls;
  readonly #wanted: AbortSignal | undefined;
  readonly #onFailure: (error: unknown) => void;
  readonly #onAbort = (): void => this.giveUp(this.#wanted?.reason);
  readonly #timer: Timer | undefined;
  #atServer: Call | undefined;
  #gone: DomainError | undefined;

  constructor(
    calls: OpenCalls,
    { from, to, process, signal, timeoutMs }: CallEnds,
    onFailure: (error: unknown) => void,
  ) {
    this.client = process;
    this.from = from;
    this.to = to;
    this.#calls = calls;
    this.#wanted = signal;
    this.#onFailure = onFailure;
    signal?.addEventListener('abort', this.#onAbort, { once: true });
    if (timeoutMs === undefined) return;
    // As with the real transports, a deadline that has already passed times out immediately.
    this.#timer = process.timers.after(Math.max(0, timeoutMs), () =>
      this.giveUp(new DomainError('TIMEOUT', `no response within ${timeoutMs} ms`)),
    );
  }

  /** Whether the server has learned that the caller is gone. */
  get isGone(): boolean {
    return this.#gone !== undefined;
  }

  /** Registers the server's side of the call, which fails when the caller is gone. */
  servedBy(call: Call): Call {
    this.#atServer = call;
    if (this.#gone !== undefined) call.fail(this.#gone);
    return call;
  }

  /** Notifies the server that the caller is gone, if the call has reached it. */
  abort(reason: DomainError): void {
    this.server?.run(() => {
      this.#gone ??= reason;
      this.#atServer?.fail(this.#gone);
    });
  }

  /** Ends the call. Returns false if it had already ended. */
  settle(): boolean {
    if (!this.#calls.delete(this)) return false;
    this.release();
    return true;
  }

  /** Fails the call at the client. */
  fail(error: DomainError): void {
    if (this.settle()) this.#onFailure(error);
  }

  /** Cancels the call at the client, and sends the server a notification that may be lost. */
  giveUp(reason: unknown): void {
    if (!this.settle()) return;
    this.#calls.tellServer(this);
    this.#onFailure(reason);
  }

  /** Removes the call's timer and abort listener. */
  release(): void {
    this.#timer?.cancel();
    this.#wanted?.removeEventListener('abort', this.#onAbort);
  }
}

export class OpenCalls {
  readonly #links: Links;
  readonly #time: VirtualTime;
  readonly #open = new Set<OpenCall>();

  constructor(links: Links, time: VirtualTime) {
    this.#links = links;
    this.#time = time;
  }

  /** Returns undefined if the caller's signal is already aborted. */
  begin(ends: CallEnds, onFailure: (error: unknown) => void): OpenCall | undefined {
    const { signal } = ends;
    if (signal?.aborted === true) {
      onFailure(signal.reason);
      return undefined;
    }
    const open = new OpenCall(this, ends, onFailure);
    this.#open.add(open);
    return open;
  }

  /** Returns false if the call was already removed. */
  delete(call: OpenCall): boolean {
    return this.#open.delete(call);
  }

  tellServer(call: OpenCall): void {
    this.#links.send(call.from, call.to, () => call.abort(new DomainError('CANCELLED', 'canceled by the caller')));
  }

  /** Drops all calls. Node retains the listeners of some kinds of signal forever, and with them the whole run. */
  close(): void {
    for (const call of this.#open) call.release();
    this.#open.clear();
  }

  /**
   * Call this when a process ends. Half-open connections fail after `breakMs`. If it is undefined, all peers are
   * notified.
   */
  ended(process: SimProcess, breakMs: number | undefined): void {
    for (const call of [...this.#open]) {
      if (call.client === process) {
        this.#open.delete(call);
        call.release();
        this.#time.after(breakMs ?? 1, () => call.abort(connectionLost()));
      } else if (call.server === process && breakMs === undefined) {
        this.#links.send(call.to, call.from, () => call.fail(connectionLost()));
      }
    }
  }

  /** Fails all calls to this unresponsive process. */
  lostServer(process: SimProcess): void {
    this.#lost((call) => call.server === process);
  }

  /** Fails the calls between two addresses at both ends. A one-way cut blocks either requests or responses. */
  lostLink(from: number, to: number): void {
    this.#lost((call) => (call.from === from && call.to === to) || (call.from === to && call.to === from));
  }

  #lost(isLost: (call: OpenCall) => boolean): void {
    for (const call of [...this.#open].filter(isLost)) {
      call.client.run(() => call.fail(connectionLost()));
      call.abort(connectionLost());
    }
  }
}

export function connectionLost(): DomainError {
  return new DomainError('NOT_AVAILABLE', 'the connection was lost', { outcomeUnknown: true });
}
