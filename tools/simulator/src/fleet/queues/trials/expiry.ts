/** Checks `keepDeadMs`. A round watches a dead job until it is removed, and then reuses its ID. */
import { type CreateQueueOptions, type Job, NonRetriableError } from '@fleetmq/client';
import { wallStartMs } from '../../../process.ts';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, Trial } from './trial.ts';

const keepDeadMs = 3_000;
/** How far the coordinator's idea of the time may lag. */
const lagMs = 1_000;

export class ExpiryTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, keepDeadMs, leaseMs: 4_000 };
  /** When each job first started, by its ID and value. */
  readonly #starts = new Map<string, number>();

  override start(): void {
    this.queue.work((job) => this.#handle(job), { concurrency: 2, ...ignoreErrors });
    super.start();
  }

  protected async round(): Promise<void> {
    const { ledger } = this.context;
    const jobId = this.roundId;
    await this.add('dies', { jobId });
    await this.until('a dead job to be removed', async () => {
      const askedMs = ledger.wallMs;
      const { state = 'completed', dueAtMs = 0 } = (await this.queue.job(jobId)) ?? {};
      if (state === 'dead' && wallStartMs + askedMs > dueAtMs + keepDeadMs + ledger.skewMs + lagMs)
        this.fail('a dead job is removed in time', `${jobId} is still there at ${askedMs} ms`);
      return state === 'completed';
    });
    if (ledger.wallMs < (this.#starts.get(`${jobId} dies`) ?? ledger.wallMs) + keepDeadMs - ledger.skewMs)
      this.fail('no dead job is removed early', `${jobId} is gone at ${ledger.wallMs} ms`);
    await this.until('a job with the same ID to end', async () => {
      await this.queue.add('lives', { jobId });
      return (await this.queue.job(jobId))?.state === 'completed';
    });
    if (!this.#starts.has(`${jobId} lives`)) this.fail('a removed dead job frees its ID', `${jobId} has not run again`);
  }

  #handle({ id, value }: Job<string, string>): void {
    if (!this.#starts.has(`${id} ${value}`)) this.#starts.set(`${id} ${value}`, this.context.ledger.wallMs);
    if (value === 'dies') throw withoutFrames(new NonRetriableError('rejected'));
  }
}
