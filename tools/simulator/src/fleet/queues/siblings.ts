/**
 * The further queues whose names begin with the main queue's, so that a prefix worker serves them all. Each has its own ledger.
 * They get their jobs at the same moments, so that a worker often has polls for several queues at once.
 */
import type { Client, CreateQueueOptions } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import { openClient } from '../clients/open-client.ts';
import { attempt, oneOf } from '../operations.ts';
import { clientNumberOf, queueName } from '../world.ts';
import type { QueueContext, SideQueue } from './context.ts';
import { JobLedger, type JobSpec } from './ledger.ts';
import { backoffMs } from './seed.ts';

const burstMax = 4;
const keyCount = 8;
const rates = { key: 0.3, duplicate: 0.3 } as const;
/** With this many in each queue, there are more suspects than workers. */
const poisonCount = 3;
const firstPoisonMs = 2_000;
const poisonEveryMs = 30_000;

export class SiblingQueue implements SideQueue {
  readonly name: string;
  readonly settings: CreateQueueOptions;
  readonly ledger: JobLedger;
  readonly #context: QueueContext;
  readonly #client: Client;
  readonly #ids: string[] = [];
  #jobCount = 0;
  #addsInFlight = 0;

  constructor(name: string, context: QueueContext, client: Client, lost: ReadonlySet<string>) {
    this.name = name;
    this.settings = { partitions: 1, leaseMs: context.seed.leaseMs, backoffMs };
    this.ledger = new JobLedger(context.world, lost, undefined);
    this.#context = context;
    this.#client = client;
  }

  start(): void {
    void this.#addBursts();
    if (this.#context.seed.hasPoisonJobs) void this.#addPoisonJobs();
  }

  async judge(): Promise<string | undefined> {
    if (this.#addsInFlight > 0) return `queue ${this.name} is still getting jobs`;
    const { waiting, delayed, running, dead } = await this.#client.admin.queues.describe(this.name);
    if (waiting + delayed + running + dead > 0)
      return `queue ${this.name} has ${waiting} waiting, ${delayed} delayed, ${running} running, ${dead} dead`;
    this.ledger.judgeDrained();
    return undefined;
  }

  async #addBursts(): Promise<void> {
    const { world, seed, random, isCalm } = this.#context;
    // Every sibling starts its own copy of this sequence, and so draws the same pauses.
    const pauses = world.random('bursts of sibling queues');
    while (!isCalm()) {
      const count = 1 + Math.floor(random.next() * burstMax);
      for (let index = 0; index < count; index++) void this.#add(this.#draw());
      await world.scheduler.time.pass(exponential(pauses, seed.addEveryMs));
    }
  }

  async #addPoisonJobs(): Promise<void> {
    const { world, isCalm } = this.#context;
    await world.scheduler.time.pass(firstPoisonMs);
    while (!isCalm()) {
      for (let index = 0; index < poisonCount; index++) void this.#add({ ...this.#plainJob(), isPoison: true });
      await world.scheduler.time.pass(poisonEveryMs);
    }
  }

  #plainJob(): JobSpec {
    return { name: `${this.name}-${this.#jobCount++}`, key: undefined, id: undefined, delayMs: 0, isAborted: false };
  }

  /** Every job has an ID, and a duplicate may repeat any earlier one, so that many find theirs among the spilled IDs. */
  #draw(): JobSpec {
    const { random } = this.#context;
    const job = this.#plainJob();
    const key = random.next() < rates.key ? `${this.name}-k${Math.floor(random.next() * keyCount)}` : undefined;
    if (this.#ids.length > 0 && random.next() < rates.duplicate) return { ...job, key, id: oneOf(random, this.#ids) };
    this.#ids.push(job.name);
    return { ...job, key, id: job.name };
  }

  async #add(spec: JobSpec): Promise<void> {
    const job = this.ledger.sends(spec);
    this.#addsInFlight++;
    await attempt(this.#context.world, 'jobs: added to sibling queues', async () => {
      const receipt = await this.#client.queue(this.name).add(job.name, { key: job.key, jobId: job.id });
      this.ledger.stored(job, receipt);
    });
    this.#addsInFlight--;
  }
}

export function siblingsOf(context: QueueContext, lost: ReadonlySet<string>): SiblingQueue[] {
  const { world, seed, random } = context;
  if (!seed.siblings) return [];
  const client = openClient(world, clientNumberOf('sibling producer'), random.next() < 0.5);
  const names = Array.from({ length: seed.siblings }, (_, index) => `${queueName}.${index + 1}`);
  return names.map((name) => new SiblingQueue(name, context, client, lost));
}
