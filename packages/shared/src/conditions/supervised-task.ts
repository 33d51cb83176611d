/**
 * Runs a recurring background task one round at a time, and owns its timer, abort signal, backoff, stall detection,
 * logging and condition. A round fails by throwing a DomainError. Any other error is a bug, and is not caught.
 *
 * Invariant: rounds never overlap, and none starts after the task has stopped.
 */

import { assert } from '../assert.ts';
import { type BackoffOptions, backoffMs } from '../async/backoff.ts';
import { whenAborted } from '../async/when-aborted.ts';
import { DomainError, isDomainError } from '../errors/errors.ts';
import { deferred } from '../portable.ts';
import type { Clock, Logger, Random, Timer, Timers } from '../ports/ports.ts';
import type { Finding } from './condition.ts';
import type { Conditions } from './conditions.ts';
import { taskFailing } from './shortages.ts';

export interface Supervision {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Without it, the task's owner reports `problem` as part of a condition of its own. */
  readonly conditions?: Pick<Conditions, 'node' | 'watch'> | undefined;
}

export interface TaskOptions extends Supervision {
  /** A noun, such as "log retention". */
  readonly name: string;
  /** No round starts for this long after a failure. Default 200 ms, doubling up to 10 s. */
  readonly backoff?: BackoffOptions;
  /** Adds jitter to the backoff, so that nodes that failed together do not retry together. */
  readonly jitter?: Pick<Random, 'next'>;
  /** Stops the task when it aborts. */
  readonly signal?: AbortSignal | undefined;
  /** A round that makes no progress for this long is reported. Default 60 s. */
  readonly stallMs?: number;
}

export interface TaskSchedule {
  readonly timers: Timers;
  /**
   * The time from the end of a round to the start of the next. With Infinity, only `wake` starts it. For a fixed rate,
   * subtract `tookMs`, which is the duration of the round.
   */
  readonly delayMs: number | ((tookMs: number) => number);
  /** The time until the first round. Default `delayMs`. */
  readonly firstDelayMs?: number;
}

/** How a round ended: with its error, or with undefined if it succeeded. */
export type RoundEnd = DomainError | undefined;

interface Failure {
  readonly error: DomainError;
  readonly count: number;
  readonly loggedAtMs: number;
}

const logIntervalMs = 60_000;
const noJitter = { next: () => 1 };

export class SupervisedTask implements AsyncDisposable {
  readonly #options: TaskOptions;
  readonly #round: (signal: AbortSignal) => Promise<void>;
  readonly #stopping = new AbortController();
  readonly #cleanups: (() => void)[] = [];
  #schedule: TaskSchedule | undefined;
  #timer: Timer | undefined;
  #timerAtMs = Number.POSITIVE_INFINITY;
  /** The earliest time for which `wake` has asked since the last round started. */
  #wantedAtMs = Number.POSITIVE_INFINITY;
  #running: Promise<void> | undefined;
  readonly #nextRoundWaiters: ((end: RoundEnd) => void)[] = [];
  #progressedAtMs = 0;
  #failure: Failure | undefined;
  #backoff: { readonly error: DomainError; readonly untilMs: number } | undefined;

  /** `round` receives `signal`, and must end soon after it aborts. */
  constructor(options: TaskOptions, round: (signal: AbortSignal) => Promise<void>) {
    const { conditions, signal } = options;
    this.#options = options;
    this.#round = round;
    if (conditions !== undefined) this.#cleanups.push(conditions.watch(() => this.#findings()));
    if (signal !== undefined) this.#cleanups.push(whenAborted(signal, () => this.#abort(signal.reason)));
    if (signal?.aborted) this.#abort(signal.reason);
  }

  /** Aborts when the task stops. */
  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  get isStopped(): boolean {
    return this.signal.aborted;
  }

  /** The error of the last round, if it failed. */
  get failure(): DomainError | undefined {
    return this.#failure?.error;
  }

  /** Why the last round failed or the current one has stalled, or undefined. */
  get problem(): string | undefined {
    return this.#failure?.error.message ?? this.stall;
  }

  /** Says for how long the current round has made no progress, if that is too long. */
  get stall(): string | undefined {
    const { clock, stallMs = 60_000 } = this.#options;
    const isStalled = this.#running !== undefined && clock.monotonicMs() - this.#progressedAtMs >= stallMs;
    return isStalled ? `it has made no progress for ${stallMs / 1_000} s` : undefined;
  }

  /** How many rounds in a row have failed. */
  get failureCount(): number {
    return this.#failure?.count ?? 0;
  }

  get #isBackingOff(): boolean {
    return this.#backoff !== undefined && this.#options.clock.monotonicMs() < this.#backoff.untilMs;
  }

  /** Runs rounds on the task's own timer until it stops. A failed round's backoff can lengthen the delay. */
  start(schedule: TaskSchedule): this {
    assert(this.#schedule === undefined, `${this.#options.name} was started twice`);
    this.#schedule = schedule;
    this.#plan(0, schedule.firstDelayMs);
    return this;
  }

  /**
   * Makes a round start within this time, or as soon as the current round and any backoff have ended. Unlike a tick, it is
   * never lost, so it suits a change that the current round may have missed. It takes effect once the task has started.
   */
  wake(withinMs = 0): void {
    this.#wantedAtMs = Math.min(this.#wantedAtMs, this.#options.clock.monotonicMs() + withinMs);
    this.#setTimer(this.#wantedAtMs);
  }

  /** Resolves when a round that starts after this call has ended, or with SHUTTING_DOWN if the task stops before one starts. */
  nextRound(): Promise<RoundEnd> {
    if (this.isStopped) return Promise.resolve(this.#stoppedError());
    return new Promise((resolve) => this.#nextRoundWaiters.push(resolve));
  }

  /** Starts a round now, unless one is running or the task is backing off. */
  tick(): void {
    if (this.#running !== undefined || this.isStopped || this.#isBackingOff) return;
    this.#begin().catch(rethrowBug);
  }

  /** Like `tick`, but waits for the round. It rejects with the round's error, or during a backoff with the last one. */
  async run(): Promise<void> {
    if (this.#running !== undefined || this.isStopped) return this.#running;
    if (this.#isBackingOff) throw this.#backoff?.error;
    await this.#begin();
  }

  /** A long round calls this after each step. */
  progressed(): void {
    this.#progressedAtMs = this.#options.clock.monotonicMs();
  }

  /** Runs a round's step for each item in turn. A step that fails does not hold up the others, and fails the round at the end. */
  async forEach<Item extends { readonly name: string }>(
    items: readonly Item[],
    step: (item: Item) => Promise<void>,
  ): Promise<void> {
    const failures: [string, DomainError][] = [];
    for (const item of items) {
      if (this.isStopped) return;
      this.progressed();
      try {
        await step(item);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        failures.push([item.name, error]);
      }
    }
    if (failures[0] === undefined) return;
    const [[name, cause], ...others] = failures;
    const names = others.length === 0 ? name : `${name} and ${others.length} more`;
    throw new DomainError(cause.code, `${names}: ${cause.message}`, { cause });
  }

  /** Forgets the last failure and ends its backoff, because its cause is known to be gone. */
  reset(): void {
    if (this.#failure !== undefined) this.#options.logger.info({}, `${this.#options.name} has resumed`);
    this.#failure = undefined;
    this.#backoff = undefined;
    this.#setTimer(this.#wantedAtMs);
  }

  /** Aborts the signal, and waits for the current round. */
  async stop(): Promise<void> {
    this.#abort(this.#stoppedError());
    await Promise.allSettled([this.#running]);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #abort(reason: unknown): void {
    this.#stopping.abort(reason);
    this.#cancelTimer();
    for (const cleanUp of this.#cleanups.splice(0)) cleanUp();
    for (const resolve of this.#nextRoundWaiters.splice(0)) resolve(this.#stoppedError());
  }

  #stoppedError(): DomainError {
    return new DomainError('SHUTTING_DOWN', `${this.#options.name} has stopped`);
  }

  #begin(): Promise<void> {
    assert(this.#running === undefined && !this.isStopped, 'a round of a task started out of turn');
    // The round counts as running before its first step, which may tick or wake the task.
    const { promise, resolve } = deferred<void>();
    this.#running = promise;
    resolve(this.#supervise());
    return promise;
  }

  async #supervise(): Promise<void> {
    const waiters = this.#nextRoundWaiters.splice(0);
    const { clock } = this.#options;
    const startedAtMs = clock.monotonicMs();
    let end: RoundEnd;
    this.#cancelTimer();
    this.#wantedAtMs = Number.POSITIVE_INFINITY;
    this.progressed();
    try {
      await this.#round(this.signal);
      this.reset();
    } catch (error) {
      if (isDomainError(error)) end = error;
      if (end !== undefined && !this.isStopped) this.#onFailure(end);
      throw error;
    } finally {
      this.#running = undefined;
      this.#plan(clock.monotonicMs() - startedAtMs);
      for (const resolve of waiters) resolve(end);
    }
  }

  #plan(tookMs: number, firstDelayMs?: number): void {
    if (this.#schedule === undefined || this.isStopped) return;
    const { delayMs } = this.#schedule;
    const waitMs = firstDelayMs ?? (typeof delayMs === 'number' ? delayMs : delayMs(tookMs));
    this.#setTimer(Math.min(this.#wantedAtMs, this.#options.clock.monotonicMs() + waitMs));
  }

  /** Only ever moves the timer to an earlier time. During a round there is no timer, because its end sets one. */
  #setTimer(wantedAtMs: number): void {
    if (this.#schedule === undefined || this.isStopped || this.#running !== undefined) return;
    const atMs = Math.max(wantedAtMs, this.#backoff?.untilMs ?? wantedAtMs);
    if (atMs >= this.#timerAtMs) return;
    this.#cancelTimer();
    this.#timerAtMs = atMs;
    const delayMs = Math.max(0, atMs - this.#options.clock.monotonicMs());
    // A timer can fire slightly before the clock reaches its time, so the backoff is not checked again.
    this.#timer = this.#schedule.timers.after(delayMs, () => void this.#begin().catch(rethrowBug));
  }

  #cancelTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#timerAtMs = Number.POSITIVE_INFINITY;
  }

  #onFailure(error: DomainError): void {
    const { clock, logger, name, jitter = noJitter, backoff = { baseMs: 200, maxMs: 10_000 } } = this.#options;
    const nowMs = clock.monotonicMs();
    const { count = 0, loggedAtMs = Number.NEGATIVE_INFINITY } = this.#failure ?? {};
    this.#backoff = { error, untilMs: nowMs + backoffMs(count + 1, backoff, jitter) };
    // An orderly shutdown of this node or of a peer is not worth a report.
    if (error.code === 'SHUTTING_DOWN') return;
    const isLogDue = nowMs - loggedAtMs >= logIntervalMs;
    if (isLogDue) logger.warn({ code: error.code, reason: error.message }, `${name} failed`);
    this.#failure = { error, count: count + 1, loggedAtMs: isLogDue ? nowMs : loggedAtMs };
  }

  #findings(): Finding[] {
    const { name, conditions } = this.#options;
    return conditions === undefined ? [] : taskFailing(conditions.node, name, this.failure ?? this.problem);
  }
}

function rethrowBug(error: unknown): void {
  if (!isDomainError(error)) throw error;
}
