/**
 * Keeps setting two schedules, removes others, and judges the jobs that they add. They have their own queue and worker, so
 * that each job is seen soon after it was added. All times are wall-clock times.
 */
import type { Client, CreateQueueOptions, Job } from '@fleetmq/client';
import { queueLeaderLeaseMs } from '@fleetmq/coordinator';
import type { Occurrence } from '@fleetmq/shared';
import { wallStartMs } from '../../process.ts';
import { openClient } from '../clients/open-client.ts';
import { attempt, insist } from '../operations.ts';
import { clientNumberOf } from '../world.ts';
import type { QueueContext, SideQueue } from './context.ts';

interface Plan {
  readonly id: string;
  readonly everyMs: number;
  /** An expression that occurs every `everyMs`. */
  readonly cron?: string;
  readonly key?: string;
  readonly isTemporary?: boolean;
}

interface TrackedSchedule extends Plan {
  readonly firstMs: number;
  removedMs: number;
  /** Sorted by `atMs`. */
  readonly jobs: ScheduledJob[];
}

interface ScheduledJob {
  readonly position: string;
  readonly atMs: number;
  readonly addedAtMs: number;
  readonly seenMs: number;
}

const plans: readonly Plan[] = [
  { id: 'interval', everyMs: 700, key: 'interval' },
  { id: 'cron', everyMs: 1_000, cron: '* * * * * *' },
  { id: 'temporary 1', everyMs: 300, isTemporary: true },
  { id: 'temporary 2', everyMs: 1_300, isTemporary: true },
];
const scheduledQueueName = 'scheduled';
const setEveryMs = 3_000;
/** How many consecutive occurrences must have a job once the cluster is healthy. */
const healthyCount = 4;

export class Schedules implements SideQueue {
  readonly name: string = scheduledQueueName;
  readonly settings: CreateQueueOptions;
  readonly #context: QueueContext;
  readonly #client: Client;
  readonly #schedules: TrackedSchedule[] = [];

  constructor(context: QueueContext) {
    this.settings = { leaseMs: context.seed.leaseMs };
    this.#context = context;
    this.#client = openClient(context.world, clientNumberOf('scheduler'), context.random.next() < 0.5);
  }

  /** Call this before the faults start, so that no late request can bring a removed schedule back. */
  async prepare(): Promise<void> {
    for (const plan of plans) {
      this.#schedules.push({ ...plan, firstMs: await this.#set(plan), removedMs: Number.POSITIVE_INFINITY, jobs: [] });
    }
  }

  start(): void {
    this.#client.queue(scheduledQueueName).work((job) => this.#see(job), { concurrency: 8, onError: () => undefined });
    for (const each of this.#schedules) void (each.isTemporary ? this.#remove(each) : this.#keepSetting(each));
  }

  async judge(healthyMs: number): Promise<string | undefined> {
    const nowMs = this.#nowMs;
    const late = this.#schedules.find(({ isTemporary, everyMs, jobs }) => {
      const [fromMs, toMs] = [jobs.at(-healthyCount)?.atMs ?? 0, jobs.at(-1)?.atMs ?? 0];
      return !isTemporary && (fromMs < nowMs - healthyMs || toMs - fromMs > (healthyCount - 1) * everyMs);
    });
    const lastSeen = new Map(this.#schedules.map((each) => [each, each.jobs.at(-1)?.atMs ?? 0]));
    const { waiting, running, problem } = await this.#client.admin.queues.describe(scheduledQueueName);
    if (waiting + running > 0 || problem !== undefined) return problem ?? 'scheduled jobs are unfinished';
    // Jobs can be seen out of order, so gaps count only once the queue has been empty.
    for (const [schedule, atMs] of lastSeen) this.#judgeGaps(schedule, atMs);
    return late && `schedule ${late.id} has not added ${healthyCount} consecutive jobs`;
  }

  async #set({ id, everyMs, cron, key }: Plan): Promise<number> {
    const timing = cron === undefined ? { everyMs } : { cron };
    return (await this.#client.queue(scheduledQueueName).schedule(id, timing, id, { key })).nextAtMs;
  }

  async #keepSetting(schedule: TrackedSchedule): Promise<void> {
    const { world, random, isCalm } = this.#context;
    while (!isCalm()) {
      await world.scheduler.time.pass(2 * setEveryMs * random.next());
      await attempt(world, 'schedules: set again', () => this.#set(schedule));
    }
  }

  async #remove(schedule: TrackedSchedule): Promise<void> {
    const { world, random } = this.#context;
    await world.scheduler.time.pass(random.next() * world.seed.faultsMs);
    await insist(world, () => this.#client.queue(scheduledQueueName).unschedule(schedule.id));
    world.counts.add('schedules: removed');
    schedule.removedMs = this.#nowMs;
  }

  #see({ schedule: occurrence, partition, offset, addedAtMs }: Job): void {
    const { world, ledger } = this.#context;
    const { id, atMs } = occurrence as Occurrence;
    const { jobs, firstMs, everyMs, removedMs } = this.#schedules.find((each) => each.id === id) as TrackedSchedule;
    const job = { position: `${partition}/${offset}`, atMs, addedAtMs, seenMs: this.#nowMs };
    const known = jobs.find((other) => other.atMs === atMs);
    if (known?.position === job.position) return;
    if (known !== undefined) this.#fail('an occurrence has one job', id, job);
    if ((atMs - firstMs) % everyMs !== 0 || addedAtMs < atMs - ledger.skewMs)
      this.#fail('a schedule keeps its times', id, job);
    if (atMs > removedMs + queueLeaderLeaseMs + ledger.skewMs) this.#fail('a removed schedule adds no job', id, job);
    jobs.splice(jobs.findLastIndex((other) => other.atMs < atMs) + 1, 0, job);
    world.counts.add('jobs: scheduled');
  }

  /** The next occurrence is the first after some moment between a job's append and its start. */
  #judgeGaps({ id, key, everyMs, firstMs, jobs }: TrackedSchedule, untilMs: number): void {
    const { skewMs } = this.#context.ledger;
    let [earliestMs, latestMs] = [firstMs, firstMs];
    for (const job of jobs.filter(({ atMs }) => atMs <= untilMs)) {
      if (job.atMs > latestMs) this.#fail('only an outage skips an occurrence', id, job);
      // Without a key, the job that ran may be a later append to another partition.
      if (job.atMs < earliestMs && key !== undefined) this.#fail('one job stands for an outage', id, job);
      [earliestMs, latestMs] = [job.addedAtMs - skewMs, job.seenMs + everyMs + skewMs];
    }
  }

  #fail(rule: string, id: string, { position, atMs, addedAtMs }: ScheduledJob): void {
    const times = `was due at ${atMs - wallStartMs} ms and added at ${addedAtMs - wallStartMs} ms`;
    this.#context.ledger.failRule(rule, `job ${position} of schedule ${id} ${times}`);
  }

  get #nowMs(): number {
    return wallStartMs + this.#context.ledger.wallMs;
  }
}
