/**
 * Runs a recurring background task one round at a time, and owns its backoff, stall detection, logging and condition. A round
 * fails by throwing a DomainError. Any other error is a bug, and is not caught.
 */
import type { BackoffOptions } from '../backoff.ts';
import { DomainError, isDomainError } from '../errors.ts';
import type { Clock, Logger } from '../ports.ts';
import type { Finding } from './condition.ts';
import type { Conditions } from './conditions.ts';

export interface Supervision {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Without it, the task's owner reports `problem` as part of a condition of its own. */
  readonly conditions?: Pick<Conditions, 'node' | 'watch'> | undefined;
}

export interface TaskOptions extends Supervision {
  /** A noun, such as "log retention". */
  readonly name: string;
  /** Ticks are ignored for this long after a failure. Default 200 ms, doubling up to 10 s. */
  readonly backoff?: BackoffOptions;
  /** A round that makes no progress for this long is reported. Default 60 s. */
  readonly stallMs?: number;
}

interface Failure {
  readonly error: DomainError;
  readonly count: number;
  readonly retryAtMs: number;
  readonly loggedAtMs: number;
}

const logIntervalMs = 60_000;

export class SupervisedTask {
  isStopped = false;
  readonly #options: TaskOptions;
  readonly #round: () => Promise<void>;
  readonly #unwatch: (() => void) | undefined;
  #running: Promise<void> | undefined;
  #progressedAtMs = 0;
  #failure: Failure | undefined;

  /** `round` must check `isStopped` between its steps. */
  constructor(options: TaskOptions, round: () => Promise<void>) {
    this.#options = options;
    this.#round = round;
    this.#unwatch = options.conditions?.watch(() => this.#findings());
  }

  /** Why the last round failed or the current one has stalled, or undefined. */
  get problem(): string | undefined {
    const { clock, stallMs = 60_000 } = this.#options;
    const isStalled = this.#running !== undefined && clock.monotonicMs() - this.#progressedAtMs >= stallMs;
    return this.#failure?.error.message ?? (isStalled ? `it has made no progress for ${stallMs / 1_000} s` : undefined);
  }

  /** Call this periodically. It does nothing during a round or a backoff. */
  tick(): void {
    if (this.#running !== undefined) return;
    this.run().catch((error: unknown) => {
      if (!isDomainError(error)) throw error;
    });
  }

  /** Like `tick`, but waits for the round. It rejects with the round's error, or during a backoff with the last one. */
  async run(): Promise<void> {
    if (this.#running === undefined && !this.isStopped) {
      if (this.#failure && this.#options.clock.monotonicMs() < this.#failure.retryAtMs) throw this.#failure.error;
      this.#running = this.#supervise().finally(() => {
        this.#running = undefined;
      });
    }
    await this.#running;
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
    const [[name, { code, message }], ...others] = failures;
    throw new DomainError(code, `${name}${others.length === 0 ? '' : ` and ${others.length} more`}: ${message}`);
  }

  /** Forgets the last failure and ends its backoff, because its cause is known to be gone. */
  reset(): void {
    if (this.#failure !== undefined) this.#options.logger.info({}, `${this.#options.name} has resumed`);
    this.#failure = undefined;
  }

  /** Waits for the current round. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.#unwatch?.();
    await Promise.allSettled([this.#running]);
  }

  async #supervise(): Promise<void> {
    this.progressed();
    try {
      await this.#round();
      this.reset();
    } catch (error) {
      if (isDomainError(error) && error.code !== 'SHUTTING_DOWN' && !this.isStopped) this.#onFailure(error);
      throw error;
    }
  }

  #onFailure(error: DomainError): void {
    const { clock, logger, name, backoff = { baseMs: 200, maxMs: 10_000 } } = this.#options;
    const nowMs = clock.monotonicMs();
    const { count = 0, loggedAtMs = Number.NEGATIVE_INFINITY } = this.#failure ?? {};
    const isLogDue = nowMs - loggedAtMs >= logIntervalMs;
    if (isLogDue) logger.warn({ code: error.code, reason: error.message }, `${name} failed`);
    const retryAtMs = nowMs + Math.min(backoff.maxMs, backoff.baseMs * 2 ** count);
    this.#failure = { error, count: count + 1, retryAtMs, loggedAtMs: isLogDue ? nowMs : loggedAtMs };
  }

  #findings(): Finding[] {
    const { name, conditions } = this.#options;
    const { problem } = this;
    if (problem === undefined) return [];
    return [{ code: 'TASK_FAILING', key: name, message: `${name} is failing on ${conditions?.node}: ${problem}` }];
  }
}
