/**
 * Serves GetJob, CancelJob and a Watch's feed of a job. The queue's coordinator decides whether the caller may read the job, and the gateway
 * reads its chunks only after that, on its own behalf.
 */
import {
  create,
  type DescMessage,
  type DescMethodUnary,
  fromBinary,
  type MessageInitShape,
  type MessageShape,
  toBinary,
} from '@bufbuild/protobuf';
import { type Job, JobPositionSchema, JobState, QueueService } from '@fleetmq/gen/client/queue';
import { effectiveQueueConfig, type TopicImage } from '@fleetmq/metadata';
import { endUserOf, requireJobKeys } from '@fleetmq/security/gate';
import { DomainError } from '@fleetmq/shared';
import { refOf } from '../../domain/messages/work.ts';
import { ChunkOrder } from '../../domain/watch/chunk-order.ts';
import type { JobFeed, JobQuery } from '../../domain/watch/feeds.ts';
import { encodeDetails, jobStatusOf } from '../../wire/watch/responses.ts';
import { findTopic } from '../messages/calls.ts';
import { callCoordinator } from '../routing/coordinator-calls.ts';
import { ChunkReader } from './chunk-reader.ts';
import type { FeedCall, SendUpdate } from './feed-call.ts';

const openStates: readonly JobState[] = [JobState.WAITING, JobState.DELAYED, JobState.RUNNING];
/** A shared wait reports a job's end. This only bounds each pause. */
const lookAgainMs = 600_000;

export async function getJob(call: FeedCall, query: JobQuery, waitMs: number): Promise<Job | undefined> {
  const untilMs = call.node.ports.clock.monotonicMs() + waitMs;
  await admitQueue(call, query.topic, waitMs > 0);
  let job = await lookUp(call, query);
  while (job !== undefined) {
    const latest = await awaitEnd(call, query.topic, job, untilMs);
    job = await successorOf(call, query, latest);
    if (job === undefined) return latest;
  }
  return undefined;
}

/** Returns whether the job is cancelled, so that a retry gets the same response. */
export async function cancelJob(call: FeedCall, query: JobQuery): Promise<boolean> {
  const { topic } = query;
  requireJobKeys(call.context, 'DELETE', topic);
  await admitQueue(call, topic, false);
  const job = await lookUp(call, query);
  if (job === undefined || job.state === JobState.COMPLETED) return false;
  if (job.state === JobState.CANCELLED) return true;
  const { partition, offset } = job;
  const request = { queue: topic, clientId: call.clientId, jobs: [{ partition, offset }] };
  const { count } = await ask(call, topic, QueueService.method.discardJobs, request);
  return (
    count > 0 ||
    (await lookUp(call, { topic, job: { partition, offset: Number(offset) } }))?.state === JobState.CANCELLED
  );
}

export async function watchJob(call: FeedCall, feed: JobFeed, send: SendUpdate): Promise<void> {
  const { topic, from, hasChunks } = feed;
  const queue = await admitQueue(call, topic, true);
  const order = new ChunkOrder(from);
  const sendChunks: SendUpdate = feed.isCompact ? (update) => send({ ...update, isCompact: true }) : send;
  let next = await lookUp(call, { topic, job: from?.job ?? feed.job });
  let ended: Job | undefined;
  if (!hasChunks) await send({ cursor: '', isNews: false });
  while (next !== undefined) {
    const job = next;
    const wait = (): Promise<Job | undefined> => awaitEnd(call, topic, job, Number.POSITIVE_INFINITY);
    ended = hasChunks ? await new ChunkReader(call, queue, job, order, sendChunks).read(from, wait) : await wait();
    next = await successorOf(call, feed, ended);
  }
  if (order.hasGap && ended?.state === JobState.COMPLETED) {
    const text = `chunk ${order.count + 1} of the job was erased, or has passed the stream topic's retention: read the job's result instead`;
    throw new DomainError('OFFSET_OUT_OF_RANGE', text);
  }
  const details = encodeDetails({ outcome: jobStatusOf(ended, call.asText) });
  await send({ cursor: '', details, isNews: true, hasOutcome: true });
}

async function admitQueue(call: FeedCall, name: string, needsResults: boolean): Promise<TopicImage> {
  const { upstreams } = call.node;
  requireJobKeys(call.context, 'READ', name);
  const queue = await findTopic(upstreams, name);
  // This gateway may not know of a change yet, so the coordinator reports the error.
  if (needsResults && effectiveQueueConfig(queue).keepResultsMs === 0)
    await ask(call, name, QueueService.method.awaitJobs, { queue: name, jobs: [] });
  return queue;
}

/** Returns the job as it is at its end or at `untilMs`, or undefined if it has become unknown. */
async function awaitEnd(call: FeedCall, topic: string, first: Job, untilMs: number): Promise<Job | undefined> {
  const { upstreams, endUserJobs } = call.node;
  const { signal } = call.context;
  const position = create(JobPositionSchema, { partition: first.partition, offset: first.offset });
  let job: Job | undefined = first;
  while (job !== undefined && openStates.includes(job.state)) {
    const leftMs = Math.min(untilMs - upstreams.clock.monotonicMs(), lookAgainMs);
    if (leftMs < 1) break;
    await upstreams.pause(leftMs, signal, (wake) => endUserJobs.watcher.watch(topic, [position], wake));
    job = await lookUp(call, { topic, job: { partition: first.partition, offset: Number(first.offset) } });
  }
  return job;
}

/** Returns the job that has replaced one which was requested by its ID. */
async function successorOf(call: FeedCall, query: JobQuery, ended: Job | undefined): Promise<Job | undefined> {
  if (typeof query.job !== 'string' || ended?.state !== JobState.CANCELLED) return undefined;
  const newest = await lookUp(call, query);
  return newest !== undefined && refOf(newest) !== refOf(ended) ? newest : undefined;
}

async function lookUp(call: FeedCall, { topic, job }: JobQuery): Promise<Job | undefined> {
  const wanted = typeof job === 'string' ? { jobId: job } : { job: { ...job, offset: BigInt(job.offset) } };
  const response = await ask(call, topic, QueueService.method.getJob, {
    queue: topic,
    clientId: call.clientId,
    ...wanted,
  });
  if (response.job === undefined) return undefined;
  // The caller never gets the job's record, and a feed must not keep it. Its bytes are views of the whole response.
  const { record, result, ...status } = response.job;
  call.account.charge(record?.value?.length ?? 0);
  return { ...status, ...(result && { result: Uint8Array.from(result) }) };
}

async function ask<Input extends DescMessage, Output extends DescMessage>(
  { node, limited }: FeedCall,
  queue: string,
  method: DescMethodUnary<Input, Output>,
  request: MessageInitShape<Input>,
): Promise<MessageShape<Output>> {
  const bytes = toBinary(method.input, create(method.input, request));
  const response = await limited((context) => {
    const endUser = endUserOf(context);
    if (endUser !== undefined) return node.endUserJobs.serve(endUser, method, bytes, context);
    return callCoordinator(node.upstreams, method, bytes, context, node.ports.random, queue);
  });
  return fromBinary(method.output, response);
}
