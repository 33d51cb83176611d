/**
 * Checks `queues.drain`. The queue has a dead job and reminders, and its worker is busy with a job that never ends. A round adds a
 * backlog and drains it, in later rounds with the delayed jobs. A drain can take effect late, so newer jobs need not survive.
 */
import { type CreateQueueOptions, type Job, type JobDescription, NonRetriableError } from '@fleetmq/client';
import { isDomainError } from '@fleetmq/shared';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, Trial } from './trial.ts';

const reminderCount = 20;
const keepsRule = 'a drain removes no other job';

export class DrainTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000 };
  #drainCount = 0;

  override start(): void {
    this.queue.work((job) => this.#handle(job), ignoreErrors);
    super.start();
  }

  protected async round(): Promise<void> {
    const delayed = this.#drainCount >= 2;
    if (this.#drainCount++ === 0) {
      await this.add('dies', { jobId: 'dead' });
      await this.until('a job to die', async () => (await this.describe()).dead === 1);
    }
    await this.addReminders(reminderCount);
    let endOffset = 0;
    for (let left = 12; left > 0; left--) endOffset = (await this.add('waits')).offset + 1;
    await this.until('a drain', () => this.admin.queues.drain(this.name, { delayed }));
    await this.until('the remaining jobs', async () => {
      const jobs: JobDescription[] = [];
      for await (const job of this.admin.queues.jobs(this.name, { omitRecords: true })) jobs.push(job);
      // A job that was running during the drain may have lost its lease since.
      const count = (state: string): number =>
        jobs.filter((job) => job.state === state && job.offset < endOffset && job.attempt === 0).length;
      const left = count('waiting') + (delayed ? count('delayed') : 0);
      if (left > 1) this.fail('a drain removes the jobs that were added before it', `${left} are left`);
      if (!jobs.some(({ state }) => state === 'dead')) this.fail(keepsRule, 'the dead job is gone');
      if (!delayed && count('delayed') < this.#drainCount * reminderCount)
        this.fail(keepsRule, 'delayed jobs are gone');
      return true;
    });
  }

  async #handle({ value, offset, signal }: Job<string, string>): Promise<void> {
    if (value === 'dies') throw withoutFrames(new NonRetriableError('rejected'));
    if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve));
    if (isDomainError(signal.reason) && signal.reason.code === 'CANCELLED')
      this.fail(keepsRule, `the running job at offset ${offset} was cancelled`);
  }
}
