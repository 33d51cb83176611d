/** A cluster of three processes whose topics hold JSON records of about 135 bytes. */
import { readFileSync } from 'node:fs';
import { type Client, connect } from '@fleetmq/client/node';
import { startTestFleet, type TestFleet } from '@fleetmq/testkit';
import { forgetChild, rememberChild } from '../processes.ts';
import { say } from '../say.ts';

export interface Order {
  readonly amount: number;
}

export const partitions = 4;
/** A filter that one record in a thousand matches, in CEL and in JavaScript. */
export const filter = { where: 'value.amount >= 999', accepts: ({ amount }: Order): boolean => amount >= 999 };

export class QueryFleet implements AsyncDisposable {
  readonly #fleet: TestFleet;

  private constructor(fleet: TestFleet) {
    this.#fleet = fleet;
  }

  /**
   * `topics` gives the number of records by topic name. They bypass the gateway, so that its memory shows only queries.
   */
  static async start(dataFolder: string, topics: Readonly<Record<string, number>>): Promise<QueryFleet> {
    const fleet = await startTestFleet({ controllers: 1, brokers: 1, dataFolder, onStarted: rememberChild });
    await using direct = await connect({ brokers: fleet.brokers });
    for (const [topic, count] of Object.entries(topics)) {
      say(`writing ${count} records`);
      await fleet.client.admin.createTopic(topic, { partitions, replicationFactor: 1 });
      await using producer = direct.producer();
      await producer.sendBatch(orders(topic, count));
    }
    return new QueryFleet(fleet);
  }

  /** A client of the gateway. */
  get client(): Client {
    return this.#fleet.client;
  }

  get brokers(): readonly string[] {
    return this.#fleet.brokers;
  }

  get gateway(): { readonly pid: number } {
    return this.#fleet.processes.members.find(({ role }) => role === 'gateway') as { pid: number };
  }

  /** The gateway's child process, which exists once a query has run. */
  get evaluator(): { readonly pid: number } {
    const { pid } = this.gateway;
    return { pid: Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10) };
  }

  /** Every process that takes part in a read, including this one. */
  get processes(): readonly { readonly pid: number }[] {
    return [process, this.evaluator, ...this.#fleet.processes.members];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    const { members } = this.#fleet.processes;
    await this.#fleet[Symbol.asyncDispose]();
    for (const member of members) forgetChild(member);
  }
}

export function* orders(
  topic: string,
  count: number,
): Iterable<{ topic: string; partition: number; key: string; value: string }> {
  for (let id = 0; id < count; id++) {
    const customer = `customer-${(id * 7919) % 100_000}`;
    const order = {
      id,
      customer,
      country: `C${id % 40}`,
      amount: id % 1000,
      status: 'paid',
      note: 'leave the parcel at the front door',
    };
    yield { topic, partition: id % partitions, key: customer, value: JSON.stringify(order) };
  }
}
