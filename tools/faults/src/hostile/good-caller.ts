/**
 * The well-behaved client. It makes small writes and reads through the gateway and directly at the broker, at a fixed
 * rate regardless of the responses (open loop), so a server stall shows in every call sent during it. Time during which
 * this process itself stalled is not counted. It remembers every acknowledged record.
 */
import { type Client, createClient } from '@connectrpc/connect';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { createLaneTransport, type LaneTransport } from '@fleetmq/rpc';
import { hangMs } from '../hang-limit.ts';

/** The calls are split evenly between writes and reads on both endpoints. */
const callsPerSecond = 200;
/** Further calls are skipped, so that a slow machine does not build up a backlog that the server would refuse. */
const inFlightMax = 200;
const valueBytes = 100;
/** How late the 1 ms timer may fire without counting as a stall. */
const toleranceMs = 3;
const acks = AcknowledgmentLevel.ACK_ALL;
/** Without a deadline, a call would get the shortened `limits.request-ms`, and would fail on a busy machine. */
const deadline = { timeoutMs: hangMs };

export interface Latencies {
  readonly calls: number;
  readonly p50: number;
  readonly p99: number;
  readonly max: number;
}

interface Way {
  readonly name: string;
  readonly transport: LaneTransport;
  readonly producer: Client<typeof ProducerService>;
  readonly consumer: Client<typeof ConsumerService>;
}

export class GoodCaller implements AsyncDisposable {
  /** The value of every acknowledged write, by offset. */
  readonly acknowledged: Map<bigint, string> = new Map();
  readonly failures: string[] = [];
  readonly #topic: string;
  readonly #ways: readonly Way[];
  readonly #timer: NodeJS.Timeout;
  readonly #underWay = new Set<Promise<void>>();
  #latencies: number[] = [];
  #count = 0;
  #dueMs = performance.now();
  #lookedAtMs = performance.now();
  #stoodStillMs = 0;
  #newest: bigint | undefined;

  constructor(topic: string, doors: Readonly<Record<string, string>>) {
    this.#topic = topic;
    this.#ways = Object.entries(doors).map(([name, address]) => {
      const transport = createLaneTransport({ baseUrl: `http://${address}` });
      const producer = createClient(ProducerService, transport);
      return { name, transport, producer, consumer: createClient(ConsumerService, transport) };
    });
    this.#timer = setInterval(() => this.#callWhatIsDue(), 1);
  }

  /** Waits for the calls started since the last `take`, and returns their latencies. */
  async take(): Promise<Latencies> {
    const latencies = this.#latencies;
    this.#latencies = [];
    await Promise.all(this.#underWay);
    const sorted = latencies.sort((left, right) => left - right);
    const at = (share: number): number => sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * share))] ?? 0;
    return { calls: sorted.length, p50: at(0.5), p99: at(0.99), max: at(1) };
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#underWay);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
    for (const { transport } of this.#ways) await transport.close();
  }

  /** Returns this process's total stall time, given that the timer should fire every millisecond. */
  #standstillMs(nowMs: number): number {
    return this.#stoodStillMs + Math.max(0, nowMs - this.#lookedAtMs - toleranceMs);
  }

  #callWhatIsDue(): void {
    const nowMs = performance.now();
    this.#stoodStillMs = this.#standstillMs(nowMs);
    this.#lookedAtMs = nowMs;
    for (; this.#dueMs <= nowMs; this.#dueMs += 1000 / callsPerSecond) {
      if (this.#underWay.size >= inFlightMax) continue;
      const number = this.#count++;
      const way = this.#ways[number % this.#ways.length] as Way;
      const isWrite = Math.floor(number / this.#ways.length) % 2 === 0;
      const latencies = this.#latencies;
      const sentMs = performance.now();
      const stoodStillMs = this.#standstillMs(sentMs);
      const running = (isWrite ? this.#write(way, number) : this.#read(way))
        .catch((error: unknown) => void this.failures.push(`${way.name}: ${error}`))
        .finally(() => {
          const answeredMs = performance.now();
          latencies.push(answeredMs - sentMs - (this.#standstillMs(answeredMs) - stoodStillMs));
          this.#underWay.delete(running);
        });
      this.#underWay.add(running);
    }
  }

  async #write({ producer }: Way, number: number): Promise<void> {
    const value = `good-${number}-`.padEnd(valueBytes, 'x');
    const records = [{ value: new TextEncoder().encode(value) }];
    const answer = await producer.produce(
      { topicPartition: { topic: this.#topic, partition: 0 }, records, acks },
      deadline,
    );
    if (answer.errorCode !== 0) throw new Error(answer.errorMessage);
    this.acknowledged.set(answer.offset, value);
    if (this.#newest === undefined || answer.offset > this.#newest) this.#newest = answer.offset;
  }

  /** Reads and verifies the newest acknowledged record. */
  async #read({ consumer }: Way): Promise<void> {
    const fetchOffset = this.#newest;
    if (fetchOffset === undefined) return;
    const topicPartition = { topic: this.#topic, partition: 0 };
    const answer = await consumer.fetch({ partitions: [{ topicPartition, fetchOffset }], maxBytes: 1 }, deadline);
    const [partition] = answer.partitions;
    if (partition?.errorCode !== 0) throw new Error(partition?.errorMessage ?? 'no answer');
    const value = new TextDecoder().decode(partition.batches[0]?.records[0]?.value);
    const promised = this.acknowledged.get(fetchOffset);
    if (value !== promised) throw new Error(`offset ${fetchOffset} holds ${value}, not ${promised}`);
  }
}
