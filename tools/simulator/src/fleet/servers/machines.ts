/** The machines of the "servers" scenario. Each runs a controller and a broker, which start, crash and are cut off together. */
import { fromBinary } from '@bufbuild/protobuf';
import { base64Decode } from '@bufbuild/protobuf/wire';
import { InvitationSchema } from '@fleetmq/gen/controller/servers';
import { invitationPrefix, serverPortOffsets, supportedFeatures } from '@fleetmq/metadata';
import { type BrokerId, DomainError, silentLogger } from '@fleetmq/shared';
import { SimCluster } from '../../controllers/cluster.ts';
import { Invariants } from '../../controllers/invariants.ts';
import { MemberHistory } from '../../controllers/member-history.ts';
import type { CrashKind, DiskState } from '../../disk.ts';
import { twist } from '../../mutants/mutant.ts';
import { SimBrokers } from '../brokers.ts';
import { addressesOfBroker, clientListener, type FleetWorld, gatewayAddress, internalListener } from '../world.ts';

const ignore = (): void => undefined;

export class Machines {
  readonly invariants: Invariants;
  readonly history: MemberHistory;
  /** The machines that restart after a crash. */
  readonly inUse: Set<number> = new Set();
  readonly #world: FleetWorld;
  readonly #cluster: SimCluster;
  readonly #brokers: SimBrokers;

  constructor(world: FleetWorld) {
    this.#world = world;
    this.history = new MemberHistory(world);
    this.invariants = new Invariants(world, this.history);
    const { reference } = this.invariants;
    // Only the first server's address is taken from here.
    const twists = twist(() => ({ server: { ...addressOf(1), ca: () => '' } }));
    this.#cluster = new SimCluster(world, this.invariants, { twists, logger: silentLogger });
    const watcher = { started: ignore, ended: ignore };
    this.#brokers = new SimBrokers(world, { twists: {}, logger: silentLogger, watcher, reference });
    for (const { id } of this.#cluster.seats)
      world.network.aliases.set(addressOf(id).port + serverPortOffsets.controller, id);
  }

  /** Does what the leader's join listener does for the machine that expects this ID. */
  async admit(id: number, invitation: string): Promise<void> {
    const { secret } = fromBinary(InvitationSchema, base64Decode(invitation.slice(invitationPrefix.length)));
    const request = { secret, machineId: `machine ${id}`, ...addressOf(id), features: supportedFeatures };
    const admitting = this.#cluster.leaderSeat?.life?.node?.servers.admit(request, new AbortController().signal);
    // A leader that crashes never responds.
    const admitted = await Promise.race([admitting, this.#world.scheduler.time.pass(3_000)]);
    if (admitted === undefined) throw new DomainError('TIMEOUT', 'no leader has responded');
    if (admitted.serverId !== id)
      this.#world.fail('safety', 'a machine gets one ID', `${admitted.serverId} instead of ${id}`);
    this.history.asks('add', id, 0);
  }

  start(id: number): void {
    const seat = this.#cluster.seat(id);
    this.inUse.add(id);
    seat.isInUse = true;
    this.#cluster.start(seat);
    this.#brokers.start(this.#brokers.seat(id));
  }

  crash(id: number, kind: CrashKind): void {
    this.#world.counts.add(`fault: ${kind}`);
    this.#cluster.crash(this.#cluster.seat(id), kind);
    this.#brokers.crash(this.#brokers.seat(id), kind);
  }

  switchOff(id: number): void {
    this.inUse.delete(id);
    this.crash(id, 'power-loss');
  }

  isolate(id: number): void {
    const { network, counts } = this.#world;
    const addressesOf = (machine: number): number[] => [machine, ...addressesOfBroker(machine)];
    const others = this.#cluster.seats.flatMap((seat) => (seat.id === id ? [] : addressesOf(seat.id)));
    counts.add('fault: isolate');
    for (const own of addressesOf(id)) {
      for (const other of [...others, gatewayAddress]) {
        network.cut(own, other);
        network.cut(other, own);
      }
    }
  }

  /** Keeps one machine from one port of another, as a firewall's rule does. */
  cutPort(from: number, to: number, port: 'controller' | 'broker'): void {
    const { network, counts } = this.#world;
    counts.add('fault: cut port');
    if (port === 'controller') network.cut(from, to);
    network.cut(clientListener + from, port === 'controller' ? to : internalListener + to);
  }

  /** The gateway stands for those of the other servers. */
  cutGatewayFrom(id: number): void {
    for (const address of addressesOfBroker(id)) this.#world.network.cut(gatewayAddress, address);
  }

  setFreeBytes(id: number, freeBytes: number): void {
    if (Number.isFinite(freeBytes)) this.#world.counts.add('fault: full disk');
    this.#brokers.seat(id).disk.freeBytes = freeBytes;
  }

  /** The controller and the broker share a file system. */
  setShortage(id: number, shortage: DiskState['shortage']): void {
    if (shortage !== undefined) this.#world.counts.add(`fault: ${shortage}`);
    this.#cluster.seat(id).disk.shortage = shortage;
    this.#brokers.seat(id).disk.shortage = shortage;
  }

  /** Repairs the file system, and restarts the server if the runbook says so. */
  repairDisk(id: number): void {
    const wasReadOnly = this.#brokers.seat(id).disk.shortage === 'readOnly';
    this.setShortage(id, undefined);
    this.setFreeBytes(id, Number.POSITIVE_INFINITY);
    if (wasReadOnly) this.crash(id, 'kill');
  }

  /** Called after every event. A server exits when its controller has been removed, or its broker would be refused. */
  look(): void {
    this.invariants.look();
    const { image } = this.invariants.reference;
    for (const id of this.inUse) {
      const isListed = image.cluster.servers?.servers.some(({ serverId }) => serverId === id) ?? true;
      if (isListed && this.#cluster.seat(id).life?.node?.memberStatus.state !== 'removed') continue;
      const { replicaCount } = image.holding(id as BrokerId);
      if (replicaCount > 0)
        this.#world.fail('safety', 'a server exits only without replicas', `server ${id} has ${replicaCount}`);
      this.switchOff(id);
    }
  }
}

function addressOf(id: number): { readonly host: string; readonly port: number } {
  return { host: 'node', port: internalListener + id - serverPortOffsets.brokerInternal };
}
