/** Checks `maxWaitMs` in a queue without workers. A round keeps replacing a delayed job, whose due time must not move. */
import type { CreateQueueOptions } from '@fleetmq/client';
import { wallStartMs } from '../../../process.ts';
import { neverMs, Trial } from './trial.ts';

const maxWaitMs = neverMs / 2;

export class DebounceTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1 };

  protected async round(): Promise<void> {
    const { ledger, world } = this.context;
    const tornCount = world.counts.get('jobs: commits torn');
    const jobId = this.roundId;
    const options = { jobId, ifPending: 'replace', delayMs: neverMs, maxWaitMs } as const;
    const sentMs = ledger.wallMs;
    await this.add('', options);
    const addedMs = ledger.wallMs;
    await this.addReminders(10);
    for (let left = 4; left > 0; left--) {
      await this.pass(1_200);
      const added = await this.add('', options);
      await this.until('a replacement to be read', async () => {
        const { unread } = await this.describe();
        const { offset = -1, dueAtMs = 0 } = (await this.queue.job(jobId)) ?? {};
        if (unread > 0 || offset < added.offset) return false;
        // A commit that is torn before its cursors has removed the replaced job, and the wait begins again.
        if (world.counts.get('jobs: commits torn') > tornCount) return true;
        const sinceMs = dueAtMs - wallStartMs - maxWaitMs;
        if (sinceMs < sentMs - ledger.skewMs || sinceMs > addedMs + ledger.skewMs)
          this.fail('a maximum wait counts from the first job', `${jobId} counts from ${sinceMs}, not ${addedMs} ms`);
        return true;
      });
    }
  }
}
