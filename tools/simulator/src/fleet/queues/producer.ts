/** Adds bursts of jobs with the production client, some of them in transactions that are committed or aborted. */
import type { AddOptions, Client, Receipt } from '@fleetmq/client';
import { exponential } from '@fleetmq/faults/harness';
import { isDomainError } from '@fleetmq/shared';
import { openClient } from '../clients/open-client.ts';
import { attempt, oneOf } from '../operations.ts';
import { clientNumberOf, queueName } from '../world.ts';
import type { QueueContext } from './context.ts';
import { type JobFollower, uniqueIdPrefix } from './follower.ts';
import type { TrackedJob } from './ledger.ts';
import { backoffMs } from './seed.ts';

const burstMax = 12;
const rates = {
  key: 0.6,
  delay: 0.2,
  id: 0.3,
  uniqueId: 0.2,
  duplicate: 0.4,
  abort: 0.3,
  parked: 0.05,
  options: 0.3,
} as const;
/** Longer than any run. */
const parkedMs = 3_600_000;
const timeouts = { deliveryTimeoutMs: 10_000, requestTimeoutMs: 4_000 };
/** Fills segments, so that trimming deletes files. */
const padding = 'x'.repeat(60);

class Abandoned extends Error {}

export class JobProducer {
  readonly #context: QueueContext;
  readonly #follower: JobFollower;
  readonly #client: Client;
  readonly #ids: string[] = [];
  #count = 0;
  #isIdle = false;

  constructor(context: QueueContext, follower: JobFollower) {
    this.#context = context;
    this.#follower = follower;
    this.#client = openClient(context.world, clientNumberOf('job producer'), context.random.next() < 0.5);
  }

  /** Whether it has stopped, and no job is in flight. */
  get isIdle(): boolean {
    return this.#isIdle;
  }

  async run(): Promise<void> {
    await Promise.all([this.#add(), this.#transact()]);
    this.#isIdle = true;
  }

  /** Adds a job of most of a segment's size. Their keys spread these jobs over the partitions. */
  async fill(): Promise<void> {
    const name = `j${this.#count++}`;
    const job = this.#context.ledger.sends({ name, key: name, id: undefined, delayMs: 0, isAborted: false });
    this.#onAdded(job, await this.#client.queue(queueName).add(`${name} ${padding.repeat(60)}`, { key: name }));
  }

  async #add(): Promise<void> {
    const { world } = this.#context;
    const sends: Promise<void>[] = [];
    while (await this.#pause()) {
      for (const job of this.#draw(false)) {
        sends.push(attempt(world, 'jobs: added', async () => this.#onAdded(job, await this.#send(job))));
      }
    }
    await Promise.all(sends);
  }

  async #transact(): Promise<void> {
    const { world, random } = this.#context;
    const options = { transactionalId: 'jobs', transactionTimeoutMs: world.seed.transactionTimeoutMs, ...timeouts };
    let producer = this.#client.transactionalProducer(options);
    while (await this.#pause()) {
      const isAborted = random.next() < rates.abort;
      const jobs = this.#draw(isAborted);
      try {
        const receipts = await producer.transaction(async (transaction) => {
          const sent = await Promise.all(jobs.map((job) => this.#send(job, { transaction })));
          await this.#pause();
          if (isAborted) throw new Abandoned();
          return sent;
        });
        for (const [index, job] of jobs.entries()) this.#onAdded(job, receipts[index] as Receipt);
        world.counts.add('jobs: added in transactions', jobs.length);
      } catch (error) {
        if (error instanceof Abandoned) world.counts.add('jobs: aborted', jobs.length);
        else if (!isDomainError(error)) throw error;
        else if (error.code === 'PRODUCER_FENCED') producer = this.#client.transactionalProducer(options);
      }
    }
  }

  #onAdded(job: TrackedJob, receipt: Receipt): void {
    this.#context.ledger.stored(job, receipt);
    this.#follower.onAdded(job);
  }

  #send({ name, key, id, delayMs, own }: TrackedJob, options: AddOptions = {}): Promise<Receipt> {
    return this.#client.queue(queueName).add(`${name} ${padding}`, { key, jobId: id, delayMs, ...own, ...options });
  }

  /** Returns false once the faults have ended. */
  async #pause(): Promise<boolean> {
    const { world, random, seed, isCalm } = this.#context;
    await world.scheduler.time.pass(exponential(random, seed.addEveryMs));
    return !isCalm();
  }

  #draw(isAborted: boolean): TrackedJob[] {
    const { ledger, random, seed } = this.#context;
    const below = (limit: number): number => Math.floor(random.next() * limit);
    return Array.from({ length: 1 + below(burstMax) }, () => {
      const name = `j${this.#count++}`;
      const hasId = random.next() < rates.id;
      if (hasId && (this.#ids.length === 0 || random.next() >= rates.duplicate)) this.#ids.push(name);
      const uniqueId = random.next() < rates.uniqueId ? uniqueIdPrefix + name : undefined;
      const isParked = seed.parksJobs === true && !hasId && random.next() < rates.parked;
      const hasOptions = seed.hasJobOptions && random.next() < rates.options;
      return ledger.sends({
        name,
        key: random.next() < rates.key ? `k${below(seed.keys)}` : undefined,
        id: !hasId ? uniqueId : this.#ids.at(-1) === name ? name : oneOf(random, this.#ids),
        delayMs: random.next() < rates.delay ? 1 + below(oneOf(random, [500, 5_000, 15_000])) : 0,
        isAborted,
        ...(isParked && { delayMs: parkedMs, isParked }),
        ...(hasOptions && { own: { attempts: oneOf(random, [1, 3]), backoff: 3 * backoffMs } }),
      });
    });
  }
}
