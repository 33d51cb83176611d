/**
 * A short in-memory history of the summary metrics for GetMetrics, without those that are costly to collect. The
 * number of samples and the values per sample are bounded, and the oldest sample is evicted first.
 */
import type { Clock, Timer, Timers } from '@fleetmq/shared';
import { Ring } from '@fleetmq/shared';
import { type MetricsRegistry, samplesOf } from '@fleetmq/shared/node';

export interface Sample {
  readonly atMs: number;
  readonly values: readonly MetricValue[];
}

export interface MetricValue {
  readonly name: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface MetricsHistoryOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly registry: MetricsRegistry;
  /** Default 10 s. */
  readonly periodMs?: number;
  /** Default 60. */
  readonly samplesMax?: number;
  /** The maximum number of values in one sample. The rest are omitted. Default 2,000. */
  readonly valuesMax?: number;
}

export class MetricsHistory implements Disposable {
  readonly #options: MetricsHistoryOptions;
  readonly #samples: Ring<Sample>;
  readonly #timer: Timer;

  constructor(options: MetricsHistoryOptions) {
    this.#options = options;
    this.#samples = new Ring(options.samplesMax ?? 60);
    this.#timer = options.timers.every(options.periodMs ?? 10_000, () => this.#keep(this.now()));
  }

  /** Samples the current values. */
  now(): Sample {
    const { clock, registry, valuesMax = 2_000 } = this.#options;
    const values = registry.snapshot().flatMap(samplesOf).slice(0, valuesMax);
    return { atMs: Math.floor(clock.wallMs()), values };
  }

  /** Returns the samples in the range, oldest first, followed by a current one unless the range has already ended. */
  between(startMs: number, endMs: number): Sample[] {
    const samples: Sample[] = [];
    for (let i = 0; i < this.#samples.size; i++) {
      const sample = this.#samples.at(i);
      if (sample !== undefined && sample.atMs >= startMs && sample.atMs <= endMs) samples.push(sample);
    }
    const now = this.now();
    return now.atMs <= endMs ? [...samples, now] : samples;
  }

  [Symbol.dispose](): void {
    this.#timer.cancel();
  }

  #keep(sample: Sample): void {
    if (this.#samples.size === this.#samples.capacity) this.#samples.shift();
    this.#samples.push(sample);
  }
}
