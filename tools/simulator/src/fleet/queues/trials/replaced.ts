/**
 * Checks that a replaced value stays replaced. A round replaces a job that is about to fail or is dead, sometimes cancels the
 * replacement, and then retries the older job.
 */
import { type CreateQueueOptions, type Job, NonRetriableError } from '@fleetmq/client';
import { attempt, oneOf } from '../../operations.ts';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, neverMs, Trial } from './trial.ts';

const rule = 'no replaced value returns';

export class ReplacedTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000, backoffMs: 500 };
  /** Each has a job's ID and value. */
  readonly #starts = new Set<string>();

  override start(): void {
    this.queue.work((job) => this.#handle(job), ignoreErrors);
    super.start();
  }

  /** If an add fails, its job may yet arrive as the newest, so the round ends. */
  protected async round(): Promise<void> {
    const { world, random } = this.context;
    const jobId = this.roundId;
    const options = { jobId, ifPending: 'replace' } as const;
    const value = oneOf(random, ['dies', 'dies', 'fails']);
    await attempt(world, 'queue trials: replacements', async () => {
      const older = await this.queue.add(value, options);
      await this.until('a job to start', () => this.#starts.has(`${jobId} ${value}`));
      if (value === 'dies') await this.until('its death', async () => (await this.queue.job(older))?.state === 'dead');
      const isCancelled = value === 'dies' && random.next() < 0.5;
      const newer = await this.queue.add('newer', { ...options, delayMs: isCancelled ? neverMs : 0 });
      if (isCancelled) await this.until('a cancellation', () => this.queue.cancel(newer).then(() => true));
      else await this.until('its replacement to start', () => this.#starts.has(`${jobId} newer`));
      await this.pass(1_500 * random.next());
      const { count } = await this.admin.queues.retry(this.name, [older]);
      if (count > 0) this.fail(rule, `the older job of ${jobId} was retried`);
    });
  }

  async #handle({ id, value }: Job<string, string>): Promise<void> {
    if (value !== 'newer' && this.#starts.has(`${id} newer`)) this.fail(rule, `the older job of ${id} starts last`);
    this.#starts.add(`${id} ${value}`);
    if (value === 'dies') throw withoutFrames(new NonRetriableError('rejected'));
    await this.pass(800);
    if (value === 'fails') throw withoutFrames(new Error('failed'));
  }
}
