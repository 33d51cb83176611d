/**
 * Runs one queue of a worker that serves many. Calls, handlers and time are ports.
 *
 * The queue has an ordinary `WorkerLoop`, which believes that it has all the worker's slots. This class stands between that loop and
 * the coordinator, and reduces each request to the slots that the queue gets in its turn. The loop's waiting request is parked here
 * until jobs are ready and a slot is free. Meanwhile a watch, which leases nothing and needs no slot, waits at the coordinator.
 *
 * Invariant: every job that runs holds a slot, and a request leases only as many jobs as it holds slots.
 * Invariant: a parked request is in line for slots, or has a watch in flight, so no job is overlooked.
 */
import { assert, type DomainError, deferred } from '@fleetmq/shared';
import { sleep } from '../../rpc/retry.ts';
import { type JobPlace, type Poll, type Polled, WorkerLoop, type WorkerPorts } from '../worker-loop.ts';
import type { Turns } from './turns.ts';

export interface PooledQueuePorts<Job extends JobPlace>
  extends Pick<WorkerPorts<Job>, 'clock' | 'timers' | 'later' | 'run' | 'onLost' | 'onEnd'> {
  readonly turns: Turns<PooledQueue<Job>>;
  /** Returns the function that sends this queue's requests until the signal aborts. */
  connect(signal: AbortSignal): WorkerPorts<Job>['poll'];
  /** Hands out the free slots now. It returns the caller's share, and passes the others' to `useSlots`. */
  assign(caller: PooledQueue<Job>): number;
  /** Called when slots may have become free or wanted. */
  onChange(): void;
}

interface Parked<Job> {
  readonly poll: Poll;
  readonly resolve: (polled: Polled<Job>) => void;
  /** Whether it is in flight, with slots. */
  isSent: boolean;
  isInterrupted: boolean;
}

/** A request with the ID of another would receive that one's jobs. The loop's IDs count up from 1. */
const watchRequestId = 0xffff_ffff;
const watchMs = 10_000;
/** The interval of watches that a draining server answers at once. */
const pauseMs = 100;
/** A coordinator takes a queue for unattended after 10 s without a request. */
const silenceMsMax = 7_000;

export class PooledQueue<Job extends JobPlace> {
  readonly loop: WorkerLoop<Job>;
  readonly #ports: PooledQueuePorts<Job>;
  readonly #ending = new AbortController();
  readonly #send: WorkerPorts<Job>['poll'];
  /** The jobs that hold a slot, and whether each has started. */
  readonly #jobs = new Map<Job, boolean>();
  #parked: Parked<Job> | undefined;
  /** An estimate of how many jobs a request would get. */
  #readyCount = 0;
  #isWatching = false;
  /** What the latest response has said about the queue. */
  #latest: Pick<Polled<Job>, 'heartbeatMs' | 'sentAtMs'> | undefined;

  constructor(concurrency: number, ports: PooledQueuePorts<Job>, lastRequestId: number) {
    this.#ports = ports;
    this.#send = ports.connect(this.#ending.signal);
    this.loop = new WorkerLoop(
      concurrency,
      {
        clock: ports.clock,
        timers: ports.timers,
        later: ports.later,
        onLost: ports.onLost,
        poll: (poll) => this.#poll(poll),
        run: (job, ...rest) => {
          if (!this.#jobs.has(job)) return Promise.resolve({ outcome: 'released' });
          this.#jobs.set(job, true);
          return ports.run(job, ...rest);
        },
        onFinished: (job) => this.#release(job),
        onEnd: (error) => this.#onEnd(error),
      },
      0,
      lastRequestId,
    );
  }

  /** A handler may still be running after the loop has ended. */
  get hasJobs(): boolean {
    return this.#jobs.size > 0;
  }

  get hasResponded(): boolean {
    return this.#latest !== undefined;
  }

  /** Sends the parked request with slots that `Turns` has assigned to this queue. */
  useSlots(slots: number): void {
    const parked = this.#parked;
    assert(parked !== undefined && !parked.isSent, 'slots were assigned to a queue that cannot use them');
    parked.isSent = true;
    this.#lease(parked.poll, slots).then(
      (polled) => {
        parked.isSent = false;
        // If ready jobs were withheld, the empty response makes the loop pause.
        if (hasNews(polled) || polled.readyCount || parked.isInterrupted) this.#unpark(polled);
        this.#step();
      },
      (error: DomainError) => this.loop.end(error),
    );
  }

  /** Call this about once a second. It shows the coordinator that a queue which is waiting for its turn still has a worker. */
  keepAttending(): void {
    const silenceMs = this.#ports.clock.monotonicMs() - (this.#latest?.sentAtMs ?? 0);
    if (this.#parked?.isSent === false && silenceMs > silenceMsMax) this.#watch();
  }

  #poll(poll: Poll): Promise<Polled<Job>> {
    if (poll.stopsWaiting) return Promise.resolve(this.#interrupt());
    if (poll.reports.length > 0) return this.#report(poll);
    assert(this.#parked === undefined, 'the loop has two waiting requests');
    const { promise, resolve } = deferred<Polled<Job>>();
    this.#parked = { poll, resolve, isSent: false, isInterrupted: false };
    this.#step();
    return promise;
  }

  /** A watch holds no leases, so the coordinator need not be told. */
  #interrupt(): Polled<Job> {
    const heartbeatMs = this.#latest?.heartbeatMs;
    const empty = { jobs: [], leaseMs: 0, refusedReports: [], sentAtMs: 0, isRetry: false, heartbeatMs };
    if (this.#parked?.isSent) this.#parked.isInterrupted = true;
    else this.#unpark(empty);
    this.#step();
    return empty;
  }

  /** Reports are sent at once, and also lease jobs if it is this queue's turn. */
  async #report(poll: Poll): Promise<Polled<Job>> {
    // Each finished job may make another ready, because of its key or the queue's running limit.
    const finishedCount = poll.reports.filter(({ outcome }) => outcome !== 'running').length;
    const wanted = Math.min(poll.maxJobs, Math.max(this.#readyCount, finishedCount));
    let slots = 0;
    if (wanted > 0) {
      this.#ports.turns.want(this, wanted);
      slots = this.#ports.assign(this);
    }
    const polled = await this.#lease(poll, slots);
    this.#step();
    return polled;
  }

  async #lease(poll: Poll, slots: number): Promise<Polled<Job>> {
    const { turns, onChange } = this.#ports;
    let reserved = slots;
    const unreserve = (): void => {
      turns.release(this, reserved);
      reserved = 0;
      onChange();
    };
    let tries = 0;
    // An unavailable coordinator must not keep slots from other queues, so a retry only fetches what the first try has leased.
    const mayLease = (): boolean => {
      if (tries++ === 0) return poll.mayLease?.() ?? true;
      unreserve();
      return false;
    };
    this.#readyCount = Math.max(0, this.#readyCount - slots);
    this.#step();
    let polled: Polled<Job>;
    try {
      polled = await this.#send({ ...poll, maxJobs: slots, maxWaitMs: 0, mayLinger: false, watches: true, mayLease });
    } finally {
      unreserve();
    }
    if (this.#ending.signal.aborted) return polled;
    // After a retry, or if the concurrency was lowered, some jobs may find no slot. Those are released without running.
    const keptCount = turns.take(this, polled.jobs.length);
    for (const job of polled.jobs.slice(0, keptCount)) this.#jobs.set(job, false);
    this.#note(polled);
    return polled;
  }

  #note({ heartbeatMs, readyCount = 0, sentAtMs }: Polled<Job>): void {
    this.#latest = { heartbeatMs, sentAtMs };
    this.#readyCount = readyCount;
  }

  #step(): void {
    const { turns, onChange } = this.#ports;
    const poll = this.#parked?.isSent === false && !this.#ending.signal.aborted ? this.#parked.poll : undefined;
    turns.want(this, Math.min(poll?.maxJobs ?? 0, this.#readyCount));
    if (poll === undefined) return;
    if (this.#readyCount > 0) onChange();
    else this.#watch();
  }

  #watch(): void {
    if (this.#isWatching || this.#ending.signal.aborted) return;
    this.#isWatching = true;
    this.#untilReady().then(
      () => {
        this.#isWatching = false;
        this.#step();
      },
      (error: DomainError) => this.loop.end(error),
    );
  }

  async #untilReady(): Promise<void> {
    const { clock, timers } = this.#ports;
    const { signal } = this.#ending;
    const nextMs = clock.monotonicMs() + pauseMs;
    const watch = { requestId: watchRequestId, reports: [], maxJobs: 0, maxWaitMs: watchMs, stopsWaiting: false };
    const polled = await this.#send({ ...watch, watches: true });
    this.#note(polled);
    if (polled.cancelled?.length && this.#parked?.isSent === false) this.#unpark({ ...polled, jobs: [] });
    const leftMs = nextMs - clock.monotonicMs();
    if (!polled.readyCount && leftMs > 0) await sleep(leftMs, timers, signal);
  }

  #unpark(polled: Polled<Job>): void {
    this.#parked?.resolve(polled);
    this.#parked = undefined;
    this.#ports.turns.want(this, 0);
  }

  #release(job: Job): void {
    if (!this.#jobs.delete(job)) return;
    this.#ports.turns.release(this, 1);
    this.#ports.onChange();
  }

  #onEnd(error: DomainError | undefined): void {
    this.#ending.abort();
    this.#step();
    for (const [job, hasStarted] of this.#jobs) if (!hasStarted) this.#release(job);
    this.#ports.onEnd(error);
  }
}

function hasNews({ jobs, cancelled = [] }: Polled<unknown>): boolean {
  return jobs.length + cancelled.length > 0;
}
