/**
 * Applications that share the topic in a separate group, using the client's consumer. They either process one batch at
 * a time and commit before the next, or process many records concurrently. They leave, are killed or are paused, and
 * come back. Every record that the group has passed must have been processed, and committed offsets must never be lost.
 */
import type { GroupConsumer } from '@fleetmq/client';
import { isDomainError, type Random } from '@fleetmq/shared';
import { SimProcess } from '../../process.ts';
import type { GroupLedger } from '../checks/group-ledger.ts';
import { type FleetWorld, firstProgram, lateName, type PartitionId, topicName } from '../world.ts';
import { GroupCalls } from './group-calls.ts';
import { Lives } from './lives.ts';
import { openClient, openCoordinatorCalls } from './open-client.ts';

const groupId = 'programs';
const awayMaxMs = 4_000;
/** The maximum processing time of a batch, or of one concurrently processed record. */
const workMaxMs = 60;
const lookEveryMs = 1_000;
/** Comes after the programs' addresses. */
const watcherAddress = firstProgram + 9;

type Way = 'batches' | 'each' | 'run';

export class SimProgram {
  readonly #world: FleetWorld;
  readonly #ledger: GroupLedger;
  readonly #random: Random;
  readonly #address: number;
  readonly #viaGateway: boolean;
  readonly #lives: Lives;

  constructor(world: FleetWorld, ledger: GroupLedger, address: number) {
    this.#world = world;
    this.#ledger = ledger;
    this.#random = world.random(`program ${address}`);
    this.#address = address;
    this.#viaGateway = this.#random.next() < 0.5;
    const hasDoubles = world.seed.hasStaticMembers;
    const start = (): void => this.start();
    this.#lives = new Lives(world, { random: this.#random, kind: 'programs', awayMaxMs, start, hasDoubles });
  }

  start(): void {
    const process = this.#lives.newProcess(`program-${this.#address}`);
    const way = (['batches', 'each', 'run'] as const)[Math.floor(this.#random.next() * 3)] as Way;
    const { hasStaticMembers, subscribesByPattern } = this.#world.seed;
    const consumer = openClient(this.#world, this.#address, this.#viaGateway, process).consumer({
      group: groupId,
      from: 'earliest',
      outOfRange: 'earliest',
      ...(subscribesByPattern ? { topics: new RegExp(`^(${topicName}|${lateName})$`) } : { topic: topicName }),
      ...(hasStaticMembers && { instanceId: `program-${this.#address}` }),
      commit: way === 'each' ? 'each' : 'auto',
      commitIntervalMs: 1_000,
    });
    void this.#work(consumer, way, process).then(() => this.#lives.ended(process));
    const leave = (): void => process.run(() => void consumer.close());
    this.#lives.befall({ process, leave, end: () => undefined });
  }

  /** Stops injecting faults. The program keeps consuming. */
  rest(): void {
    this.#lives.rest();
  }

  async #work(consumer: GroupConsumer, way: Way, process: SimProcess): Promise<void> {
    const passes = (): Promise<void> =>
      new Promise((resolve) => process.after(this.#random.next() * workMaxMs, resolve));
    const finished = ({ topic, partition }: PartitionId, offsets: readonly number[]): void =>
      this.#ledger.handled({ topic, partition }, offsets);
    try {
      if (way === 'run') {
        const eachRecord = async (record: PartitionId & { readonly offset: number }) => {
          await passes();
          finished(record, [record.offset]);
        };
        await consumer.run({ concurrency: 8, eachRecord });
        return;
      }
      for await (const batch of consumer.batches()) {
        await passes();
        finished(
          batch,
          batch.records.map(({ offset }) => offset),
        );
      }
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#world.counts.add(`programs ended: ${error.code}`);
    }
  }
}

/** Polls the coordinator for the programs' committed offsets. */
export class ProgramWatcher {
  readonly #world: FleetWorld;
  readonly #ledger: GroupLedger;
  readonly #process: SimProcess;
  readonly #calls: GroupCalls;

  constructor(world: FleetWorld, ledger: GroupLedger) {
    this.#world = world;
    this.#ledger = ledger;
    this.#process = new SimProcess({ name: 'program watcher', time: world.scheduler.time });
    this.#calls = new GroupCalls(openCoordinatorCalls(world, watcherAddress, false, this.#process), groupId);
  }

  start(): void {
    this.#process.after(lookEveryMs, () => void this.#look().then(() => this.start()));
  }

  /** Keeps running, because the convergence check depends on these offsets. */
  rest(): void {}

  async #look(): Promise<void> {
    const { partitions, subscribesByPattern } = this.#world.seed;
    const places = Array.from({ length: partitions }, (_, partition) => ({ topic: topicName, partition }));
    if (subscribesByPattern) places.push({ topic: lateName, partition: 0 });
    for (const place of places) {
      try {
        this.#ledger.stands(place, await this.#calls.committed(place));
      } catch (error) {
        if (!isDomainError(error)) throw error;
      }
    }
  }
}
