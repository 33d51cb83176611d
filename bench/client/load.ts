/**
 * Runs a load until it is stopped, to measure how an operation on the servers affects a client. Each record is a
 * separate call. In an open loop, records are due on a fixed schedule and latency counts from the due time. In a closed
 * loop, each caller sends again as soon as it has a response, which measures maximum throughput.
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

/** Figures for the time between `begin` and `end`. Latencies are in milliseconds. */
export interface LoadFigures {
  readonly seconds: number;
  /** Acknowledged records per second. */
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
  /** Failed calls, including those during the warm-up. */
  readonly errors: number;
  /** The message of the first failure. */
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

  /** Resolves after a warm-up, when the measurement starts. */
  static async begin(driver: Driver, job: LoadJob): Promise<Load> {
    const call = await driver.call?.(job.topic, job.workload);
    if (call === undefined) throw new Error('this driver makes no single calls');
    const load = new Load(call, job);
    await sleep(warmUpMs);
    load.#acknowledged = 0;
    load.#fromMs = performance.now();
    return load;
  }

  /** Stops sending and waits for all in-flight calls, whose latencies also count. */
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
