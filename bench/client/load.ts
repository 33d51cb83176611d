/**
 * Load that goes on until it is told to end, while something is done to the servers: what a client sees of that. Each record is a call
 * of its own. In an open loop records are due at their times, and each latency counts from then; in a closed loop so many callers
 * call again as soon as they have their answer, which is as much as they get.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { build } from 'hdr-histogram-js';
import { valuesOf, type Workload } from '../workload.ts';
import type { Driver } from './driver.ts';
import { pace } from './pace.ts';

export interface LoadJob {
  readonly topic: string;
  readonly workload: Workload;
  readonly loop:
    | { readonly kind: 'open'; readonly perSecond: number }
    | { readonly kind: 'closed'; readonly callers: number };
}

/** Of the time between `begin` and `end`; latencies in milliseconds. */
export interface LoadFigures {
  readonly seconds: number;
  /** Records that were acknowledged. */
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
  /** Calls that failed, also before `begin` has resolved. */
  readonly errors: number;
  /** What the first of them said. */
  readonly firstError?: string;
}

const warmUpMs = 2_000;
const latencyMaxUs = 600_000_000;

export class Load {
  readonly #call: (value: Buffer) => Promise<void>;
  readonly #values: readonly Buffer[];
  readonly #ending = new AbortController();
  readonly #running: Promise<void>;
  readonly #underWay = new Set<Promise<void>>();
  readonly #latencies = build({ lowestDiscernibleValue: 1, highestTrackableValue: latencyMaxUs });
  #fromMs = Number.POSITIVE_INFINITY;
  #next = 0;
  #acknowledged = 0;
  #errors = 0;
  #firstError: string | undefined;

  private constructor(call: (value: Buffer) => Promise<void>, { workload, loop }: LoadJob) {
    this.#call = call;
    this.#values = valuesOf(workload);
    this.#running = loop.kind === 'open' ? this.#open(loop.perSecond) : this.#closed(loop.callers);
  }

  /** Resolves after a warm-up, when figures begin to count. */
  static async begin(driver: Driver, job: LoadJob): Promise<Load> {
    const call = await driver.call?.(job.topic, job.workload);
    if (call === undefined) throw new Error('this driver makes no single calls');
    const load = new Load(call, job);
    await sleep(warmUpMs);
    load.#acknowledged = 0;
    load.#fromMs = performance.now();
    return load;
  }

  /** Sends no more, and waits for all answers: the latest ones count too. */
  async end(): Promise<LoadFigures> {
    const seconds = (performance.now() - this.#fromMs) / 1000;
    const perSecond = this.#acknowledged / seconds;
    this.#ending.abort();
    await this.#running;
    await Promise.all(this.#underWay);
    const quantileMs = (percentile: number): number => this.#latencies.getValueAtPercentile(percentile) / 1000;
    return {
      seconds,
      perSecond,
      p50: quantileMs(50),
      p99: quantileMs(99),
      max: this.#latencies.maxValue / 1000,
      errors: this.#errors,
      ...(this.#firstError !== undefined && { firstError: this.#firstError }),
    };
  }

  async #open(perSecond: number): Promise<void> {
    await pace({ perSecond, signal: this.#ending.signal }, (dueMs) => {
      const sent = this.#send(dueMs).finally(() => this.#underWay.delete(sent));
      this.#underWay.add(sent);
    });
  }

  async #closed(callers: number): Promise<void> {
    const run = async (): Promise<void> => {
      while (!this.#ending.signal.aborted) await this.#send(performance.now());
    };
    await Promise.all(Array.from({ length: callers }, run));
  }

  async #send(dueMs: number): Promise<void> {
    try {
      await this.#call(this.#values[this.#next++ & (this.#values.length - 1)] as Buffer);
    } catch (error) {
      this.#errors++;
      this.#firstError ??= String(error);
      return;
    }
    this.#acknowledged++;
    if (dueMs < this.#fromMs) return;
    this.#latencies.recordValue(Math.max(1, Math.round((performance.now() - dueMs) * 1000)));
  }
}
