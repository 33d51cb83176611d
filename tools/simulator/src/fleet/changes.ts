/**
 * Live changes that an operator makes during faults, one at a time and through the admin API: the topic's settings,
 * partition count and replication factor, the placement of coordinator logs, and which brokers are in service or
 * registered.
 */
import type { Client } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import { groupsTopic, transactionsTopic } from '@fleetmq/metadata';
import type { Random } from '@fleetmq/shared';
import type { SimBrokers } from './brokers.ts';
import type { FleetInvariants } from './checks/invariants.ts';
import { openClient } from './clients/open-client.ts';
import { attempt, oneOf, shuffledBrokers } from './operations.ts';
import type { WatchedPartition } from './partition-watch.ts';
import type { ChangeKind } from './seed.ts';
import { callsLastMs, clientNumberOf, type FleetWorld, topicName } from './world.ts';

const timeoutMs = 5_000;
/** The delay between attempts to cancel a drain after healing. */
const retryMs = 500;

export interface ChangeParts {
  readonly brokers: SimBrokers;
  readonly invariants: FleetInvariants;
}

export class LiveChanges {
  readonly #world: FleetWorld;
  readonly #parts: ChangeParts;
  readonly #random: Random;
  readonly #client: Client;
  /** The brokers that were asked to drain. */
  readonly #drained = new Set<number>();
  readonly #everDrained = new Set<number>();
  #isOver = false;

  constructor(world: FleetWorld, parts: ChangeParts) {
    this.#world = world;
    this.#parts = parts;
    this.#random = world.random('live changes');
    this.#client = openClient(world, clientNumberOf('changes'), true);
  }

  start(): void {
    const { scheduler, seed } = this.#world;
    if (seed.changes.length === 0) return;
    scheduler.time.after(exponential(this.#random, seed.changeEveryMs), () => {
      if (!this.#isOver) void this.#change(this.#any(seed.changes)).then(() => this.start());
    });
  }

  /** Stops making changes and returns all brokers to service. */
  rest(): void {
    this.#isOver = true;
    void this.#serveAgain();
    // A delayed drain request may arrive after its cancellation.
    this.#world.scheduler.time.after(callsLastMs, () => {
      for (const id of this.#everDrained) this.#drained.add(id);
      void this.#serveAgain();
    });
  }

  async #serveAgain(): Promise<void> {
    while (this.#drained.size > 0 && this.#world.failure === undefined) {
      for (const id of this.#drained) await this.#try('serve again', () => this.#cancelDrain(id));
      await this.#world.scheduler.time.pass(retryMs);
    }
  }

  async #change(kind: ChangeKind): Promise<void> {
    this.#world.trace.note(`change: ${kind}`);
    await this.#try(kind, this.#kinds[kind]);
  }

  #try(what: string, work: () => Promise<unknown>): Promise<void> {
    return attempt(this.#world, `change: ${what}`, work);
  }

  readonly #kinds: Record<ChangeKind, () => Promise<unknown>> = {
    'min-insync-replicas': () => this.#changeMinInsync(),
    cleanup: () => this.#changeCleanup(),
    partitions: async () => {
      const known = this.#parts.invariants.partitions.filter(({ topic }) => topic === topicName).length;
      if (known >= this.#world.seed.partitions) return;
      await this.#client.admin.topics.addPartitions(topicName, known + 1, { timeoutMs, force: true });
    },
    'replication-factor': () => this.#move(this.#anyPlace(topicName)),
    'coordinator-logs': () => this.#move(this.#anyPlace(this.#any([groupsTopic, transactionsTopic]))),
    drain: async () => {
      const [drained] = this.#drained;
      if (drained !== undefined) return this.#cancelDrain(drained);
      const id = 1 + Math.floor(this.#random.next() * this.#world.seed.brokers);
      // Record the drain first, because it may take effect even without a response.
      this.#drained.add(id);
      this.#everDrained.add(id);
      return this.#client.admin.drainBroker(id, { moveReplicas: this.#random.next() < 0.5, timeoutMs });
    },
    unregister: async () => {
      const away = this.#parts.brokers.seats.filter(({ life }) => life === undefined);
      if (away.length === 0) return;
      await this.#client.admin.unregisterBroker(this.#any(away).id, { force: true, timeoutMs });
    },
  };

  /** Changes the cluster default, which coordinator logs use, or sets or removes the topic's override. */
  #changeMinInsync(): Promise<unknown> {
    const { admin } = this.#client;
    const name = 'min.insync.replicas';
    const set = { [name]: this.#any(['1', '2']) };
    if (this.#random.next() < 0.3) return admin.clusterConfig.alter({ config: set, timeoutMs });
    const change = this.#any([{ config: set }, { config: set }, { remove: [name] }]);
    return admin.topics.configure(topicName, { ...change, timeoutMs });
  }

  async #cancelDrain(id: number): Promise<void> {
    await this.#client.admin.drainBroker(id, { cancel: true, timeoutMs });
    this.#drained.delete(id);
  }

  /** Changes the segment size, and turns retention and compaction on or off. */
  #changeCleanup(): Promise<unknown> {
    const { cleanup, retentionBytes } = this.#world.seed;
    const policy =
      cleanup === 'compact' ? { 'cleanup.policy': this.#any(['compact', 'delete', 'compact,delete']) } : {};
    const segments = { 'segment.bytes': this.#any(['4096', '8192', '65536']) };
    return this.#set({ ...policy, ...segments, 'retention.bytes': this.#any(['-1', String(retentionBytes)]) });
  }

  #set(set: Readonly<Record<string, string>>): Promise<unknown> {
    return this.#client.admin.topics.configure(topicName, { config: set, timeoutMs });
  }

  /** Reassigns the partition to two or more brokers, after cancelling any reassignment in progress. */
  async #move(place: WatchedPartition | undefined): Promise<void> {
    if (place === undefined) return;
    const { reassignments } = this.#client.admin;
    const ranked = shuffledBrokers(this.#world, this.#random);
    const replicas = ranked.slice(0, 2 + Math.floor(this.#random.next() * (ranked.length - 1)));
    const { topic, partition, move } = place;
    if (move !== undefined) await reassignments.cancel(move.reassignmentId, { timeoutMs });
    await reassignments.start([{ topic, partition, replicas }], { timeoutMs });
  }

  #anyPlace(topic: string): WatchedPartition | undefined {
    return this.#any(this.#parts.invariants.partitions.filter((each) => each.topic === topic));
  }

  #any<Value>(values: readonly Value[]): Value {
    return oneOf(this.#random, values);
  }
}
