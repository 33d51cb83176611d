/**
 * Checks priorities and turns. A round adds a backlog and then urgent jobs, and only then starts a worker. The first jobs of the
 * backlog keep being postponed, and must not hold up the rest.
 */
import { type CreateQueueOptions, type Job, PostponeError } from '@fleetmq/client';
import { attempt } from '../../operations.ts';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, Trial } from './trial.ts';

const concurrency = 2;
const groupSize = 4;
/** By then, the other jobs have had several times the turns that they need. */
const postponementsMax = 6;

export class RanksTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, priorityLevels: 3, leaseMs: 4_000 };

  protected async round(): Promise<void> {
    for (const [value, priority] of [
      ['stubborn', 3],
      ['plain', 3],
      ['urgent', 1],
    ] as const) {
      const jobs = this.#ids(value).map((jobId) => ({ value, priority, jobId }));
      await this.until('its jobs to be added', () => this.queue.addMany(jobs));
    }
    // A healthy cluster gets only a few seconds.
    let calmLooks = 0;
    await this.until(
      'its jobs to be read',
      async () => (await this.describe()).unread === 0 || (this.context.isCalm() && ++calmLooks > 30),
    );
    const starts: number[] = [];
    const worker = this.queue.work((job) => this.#handle(job, starts), { concurrency, ...ignoreErrors });
    await this.until('its jobs to end', async () => {
      const { waiting, delayed, running } = await this.describe();
      return waiting + delayed + running === 0;
    });
    await worker.close().catch(() => undefined);
  }

  /** `starts` has the offsets of the round's earlier attempts, apart from urgent ones. */
  async #handle({ value, offset, lastError }: Job<string, string>, starts: number[]): Promise<void> {
    if (value === 'urgent') return;
    const count = starts.filter((each) => each === offset).length;
    if (starts.push(offset) === 1 && lastError === undefined)
      await this.#judgeStarted('urgent', 'a higher priority starts first');
    if (value === 'plain') return;
    if (count < postponementsMax) throw withoutFrames(new PostponeError('postponed', { delayMs: 0 }));
    await this.#judgeStarted('plain', 'returning jobs take turns with new ones');
  }

  /** Asks the queue, because a lease's response may have been lost. The worker may also have released what it held. */
  async #judgeStarted(value: string, rule: string): Promise<void> {
    await attempt(this.context.world, 'queue trials: order judged', async () => {
      const jobs = await Promise.all(this.#ids(value).map((id) => this.queue.job(id)));
      const { length } = jobs.filter((job) => job?.state === 'waiting' && job.error === undefined);
      if (length > concurrency) this.fail(rule, `${length} ${value} jobs have not started`);
    });
  }

  #ids(value: string): string[] {
    return Array.from({ length: groupSize }, (_, index) => `${this.roundId} ${value} ${index}`);
  }
}
