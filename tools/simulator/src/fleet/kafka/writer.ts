/**
 * A Kafka producer that writes to the input topic, and is therefore exposed to its retention, compaction and
 * reassignments. A transactional one is sometimes replaced by a new producer with the same ID.
 */
import { exponential } from '@fleetmq/faults/harness';
import type { FleetHistory, SentRecord } from '../checks/history.ts';
import { drawRecord } from '../clients/clients.ts';
import { sleep } from './channel.ts';
import type { KafkaClient } from './connection.ts';
import { KafkaProducer } from './producer.ts';

/** The fraction of transactions after which the producer is replaced. */
const replacedRate = 0.1;

export class KafkaWriter {
  /** Whether it has stopped, which it does once the faults are over and its last write has ended. */
  isIdle = false;
  readonly #client: KafkaClient;
  readonly #history: FleetHistory;
  readonly #transactionalId: string | null;

  constructor(client: KafkaClient, history: FleetHistory, transactionalId: string | null) {
    this.#client = client;
    this.#history = history;
    this.#transactionalId = transactionalId;
  }

  async run(): Promise<void> {
    while (!this.#client.isCalm()) {
      const producer = new KafkaProducer(this.#client, this.#history, this.#transactionalId);
      await producer.init();
      await this.#write(producer);
      producer.close();
    }
    this.isIdle = true;
  }

  async #write(producer: KafkaProducer): Promise<void> {
    const { world, random, isCalm } = this.#client;
    const { partitions, sendEveryMs } = world.seed;
    const recordsFor = (partition: number): SentRecord[] =>
      Array.from({ length: 1 + Math.floor(random.next() * 6) }, () => {
        return drawRecord(world, random, { partition: partition % partitions, value: producer.nextValue() }).record;
      });
    while (!isCalm() && !producer.isFenced) {
      await sleep(this.#client, Math.min(exponential(random, sendEveryMs), 2 * sendEveryMs));
      const first = Math.floor(random.next() * partitions);
      if (this.#transactionalId === null) await producer.send(recordsFor(first));
      else {
        await producer.transact([recordsFor(first), recordsFor(first + 1)]);
        if (random.next() < replacedRate) return;
      }
    }
  }
}
