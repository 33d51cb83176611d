/** Sends the records of a benchmark, as fast as possible or at a fixed rate, and times their acknowledgments. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Client, Producer, ProducerOptions, ProducerRecord } from '@fleetmq/client';
import { whenAborted } from '@fleetmq/shared';
import type { Meter } from './meter.ts';

export interface Workload {
  readonly client: Client;
  readonly topic: string;
  readonly values: readonly Uint8Array[];
  /** The number of distinct keys, or undefined for records without a key. */
  readonly keys: number | undefined;
  readonly producer: Pick<ProducerOptions<never, never>, 'acks' | 'compression' | 'lingerMs'>;
  readonly durationMs: number;
  readonly recordsMax: number;
  /** How long a record may take to be acknowledged or delivered, and a leader may be unreachable. */
  readonly timeoutMs: number;
  /** Ends a phase immediately, with an error. */
  readonly signal: AbortSignal;
}

/** A bulk writer keeps the buffer full, so a larger one would add to its latency and not to its throughput. */
const bufferBytes = 8 * 1024 * 1024;
const warmUpMsMax = 1000;
/** Node's timers are this late even on an idle machine. */
const timerSlackMs = 2;

/** Its `context` is the time from which its latency counts. A record without one is not timed. */
export type BenchRecord = ProducerRecord & { readonly value: Uint8Array };

/** A producer that reports to a meter, and stops at its first failure. */
export class Writer implements AsyncDisposable {
  readonly #workload: Workload;
  readonly #meter: Meter;
  readonly #producer: Producer;
  readonly #failed = new AbortController();
  readonly #stopped: AbortSignal;
  #created = 0;

  constructor(workload: Workload, meter: Meter) {
    this.#workload = workload;
    this.#meter = meter;
    this.#stopped = AbortSignal.any([workload.signal, this.#failed.signal]);
    this.#producer = workload.client.producer({
      ...workload.producer,
      bufferBytes,
      deliveryTimeoutMs: workload.timeoutMs + (workload.producer.lingerMs ?? 0),
      onDelivery: ({ contexts, error }) => {
        if (error !== undefined) return this.fail(error);
        const nowMs = performance.now();
        for (const startMs of contexts) if (typeof startMs === 'number') meter.addLatency(nowMs - startMs);
      },
    });
  }

  get isDone(): boolean {
    const { durationMs, recordsMax } = this.#workload;
    return this.#meter.records >= recordsMax || this.#meter.elapsedMs >= durationMs || this.#stopped.aborted;
  }

  /** Creates a record and counts it. */
  next(startMs?: number): BenchRecord {
    const record = this.#create(startMs);
    this.#meter.count(record.value.length);
    return record;
  }

  async send(record: BenchRecord): Promise<void> {
    await this.#producer.send(record);
  }

  sendBatch(records: Iterable<BenchRecord>): Promise<void> {
    return this.#producer.sendBatch(records, { signal: this.#stopped });
  }

  /** Sends records that are not counted, so that streams are open and code is compiled before the measurement. */
  warmUp(rate: number): Promise<void> {
    const { durationMs, recordsMax } = this.#workload;
    const endMs = performance.now() + Math.min(warmUpMsMax, durationMs / 5);
    const isDone = (): boolean => performance.now() >= endMs || this.#created >= recordsMax || this.#stopped.aborted;
    return this.pace(rate, isDone, () => this.#create(undefined));
  }

  /**
   * Sends at a fixed rate, without waiting for acknowledgments. If a record is sent late, its latency counts from when it
   * was due, so a stall is charged to every record that it delays (no coordinated omission).
   */
  async pace(rate: number, isDone: () => boolean, create: (startMs: number) => BenchRecord): Promise<void> {
    let dueMs = performance.now();
    function* due(): Iterable<BenchRecord> {
      for (; dueMs <= performance.now() && !isDone(); dueMs += 1000 / rate) {
        yield create(Math.min(performance.now(), dueMs + timerSlackMs));
      }
    }
    while (!isDone()) {
      await this.sendBatch(due());
      await sleep(Math.min(100, Math.max(1, dueMs - performance.now())));
    }
  }

  fail(error: unknown): void {
    this.#failed.abort(error);
  }

  /** Waits for `sending` and then for every acknowledgment. Throws the first failure as soon as there is one. */
  async finish(sending: Promise<unknown>): Promise<void> {
    const stopped = new Promise((resolve) => whenAborted(this.#stopped, () => resolve(undefined)));
    await Promise.race([sending.then(() => this.#producer.flush()).catch((error) => this.fail(error)), stopped]);
    this.#stopped.throwIfAborted();
  }

  /** Abandons the records that a failure has left in flight. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#producer.close({ timeoutMs: 1 }).catch(() => undefined);
  }

  #create(startMs: number | undefined): BenchRecord {
    const { topic, values, keys } = this.#workload;
    const index = this.#created++;
    const key = keys === undefined ? undefined : `key-${index % keys}`;
    return { topic, key, value: values[index % values.length] as Uint8Array, context: startMs };
  }
}
