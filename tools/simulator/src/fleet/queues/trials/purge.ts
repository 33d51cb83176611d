/** Checks `queues.purge`. A round completes a job, purges the queue and adds the same ID again. */
import type { CreateQueueOptions } from '@fleetmq/client';
import { patch } from '../../../mutants/mutant.ts';
import type { FleetWorld } from '../../world.ts';
import type { QueueSeed } from '../seed.ts';
import { ignoreErrors, Trial } from './trial.ts';

const warnings = 'queue trials: warnings';

/** A purge that cannot reach the coordinator only prints a warning. Until this is disposed, warnings are counted instead. */
export function countWarnings({ counts }: FleetWorld, seed: QueueSeed | undefined): Disposable | undefined {
  if (!seed?.trials?.includes('purge')) return undefined;
  return { [Symbol.dispose]: patch(console, 'warn', () => () => counts.add(warnings)) };
}

export class PurgeTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000 };
  /** The offsets of the jobs that have started, by ID. */
  readonly #starts = new Map<string | undefined, Set<number>>();

  override start(): void {
    this.queue.work(({ id, offset }) => {
      this.#starts.set(id, (this.#starts.get(id) ?? new Set<number>()).add(offset));
    }, ignoreErrors);
    super.start();
  }

  protected async round(): Promise<void> {
    const jobId = this.roundId;
    await this.#complete(jobId);
    await this.addReminders(10);
    // The coordinator evicts the page meanwhile.
    await this.pass(1_200);
    await this.until('a purge', async () => {
      const { counts } = this.context.world;
      const before = counts.get(warnings);
      await this.admin.queues.purge(this.name);
      return counts.get(warnings) === before;
    });
    await this.#complete(jobId);
    if (this.#starts.get(jobId)?.size === 1) this.fail('a purge frees the IDs', `${jobId} has not run again`);
  }

  async #complete(jobId: string): Promise<void> {
    await this.add('', { jobId });
    await this.until('a job to end', async () => (await this.queue.job(jobId))?.state === 'completed');
  }
}
