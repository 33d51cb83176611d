/** Serves a worker's polls: one in PollJobs or in a shared wait, and those of many queues in PollQueues. */

import { create, toBinary } from '@bufbuild/protobuf';
import { type PollJobsRequest, PollJobsResponseSchema, type PollQueuesRequest } from '@fleetmq/gen/client/queue';
import { toErrorResponse } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import { DomainError, isDomainError, pollsPerCallMax, type WaitResult } from '@fleetmq/shared';
import { gracePeriods, workerHeartbeatMs } from '../shell/configured-limits.ts';
import { leftOut, pollTogether, type QueuePoll } from '../shell/queues/joint-polls.ts';
import type { QueueRunner } from '../shell/queues/queue-runner.ts';
import type { Poll } from '../shell/queues/waiting-polls.ts';
import { type Polled, pollQueuesResponse, pollResponse, reportsFromProto } from '../wire/queue.ts';
import type { RpcContext } from './context.ts';
import { turnToEncode } from './job-responses.ts';

/** How a request waits, in its own call or in a session. */
export interface Waiting {
  readonly rights: Rights;
  readonly maxWaitMs: () => number;
  readonly signals: () => readonly AbortSignal[];
}

const lingerMaxMs = 1_000;
/** A stock gRPC client accepts 4 MiB. Only the first poll with jobs may take a response of PollQueues past this. */
const responseBytesMax = 3 * 1_048_576;

export async function pollOne(context: RpcContext, request: PollJobsRequest, waiting: Waiting): Promise<WaitResult> {
  const { queues, listener, clock } = context;
  const { queue } = request;
  const poll = pollFromProto(request);
  const runner = await queues.runnerOf(queue, listener);
  const arrivedAtMs = clock.monotonicMs();
  let leasedAtMs = arrivedAtMs;
  const polled = await runner.poll(
    { ...poll, maxWaitMs: waiting.maxWaitMs() },
    {
      signals: waiting.signals,
      isAllowed: () => waiting.rights.allows('READ', 'topic', queue),
      onLeased(nowMs) {
        leasedAtMs = nowMs;
      },
    },
  );
  const turn = turnToEncode(context.timers, polled.jobs);
  if (turn !== undefined) await turn;
  const response = encode(context, runner, polled, Math.floor(leasedAtMs - arrivedAtMs));
  countDelivery(context, runner, polled, response);
  return { response, atMs: leasedAtMs };
}

/** Returns the encoded PollQueuesResponse. */
export async function pollMany(context: RpcContext, request: PollQueuesRequest, rights: Rights): Promise<Uint8Array> {
  const { length } = request.polls;
  if (length > pollsPerCallMax)
    throw new DomainError('INVALID_REQUEST', `the number of polls is ${length}; the limit is ${pollsPerCallMax}`);
  context.assertServing();
  const polls = request.polls.map((each) => admit(context, each, rights, request.overQuota));
  const outcomes = await pollTogether(polls, context.timers);
  await turnToEncode(
    context.timers,
    outcomes.flatMap((outcome) => (isDomainError(outcome) ? [] : outcome.jobs)),
  );
  let bytes = 0;
  const responses = outcomes.map((outcome, index) => {
    if (isDomainError(outcome)) return failedPollResponse(outcome);
    const { runner } = polls[index] as QueuePoll;
    const response = encode(context, runner, outcome, 0);
    if (outcome.jobs.length === 0) return response;
    if (bytes > 0 && bytes + response.length > responseBytesMax) return failedPollResponse(leftOut);
    bytes += response.length;
    countDelivery(context, runner, outcome, response);
    return response;
  });
  return pollQueuesResponse(responses);
}

/** Returns the reason if the poll cannot be served at once. A queue that is not running here is left to PollJobs, which finds it. */
function admit(
  context: RpcContext,
  request: PollJobsRequest,
  rights: Rights,
  isOverQuota: boolean,
): QueuePoll | DomainError {
  try {
    rights.require('READ', 'topic', request.queue);
    const poll = pollFromProto(request);
    if (isOverQuota && poll.reports.length === 0)
      return new DomainError('LIMIT_EXCEEDED', 'the caller is over its consume quota');
    const runner = context.queues.running(request.queue);
    if (runner === undefined)
      return new DomainError('NOT_AVAILABLE', 'this broker is not running that queue: repeat the poll with PollJobs');
    return { runner, poll: isOverQuota ? { ...poll, maxJobs: 0 } : poll };
  } catch (error) {
    if (isDomainError(error)) return error;
    throw error;
  }
}

/** The result does not wait. Throws INVALID_REQUEST. */
function pollFromProto(request: PollJobsRequest): Poll {
  const reports = reportsFromProto(request);
  return {
    workerId: request.workerId,
    requestId: request.requestId,
    reports,
    maxJobs: request.maxJobs,
    maxWaitMs: 0,
    lingerMs: Math.min(request.lingerMs, lingerMaxMs),
    stopsWaiting: request.stopWaiting,
    watches: request.watch,
    skipsSuspects: request.skipSuspects,
  };
}

function encode({ config, localId }: RpcContext, runner: QueueRunner, polled: Polled, waitedMs: number): Uint8Array {
  const heartbeatMs = runner.expiresEarly && gracePeriods(config).workerMs !== undefined ? workerHeartbeatMs : 0;
  return pollResponse(polled, { heartbeatMs, coordinatorId: localId, waitedMs });
}

function failedPollResponse(error: DomainError): Uint8Array {
  const { code: errorCode, message: errorMessage } = toErrorResponse(error);
  return toBinary(PollJobsResponseSchema, create(PollJobsResponseSchema, { errorCode, errorMessage }));
}

function countDelivery({ metrics }: RpcContext, runner: QueueRunner, { jobs }: Polled, response: Uint8Array): void {
  if (jobs.length > 0) metrics.traffic.onConsumed(runner.topic.name, jobs.length, response.length);
}
