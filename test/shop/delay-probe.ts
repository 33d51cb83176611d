/** A producer with default settings that writes steadily to every partition, and measures how long its records wait. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { type Client, codec } from '@fleetmq/client/node';

const topic = 'probe';
const partitions = 6;
const intervalMs = 50;
const codecs = { key: codec.string, value: codec.json() };

export async function createProbeTopic(client: Client): Promise<void> {
  await client.admin.topics.create(topic, { partitions });
}

export class DelayProbe {
  readonly #client: Client;
  readonly #producer;
  readonly #key = randomUUID();
  readonly #timer = setInterval(() => this.#delays.push(this.#send()), intervalMs);
  readonly #delays: Promise<number>[] = [];
  #sent = 0;

  /** The probe owns the client. A failed send is an unhandled rejection, which fails the run. */
  constructor(client: Client) {
    this.#client = client;
    this.#producer = client.producer(codecs);
  }

  /** Waits for the records since the last call and for a new one in every partition, and returns their longest delay. */
  async takeLongestMs(): Promise<number> {
    const further = Array.from({ length: partitions }, () => this.#send());
    return Math.max(...(await Promise.all([...this.#delays.splice(0), ...further])));
  }

  /** Like `takeLongestMs`, but stops, and checks that every record is stored exactly once. */
  async finish(): Promise<number> {
    await using client = this.#client;
    clearInterval(this.#timer);
    const longestMs = await this.takeLongestMs();
    const records = await Array.fromAsync(client.consumer({ topic, from: 'earliest', until: 'end', ...codecs }));
    const stored = records.filter(({ key }) => key === this.#key).map(({ value }) => value);
    stored.sort((left, right) => left - right);
    assert.deepEqual(stored, [...Array(this.#sent).keys()]);
    return longestMs;
  }

  async #send(): Promise<number> {
    const startMs = performance.now();
    const number = this.#sent++;
    await this.#producer.send(topic, number, { key: this.#key, partition: number % partitions });
    return performance.now() - startMs;
  }
}
