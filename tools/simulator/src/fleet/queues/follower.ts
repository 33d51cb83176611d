/** An application that follows its jobs: it cancels some, and checks the results of all. */
import { type Client, JobError } from '@fleetmq/client';
import type { JobPosition } from '@fleetmq/coordinator';
import { openClient } from '../clients/open-client.ts';
import { attempt, insist, oneOf } from '../operations.ts';
import { clientNumberOf, queueName } from '../world.ts';
import type { QueueContext } from './context.ts';
import type { TrackedJob } from './ledger.ts';

/** Marks an ID that no other job has. Cancelling frees an ID, so the ledger could not judge a shared one. */
export const uniqueIdPrefix = 'unique-';

/** The fraction of the jobs whose results are awaited during the faults. */
const awaitedRate = 0.1;

export class JobFollower {
  readonly #context: QueueContext;
  readonly #client: Client;
  readonly #added: TrackedJob[] = [];
  /** The first result that was returned for each job, or `cancelled`. */
  readonly #ends = new Map<TrackedJob, unknown>();

  constructor(context: QueueContext) {
    this.#context = context;
    this.#client = openClient(context.world, clientNumberOf('job follower'), context.random.next() < 0.5);
  }

  onAdded(job: TrackedJob): void {
    const { world, seed, random } = this.#context;
    if (random.next() < seed.cancelRate) void this.#cancel(job, oneOf(random, [0, 2_000]));
    if (!seed.keepsResults) return;
    this.#added.push(job);
    if (random.next() < awaitedRate) void attempt(world, 'jobs: results awaited', () => this.#judgeResult(job));
  }

  onStarted(job: TrackedJob, isSlow: boolean): void {
    const { seed, random } = this.#context;
    if (random.next() < seed.cancelRate * (isSlow ? 5 : 0.5)) void this.#cancel(job, 50);
  }

  /** Call this when the queue is empty. Every result must have survived the failovers. */
  async judgeResults(): Promise<void> {
    await Promise.all(this.#added.map((job) => this.#judgeResult(job)));
  }

  async #cancel(job: TrackedJob, delayMaxMs: number): Promise<void> {
    const { world, ledger, random, isCalm } = this.#context;
    await world.scheduler.time.pass(random.next() * delayMaxMs);
    if (isCalm() || job.isCancelSent || job.id?.startsWith(uniqueIdPrefix) === false) return;
    ledger.cancels(job);
    let calls = 0;
    await insist(world, async () => {
      calls++;
      const isCancelled = await this.#client.queue(queueName).cancel(job.id ?? (job.position as JobPosition));
      ledger.cancelled(job);
      if (isCancelled) this.#judgeEnd(job, 'cancelled');
      else if (calls === 1 && !job.isHandled)
        ledger.fail('only a finished job cannot be cancelled', job, 'cancel returned false');
    });
  }

  async #judgeResult(job: TrackedJob): Promise<void> {
    const { ledger } = this.#context;
    try {
      const result = await this.#client.queue(queueName).result(job.position as JobPosition);
      if (!ledger.possibleResults(job).includes(JSON.stringify(result)))
        ledger.fail("a result is that of the job's last attempt", job, `it is ${result}`);
      this.#judgeEnd(job, result);
    } catch (error) {
      if (!(error instanceof JobError)) throw error;
      // The operator retries dead jobs.
      if (error.state === 'dead') return;
      if (job.isCancelSent && error.state === 'cancelled') this.#judgeEnd(job, 'cancelled');
      else ledger.fail('no result is lost', job, error.message);
    }
  }

  #judgeEnd(job: TrackedJob, end: unknown): void {
    const first = this.#ends.get(job) ?? end;
    this.#ends.set(job, first);
    if (first !== end) this.#context.ledger.fail("a job's end never changes", job, `it was ${first}, and is ${end}`);
  }
}
