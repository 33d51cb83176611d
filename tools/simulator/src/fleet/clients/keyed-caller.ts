/**
 * A caller without a producer ID, like a curl script. It sends one record at a time through the gateway with an
 * idempotency key, and retries across leader changes until it learns the outcome. Its responses go into the history, in
 * which no record may appear twice.
 */

import { exponential } from '@fleetmq/faults/harness';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { apiVersion } from '@fleetmq/metadata';
import type { LaneTransport } from '@fleetmq/rpc';
import { DomainError, isDomainError, type Random } from '@fleetmq/shared';
import { SimProcess } from '../../process.ts';
import type { FleetHistory } from '../checks/history.ts';
import { transportsOf } from '../transports.ts';
import { clientAddress, clientNumberOf, type FleetWorld, gatewayUrl, type PartitionId, topicName } from '../world.ts';
import { drawRecord } from './clients.ts';

const attemptMs = 2_000;
const retryMs = 200;
/** Less than the minimum time for which a partition remembers an idempotency key. */
const giveUpMs = 60_000;

const encoder = new TextEncoder();

export class KeyedCaller {
  readonly #world: FleetWorld;
  readonly #history: FleetHistory;
  readonly #random: Random;
  readonly #number: number;
  readonly #process: SimProcess;
  readonly #gateway: LaneTransport;
  #isOver = false;
  /** The partition of the in-flight record. */
  waitsFor: PartitionId | undefined;

  constructor(world: FleetWorld, history: FleetHistory) {
    this.#world = world;
    this.#history = history;
    this.#random = world.random('keyed caller');
    this.#number = history.nextProcess();
    this.#process = new SimProcess({ name: 'keyed caller', time: world.scheduler.time });
    this.#gateway = transportsOf(world, this.#process, clientAddress + clientNumberOf('keyed caller'))(gatewayUrl);
  }

  start(): void {
    void this.#run();
  }

  rest(): void {
    this.#isOver = true;
  }

  async #run(): Promise<void> {
    const { sendEveryMs, partitions } = this.#world.seed;
    for (let count = 0; !this.#isOver; count++) {
      const partition = Math.floor(this.#random.next() * partitions);
      this.waitsFor = { topic: topicName, partition };
      await this.#send(partition, `${this.#number}-${count}`);
      this.waitsFor = undefined;
      await this.#pass(exponential(this.#random, sendEveryMs));
    }
  }

  async #send(partition: number, value: string): Promise<void> {
    const { record, content, headers = {} } = drawRecord(this.#world, this.#random, { partition, value });
    const call = this.#history.sends(this.#number, record, 'all');
    const sent = {
      ...(record.key === null ? {} : { key: encoder.encode(record.key) }),
      ...(content === null ? {} : { value: encoder.encode(content) }),
      headers: Object.entries(headers).map(([key, text]) => ({ key, value: encoder.encode(text) })),
    };
    const { time } = this.#world.scheduler;
    for (const untilMs = time.nowMs + giveUpMs; time.nowMs < untilMs; await this.#pass(retryMs)) {
      const offset = await this.#attempt(partition, value, sent);
      if (offset === 'nowhere') break;
      if (offset === undefined) continue;
      call.ok(offset);
      return;
    }
    call.failed(new DomainError('TIMEOUT', 'the outcome is unknown'));
  }

  /**
   * Resolves with undefined if the caller must retry, whether or not the record was written, and with `nowhere` if the
   * partition does not exist yet.
   */
  async #attempt(partition: number, idempotencyKey: string, record: object): Promise<number | 'nowhere' | undefined> {
    const { counts } = this.#world;
    const topicPartition = { topic: topicName, partition };
    const request = { version: apiVersion, topicPartition, records: [record], idempotencyKey };
    try {
      const { produce } = ProducerService.method;
      const { message } = await this.#gateway.unary(produce, undefined, attemptMs, undefined, request);
      return Number(message.offset);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      counts.add(`keyed records: ${error.code}`);
      if (error.code === 'PARTITION_NOT_FOUND') return 'nowhere';
    }
    return undefined;
  }

  #pass(ms: number): Promise<void> {
    return new Promise((resolve) => this.#process.after(ms, resolve));
  }
}
