/**
 * Restores a backup into a new, empty cluster through the admin API, while faults hit that cluster and the store. The
 * fleet's invariants apply to it too.
 */
import { borrowedSpans, openEnvelope } from '@fleetmq/broker/sim';
import type { Client } from '@fleetmq/client';
import { type RestorePlan, RestorePlanSchema } from '@fleetmq/gen/broker/archive';
import { silentLogger } from '@fleetmq/shared';
import { nodeChecksum } from '@fleetmq/shared/node';
import { SimCluster } from '../../controllers/cluster.ts';
import { Invariants } from '../../controllers/invariants.ts';
import { MemberHistory } from '../../controllers/member-history.ts';
import { wallStartMs } from '../../process.ts';
import { newWorld } from '../../run-world.ts';
import { type FleetTwists, SimBrokers } from '../brokers.ts';
import { operatorEveryMs } from '../checks/convergence.ts';
import { Deletions } from '../checks/deletions.ts';
import { FleetInvariants } from '../checks/invariants.ts';
import { openClient } from '../clients/open-client.ts';
import { type FleetFaultParts, FleetFaults } from '../faults.ts';
import { SimGateway } from '../gateway.ts';
import { insist } from '../operations.ts';
import { FleetOperator } from '../operator.ts';
import type { BackupSeed, FleetFaultKind, FleetSeed } from '../seed.ts';
import { doneMeansCopied, expectBorrowed } from '../tiering/borrowing.ts';
import { OldReader } from '../tiering/reader.ts';
import { RemoteWatch, type TieringParts } from '../tiering/watch.ts';
import { clientNumberOf, type FleetWorld, partitionName } from '../world.ts';
import { Ledger, startAt } from './ledger.ts';
import { offsetCommits, type Restored } from './restored.ts';
import { type Objects, SimStore } from './store.ts';

export interface RestoreOrder {
  readonly objects: Objects;
  readonly clusterId: string;
  /** The time of the disaster. */
  readonly atMs: number;
  /** The time to restore to, or undefined for the end. */
  readonly timeMs: number | undefined;
}

export interface RestoreOptions {
  readonly print?: ((line: string) => void) | undefined;
  readonly twists?: FleetTwists;
}

/** These may legitimately remove records. */
const excluded: readonly FleetFaultKind[] = ['delete-records', 'bit-rot', 'misdirected-write'];
const faultsMs = 10_000;
const withinMs = 120_000;

/** Failures, counts and the trace are added to the first cluster's. Returns undefined after a failure. */
export async function restoreInCluster(
  first: FleetWorld,
  order: RestoreOrder,
  options: RestoreOptions,
): Promise<Restored | undefined> {
  const seed: FleetSeed = {
    ...first.seed,
    seed: first.seed.seed ^ 0x2ec0bd,
    network: { ...first.seed.network },
    fleetFaults: ['kill', 'transfer', ...first.seed.fleetFaults.filter((kind) => !excluded.includes(kind))],
    faultEveryMs: 700,
    faultLastsMs: Math.min(first.seed.faultLastsMs, 2_000),
    spares: 0,
    // A restored topic may have another `min.insync.replicas` than the seed's.
    changes: ['min-insync-replicas'],
  };
  const second = new SecondCluster(seed, order, options);
  const restored = await second.run();
  const { trace, counts, failure } = second.world;
  first.trace.note(`second cluster ${trace.hash}`);
  first.counts.add('restores: in a second cluster');
  for (const [name, count] of counts.entries()) {
    if (name.startsWith('fault: ')) first.counts.add('restores: faults', count);
    if (name.startsWith('tiering: ')) first.counts.add(`restores, ${name}`, count);
  }
  if (failure === undefined) return restored;
  first.fail(failure.kind, failure.name, `at ${failure.atMs.toFixed(3)} ms of the second cluster: ${failure.text}`);
  return undefined;
}

function storesOf(world: FleetWorld, objects: Objects): { store?: SimStore; restoreStore?: SimStore } {
  const seed = world.seed.backup as BackupSeed;
  const source = new SimStore(world, seed, new Map(objects));
  source.isReadOnly = seed.restoreFrom === 'read-only-store';
  if (seed.restoreFrom === 'own-store' || source.isReadOnly) return { store: source };
  const onWrite = (keys: unknown): void =>
    world.fail('safety', 'nothing is written to backup.restore-url', String(keys));
  source.watcher = { onSent: onWrite, onDeleted: onWrite };
  return { restoreStore: source, ...(seed.restoreFrom === 'restore-url' && { store: new SimStore(world, seed) }) };
}

class SecondCluster {
  readonly world: FleetWorld;
  readonly #order: RestoreOrder;
  readonly #controllers: Invariants;
  readonly #deletions: Deletions;
  /** The store that has the backup. */
  readonly #store: SimStore;
  readonly #parts: FleetFaultParts;
  readonly #ledger: Ledger;
  /** Undefined without a `backup.url`. */
  readonly #tiering: TieringParts | undefined;
  #state = 'not started';
  #restored: Restored | undefined;

  constructor(seed: FleetSeed, order: RestoreOrder, { print, twists = {} }: RestoreOptions) {
    const world = newWorld(seed, {
      print,
      keepaliveMs: seed.keepaliveMs,
      breaksOnLoss: true,
      observe: (seen) => this.#controllers.observeMessage(seen),
    });
    // The wall clocks start at the time of the disaster.
    world.scheduler.time.suspendedMs = Math.ceil(order.atMs - wallStartMs);
    this.world = world;
    this.#order = order;
    this.#controllers = new Invariants(world, new MemberHistory(world));
    const { reference } = this.#controllers;
    const seats = () => this.#parts.brokers.seats;
    this.#deletions = new Deletions(world, seats);
    const stores = storesOf(world, order.objects);
    this.#store = stores.restoreStore ?? (stores.store as SimStore);
    const invariants = new FleetInvariants(world, { reference, deletions: this.#deletions, seats });
    const plain = { twists: {}, logger: silentLogger };
    this.#parts = {
      invariants,
      cluster: new SimCluster(world, this.#controllers, plain),
      brokers: new SimBrokers(world, { ...plain, twists, watcher: invariants, reference, ...stores }),
      gateway: new SimGateway(world, reference),
      operator: new FleetOperator(world, this.#deletions),
    };
    this.#ledger = new Ledger(world, seats(), reference);
    const { store } = stores;
    this.#tiering = store && {
      store,
      reference,
      ledger: this.#ledger,
      deletions: this.#deletions,
      lost: invariants.lost,
    };
  }

  async run(): Promise<Restored | undefined> {
    const { world } = this;
    const { cluster, brokers, gateway, invariants } = this.#parts;
    for (const seat of cluster.seats) cluster.start(seat);
    for (const seat of brokers.seats) brokers.start(seat);
    gateway.start();
    const remoteLogs = this.#tiering && new RemoteWatch(world, this.#tiering);
    void this.#restore();
    try {
      await world.scheduler.run(withinMs, () => {
        this.#controllers.look();
        remoteLogs?.look();
        invariants.look();
        this.#ledger.look();
        return this.#restored !== undefined || world.failure !== undefined;
      });
    } finally {
      world.network.close();
    }
    if (this.#restored === undefined) world.fail('liveness', 'a restore ends within a bounded time', this.#state);
    return this.#restored;
  }

  async #restore(): Promise<void> {
    const { world } = this;
    const { backup } = openClient(world, clientNumberOf('backup operator'), true).admin;
    const plan = await this.#plan(backup);
    await expectBorrowed(this.#ledger, plan, this.#order.objects);
    const reader = this.#tiering && new OldReader(world, this.#tiering);
    let readInPlace: Promise<void> | undefined;
    const faults = new FleetFaults(world, this.#parts);
    faults.start();
    this.#store.start();
    world.scheduler.time.after(faultsMs, () => {
      faults.heal();
      this.#store.rest();
      void this.#operate();
    });
    await insist(world, async () => {
      const { state, problems } = await backup.restore(plan.summary?.restoreId ?? '', {
        partial: plan.summary?.problems.length !== 0,
        timeoutMs: 10_000,
        onProgress: ({ state, isOpen, retrying }) => {
          this.#state = `running (${retrying})`;
          if (state !== 'running' || !isOpen || readInPlace !== undefined) return;
          world.counts.add('tiering: topics opened before their copy');
          readInPlace = reader?.readAll();
        },
      });
      if (state === 'done' && problems.length === 0) return;
      world.fail('safety', 'a restore of an intact backup succeeds', `${state}: ${JSON.stringify(problems)}`);
    });
    for (const log of this.#ledger.logs.values()) {
      const [span] = borrowedSpans(this.#ledger.remoteOf(log));
      if (span !== undefined)
        world.fail('safety', doneMeansCopied, `${partitionName(log)} borrows ${span.startOffset}`);
    }
    await this.#checkOrigin(backup);
    this.#state = 'done, but not readable';
    await readInPlace;
    const { objects } = this.#store;
    for (const key of objects.keys()) if (key.startsWith(`${this.#order.clusterId}/remote/`)) objects.delete(key);
    await reader?.readAll();
    const logs = Array.from(this.#ledger.logs.values(), (log) => {
      return [partitionName(log), { startOffset: startAt(log, this.#ledger.nowMs), frames: log.frames }] as const;
    });
    const offsets = offsetCommits(this.#ledger).map(({ name, offset }) => [name, offset] as const);
    this.#restored = { plan, logs: new Map(logs), offsets: new Map(offsets) };
  }

  async #operate(): Promise<void> {
    for (;;) {
      await this.world.scheduler.time.pass(operatorEveryMs);
      this.#parts.brokers.restartFailed();
    }
  }

  async #checkOrigin(backup: Client['admin']['backup']): Promise<void> {
    const { restoreFrom } = this.world.seed.backup as BackupSeed;
    if (restoreFrom === 'read-only-store' || restoreFrom === 'only-restore-url') return;
    this.#state = 'done, but not backed up';
    await insist(this.world, async () => {
      await backup.sync({ timeoutMs: 10_000 });
      const origin = (await backup.list({ timeoutMs: 10_000 })).find(({ isOwn }) => isOwn)?.origin?.clusterId;
      if (origin === this.#order.clusterId) return;
      this.world.fail('safety', "a restored cluster's backup names its origin", `it names ${origin}`);
    });
  }

  /** Returns the stored plan, which says more than the client's summary. */
  async #plan(backup: Client['admin']['backup']): Promise<RestorePlan> {
    const { scheduler, seed } = this.world;
    const { reference } = this.#controllers;
    while (reference.image.brokers().filter(({ state }) => state === 'active').length < seed.brokers) {
      await scheduler.time.pass(100);
    }
    const config = { 'retention.ms': '-1', 'retention.bytes': '-1' };
    const { restoreId } = await backup.plan({ clusterId: this.#order.clusterId, at: this.#order.timeMs, config });
    const path = `backup/${restoreId}.plan`;
    const bytes = this.#parts.brokers.seats.map(({ memory }) => memory.peek(path)).find((each) => each !== undefined);
    const plan = openEnvelope(RestorePlanSchema, path, bytes, nodeChecksum);
    for (const { topic, ranges } of plan.topics) {
      for (const { partition, startOffset } of ranges) {
        this.#deletions.asked({ topic: topic?.state?.name ?? '', partition }, Number(startOffset));
      }
    }
    return plan;
  }
}
