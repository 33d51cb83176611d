/**
 * The history trial in which single nodes with `backup.restore-on-start` succeed each other on empty disks. The previous one has
 * stopped, has crashed, still runs, or runs without its store, and a successor may die while it restores.
 */
import { isDomainError, type Random } from '@fleetmq/shared';
import { oneOf } from '../operations.ts';
import { type FleetWorld, topicName } from '../world.ts';
import { smallTiered } from './clone-trial.ts';
import { Site } from './site.ts';

const endings = ['stops', 'crashes', 'runs', 'loses the store'] as const;

export class TakeoverTrial {
  step = 'the first server starts';
  readonly #world: FleetWorld;
  readonly #sites: DisposableStack;
  readonly #random: Random;
  readonly #objects = new Map<string, Uint8Array>();
  /** The server whose restore has ended last. */
  #serving: Site | undefined;
  /** Every value that may be in the topic, in order, and those that must be. */
  #sent: string[] = [];
  readonly #required = new Set<string>();
  #values = 0;

  constructor(world: FleetWorld, sites: DisposableStack) {
    this.#world = world;
    this.#sites = sites;
    this.#random = world.random('takeover');
  }

  async run(): Promise<void> {
    let server = await this.#serve('server 0');
    const config = this.#random.next() < 0.5 ? smallTiered : {};
    await server.admin.topics.create(topicName, { partitions: 1, replicationFactor: 1, config });
    for (let number = 1; number <= 3; number++) {
      for (let left = 10; left > 0; left--) await this.#write(server, true);
      await server.sync();
      server = await this.#replace(server, `server ${number}`);
      await this.#expectRecords(server);
    }
  }

  async #replace(old: Site, name: string): Promise<Site> {
    const { counts, scheduler } = this.#world;
    const ending = oneOf(this.#random, endings);
    const isKept = ending === 'stops' || ending === 'runs';
    counts.add(`takeover: the previous server ${ending}`);
    this.step = `${name} replaces one that ${ending}`;
    await this.#write(old, isKept);
    if (ending === 'stops') await old.brokers.stop(old.brokers.seat(1));
    if (ending === 'stops' || ending === 'crashes') old.kill();
    old.store.isCutOff = ending === 'loses the store';
    let isWriting = ending === 'runs' || ending === 'loses the store';
    const writing = (async (): Promise<void> => {
      for (; isWriting; await scheduler.time.pass(200)) await this.#write(old, isKept);
    })();
    if (this.#random.next() < 0.3) await this.#abandon(`${name}, which dies`);
    const server = await this.#serve(name);
    await scheduler.time.pass(1_000);
    isWriting = false;
    await writing;
    old.kill();
    return server;
  }

  async #abandon(name: string): Promise<void> {
    const site = await this.#start(name);
    site.restoreOnStart().catch(() => undefined);
    await this.#world.scheduler.time.pass(this.#random.next() * 6_000);
    site.kill();
    this.#world.counts.add('takeover: successors that died');
  }

  async #serve(name: string): Promise<Site> {
    const site = await this.#start(name);
    await site.restoreOnStart();
    this.#serving = site;
    return site;
  }

  #start(name: string): Promise<Site> {
    return this.#sites.use(new Site(this.#world, name, this.#objects)).start();
  }

  async #write(site: Site, isKept: boolean): Promise<void> {
    const value = `v${this.#values++}`;
    const wasReplaced = this.#serving !== site;
    this.#sent.push(value);
    try {
      await site.client.producer({ deliveryTimeoutMs: 2_000 }).send(topicName, value.padEnd(900));
      if (isKept) this.#required.add(value);
      if (wasReplaced) this.#world.fail('safety', 'only one server accepts writes', `${site.name} accepted ${value}`);
    } catch (error) {
      if (!isDomainError(error)) throw error;
    }
  }

  async #expectRecords(server: Site): Promise<void> {
    this.step = `${server.name} is read`;
    const values = (await server.values()).map((value) => value.trimEnd());
    const expected = this.#sent.filter((value) => this.#required.has(value) || values.includes(value));
    const text = `${server.name} has ${values}, not ${expected}`;
    if (values.join() !== expected.join())
      this.#world.fail('safety', 'a successor has what its predecessor backed up or handed over', text);
    this.#sent = values;
    for (const value of values) this.#required.add(value);
  }
}
