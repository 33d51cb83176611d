/** QueueService, which the queue's coordinator serves, and QueuePeerService, which its partitions' leaders serve. */

import { create, fromBinary, type MessageInitShape, type MessageShape, toBinary } from '@bufbuild/protobuf';
import { timestampMs } from '@bufbuild/protobuf/wkt';
import {
  QueuePeerService,
  ReadJobsRequestSchema,
  ReadJobsResponseSchema,
  ShareReadsRequestSchema,
} from '@fleetmq/gen/broker/queue';
import {
  type AwaitJobsRequest,
  AwaitJobsRequestSchema,
  type DiscardJobsRequest,
  type EraseJobsRequest,
  type EraseJobsResponseSchema,
  GetJobRequestSchema,
  JobState,
  ListJobsRequestSchema,
  type PollJobsRequest,
  PollJobsRequestSchema,
  PollQueuesRequestSchema,
  QueueService,
  type RetryJobsRequest,
  ShareWaitsRequestSchema,
  type SubjectJobId,
  type Wait,
} from '@fleetmq/gen/client/queue';
import { isQueue } from '@fleetmq/metadata';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { type DropWatch, type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import type { Rights } from '@fleetmq/security';
import type { CallValues } from '@fleetmq/security/gate';
import { endUserOf, requireJobKeys, rightsOf } from '@fleetmq/security/gate';
import { scopedId } from '@fleetmq/security/login';
import { assertMajor, DomainError, type KeySelection, pollsPerCallMax, toOffset } from '@fleetmq/shared';
import { erasureSelectorOf } from '../domain/erasure-selector.ts';
import { drainQueue, forgetJobIds } from '../shell/queues/emptying.ts';
import { ErasureStep } from '../shell/queues/erasing.ts';
import { awaitJobs, checkDuplicate, type FoundJob, getJob } from '../shell/queues/following.ts';
import { listCompleted, listJobs } from '../shell/queues/listing.ts';
import { changeJobs, describeQueue } from '../shell/queues/management.ts';
import { OwnJobs } from '../shell/queues/own-jobs.ts';
import type { QueueRunner } from '../shell/queues/queue-runner.ts';
import { type SharedWait, SharedWaits } from '../shell/queues/shared-waits.ts';
import {
  assertPerCall,
  awaitResponse,
  descriptionToProto,
  duplicateResponse,
  listResponse,
  positionFromProto,
  selectionFromProto,
  statusFromProto,
} from '../wire/queue.ts';
import { erasureCursorFromProto, erasureCursorToProto, erasurePhase } from '../wire/queue-erasure.ts';
import { extentFromProto, readFromProto, resultToProto } from '../wire/queue-reads.ts';
import type { RpcContext } from './context.ts';
import { streamCalls } from './erasure.ts';
import { turnToEncode } from './job-responses.ts';
import { pollMany, pollOne, type Waiting } from './queue-polls.ts';
import { scheduleCalls } from './queue-schedules.ts';
import { serveWaits } from './queue-waits.ts';
import { watchDrops } from './suspicion.ts';

const waitMaxMs = 30_000;
const sharedPollMs = 3_600_000;
/** A wait ends this long before the call's deadline, so that the response is empty and not a timeout. */
const deadlineMarginMs = 250;
const listedDefault = 100;

type RawCall = (bytes: Uint8Array, call: RawContext) => Promise<Uint8Array>;

export function queueRoutes(context: RpcContext): ServiceRoutes {
  const { queues, listener, image, latest, localId, assertServing } = context;
  const drops = watchDrops(context, 'worker');
  const change = async (
    action: 'retry' | 'cancel',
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
      pollJobs: pollCall(context, drops),
      pollQueues: pollQueuesCall(context, drops),
      listJobs: listCall(context),
      getJob: getCall(context),
      awaitJobs: awaitCall(context),
      shareWaits: shareCall(context),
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
      eraseJobs: (request, call) => eraseJobs(context, request, call),
      discardJobs(request, call) {
        if (request.allDead) rightsOf(call).require('DELETE', 'topic', request.queue);
        const keys = requireJobKeys(call, 'DELETE', request.queue);
        return change('cancel', request, call.signal, keys);
      },
    },
  );
}

async function eraseJobs(
  { queues, listener, latest, clock, timers, auditErasure, brokers }: RpcContext,
  request: EraseJobsRequest,
  call: CallValues & { readonly signal: AbortSignal },
): Promise<MessageInitShape<typeof EraseJobsResponseSchema>> {
  const { queue, validateOnly } = request;
  const selector = erasureSelectorOf(request.selector);
  const cursor = erasureCursorFromProto(request.cursor);
  // The search must include the partitions that have just been added.
  await latest.reach();
  const runner = await queues.runnerOf(queue, listener);
  const erasure = { selector, wireSelector: request.selector, validateOnly, cursor, signal: call.signal };
  const progress = await new ErasureStep(runner, { ...erasure, brokers, clock, timers }).run();
  const outcome = {
    selector: request.selector,
    count: progress.count + progress.chunkCount,
    isComplete: progress.cursor.phase === erasurePhase.done,
  };
  if (!validateOnly) auditErasure(call, { topic: queue, ...outcome });
  return { ...progress, cursor: erasureCursorToProto(progress.cursor) };
}

function pollCall(context: RpcContext, drops: DropWatch | undefined): RawCall {
  return async (bytes, call) => {
    const request = decode(PollJobsRequestSchema, bytes);
    drops?.noteWorker(call, request.queue, request.workerId);
    return (await pollOne(context, request, waitingOf(request, call))).response;
  };
}

function pollQueuesCall(context: RpcContext, drops: DropWatch | undefined): RawCall {
  return async (bytes, call) => {
    const request = decode(PollQueuesRequestSchema, bytes);
    const rights = rightsOf(call);
    for (const { queue, workerId } of request.polls.slice(0, pollsPerCallMax)) {
      if (drops !== undefined && rights.allows('READ', 'topic', queue)) drops.noteWorker(call, queue, workerId);
    }
    return await pollMany(context, request, rights);
  };
}

function shareCall(context: RpcContext): RawCall {
  const sessions = new SharedWaits(context);
  return async (bytes, call) => {
    const request = decode(ShareWaitsRequestSchema, bytes);
    context.assertServing();
    const received = { message: request.call, maxWaitMs: waitMsOf(request, call) };
    return await serveWaits(sessions, received, call, (wait) =>
      sharedWait(context, wait, rightsOf(call), request.overQuota),
    );
  };
}

function sharedWait(context: RpcContext, wait: Wait['request'], rights: Rights, isOverQuota: boolean): SharedWait {
  if (wait.case !== 'pollJobs' && wait.case !== 'awaitJobs')
    throw new DomainError('INVALID_REQUEST', 'a wait needs poll_jobs or await_jobs');
  const request =
    wait.case === 'pollJobs' ? decode(PollJobsRequestSchema, wait.value) : decode(AwaitJobsRequestSchema, wait.value);
  if ('reports' in request && request.reports.length > 0)
    throw new DomainError('INVALID_REQUEST', 'a request with reports cannot wait: send it with PollJobs');
  return {
    isAllowed: () => rights.allows('READ', 'topic', request.queue),
    async run(signal) {
      if (isOverQuota) throw new DomainError('LIMIT_EXCEEDED', 'the caller is over its consume quota');
      rights.require('READ', 'topic', request.queue);
      const waiting = { rights, signals: () => [signal] };
      if ('reports' in request) return await pollOne(context, request, { ...waiting, maxWaitMs: () => sharedPollMs });
      const runner = await runnerWithResults(context, request);
      const response = await awaitResults(context, runner, request, { ...waiting, maxWaitMs: () => waitMaxMs });
      return { response, atMs: context.clock.monotonicMs() };
    },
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

function getCall({ queues, listener }: RpcContext): RawCall {
  return async (bytes, call) => {
    const { queue, job, jobId, subjectJob, checkDuplicate: checks } = decode(GetJobRequestSchema, bytes);
    const keys = requireJobKeys(call, 'READ', queue);
    if ([job, jobId, subjectJob].filter(Boolean).length !== 1)
      throw new DomainError('INVALID_REQUEST', 'set either job or job_id, or else subject_job');
    const runner = await queues.runnerOf(queue, listener);
    const [endUser, position] = [endUserOf(call), job && positionFromProto(job)];
    const id = subjectJob === undefined ? jobId : scopedIdOf(subjectJob, call);
    const { signal } = call;
    if (checks) {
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

function awaitCall(context: RpcContext): RawCall {
  return async (bytes, call) => {
    const request = decode(AwaitJobsRequestSchema, bytes);
    const keys = requireJobKeys(call, 'READ', request.queue);
    const runner = await runnerWithResults(context, request);
    if (endUserOf(call) === undefined) return await awaitResults(context, runner, request, waitingOf(request, call));
    // An end user waits at its gateway.
    return listResponse(await new OwnJobs(runner, keys, call.signal).ended(request.jobs.map(positionFromProto)));
  };
}

async function runnerWithResults(
  { queues, listener, latest }: RpcContext,
  { queue, jobs, waiterId }: AwaitJobsRequest,
): Promise<QueueRunner> {
  assertPerCall(jobs.length, 'the number of jobs');
  assertPerCall(waiterId.length, 'the length of waiter_id');
  const runner = await queues.runnerOf(queue, listener);
  // The caller may have just turned results on.
  if (runner.moment().settings.keepResultsMs === 0) await latest.reach();
  return runner;
}

async function awaitResults(
  { clock, timers, config, localId }: RpcContext,
  runner: QueueRunner,
  { queue, jobs, waiterId }: AwaitJobsRequest,
  { rights, maxWaitMs, signals }: Waiting,
): Promise<Uint8Array> {
  const ended = await awaitJobs(runner, {
    positions: jobs.map(positionFromProto),
    waiterId,
    isShared: config.security.mode === 'secured' && rights.restriction === undefined,
    maxWaitMs: maxWaitMs(),
    signals: signals(),
    clock,
    timers,
  });
  await turnToEncode(timers, ended);
  // An ACL may have been removed during the wait.
  rights.require('READ', 'topic', queue);
  return awaitResponse(ended, localId);
}

function waitingOf(request: Pick<PollJobsRequest, 'maxWait'>, call: RawContext): Waiting {
  return {
    rights: rightsOf(call),
    maxWaitMs: () => waitMsOf(request, call),
    signals: () => [call.signal, call.draining],
  };
}

function waitMsOf(
  { maxWait }: Pick<PollJobsRequest, 'maxWait'>,
  { deadlineMs = Number.POSITIVE_INFINITY }: RawContext,
): number {
  return Math.min(durationFromProto(maxWait, 'max_wait') ?? 0, waitMaxMs, deadlineMs - deadlineMarginMs);
}

function sharedRead({ queues: { peers }, clock }: RpcContext, wait: Wait['request']): SharedWait {
  const request = wait.case === 'readJobs' ? decode(ReadJobsRequestSchema, wait.value) : undefined;
  if (request?.known === undefined) throw new DomainError('INVALID_REQUEST', 'a wait needs read_jobs with known');
  const read = readFromProto(request);
  const known = extentFromProto(request.known);
  return {
    async run(signal) {
      const found = create(ReadJobsResponseSchema, resultToProto(await peers.readLocalOnChange(read, known, signal)));
      return { response: toBinary(ReadJobsResponseSchema, found), atMs: clock.monotonicMs() };
    },
  };
}

export function queuePeerRoutes(context: RpcContext): ServiceRoutes {
  const { peers } = context.queues;
  const sessions = new SharedWaits(context);
  const shareReads: RawCall = async (bytes, call) => {
    const request = decode(ShareReadsRequestSchema, bytes);
    context.assertServing();
    const received = { message: request.call, maxWaitMs: waitMsOf(request, call) };
    return await serveWaits(sessions, received, call, (wait) => sharedRead(context, wait));
  };
  return serviceRoutes(
    QueuePeerService,
    { shareReads },
    {
      async readJobs(request, { signal }) {
        const read = { ...readFromProto(request), maxWaitMs: Math.min(request.maxWaitMs, waitMaxMs) };
        return resultToProto(await peers.readLocal(read, [signal]));
      },
      ...streamCalls(context),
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
    },
  );
}

type Methods = typeof QueueService.method & typeof QueuePeerService.method;

function decode<Schema extends Methods[keyof Methods]['input']>(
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
