/**
 * One of several small clusters that share a store. Each has its own network, and knows what its backup should hold.
 * The fleet's invariants do not apply, because a cluster on older disks breaks them by design.
 */

import { type Client, codec } from '@fleetmq/client';
import type { MemoryDisk } from '@fleetmq/log/testing';
import type { MetadataImage, PartitionImage } from '@fleetmq/metadata';
import { silentLogger } from '@fleetmq/shared';
import { SimCluster } from '../../controllers/cluster.ts';
import { Reference } from '../../controllers/reference.ts';
import { withOwnNetwork } from '../../run-world.ts';
import type { BrokerLife } from '../broker-seat.ts';
import { type FleetTwists, SimBrokers } from '../brokers.ts';
import { openClient } from '../clients/open-client.ts';
import { SimGateway } from '../gateway.ts';
import { insist, oneOf } from '../operations.ts';
import type { BackupSeed } from '../seed.ts';
import { clientListener, clientNumberOf, type FleetWorld, internalListener, topicName } from '../world.ts';
import { SimStore } from './store.ts';

/** All disks of a cluster at one moment, and what they hold. */
export interface Snapshot {
  readonly disks: readonly MemoryDisk[];
  readonly content: readonly string[];
}

export const siteChanges = ['record', 'topic', 'quota'] as const;
export type SiteChange = (typeof siteChanges)[number];

const ignore = (): void => undefined;

export class Site implements Disposable {
  readonly name: string;
  readonly store: SimStore;
  readonly brokers: SimBrokers;
  readonly client: Client;
  readonly admin: Client['admin'];
  /** The record values, topic names and quotas' client IDs. Each names the cluster that added it. */
  content: string[];
  /** The number of restore points that it has tried to write. */
  points = 0;
  #changes = 0;
  readonly #world: FleetWorld;
  readonly #cluster: SimCluster;
  readonly #gateway: SimGateway;

  constructor(shared: FleetWorld, name: string, objects: Map<string, Uint8Array>, snapshot?: Snapshot) {
    const random: FleetWorld['random'] = (stream) => shared.random(`${name}: ${stream}`);
    const world = withOwnNetwork(shared, random, { keepaliveMs: shared.seed.keepaliveMs });
    const reference = new Reference(world);
    const watcher = { started: ignore, ended: ignore };
    const plain = { twists: {}, logger: silentLogger };
    const client = openClient(world, clientNumberOf('backup operator'), true);
    const onSent = (key: string): void => {
      if (key.includes('/points/')) this.points++;
    };
    this.name = name;
    this.store = new SimStore(world, world.seed.backup as BackupSeed, objects);
    this.store.watcher = { onSent };
    this.admin = client.admin;
    this.content = [...(snapshot?.content ?? [])];
    this.#world = world;
    this.#cluster = new SimCluster(world, watcher, plain);
    const twists: FleetTwists = { ports: (ports) => ({ ...ports, location: async () => name }) };
    const store = world.seed.backup && this.store;
    this.brokers = new SimBrokers(world, { ...plain, twists, watcher, reference, store });
    this.#gateway = new SimGateway(world, reference);
    this.client = client;
    for (const [index, seat] of this.#seats.entries()) seat.memory = snapshot?.disks[index] ?? seat.memory;
  }

  get clusterId(): string {
    return this.#image?.cluster.clusterId ?? '';
  }

  get metadataVersion(): number {
    return this.#gateway.watch?.version ?? 0;
  }

  get #image(): MetadataImage | undefined {
    const { watch } = this.#gateway;
    return watch?.isLoaded ? watch.image : undefined;
  }

  /** The main topic's only partition. */
  get partition(): PartitionImage | undefined {
    const image = this.#image;
    const topic = image?.topicByName(topicName);
    return topic && image?.partitions(topic.topicId)[0];
  }

  topicIdOf(name: string): string | undefined {
    return this.#image?.topicByName(name)?.topicId;
  }

  /** Drops what a broker sends to the other brokers and the controllers. */
  cutOff(id: number): Disposable {
    const { network } = this.#world;
    for (const seat of this.#cluster.seats) network.cut(clientListener + id, seat.id);
    for (const seat of this.brokers.seats) network.cut(clientListener + id, internalListener + seat.id);
    return { [Symbol.dispose]: () => network.healAll() };
  }

  /** Starts the nodes that are down, and waits until all brokers are in service. */
  async start(): Promise<this> {
    const { seats } = this.brokers;
    for (const seat of this.#cluster.seats) this.#cluster.start(seat);
    for (const seat of seats) this.brokers.start(seat);
    this.#gateway.start();
    while (!seats.every(({ life }) => life?.node?.link.state === 'active')) await this.#world.scheduler.time.pass(100);
    return this;
  }

  restartCoordinator(): Promise<void> {
    return this.restart(1);
  }

  /** Stops or crashes a broker, sometimes for long enough that another one takes over. */
  async restart(id: number): Promise<void> {
    const { scheduler, seed } = this.#world;
    const random = this.#world.random(`restart at ${scheduler.time.nowMs}`);
    const [seat, kind] = [this.brokers.seat(id), oneOf(random, ['stop', 'kill', 'power-loss'] as const)];
    if (kind === 'stop') await this.brokers.stop(seat);
    else this.brokers.crash(seat, kind);
    await scheduler.time.pass(random.next() * 2 * seed.sessionTimeoutMs);
    await this.start();
  }

  async change(kind: SiteChange, value = `${this.name}-${kind}-${this.#changes++}`): Promise<void> {
    const { admin } = this;
    const options = { partitions: 1, replicationFactor: this.#world.seed.brokers, ifNotExists: true };
    if (kind === 'record') await this.client.producer().send({ topic: topicName, value });
    else if (kind === 'topic') await insist(this.#world, () => admin.topics.create(value, options));
    else await insist(this.#world, () => admin.quotas.set({ clientId: value, produceBytesPerSecond: 1_000_000 }));
    this.content.push(value);
  }

  /** Afterwards, no log differs from its backup. */
  async recreateTopic(): Promise<void> {
    await insist(this.#world, () => this.admin.topics.delete(topicName), 'TOPIC_NOT_FOUND');
    this.content = this.content.filter((value) => value !== topicName && !value.includes('-record-'));
    await this.change('topic', topicName);
  }

  /** What `fleetmq server` does before it opens its port. */
  async restoreOnStart(): Promise<void> {
    const { node, ending } = this.brokers.seat(1).life as BrokerLife;
    await node?.backup.restoreOnStart({ isOpenByDefault: false, refusesSecured: false }, ending.signal);
  }

  /** Reads the main topic. */
  async values(): Promise<string[]> {
    const consumer = this.client.consumer({ topic: topicName, from: 'earliest', until: 'end', value: codec.string });
    const values: string[] = [];
    for await (const { value } of consumer) values.push(value ?? '');
    return values;
  }

  sync(): Promise<void> {
    return insist(this.#world, () => this.admin.backup.sync());
  }

  snapshot(): Snapshot {
    return { disks: this.#seats.map(({ memory }) => memory.clone()), content: [...this.content] };
  }

  kill(): void {
    for (const seat of this.brokers.seats) this.brokers.crash(seat, 'kill');
    for (const seat of this.#cluster.seats) this.#cluster.crash(seat, 'kill');
    this.#gateway.kill();
  }

  [Symbol.dispose](): void {
    this.#world.network.close();
  }

  get #seats(): { memory: MemoryDisk }[] {
    return [...this.#cluster.seats, ...this.brokers.seats];
  }
}
