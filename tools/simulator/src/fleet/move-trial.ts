/**
 * One throttled reassignment in a healthy cluster. It must take as long as its throttle implies, and no less, while
 * writes and reads continue. A much slower reassignment is canceled just before it, and must leave no throttle behind.
 */
import { createClient } from '@connectrpc/connect';
import type { Client } from '@fleetmq/client';
import { PartitionManagementService } from '@fleetmq/gen/broker/partition';
import { apiVersion } from '@fleetmq/metadata';
import { SimProcess } from '../process.ts';
import type { SimBrokers } from './brokers.ts';
import type { FleetInvariants } from './checks/invariants.ts';
import type { SimConsumer, SimProducer } from './clients/clients.ts';
import { openClient } from './clients/open-client.ts';
import { attempt } from './operations.ts';
import type { WatchedPartition } from './partition-watch.ts';
import { transportsOf } from './transports.ts';
import { clientAddress, clientNumberOf, type FleetWorld, internalListener, topicName, urlOf } from './world.ts';

export interface MoveTrialParts {
  readonly brokers: SimBrokers;
  readonly invariants: FleetInvariants;
  readonly producer: SimProducer;
  readonly consumer: SimConsumer;
}

const timeoutMs = 5_000;
const pauseMs = 200;
/** The pause between writes, and between full reads, during the reassignment. */
const restMs = 500;

/** The number of records to write beforehand, so that replicating the log takes more than one message. */
const recordCount = 600;
/** The throttle of the cancelled reassignment, which would take minutes to finish. */
const slowBytesPerSecond = 500;
const slowLastsMs = 2_000;
/**
 * The measured reassignment is throttled to take at most this long. It needs a minimum rate, because it would never
 * finish with a throttle below the write rate.
 */
const wantedMs = 6_000;
const rateMin = 4_096;
/** The time allowed for starting, joining the ISR and reporting completion. */
const slackMs = 6_000;
/** The burst that may exceed the throttle: one message plus 100 ms of quota. */
const aheadBytes = 24 * 1_024;
/** The time limit for a write or a full read during the reassignment. */
const standsStillMs = 4_000;

/** The partition to reassign, with its source and target brokers. */
interface Route {
  readonly place: WatchedPartition;
  /** A follower. */
  readonly sourceId: number;
  /** Undefined if every broker has a replica. */
  readonly targetId: number | undefined;
}

export class MoveTrial {
  readonly #world: FleetWorld;
  readonly #parts: MoveTrialParts;
  /** The partition to reassign. */
  readonly #partition: number = 0;
  readonly #client: Client;
  #step = 'records are written';
  #isOver = false;
  /** The brokers' incarnations at the start of the trial. */
  #lives: readonly unknown[] = [];

  constructor(world: FleetWorld, parts: MoveTrialParts) {
    this.#world = world;
    this.#parts = parts;
    this.#client = openClient(world, clientNumberOf('move trial'), true);
  }

  /** The current step, or undefined once the trial is over. */
  get step(): string | undefined {
    return this.#isOver ? undefined : this.#step;
  }

  /** Call this once all replicas are in sync. The trial is skipped if any partition is lost. */
  async run(): Promise<void> {
    const { producer, invariants, brokers } = this.#parts;
    // Requests that other operators sent before healing may still reassign the partition.
    await this.#world.scheduler.time.pass(timeoutMs);
    await this.#until(() => invariants.lost.size > 0 || this.#route.place.move === undefined);
    this.#isOver = invariants.lost.size > 0;
    if (this.#isOver) return;
    this.#lives = brokers.seats.map(({ life }) => life);
    await Promise.all(Array.from({ length: recordCount }, () => producer.probe(this.#partition)));
    await this.#makeRoom();
    await this.#callOff();
    await this.#watch();
    this.#isOver = true;
  }

  async #makeRoom(): Promise<void> {
    const { place, sourceId, targetId } = this.#route;
    if (targetId !== undefined) return;
    this.#step = `broker ${sourceId} gives up its replica`;
    await this.#begin(place.replicas.filter((id) => id !== sourceId));
    await this.#until(() => this.#route.targetId !== undefined && this.#route.place.move === undefined);
  }

  async #callOff(): Promise<void> {
    const { place, sourceId, targetId } = this.#route;
    this.#step = `a slow move from broker ${sourceId} to ${targetId} is called off`;
    const wanted = place.replicas.map((id) => (id === sourceId ? (targetId as number) : id));
    await this.#begin(wanted, slowBytesPerSecond);
    await this.#world.scheduler.time.pass(slowLastsMs);
    const { move } = this.#route.place;
    if (move === undefined) return;
    const { reassignments } = this.#client.admin;
    await this.#attempt('called off', () => reassignments.cancel(move.reassignmentId, { timeoutMs }));
    await this.#until(() => this.#route.place.move === undefined);
  }

  async #watch(): Promise<void> {
    const { time } = this.#world.scheduler;
    const { place, sourceId, targetId = 0 } = this.#route;
    const bytes = this.#bytesOn(place.leaderId);
    const rate = Math.max(rateMin, Math.ceil((bytes * 1_000) / wantedMs));
    this.#step = `${bytes} bytes go from broker ${sourceId} to ${targetId}, ${rate} in a second`;
    const beganMs = time.nowMs;
    const isMoving = () => this.#route.place.replicas.some((id) => id === sourceId);
    const load = [
      this.#goOn('a write', isMoving, async () => {
        if (!(await this.#parts.producer.probe(this.#partition))) this.#fail('a write has failed meanwhile');
      }),
      this.#goOn('a read', isMoving, () => this.#parts.consumer.readAll()),
    ];
    while (isMoving() && this.#isRunning) {
      await this.#attempt('watched', () => this.#migrate({ sourceId, targetId, bytesPerSecondMax: BigInt(rate) }));
    }
    const tookMs = time.nowMs - beganMs;
    await Promise.all(load);
    const copied = Math.min(bytes, this.#bytesOn(targetId));
    const leastMs = ((copied - aheadBytes) * 1_000) / rate;
    // Each new leader gets its own initial burst.
    const isBound = leastMs > 0 && this.#route.place.leaderEpoch === place.leaderEpoch;
    if (isBound) this.#world.counts.add('move trial: held up by its bound');
    if (this.#isLate(tookMs, wantedMs + slackMs) || (isBound && tookMs < leastMs)) this.#fail(`it took ${tookMs} ms`);
  }

  /** Calls MigratePartition on the target broker, and waits until the reassignment completes. */
  async #migrate(move: {
    readonly sourceId: number;
    readonly targetId: number;
    readonly bytesPerSecondMax: bigint;
  }): Promise<void> {
    const process = new SimProcess({ name: 'mover', time: this.#world.scheduler.time });
    const transportAt = transportsOf(this.#world, process, clientAddress + clientNumberOf('move trial: mover'));
    const client = createClient(PartitionManagementService, transportAt(urlOf(internalListener + move.targetId)));
    const topicPartition = { topic: topicName, partition: this.#partition };
    for await (const { phase } of client.migratePartition({ version: apiVersion, topicPartition, ...move })) {
      this.#world.trace.note(`move: ${phase}`);
    }
  }

  /** Repeats `work`, and fails the run if any call takes too long. */
  async #goOn(what: string, isWanted: () => boolean, work: () => Promise<unknown>): Promise<void> {
    const { time } = this.#world.scheduler;
    while (isWanted() && this.#isRunning) {
      const beganMs = time.nowMs;
      await this.#attempt(what, work);
      const tookMs = time.nowMs - beganMs;
      if (this.#isLate(tookMs, standsStillMs)) this.#fail(`${what} took ${tookMs} ms meanwhile`);
      await this.#world.scheduler.time.pass(restMs);
    }
  }

  async #begin(replicas: readonly number[], bytesPerSecondMax = 0): Promise<void> {
    const wanted = [{ topic: topicName, partition: this.#partition, replicas }];
    const { reassignments } = this.#client.admin;
    await this.#attempt('begun', () => reassignments.start(wanted, { bytesPerSecondMax, timeoutMs }));
  }

  get #route(): Route {
    const { invariants, brokers } = this.#parts;
    const place = invariants.partitions.find(({ topic, partition }) => {
      return topic === topicName && partition === this.#partition;
    }) as WatchedPartition;
    const sourceId = place.replicas.findLast((id) => id !== place.leaderId) ?? 0;
    const free = brokers.seats.find(({ id }) => !place.replicas.some((each) => each === id));
    return { place, sourceId, targetId: free?.id };
  }

  #bytesOn(brokerId: number): number {
    const { node } = this.#parts.brokers.seat(brokerId).life ?? {};
    return node?.partitions.byName(topicName, this.#partition)?.log?.sizeBytes ?? 0;
  }

  /**
   * Corruption may surface only now. Each broker that the operator kills because of it is unavailable for a session
   * timeout, which does not count against the reassignment.
   */
  #isLate(tookMs: number, limitMs: number): boolean {
    const restarts = this.#parts.brokers.seats.filter(({ life }) => !this.#lives.includes(life)).length;
    const { sessionTimeoutMs, brokerHeartbeatMs } = this.#world.seed;
    return tookMs > limitMs + restarts * (sessionTimeoutMs + brokerHeartbeatMs);
  }

  get #isRunning(): boolean {
    return this.#world.failure === undefined;
  }

  async #until(isDone: () => boolean): Promise<void> {
    while (!isDone() && this.#isRunning) await this.#world.scheduler.time.pass(pauseMs);
  }

  async #attempt(what: string, work: () => Promise<unknown>): Promise<void> {
    await attempt(this.#world, `move trial: ${what}`, work);
  }

  #fail(text: string): void {
    this.#world.fail('liveness', 'a reassignment obeys its throttle and blocks no client', `${this.#step}: ${text}`);
  }
}
