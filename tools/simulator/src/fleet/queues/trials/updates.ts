/** Checks `updateValue`. Each attempt of a round's job stores its own number as the value, and all but the last then fail. */
import type { CreateQueueOptions, RunningJob } from '@fleetmq/client';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, Trial } from './trial.ts';

const attemptCount = 4;

export class UpdatesTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000, backoffMs: 1_000, maxBackoffMs: 1_000 };
  /** By job ID: the last attempt whose update was confirmed. */
  readonly #confirmed = new Map<string | undefined, number>();

  override start(): void {
    this.queue.work((job) => this.#handle(job), ignoreErrors);
    super.start();
  }

  protected async round(): Promise<void> {
    const jobId = this.roundId;
    await this.add('0', { jobId });
    await this.addReminders(10);
    await this.until('a job to end', async () => {
      const confirmed = this.#confirmed.get(jobId);
      const { state, value } = (await this.queue.job(jobId)) ?? {};
      // A job that runs during the call may have ended, and lost its value, before that is read.
      if (state === 'delayed') this.#judge(`the status of ${jobId}`, value, confirmed);
      return state === 'completed';
    });
  }

  async #handle({ id, value, attempt, updateValue }: RunningJob<string, string>): Promise<void> {
    this.#judge(`attempt ${attempt} of ${id}`, value, this.#confirmed.get(id));
    await updateValue(`${attempt}`).catch(() => Promise.reject(withoutFrames(new Error('not updated'))));
    this.#confirmed.set(id, attempt);
    if (attempt < attemptCount) throw withoutFrames(new Error('failed'));
  }

  #judge(what: string, value: unknown, confirmed = 0): void {
    if (!(Number(value) >= confirmed)) this.fail('an updated value lasts', `${what} has ${value}, not ${confirmed}`);
  }
}
