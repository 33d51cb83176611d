/**
 * The server's side of the sessions in which many long polls share one waiting call: those of a client's idle workers, and those of
 * another broker's idle readers. `WaitCall` in client/queue.proto defines the protocol.
 *
 * Invariant: a response is never lost silently. Its caller gets it, or learns that the wait or the whole session has failed.
 */
import {
  type Clock,
  DomainError,
  type EndedWait,
  isDomainError,
  LimitExceeded,
  pause,
  type Timer,
  type Timers,
  type WaitCall,
  type WaitResult,
  waitSessionLingerMs,
  waitsPerCallMax,
  whenAborted,
} from '@fleetmq/shared';

export interface SharedWait {
  /** It must end soon after the signal aborts. A DomainError fails only this wait. */
  readonly run: (signal: AbortSignal) => Promise<WaitResult>;
  /** Checked every few seconds, because a wait can outlast its caller's rights. */
  readonly isAllowed?: () => boolean;
}

export interface SessionCall extends WaitCall<SharedWait> {
  readonly maxWaitMs: number;
  /** Ends the session if it aborts during the call. */
  readonly signal: AbortSignal;
  /** Also ends it between calls. */
  readonly draining: AbortSignal;
}

export interface SharedWaitLimits {
  readonly sessionsMax: number;
  readonly waitsMax: number;
  readonly waitsPerSessionMax: number;
  /** For the responses that no call has collected yet. */
  readonly bytesMax: number;
}

interface Session {
  readonly id: string;
  readonly ending: AbortController;
  readonly running: Map<number, { readonly wait: SharedWait; readonly abort: AbortController }>;
  readonly ended: Map<number, WaitResult | undefined>;
  sequence: number;
  checkedAtMs: number;
  linger: Timer | undefined;
  /** Makes the waiting call respond. */
  respond: (() => void) | undefined;
  /** Continues the call that has overtaken its predecessor. */
  resume: (() => void) | undefined;
}

const defaultLimits = { sessionsMax: 10_000, waitsMax: 50_000, waitsPerSessionMax: 10_000, bytesMax: 8 * 1_048_576 };
/** Only the first of a call's responses may exceed this. */
const responseBytes = 1_048_576;
const overtakenMs = 2_000;
const checkMs = 5_000;
const cancelled = new DomainError('CANCELLED', 'the wait was cancelled');

export class SharedWaits {
  readonly #clock: Clock;
  readonly #timers: Timers;
  readonly #limits: SharedWaitLimits;
  readonly #sessions = new Map<string, Session>();
  #waitCount = 0;
  #bytes = 0;

  constructor({ clock, timers }: { clock: Clock; timers: Timers }, limits: Partial<SharedWaitLimits> = {}) {
    this.#clock = clock;
    this.#timers = timers;
    this.#limits = { ...defaultLimits, ...limits };
  }

  /** Resolves with the waits that have ended. Rejects with STALE_EPOCH or LIMIT_EXCEEDED, and the session is then over. */
  async serve(call: SessionCall): Promise<EndedWait[]> {
    const arrivedAtMs = this.#clock.monotonicMs();
    const session = this.#sessions.get(call.sessionId) ?? this.#open(call);
    const { signal } = session.ending;
    const stops = [call.signal, call.draining].map((source) => whenAborted(source, () => this.#end(session)));
    try {
      if (call.sequence === session.sequence + 2) await this.#pause(session, 'resume', overtakenMs);
      const isCancelled = signal.aborted || call.signal.aborted || call.draining.aborted;
      if (isCancelled || call.sequence !== session.sequence + 1) throw sessionOver();
      this.#apply(session, call);
      if (session.ended.size === 0 && call.maxWaitMs > 0) await this.#pause(session, 'respond', call.maxWaitMs);
      if (signal.aborted) throw sessionOver();
      if (call.sequence === session.sequence) this.#linger(session, call);
      return this.#collect(session, arrivedAtMs);
    } catch (error) {
      this.#end(session);
      throw error;
    } finally {
      for (const stop of stops) stop();
    }
  }

  #open({ sessionId: id, sequence }: SessionCall): Session {
    // The second call may overtake the first.
    if (sequence > 2) throw sessionOver();
    if (this.#sessions.size >= this.#limits.sessionsMax)
      throw new LimitExceeded(`${this.#sessions.size} clients already share waits at this broker`, {
        retriable: false,
      });
    const session: Session = {
      id,
      ending: new AbortController(),
      running: new Map(),
      ended: new Map(),
      sequence: 0,
      checkedAtMs: this.#clock.monotonicMs(),
      linger: undefined,
      respond: undefined,
      resume: undefined,
    };
    this.#sessions.set(id, session);
    return session;
  }

  #apply(session: Session, { sequence, waits, cancelledIds }: SessionCall): void {
    session.sequence = sequence;
    session.linger?.cancel();
    session.respond?.();
    session.resume?.();
    for (const id of cancelledIds) session.running.get(id)?.abort.abort(cancelled);
    for (const { id, request } of waits) this.#start(session, id, request);
    const nowMs = this.#clock.monotonicMs();
    if (nowMs < session.checkedAtMs + checkMs) return;
    session.checkedAtMs = nowMs;
    for (const { wait, abort } of session.running.values()) if (wait.isAllowed?.() === false) abort.abort(cancelled);
  }

  #start(session: Session, id: number, wait: SharedWait): void {
    const { running, ended } = session;
    const { waitsMax, waitsPerSessionMax, bytesMax } = this.#limits;
    if (running.has(id) || ended.has(id)) throw new DomainError('INVALID_REQUEST', `the wait ID ${id} is in use`);
    if (this.#waitCount >= waitsMax || running.size + ended.size >= waitsPerSessionMax) {
      const text = `a broker shares at most ${waitsMax} waits, and ${waitsPerSessionMax} of one client`;
      throw new LimitExceeded(text, { retriable: false });
    }
    const abort = new AbortController();
    const onEnd = (result: WaitResult | undefined): void => {
      if (!running.delete(id)) return;
      const kept = this.#bytes < bytesMax && !abort.signal.aborted ? result : undefined;
      this.#bytes += kept?.response.length ?? 0;
      ended.set(id, kept);
      session.respond?.();
    };
    this.#waitCount++;
    running.set(id, { wait, abort });
    wait.run(abort.signal).then(onEnd, (error: unknown) => {
      if (!isDomainError(error)) throw error;
      onEnd(undefined);
    });
  }

  #collect({ ended }: Session, arrivedAtMs: number): EndedWait[] {
    const collected: EndedWait[] = [];
    let bytes = 0;
    for (const [id, result] of ended) {
      const { response, atMs = arrivedAtMs } = result ?? {};
      const size = response?.length ?? 0;
      if (collected.length === waitsPerCallMax || (bytes > 0 && bytes + size > responseBytes)) break;
      bytes += size;
      ended.delete(id);
      collected.push({ id, response, delayMs: atMs - arrivedAtMs });
    }
    this.#bytes -= bytes;
    this.#waitCount -= collected.length;
    return collected;
  }

  #pause(session: Session, until: 'respond' | 'resume', delayMs: number): Promise<void> {
    return pause(this.#timers, delayMs, session.ending.signal, (wake) => {
      session[until] = wake;
      return () => {
        session[until] = undefined;
      };
    });
  }

  #linger(session: Session, { draining }: SessionCall): void {
    const timer = this.#timers.after(waitSessionLingerMs, () => this.#end(session));
    const stop = whenAborted(draining, () => this.#end(session));
    session.linger = {
      cancel() {
        timer.cancel();
        stop();
      },
    };
  }

  #end(session: Session): void {
    const { id, ending, running, ended } = session;
    if (ending.signal.aborted) return;
    this.#sessions.delete(id);
    this.#waitCount -= running.size + ended.size;
    session.linger?.cancel();
    ending.abort(cancelled);
    for (const result of ended.values()) this.#bytes -= result?.response.length ?? 0;
    for (const { abort } of running.values()) abort.abort(cancelled);
    running.clear();
    ended.clear();
  }
}

function sessionOver(): DomainError {
  return new DomainError('STALE_EPOCH', 'the session has ended: repeat its waits as ordinary calls');
}
