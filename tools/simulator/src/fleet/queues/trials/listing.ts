/** Checks `queues.jobs` in a queue without workers. A round adds jobs, and cancels an earlier one while it lists them in short pages. */
import type { CreateQueueOptions, JobCursor, JobPosition } from '@fleetmq/client';
import { attempt, oneOf } from '../../operations.ts';
import { neverMs, Trial } from './trial.ts';

const nameOf = ({ partition, offset }: JobPosition): string => `${partition}/${offset}`;

export class ListingTrial extends Trial {
  readonly settings: CreateQueueOptions = {};
  /** The acknowledged jobs that the trial has not tried to cancel. */
  #unfinished: JobPosition[] = [];

  protected async round(): Promise<void> {
    const { world, random } = this.context;
    const jobs = Array.from({ length: 40 }, () => ({ value: '', delayMs: oneOf(random, [0, 1_000, neverMs]) }));
    await this.until('its jobs to be added', async () => this.#unfinished.push(...(await this.queue.addMany(jobs))));
    const cancelled = oneOf(random, this.#unfinished);
    this.#unfinished = this.#unfinished.filter((job) => job !== cancelled);
    void attempt(world, 'queue trials: cancelled while listing', () => this.queue.cancel(cancelled));
    const listed = await this.#list(random.next() < 0.7);
    const rule = 'a listing has each unfinished job once';
    const names = new Set(listed);
    const missing = this.#unfinished.map(nameOf).filter((name) => !names.has(name));
    if (missing.length > 0) this.fail(rule, `it lacks ${missing.length} jobs, such as ${missing[0]}`);
    if (names.size < listed.length) this.fail(rule, `it repeats ${listed.length - names.size} jobs`);
    await this.pass(2_000);
  }

  async #list(omitRecords: boolean): Promise<string[]> {
    const names: string[] = [];
    let from: JobCursor | undefined;
    do {
      await this.until('a page of jobs', async () => {
        const { jobs, next } = await this.admin.queues.jobPage(this.name, { from, limit: 70, omitRecords });
        names.push(...jobs.map(nameOf));
        from = next;
        return true;
      });
    } while (from !== undefined);
    return names;
  }
}
