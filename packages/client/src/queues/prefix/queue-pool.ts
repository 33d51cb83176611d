/**
 * Decides which queues a worker with a prefix serves, and when it has ended. Calls, handlers and time are ports.
 *
 * A listing only adds queues. A queue leaves when one of its own requests fails permanently, and returns with the next listing that
 * names it. Such a failure must never stop the other queues, unless the client's credentials have failed.
 */
import { DomainError } from '@fleetmq/shared';
import type { JobPlace, WorkerPorts } from '../worker-loop.ts';
import { PooledQueue } from './pooled-queue.ts';
import { Turns } from './turns.ts';

export interface QueuePoolPorts<Job>
  extends Pick<WorkerPorts<Job>, 'clock' | 'timers' | 'later' | 'run' | 'onLost' | 'onEnd'> {
  /** Returns the function that sends a queue's requests until the signal aborts. */
  connect(queue: string, signal: AbortSignal): WorkerPorts<Job>['poll'];
  onError(error: DomainError): void;
  /** Called when a queue is gone. It may have been created again before the latest listing. */
  onDeleted(): void;
}

/** A broker shares this many waits of one client. */
export const queuesMax = 10_000;

export class QueuePool<Job extends JobPlace> {
  /** Names the worker in messages. */
  readonly #name: string;
  readonly #ports: QueuePoolPorts<Job>;
  readonly #turns: Turns<PooledQueue<Job>>;
  readonly #queues = new Map<string, PooledQueue<Job>>();
  /** The queues that have left while their handlers were running. */
  readonly #leaving = new Set<PooledQueue<Job>>();
  /** The listed queues whose failure has been reported. */
  #failed = new Set<string>();
  #concurrency: number;
  /** The highest request ID of any queue that has left. If it returned and used an ID again, it would get that request's jobs. */
  #lastRequestId = 0;
  #isOverLimit = false;
  #isScheduled = false;
  #isStopped = false;
  #isEnded = false;

  constructor(name: string, concurrency: number, ports: QueuePoolPorts<Job>) {
    this.#name = name;
    this.#ports = ports;
    this.#concurrency = concurrency;
    this.#turns = new Turns(concurrency);
  }

  /** Whether every job that it has leased is finished and reported. */
  get isSettled(): boolean {
    return this.#leaving.size === 0 && [...this.#queues.values()].every(({ loop }) => loop.isSettled);
  }

  /** Serves those of the queues that it does not serve yet. */
  onListed(names: readonly string[]): void {
    if (this.#isStopped || this.#isEnded) return;
    this.#failed = new Set(names.filter((name) => this.#failed.has(name)));
    const missing = names.filter((name) => !this.#queues.has(name));
    const capacity = queuesMax - this.#queues.size;
    for (const name of missing.slice(0, capacity)) this.#add(name);
    const isOverLimit = missing.length > capacity;
    if (isOverLimit && !this.#isOverLimit) {
      const text = `${this.#name} serves at most ${queuesMax} queues, and skips ${missing.length - capacity}, such as ${missing[capacity]}`;
      this.#ports.onError(new DomainError('LIMIT_EXCEEDED', `${text}: start workers with longer prefixes`));
    }
    this.#isOverLimit = isOverLimit;
  }

  /** Call this about once a second. */
  tick(): void {
    for (const queue of this.#queues.values()) queue.keepAttending();
  }

  setConcurrency(concurrency: number): void {
    this.#concurrency = concurrency;
    this.#turns.setSlotCount(concurrency);
    for (const { loop } of this.#queues.values()) loop.setConcurrency(concurrency);
    this.#schedule();
  }

  /** Leases no more jobs, and ends once the running ones are finished and reported. */
  stop(): void {
    this.#isStopped = true;
    for (const { loop } of this.#queues.values()) loop.stop();
    this.#schedule();
  }

  /** Aborts the signals of the running jobs. */
  abort(reason: unknown): void {
    for (const { loop } of this.#queues.values()) loop.abort(reason);
  }

  /** Ends at once. The leases that are still held will expire. */
  end(error?: DomainError): void {
    if (this.#isEnded) return;
    this.#isEnded = true;
    for (const { loop } of this.#queues.values()) loop.end(error);
    this.#ports.onEnd(error);
  }

  #add(name: string): void {
    const queue: PooledQueue<Job> = new PooledQueue(
      this.#concurrency,
      {
        ...this.#ports,
        turns: this.#turns,
        connect: (signal) => this.#ports.connect(name, signal),
        assign: this.#assign,
        onChange: this.#schedule,
        onEnd: (error) => this.#remove(name, queue, error),
      },
      this.#lastRequestId,
    );
    this.#queues.set(name, queue);
  }

  #remove(name: string, queue: PooledQueue<Job>, cause: DomainError | undefined): void {
    this.#queues.delete(name);
    this.#lastRequestId = Math.max(this.#lastRequestId, queue.loop.lastRequestId);
    if (queue.hasJobs) this.#leaving.add(queue);
    this.#schedule();
    if (cause === undefined || this.#isEnded) return;
    if (cause.code === 'UNAUTHENTICATED') this.end(cause);
    // With INVALID_CONFIG, an ordinary topic has taken the deleted queue's name.
    else if (cause.code === 'TOPIC_NOT_FOUND' || cause.code === 'INVALID_CONFIG') this.#ports.onDeleted();
    else if (queue.hasResponded || !this.#failed.has(name)) {
      this.#failed.add(name);
      const text = `${this.#name} skips queue ${name}, and will try it again: ${cause.message}`;
      this.#ports.onError(new DomainError(cause.code, text, { cause }));
    }
  }

  readonly #assign = (caller?: PooledQueue<Job>): number => {
    if (this.#isStopped || this.#isEnded) return 0;
    let callersSlots = 0;
    for (const [queue, slots] of this.#turns.assign()) {
      if (queue === caller) callersSlots = slots;
      else queue.useSlots(slots);
    }
    return callersSlots;
  };

  /** Defers the next step, so that a queue whose job has just finished can claim the slot in the request that reports it. */
  readonly #schedule = (): void => {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    this.#ports.later(() => {
      this.#isScheduled = false;
      this.#step();
    });
  };

  #step(): void {
    for (const queue of this.#leaving) if (!queue.hasJobs) this.#leaving.delete(queue);
    if (this.#isStopped && this.#queues.size + this.#leaving.size === 0) this.end();
    else this.#assign();
  }
}
