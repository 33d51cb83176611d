/**
 * The steady load: keyed records are sent at a fixed rate while a consumer group reads them. A delay runs from when a
 * record was due until it is delivered. The load never slows down for a system that falls behind.
 */
import { waitFor } from '@fleetmq/shared/testing/wait';
import { valuesOf, type Workload } from '../workload.ts';
import { type Delays, Deliveries } from './deliveries.ts';
import type { Driver, Pipeline, See } from './driver.ts';
import { pace } from './pace.ts';

export interface SteadyJob {
  readonly topic: string;
  readonly workload: Workload;
}

/** An uninterrupted load, whose delays are reported for each of its periods. */
export interface Offer {
  readonly perSecond: number;
  readonly periods: number;
  readonly periodSeconds: number;
}

export interface Period extends Delays {
  /** The time from when the offer's first record was due until the last delivery so far. */
  readonly seconds: number;
}

interface Progress {
  readonly offer: Offer;
  readonly deliveries: Deliveries;
  readonly firstSequence: number;
  reportedPeriods: number;
  startMs?: number;
}

/** A record that has not arrived this long after the end of its period is considered lost. */
const drainTimeoutMs = 90_000;
/** Where a value holds its due time and its sequence number. */
const [dueAt, sequenceAt] = [0, 8];

/** Keeps its producer and its group between offers, so that a warm-up and a measurement use the same ones. */
export class SteadyLoad implements AsyncDisposable {
  readonly #values: readonly Buffer[];
  #pipeline!: Pipeline;
  #progress: Progress | undefined;
  #sent = 0;
  #deliveredMs = 0;
  #failure: unknown;

  private constructor(workload: Workload) {
    this.#values = valuesOf(workload);
  }

  static async open(driver: Driver, { topic, workload }: SteadyJob): Promise<SteadyLoad> {
    const load = new SteadyLoad(workload);
    const see: See = (value) => load.#see(value);
    load.#pipeline = await (driver.openPipeline?.(topic, workload, see, load.#fail) ??
      openOneStream(driver, { topic, workload }, see));
    return load;
  }

  /** Starts the load. Every period of the previous offer must have been reported. */
  offer(offer: Offer): void {
    const { perSecond, periods, periodSeconds } = offer;
    const recordsPerPeriod = Math.ceil(perSecond * periodSeconds);
    const deliveries = new Deliveries(periods, recordsPerPeriod);
    const progress: Progress = { offer, deliveries, firstSequence: this.#sent, reportedPeriods: 0 };
    this.#progress = progress;
    pace({ perSecond, count: periods * recordsPerPeriod }, (dueMs) => {
      progress.startMs ??= dueMs;
      const sequence = this.#sent++;
      const value = Buffer.from(this.#values[sequence & (this.#values.length - 1)] as Buffer);
      value.writeDoubleBE(dueMs, dueAt);
      value.writeDoubleBE(sequence, sequenceAt);
      this.#pipeline.send(`key-${sequence}`, value);
    }).catch(this.#fail);
  }

  /** Resolves when every record of the next period is delivered. After the last one, the system has no backlog. */
  async nextPeriod(): Promise<Period> {
    const progress = this.#progress;
    if (progress === undefined) throw new Error('no load has been offered');
    const { offer, deliveries } = progress;
    const period = progress.reportedPeriods++;
    await waitFor(
      () => `${deliveries.missingIn(period)} records of period ${period + 1} were not delivered`,
      () => {
        if (this.#failure !== undefined) throw this.#failure;
        return deliveries.missingIn(period) === 0;
      },
      { timeoutMs: offer.periodSeconds * 1000 + drainTimeoutMs, intervalMs: 50 },
    );
    if (progress.reportedPeriods === offer.periods) await this.#pipeline.flush();
    return { ...deliveries.delaysOf(period), seconds: (this.#deliveredMs - (progress.startMs as number)) / 1000 };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#pipeline[Symbol.asyncDispose]();
  }

  #see(value: Uint8Array): void {
    const view = new DataView(value.buffer, value.byteOffset);
    this.#deliveredMs = performance.now();
    this.#progress?.deliveries.add(
      view.getFloat64(sequenceAt) - this.#progress.firstSequence,
      this.#deliveredMs - view.getFloat64(dueAt),
    );
  }

  readonly #fail = (error: unknown): void => {
    this.#failure ??= error;
  };
}

/** For a system without partitions and groups. It ignores the keys, and reports a failed write only when it is closed. */
async function openOneStream(driver: Driver, { topic, workload }: SteadyJob, see: See): Promise<Pipeline> {
  const subscription = await driver.subscribe(topic, workload, see);
  const publisher = await driver.publish(topic, workload);
  return {
    send: (_, value) => publisher.send(value),
    flush: async () => undefined,
    async [Symbol.asyncDispose]() {
      await publisher.close();
      await subscription[Symbol.asyncDispose]();
    },
  };
}
