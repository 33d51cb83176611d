/** Checks the order of overdue jobs. A round spreads jobs with random delays over pages, and starts a worker once all are due. */
import type { CreateQueueOptions, Job } from '@fleetmq/client';
import { ignoreErrors, Trial } from './trial.ts';

const groupCount = 3;
const groupSize = 5;
const delayMaxMs = 3_000;

export class OverdueTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000 };
  /** The latest due time among the jobs that have started. */
  #startedDueMs = 0;

  protected async round(): Promise<void> {
    const { random, isCalm } = this.context;
    for (let group = 0; group < groupCount; group++) {
      const jobs = Array.from({ length: groupSize }, (_, index) => {
        const delayMs = index === 0 ? 0 : Math.floor(random.next() * delayMaxMs);
        return { value: `${delayMs}`, delayMs, jobId: `${this.roundId} ${group} ${index}` };
      });
      await this.until('its jobs to be added', () => this.queue.addMany(jobs));
      await this.addReminders(60);
    }
    await this.pass(delayMaxMs);
    // A partition that cannot be read does not hold up its jobs, so only a healthy cluster must respect the unread ones.
    let calmLooks = 0;
    await this.until('its jobs to be read', async () => {
      const { waiting, unread } = await this.describe();
      return (unread === 0 && waiting === groupCount * groupSize) || (isCalm() && ++calmLooks > 30);
    });
    this.#startedDueMs = 0;
    const worker = this.queue.work((job) => this.#handle(job), ignoreErrors);
    await this.until('its jobs to end', async () => {
      const { waiting, running } = await this.describe();
      return waiting + running === 0;
    });
    await worker.close().catch(() => undefined);
  }

  #handle({ id, value, addedAtMs, attempt }: Job<string, string>): void {
    if (attempt > 1) return;
    const dueMs = addedAtMs + Number(value);
    const lateMs = this.#startedDueMs - dueMs;
    if (lateMs > this.context.ledger.skewMs)
      this.fail('overdue jobs start by due time', `job ${id} follows one that was due ${lateMs} ms later`);
    this.#startedDueMs = Math.max(this.#startedDueMs, dueMs);
  }
}
