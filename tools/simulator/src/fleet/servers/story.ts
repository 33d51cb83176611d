/**
 * What the operator of the "servers" scenario does: grow one server to three, and replace one of them. The operator only
 * invites and removes servers, and follows the advice of a refusal. Everything else is left to the planner.
 */
import type { Client } from '@fleetmq/client';
import { isDomainError, type Random } from '@fleetmq/shared';
import { openClient } from '../clients/open-client.ts';
import { SimGateway } from '../gateway.ts';
import { oneOf } from '../operations.ts';
import type { FleetWorld } from '../world.ts';
import { type Ailment, Bluff } from './bluff.ts';
import type { Machines } from './machines.ts';
import { Writers } from './writers.ts';

export interface Plot {
  /** The server that is replaced. */
  readonly victim: number;
  readonly isVictimDead: boolean;
  /** The removal starts while the first replicas are still being copied. */
  readonly interruptsGrowth: boolean;
  readonly joinsFirst: boolean;
  /** One more machine is admitted, and never starts. */
  readonly hasAbsentee: boolean;
  /** The faults under which the verdict is tried, one after the other. */
  readonly ailments: readonly Ailment[];
}

const partitions = 2;

export class Story {
  /** The liveness check that fails if the run ends now. */
  goal = 'a single server accepts writes';
  /** The last error or activity that the operator has seen. */
  lastSeen = '';
  readonly #world: FleetWorld;
  readonly #machines: Machines;
  readonly #admin: Client['admin'];
  readonly #writers: Writers;

  constructor(world: FleetWorld, machines: Machines) {
    const client = openClient(world, 1, true);
    this.#world = world;
    this.#machines = machines;
    this.#admin = client.admin;
    this.#writers = new Writers(world, client);
  }

  async play(plot: Plot): Promise<void> {
    const { reference } = this.#machines.invariants;
    this.#machines.start(1);
    new SimGateway(this.#world, reference).start();
    await this.#createTopic('first');
    await this.#writers.progress();
    await this.#loseSecondServer();
    this.goal = 'three servers converge';
    const faults = this.#injectFaults(this.#world.random('faults'));
    await this.#join(3);
    if (plot.hasAbsentee) await this.#admit(4);
    while (!reference.image.cluster.servers?.hasGrown) await this.#pass(100);
    await (plot.interruptsGrowth ? this.#pass(1_000) : this.#converge());
    this.goal = 'a server is replaced';
    await this.#replace(plot);
    await faults;
    await this.#converge();
    this.goal = 'a queue and a group can be used';
    await this.#retry(() => this.#writers.addCoordinated('first'));
    const operator = { list: () => this.#list(), createTopic: (name: string) => this.#createTopic(name) };
    const bluff = new Bluff(this.#world, this.#machines, this.#writers, operator);
    for (const ailment of plot.ailments) await bluff.call(ailment);
    await bluff.call('none');
    await this.#retry(() => this.#writers.verify());
  }

  async #loseSecondServer(): Promise<void> {
    this.goal = 'losing the second of two servers stops nothing';
    await this.#join(2);
    while (!(await this.#list()).servers.every(({ state }) => state === 'member')) await this.#pass(500);
    await this.#pass(2_000);
    await this.#createTopic('second');
    this.#machines.switchOff(2);
    await this.#retry(() => this.#admin.topics.addPartitions('first', partitions + 1));
    this.#writers.add('first', partitions);
    await this.#writers.progress();
    this.#machines.start(2);
  }

  async #replace({ victim, isVictimDead, joinsFirst, hasAbsentee }: Plot): Promise<void> {
    const replacement = hasAbsentee ? 5 : 4;
    const { configurations } = this.#machines.invariants.reference;
    while (configurations.newest.confState.votersOutgoing.length > 0) await this.#pass(100);
    if (joinsFirst) await this.#join(replacement);
    if (isVictimDead) {
      this.#machines.switchOff(victim);
      while (this.#machines.invariants.reference.image.brokers()[victim - 1]?.state !== 'fenced') await this.#pass(100);
    }
    await this.#createTopic('third');
    await this.#remove(victim);
    if (hasAbsentee) await this.#remove(4);
    if (!joinsFirst) await this.#join(replacement);
  }

  async #remove(id: number): Promise<void> {
    this.#machines.history.asks('remove', id, 0);
    await this.#retry(() =>
      this.#admin.servers.remove(id).catch((error: unknown) => {
        if (isDomainError(error) && error.code === 'NOT_ENOUGH_REPLICAS') this.#machines.start(id);
        throw error;
      }),
    );
    while ((await this.#list()).servers.some((each) => each.id === id)) await this.#pass(1_000);
    this.#world.counts.add('servers removed');
  }

  /** Judges by the committed metadata, and not by the planner's own report. */
  async #converge(): Promise<void> {
    const { reference } = this.#machines.invariants;
    const isDone = (): boolean => {
      const { image, configurations } = reference;
      const all = image.topics().flatMap(({ topicId }) => image.partitions(topicId));
      const led = [...this.#machines.inUse].map((id) => all.filter(({ leaderId }) => leaderId === id).length);
      const isReplicated = all.every(({ inSyncReplicas, move }) => inSyncReplicas.length === 3 && move === undefined);
      return (
        isReplicated && configurations.newest.confState.voters.length === 3 && Math.max(...led) - Math.min(...led) <= 1
      );
    };
    while ((await this.#list()).activity !== '' || !isDone()) await this.#pass(1_000);
  }

  async #injectFaults(random: Random): Promise<void> {
    const { scheduler, seed, network } = this.#world;
    const machines = this.#machines;
    for (const endMs = scheduler.time.nowMs + seed.faultsMs; scheduler.time.nowMs < endMs;) {
      await this.#pass(2 * random.next() * seed.faultEveryMs);
      const id = oneOf(random, [...machines.inUse]);
      const kind = oneOf(random, ['kill', 'power-loss', 'isolate'] as const);
      if (kind === 'isolate') machines.isolate(id);
      else machines.crash(id, kind);
      await this.#pass(2 * random.next() * seed.faultLastsMs);
      network.healAll();
      if (machines.inUse.has(id)) machines.start(id);
    }
  }

  async #createTopic(name: string): Promise<void> {
    await this.#retry(() => this.#admin.topics.create(name, { partitions, ifNotExists: true }));
    for (let partition = 0; partition < partitions; partition++) this.#writers.add(name, partition);
  }

  async #join(id: number): Promise<void> {
    await this.#admit(id);
    this.#machines.start(id);
  }

  async #admit(id: number): Promise<void> {
    const { invitation } = await this.#retry(() => this.#admin.servers.invite());
    await this.#retry(() => this.#machines.admit(id, invitation));
  }

  async #list(): ReturnType<Client['admin']['servers']['list']> {
    const listing = await this.#retry(() => this.#admin.servers.list());
    this.lastSeen = listing.activity;
    return listing;
  }

  async #retry<Result>(call: () => Promise<Result>): Promise<Result> {
    for (;;) {
      try {
        return await call();
      } catch (error) {
        if (!isDomainError(error)) throw error;
        this.lastSeen = error.message;
        await this.#pass(500);
      }
    }
  }

  #pass(ms: number): Promise<void> {
    return this.#world.scheduler.time.pass(ms);
  }
}
