/**
 * A steady producer that sends the same number of records per second to each partition, with values counting up from 0.
 */
import type { Client } from '@fleetmq/client/node';
import { isDomainError } from '@fleetmq/shared';
import type { Findings } from '../findings.ts';
import { machineMs } from './diary.ts';
import { inputTopic } from './names.ts';
import type { Span } from './tenures.ts';

const tickMs = 25;
/** A longer gap between ticks means that the harness stalled, because the machine was busy or it was suspended. */
const lapseMs = 500;

export interface SteadyLoadOptions {
  readonly client: Client;
  readonly partitions: number;
  /** The interval between rounds. Each round sends `records` records to every partition. */
  readonly everyMs: number;
  readonly records: number;
  readonly findings: Findings;
}

export class SteadyLoad {
  /** The acknowledgment times, by partition and offset. */
  readonly acknowledgedMs: number[][];
  /** The periods in which the harness stalled. */
  readonly lapses: Span[] = [];
  readonly #options: SteadyLoadOptions;
  readonly #stopping = new AbortController();
  /** The next value of each partition. */
  readonly #values = new Map<number, number>();
  #running: Promise<void> = Promise.resolve();

  constructor(options: SteadyLoadOptions) {
    this.#options = options;
    this.acknowledgedMs = Array.from({ length: options.partitions }, () => []);
  }

  start(): void {
    this.#running = this.#run();
  }

  /** Resolves when all sent records are acknowledged. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#running;
  }

  async #run(): Promise<void> {
    const { client, partitions, everyMs, records } = this.#options;
    await using producer = client.producer();
    const sent: Promise<void>[] = [];
    const startedMs = machineMs();
    let lastMs = startedMs;
    let round = 0;
    while (!this.#stopping.signal.aborted) {
      await new Promise((resolve) => setTimeout(resolve, tickMs));
      const nowMs = machineMs();
      if (nowMs - lastMs > lapseMs) this.lapses.push({ fromMs: lastMs, toMs: nowMs });
      lastMs = nowMs;
      const due = Math.floor((nowMs - startedMs) / everyMs);
      if (due === round) continue;
      // Skip the rounds missed during a stall. Send everything at once, so that partitions share requests.
      round = due;
      for (let index = 0; index < partitions * records; index++) sent.push(this.#send(producer, index % partitions));
    }
    await Promise.all(sent);
  }

  async #send(producer: ReturnType<Client['producer']>, partition: number): Promise<void> {
    const acknowledged = this.acknowledgedMs[partition] as number[];
    const value = this.#next(partition);
    try {
      const { offset } = await producer.send(inputTopic, String(value), { partition });
      acknowledged[offset] = machineMs();
      if (offset !== value)
        this.#options.findings.add(`value ${value} is at offset ${offset} of partition ${partition}`);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#options.findings.add(`value ${value} of partition ${partition} could not be written: ${error.message}`);
    }
  }

  #next(partition: number): number {
    const value = this.#values.get(partition) ?? 0;
    this.#values.set(partition, value + 1);
    return value;
  }
}
