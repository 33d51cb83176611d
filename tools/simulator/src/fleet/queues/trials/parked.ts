/**
 * Checks that parked jobs cost only disk. A round adds reminders, jobs that die, and jobs whose key is held by a postponed one. It
 * then adds duplicates of those from any round, and a job that must run.
 */
import { type CreateQueueOptions, type Job, NonRetriableError, PostponeError } from '@fleetmq/client';
import { oneOf } from '../../operations.ts';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, neverMs, Trial } from './trial.ts';

const kinds = [
  { value: 'reminder', delayMs: neverMs, length: 25 },
  { value: 'dies', length: 3 },
  { value: 'blocked', key: 'hot', length: 25 },
];

export class ParkedTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, leaseMs: 4_000 };
  readonly #ids: string[] = [];
  readonly #started = new Set<string | undefined>();

  override start(): void {
    this.queue.work((job) => this.#handle(job), { concurrency: 2, ...ignoreErrors });
    super.start();
  }

  protected async round(): Promise<void> {
    for (const { length, ...kind } of kinds) {
      const ids = Array.from({ length }, (_, index) => `${this.roundId} ${kind.value} ${index}`);
      const jobs = ids.map((jobId) => ({ ...kind, jobId }));
      this.#ids.push(...ids);
      await this.until('its jobs to be added', () => this.queue.addMany(jobs));
    }
    // The coordinator evicts the pages meanwhile.
    await this.pass(1_500);
    for (let left = 3; left > 0; left--) await this.add('duplicate', { jobId: oneOf(this.context.random, this.#ids) });
    await this.add('new', { jobId: this.roundId });
    await this.promptly('parked jobs hold up no other job', 'a new job to run', () => this.#started.has(this.roundId));
  }

  #handle({ id, value }: Job<string, string>): void {
    this.#started.add(id);
    if (value === 'duplicate') this.fail('a parked job keeps its ID', `a second job with the ID ${id} has started`);
    if (value === 'dies') throw withoutFrames(new NonRetriableError('rejected'));
    if (value === 'blocked') throw withoutFrames(new PostponeError('postponed', { delayMs: neverMs }));
  }
}
