/** The faults that the "rooms" scenario adds: one long outage of the second gateway, leader transfers and damaged index files. */
import type { Random } from '@fleetmq/shared';
import { FaultTimes } from '../../fault-times.ts';
import type { FleetFaultParts } from '../faults.ts';
import type { SimGateway } from '../gateway.ts';
import { oneOf } from '../operations.ts';
import { addressesOfBroker, type FleetWorld, gatewayAddress } from '../world.ts';
import { indexFilesOn } from './disks.ts';
import { type RoomSeed, topics } from './seed.ts';

/** By the restart, the removals on the other side are older than the limit for their effect. */
const outageMs = { restart: 19_000, end: 25_000 };

export class RoomFaults {
  readonly #world: FleetWorld;
  readonly #seed: RoomSeed;
  readonly #parts: FleetFaultParts;
  readonly #gateway: SimGateway;
  readonly #random: Random;
  readonly #times: FaultTimes;

  constructor(world: FleetWorld, seed: RoomSeed, parts: FleetFaultParts, secondGateway: SimGateway) {
    this.#world = world;
    this.#seed = seed;
    this.#parts = parts;
    this.#gateway = secondGateway;
    this.#random = world.random('room faults');
    this.#times = new FaultTimes({ ...world, seed: { ...world.seed, faultEveryMs: 1_500 } }, this.#random);
  }

  start(): void {
    const { outage, hasRandomFaults } = this.#seed;
    const beginMs = hasRandomFaults ? this.#random.next() * 20_000 : 0;
    this.#times.start(3_000, () => (hasRandomFaults && this.#random.next() < 0.5 ? this.#transfer() : this.#damage()));
    this.#times.after(beginMs, () => {
      this.#world.counts.add(`fault: ${outage}`);
      this.#world.trace.note(`fault: ${outage}`);
      if (outage === 'stale-leader') this.#strandWithLeader();
      else this.#cutBoth([this.#gateway.address], this.#brokerAddresses);
      this.#times.after(outageMs.end, () => this.#world.network.healAll());
    });
  }

  end(): void {
    this.#times.end();
  }

  get #brokerAddresses(): number[] {
    return this.#parts.brokers.seats.flatMap(({ id }) => addressesOfBroker(id));
  }

  /** Leaves the gateway with the table's leader, which the others replace, and with the controller that it asks first. */
  #strandWithLeader(): void {
    const { invariants, cluster } = this.#parts;
    const leaderId = invariants.partitions.find(({ topic }) => topic === topics.members)?.leaderId || 1;
    const minority = [this.#gateway.address, 1, ...addressesOfBroker(leaderId)];
    const all = [gatewayAddress, ...cluster.seats.map(({ id }) => id), ...this.#brokerAddresses];
    const majority = all.filter((address) => !minority.includes(address));
    this.#cutBoth(minority, majority);
    this.#times.after(outageMs.restart, () => {
      this.#gateway.kill();
      this.#gateway.start();
    });
  }

  #cutBoth(left: readonly number[], right: readonly number[]): void {
    for (const one of left) {
      for (const other of right) {
        this.#world.network.cut(one, other);
        this.#world.network.cut(other, one);
      }
    }
  }

  #transfer(): void {
    const topic = oneOf(this.#random, Object.values(topics));
    this.#parts.operator.transfer({ topic, partition: Math.floor(this.#random.next() * this.#seed.partitions) });
  }

  /** Removes an index file, or leaves only its start. */
  #damage(): void {
    const { memory } = oneOf(this.#random, this.#parts.brokers.seats);
    const paths = indexFilesOn(memory);
    if (paths.length === 0) return;
    const path = oneOf(this.#random, paths);
    const kept = this.#random.next();
    this.#world.counts.add('fault: damaged index file');
    if (this.#random.next() < 0.5) memory.lose(path);
    else memory.damage(path, (bytes) => bytes.slice(0, Math.floor(kept * bytes.length)));
  }
}
