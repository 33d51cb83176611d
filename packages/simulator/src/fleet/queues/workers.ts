/**
 * Workers that use the production client. Their handlers complete, fail, postpone and reject jobs, and some outlast a
 * lease. A worker is killed, is paused, or closes and releases its jobs, and then comes back.
 */
import { type Job, NonRetriableError, PostponeError, RetryLaterError } from '@fleetmq/client';
import type { SimProcess } from '../../process.ts';
import { Lives } from '../clients/lives.ts';
import { openObservedClient } from '../clients/open-client.ts';
import { keepSuspecting } from '../clients/suspicions.ts';
import { attempt } from '../operations.ts';
import { clientNumberOf, queueName } from '../world.ts';
import type { QueueContext } from './context.ts';
import type { JobFollower } from './follower.ts';
import type { TrackedJob } from './ledger.ts';
import { PollTap } from './poll-tap.ts';

export const workerNumbers: readonly number[] = (['worker 1', 'worker 2', 'worker 3'] as const).map(clientNumberOf);

const handlerMaxMs = 100;

interface Handling {
  readonly job: TrackedJob;
  readonly signal: AbortSignal;
  readonly process: SimProcess;
}

export class Workers {
  readonly #context: QueueContext;
  readonly #follower: JobFollower;
  readonly #lives: Lives[] = [];
  readonly #handling = new Set<Handling>();

  constructor(context: QueueContext, follower: JobFollower) {
    this.#context = context;
    this.#follower = follower;
  }

  start(): void {
    for (const number of workerNumbers) this.#start(number);
  }

  rest(): void {
    for (const lives of this.#lives) lives.rest();
  }

  #start(number: number): void {
    const { world, random, seed } = this.#context;
    const { prefetch = 0 } = seed;
    const viaGateway = random.next() < 0.5;
    let newest: PollTap;
    const start = (): void => {
      const process = lives.newProcess(`worker-${number}`);
      const tap = new PollTap(this.#context);
      newest = tap;
      const client = openObservedClient(world, number, viaGateway, process, (lane) => tap.attach(lane));
      const onError = ({ code }: { readonly code: string }): void => world.counts.add(`workers reported: ${code}`);
      const options = { concurrency: 8 - prefetch, prefetch, onError };
      const worker = client.queue(queueName).work((job) => this.#handle(job, process), options);
      const close = () => attempt(world, 'workers closed', () => worker.close({ timeoutMs: handlerMaxMs / 2 }));
      lives.befall({ process, leave: () => process.run(() => void close()), end: () => undefined });
      // No fault may end a worker, so a rejection fails the run.
      void worker.done.then(() => lives.ended(process));
    };
    const lives = new Lives(world, { random, kind: 'workers', awayMaxMs: 4_000, hasDoubles: false, start });
    this.#lives.push(lives);
    start();
    void keepSuspecting(world, number, () => ({ queue: queueName, workerId: newest.workerId }));
  }

  async #handle({ value, signal }: Job, process: SimProcess): Promise<string> {
    const { ledger, random, seed, isCalm } = this.#context;
    const handling = { job: ledger.jobOf(value), signal, process };
    const isSlow = !isCalm() && random.next() < seed.slowRate;
    this.#judgeStart(handling.job);
    this.#handling.add(handling);
    this.#follower.onStarted(handling.job, isSlow);
    await new Promise<void>((resolve) =>
      process.after(random.next() * (isSlow ? 2 * seed.leaseMs : handlerMaxMs), resolve),
    );
    this.#handling.delete(handling);
    // Half of the handlers ignore their signal, so that stale completions reach the coordinator.
    if (random.next() < 0.5) signal.throwIfAborted();
    const fate = isCalm() ? 1 : random.next() / seed.failureRate;
    if (fate < 0.15) throw withoutFrames(new NonRetriableError('rejected'));
    const delayMs = random.next() < 0.4 ? 0 : random.next() * 3_000;
    if (fate < 0.35) throw withoutFrames(new RetryLaterError('retry later', { delayMs }));
    if (fate < 0.6) throw withoutFrames(new PostponeError('postponed', { delayMs }));
    if (fate < 1) throw withoutFrames(new Error('failed'));
    handling.job.isHandled = true;
    return `${handling.job.name} at ${Math.round(ledger.wallMs)}`;
  }

  /** A paused worker cannot signal its handlers, and a lease ends early for a suspect or if a broker's clock runs fast. */
  #judgeStart(job: TrackedJob): void {
    const { world, ledger, seed } = this.#context;
    if (world.seed.clockDrift > 0 || seed.hasDefaultLease) return;
    for (const { job: other, signal, process } of this.#handling) {
      const isRival = other === job || (job.key !== undefined && other.key === job.key);
      if (!isRival || signal.aborted || !process.isAlive || process.isPaused) continue;
      ledger.fail('a handler is aborted before its job or key is taken over', job, `${other.name} is still running`);
    }
  }
}

/** A stack trace is sent to the coordinator, and a real one would make the run depend on its thread and directory. */
export function withoutFrames(error: Error): Error {
  return Object.assign(error, { stack: `Error: ${error.message}` });
}
