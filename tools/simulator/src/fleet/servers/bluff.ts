/**
 * Calls the verdict's bluff. Under a lasting fault, it asks whether the cluster can lose any one server, and if so stops one and
 * requires every partition, group and queue to take a write. It then heals everything, and requires a yes.
 */
import type { ServerListing } from '@fleetmq/client';
import type { Random } from '@fleetmq/shared';
import { oneOf } from '../operations.ts';
import type { FleetWorld } from '../world.ts';
import type { Machines } from './machines.ts';
import type { Writers } from './writers.ts';

export const ailments = [
  'none',
  'full disk',
  'nearly full disk',
  'no inodes',
  'read-only disk',
  'controller port',
  'broker port',
  'blocked broker',
  'topic in an outage',
] as const;
export type Ailment = (typeof ailments)[number];

/** Both calls retry until they succeed. */
interface Operator {
  list(): Promise<ServerListing>;
  createTopic(name: string): Promise<void>;
}

/** The verdict may miss a fault that is younger than this. */
const evidenceAgeMs = 6_000;
const writesWithinMs = 30_000;
const yesWithinMs = 90_000;
/** Producers are refused, but followers still copy, so the replicas stay in sync. */
const nearlyFullBytes = 6 * 2 ** 20;

export class Bluff {
  readonly #world: FleetWorld;
  readonly #machines: Machines;
  readonly #writers: Writers;
  readonly #operator: Operator;
  readonly #random: Random;
  #topics = 0;

  constructor(world: FleetWorld, machines: Machines, writers: Writers, operator: Operator) {
    this.#world = world;
    this.#machines = machines;
    this.#writers = writers;
    this.#operator = operator;
    this.#random = world.random('bluff');
  }

  async call(ailment: Ailment): Promise<void> {
    const { network, scheduler, counts } = this.#world;
    const machines = this.#machines;
    await this.#requireYes();
    await this.#afflict(ailment);
    await scheduler.time.pass(this.#random.next() * 8_000);
    if ((await this.#operator.list()).canLoseServer) {
      const id = oneOf(this.#random, [...machines.inUse]);
      counts.add('verdicts tried');
      machines.crash(id, oneOf(this.#random, ['kill', 'power-loss'] as const));
      await this.#requireWrites('the cluster survives a loss when it says so', `${ailment}, and no server ${id}`);
    }
    network.healAll();
    for (const id of machines.inUse) {
      machines.repairDisk(id);
      machines.start(id);
    }
  }

  async #afflict(ailment: Ailment): Promise<void> {
    const machines = this.#machines;
    const id = oneOf(this.#random, [...machines.inUse]);
    const others = [...machines.inUse].filter((each) => each !== id);
    const otherId = oneOf(this.#random, others);
    switch (ailment) {
      case 'none':
        return;
      case 'topic in an outage':
        machines.crash(id, 'kill');
        await this.#operator.createTopic(`late-${this.#topics++}`);
        // A server that comes back is no new fault, so the verdict must be right at once.
        return machines.start(id);
      case 'full disk':
      case 'nearly full disk':
        machines.setFreeBytes(id, ailment === 'full disk' ? 0 : nearlyFullBytes);
        await this.#world.scheduler.time.pass(evidenceAgeMs);
        return await this.#requireWrites('one full disk stops no writes', `server ${id} has a ${ailment}`);
      case 'no inodes':
      case 'read-only disk':
        machines.setShortage(id, ailment === 'no inodes' ? 'inodes' : 'readOnly');
        await this.#world.scheduler.time.pass(evidenceAgeMs);
        return await this.#requireWrites('one impaired disk stops no writes', `server ${id} has ${ailment}`);
      case 'blocked broker':
        for (const from of others) machines.cutPort(from, id, 'broker');
        machines.cutGatewayFrom(id);
        await this.#world.scheduler.time.pass(evidenceAgeMs);
        return await this.#requireWrites('one blocked port stops no writes', `nobody reaches broker ${id}`);
      default:
        machines.cutPort(id, otherId, ailment === 'controller port' ? 'controller' : 'broker');
        return await this.#world.scheduler.time.pass(evidenceAgeMs);
    }
  }

  async #requireWrites(check: string, state: string): Promise<void> {
    if (!(await this.#writers.progress(writesWithinMs))) this.#world.fail('liveness', check, state);
  }

  async #requireYes(): Promise<void> {
    const { time } = this.#world.scheduler;
    for (const endMs = time.nowMs + yesWithinMs; ; await time.pass(500)) {
      const { canLoseServer, summary } = await this.#operator.list();
      if (canLoseServer) return;
      if (time.nowMs > endMs) this.#world.fail('liveness', 'the verdict is yes once all faults have healed', summary);
    }
  }
}
