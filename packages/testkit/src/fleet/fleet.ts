/**
 * A whole cluster in the process of whoever tests with it: the production code of controllers, brokers and gateway, with real
 * listeners on free ports of 127.0.0.1, so that any client can talk to it, and in memory, so that nothing is left behind.
 */
import type { Broker } from '@fleetmq/broker';
import { type Client, type CreateTopicOptions, connect } from '@fleetmq/client/node';
import type { Controller } from '@fleetmq/controller';
import type { Gateway } from '@fleetmq/gateway';
import { type Disk, DomainError, type Logger, silentLogger } from '@fleetmq/shared';
import { checkDataFolder, FleetPlan, type FleetRole, fleetSize, freePorts } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { waitForActiveBrokers } from '../waiting.ts';
import { type FleetClock, ShiftedClock } from './clock.ts';
import { type MembersOptions, seatBroker, seatController, seatGateway } from './members.ts';
import { RamDisk, RamSpace } from './ram-disk.ts';
import type { FleetMember, Seat } from './seat.ts';
import type { Settings } from './settings.ts';

export interface FleetOptions {
  /** Default 3, 1 to 9. */
  readonly controllers?: number;
  /** Default 3, 1 to 9. */
  readonly brokers?: number;
  /** Default true. */
  readonly gateway?: boolean;
  /** Default `memory`. A folder is made if it is not there, and stays: the next fleet of the same size goes on with it. */
  readonly storage?: 'memory' | { readonly folder: string };
  /** What the brokers together may keep in memory; beyond it writes fail with DISK_FULL. Default 512 MiB. */
  readonly memoryBytesMax?: number;
  /** More settings per role, by their names in docs/operating/configuration.md: `{ broker: { 'limits.partitions': 100 } }`. */
  readonly settings?: Partial<Readonly<Record<FleetRole, Settings>>>;
  /** Made before the fleet is handed out; it needs the gateway. What a folder has already stays as it is. */
  readonly topics?: Readonly<Record<string, CreateTopicOptions>>;
  /** Default: nothing is logged. */
  readonly logger?: Logger;
  /** Until everything is in service. Default 30 s. */
  readonly startTimeoutMs?: number;
}

export interface Fleet extends AsyncDisposable {
  /** Base URL of the gateway. */
  readonly url: string;
  /** `host:port` of the brokers' client listeners. */
  readonly brokers: readonly string[];
  /** Through the gateway; closed with the fleet. Without a gateway it goes to the brokers, and admin calls are UNIMPLEMENTED. */
  readonly client: Client;
  /** That of all members and of `client`: a test can let days pass in it, for retention and its like. */
  readonly clock: FleetClock;
  /** By number, from 1 on. INVALID_REQUEST when there is none. */
  controller(id: number): FleetMember;
  /** By number, from 1 on. INVALID_REQUEST when there is none. */
  broker(id: number): FleetMember;
  /** Resolves when exactly so many brokers are in service. TIMEOUT after `timeoutMs` (default 30 s). */
  waitForActiveBrokers(count: number, timeoutMs?: number): Promise<void>;
  /** The number of the running broker that leads the partition, as soon as there is one. TIMEOUT after `timeoutMs` (default 30 s). */
  waitForLeader(topic: string, partition: number, timeoutMs?: number): Promise<number>;
}

/** Of the controllers together. They refuse commands while less than 64 MiB are left. */
const metadataBytesMax = 256 * 1024 * 1024;

/** Ports are found free before they are taken: somebody else may come first. */
const triesMax = 3;

/** Resolves when every member is in service. INVALID_CONFIG, and whatever else keeps a member from starting. */
export async function startFleet(options: FleetOptions = {}): Promise<Fleet> {
  for (let tries = 1; ; tries++) {
    try {
      await using opened = new AsyncDisposableStack();
      const fleet = opened.use(new FleetInProcess(options, await freePlan(options)));
      await fleet.start();
      opened.move();
      return fleet;
    } catch (error) {
      if (tries === triesMax || !isPortInUse(error)) throw error;
    }
  }
}

async function freePlan(options: FleetOptions): Promise<FleetPlan> {
  const { storage = 'memory' } = options;
  const size = fleetSize(options);
  const dataFolder = storage === 'memory' ? 'memory' : storage.folder;
  if (storage !== 'memory') checkDataFolder(dataFolder, size);
  return new FleetPlan({ ports: await freePorts(size), dataFolder });
}

function isPortInUse(error: unknown): boolean {
  const { cause = error } = error as { readonly cause?: unknown };
  return (cause as NodeJS.ErrnoException).code === 'EADDRINUSE';
}

class FleetInProcess implements Fleet {
  readonly #options: FleetOptions;
  readonly #plan: FleetPlan;
  readonly #controllers: readonly Seat<Controller>[];
  readonly #brokers: readonly Seat<Broker>[];
  readonly #gateway: Seat<Gateway> | undefined;
  readonly clock: ShiftedClock = new ShiftedClock();
  #client: Client | undefined;

  constructor(options: FleetOptions, plan: FleetPlan) {
    const { gateway = true, storage = 'memory', memoryBytesMax = 512 * 1024 * 1024 } = options;
    const { settings = {}, logger = silentLogger } = options;
    // Apart from each other, so that a topic can be deleted when there is no room for another record.
    const spaces = { controller: new RamSpace(metadataBytesMax), broker: new RamSpace(memoryBytesMax) };
    const newDisk = (role: keyof typeof spaces): Disk | undefined =>
      storage === 'memory' ? new RamDisk(spaces[role]) : undefined;
    const members: MembersOptions = { plan, settings, logger, clock: this.clock, newDisk };
    this.#options = options;
    this.#plan = plan;
    this.#controllers = plan.controllerAddresses.map((_, index) => seatController(members, index + 1));
    this.#brokers = plan.brokerAddresses.map((_, index) => seatBroker(members, index + 1));
    this.#gateway = gateway ? seatGateway(members) : undefined;
  }

  get url(): string {
    return this.#plan.url;
  }

  get brokers(): readonly string[] {
    return this.#plan.brokerAddresses;
  }

  get client(): Client {
    return this.#client as Client;
  }

  /** Once. */
  async start(): Promise<void> {
    const { startTimeoutMs = 30_000, topics = {} } = this.#options;
    await within(startTimeoutMs, this.#startMembers());
    const entrance = this.#gateway === undefined ? { brokers: this.brokers } : { url: this.url };
    this.#client = await connect({ ...entrance, clientId: 'testkit', timeoutMs: startTimeoutMs, clock: this.clock });
    for (const [name, options] of Object.entries(topics)) {
      await this.#client.admin.createTopic(name, { ifNotExists: this.#isKept, ...options });
    }
  }

  controller(id: number): FleetMember {
    return seatOf('controller', this.#controllers, id);
  }

  broker(id: number): FleetMember {
    return seatOf('broker', this.#brokers, id);
  }

  waitForActiveBrokers(count: number, timeoutMs = 30_000): Promise<void> {
    return waitForActiveBrokers(this.client, count, timeoutMs);
  }

  waitForLeader(topic: string, partition: number, timeoutMs = 30_000): Promise<number> {
    return waitFor(
      `no running broker leads partition ${partition} of ${topic}`,
      () => this.#leaderOf(topic, partition),
      { timeoutMs },
    );
  }

  /** All at once, as by SIGKILL, where nothing is kept; else whoever goes on with the folder finds clean logs. */
  async [Symbol.asyncDispose](): Promise<void> {
    const isKept = this.#isKept;
    const end = (seats: readonly FleetMember[]) =>
      Promise.all(seats.map((seat) => (isKept ? seat.stop() : seat.kill())));
    await this.#client?.close();
    await this.#gateway?.kill();
    await end(this.#brokers);
    await end(this.#controllers);
  }

  get #isKept(): boolean {
    return this.#options.storage !== undefined && this.#options.storage !== 'memory';
  }

  async #startMembers(): Promise<void> {
    await Promise.all(this.#controllers.map((seat) => seat.start()));
    // They are all there: none has to find out by a timeout that nobody leads.
    this.#controllers[0]?.member?.node.driver.campaign();
    await Promise.all([...this.#brokers.map((seat) => seat.start()), this.#gateway?.start()]);
  }

  /** Of two that believe so the one of the later epoch is right. */
  #leaderOf(topic: string, partition: number): number | undefined {
    const leaders = this.#brokers.flatMap(({ member }, index) => {
      const leader = member?.partitions.byName(topic, partition)?.state.leader;
      return leader?.servable === true ? [{ id: index + 1, epoch: leader.leaderEpoch }] : [];
    });
    return leaders.sort((left, right) => right.epoch - left.epoch)[0]?.id;
  }
}

function seatOf(role: FleetRole, seats: readonly FleetMember[], id: number): FleetMember {
  const seat = seats[id - 1];
  if (seat === undefined) throw new DomainError('INVALID_REQUEST', `the fleet has no ${role} ${id}`);
  return seat;
}

async function within<Result>(timeoutMs: number, work: Promise<Result>): Promise<Result> {
  const late = Promise.withResolvers<never>();
  const error = new DomainError('TIMEOUT', `the fleet is not in service after ${timeoutMs} ms`);
  const timer = setTimeout(() => late.reject(error), timeoutMs);
  try {
    return await Promise.race([work, late.promise]);
  } finally {
    clearTimeout(timer);
  }
}
