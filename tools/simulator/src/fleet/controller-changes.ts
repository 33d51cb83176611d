/**
 * Changes the controller quorum while brokers, the gateway and clients are running, using the operators of the
 * controllers scenario. At the end, every node must know the remaining members, which most were never configured with.
 */
import type { MetadataWatch } from '@fleetmq/metadata/link';
import type { SimCluster } from '../controllers/cluster.ts';
import { isMemberOf, membersOf } from '../controllers/configurations.ts';
import type { Invariants } from '../controllers/invariants.ts';
import type { MemberHistory } from '../controllers/member-history.ts';
import { SimOperator } from '../controllers/operators.ts';
import { Settlement } from '../controllers/settlement.ts';
import { Survival } from '../controllers/survival.ts';
import type { SimBrokers } from './brokers.ts';
import type { SimGateway } from './gateway.ts';
import type { FleetWorld } from './world.ts';

export interface ControllerChangeParts {
  readonly cluster: SimCluster;
  readonly invariants: Invariants;
  readonly history: MemberHistory;
  readonly brokers: SimBrokers;
  readonly gateway: SimGateway;
}

export class ControllerChanges {
  readonly #world: FleetWorld;
  readonly #parts: ControllerChangeParts;
  readonly #operator: SimOperator;
  readonly #settlement: Settlement;

  constructor(world: FleetWorld, parts: ControllerChangeParts) {
    const { cluster, invariants, history } = parts;
    const survival = new Survival(cluster, invariants, history);
    this.#world = world;
    this.#parts = parts;
    this.#operator = new SimOperator(world, { cluster, reference: invariants.reference, history, survival });
    this.#settlement = new Settlement({ cluster, invariants, survival, operator: this.#operator });
  }

  start(): void {
    this.#operator.start();
  }

  rest(): void {
    this.#operator.rest();
  }

  /**
   * A node that was unreachable while all controllers were replaced cannot find the quorum. An operator restarts it
   * with the current addresses (docs/operating/runbooks.md).
   */
  restartStranded(): void {
    const { brokers, gateway } = this.#parts;
    const { counts } = this.#world;
    for (const seat of brokers.seats.filter(({ life }) => this.#isStranded(life?.node?.watch))) {
      counts.add('brokers that knew no controller any more');
      brokers.crash(seat, 'kill');
      brokers.start(seat);
    }
    if (!this.#isStranded(gateway.watch)) return;
    counts.add('gateways that knew no controller any more');
    gateway.kill();
    gateway.start();
  }

  /** Whether the node knows no current member and could not, because none was a member at its metadata version. */
  #isStranded(watch: MetadataWatch | undefined): boolean {
    if (watch === undefined) return false;
    const { configurations } = this.#parts.invariants.reference;
    const told = watch.version === 0 ? [] : membersOf(configurations.at(watch.version).confState);
    // In the simulator, a controller's port is its ID.
    const known = [...told, ...watch.controllers.map(({ port }) => port)];
    return !known.some((id) => isMemberOf(configurations.newest, id));
  }

  /** Describes the first unmet condition. */
  wants(): string | undefined {
    const { brokers, gateway } = this.#parts;
    const ofBrokers = brokers.seats.map(({ id, life }) => this.#wantsOf(`broker ${id}`, life?.node?.watch));
    return this.#settlement.wants() ?? this.#wantsOf('the gateway', gateway.watch) ?? ofBrokers.find((each) => each);
  }

  #wantsOf(who: string, watch: MetadataWatch | undefined): string | undefined {
    if (watch === undefined) return `${who} is down`;
    const { reference } = this.#parts.invariants;
    if (watch.version !== reference.image.version) {
      return `${who} is at version ${watch.version}, not ${reference.image.version}`;
    }
    const known = watch.controllers.map(({ controllerId }) => controllerId);
    const unknown = membersOf(reference.configurations.newest.confState).find((id) => !known.includes(id));
    return unknown === undefined ? undefined : `${who} does not know controller ${unknown}`;
  }
}
