/**
 * The clients of a trial. Each topic has two idempotent producers and two consumers, one of each through the gateway
 * and one connected directly to the brokers. Their responses go into the history. A value is `producer-number` and is
 * sent once.
 */
import { type Client, type Consumer, isDomainError, type PartitionRef } from '@fleetmq/client/node';
import type { DomainError, ErrorName } from '@fleetmq/shared';
import type { RecordedCall, RecordRecorder } from '../check/records/recorder.ts';
import type { Acknowledgments } from './acknowledgments.ts';
import { partitionName, type TrialTopic, topics } from './topics.ts';

export interface LoadOptions {
  /** One client for each kind of endpoint. */
  readonly clients: readonly Client[];
  readonly recorder: RecordRecorder;
  readonly acknowledgments: Acknowledgments;
  /** Reports an error that no client should receive. */
  readonly onBug: (text: string) => void;
}

/** The number of records that each producer sends per second. */
const rate = 40;
const tickMs = 10;
/** The maximum number of in-flight sends per producer. At the limit, it pauses until some complete. */
const openMax = 2_000;
/** Longer than any outage, so that an idempotent producer delivers every record. */
const deliveryTimeoutMs = 90_000;
/** The padding after each value, so that a batch spans more than a sector, and sometimes more than two pages. */
const paddingBytes = 100;
const longPaddingBytes = 8_192;
const longEvery = 64;

const nothingHappened: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'LIMIT_EXCEEDED',
  'NOT_ENOUGH_REPLICAS',
  'DISK_FULL',
]);

/** These errors are always bugs, because the topics exist throughout the trial. */
const neverTrue: ReadonlySet<ErrorName> = new Set<ErrorName>([
  'UNKNOWN_ERROR',
  'TOPIC_NOT_FOUND',
  'PARTITION_NOT_FOUND',
]);

export class TrialLoad implements AsyncDisposable {
  readonly #options: LoadOptions;
  readonly #stopping = new AbortController();
  #processes = 0;
  #producers: Promise<void>[] = [];
  #consumers: Promise<void>[] = [];

  constructor(options: LoadOptions) {
    this.#options = options;
  }

  start(): void {
    for (const client of this.#options.clients) {
      for (const topic of topics) {
        this.#producers.push(this.#produce(client, topic));
        this.#consumers.push(this.#consume(client, topic));
      }
    }
  }

  /** Stops sending, and resolves when all sends have completed and the consumers have stopped. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all(this.#producers);
    await Promise.all(this.#consumers);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** Reads every topic from start to end, once through each client. */
  async readAll(): Promise<void> {
    for (const client of this.#options.clients) {
      for (const { name, partitions } of topics) {
        const process = ++this.#processes;
        this.#assign(process, name, partitions, true);
        await using consumer = client.consumer({ topic: name, from: 'earliest', until: 'end' });
        await this.#poll(process, consumer, () => undefined);
      }
    }
  }

  async #produce(client: Client, topic: TrialTopic): Promise<void> {
    const process = ++this.#processes;
    await using producer = client.producer({ acks: topic.acks, lingerMs: 2, deliveryTimeoutMs });
    const { signal } = this.#stopping;
    for (let partition = 0; partition < topic.partitions; partition++) {
      this.#options.acknowledgments.expect(partitionName(topic.name, partition), process);
    }
    let sent = 0;
    let open = 0;
    const send = (): void => {
      const partition = sent % topic.partitions;
      const value = `${process}-${sent}`;
      const answer = producer.send(topic.name, value + paddingOf(sent), { partition });
      sent++;
      open++;
      void this.#follow(process, topic, { partition, value, answer }).finally(() => open--);
    };
    let dueMs = performance.now();
    await new Promise<void>((resolve) => {
      const timer = setInterval(() => {
        const nowMs = performance.now();
        // After a pause of this process there is no point in sending all that was missed.
        dueMs = Math.max(dueMs, nowMs - 100);
        for (; dueMs <= nowMs; dueMs += 1_000 / rate) if (open < openMax) send();
      }, tickMs);
      const end = (): void => {
        clearInterval(timer);
        resolve();
      };
      signal.addEventListener('abort', end, { once: true });
    });
  }

  async #follow(
    process: number,
    { name, acks }: TrialTopic,
    sent: { readonly partition: number; readonly value: string; readonly answer: Promise<{ readonly offset: number }> },
  ): Promise<void> {
    const { recorder, acknowledgments, onBug } = this.#options;
    const partition = partitionName(name, sent.partition);
    const sentMs = performance.now();
    const call = recorder.invoke(process, 'send', { sends: [{ partition, values: [sent.value] }], acks });
    try {
      const { offset } = await sent.answer;
      acknowledgments.note(partition, { producer: process, offset, value: sent.value, sentMs });
      call.ok({ offsets: [offset] });
    } catch (error) {
      if (!isDomainError(error)) throw error;
      noteFailure(call, error);
      const { cause } = error;
      if (neverTrue.has(error.code) || (isDomainError(cause) && neverTrue.has(cause.code)))
        onBug(`a send to ${partition} failed with ${error.code}: ${error.message}`);
    }
  }

  /** Consumes the topic from the start. If the consumer fails, a new one resumes from the same positions. */
  async #consume(client: Client, { name, partitions }: TrialTopic): Promise<void> {
    const process = ++this.#processes;
    const { signal } = this.#stopping;
    const positions = new Array<number>(partitions).fill(0);
    while (!signal.aborted) {
      this.#assign(
        process,
        name,
        partitions,
        positions.every((position) => position === 0),
      );
      const assignment = positions.map((from, partition): PartitionRef & { from: number } => ({
        topic: name,
        partition,
        from,
      }));
      await using consumer = client.consumer({ assignment, signal });
      try {
        await this.#poll(process, consumer, (partition, next) => {
          positions[partition] = next;
        });
      } catch (error) {
        if (!isDomainError(error)) throw error;
        if (signal.aborted) return;
        if (error.code === 'OFFSET_OUT_OF_RANGE' || error.code === 'UNKNOWN_ERROR') {
          this.#options.onBug(`a consumer of ${name} at ${positions} failed with ${error.code}: ${error.message}`);
          return;
        }
      }
    }
  }

  #assign(process: number, topic: string, partitions: number, isFromStart: boolean): void {
    const names = Array.from({ length: partitions }, (_, partition) => partitionName(topic, partition));
    const input = { partitions: names, ...(isFromStart && { from: 'earliest' as const }) };
    this.#options.recorder.invoke(process, 'assign', input).ok({});
  }

  /** Records polls until the consumer ends. */
  async #poll(process: number, consumer: Consumer, onBatch: (partition: number, next: number) => void): Promise<void> {
    const { recorder } = this.#options;
    const batches = consumer.batches();
    for (;;) {
      const call = recorder.invoke(process, 'poll', {});
      try {
        const { value: batch, done } = await batches.next();
        if (done === true) {
          call.ok({ polls: [] });
          return;
        }
        const records = batch.records.map(({ offset, valueBytes }) => [offset, readValue(valueBytes)] as const);
        call.ok({ polls: [{ partition: partitionName(batch.topic, batch.partition), records }] });
        onBatch(batch.partition, batch.nextOffset);
      } catch (error) {
        call.info(isDomainError(error) ? `${error.code} ${error.message}` : String(error));
        throw error;
      }
    }
  }
}

/** Verifies and strips the padding, and returns the value as it appears in the history. */
export function readValue(bytes: Uint8Array | undefined): string {
  const text = new TextDecoder().decode(bytes);
  const value = text.slice(0, text.indexOf('.'));
  const isWhole = text === value + paddingOf(Number(value.split('-')[1]));
  return isWhole ? value : `damaged ${text.slice(0, 40)}`;
}

function paddingOf(number: number): string {
  return '.'.repeat(number % longEvery === 0 ? longPaddingBytes : paddingBytes);
}

function noteFailure(call: RecordedCall<'send'>, error: DomainError): void {
  const text = `${error.code} ${error.message}`;
  if (!error.outcomeUnknown && nothingHappened.has(error.code)) call.fail(text);
  else call.info(text);
}
