/**
 * Checks `updateProgress` with one job. Each attempt is silent at first and then reports a few steps. The first attempt fails, and
 * a later one runs until the status shows its last step in a healed cluster.
 */
import type { CreateQueueOptions, RunningJob } from '@fleetmq/client';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, Trial } from './trial.ts';

const leaseMs = 6_000;
const lastStep = 2;
const jobId = 'watched';

export class ProgressTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs, backoffMs: 100 };
  readonly #reported = new Set<unknown>();

  protected async round(): Promise<void> {
    const { world, isCalm } = this.context;
    const end = Promise.withResolvers<void>();
    const worker = this.queue.work((job) => this.#handle(job, end.promise), ignoreErrors);
    await this.add('', { jobId });
    let missingSinceMs = Number.POSITIVE_INFINITY;
    await this.until('the last progress', async () => {
      const [wasCalm, askedMs] = [isCalm(), world.scheduler.time.nowMs];
      // Only an unbroken series of responses counts.
      const sinceMs = missingSinceMs;
      missingSinceMs = Number.POSITIVE_INFINITY;
      const { state, attempt, progress } = (await this.queue.job(jobId)) ?? {};
      if (progress !== undefined && !(this.#reported.has(progress) && `${progress}`.startsWith(`${attempt}:`)))
        this.fail('progress is that of the running attempt', `attempt ${attempt} shows ${progress}`);
      const last = `${attempt}:${lastStep}`;
      if (!wasCalm || state !== 'running' || !this.#reported.has(last)) return false;
      if (progress !== last && askedMs > sinceMs + 2 * leaseMs)
        this.fail('progress returns after a failover', `attempt ${attempt} shows ${progress}`);
      missingSinceMs = Math.min(sinceMs, askedMs);
      return progress === last;
    });
    end.resolve();
    await worker.close().catch(() => undefined);
  }

  async #handle({ attempt, signal, updateProgress }: RunningJob<string, string>, end: Promise<void>): Promise<void> {
    await this.pass(1_000);
    for (let step = 1; step <= lastStep; step++) {
      this.#reported.add(`${attempt}:${step}`);
      await updateProgress(`${attempt}:${step}`);
    }
    if (attempt === 1) throw withoutFrames(new Error('failed'));
    if (!signal.aborted) await Promise.race([end, new Promise((resolve) => signal.addEventListener('abort', resolve))]);
  }
}
