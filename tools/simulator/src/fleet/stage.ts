/**
 * The operations that a scripted case uses instead of random faults: wait for a condition, then stop, partition or
 * restore chosen nodes. As in any other run, the load continues, all invariants are checked, and the cluster must
 * converge after healing.
 */
import type { MetadataImage } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import type { SimCluster } from '../controllers/cluster.ts';
import type { Reference } from '../controllers/reference.ts';
import type { Seat } from '../controllers/seat.ts';
import type { CrashKind } from '../disk.ts';
import { BaseStage } from '../script.ts';
import type { BrokerSeat } from './broker-seat.ts';
import type { SimBrokers } from './brokers.ts';
import type { FleetHistory } from './checks/history.ts';
import type { FleetInvariants } from './checks/invariants.ts';
import { SimGateway } from './gateway.ts';
import type { FleetOperator } from './operator.ts';
import type { WatchedPartition } from './partition-watch.ts';
import {
  addressesOfBroker,
  clientAddress,
  clientListener,
  type FleetWorld,
  gatewayAddress,
  topicName,
} from './world.ts';

export type FleetScript = (stage: Stage) => Promise<void>;

export interface StageParts {
  readonly cluster: SimCluster;
  readonly brokers: SimBrokers;
  readonly operator: FleetOperator;
  readonly invariants: FleetInvariants;
  readonly reference: Reference;
  readonly history: FleetHistory;
}

export class Stage extends BaseStage<FleetWorld> {
  readonly operator: FleetOperator;
  readonly history: FleetHistory;
  readonly #parts: StageParts;

  constructor(world: FleetWorld, parts: StageParts) {
    super(world);
    this.operator = parts.operator;
    this.history = parts.history;
    this.#parts = parts;
  }

  /** The committed metadata. */
  get image(): MetadataImage {
    return this.#parts.reference.image;
  }

  /** The first partition, according to the controllers. */
  get partition(): WatchedPartition {
    const found = this.#parts.invariants.partitions.find(
      ({ topic, partition }) => topic === topicName && partition === 0,
    );
    if (found === undefined) throw new Error('the topic is gone');
    return found;
  }

  /** The first partition's leader, or 0 if it has none. */
  get leader(): number {
    return this.partition.leaderId;
  }

  /** The first partition's committed end offset, according to its leaders. */
  get committedEnd(): number {
    return this.#parts.invariants.committedEnd(this.partition.topicId, 0);
  }

  /** The first partition's followers. */
  get followers(): readonly number[] {
    return this.partition.replicas.filter((id) => id !== this.leader);
  }

  /** The leader of a topic's first partition, or 0 if it has none. */
  leaderOf(topic: string): number {
    return (
      this.#parts.invariants.partitions.find((each) => each.topic === topic && each.partition === 0)?.leaderId ?? 0
    );
  }

  /** The addresses that clients call. */
  get servers(): readonly number[] {
    return [...this.#parts.brokers.seats.map(({ id }) => clientListener + id), gatewayAddress];
  }

  get #producers(): readonly number[] {
    return this.world.seed.producers.map((_, index) => clientAddress + index + 1);
  }

  isInSync(id: number): boolean {
    return this.partition.inSyncReplicas.some((each) => each === id);
  }

  /** Waits until the first partition has committed more than this many further records. */
  async grow(records = 20): Promise<void> {
    const end = this.committedEnd + records;
    await this.until('more records are committed', () => this.committedEnd > end);
  }

  /** Waits until another broker than `former` leads the topic's first partition. */
  async failover(former: number, topic: string = topicName): Promise<void> {
    await this.until('another broker leads', () => ![0, former].includes(this.leaderOf(topic)));
  }

  broker(id: number): BrokerSeat {
    return this.#parts.brokers.seat(id);
  }

  get controllers(): readonly Seat[] {
    return this.#parts.cluster.seats;
  }

  /** This broker's replica of the first partition, or undefined while the broker is down. */
  replicaOf(id: number) {
    return this.broker(id).life?.node?.partitions.find(this.partition.topicId, 0);
  }

  /** The log of the first partition on this broker; undefined while it is not open. */
  logOf(id: number) {
    return this.replicaOf(id)?.log;
  }

  kill(...ids: readonly number[]): void {
    this.#crash('kill', ids);
  }

  cutPower(...ids: readonly number[]): void {
    this.#crash('power-loss', ids);
  }

  /** Fails the first partition's logs on these brokers simultaneously, before a leader can shrink the ISR. */
  failLogs(...ids: readonly number[]): void {
    this.count('failed logs');
    for (const id of ids) this.replicaOf(id)?.onLogFailure(new DomainError('STORAGE_FAILED', 'EIO'));
  }

  start(...ids: readonly number[]): void {
    for (const id of ids) this.#parts.brokers.start(this.broker(id));
  }

  /** Starts a further gateway, which the usual load does not use. */
  startGateway(address: number): SimGateway {
    const gateway = new SimGateway(this.world, this.#parts.reference, address);
    gateway.start();
    return gateway;
  }

  pause(...ids: readonly number[]): void {
    this.count('pause');
    for (const id of ids) {
      const { life } = this.broker(id);
      if (life === undefined) continue;
      life.process.pause();
      this.world.network.paused(life.process);
    }
  }

  resume(...ids: readonly number[]): void {
    for (const id of ids) this.broker(id).life?.process.resume();
  }

  /** Cuts the broker's links to `others` in both directions. The default is all other nodes. */
  cutOff(id: number, others: readonly number[] = this.#otherNodes(id)): void {
    this.cutBoth(addressesOfBroker(id), others);
  }

  /** Drops all responses to producers, whose requests still arrive. */
  muteForProducers(): void {
    this.cut(this.servers, this.#producers);
  }

  /** Drops all requests of producers. */
  cutProducers(): void {
    this.cut(this.#producers, this.servers);
  }

  /** Incoming messages queue up during the pause, and connections stay open. */
  pauseController({ life }: Seat): void {
    this.count('controller pause');
    life?.process.pause();
  }

  crashController(seat: Seat, kind: CrashKind): void {
    this.count(`controller ${kind}`);
    this.#parts.cluster.crash(seat, kind);
  }

  startController(seat: Seat): void {
    this.#parts.cluster.start(seat);
  }

  #crash(kind: CrashKind, ids: readonly number[]): void {
    this.count(kind);
    for (const id of ids) this.#parts.brokers.crash(this.broker(id), kind);
  }

  #otherNodes(id: number): readonly number[] {
    const brokers = this.#parts.brokers.seats.filter((seat) => seat.id !== id);
    return [...this.controllers.map((seat) => seat.id), ...brokers.flatMap((seat) => addressesOfBroker(seat.id))];
  }
}
