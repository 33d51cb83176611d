/**
 * Queries the group's committed offsets at varying brokers. Even a coordinator that was replaced without knowing it
 * must not return stale offsets.
 */
import { isDomainError, type Random } from '@fleetmq/shared';
import { SimProcess } from '../../process.ts';
import type { GroupLedger } from '../checks/group-ledger.ts';
import { type FleetWorld, firstMember, topicName } from '../world.ts';
import { GroupCalls } from './group-calls.ts';
import { openCoordinatorCalls } from './open-client.ts';

const askEveryMs = 1_500;
/** Comes after the members' addresses. */
const address = firstMember + 9;

export class OffsetAuditor {
  readonly #world: FleetWorld;
  readonly #ledger: GroupLedger;
  readonly #random: Random;
  readonly #process: SimProcess;
  #isOver = false;

  constructor(world: FleetWorld, ledger: GroupLedger) {
    this.#world = world;
    this.#ledger = ledger;
    this.#random = world.random('offset auditor');
    this.#process = new SimProcess({ name: 'offset auditor', time: world.scheduler.time });
  }

  start(): void {
    this.#process.after(askEveryMs * 2 * this.#random.next(), () => {
      if (this.#isOver) return;
      void this.#ask();
      this.start();
    });
  }

  rest(): void {
    this.#isOver = true;
  }

  async #ask(): Promise<void> {
    const { brokers, partitions } = this.#world.seed;
    const broker = 1 + Math.floor(this.#random.next() * brokers);
    const place = { topic: topicName, partition: Math.floor(this.#random.next() * partitions) };
    // Use a new client each time, because a client caches the coordinator that it has found.
    const calls = new GroupCalls(openCoordinatorCalls(this.#world, address, { broker }, this.#process));
    const asked = this.#ledger.asks(place);
    try {
      asked.answered(await calls.committed(place));
      this.#world.counts.add('offsets audited');
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
  }
}
