/**
 * Starts, crashes, stops and restarts a run's brokers on whatever is left of their disks. Each incarnation is one
 * simulated process running the production node, and a dead one has no further effect.
 */

import {
  type BrokerConfig,
  type BrokerNode,
  type BrokerNodePorts,
  brokerRoutes,
  brokerSchema,
  createBrokerNode,
  createInlineInflater,
} from '@fleetmq/broker/sim';
import { AssertionFailure, DomainError, isDomainError, type Logger, MemoryBudget, type Random } from '@fleetmq/shared';
import { MetricsRegistry, nodeChecksum } from '@fleetmq/shared/node';
import type { Reference } from '../controllers/reference.ts';
import {
  type CrashKind,
  type DiskCounters,
  type DiskState,
  diskAfterCrash,
  emptyDisk,
  SimDisk,
  shortageFindings,
} from '../disk.ts';
import { describeError } from '../failure.ts';
import { openSimFolder } from '../folder.ts';
import { SimProcess } from '../process.ts';
import type { SimStore } from './backup/store.ts';
import { type BrokerLife, type BrokerSeat, newBrokerSeat } from './broker-seat.ts';
import { graceMs } from './clients/suspicions.ts';
import { transportsOf } from './transports.ts';
import { clientListener, configuredControllers, type FleetWorld, internalListener } from './world.ts';

/** What mutants change in a broker's surroundings. */
export interface FleetTwists {
  readonly ports?: (ports: BrokerNodePorts) => BrokerNodePorts;
  readonly disk?: (state: DiskState) => void;
}

/** Notified when an incarnation starts or ends. */
export interface BrokerWatcher {
  started(seat: BrokerSeat, node: BrokerNode): void;
  ended(seat: BrokerSeat): void;
}

export class SimBrokers {
  readonly #world: FleetWorld;
  readonly #twists: FleetTwists;
  readonly #logger: Logger;
  readonly #random: Random;
  readonly #watcher: BrokerWatcher;
  readonly #reference: Reference;
  readonly #store: SimStore | undefined;
  readonly #restoreStore: SimStore | undefined;
  readonly #restarted = new Set<number>();
  readonly seats: readonly BrokerSeat[];
  readonly diskCounters: DiskCounters = { syncs: 0, failures: 0, full: 0 };

  constructor(
    world: FleetWorld,
    options: {
      readonly twists: FleetTwists;
      readonly logger: Logger;
      readonly watcher: BrokerWatcher;
      readonly reference: Reference;
      readonly store?: SimStore | undefined;
      readonly restoreStore?: SimStore | undefined;
    },
  ) {
    const { brokers, durableWrites, guardsFiles = false } = world.seed;
    this.#world = world;
    this.#twists = options.twists;
    this.#logger = options.logger;
    this.#watcher = options.watcher;
    this.#random = world.random('brokers');
    this.#reference = options.reference;
    this.#store = options.store;
    this.#restoreStore = options.restoreStore;
    this.seats = Array.from({ length: brokers }, (_, index) => {
      const seat = newBrokerSeat(index + 1);
      seat.disk.hasDurableWrites = durableWrites;
      seat.disk.hasStat = guardsFiles;
      options.twists.disk?.(seat.disk);
      return seat;
    });
  }

  seat(id: number): BrokerSeat {
    return this.seats[id - 1] as BrokerSeat;
  }

  /** Does nothing if the broker is already running. */
  start(seat: BrokerSeat): void {
    if (seat.life !== undefined) return;
    const { trace, counts, scheduler, seed } = this.#world;
    trace.note('broker starts', [seat.id]);
    counts.add('broker starts');
    const process = new SimProcess({
      name: `broker-${seat.id}`,
      time: scheduler.time,
      rate: 1 + seed.clockDrift * (2 * this.#random.next() - 1),
      originMs: this.#random.next() * 1e6,
    });
    const life: BrokerLife = {
      process,
      node: undefined,
      ending: new AbortController(),
      draining: new AbortController(),
      isStopping: false,
    };
    seat.life = life;
    this.#open(seat, life).catch((error: unknown) => this.#ended(seat, life, error, expectedOfStart));
  }

  /** Crashes the broker immediately, whatever it is doing. */
  crash(seat: BrokerSeat, kind: CrashKind): void {
    const { life } = seat;
    if (life === undefined) return;
    const { trace, counts, network, seed } = this.#world;
    trace.note(`broker ${kind}`, [seat.id]);
    counts.add(`broker crash: ${kind}`);
    life.process.kill();
    network.ended(life.process, kind === 'power-loss');
    this.#watcher.ended(seat);
    seat.life = undefined;
    seat.memory = diskAfterCrash(seat.memory, kind, this.#random, seed.keptOnPowerLoss);
  }

  /** Crashes the broker and replaces its disk with an empty one. */
  wipe(seat: BrokerSeat): void {
    this.crash(seat, 'power-loss');
    Object.assign(seat, { oldMemory: seat.memory, memory: emptyDisk(), isWiped: true });
    seat.disk.misdirects = undefined;
  }

  /** Performs a controlled shutdown in virtual time, transferring leadership first. */
  async stop(seat: BrokerSeat): Promise<void> {
    const { life } = seat;
    if (life?.node === undefined || life.isStopping) return;
    this.#world.trace.note('broker stops', [seat.id]);
    life.isStopping = true;
    life.ending.abort(new DomainError('SHUTTING_DOWN', 'this broker is shutting down'));
    try {
      await life.node.beginStop();
      life.draining.abort();
      await life.node[Symbol.asyncDispose]();
      this.#world.counts.add('broker stops');
    } catch (error) {
      // A failing disk may also fail the last write, and the open file limit may block the clean-shutdown marker.
      if (!isDiskError(error) && !(isDomainError(error) && error.code === 'LIMIT_EXCEEDED')) throw error;
    }
    if (seat.life === life) this.crash(seat, 'kill');
  }

  /**
   * Restarts each broker with a failed log once, as the runbook says. A partition's last in-sync replica stays closed
   * until then (P21), and the others can take a minute to be rebuilt.
   */
  restartFailed(): void {
    const { counts, trace } = this.#world;
    for (const seat of this.seats) {
      const hasFailed = [...(seat.life?.node?.partitions.all() ?? [])].some(({ failure }) => failure !== undefined);
      if (!hasFailed || this.#restarted.has(seat.id)) continue;
      this.#restarted.add(seat.id);
      counts.add('brokers that an operator started again');
      trace.note('operator restarts', [seat.id]);
      this.crash(seat, 'kill');
      this.start(seat);
    }
  }

  async #open(seat: BrokerSeat, life: BrokerLife): Promise<void> {
    const { network } = this.#world;
    const { process } = life;
    const { memory, disk: state } = seat;
    const disk = new SimDisk({ memory, process, state, random: this.#random, counters: this.diskCounters });
    const folder = await openSimFolder(disk, this.#random);
    if (seat.life !== life) return;
    const node = await createBrokerNode(this.#config(seat), folder, this.#ports(seat, life));
    if (seat.life !== life) return;
    life.node = node;
    node.conditions.watch(() => shortageFindings(node.conditions.node, seat.disk));
    const endpoints = (
      [
        ['client', clientListener],
        ['internal', internalListener],
      ] as const
    ).map(([listener, base]) => {
      const port = base + seat.id;
      network.listen(port, process, brokerRoutes(node, listener), life.draining.signal);
      return { listener, host: 'node', port, tls: false };
    });
    this.#watcher.started(seat, node);
    await node.start(endpoints, life.ending.signal);
  }

  #ports(seat: BrokerSeat, life: BrokerLife): BrokerNodePorts {
    const { process } = life;
    const ports: BrokerNodePorts = {
      clock: process.clock,
      timers: process.timers,
      random: { next: () => this.#random.next(), bytes: (length) => this.#random.bytes(length) },
      checksum: nodeChecksum,
      logger: this.#logger.child({ broker: seat.id }),
      transportAt: transportsOf(this.#world, process, clientListener + seat.id),
      inflater: createInlineInflater(nodeChecksum),
      backupStore: this.#store?.portOf(process),
      restoreStore: this.#restoreStore?.portOf(process),
      metrics: new MetricsRegistry(),
      ...(this.#world.seed.keepsHeadroom && { freeBytes: async () => seat.disk.freeBytes }),
      memoryBudget: this.#world.seed.hasSmallCaches ? smallBudget(process) : undefined,
      poisonBuffers: true,
      onFatal: (error) => this.#ended(seat, life, error),
    };
    return this.#twists.ports?.(ports) ?? ports;
  }

  /**
   * Handles a node's fatal error. It is expected if the disk is failing or the controllers have registered another
   * incarnation, and anything else is a bug.
   */
  #ended(seat: BrokerSeat, life: BrokerLife, error: unknown, expected = expectedEnds): void {
    if (seat.life !== life || !life.process.isAlive || life.isStopping) return;
    // The controllers reject a broker that would lead with an empty disk, which can happen if an ISR change was in
    // flight during the wipe.
    const isRefused = seat.oldMemory !== undefined && isDomainError(error) && error.code === 'INVALID_REQUEST';
    const isExpected = isDomainError(error) && (isDiskError(error) || expected.has(error.code) || isRefused);
    if (!isExpected) {
      const name = error instanceof AssertionFailure ? 'an assertion failed' : 'a broker gave up';
      this.#world.fail('crash', name, `broker ${seat.id}: ${describeError(error)}`);
    }
    this.#world.counts.add(`broker gave up: ${isDomainError(error) ? error.code : 'bug'}`);
    this.crash(seat, 'kill');
    if (isRefused) {
      this.#world.counts.add('old disks brought back');
      Object.assign(seat, { memory: seat.oldMemory, oldMemory: undefined });
    }
    this.#world.scheduler.time.after(200 + this.#random.next() * 1_000, () => this.start(seat));
  }

  #config({ id }: BrokerSeat): BrokerConfig {
    const {
      brokerHeartbeatMs,
      lagTimeMaxMs,
      logSegmentBytes,
      groupSessionMs,
      journal,
      backup,
      hasSmallCaches,
      securityMode = 'open',
    } = this.#world.seed;
    return brokerSchema.parse({
      node: { id },
      data: {},
      security: { mode: securityMode },
      listen: { client: {}, internal: {}, ops: {} },
      advertise: { client: {}, internal: {} },
      controllers: configuredControllers(this.#reference),
      broker: {
        'heartbeat-ms': brokerHeartbeatMs,
        'scrub-round-ms': 20_000,
        'watermark-checkpoint-ms': 5_000,
        'retention-check-ms': 3_000,
        'compaction-check-ms': 3_000,
      },
      journal: {
        'write-bytes': journal.writeBytes,
        'checkpoint-bytes': journal.checkpointBytes,
        'checkpoint-ms': journal.checkpointMs,
      },
      backup: backup && {
        url: this.#store && 'file:///simulated',
        'restore-url': this.#restoreStore && 'file:///source',
        'interval-ms': backup.intervalMs,
        'retention-ms': backup.retentionMs,
        'chunk-bytes': backup.chunkBytes,
        'chunk-ms': backup.chunkMs,
        ...(backup.restoresOnStart && { 'restore-on-start': true, 'start-empty': true, 'shutdown-ms': 3_000 }),
      },
      replica: { 'lag-time-max-ms': lagTimeMaxMs },
      groups: { partitions: 1, 'session-timeout-ms': groupSessionMs, 'disconnect-grace-ms': graceMs },
      queues: hasSmallCaches ? { 'memory-bytes': '1 MiB' } : {},
      transactions: { partitions: 1 },
      limits: { 'recovery-bytes-per-log': logSegmentBytes },
      log: {},
    });
  }
}

/** It has enough for all that a run needs, and nothing to spare for caches. */
function smallBudget({ timers }: SimProcess): MemoryBudget {
  const bytes = 64 * 2 ** 20;
  const budget = new MemoryBudget({ cacheMarginBytes: bytes });
  budget.totalBytes = bytes;
  timers.every(1_000, () => budget.shrinkCaches());
  return budget;
}

/** Errors from a lost registration response or a duplicate registration. The process exits and is restarted. */
const expectedEnds: ReadonlySet<string> = new Set(['STALE_BROKER_EPOCH', 'DUPLICATE_REQUEST', 'BROKER_NOT_FOUND']);

/** The open file limit may make startup fail, but must not stop a running broker. */
const expectedOfStart: ReadonlySet<string> = new Set([...expectedEnds, 'LIMIT_EXCEEDED']);

function isDiskError(error: unknown): boolean {
  return isDomainError(error) && (error.code === 'STORAGE_FAILED' || error.code === 'DISK_FULL');
}
