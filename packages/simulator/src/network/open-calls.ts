/**
 * The calls in flight on the simulated network. Each ends exactly once for its caller, with a response, a failure, a
 * timeout or a cancellation, and the server learns of that if the notification gets through. A killed process resets
 * its connections. One that loses power sends nothing, and its half-open connections end after a delay.
 */
import { DomainError, type Timer } from '@fleetmq/shared';
import type { VirtualTime } from '../clock.ts';
import type { SimProcess } from '../process.ts';
import type { Links } from './links.ts';

/** Who calls whom, and how long the caller waits. */
export interface CallEnds {
  readonly from: number;
  readonly to: number;
  readonly process: SimProcess;
  readonly signal: AbortSignal | undefined;
  readonly timeoutMs: number | undefined;
}

/** One call. A class of its own, as there are thousands in each run: literals with getters cost several times as much. */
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
  /** Made when somebody listens. */
  #atServer: AbortController | undefined;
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
    // Who has no time left is told so, as by the real transports.
    this.#timer = process.timers.after(Math.max(0, timeoutMs), () =>
      this.giveUp(new DomainError('TIMEOUT', `no response within ${timeoutMs} ms`)),
    );
  }

  /** Aborts when the caller is gone. */
  get signal(): AbortSignal {
    if (this.#atServer === undefined) {
      this.#atServer = new AbortController();
      if (this.#gone !== undefined) this.#atServer.abort(this.#gone);
    }
    return this.#atServer.signal;
  }

  /** The server hears that the caller is gone, if it has the call. */
  abort(reason: DomainError): void {
    this.server?.run(() => {
      this.#gone ??= reason;
      this.#atServer?.abort(this.#gone);
    });
  }

  /** Ends the call. False when it has ended before. */
  settle(): boolean {
    if (!this.#calls.delete(this)) return false;
    this.release();
    return true;
  }

  /** At the client. */
  fail(error: DomainError): void {
    if (this.settle()) this.#onFailure(error);
  }

  /** The caller ends it; the server hears of it, if the news gets through. */
  giveUp(reason: unknown): void {
    if (!this.settle()) return;
    this.#calls.tellServer(this);
    this.#onFailure(reason);
  }

  /** Nobody waits for anything here any more. */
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

  /** Undefined when the caller has given up already. */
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

  /** False when it is gone already. */
  delete(call: OpenCall): boolean {
    return this.#open.delete(call);
  }

  tellServer(call: OpenCall): void {
    this.#links.send(call.from, call.to, () => call.abort(new DomainError('CANCELLED', 'canceled by the caller')));
  }

  /** Forgets all calls: Node keeps what listens to some kinds of signals for ever, and with it the whole run. */
  close(): void {
    for (const call of this.#open) call.release();
    this.#open.clear();
  }

  /** To be called when a process has ended. `breakMs`: after which half-open connections end; undefined: all are told. */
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

  /** Nothing comes from this process any more: whoever waits for it is told. */
  lostServer(process: SimProcess): void {
    this.#lost((call) => call.server === process);
  }

  /** Nothing goes from one address to the other any more, and so no answer the other way either: both ends are told. */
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
