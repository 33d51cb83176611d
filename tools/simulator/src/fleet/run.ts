/**
 * One run of the "fleet" scenario, with controllers, brokers, a gateway and clients. A fault phase tests safety. In the
 * healed phase that follows, every partition must accept writes, its replicas must converge, and every acknowledged
 * record must be readable (P25). The seed determines everything.
 */
import { type Logger, silentLogger } from '@fleetmq/shared';
import { SimCluster } from '../controllers/cluster.ts';
import { Invariants } from '../controllers/invariants.ts';
import { MemberHistory } from '../controllers/member-history.ts';
import { describeError } from '../failure.ts';
import type { RunResult } from '../run-result.ts';
import { newWorld, resultOf, watchingRejections } from '../run-world.ts';
import { playScript } from '../script.ts';
import { simulatedConnections } from './access/identities.ts';
import { SecuredWorkload } from './access/workload.ts';
import type { BackendsSeedPart } from './backends/seed.ts';
import { BackendWorkload } from './backends/workload.ts';
import { restoreDisasters } from './backup/disasters.ts';
import { playHistoryTrial } from './backup/histories.ts';
import { SimStore } from './backup/store.ts';
import { BackupWatch } from './backup/watch.ts';
import { type FleetTwists, SimBrokers } from './brokers.ts';
import { LiveChanges } from './changes.ts';
import { Convergence, type Phase } from './checks/convergence.ts';
import { CoordinatorStates } from './checks/coordinator-states.ts';
import { DeletedKeys } from './checks/deleted-keys.ts';
import { Deletions } from './checks/deletions.ts';
import { GroupLedger } from './checks/group-ledger.ts';
import { FleetHistory } from './checks/history.ts';
import { FleetInvariants } from './checks/invariants.ts';
import { SimConsumer, SimProducer } from './clients/clients.ts';
import { KeyedCaller } from './clients/keyed-caller.ts';
import { LateTopic } from './clients/late-topic.ts';
import { SimMember } from './clients/members.ts';
import { OffsetAuditor } from './clients/offset-auditor.ts';
import { OffsetResets } from './clients/offset-resets.ts';
import { ProgramWatcher, SimProgram } from './clients/programs.ts';
import { RemadeTopic } from './clients/remade-topic.ts';
import { SimTransactor } from './clients/transactions.ts';
import { ControllerChanges } from './controller-changes.ts';
import { FleetFaults } from './faults.ts';
import { SimGateway } from './gateway.ts';
import type { HealthSeedPart } from './health/seed.ts';
import { HealthWorkload } from './health/workload.ts';
import { IllnessFaults } from './illness/faults.ts';
import type { IllnessSeedPart } from './illness/seed.ts';
import { illnessScript } from './illness/trials.ts';
import { KafkaWorkload } from './kafka/workload.ts';
import { MoveTrial } from './move-trial.ts';
import { FleetOperator } from './operator.ts';
import type { QueuesSeedPart } from './queues/seed.ts';
import { instrumentQueues, type StorageSeed } from './queues/storage.ts';
import { countWarnings } from './queues/trials/purge.ts';
import { QueueWorkload } from './queues/workload.ts';
import { playRepairTrial } from './repair/trial.ts';
import { type RoomsSeedPart, shrinkKeyIndexes } from './rooms/seed.ts';
import { RoomWorkload } from './rooms/workload.ts';
import { fleetSeed } from './seed.ts';
import { type FleetScript, Stage } from './stage.ts';
import { startAtLevel } from './start-level.ts';
import type { StubsSeedPart } from './stubs/seed.ts';
import { StubWorkload } from './stubs/workload.ts';
import type { TablesSeedPart } from './tables/seed.ts';
import { TableWorkload } from './tables/workload.ts';
import { ThrottledMoves } from './throttled-moves.ts';
import type { TieringSeedPart } from './tiering/seed.ts';
import { playTieringTrial } from './tiering/trials.ts';
import { TieringWorkload } from './tiering/workload.ts';
import { type FleetWorld, firstMember, firstProgram, firstTransactor, outputName } from './world.ts';

export interface FleetRunOptions {
  readonly seed: number;
  /** Prints every event. */
  readonly print?: ((line: string) => void) | undefined;
  readonly logger?: Logger | undefined;
  /** What a mutant changes. */
  readonly twists?: FleetTwists;
  /** Overrides the values drawn from the seed. */
  readonly fixed?:
    | Partial<
        QueuesSeedPart &
          TablesSeedPart &
          IllnessSeedPart &
          TieringSeedPart &
          BackendsSeedPart &
          StubsSeedPart &
          HealthSeedPart &
          RoomsSeedPart & {
            /** For a script that has its own queue instead of the workload's. */
            readonly queueStorage: StorageSeed;
          }
      >
    | undefined;
  /** Replaces the seed's random faults. */
  readonly script?: FleetScript | undefined;
}

/** The deadline for creating the topic. Faults start only once it exists. */
const topicByMs = 30_000;

export async function runFleet(options: FleetRunOptions): Promise<RunResult> {
  using _indexes = shrinkKeyIndexes(options.fixed?.rooms);
  const run = new FleetRun(options);
  using _queues = run.instrumentQueues(options.fixed?.queue ?? options.fixed?.queueStorage);
  using _warnings = countWarnings(run.world, options.fixed?.queue);
  using _level = startAtLevel(run.world.seed.upgrade);
  return await watchingRejections(run.world, async () => {
    try {
      return await run.run(options);
    } catch (error) {
      // An assertion failed during an event, or virtual time is stuck.
      run.world.fail('crash', 'an assertion failed', describeError(error));
      return run.result();
    }
  });
}

function seedOf({ seed, fixed = {} }: FleetRunOptions) {
  const drawn = { ...fleetSeed(seed), ...fixed };
  return { ...drawn, transforms: drawn.kafkaClients !== undefined || (drawn.transforms && drawn.groupMembers > 0) };
}

class FleetRun {
  readonly world: FleetWorld;
  readonly #controllerInvariants: Invariants;
  readonly #invariants: FleetInvariants;
  readonly #states: CoordinatorStates;
  readonly #cluster: SimCluster;
  readonly #brokers: SimBrokers;
  readonly #gateway: SimGateway;
  readonly #history: FleetHistory;
  readonly #operator: FleetOperator;
  readonly #deletions: Deletions;
  readonly #deletedKeys: DeletedKeys;
  readonly #faults: FleetFaults;
  readonly #illness: IllnessFaults;
  readonly #changes: LiveChanges;
  readonly #controllerChanges: ControllerChanges | undefined;
  readonly #throttledMoves: ThrottledMoves | undefined;
  readonly #remade: RemadeTopic | undefined;
  readonly #keyedCaller: KeyedCaller | undefined;
  readonly #producers: readonly SimProducer[];
  readonly #consumers: readonly SimConsumer[];
  readonly #transactors: readonly SimTransactor[];
  readonly #group: GroupLedger;
  readonly #auditor: OffsetAuditor;
  readonly #members: readonly SimMember[];
  readonly #programGroup: GroupLedger;
  readonly #programWatcher: ProgramWatcher;
  readonly #programs: readonly SimProgram[];
  readonly #lateTopic: LateTopic | undefined;
  readonly #resets: OffsetResets | undefined;
  readonly #secured: SecuredWorkload | undefined;
  readonly #kafka: KafkaWorkload | undefined;
  readonly #queue: QueueWorkload | undefined;
  readonly #table: TableWorkload | undefined;
  readonly #backend: BackendWorkload | undefined;
  readonly #stubs: StubWorkload | undefined;
  readonly #health: HealthWorkload | undefined;
  readonly #rooms: RoomWorkload | undefined;
  readonly #store: SimStore | undefined;
  readonly #backup: BackupWatch | undefined;
  readonly #tiering: TieringWorkload | undefined;
  readonly #script: FleetScript | undefined;

  constructor({ print, twists = {}, logger = silentLogger, ...options }: FleetRunOptions) {
    const seed = seedOf(options);
    this.world = this.#newWorld(seed, print);
    this.#script = options.script ?? (seed.illnessTrial && illnessScript(seed.illnessTrial));
    const { world } = this;
    const memberHistory = new MemberHistory(world);
    const invariants = new Invariants(world, memberHistory);
    const { reference } = invariants;
    this.#controllerInvariants = invariants;
    this.#cluster = new SimCluster(world, invariants, { twists: {}, logger });
    const deletions = new Deletions(world, () => this.#brokers.seats);
    this.#deletions = deletions;
    this.#invariants = new FleetInvariants(world, { reference, deletions, seats: () => this.#brokers.seats });
    this.#states = new CoordinatorStates(world, () => this.#brokers.seats);
    const store = seed.backup && new SimStore(world, seed.backup);
    this.#store = store;
    this.#brokers = new SimBrokers(world, { twists, logger, watcher: this.#invariants, reference, store });
    const { seats } = this.#brokers;
    const stored = store && { store, seats, reference, deletions, lost: this.#invariants.lost };
    this.#backup = stored && new BackupWatch(world, stored);
    const tiered = stored && this.#backup && { ...stored, ledger: this.#backup.ledger };
    this.#tiering = seed.tiering && tiered && new TieringWorkload(world, seed.tiering, tiered);
    this.#gateway = new SimGateway(world, reference);
    this.#deletedKeys = new DeletedKeys(world, () => this.#brokers.seats);
    this.#history = new FleetHistory(world, this.#invariants, deletions, this.#deletedKeys);
    this.#operator = new FleetOperator(world, deletions);
    const watchers = { brokers: this.#brokers, gateway: this.#gateway };
    const targets = { ...watchers, cluster: this.#cluster, operator: this.#operator };
    this.#faults = new FleetFaults(world, { ...targets, invariants: this.#invariants });
    this.#illness = new IllnessFaults(world, { ...seed, seats, reference });
    this.#changes = new LiveChanges(world, { brokers: this.#brokers, invariants: this.#invariants });
    const controllers = { cluster: this.#cluster, invariants, history: memberHistory, ...watchers };
    this.#controllerChanges = seed.operators === 'none' ? undefined : new ControllerChanges(world, controllers);
    this.#throttledMoves = seed.throttlesMoves ? new ThrottledMoves(world, this.#invariants) : undefined;
    this.#remade = seed.remakesTopic ? new RemadeTopic(world) : undefined;
    this.#producers = seed.producers.map((kind, index) => new SimProducer(world, this.#history, index + 1, kind));
    const first = seed.producers.length + 1;
    this.#consumers = seed.consumers.map(
      ({ viaGateway }, index) => new SimConsumer(world, this.#history, first + index, viaGateway),
    );
    this.#transactors = Array.from(
      { length: seed.transactionalIds },
      (_, index) => new SimTransactor(world, this.#history, this.#operator, firstTransactor + index),
    );
    this.#group = new GroupLedger(world);
    this.#auditor = new OffsetAuditor(world, this.#group);
    this.#members = Array.from(
      { length: seed.groupMembers },
      (_, index) => new SimMember(world, this.#history, this.#group, firstMember + index),
    );
    this.#keyedCaller = seed.hasKeyedCaller ? new KeyedCaller(world, this.#history) : undefined;
    this.#programGroup = new GroupLedger(world);
    this.#programWatcher = new ProgramWatcher(world, this.#programGroup);
    this.#programs = Array.from(
      { length: seed.groupPrograms },
      (_, index) => new SimProgram(world, this.#programGroup, firstProgram + index),
    );
    const hasGroup = seed.groupMembers + seed.groupPrograms > 0;
    this.#lateTopic = seed.subscribesByPattern && hasGroup ? new LateTopic(world, this.#history) : undefined;
    // With transforms, a reset would duplicate the output of the records that are read again.
    const hasResets = seed.resetsOffsets && seed.groupMembers > 0 && !seed.transforms;
    this.#resets = hasResets ? new OffsetResets(world, this.#group, this.#members) : undefined;
    const hasGuests = seed.securityMode === 'secured' && seed.rooms === undefined;
    this.#secured = hasGuests ? new SecuredWorkload(world, { ...watchers, reference }) : undefined;
    const checks = { history: this.#history, ledger: this.#group, invariants: this.#invariants };
    this.#kafka =
      seed.kafkaClients && new KafkaWorkload(world, seed.kafkaClients, { ...watchers, ...checks, reference });
    this.#queue = seed.queue && new QueueWorkload(world, seed.queue, { ...targets, ...checks, deletions });
    this.#table = seed.table && new TableWorkload(world, seed.table, { ...targets, ...checks });
    this.#backend = seed.backend && new BackendWorkload(world, seed.backend, this.#invariants, reference);
    this.#stubs = seed.stubs && new StubWorkload(world, seed.stubs, this.#invariants, reference);
    this.#health = seed.health && new HealthWorkload(world, seed.health);
    this.#rooms = seed.rooms && new RoomWorkload(world, seed.rooms, { ...targets, ...checks, reference });
  }

  instrumentQueues(seed: StorageSeed | undefined): Disposable | undefined {
    return seed && instrumentQueues(this.world, seed, this.#brokers.seats);
  }

  #newWorld(seed: FleetWorld['seed'], print: FleetRunOptions['print']): FleetWorld {
    return newWorld(seed, {
      connectionOf: seed.securityMode === 'secured' ? simulatedConnections() : undefined,
      print,
      keepaliveMs: seed.keepaliveMs,
      // The timeout of an upload is longer than a run.
      breaksOnLoss: seed.backup !== undefined,
      observe: (seen) => this.#controllerInvariants.observeMessage(seen),
    });
  }

  get #hasGroup(): boolean {
    return this.#members.length > 0 || this.#kafka !== undefined;
  }

  get #load(): readonly { start(): void; rest(): void }[] {
    const auditors = this.#members.length > 0 ? [this.#auditor] : [];
    const watchers = this.#programs.length > 0 ? [this.#programWatcher] : [];
    const clients = [...this.#producers, ...this.#consumers, ...this.#transactors, ...this.#members, ...this.#programs];
    const others = [this.#remade, this.#keyedCaller, this.#lateTopic, this.#resets];
    const scenarios = [
      this.#secured,
      this.#kafka,
      this.#queue,
      this.#table,
      this.#tiering,
      this.#backend,
      this.#stubs,
      this.#health,
      this.#rooms,
    ];
    return [...clients, ...auditors, ...watchers, ...others, ...scenarios].filter((each) => each !== undefined);
  }

  /** The parts that change the cluster during the fault phase. */
  get #operators(): readonly { start(): void; rest(): void }[] {
    return [this.#changes, this.#controllerChanges, this.#throttledMoves, this.#store, this.#illness].filter(
      (each) => each !== undefined,
    );
  }

  async run(options: FleetRunOptions): Promise<RunResult> {
    const { world } = this;
    const { scheduler, seed } = world;
    if (this.#backup !== undefined) await playHistoryTrial(world, options.print);
    await playTieringTrial(world, options.fixed?.tiering?.trial, options.print);
    await playRepairTrial(world, options.fixed?.repairTrial, options.print);
    if (world.failure !== undefined) return this.result();
    for (const seat of this.#cluster.seats) this.#cluster.start(seat);
    for (const seat of this.#brokers.seats) this.#brokers.start(seat);
    this.#gateway.start();
    const { lossRate, straggleRate } = seed.network;
    Object.assign(seed.network, { lossRate: 0, straggleRate: 0 });
    let isReady = false;
    void this.#begin().then(() => {
      isReady = true;
    });
    if (!(await this.#until(topicByMs, () => isReady))) {
      world.fail('liveness', 'a healthy cluster creates a topic', `not within ${topicByMs} ms`);
      return this.result();
    }
    Object.assign(seed.network, { lossRate, straggleRate });
    if (this.#script === undefined) {
      const { backend, stubs, health, rooms } = options.fixed ?? {};
      const isFaultless =
        backend?.isOrderly || [stubs?.hasCrashes, health?.hasFaults, rooms?.hasRandomFaults].includes(false);
      if (!isFaultless) for (const each of [this.#faults, ...this.#operators]) each.start();
      await this.#until(scheduler.time.nowMs + seed.faultsMs, () => false);
    } else {
      await this.#play(this.#script);
    }
    if (world.failure === undefined) await this.#heal();
    if (world.failure === undefined && this.#backup !== undefined && this.#invariants.lost.size === 0) {
      await restoreDisasters(world, this.#backup, options);
    }
    return this.result();
  }

  async #play(script: FleetScript): Promise<void> {
    const { world } = this;
    const parts = {
      cluster: this.#cluster,
      brokers: this.#brokers,
      operator: this.#operator,
      invariants: this.#invariants,
      reference: this.#controllerInvariants.reference,
      history: this.#history,
    };
    await playScript(world, script(new Stage(world, parts)), (untilMs, isDone) => this.#until(untilMs, isDone));
  }

  async #begin(): Promise<void> {
    while (
      this.#controllerInvariants.reference.image.brokers().filter(({ state }) => state === 'active').length <
      this.world.seed.brokers
    ) {
      await this.world.scheduler.time.pass(100);
    }
    await this.#secured?.prepare();
    await this.#rooms?.prepare();
    await this.#operator.createTopic();
    await this.#queue?.prepare();
    await this.#table?.prepare();
    await this.#backend?.prepare(this.#deletions);
    await this.#stubs?.prepare();
    await this.#health?.prepare(this.#deletions);
    if (this.#hasGroup) await this.#operator.createGroup();
    for (const each of this.#load) each.start();
    this.#operator.scheduleUpgrade();
    await this.#rooms?.passCalmPeriod();
  }

  /** Continues the run. Returns whether `isDone` became true before `untilMs` and before any failure. */
  async #until(untilMs: number, isDone: () => boolean): Promise<boolean> {
    const { world } = this;
    let isPassed = false;
    await world.scheduler.run(untilMs, () => {
      this.#controllerInvariants.look();
      this.#tiering?.watch.look();
      this.#invariants.look();
      this.#states.look();
      this.#secured?.ledger.look();
      this.#backup?.look();
      this.#queue?.look();
      isPassed = isDone();
      return isPassed || world.failure !== undefined;
    });
    return isPassed && world.failure === undefined;
  }

  async #heal(): Promise<void> {
    const { world } = this;
    const { scheduler, counts, seed } = world;
    const healedMs = scheduler.time.nowMs;
    this.#faults.heal();
    for (const each of this.#operators) each.rest();
    this.#history.healed();
    this.world.isHealed = true;
    for (const each of this.#load) each.rest();
    const convergence = new Convergence(world, {
      brokers: this.#brokers,
      invariants: this.#invariants,
      reference: this.#controllerInvariants.reference,
      producers: this.#producers,
      keyedCaller: this.#keyedCaller,
      transactors: this.#kafka === undefined ? this.#transactors : [this.#kafka],
      remade: this.#remade,
      lateTopic: this.#lateTopic,
      deletions: this.#deletions,
      groups: [...(this.#hasGroup ? [this.#group] : []), ...(this.#programs.length > 0 ? [this.#programGroup] : [])],
      consumer: new SimConsumer(world, this.#history, 50, true),
      direct: new SimConsumer(world, this.#history, 51, false),
      output: seed.transforms ? new SimConsumer(world, this.#history, 52, false, outputName) : undefined,
      controllerChanges: this.#controllerChanges,
      moveTrial: seed.throttlesMoves ? this.#newMoveTrial() : undefined,
    });
    const { reference } = this.#controllerInvariants;
    let demotedMs = 0;
    let fromMs = healedMs;
    for (const phase of this.#phases(convergence, healedMs)) {
      phase.begin();
      const seen = new Set<string>();
      while (!(await this.#until(fromMs + demotedMs + phase.withinMs, () => phase.wants() === undefined))) {
        const wanted = phase.wants() ?? 'recovered, but too late';
        if (phase.graceMs === undefined || seen.has(wanted)) return world.fail('liveness', phase.name, wanted);
        seen.add(wanted);
        fromMs += phase.graceMs;
      }
      // Writes must not wait for a demoted broker to return, but the later phases do.
      demotedMs ||= reference.demotions.recoveryMaxMs(reference.image.brokers());
    }
    counts.add('converged after ms', Math.round(scheduler.time.nowMs - healedMs));
    this.#invariants.compare();
    this.#deletedKeys.judge(convergence.lost);
    this.#history.judge(convergence.lost);
    convergence.judgeOutput();
    this.#secured?.ledger.judgeDisks();
  }

  /** A generator, because the deadlines of the last phases count from the end of the others. */
  *#phases(convergence: Convergence, healedMs: number): Generator<Phase> {
    yield* convergence.phases();
    const elapsedMs = this.world.scheduler.time.nowMs - healedMs;
    if (this.#secured !== undefined) yield this.#secured.progressPhase(elapsedMs, convergence.lost);
    if (this.#kafka !== undefined) yield this.#kafka.stablePhase(elapsedMs);
    if (this.#backup !== undefined) yield this.#backup.catchUpPhase(elapsedMs);
    if (this.#tiering !== undefined) yield* this.#tiering.settlePhases(healedMs);
    if (this.#queue !== undefined) yield* this.#queue.phases(healedMs);
    if (this.#table !== undefined) yield this.#table.settlePhase(elapsedMs);
    if (this.#backend !== undefined) yield this.#backend.settlePhase(elapsedMs);
    if (this.#stubs !== undefined) yield this.#stubs.settlePhase(elapsedMs);
    if (this.#health !== undefined) yield this.#health.clearedPhase(elapsedMs, convergence.lost);
    if (this.#rooms !== undefined) yield* this.#rooms.phases(healedMs);
  }

  #newMoveTrial(): MoveTrial {
    return new MoveTrial(this.world, {
      brokers: this.#brokers,
      invariants: this.#invariants,
      producer: this.#producers[0] as SimProducer,
      consumer: new SimConsumer(this.world, this.#history, 53, false),
    });
  }

  result(): RunResult {
    const { counts } = this.world;
    for (const [name, count] of Object.entries(this.#brokers.diskCounters)) counts.add(`broker disk: ${name}`, count);
    for (const { disk } of this.#brokers.seats) counts.add('broker disk: refusedOpens', disk.refusedOpens);
    counts.add('invariants looked at', this.#controllerInvariants.checks);
    const needed = ['elections won', 'leaders that began', 'history: acknowledged', 'records read'];
    if (this.#secured !== undefined) needed.push('guests denied');
    if (this.#kafka !== undefined) needed.push('kafka: assignments');
    if (this.#backup !== undefined) needed.push('backup: points');
    if (this.#queue !== undefined) needed.push('jobs: confirmed');
    if (this.#table !== undefined) needed.push('updates: confirmed');
    if (this.#backend !== undefined) needed.push('messages: handled', 'work: finished');
    if (this.#stubs !== undefined) needed.push('stubs: inputs handled');
    if (this.#health !== undefined) needed.push('conditions: readings');
    if (this.#rooms !== undefined) needed.push('rooms: records read');
    return resultOf(this.world, needed);
  }
}
