/**
 * An operator who occasionally resets the group's offsets. A reset is rejected while the group has members, so they are
 * all told to leave first. They then rejoin and resume from the new offsets.
 */
import type { Client } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import { isDomainError, type Random } from '@fleetmq/shared';
import type { GroupLedger } from '../checks/group-ledger.ts';
import { clientNumberOf, type FleetWorld, type PartitionId, topicName } from '../world.ts';
import { groupId } from './group-calls.ts';
import type { SimMember } from './members.ts';
import { openClient } from './open-client.ts';

/** Mean time between two resets. */
const everyMs = 12_000;
const timeoutMs = 5_000;
const retryMs = 500;

export class OffsetResets {
  readonly #world: FleetWorld;
  readonly #ledger: GroupLedger;
  readonly #members: readonly SimMember[];
  readonly #random: Random;
  readonly #client: Client;
  #isOver = false;

  constructor(world: FleetWorld, ledger: GroupLedger, members: readonly SimMember[]) {
    this.#world = world;
    this.#ledger = ledger;
    this.#members = members;
    this.#random = world.random('offset resets');
    this.#client = openClient(world, clientNumberOf('offset resets'), this.#random.next() < 0.5);
  }

  start(): void {
    this.#later();
  }

  /** A reset in progress still completes. */
  rest(): void {
    this.#isOver = true;
  }

  #later(): void {
    this.#world.scheduler.time.after(exponential(this.#random, everyMs), () => {
      if (!this.#isOver) void this.#reset().then(() => this.#later());
    });
  }

  async #reset(): Promise<void> {
    const { seed, scheduler } = this.#world;
    const partitions = Math.min(seed.partitions, seed.firstPartitions);
    const place = { topic: topicName, partition: Math.floor(this.#random.next() * partitions) };
    const position = this.#random.next() < 0.5 ? 'earliest' : Math.floor(this.#random.next() * 100);
    for (const member of this.#members) member.withdraw();
    while (this.#world.failure === undefined && !(await this.#try(place, position))) {
      await scheduler.time.pass(retryMs);
    }
    for (const member of this.#members) member.comeBack();
  }

  async #try(place: PartitionId, position: 'earliest' | number): Promise<boolean> {
    const asked = this.#ledger.resets(place);
    try {
      const options = { partitions: [place], timeoutMs };
      const [result] = await this.#client.admin.groups.reset(groupId, position, options);
      if (result?.error !== undefined) throw result.error;
      asked.answered(result?.offset ?? 0);
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#world.counts.add(`offset resets: ${error.code}`);
      return false;
    }
  }
}
