/** Checks `keepDeadCount`. A round lets more than that many jobs die, so none of the earlier dead jobs may remain. */
import { type CreateQueueOptions, NonRetriableError } from '@fleetmq/client';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, Trial } from './trial.ts';

const keepDeadCount = 6;

export class NewestTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, keepDeadCount, leaseMs: 4_000 };
  /** The offsets of the jobs that have started. */
  readonly #starts = new Set<number>();
  #earlier: readonly number[] = [];

  override start(): void {
    const handle = ({ offset }: { readonly offset: number }): void => {
      this.#starts.add(offset);
      throw withoutFrames(new NonRetriableError('rejected'));
    };
    this.queue.work(handle, { concurrency: 4, ...ignoreErrors });
    super.start();
  }

  protected async round(): Promise<void> {
    const offsets: number[] = [];
    while (offsets.length < keepDeadCount + 2) offsets.push((await this.add('')).offset);
    await this.until('its jobs to die', async () => {
      const hasStarted = offsets.every((offset) => this.#starts.has(offset));
      const { waiting, running } = await this.describe();
      return hasStarted && waiting + running === 0;
    });
    let kept: number[] = [];
    await this.promptly('dead jobs stay within their count', 'dead jobs to be removed', async () => {
      const { jobs } = await this.admin.queues.jobPage(this.name, { state: 'dead', omitRecords: true });
      kept = jobs.map(({ offset }) => offset);
      return kept.length <= keepDeadCount;
    });
    if (kept.length < keepDeadCount || kept.some((offset) => this.#earlier.includes(offset)))
      this.fail('the newest dead jobs are kept', `offsets ${kept} are left, after ${this.#earlier}`);
    this.#earlier = kept;
    // The next deaths must be later on every broker's clock.
    await this.pass(1_000 + this.context.ledger.skewMs);
  }
}
