/**
 * Waits for all the results that a client wants from one queue in a single request, because a browser has few connections.
 * When a job is added to them, a second request replaces the waiting one. Retriable failures last until the callers time out.
 */

import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { type AwaitJobsResponse, type Job as JobMessage, QueueService } from '@fleetmq/gen/client/queue';
import { type Deferred, DomainError, deferred, isDomainError, jobsPerCallMax, pause, randomId } from '@fleetmq/shared';
import type { JobPosition } from '../admin/queue-types.ts';
import { toWirePosition } from '../admin/queue-wire.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import type { ProducerDeps } from '../producer/deps.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody, toClientError, toDuration } from '../rpc/errors.ts';
import { sleep, withDeadline } from '../rpc/retry.ts';
import { longPollsOf } from './long-polls.ts';

export type ResultDeps = Pick<ProducerDeps, 'metadata' | 'clientId' | 'later'>;

interface Wanted extends Deferred<JobMessage> {
  readonly position: JobPosition;
  callers: number;
  requests: number;
}

const wantedMax = 100_000;
/** End users wait by the thousand, so they ask less often. `CoordinatorCalls` gives each attempt a third of the timeout. */
const polls = { backend: { waitMs: 5_000, timeoutMs: 30_000 }, endUser: { waitMs: 25_000, timeoutMs: 90_000 } };
/** How long each request waits while the jobs need several, and the least time between fruitless requests. */
const turnMs = 100;
const ownCallsMax = 16;
const waiters = new WeakMap<object, Map<string, ResultWaiter>>();

/** Resolves when the job has ended, or is unknown. */
export function awaitJob(
  deps: ResultDeps,
  queue: string,
  position: JobPosition,
  bounds: CallBounds,
): Promise<JobMessage> {
  const byQueue = waiters.get(deps.metadata) ?? new Map<string, ResultWaiter>();
  const waiter = byQueue.get(queue) ?? new ResultWaiter(deps, queue, () => byQueue.delete(queue));
  waiters.set(deps.metadata, byQueue.set(queue, waiter));
  return waiter.wait(position, bounds);
}

class ResultWaiter {
  readonly #deps: ResultDeps;
  readonly #queue: string;
  readonly #coordinator: CoordinatorCalls;
  readonly #waiterId: string;
  readonly #onIdle: () => void;
  readonly #wanted = new Map<string, Wanted>();
  readonly #abandoned = new AbortController();
  #inFlight = 0;
  #isScheduled = false;

  constructor(deps: ResultDeps, queue: string, onIdle: () => void) {
    this.#deps = deps;
    this.#queue = queue;
    this.#coordinator = new CoordinatorCalls(deps.metadata);
    this.#waiterId = randomId(deps.metadata.ports.random, 12);
    this.#onIdle = onIdle;
  }

  async wait(position: JobPosition, bounds: CallBounds): Promise<JobMessage> {
    if (this.#wanted.size >= wantedMax)
      throw new DomainError('LIMIT_EXCEEDED', `this client already waits for ${wantedMax} results of the queue`);
    const key = keyOf(position);
    const wanted = this.#wanted.get(key) ?? {
      ...deferred<JobMessage>(),
      position,
      callers: 0,
      requests: 0,
    };
    this.#wanted.set(key, wanted);
    wanted.callers++;
    this.#schedule();
    try {
      return await withDeadline(wanted.promise, `job ${key}`, this.#deps.metadata.ports.timers, bounds);
    } catch (error) {
      if (!isDomainError(error) || error.code !== 'TIMEOUT' || bounds.signal?.aborted) throw error;
      const text = `${error.message}: check that queue ${this.#queue} has a worker, or raise timeoutMs`;
      throw new DomainError('TIMEOUT', text, {
        cause: error,
        retriable: error.retriable,
        outcomeUnknown: error.outcomeUnknown,
      });
    } finally {
      if (--wanted.callers === 0) this.#wanted.delete(key);
      this.#schedule();
    }
  }

  #schedule(): void {
    if (this.#isScheduled || this.#abandoned.signal.aborted) return;
    this.#isScheduled = true;
    this.#deps.later(() => {
      this.#isScheduled = false;
      this.#step();
    });
  }

  #step(): void {
    if (this.#wanted.size === 0) {
      this.#abandoned.abort('idle');
      this.#onIdle();
      return;
    }
    const takesTurns = this.#wanted.size > jobsPerCallMax;
    if (this.#inFlight >= (takesTurns ? 1 : 2)) return;
    const batch: Wanted[] = [];
    for (const [key, wanted] of this.#wanted) {
      if (takesTurns && this.#wanted.delete(key)) this.#wanted.set(key, wanted);
      if (batch.push(wanted) === jobsPerCallMax) break;
    }
    if (batch.some(({ requests }) => requests === 0)) void this.#request(batch, takesTurns);
  }

  #send(batch: readonly Wanted[], takesTurns: boolean): Promise<AwaitJobsResponse> {
    const { metadata, clientId } = this.#deps;
    const { waitMs, timeoutMs } = metadata.isEndUser ? polls.endUser : polls.backend;
    const maxWaitMs = takesTurns ? turnMs : waitMs;
    const { signal } = this.#abandoned;
    const queue = this.#queue;
    const method = QueueService.method.awaitJobs;
    const longPolls = longPollsOf(this.#deps);
    const jobs = batch.map(({ position }) => toWirePosition(position));
    const request = { clientId, queue, jobs, waiterId: this.#waiterId };
    // On the shared stream, a wait needs no connection of its own. Each short one would reopen that stream.
    const awaitsJobs = !takesTurns && metadata.ports.sharesStream?.(metadata.anyChannel().address);
    const send = (mayWait: boolean): Promise<AwaitJobsResponse> =>
      this.#coordinator.call({ timeoutMs, signal }, async (channel, call) => {
        const maxWait = toDuration(mayWait ? maxWaitMs : 0);
        const response = await channel.unary(method, { ...request, maxWait }, { ...call, awaitsJobs });
        checkBody(response, `queue ${queue}`);
        if (!awaitsJobs) longPolls.noteCoordinator(queue, { brokerId: response.coordinatorId, channel });
        return response;
      });
    if (awaitsJobs) return send(true);
    return longPolls.run({
      queue,
      signal,
      // A shared wait would outlast its turn.
      ownCallsMax: takesTurns ? Number.POSITIVE_INFINITY : ownCallsMax,
      send,
      encode: () => ({ case: 'awaitJobs', value: toBinary(method.input, create(method.input, request)) }),
      decode: ({ response }) => fromBinary(method.output, response),
      isEmpty: (response) => response.jobs.length === 0,
    });
  }

  async #request(batch: readonly Wanted[], takesTurns: boolean): Promise<void> {
    const { clock, timers } = this.#deps.metadata.ports;
    const { signal } = this.#abandoned;
    const nextMs = clock.monotonicMs() + turnMs;
    this.#inFlight++;
    for (const wanted of batch) wanted.requests++;
    try {
      const { jobs } = await this.#send(batch, takesTurns);
      for (const job of jobs) this.#wanted.get(keyOf(job))?.resolve(job);
      // A draining server responds at once.
      if (jobs.length === 0 && this.#inFlight === 1)
        await sleep(Math.max(0, nextMs - clock.monotonicMs()), timers, signal);
    } catch (thrown) {
      const error = toClientError(thrown);
      if (error.retriable) await pause(timers, 10 * turnMs, signal);
      else for (const { callers, reject } of batch) if (callers > 0) reject(error);
    }
    this.#inFlight--;
    for (const wanted of batch) wanted.requests--;
    this.#schedule();
  }
}

function keyOf({ partition, offset }: JobPosition | JobMessage): string {
  return `${partition}:${offset}`;
}
