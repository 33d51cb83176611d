/**
 * Runs a whole cluster inside the test process, using the production controllers, brokers and gateway. They listen on
 * free ports of 127.0.0.1, so any client can connect, and by default they store their data in memory, so nothing is
 * left behind.
 */
import type { Broker } from '@fleetmq/broker';
import { prepareLocalSecurity } from '@fleetmq/certificates';
import type { Client, CreateTopicOptions } from '@fleetmq/client/node';
import type { Controller } from '@fleetmq/controller';
import type { Gateway } from '@fleetmq/gateway';
import { type Disk, DomainError, type Logger, silentLogger } from '@fleetmq/shared';
import type { MetricDeclaration } from '@fleetmq/shared/node';
import { checkDataFolder, FleetPlan, type FleetRole, fleetSize, freePorts } from '@fleetmq/shared/runtime/fleet';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { checkChoice, checkKeys, checkRoles } from '../options.ts';
import { connectAdministrator, type FleetSecurity, fleetSecurityOf, type Secured } from '../security.ts';
import { temporaryFolder } from '../temporary-folder.ts';
import { waitForActiveBrokers } from '../waiting.ts';
import { type FleetClock, ShiftedClock } from './clock.ts';
import { type MembersOptions, seatBroker, seatController, seatGateway } from './members.ts';
import { RamDisk, RamSpace } from './ram-disk.ts';
import type { FleetMember, Seat } from './seat.ts';
import type { Settings } from './settings.ts';

/** The options of `startFleet`. */
export interface FleetOptions {
  /** The number of controllers, from 1 to 9. Default: 3. */
  readonly controllers?: number;
  /** The number of brokers, from 1 to 9. Default: 3. */
  readonly brokers?: number;
  /**
   * Whether to start a gateway. Without one, `client` connects to the brokers and cannot create topics. Default: true.
   */
  readonly gateway?: boolean;
  /**
   * Runs the cluster in secured mode, with its own CA and an administrator; see `security`. `client` is logged in as the
   * administrator. Default: false.
   */
  readonly secure?: boolean;
  /**
   * Where the nodes store their data. With `{ folder }`, the directory is created if needed and kept afterward, and a
   * later cluster of the same size can reopen it. Default: `'memory'`.
   */
  readonly storage?: 'memory' | { readonly folder: string };
  /**
   * The in-memory storage for all brokers together, in bytes. Beyond it, writes fail with DISK_FULL. Default: 512 MiB.
   */
  readonly memoryBytesMax?: number;
  /**
   * Additional settings for each role, by their names in docs/reference/settings.md, such as
   * `{ broker: { 'limits.partitions': 100 } }`. Settings that the test kit assigns, such as `node.id`, cannot be
   * overridden. Default: none.
   */
  readonly settings?: Partial<Readonly<Record<FleetRole, Settings>>>;
  /**
   * Topics to create before `startFleet` resolves, each with the options of `admin.topics.create`. This requires the
   * gateway. A topic that already exists in a reopened directory is left unchanged. Default: none.
   */
  readonly topics?: Readonly<Record<string, CreateTopicOptions>>;
  /** Receives the logs of all nodes. Default: nothing is logged. */
  readonly logger?: Logger;
  /** How long the nodes may take to come into service, in milliseconds. Default: 30,000. */
  readonly startTimeoutMs?: number;
}

/** A cluster that runs in this process. Disposing of it closes `client` and stops every node. */
export interface Fleet extends AsyncDisposable {
  /** The gateway's base URL, for `connect({ url })` or any Connect, gRPC or gRPC-Web client. */
  readonly url: string;
  /** The `host:port` of each broker's client listener, for `connect({ brokers })`. */
  readonly brokers: readonly string[];
  /**
   * The bootstrap servers for a Kafka client, each as `host:port`. The list is empty without a gateway.
   *
   * @example
   * const kafka = new Kafka({ brokers: fleet.kafkaBrokers });
   */
  readonly kafkaBrokers: string[];
  /**
   * A client that is connected to the gateway and is closed with the cluster. Without a gateway, it connects to the
   * brokers, and admin calls fail with UNIMPLEMENTED.
   */
  readonly client: Client;
  /** The CA and the administrator of a cluster that was started with `secure: true`. */
  readonly security: FleetSecurity | undefined;
  /** The clock that all nodes and `client` share. Advance it to test retention and other time-based behavior. */
  readonly clock: FleetClock;
  /**
   * Returns a controller, so that the test can stop, kill or restart it. IDs start at 1.
   *
   * @throws INVALID_REQUEST if there is no such controller.
   */
  controller(id: number): FleetMember;
  /**
   * Returns a broker, so that the test can stop, kill or restart it. IDs start at 1.
   *
   * @throws INVALID_REQUEST if there is no such broker.
   * @example
   * await fleet.broker(2).kill();
   * await fleet.waitForActiveBrokers(2);
   * await fleet.broker(2).start();
   */
  broker(id: number): FleetMember;
  /**
   * Resolves when exactly `count` brokers are in service.
   *
   * @throws TIMEOUT after `timeoutMs` milliseconds (default: 30,000).
   */
  waitForActiveBrokers(count: number, timeoutMs?: number): Promise<void>;
  /**
   * Waits until a running broker leads the partition, and resolves with that broker's ID.
   *
   * @throws TIMEOUT after `timeoutMs` milliseconds (default: 30,000).
   * @example
   * const leader = await fleet.waitForLeader('orders', 0);
   * await fleet.broker(leader).kill();
   */
  waitForLeader(topic: string, partition: number, timeoutMs?: number): Promise<number>;
  /**
   * Waits until a queue has no waiting or running jobs. Delayed and dead ones do not count.
   *
   * @throws TIMEOUT after `timeoutMs` milliseconds (default: 30,000).
   */
  waitForIdleQueue(queue: string, timeoutMs?: number): Promise<void>;
}

/** The storage of all controllers together. They refuse commands while less than 64 MiB is free. */
const metadataBytesMax = 256 * 1024 * 1024;

/** Another process may take a free port before the cluster binds it. */
const triesMax = 3;

/**
 * Starts a cluster in this process, and resolves when every node is in service and `options.topics` exist. Dispose of
 * it with `await using`, or by calling `fleet[Symbol.asyncDispose]()`.
 *
 * @throws INVALID_CONFIG for an unknown option, if a node count or a setting is invalid, or the directory holds a cluster with a different
 *   number of controllers.
 * @throws TIMEOUT if the nodes are not in service within `startTimeoutMs`. Any other error from starting a node or
 *   creating a topic is passed on.
 * @example
 * await using fleet = await startFleet({ controllers: 1, brokers: 1, topics: { orders: { partitions: 3 } } });
 * await fleet.client.producer().send('orders', 'one coffee');
 */
export function startFleet(options: FleetOptions & { readonly secure: true }): Promise<Fleet & Secured>;
export function startFleet(options?: FleetOptions): Promise<Fleet>;
export async function startFleet(options: FleetOptions = {}): Promise<Fleet> {
  checkFleetOptions(options);
  for (let tries = 1; ; tries++) {
    try {
      await using opened = new AsyncDisposableStack();
      const fleet = opened.use(await planFleet(options));
      await fleet.start();
      opened.move();
      return fleet;
    } catch (error) {
      if (tries === triesMax || !isPortInUse(error)) throw error;
    }
  }
}

function checkFleetOptions(options: FleetOptions): void {
  checkKeys('startFleet()', options, [
    'controllers',
    'brokers',
    'gateway',
    'secure',
    'storage',
    'memoryBytesMax',
    'settings',
    'topics',
    'logger',
    'startTimeoutMs',
  ]);
  const { gateway, secure, settings, storage = 'memory' } = options;
  checkChoice('gateway', gateway, [true, false]);
  checkChoice('secure', secure, [true, false]);
  checkRoles('settings', settings);
  if (storage !== 'memory') checkKeys('storage', storage, ['folder']);
}

async function planFleet(options: FleetOptions): Promise<FleetInProcess> {
  const { storage = 'memory', secure = false } = options;
  const size = fleetSize(options);
  const folder = storage === 'memory' ? undefined : storage.folder;
  if (folder !== undefined) checkDataFolder(folder, size);
  await using files = new AsyncDisposableStack();
  const security = secure ? await prepareLocalSecurity(folder ?? temporaryFolder(files), size) : undefined;
  const plan = new FleetPlan({ ports: await freePorts(size), dataFolder: folder ?? 'memory', security });
  const fleet = new FleetInProcess(options, plan, security && fleetSecurityOf(security));
  fleet.files.use(files.move());
  return fleet;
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
  readonly security: FleetSecurity | undefined;
  /** Removed after the nodes have stopped. */
  readonly files: AsyncDisposableStack = new AsyncDisposableStack();
  /** Rejects when a controller fails on its own. The other nodes would wait for it until the start times out. */
  readonly #failure = Promise.withResolvers<never>();
  #client: Client | undefined;

  constructor(options: FleetOptions, plan: FleetPlan, security: FleetSecurity | undefined) {
    const { gateway = true, storage = 'memory', memoryBytesMax = 512 * 1024 * 1024 } = options;
    const { settings = {}, logger = silentLogger } = options;
    // The spaces are separate, so that a topic can still be deleted when the brokers' storage is full.
    const spaces = { controller: new RamSpace(metadataBytesMax), broker: new RamSpace(memoryBytesMax) };
    const newDisk = (role: keyof typeof spaces): Disk | undefined =>
      storage === 'memory' ? new RamDisk(spaces[role]) : undefined;
    const isBrokerRunning = (id: number): boolean => this.#brokers[id - 1]?.isRunning === true;
    const hooks = { newDisk, isBrokerRunning, onControllerFailed: this.#failure.reject };
    const members: MembersOptions = { plan, settings, logger, clock: this.clock, ...hooks };
    this.#options = options;
    this.#plan = plan;
    this.security = security;
    this.#controllers = plan.controllerAddresses.map((_, index) => seatController(members, index + 1));
    this.#brokers = plan.brokerAddresses.map((_, index) => seatBroker(members, index + 1));
    this.#gateway = gateway ? seatGateway(members) : undefined;
  }

  get url(): string {
    const isPlaintext = this.#options.settings?.gateway?.['listen.client.plaintext'] === true;
    return isPlaintext ? this.#plan.url.replace('https:', 'http:') : this.#plan.url;
  }

  get brokers(): readonly string[] {
    return this.#plan.brokerAddresses;
  }

  get kafkaBrokers(): string[] {
    return this.#gateway === undefined ? [] : [new URL(this.url).host];
  }

  get client(): Client {
    return this.#client as Client;
  }

  /** Call this once. */
  async start(): Promise<void> {
    const { startTimeoutMs = 30_000, topics = {} } = this.#options;
    await within(startTimeoutMs, Promise.race([this.#startMembers(), this.#failure.promise]));
    const entrance = this.#gateway === undefined ? { brokers: this.brokers } : { url: this.url };
    const clientOptions = { ...entrance, clientId: 'testkit', timeoutMs: startTimeoutMs, clock: this.clock };
    this.#client = await connectAdministrator(clientOptions, this.security);
    for (const [name, options] of Object.entries(topics)) {
      await this.#client.admin.topics.create(name, { ifNotExists: this.#isKept, ...options });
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

  async waitForIdleQueue(queue: string, timeoutMs = 30_000): Promise<void> {
    const isIdle = async (): Promise<true | undefined> => {
      const { waiting, running, problem } = await this.client.admin.queues.describe(queue);
      return (waiting + running === 0 && problem === undefined) || undefined;
    };
    // The first call is outside the wait, so that a wrong name fails at once.
    if (!(await isIdle())) await waitFor(`the queue ${queue} still has waiting or running jobs`, isIdle, { timeoutMs });
  }

  /** For the generator of the metrics' reference. */
  declaredMetrics(): Record<FleetRole, readonly MetricDeclaration[]> {
    return {
      controller: this.#controllers[0]?.member?.metrics.declarations() ?? [],
      broker: this.#brokers[0]?.member?.metrics.declarations() ?? [],
      gateway: this.#gateway?.member?.metrics.declarations() ?? [],
    };
  }

  /** Kills the nodes if their data is in memory. Otherwise it stops them, so that the next cluster finds clean logs. */
  async [Symbol.asyncDispose](): Promise<void> {
    const isKept = this.#isKept;
    const end = (seats: readonly FleetMember[]) =>
      Promise.all(seats.map((seat) => (isKept ? seat.stop() : seat.kill())));
    await this.#client?.close();
    await this.#gateway?.kill();
    await end(this.#brokers);
    await end(this.#controllers);
    await this.files.disposeAsync();
  }

  get #isKept(): boolean {
    return this.#options.storage !== undefined && this.#options.storage !== 'memory';
  }

  async #startMembers(): Promise<void> {
    await Promise.all(this.#controllers.map((seat) => seat.start()));
    // All controllers are up, so the first election need not wait for a timeout.
    this.#controllers[0]?.member?.node.driver.campaign();
    await Promise.all([...this.#brokers.map((seat) => seat.start()), this.#gateway?.start()]);
  }

  /** If two brokers claim to lead, the one with the later epoch does. */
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
  if (seat === undefined) throw new DomainError('INVALID_REQUEST', `the cluster has no ${role} ${id}`);
  return seat;
}

async function within<Result>(timeoutMs: number, work: Promise<Result>): Promise<Result> {
  const late = Promise.withResolvers<never>();
  const error = new DomainError('TIMEOUT', `the cluster did not start within ${timeoutMs} ms`);
  const timer = setTimeout(() => late.reject(error), timeoutMs);
  try {
    return await Promise.race([work, late.promise]);
  } finally {
    clearTimeout(timer);
  }
}
