/**
 * What the "queues" scenario adds to a fleet run: a queue, its producer, workers and follower, side queues, and an operator
 * who retries dead jobs, pauses the queue and moves its leaders and replicas.
 */

import type { Client, JobDescription } from '@fleetmq/client';
import { liftInternalLimits } from '@fleetmq/metadata';
import { queuesTopic } from '@fleetmq/shared';
import { FaultTimes } from '../../fault-times.ts';
import { wallStartMs } from '../../process.ts';
import type { SimBrokers } from '../brokers.ts';
import type { Phase } from '../checks/convergence.ts';
import type { Deletions } from '../checks/deletions.ts';
import type { FleetInvariants } from '../checks/invariants.ts';
import { openClient } from '../clients/open-client.ts';
import { attempt, oneOf, shuffledBrokers } from '../operations.ts';
import type { FleetOperator } from '../operator.ts';
import { clientAddress, clientListener, clientNumberOf, type FleetWorld, gatewayAddress, queueName } from '../world.ts';
import type { QueueContext, SideQueue } from './context.ts';
import { JobFollower } from './follower.ts';
import { JobLedger } from './ledger.ts';
import { JobProducer } from './producer.ts';
import { judgeRateLimit } from './rate-limit.ts';
import { Schedules } from './schedules.ts';
import { backoffMs, type QueueSeed } from './seed.ts';
import { siblingsOf } from './siblings.ts';
import { ThinnedLogs } from './thinned-logs.ts';
import { DebounceTrial } from './trials/debounce.ts';
import { DrainTrial } from './trials/drain.ts';
import { ErasureTrial } from './trials/erasure.ts';
import { ExpiryTrial } from './trials/expiry.ts';
import { HoldTrial } from './trials/hold.ts';
import { ListingTrial } from './trials/listing.ts';
import { NewestTrial } from './trials/newest.ts';
import { OverdueTrial } from './trials/overdue.ts';
import { ParkedTrial } from './trials/parked.ts';
import { PendingTrial } from './trials/pending.ts';
import { ProgressTrial } from './trials/progress.ts';
import { PurgeTrial } from './trials/purge.ts';
import { RanksTrial } from './trials/ranks.ts';
import { RemovedTrial } from './trials/removed.ts';
import { ReplacedTrial } from './trials/replaced.ts';
import { ResultsTrial } from './trials/results.ts';
import { SkippingTrial } from './trials/skipping.ts';
import { UpdatesTrial } from './trials/updates.ts';
import { UrgentTrial } from './trials/urgent.ts';
import { Workers, workerNumbers } from './workers.ts';

export interface QueueParts {
  readonly brokers: SimBrokers;
  readonly operator: FleetOperator;
  readonly invariants: FleetInvariants;
  readonly deletions: Deletions;
}

/** The highest start offset that any replica of a partition has had. */
interface LogStart {
  readonly queue: string;
  readonly partition: number;
  readonly ledger: JobLedger;
  offset: number;
}

const trials = {
  ranks: RanksTrial,
  pending: PendingTrial,
  expiry: ExpiryTrial,
  progress: ProgressTrial,
  skipping: SkippingTrial,
  overdue: OverdueTrial,
  parked: ParkedTrial,
  listing: ListingTrial,
  drain: DrainTrial,
  purge: PurgeTrial,
  replaced: ReplacedTrial,
  updates: UpdatesTrial,
  hold: HoldTrial,
  newest: NewestTrial,
  debounce: DebounceTrial,
  urgent: UrgentTrial,
  removed: RemovedTrial,
  results: ResultsTrial,
  erasure: ErasureTrial,
};
const bounds = { timeoutMs: 6_000 };
const thinnedWithinMs = 45_000;
const drainedWithinMs = 90_000;
const operateEveryMs = 2_000;

export class QueueWorkload {
  readonly #world: FleetWorld;
  readonly #parts: QueueParts;
  readonly #context: QueueContext;
  readonly #follower: JobFollower;
  readonly #times: FaultTimes;
  readonly #admin: Client['admin'];
  readonly #producer: JobProducer;
  readonly #workers: Workers;
  readonly #sides: SideQueue[];
  readonly #thinned: ThinnedLogs;
  readonly #queueNames: readonly string[];
  readonly #logStarts: LogStart[];
  #isCalm = false;
  /** Whether the operator leaves the parked jobs, and some dead ones, alone. */
  #isParking: boolean;

  constructor(world: FleetWorld, seed: QueueSeed, parts: QueueParts) {
    const random = world.random('queues');
    const ledger = new JobLedger(world, parts.invariants.lost, seed.runningLimit);
    this.#world = world;
    this.#parts = parts;
    this.#context = { world, seed, ledger, seats: parts.brokers.seats, random, isCalm: () => this.#isCalm };
    this.#times = new FaultTimes({ ...world, seed: { ...world.seed, faultEveryMs: 3_000 } }, random);
    this.#admin = openClient(world, clientNumberOf('queue operator'), true).admin;
    this.#follower = new JobFollower(this.#context);
    this.#sides = seed.hasSchedules ? [new Schedules(this.#context)] : [];
    if (seed.trials?.length) {
      const viaGateway = random.next() < 0.5 || seed.trials.includes('purge') || seed.trials.includes('erasure');
      const client = openClient(world, clientNumberOf('queue trials'), viaGateway);
      this.#sides.push(...seed.trials.map((name) => new trials[name](name, this.#context, client)));
    }
    const siblings = siblingsOf(this.#context, parts.invariants.lost);
    this.#sides.push(...siblings);
    this.#queueNames = [queueName, ...this.#sides.map(({ name }) => name)];
    this.#thinned = new ThinnedLogs(this.#context, parts.brokers.seats);
    this.#isParking = seed.parksJobs === true;
    this.#workers = new Workers(this.#context, this.#follower, siblings);
    this.#producer = new JobProducer(this.#context, this.#follower);
    this.#logStarts = [
      ...Array.from({ length: seed.partitions }, (_, partition) => ({
        queue: queueName,
        partition,
        ledger,
        offset: 0,
      })),
      ...siblings.map((sibling) => ({ queue: sibling.name, partition: 0, ledger: sibling.ledger, offset: 0 })),
    ];
  }

  /** Creates the queues, and gives the coordinators' topic segments that are small enough to be compacted in a run. */
  async prepare(): Promise<void> {
    const { replicationFactor, minInsyncReplicas } = this.#world.seed;
    const { partitions, attempts, leaseMs, hasDefaultLease, rateLimit, runningLimit, keepsResults } =
      this.#context.seed;
    const { removalLagMs } = this.#context.seed;
    const lag = removalLagMs === undefined ? {} : { 'max.compaction.lag.ms': String(removalLagMs) };
    const config = {
      ...lag,
      'min.insync.replicas': String(minInsyncReplicas),
      'segment.bytes': '4096',
      'max.message.bytes': '4096',
    };
    const common = { partitions, replicationFactor, config, timeoutMs: 30_000 };
    await this.#admin.queues.create(queueName, {
      ...common,
      attempts,
      backoffMs,
      rateLimit,
      runningLimit,
      ...(!hasDefaultLease && { leaseMs }),
      ...(keepsResults && { keepResultsMs: 3_600_000 }),
    });
    for (const side of this.#sides) {
      await this.#admin.queues.create(side.name, { ...common, attempts: 100, ...side.settings });
      await side.prepare?.();
    }
    const set = { ...lag, 'segment.bytes': '16384', 'max.message.bytes': '16384', 'delete.retention.ms': '5000' };
    liftInternalLimits(...Object.keys(set));
    await this.#admin.topics.configure(queuesTopic, { config: set });
    // The ledger judges the queue's trimming instead.
    for (let partition = 0; partition < partitions; partition++) {
      for (const topic of this.#queueNames) this.#parts.deletions.asked({ topic, partition }, Number.POSITIVE_INFINITY);
    }
  }

  start(): void {
    void this.#producer.run();
    void this.#retryJobs();
    this.#workers.start();
    for (const side of this.#sides) side.start();
    if (this.#context.seed.isSteady) this.#workers.rest();
    else this.#times.start(5_000, () => this.#inject());
  }

  rest(): void {
    this.#isCalm = true;
    this.#times.end();
    this.#workers.rest();
  }

  /** Call this after every event. */
  look(): void {
    this.#thinned.look();
    for (const { life } of this.#parts.brokers.seats) {
      for (const known of this.#logStarts) {
        const start = life?.node?.partitions.byName(known.queue, known.partition)?.log?.startOffset ?? 0;
        if (start <= known.offset) continue;
        known.offset = start;
        this.#world.counts.add('jobs: logs trimmed');
        known.ledger.trimmed(known.partition, start);
      }
    }
  }

  /** A generator, because each deadline counts from the end of the phase before. */
  *phases(healedMs: number): Generator<Phase> {
    const { time } = this.#world.scheduler;
    if (this.#isParking) yield this.#thinPhase(healedMs);
    this.#isParking = false;
    yield this.#drainPhase(time.nowMs - healedMs);
  }

  /** Compaction skips the active segment and waits for enough new data, so this keeps adding jobs. */
  #thinPhase(healedMs: number): Phase {
    const { time } = this.#world.scheduler;
    let wanted = this.#thinned.leftover(healedMs);
    const fill = async (): Promise<void> => {
      for (; wanted !== undefined; wanted = this.#thinned.leftover(healedMs)) {
        await attempt(this.#world, 'jobs: added to fill segments', () => this.#producer.fill());
        await time.pass(1_000);
      }
    };
    return {
      name: 'finished jobs leave the disks within a bounded time',
      withinMs: time.nowMs - healedMs + thinnedWithinMs,
      begin: () => void fill(),
      wants: () => (this.#parts.invariants.lost.size > 0 ? undefined : wanted),
    };
  }

  /** `elapsedMs` is the time since the faults ended. */
  #drainPhase(elapsedMs: number): Phase {
    const { lost } = this.#parts.invariants;
    const { ledger } = this.#context;
    const healedWallMs = ledger.wallMs - elapsedMs;
    let wanted: string | undefined = 'the producer has not stopped';
    const watch = async (): Promise<void> => {
      while (wanted !== undefined) {
        await attempt(this.#world, 'queue operator: describe', async () => {
          if (!this.#producer.isIdle) return;
          const {
            waiting,
            delayed,
            running,
            dead,
            paused,
            problem = '',
          } = await this.#admin.queues.describe(queueName);
          // A request to pause may take effect long after it has timed out.
          if (paused) await this.#set('resume');
          wanted = `${waiting} waiting, ${delayed} delayed, ${running} running, ${dead} dead ${problem}`;
          if (waiting + delayed + running + dead > 0) return;
          for (const side of this.#sides) {
            const missing = await side.judge(ledger.wallMs - healedWallMs);
            wanted = missing ?? 'the results have not arrived';
            if (missing !== undefined) return;
          }
          ledger.judgeDrained();
          judgeRateLimit(this.#context);
          await this.#follower.judgeResults();
          wanted = undefined;
        });
        await this.#world.scheduler.time.pass(500);
      }
    };
    return {
      name: 'the queue drains within a bounded time',
      withinMs: elapsedMs + drainedWithinMs,
      begin: () => void watch(),
      wants: () => (lost.size > 0 ? undefined : wanted),
    };
  }

  #inject(): void {
    const { random, seed } = this.#context;
    const { operator } = this.#parts;
    const kinds = ['coordinator', 'coordinator', 'partition', 'pause', 'deaf worker'];
    const kind = oneOf(random, seed.parksJobs ? [...kinds, 'move'] : kinds);
    if (kind === 'coordinator') operator.transfer({ topic: queuesTopic, partition: 0 });
    else if (kind === 'partition') {
      operator.transfer({
        topic: oneOf(random, this.#queueNames),
        partition: Math.floor(random.next() * seed.partitions),
      });
    } else if (kind === 'move') {
      const replicas = shuffledBrokers(this.#world, random).slice(0, this.#world.seed.replicationFactor);
      const move = { topic: queueName, partition: Math.floor(random.next() * seed.partitions), replicas };
      void attempt(this.#world, 'queue operator: move', () => this.#admin.reassignments.start([move], bounds));
    } else if (kind === 'deaf worker') {
      // Its requests still take effect, and their responses are lost.
      const worker = clientAddress + oneOf(random, workerNumbers);
      const servers = [gatewayAddress, ...this.#parts.brokers.seats.map(({ id }) => clientListener + id)];
      for (const server of servers) this.#world.network.cut(server, worker);
      this.#times.healLater();
    } else {
      void this.#set('pause').then(() => this.#world.scheduler.time.after(1_000, () => void this.#set('resume')));
    }
  }

  #set(action: 'pause' | 'resume'): Promise<void> {
    return attempt(this.#world, `queue operator: ${action}`, () => this.#admin.queues[action](queueName, bounds));
  }

  async #retryJobs(): Promise<void> {
    const { ledger, seed } = this.#context;
    const { queues } = this.#admin;
    for (;;) {
      await this.#world.scheduler.time.pass(operateEveryMs);
      await attempt(this.#world, 'queue operator: retry', async () => {
        const dead: JobDescription[] = [];
        for await (const job of queues.jobs(queueName, { state: 'dead', ...bounds })) dead.push(job);
        for (const job of dead) ledger.died(ledger.jobOf(job.value), (job.dueAtMs ?? 0) - wallStartMs, job);
        const retried = dead.filter(({ offset }) => !this.#isParking || offset % 5 !== 0);
        if (seed.parksJobs && !this.#isParking) {
          for await (const delayed of queues.jobs(queueName, { state: 'delayed', ...bounds })) {
            const job = ledger.jobOf(delayed.value);
            if (!job.isParked) continue;
            job.isWoken = true;
            retried.push(delayed);
          }
        }
        await queues.retry(queueName, retried, bounds);
      });
    }
  }
}
