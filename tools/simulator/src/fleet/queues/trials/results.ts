/**
 * Checks that results last while they are merged, evicted and loaded. A round completes jobs one by one, so that each result has its own
 * commit. It then looks up results of any round, by position and by ID, and lists them all.
 */
import { type CreateQueueOptions, JobError, type JobPosition } from '@fleetmq/client';
import { oneOf } from '../../operations.ts';
import { ignoreErrors, neverMs, Trial } from './trial.ts';

const jobCount = 8;
const rule = 'evicted results last';

export class ResultsTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000, keepResultsMs: neverMs };
  readonly #jobs: { readonly jobId: string; readonly position: JobPosition }[] = [];

  override start(): void {
    this.queue.work(({ value }) => value, ignoreErrors);
    super.start();
  }

  protected async round(): Promise<void> {
    const { random } = this.context;
    for (let index = 0; index < jobCount; index++) {
      const jobId = `${this.roundId} ${index}`;
      const { partition, offset } = await this.add(jobId, { jobId });
      this.#jobs.push({ jobId, position: { partition, offset } });
    }
    await this.until('its jobs to end', async () => {
      const { waiting, delayed, running } = await this.describe();
      return waiting + delayed + running === 0;
    });
    await this.pass(1_000);
    for (let index = 0; index < jobCount; index++) {
      const { jobId, position } = oneOf(random, this.#jobs);
      await this.until('a result', () => this.#judgeResult(index % 2 === 0 ? position : jobId, jobId));
    }
    await this.until('a listing', () => this.#judgeListing());
  }

  async #judgeResult(job: JobPosition | string, expected: string): Promise<true> {
    try {
      const result = await this.queue.result(job);
      if (result !== expected) this.fail(rule, `the result of ${expected} is ${result}`);
    } catch (error) {
      if (!(error instanceof JobError)) throw error;
      this.fail(rule, `${expected}: ${error.message}`);
    }
    return true;
  }

  /** A failover in the middle of a merge leaves results in two blocks. */
  async #judgeListing(): Promise<true> {
    const offsets = new Set<number>();
    for await (const { offset } of this.admin.queues.jobs(this.name, { state: 'completed' })) {
      if (offsets.has(offset)) this.fail('a listing has each result once', `it has offset ${offset} twice`);
      offsets.add(offset);
    }
    return true;
  }
}
