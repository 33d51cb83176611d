/**
 * Checks `ifPending` and `checkDuplicate`. A round adds a few jobs with one ID, one after the other, sometimes behind a backlog.
 * If an add fails, its job may yet arrive at any time, so the round ends and expects nothing more.
 */
import type { CreateQueueOptions, Job, JobReceipt } from '@fleetmq/client';
import { attempt, oneOf } from '../../operations.ts';
import { ignoreErrors, Trial } from './trial.ts';

interface Added {
  readonly value: string;
  readonly ifPending: 'keep' | 'replace' | undefined;
  readonly sentMs: number;
  readonly receipt: JobReceipt;
}

/** `checkDuplicate` must be asked within this time. */
const noticeMs = 60_000;

export class PendingTrial extends Trial {
  readonly settings: CreateQueueOptions = { leaseMs: 4_000 };
  readonly #starts: { readonly value: string; readonly id: string | undefined; readonly atMs: number }[] = [];
  readonly #rounds = new Map<string, Added[]>();

  override start(): void {
    this.queue.work((job) => this.#handle(job), { concurrency: 2, ...ignoreErrors });
    super.start();
  }

  override async judge(): Promise<string | undefined> {
    const missing = await super.judge();
    if (missing !== undefined) return missing;
    const { waiting, delayed, running } = await this.describe();
    if (waiting + delayed + running > 0) return `the queue ${this.name} has unfinished jobs`;
    for (const [id, jobs] of this.#rounds) for (const job of jobs) this.#judgeJob(id, job, job === jobs.at(-1));
    return undefined;
  }

  protected async round(): Promise<void> {
    const { world, random, ledger } = this.context;
    const ifPending = oneOf(random, ['keep', 'replace', undefined] as const);
    const jobs: Added[] = [];
    await attempt(world, `jobs: added with ifPending ${ifPending}`, async () => {
      if (random.next() < 0.3) await this.queue.addMany(Array.from({ length: 8 }, () => ({ value: 'backlog' })));
      for (let index = 0; index < 3; index++) {
        const [value, sentMs] = [`${this.roundId} ${index}`, ledger.wallMs];
        const delayMs = oneOf(random, [0, 0, 500]);
        const receipt = await this.queue.add(value, {
          jobId: this.roundId,
          ifPending,
          delayMs,
          checkDuplicate: ifPending !== 'replace',
        });
        if (ledger.wallMs > sentMs + noticeMs) return;
        jobs.push({ value, ifPending, sentMs, receipt });
        await this.pass(oneOf(random, [0, 100, 300]));
      }
      this.#rounds.set(this.roundId, jobs);
    });
  }

  async #handle({ value, id }: Job<string, string>): Promise<void> {
    this.#starts.push({ value, id, atMs: this.context.ledger.wallMs });
    await this.pass(400 * this.context.random.next());
  }

  #judgeJob(id: string, { value, ifPending, sentMs, receipt }: Added, isLast: boolean): void {
    const hasRun = this.#starts.some((start) => start.value === value);
    const job = `job "${value}" at ${receipt.partition}/${receipt.offset}, sent at ${sentMs} ms with ifPending ${ifPending},`;
    if (ifPending === 'replace' && isLast && !hasRun) this.fail('the last replacement runs', `${job} never ran`);
    if (ifPending === 'keep' && !this.#starts.some((start) => start.id === id && start.atMs >= sentMs))
      this.fail('a job starts after each that it stands for', `${job} was not followed by a start`);
    if (receipt.isDuplicate === hasRun)
      this.fail('a job runs unless it is reported as a duplicate', `${job} has isDuplicate ${hasRun}`);
  }
}
