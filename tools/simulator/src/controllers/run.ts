/**
 * One run of the "controllers" scenario, with a quorum, brokers and operators. A fault phase tests safety, and a healed
 * phase then requires all nodes to converge within a time limit (liveness, P25). The seed determines everything.
 */
import { type Logger, silentLogger } from '@fleetmq/shared';
import type { RunResult } from '../run-result.ts';
import { newWorld, resultOf, watchingRejections } from '../run-world.ts';
import { playScript } from '../script.ts';
import { controllersSeed, type SeedPart } from '../seed.ts';
import { SimBroker } from './brokers.ts';
import { SimClient } from './clients.ts';
import { type ClusterTwists, SimCluster } from './cluster.ts';
import { describeConfState } from './configurations.ts';
import { Faults } from './faults.ts';
import { History } from './history.ts';
import { Invariants } from './invariants.ts';
import { MemberHistory } from './member-history.ts';
import { SimOperator } from './operators.ts';
import { Settlement } from './settlement.ts';
import { type ControllersScript, ControllersStage } from './stage.ts';
import { Survival } from './survival.ts';
import type { World } from './world.ts';

export interface RunOptions {
  readonly seed: number;
  /** Prints every event. */
  readonly print?: ((line: string) => void) | undefined;
  readonly logger?: Logger | undefined;
  /** What a mutant changes. */
  readonly twists?: ClusterTwists;
  /** Overrides the values drawn from the seed. */
  readonly fixed?: SeedPart | undefined;
  /** Replaces the seed's random faults. */
  readonly script?: ControllersScript | undefined;
}

export async function runControllers(options: RunOptions): Promise<RunResult> {
  const run = new Run(options);
  return watchingRejections(run.world, () => run.run(options.script));
}

class Run {
  readonly world: World;
  readonly #cluster: SimCluster;
  readonly #invariants: Invariants;
  readonly #clients: readonly SimClient[];
  readonly #brokers: readonly SimBroker[];
  readonly #operator: SimOperator;
  readonly #settlement: Settlement;
  readonly #faults: Faults;
  #isProbed = false;
  #lookAtMs = 0;

  constructor({ seed: number, print, logger = silentLogger, twists = {}, fixed = {} }: RunOptions) {
    const seed = { ...controllersSeed(number), ...fixed };
    this.world = newWorld(seed, { print, observe: (seen) => this.#invariants.observeMessage(seen) });
    const { world } = this;
    const memberHistory = new MemberHistory(world);
    this.#invariants = new Invariants(world, memberHistory);
    const { reference } = this.#invariants;
    const history = new History(world, reference);
    const cluster = new SimCluster(world, this.#invariants, { twists, logger });
    this.#cluster = cluster;
    const controllerIds = cluster.seats.map(({ id }) => id);
    this.#clients = numbers(seed.clients).map((each) => new SimClient(world, history, { number: each, controllerIds }));
    this.#brokers = numbers(seed.brokers).map((id) => new SimBroker(world, { reference, history, controllerIds }, id));
    const survival = new Survival(cluster, this.#invariants, memberHistory);
    this.#operator = new SimOperator(world, { cluster, reference, history: memberHistory, survival });
    const operator = seed.operators === 'none' ? undefined : this.#operator;
    this.#settlement = new Settlement({ cluster, invariants: this.#invariants, survival, operator });
    this.#faults = new Faults(world, { cluster, brokers: this.#brokers, survival });
  }

  async run(script: ControllersScript | undefined): Promise<RunResult> {
    const { world } = this;
    const { seed, scheduler } = world;
    const startup = world.random('start');
    for (const seat of this.#cluster.seats) {
      const delayMs = seed.lockstep ? 0 : startup.next() * 300;
      scheduler.time.after(delayMs, () => this.#cluster.start(seat));
    }
    for (const broker of this.#brokers) broker.start();
    for (const client of this.#clients) client.start();
    if (seed.operators !== 'none') this.#operator.start();
    const look = (): boolean => {
      this.#invariants.look();
      return world.failure !== undefined;
    };
    if (script === undefined) {
      this.#faults.start();
      await scheduler.run(seed.faultsMs, look);
    } else {
      const parts = { cluster: this.#cluster, brokers: this.#brokers, operator: this.#operator };
      const playing = script(new ControllersStage(world, parts));
      await playScript(world, playing, (untilMs, isDone) => scheduler.run(untilMs, () => look() || isDone()));
    }
    if (world.failure === undefined) await this.#heal(look);
    return this.#result();
  }

  async #heal(look: () => boolean): Promise<void> {
    const { world } = this;
    const { seed, scheduler } = world;
    const healedMs = scheduler.time.nowMs;
    const deadlineMs = healedMs + seed.healMs;
    this.#faults.heal();
    for (const each of [...this.#clients, ...this.#brokers, this.#operator]) each.rest();
    void this.#probe();
    const isDone = await scheduler.run(deadlineMs, () => look() || this.#hasConverged());
    if (isDone) {
      world.counts.add('converged after ms', Math.round(scheduler.time.nowMs - healedMs));
      for (const broker of this.#brokers) broker.compare();
      for (const node of this.#cluster.nodes) {
        if (node.stateMachine.appliedIndex > 0)
          this.#invariants.reference.compareNode(node, 'equal state at equal index');
      }
    } else {
      world.fail('liveness', 'the cluster recovers within a bounded time', this.#describe());
    }
  }

  /** Retries until a write and a read succeed in the healed cluster. */
  async #probe(): Promise<void> {
    const client = this.#clients[0] as SimClient;
    while (!this.#isProbed && this.world.failure === undefined) {
      this.#isProbed = await client.probe().catch(() => false);
    }
  }

  #hasConverged(): boolean {
    const { nowMs } = this.world.scheduler.time;
    if (!this.#isProbed || nowMs < this.#lookAtMs) return false;
    this.#lookAtMs = nowMs + 50;
    return this.#wants() === undefined;
  }

  /** Describes the first unmet convergence condition. */
  #wants(): string | undefined {
    if (!this.#isProbed) return 'a write has no response';
    const leaders = this.#cluster.nodes.filter(({ leadership }) => leadership.isReady);
    if (leaders.length !== 1) return `${leaders.length} controllers lead`;
    return this.#settlement.wants() ?? this.#wantsOfBrokers();
  }

  #wantsOfBrokers(): string | undefined {
    const { reference } = this.#invariants;
    for (const broker of this.#brokers) {
      const { brokerId, version } = broker;
      const state = reference.image.brokers().find((each) => each.brokerId === brokerId)?.state;
      if (state === undefined || state === 'fenced') return `broker ${brokerId} is ${state ?? 'not registered'}`;
      if (version !== reference.image.version) return `broker ${brokerId} is at version ${version}`;
    }
    return undefined;
  }

  #describe(): string {
    const lines = this.#cluster.seats.map(({ id, life }) => {
      const status = life?.node?.driver.status();
      if (status === undefined) return `controller ${id} is ${life === undefined ? 'down' : 'starting'}`;
      const { role, term, lead, commit, applied, lastIndex } = status;
      return `controller ${id}: ${role}, term ${term}, leader ${lead}, log ${lastIndex}, commit ${commit}, applied ${applied}`;
    });
    const { confState } = this.#invariants.reference.configurations.newest;
    return [this.#wants() ?? 'recovered, but too late', `members ${describeConfState(confState)}`, ...lines].join('; ');
  }

  #result(): RunResult {
    const { counts } = this.world;
    for (const [name, count] of Object.entries(this.#cluster.diskCounters)) counts.add(`disk: ${name}`, count);
    counts.add('invariants looked at', this.#invariants.checks);
    counts.add('entries committed', this.#invariants.reference.appliedIndex);
    return resultOf(this.world, [
      'elections won',
      'entries committed',
      'linearizable reads',
      'changes seen by watchers',
    ]);
  }
}

function numbers(count: number): readonly number[] {
  return Array.from({ length: count }, (_, position) => position + 1);
}
