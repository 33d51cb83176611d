/** QueueService, which the queue's coordinator serves, and QueuePeerService, which its partitions' leaders serve. */

import { fromBinary, type MessageShape } from '@bufbuild/protobuf';
import { timestampMs } from '@bufbuild/protobuf/wkt';
import { QueuePeerService } from '@fleetmq/gen/broker/queue';
import {
  AwaitJobsRequestSchema,
  type DiscardJobsRequest,
  GetJobRequestSchema,
  JobState,
  ListJobsRequestSchema,
  type PollJobsRequest,
  PollJobsRequestSchema,
  QueueService,
  type RetryJobsRequest,
  type SubjectJobId,
} from '@fleetmq/gen/client/queue';
import { applicationsLevel, hasLevel, isQueue, requireLevel } from '@fleetmq/metadata';
import { jobOptionsLevel, jobUpdatesLevel } from '@fleetmq/metadata/internal';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { holdUntilLeft, type RawContext, type ServiceRoutes, serviceRoutes, typedRoutes } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { endUserOf, requireJobKeys } from '@fleetmq/security/gate/internal';
import { scopedId } from '@fleetmq/security/login/internal';
import { assertMajor, DomainError, toOffset } from '@fleetmq/shared';
import type { KeySelection } from '@fleetmq/shared/internal';
import { gracePeriods, workerHeartbeatMs } from '../shell/configured-limits.ts';
import { responseBufferFull } from '../shell/fetch/fetcher.ts';
import { drainQueue, forgetJobIds } from '../shell/queues/emptying.ts';
import { awaitJobs, checkDuplicate, type FoundJob, getJob } from '../shell/queues/following.ts';
import { listCompleted, listJobs } from '../shell/queues/listing.ts';
import { changeJobs, describeQueue } from '../shell/queues/management.ts';
import { OwnJobs } from '../shell/queues/own-jobs.ts';
import {
  assertPerCall,
  descriptionToProto,
  duplicateResponse,
  listResponse,
  pollResponse,
  positionFromProto,
  reportsFromProto,
  selectionFromProto,
  statusFromProto,
} from '../wire/queue.ts';
import type { RpcContext } from './context.ts';
import { scheduleCalls } from './queue-schedules.ts';
import { watchDrops } from './suspicion.ts';

const waitMaxMs = 30_000;
/** A wait ends this long before the call's deadline, so that the response is empty and not a timeout. */
const deadlineMarginMs = 250;
const listedDefault = 100;

type RawCall = (bytes: Uint8Array, call: RawContext) => Promise<Uint8Array>;

export function queueRoutes(context: RpcContext): ServiceRoutes {
  const { queues, listener, image, latest, localId, budgets, assertServing } = context;
  /** Counts a response until it has been read. A poll that finds no memory gets the same jobs when it is retried. */
  const held = (serve: RawCall): RawCall => {
    // A gateway reads its responses promptly, and limits its own clients.
    if (listener === 'internal') return serve;
    return async (bytes, call) => {
      const response = await serve(bytes, call);
      budgets.answers.roomFor(call.connection);
      const hold = budgets.answers.hold(response.length, call.connection);
      if (hold === undefined) throw responseBufferFull(budgets.answers);
      holdUntilLeft(hold, call);
      return response;
    };
  };
  const change = async (
    action: 'retry' | 'discard' | 'cancel',
    request: RetryJobsRequest | DiscardJobsRequest,
    signal: AbortSignal,
    keys: KeySelection | 'all' = 'all',
  ) => {
    const { selection, skipsRunning } = selectionFromProto(request);
    const runner = await queues.runnerOf(request.queue, listener);
    const { count, skipped } =
      keys === 'all'
        ? await changeJobs(runner, action, selection, skipsRunning)
        : await new OwnJobs(runner, keys, signal).cancel(selection === 'dead' ? [] : selection, skipsRunning);
    return { count, skipped: skipped.map(({ partition, offset }) => ({ partition, offset: BigInt(offset) })) };
  };
  return serviceRoutes(
    QueueService,
    {
      pollJobs: held(pollCall(context)),
      listJobs: held(listCall(context)),
      getJob: held(getCall(context)),
      awaitJobs: held(awaitCall(context)),
    },
    {
      ...scheduleCalls(context),
      async listQueues(_request, call) {
        assertServing();
        await latest.reach();
        const names = image.topics().flatMap((topic) => (isQueue(topic) ? topic.name : []));
        return { queues: names.filter((name) => rightsOf(call).allows('DESCRIBE', 'topic', name)).sort() };
      },
      async describeQueue({ queue }) {
        // A caller that has just paused the queue must find it paused.
        await latest.reach();
        const description = await describeQueue(await queues.runnerOf(queue, listener));
        return { ...descriptionToProto(description), coordinatorId: localId };
      },
      retryJobs: (request, { signal }) => change('retry', request, signal),
      async drainQueue({ queue, delayed, ends }) {
        requireLevel(image.cluster.features, { ...applicationsLevel, what: 'draining a queue' });
        const drained = await drainQueue(
          await queues.runnerOf(queue, listener),
          delayed,
          ends.map((end) => toOffset(end)),
        );
        return { count: drained.count, done: drained.isDone, ends: drained.ends.map(BigInt) };
      },
      async forgetJobIds({ queue, ends }) {
        await forgetJobIds(
          await queues.runnerOf(queue, listener),
          ends.map((end) => toOffset(end)),
        );
        return {};
      },
      discardJobs(request, call) {
        if (request.allDead) rightsOf(call).require('DELETE', 'topic', request.queue);
        const keys = requireJobKeys(call, 'DELETE', request.queue);
        return change(
          hasLevel(image.cluster.features, applicationsLevel) ? 'cancel' : 'discard',
          request,
          call.signal,
          keys,
        );
      },
    },
  );
}

function pollCall(context: RpcContext): RawCall {
  const { queues, listener, image, metrics } = context;
  const drops = watchDrops(context, 'worker');
  const heartbeatMs = gracePeriods(context.config).workerMs === undefined ? 0 : workerHeartbeatMs;
  return async (bytes, call) => {
    const request = decode(PollJobsRequestSchema, bytes);
    const { queue, workerId, requestId, maxJobs, stopWaiting: stopsWaiting } = request;
    const { features } = image.cluster;
    const reports = reportsFromProto(
      request,
      hasLevel(features, applicationsLevel),
      hasLevel(features, jobOptionsLevel),
      hasLevel(features, jobUpdatesLevel),
    );
    drops?.note(call, queue, workerId, request.sendsHeartbeats);
    const runner = await queues.runnerOf(queue, listener);
    const polled = await runner.poll(
      { workerId, requestId, reports, maxJobs, maxWaitMs: waitMsOf(request, call), stopsWaiting },
      { signals: () => [call.signal, call.draining], isAllowed: () => rightsOf(call).allows('READ', 'topic', queue) },
    );
    const response = pollResponse(polled, runner.expiresEarly ? heartbeatMs : 0);
    if (polled.jobs.length > 0) metrics.traffic.onConsumed(queue, polled.jobs.length, response.length);
    return response;
  };
}

function listCall({ queues, listener, latest }: RpcContext): RawCall {
  return async (bytes, { signal }) => {
    const { queue, state, start, startTime, limit, omitRecords } = decode(ListJobsRequestSchema, bytes);
    assertPerCall(limit, 'limit');
    const position = start && positionFromProto(start);
    const query = { limit: limit || listedDefault, omitsRecords: omitRecords, signal };
    if (state !== JobState.COMPLETED) {
      const selection = { status: statusFromProto(state), start: position ?? { partition: 0, offset: 0 } };
      const { jobs, next } = await listJobs(await queues.runnerOf(queue, listener), { ...query, ...selection });
      return listResponse(jobs, next);
    }
    const runner = await queues.runnerOf(queue, listener);
    // The caller may have just turned results on.
    if (runner.moment().settings.keepResultsMs === 0) await latest.reach();
    const cursor = position && startTime && { ...position, finishedMs: timestampMs(startTime) };
    const { jobs, next } = await listCompleted(runner, cursor, query);
    return listResponse(jobs, next, next?.finishedMs);
  };
}

function getCall({ queues, listener, image }: RpcContext): RawCall {
  return async (bytes, call) => {
    const { queue, job, jobId, subjectJob, checkDuplicate: checks } = decode(GetJobRequestSchema, bytes);
    const keys = requireJobKeys(call, 'READ', queue);
    if ([job, jobId, subjectJob].filter(Boolean).length !== 1)
      throw new DomainError('INVALID_REQUEST', 'set either job or job_id, or else subject_job');
    const runner = await queues.runnerOf(queue, listener);
    requireLevel(image.cluster.features, { ...applicationsLevel, what: 'following a job' });
    const [endUser, position] = [endUserOf(call), job && positionFromProto(job)];
    const id = subjectJob === undefined ? jobId : scopedIdOf(subjectJob, call);
    const { signal } = call;
    if (checks) {
      requireLevel(image.cluster.features, { ...jobOptionsLevel, what: 'check_duplicate' });
      if (position === undefined) throw new DomainError('INVALID_REQUEST', 'check_duplicate needs job');
      if (endUser !== undefined)
        return duplicateResponse(await new OwnJobs(runner, keys, signal).isDuplicate(position));
      return duplicateResponse(await checkDuplicate(runner, position, { signal, scans: true }));
    }
    let found: FoundJob | undefined;
    if (endUser === undefined) found = await getJob(runner, position ?? id, signal);
    else if (position !== undefined) found = await new OwnJobs(runner, keys, signal).at(position);
    // A backend may have added the job for this end user.
    else found = await new OwnJobs(runner, keys, signal).withId([scopedId(endUser, id), id]);
    return listResponse(found === undefined ? [] : [found]);
  };
}

function scopedIdOf({ subject, id }: SubjectJobId, call: RawContext): string {
  const principal = rightsOf(call).restriction?.subject.principal ?? '';
  return scopedId({ principal, endUser: { subject, keyGrants: [] } }, id);
}

function awaitCall({ queues, listener, latest, clock, timers, config }: RpcContext): RawCall {
  return async (bytes, call) => {
    const request = decode(AwaitJobsRequestSchema, bytes);
    const { queue, jobs, waiterId } = request;
    const keys = requireJobKeys(call, 'READ', queue);
    assertPerCall(jobs.length, 'the number of jobs');
    assertPerCall(waiterId.length, 'the length of waiter_id');
    const runner = await queues.runnerOf(queue, listener);
    // The caller may have just turned results on.
    if (runner.moment().settings.keepResultsMs === 0) await latest.reach();
    const [positions, signals] = [jobs.map(positionFromProto), [call.signal, call.draining]];
    // An end user waits at its gateway.
    if (endUserOf(call) !== undefined)
      return listResponse(await new OwnJobs(runner, keys, call.signal).ended(positions));
    const ended = await awaitJobs(runner, {
      positions,
      waiterId,
      isShared: config.security.mode === 'secured' && rightsOf(call).restriction === undefined,
      maxWaitMs: waitMsOf(request, call),
      signals,
      clock,
      timers,
    });
    // An ACL may have been removed during the wait.
    rightsOf(call).require('READ', 'topic', queue);
    return listResponse(ended);
  };
}

function waitMsOf(
  { maxWait }: Pick<PollJobsRequest, 'maxWait'>,
  { deadlineMs = Number.POSITIVE_INFINITY }: RawContext,
): number {
  return Math.min(durationFromProto(maxWait, 'max_wait') ?? 0, waitMaxMs, deadlineMs - deadlineMarginMs);
}

export function queuePeerRoutes({ queues: { peers } }: RpcContext): ServiceRoutes {
  return typedRoutes(QueuePeerService, {
    async readJobs({ topicId, partition, offset, maxBytes, maxWaitMs, uncommitted }, { signal }) {
      const read = {
        topicId,
        partition,
        offset: toOffset(offset),
        maxBytes,
        uncommitted,
        maxWaitMs: Math.min(maxWaitMs, waitMaxMs),
      };
      const { batches, nextOffset, logStartOffset, lastStableOffset, highWatermark } = await peers.readLocal(read, [
        signal,
      ]);
      return {
        batches,
        nextOffset: BigInt(nextOffset),
        logStartOffset: BigInt(logStartOffset),
        lastStableOffset: BigInt(lastStableOffset),
        highWatermark: BigInt(highWatermark),
      };
    },
    retainJobs(request) {
      peers.retainLocal(request);
      return {};
    },
    async addJob({ topicId, partition, batch }) {
      await peers.addLocal({ topicId, partition }, new Uint8Array(batch));
      return {};
    },
    async trimJobs({ topicId, partition, beforeOffset }) {
      await peers.trimLocal({ topicId, partition }, toOffset(beforeOffset));
      return {};
    },
  });
}

function decode<Schema extends (typeof QueueService.method)[keyof typeof QueueService.method]['input']>(
  schema: Schema,
  bytes: Uint8Array,
): MessageShape<Schema> {
  let request: MessageShape<Schema>;
  try {
    request = fromBinary(schema, bytes);
  } catch (error) {
    throw new DomainError('INVALID_REQUEST', `malformed ${schema.name}: ${(error as Error).message}`);
  }
  assertMajor(request.version?.major ?? 0);
  return request;
}
