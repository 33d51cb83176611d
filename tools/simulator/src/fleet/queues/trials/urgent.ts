/**
 * Makes urgent jobs come due in an evicted page, after a delay and again after a failure, while the worker is busy with a lower
 * priority from the next page. storage-checks.ts judges each lease.
 */
import type { CreateQueueOptions, Job } from '@fleetmq/client';
import { pageOffsets } from '@fleetmq/coordinator';
import { withoutFrames } from '../workers.ts';
import { ignoreErrors, Trial } from './trial.ts';

const urgentCount = 6;
const plainCount = 24;
const plainMs = 150;

export class UrgentTrial extends Trial {
  readonly settings: CreateQueueOptions = { partitions: 1, priorityLevels: 3, leaseMs: 4_000, backoffMs: 1_000 };
  readonly #completed = new Set<string | undefined>();

  override start(): void {
    this.queue.work((job) => this.#handle(job), ignoreErrors);
    super.start();
  }

  protected async round(): Promise<void> {
    const urgent = Array.from({ length: urgentCount }, (_, index) => {
      const delayMs = Math.ceil(this.context.random.next() * plainCount * plainMs);
      return { value: 'urgent', priority: 1 + (index % 2), delayMs, jobId: `${this.roundId} ${index}` };
    });
    const plain = Array.from({ length: plainCount }, () => ({ value: 'plain', priority: 3 }));
    await this.until('its urgent jobs to be added', () => this.queue.addMany(urgent));
    await this.addReminders(pageOffsets);
    await this.until('its other jobs to be added', () => this.queue.addMany(plain));
    await this.until('its urgent jobs to run', () => urgent.every(({ jobId }) => this.#completed.has(jobId)));
  }

  async #handle({ id, value, attempt }: Job<string, string>): Promise<void> {
    if (value === 'plain') await this.pass(plainMs);
    else if (attempt === 1) throw withoutFrames(new Error('failed'));
    this.#completed.add(id);
  }
}
