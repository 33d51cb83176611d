/** Checks `holdQueue`. A round waits until the status shows that its job is postponed, and then adds another. */
import { type CreateQueueOptions, type Job, PostponeError } from '@fleetmq/client';
import { wallStartMs } from '../../../process.ts';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, Trial } from './trial.ts';

const holdMs = 6_000;
const reason = 'HTTP 429';

export class HoldTrial extends Trial {
  readonly settings: CreateQueueOptions = { leaseMs: 4_000 };

  override start(): void {
    this.queue.work((job) => this.#handle(job), { concurrency: 2, ...ignoreErrors });
    super.start();
  }

  protected async round(): Promise<void> {
    await this.add('holds', { jobId: this.roundId });
    let heldUntilMs = 0;
    await this.until('a job to be postponed', async () => {
      const { state, dueAtMs = 0 } = (await this.queue.job(this.roundId)) ?? {};
      if (state === 'delayed') heldUntilMs = dueAtMs - wallStartMs;
      return state === 'delayed' || state === 'completed';
    });
    const jobId = `${this.roundId} waits`;
    await this.add(`${heldUntilMs}`, { jobId });
    await this.promptly('a hold ends when its job is due', 'a job to run', async () => {
      return (await this.queue.job(jobId))?.state === 'completed';
    });
  }

  /** The value of any other job is the end of the hold. */
  #handle({ id, value, lastError }: Job<string, string>): void {
    const { wallMs, skewMs } = this.context.ledger;
    if (value !== 'holds') {
      const earlyMs = Number(value) - wallMs;
      if (earlyMs > skewMs) this.fail('no job starts during a hold', `job ${id} is ${earlyMs} ms early`);
    } else if (!lastError?.includes(reason)) {
      throw withoutFrames(new PostponeError(reason, { delayMs: holdMs, holdQueue: true }));
    }
  }
}
