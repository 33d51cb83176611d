/** Checks `skipIfPending` with a schedule whose queue has no worker until the faults have ended. */
import type { CreateQueueOptions } from '@fleetmq/client';
import { ignoreErrors, Trial } from './trial.ts';

export class SkippingTrial extends Trial {
  readonly settings: CreateQueueOptions = {};

  async prepare(): Promise<void> {
    await this.queue.schedule('skips', { everyMs: 700 }, '', { skipIfPending: true });
  }

  protected async round(): Promise<void> {
    await this.until('the faults to end', this.context.isCalm);
    await this.until('a job to be read', async () => {
      // An unread record may be a second append of the same occurrence.
      const { waiting, unread } = await this.describe();
      if (waiting - unread > 1) this.fail('a schedule that skips does not pile up', `${waiting} jobs are waiting`);
      return waiting > 0 && unread === 0;
    });
    const positions = new Set<string>();
    this.queue.work(({ partition, offset }) => void positions.add(`${partition}/${offset}`), ignoreErrors);
    await this.until('the schedule to continue', () => positions.size >= 3);
    // Replicas can be compared only while the coordinator's log is idle.
    await this.until('the schedule to be removed', () => this.queue.unschedule('skips').then(() => true));
  }
}
