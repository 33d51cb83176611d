/**
 * Workers that use the production client. Their handlers complete, fail, postpone and reject jobs, and some outlast a
 * lease. A worker is killed, is paused, or closes and releases its jobs, and then comes back. If the queue has
 * siblings, most workers serve them all by their prefix.
 */
import { type Job, NonRetriableError, PostponeError, RetryLaterError } from '@fleetmq/client';
import { suspectExpirations } from '@fleetmq/shared';
import type { SimProcess } from '../../process.ts';
import { Lives } from '../clients/lives.ts';
import { openObservedClient } from '../clients/open-client.ts';
import { keepSuspecting } from '../clients/suspicions.ts';
import { attempt } from '../operations.ts';
import { clientNumberOf, queueName } from '../world.ts';
import type { QueueContext } from './context.ts';
import type { JobFollower } from './follower.ts';
import type { JobLedger, TrackedJob } from './ledger.ts';
import { PollTap } from './poll-tap.ts';
import type { SiblingQueue } from './siblings.ts';

export const workerNumbers: readonly number[] = (['worker 1', 'worker 2', 'worker 3'] as const).map(clientNumberOf);

const handlerMaxMs = 100;
/** A prefix worker's handlers end at multiples of this, so that the reports of several queues share a call. */
const handlerStepMs = 50;
/** How long a poison job runs once it is a suspect. Other suspects become ready in that time. */
const suspectRunMs = 1_000;

/** One life of a worker's process. */
interface Incarnation {
  readonly process: SimProcess;
  readonly lives: Lives;
  readonly hasPrefix: boolean;
}

interface Handling {
  readonly job: TrackedJob;
  readonly signal: AbortSignal;
  readonly process: SimProcess;
}

export class Workers {
  readonly #context: QueueContext;
  readonly #follower: JobFollower;
  /** By queue. */
  readonly #ledgers: Map<string, JobLedger>;
  readonly #lives: Lives[] = [];
  readonly #handling = new Set<Handling>();

  constructor(context: QueueContext, follower: JobFollower, siblings: readonly SiblingQueue[]) {
    this.#context = context;
    this.#follower = follower;
    this.#ledgers = new Map(siblings.map(({ name, ledger }) => [name, ledger]));
    this.#ledgers.set(queueName, context.ledger);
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
    // The last worker may serve only the main queue, so that both kinds compete for its jobs.
    const hasPrefix = this.#ledgers.size > 1 && (number !== workerNumbers.at(-1) || random.next() < 0.5);
    let newest: PollTap;
    const start = (): void => {
      const process = lives.newProcess(`worker-${number}`);
      const tap = new PollTap(this.#context, this.#ledgers);
      newest = tap;
      const client = openObservedClient(world, number, viaGateway, process, (lane) => tap.attach(lane));
      const onError = ({ code }: { readonly code: string }): void => world.counts.add(`workers reported: ${code}`);
      const options = { concurrency: 8 - prefetch, prefetch, onError };
      const incarnation = { process, lives, hasPrefix };
      const worker = hasPrefix
        ? client.work({ queuePrefix: queueName }, (job) => this.#handle(job.queue, job, incarnation), {
            concurrency: 8,
            onError,
          })
        : client.queue(queueName).work((job) => this.#handle(queueName, job, incarnation), options);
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

  async #handle(queue: string, { value, signal }: Job, incarnation: Incarnation): Promise<string> {
    const { random, seed, isCalm } = this.#context;
    const { process } = incarnation;
    const ledger = this.#ledgers.get(queue) as JobLedger;
    const isMain = queue === queueName;
    const handling = { job: ledger.jobOf(value), signal, process };
    const isSlow = !isCalm() && random.next() < seed.slowRate;
    this.#judgeStart(handling.job);
    this.#handling.add(handling);
    if (isMain) this.#follower.onStarted(handling.job, isSlow);
    await this.#spend(incarnation, random.next() * (isSlow ? 2 * seed.leaseMs : handlerMaxMs));
    if (handling.job.isPoison) await this.#runPoison(handling.job, incarnation);
    this.#handling.delete(handling);
    // Half of the handlers ignore their signal, so that stale completions reach the coordinator.
    if (random.next() < 0.5) signal.throwIfAborted();
    const fate = isCalm() ? 1 : random.next() / seed.failureRate;
    // The operator retries only the main queue's dead jobs.
    if (fate < 0.15 && isMain) throw withoutFrames(new NonRetriableError('rejected'));
    const delayMs = random.next() < 0.4 ? 0 : random.next() * 3_000;
    if (fate < 0.35) throw withoutFrames(new RetryLaterError('retry later', { delayMs }));
    if (fate < 0.6) throw withoutFrames(new PostponeError('postponed', { delayMs }));
    if (fate < 1) throw withoutFrames(new Error('failed'));
    handling.job.isHandled = true;
    return `${handling.job.name} at ${Math.round(ledger.wallMs)}`;
  }

  #spend({ process, hasPrefix }: Incarnation, durationMs: number): Promise<void> {
    const endMs = this.#context.world.scheduler.time.nowMs + durationMs;
    const extraMs = hasPrefix ? handlerStepMs - (endMs % handlerStepMs) : 0;
    return new Promise((resolve) => process.after(durationMs + extraMs, resolve));
  }

  /** If the process crashes, this never resolves, because its timers no longer fire. */
  #runPoison({ leases }: TrackedJob, incarnation: Incarnation): Promise<void> {
    const isSuspect = leases.some(({ expiredLeases }) => expiredLeases >= suspectExpirations);
    if (!isSuspect && !this.#context.isCalm()) incarnation.lives.crash(incarnation.process);
    return this.#spend(incarnation, suspectRunMs);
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
