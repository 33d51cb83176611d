/**
 * Checks that removing a job leaves its duplicates duplicates. A round adds a job, fills the look-ahead, and adds a delayed duplicate.
 * The job is then drained or discarded, or expires, before the queue reads on.
 */
import { type CreateQueueOptions, type JobPosition, NonRetriableError } from '@fleetmq/client';
import { wallStartMs } from '../../../process.ts';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, neverMs, Trial } from './trial.ts';

const removals = ['drained', 'discarded', 'expired'] as const;
const keepDeadMs = 4_000;
const fillers = Array.from({ length: 4 }, () => ({ value: 'waits' }));

export class RemovedTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000, keepDeadMs };
  #roundCount = 0;

  protected async round(): Promise<void> {
    const removal = removals[this.#roundCount++ % removals.length];
    const jobId = this.roundId;
    const original = await this.add('original', { jobId });
    if (removal !== 'drained') await this.#reject(original);
    await this.until('its backlog to be added', () => this.queue.addMany(fillers));
    await this.until('its backlog to be read', () => this.describe());
    const duplicate = await this.add('duplicate', { jobId, delayMs: neverMs });
    let isDuplicate = false;
    await this.until('the original', async () => {
      isDuplicate = await this.#holdsId(original);
      const { unread } = await this.describe();
      if (isDuplicate && unread > 0) this.context.world.counts.add(`jobs: ${removal} before a duplicate was read`);
      return true;
    });
    if (removal === 'discarded') await this.until('a discard', () => this.admin.queues.discard(this.name, 'dead'));
    if (removal === 'expired') await this.until('an expiry', async () => (await this.describe()).dead === 0);
    // A drain reads the whole backlog, and spares the delayed jobs.
    await this.until('a drain', () => this.admin.queues.drain(this.name));
    await this.until('the duplicate', async () => {
      const job = await this.queue.job(duplicate);
      if (isDuplicate && job?.state === 'delayed')
        this.fail('a duplicate stays one when its original is removed', `${jobId} is back after it was ${removal}`);
      return true;
    });
  }

  async #reject(job: JobPosition): Promise<void> {
    const worker = this.queue.work(
      () => Promise.reject(withoutFrames(new NonRetriableError('rejected'))),
      ignoreErrors,
    );
    await this.until('a job to die', async () => {
      const state = (await this.queue.job(job))?.state;
      return state !== 'waiting' && state !== 'running';
    });
    await worker.close().catch(() => undefined);
  }

  /** Faults can delay a round until its job has expired, or until a late request of an earlier round has removed it. */
  async #holdsId(job: JobPosition): Promise<boolean> {
    const { ledger } = this.context;
    const { state, dueAtMs = 0 } = (await this.queue.job(job)) ?? {};
    if (state !== 'dead') return state === 'waiting';
    return wallStartMs + ledger.wallMs + ledger.skewMs < dueAtMs + keepDeadMs;
  }
}
