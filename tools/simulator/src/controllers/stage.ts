/**
 * The operations that a script of the "controllers" scenario uses instead of random faults. As in any other run, the
 * load continues, all invariants are checked, and the quorum must converge after healing.
 */
import type { ControllerNode } from '@fleetmq/controller/sim';
import { isDomainError } from '@fleetmq/shared';
import type { CrashKind } from '../disk.ts';
import { BaseStage } from '../script.ts';
import type { SimBroker } from './brokers.ts';
import type { SimCluster } from './cluster.ts';
import type { SimOperator } from './operators.ts';
import type { Seat } from './seat.ts';
import { clientAddress, type World } from './world.ts';

export type ControllersScript = (stage: ControllersStage) => Promise<void>;

interface StageParts {
  readonly cluster: SimCluster;
  readonly brokers: readonly SimBroker[];
  readonly operator: SimOperator;
}

/** The seats of a quorum of three. In a larger one, `first` and `second` are two of the followers. */
export interface Roles {
  readonly leader: Seat;
  readonly first: Seat;
  readonly second: Seat;
}

export class ControllersStage extends BaseStage<World> {
  readonly cluster: SimCluster;
  readonly brokers: readonly SimBroker[];
  readonly #operator: SimOperator;

  constructor(world: World, { cluster, brokers, operator }: StageParts) {
    super(world);
    this.cluster = cluster;
    this.brokers = brokers;
    this.#operator = operator;
  }

  /** The addresses of the brokers and clients. */
  get callers(): readonly number[] {
    const clients = Array.from({ length: this.world.seed.clients }, (_, index) => clientAddress + index + 1);
    return [...this.brokers.map(({ address }) => address), ...clients];
  }

  /** The first seat that is not an initial voter. */
  get spare(): Seat {
    return this.cluster.seat(this.world.seed.controllers + 1);
  }

  /** Throws if the seat's node is not running. */
  nodeOf({ id, life }: Seat): ControllerNode {
    if (life?.node === undefined) throw new Error(`controller ${id} is not running`);
    return life.node;
  }

  /** Resolves as soon as a node other than `former` leads, and has committed an entry of its term. */
  async elected(former?: Seat): Promise<Roles> {
    const { seats } = this.cluster;
    const leads = (seat: Seat): boolean => seat !== former && seat.life?.node?.leadership.isReady === true;
    await this.when('a leader is ready', () => seats.some(leads));
    const leader = seats.find(leads) as Seat;
    const [first, second] = seats.filter((seat) => seat !== leader) as [Seat, Seat];
    return { leader, first, second };
  }

  /** Waits until the leader has applied this many more entries. */
  async grow(leader: Seat, entries: number): Promise<void> {
    const { stateMachine } = this.nodeOf(leader);
    const index = stateMachine.appliedIndex + entries;
    await this.until('more entries are applied', () => stateMachine.appliedIndex >= index);
  }

  crash(kind: CrashKind, ...seats: readonly Seat[]): void {
    this.count(kind);
    for (const seat of seats) this.cluster.crash(seat, kind);
  }

  async start(...seats: readonly Seat[]): Promise<void> {
    for (const seat of seats) this.cluster.start(seat);
    await this.until('the nodes have started', () => seats.every(({ life }) => life?.node !== undefined));
  }

  /** Cuts the links between two groups of controllers, in both directions. */
  split(left: readonly Seat[], right: readonly Seat[]): void {
    this.cutBoth(idsOf(left), idsOf(right));
  }

  /** Each sync that begins from now on takes this long. */
  slowDisk(syncMs: number, ...seats: readonly Seat[]): void {
    this.count('slow disk');
    for (const { disk } of seats) disk.syncMs = syncMs;
  }

  /** Starts an operator's request. A script watches the nodes for its effect, because a fault may fail the call. */
  request(send: (operator: SimOperator) => Promise<unknown>): void {
    this.count('change of members');
    void send(this.#operator).catch((error: unknown) => {
      if (!isDomainError(error)) throw error;
    });
  }
}

export function idsOf(seats: readonly Seat[]): readonly number[] {
  return seats.map(({ id }) => id);
}
