/** Starts throttled reassignments during faults, and cancels some of them. */
import type { Client } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import type { Random } from '@fleetmq/shared';
import type { FleetInvariants } from './checks/invariants.ts';
import { openClient } from './clients/open-client.ts';
import { attempt, oneOf, shuffledBrokers } from './operations.ts';
import { clientNumberOf, type FleetWorld, topicName } from './world.ts';

const timeoutMs = 5_000;
const moveEveryMs = 8_000;
/** The fraction of reassignments that are cancelled, and the mean delay before that. */
const callOffRate = 0.4;
const callOffAfterMs = 2_000;
/** Throttles in bytes per second, high enough to copy all of a run's data soon after the faults end. */
const rates = [32_768, 131_072] as const;

export class ThrottledMoves {
  readonly #world: FleetWorld;
  readonly #invariants: FleetInvariants;
  readonly #random: Random;
  readonly #client: Client;
  #isOver = false;

  constructor(world: FleetWorld, invariants: FleetInvariants) {
    this.#world = world;
    this.#invariants = invariants;
    this.#random = world.random('throttled moves');
    this.#client = openClient(world, clientNumberOf('throttled moves'), true);
  }

  start(): void {
    this.#world.scheduler.time.after(exponential(this.#random, moveEveryMs), () => {
      if (!this.#isOver) void attempt(this.#world, 'throttled move', () => this.#move()).then(() => this.start());
    });
  }

  rest(): void {
    this.#isOver = true;
  }

  async #move(): Promise<void> {
    const { scheduler, seed } = this.#world;
    const places = this.#invariants.partitions.filter(({ topic }) => topic === topicName);
    const { topic, partition } = oneOf(this.#random, places);
    const replicas = shuffledBrokers(this.#world, this.#random).slice(0, seed.replicationFactor);
    const { reassignments } = this.#client.admin;
    const bounds = { bytesPerSecondMax: oneOf(this.#random, rates), timeoutMs };
    const { id } = await reassignments.start([{ topic, partition, replicas }], bounds);
    if (id === '' || this.#random.next() >= callOffRate) return;
    const delayMs = exponential(this.#random, callOffAfterMs);
    await scheduler.time.pass(delayMs);
    await reassignments.cancel(id, { timeoutMs });
  }
}
