/**
 * A topic that is created after groups whose pattern matches it. Their members must discover it and read it from the
 * beginning.
 */
import type { Client } from '@fleetmq/client';
import { isDomainError } from '@fleetmq/shared';
import type { FleetHistory } from '../checks/history.ts';
import { insist } from '../operations.ts';
import { clientNumberOf, type FleetWorld, lateName, type PartitionId } from '../world.ts';
import { SimConsumer } from './clients.ts';
import { openClient } from './open-client.ts';

const recordsCount = 5;
const timeoutMs = 5_000;

export class LateTopic {
  readonly place: PartitionId = { topic: lateName, partition: 0 };
  readonly #world: FleetWorld;
  readonly #history: FleetHistory;
  readonly #client: Client;
  readonly #offsets: number[] = [];
  #isRead = false;

  constructor(world: FleetWorld, history: FleetHistory) {
    this.#world = world;
    this.#history = history;
    this.#client = openClient(world, clientNumberOf('late topic'), true);
  }

  /** The records' offsets, or undefined until all have been written and read. */
  get offsets(): readonly number[] | undefined {
    return this.#isRead ? this.#offsets : undefined;
  }

  start(): void {
    const { scheduler, random, seed } = this.#world;
    scheduler.time.after(random('late topic').next() * seed.faultsMs, () => void this.#make());
  }

  /** Keeps running, because the final checks need its records. */
  rest(): void {}

  async #make(): Promise<void> {
    const { replicationFactor } = this.#world.seed;
    const options = { partitions: 1, replicationFactor, ifNotExists: true, timeoutMs };
    await insist(this.#world, () => this.#client.admin.topics.create(lateName, options));
    const process = this.#history.nextProcess();
    const producer = this.#client.producer({ acks: 'all', requestTimeoutMs: 2_000 });
    for (let count = 0; this.#offsets.length < recordsCount && this.#world.failure === undefined; count++) {
      const value = `${process}-${count}`;
      const record = { ...this.place, value, key: null, isTombstone: false };
      const call = this.#history.sends(process, record, 'all');
      try {
        const { offset } = await producer.send(lateName, `${value} `, { partition: 0 });
        call.ok(offset);
        this.#offsets.push(offset);
      } catch (error) {
        if (!isDomainError(error)) throw error;
        call.failed(error);
      }
    }
    // A standalone consumer reads them, because the history does not record what the programs receive.
    await insist(this.#world, () =>
      new SimConsumer(this.#world, this.#history, clientNumberOf('late topic: reader'), true, lateName).readAll(),
    );
    this.#isRead = true;
  }
}
