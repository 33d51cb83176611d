/**
 * Sends a worker's PollJobs requests. Each is retried with the same ID and reports for as long as its errors
 * are retriable, because only a retry can learn which jobs an earlier attempt has leased.
 */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  JobOutcome,
  PollJobsRequestSchema,
  type PollJobsResponse,
  PollJobsResponseSchema,
  QueueService,
} from '@fleetmq/gen/client/queue';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import type { RecordHeader } from '@fleetmq/record';
import { DomainError, randomId, suspectExpirations, toOffset, toWellFormed } from '@fleetmq/shared';
import type { Channel } from '../rpc/channel.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody, durationMs, toClientError, toDuration } from '../rpc/errors.ts';
import { retryDelayMs, sleep } from '../rpc/retry.ts';
import { type LongPollDeps, longPollsOf, type Route } from './long-polls.ts';
import type { JointPolls } from './prefix/joint-polls.ts';
import type { JobPlace, Poll, Polled } from './worker-loop.ts';

/** A job whose key and value are not decoded yet. */
export interface LeasedJob extends JobPlace {
  readonly queue: string;
  readonly key: Uint8Array | undefined;
  readonly value: Uint8Array | undefined;
  readonly headers: readonly RecordHeader[];
  readonly attempt: number;
  /** Whether its lease has expired twice. */
  readonly isSuspect: boolean;
  readonly run: number;
  /** Present if the queue has a stream topic. */
  readonly streamTopic: string | undefined;
  readonly addedAtMs: number;
  readonly error: string;
  readonly keepsResult: boolean;
}

export interface PollCallsOptions extends LongPollDeps {
  readonly queue: string;
  /** From `newWorkerId`. */
  readonly workerId: string;
  /** Present if the worker serves many queues. */
  readonly jointPolls?: JointPolls;
  /** Cancels all calls. */
  readonly signal: AbortSignal;
  /** Called when a request has been failing for a while, and is still retried. */
  readonly onOutage: (error: DomainError) => void;
}

interface Decoded extends Omit<Polled<LeasedJob>, 'sentAtMs' | 'isRetry'> {
  readonly coordinatorId: number;
  readonly waitedMs: number;
}

const outcomes = {
  running: JobOutcome.RUNNING,
  completed: JobOutcome.COMPLETED,
  failed: JobOutcome.FAILED,
  postponed: JobOutcome.FAILED,
  rejected: JobOutcome.REJECTED,
  released: JobOutcome.RELEASED,
};

/**
 * The timeout of one attempt, excluding its long poll. It starts well below the default lease, and grows in case the
 * link is slow.
 */
const tryMs = 5_000;
const tryMsMax = 60_000;
/** `CoordinatorCalls` gives each attempt a third of the call's timeout. */
const triesPerRound = 3;
/** A quota's `retry_after` can be hours, and would keep the worker idle after the quota has been raised. */
const pauseMsMax = 5_000;
const ownCallsMax = 4;
/** Short, because the worker does not know meanwhile that its reports have arrived. */
const lingerMs = 100;
/** After a fruitless wait, the next is this long. A proxy may not allow that, so after a failure it is not tried for a while. */
const idleWaitMs = 25_000;
const idleWaitPauseMs = 600_000;

export function newWorkerId({ clientId, metadata }: LongPollDeps): string {
  return `${toWellFormed(clientId.slice(0, 50))}-${randomId(metadata.ports.random, 12)}`;
}

export class PollCalls {
  readonly #options: PollCallsOptions;
  readonly #coordinator: CoordinatorCalls;
  /** The coordinator, while it is known and serves PollQueues. */
  #jointRoute: Route | undefined;
  #isIdle = false;
  #waitsLongFromMs = Number.NEGATIVE_INFINITY;

  constructor(options: PollCallsOptions) {
    this.#options = options;
    this.#coordinator = new CoordinatorCalls(options.metadata);
  }

  /** Rejects with an error that is not retriable, or with CANCELLED. */
  async poll(poll: Poll): Promise<Polled<LeasedJob>> {
    if (poll.mayLinger)
      return await longPollsOf(this.#options).linger((mayLinger) => this.#send({ ...poll, mayLinger }));
    const { queue, signal, jointPolls } = this.#options;
    if (poll.maxWaitMs === 0) {
      const route = this.#jointRoute;
      return await (route && jointPolls?.isAvailable ? this.#sendJointly(poll, jointPolls, route) : this.#send(poll));
    }
    return await longPollsOf(this.#options).run({
      queue,
      signal,
      ownCallsMax,
      send: (mayWait) => this.#send(mayWait ? poll : { ...poll, maxWaitMs: 0 }),
      encode: () => ({ case: 'pollJobs', value: this.#encode(poll) }),
      decode: ({ response, atMs }) => this.#accept(decode(response, queue), atMs, false),
      isEmpty: ({ jobs, cancelled = [], readyCount = 0 }) => jobs.length + cancelled.length + readyCount === 0,
    });
  }

  #accept(polled: Decoded, sentAtMs: number, isRetry: boolean): Polled<LeasedJob> {
    // Servers do not watch the connections of a browser, which is the platform without such streams.
    const heartbeatMs = this.#options.metadata.anyChannel().rawBidi === undefined ? undefined : polled.heartbeatMs;
    return { ...polled, heartbeatMs, sentAtMs, isRetry };
  }

  async #sendJointly(poll: Poll, jointPolls: JointPolls, route: Route): Promise<Polled<LeasedJob>> {
    const { queue, signal, metadata } = this.#options;
    let sentAtMs: number | undefined;
    const response = await jointPolls.send(route, queue, () => {
      sentAtMs = metadata.ports.clock.monotonicMs();
      const mayLease = !signal.aborted && (poll.mayLease?.() ?? true);
      return this.#encode(mayLease ? poll : { ...poll, maxJobs: 0 }, '');
    });
    const message = response && fromBinary(PollJobsResponseSchema, response);
    if (sentAtMs !== undefined && message?.errorCode === ErrorCode.OK)
      return this.#accept(polledOf(message, queue), sentAtMs, false);
    this.#jointRoute = undefined;
    return await this.#send(poll, sentAtMs === undefined ? 0 : 1);
  }

  async #send(poll: Poll, earlierTries = 0): Promise<Polled<LeasedJob>> {
    const { queue, signal, metadata, onOutage } = this.#options;
    const { clock, timers, random } = metadata.ports;
    const request = this.#encode(poll);
    let tries = earlierTries;
    for (let round = 1; ; round++) {
      const timeoutMs = triesPerRound * (poll.maxWaitMs + Math.min(tryMs * round, tryMsMax));
      try {
        return await this.#coordinator.call({ timeoutMs, signal }, async (channel, call) => {
          const sentAtMs = clock.monotonicMs();
          const isRetry = tries++ > 0;
          const mayLease = poll.mayLease?.() ?? true;
          const waitsLong = mayLease && poll.maxWaitMs > 0 && this.#isIdle && sentAtMs >= this.#waitsLongFromMs;
          const bytes = mayLease ? request : this.#encode({ ...poll, maxJobs: 0 });
          const response = await (waitsLong
            ? this.#waitLong(poll, channel)
            : channel.rawUnary(QueueService.method.pollJobs, bytes, call));
          const polled = decode(response, queue);
          // A gateway notices a frozen coordinator.
          this.#isIdle = poll.maxWaitMs > 0 && polled.jobs.length === 0 && metadata.viaGateway;
          const route = { brokerId: polled.coordinatorId, channel };
          longPollsOf(this.#options).noteCoordinator(queue, route);
          this.#jointRoute = route;
          return this.#accept(polled, Math.min(sentAtMs + polled.waitedMs, clock.monotonicMs()), isRetry);
        });
      } catch (thrown) {
        const error = toClientError(thrown);
        if (!error.retriable || signal.aborted) throw error;
        const text = `the worker of queue ${queue} keeps retrying a failed request: ${error.message}`;
        onOutage(new DomainError(error.code, text, { retriable: true, cause: error }));
        await sleep(Math.min(retryDelayMs(tries, error, random), pauseMsMax), timers, signal);
      }
    }
  }

  async #waitLong(poll: Poll, channel: Channel): Promise<Uint8Array> {
    const { signal, metadata } = this.#options;
    const request = this.#encode({ ...poll, maxWaitMs: idleWaitMs });
    try {
      return await channel.rawUnary(QueueService.method.pollJobs, request, { signal, timeoutMs: idleWaitMs + tryMs });
    } catch (error) {
      this.#waitsLongFromMs = metadata.ports.clock.monotonicMs() + idleWaitPauseMs;
      throw error;
    }
  }

  #encode(poll: Poll, clientId: string = this.#options.clientId): Uint8Array {
    const { requestId, reports, maxJobs, maxWaitMs, stopsWaiting, mayLinger, watches, skipsSuspects } = poll;
    const { queue, workerId } = this.#options;
    const request = create(PollJobsRequestSchema, {
      clientId,
      queue,
      workerId,
      requestId,
      reports: reports.map(
        ({
          lease,
          outcome,
          error = '',
          retryAfterMs,
          jitter = 0,
          stack = '',
          result,
          progress = '',
          value,
          holdsQueue,
        }) => ({
          partition: lease.job.partition,
          offset: BigInt(lease.job.offset),
          leaseRequestId: lease.requestId,
          outcome: outcomes[outcome],
          error,
          postponed: outcome === 'postponed',
          jitter,
          stack,
          progress,
          holdQueue: holdsQueue === true,
          ranToEnd: outcome === 'completed',
          ...(value !== undefined && { value }),
          ...(result !== undefined && { result }),
          ...(retryAfterMs !== undefined && { retryAfter: toDuration(retryAfterMs) }),
        }),
      ),
      maxJobs,
      ...(maxWaitMs > 0 && { maxWait: toDuration(maxWaitMs) }),
      lingerMs: mayLinger ? lingerMs : 0,
      stopWaiting: stopsWaiting,
      watch: watches === true,
      skipSuspects: skipsSuspects === true,
    });
    return toBinary(PollJobsRequestSchema, request);
  }
}

function decode(bytes: Uint8Array, queue: string): Decoded {
  return polledOf(checkBody(fromBinary(PollJobsResponseSchema, bytes), `queue ${queue}`), queue);
}

function polledOf(response: PollJobsResponse, queue: string): Decoded {
  const { jobs, lease, refusedReports, deadReports, cancelledJobs, keepsResults, heartbeatInterval } = response;
  return {
    jobs: jobs.map(({ partition, offset, record, attempt, expiredLeases, addTime, error }) => ({
      queue,
      partition,
      offset: toOffset(offset),
      key: record?.key,
      value: record?.value,
      headers: record?.headers.map(({ key, value }) => ({ key, value })) ?? [],
      attempt,
      isSuspect: expiredLeases >= suspectExpirations,
      run: Number(response.run),
      streamTopic: response.streamTopic || undefined,
      addedAtMs: addTime === undefined ? 0 : durationMs(addTime),
      error,
      keepsResult: keepsResults,
    })),
    leaseMs: lease === undefined ? 0 : durationMs(lease),
    heartbeatMs: heartbeatInterval && durationMs(heartbeatInterval),
    allowsPrefetch: response.allowsPrefetch,
    readyCount: response.readyJobs,
    hasSuspects: response.hasSuspects,
    coordinatorId: response.coordinatorId,
    waitedMs: response.waited === undefined ? 0 : durationMs(response.waited),
    refusedReports,
    deadReports,
    cancelled: cancelledJobs.map(({ partition, offset }) => ({ partition, offset: toOffset(offset) })),
  };
}
