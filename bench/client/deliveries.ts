/**
 * Tracks the delivery of a known number of records, and summarizes the delays of each period in which they were due. It
 * counts a record once, so that a duplicate cannot hide a missing one. Histograms keep a summary cheap enough to take
 * while the load continues.
 */
import { build, type Histogram } from 'hdr-histogram-js';

/** Percentiles in milliseconds. */
export interface Delays {
  readonly p50: number;
  readonly p99: number;
}

export class Deliveries {
  readonly #recordsPerPeriod: number;
  readonly #isSeen: Uint8Array;
  readonly #microseconds: readonly Histogram[];

  constructor(periods: number, recordsPerPeriod: number) {
    this.#recordsPerPeriod = recordsPerPeriod;
    this.#isSeen = new Uint8Array(periods * recordsPerPeriod);
    this.#microseconds = Array.from({ length: periods }, () => build({ highestTrackableValue: 2 ** 32 }));
  }

  /** Records are numbered from 0. Other numbers are ignored, because they are duplicates from an earlier load. */
  add(index: number, delayMs: number): void {
    if (this.#isSeen[index] !== 0) return;
    this.#isSeen[index] = 1;
    this.#histogramOf(Math.floor(index / this.#recordsPerPeriod)).recordValue(Math.round(delayMs * 1000));
  }

  missingIn(period: number): number {
    return this.#recordsPerPeriod - this.#histogramOf(period).totalCount;
  }

  delaysOf(period: number): Delays {
    const at = (percentile: number): number => this.#histogramOf(period).getValueAtPercentile(percentile) / 1000;
    return { p50: at(50), p99: at(99) };
  }

  #histogramOf(period: number): Histogram {
    return this.#microseconds[period] as Histogram;
  }
}
