/** Looks up, cancels and awaits the jobs of one queue. `Queue` documents these calls. */

import type { MessageInitShape } from '@bufbuild/protobuf';
import {
  type GetJobRequestSchema,
  type GetJobResponse,
  type Job as JobMessage,
  JobState,
} from '@fleetmq/gen/client/queue';
import { DomainError, mapConcurrently } from '@fleetmq/shared';
import { lookUp, lookupsInFlightMax, type QueueCall, queueCalls } from '../admin/queue-calls.ts';
import type { JobPosition } from '../admin/queue-types.ts';
import { finishedStates, positionOf, positionRule, toWirePosition } from '../admin/queue-wire.ts';
import { type CallBounds, checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is, show } from '../options/check-options.ts';
import { toClientError } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import { JobError } from './job-error.ts';
import { type JobReceipt, jobRules } from './job-options.ts';
import { errorOf, hasReplaced, type JobRef, type JobStatus, type QueueSerdes, statusOf } from './job-status.ts';
import { type ResultOptions, withProgress } from './result-progress.ts';
import { awaitJob, type ResultDeps } from './result-waiter.ts';

const resultTimeoutMs = 300_000;

interface Ended {
  readonly position: JobPosition;
  readonly ended: JobMessage;
}

export class JobCalls<Key, Value, Result> {
  readonly call: QueueCall;
  readonly #name: string;
  readonly #serdes: QueueSerdes<Key, Value, Result>;
  readonly #deps: ResultDeps;

  constructor(name: string, serdes: QueueSerdes<Key, Value, Result>, deps: ResultDeps) {
    this.call = queueCalls(deps.metadata, deps.clientId, name);
    this.#name = name;
    this.#serdes = serdes;
    this.#deps = deps;
  }

  async job(
    job: JobRef,
    options: CallBounds,
    after?: Promise<unknown>,
  ): Promise<JobStatus<Key, Value, Result> | undefined> {
    const bounds = await this.#waitFor(after, checkBounds('job()', options));
    const found = await this.#find(job, bounds);
    return found && statusOf(found, this.#serdes);
  }

  async cancel(job: JobRef, options: CallBounds, after?: Promise<unknown>): Promise<boolean> {
    const bounds = await this.#waitFor(after, checkBounds('cancel()', options));
    let found: JobMessage | undefined;
    try {
      found = await this.#find(job, bounds);
    } catch (error) {
      if (hasId(job) || !this.#deps.metadata.isEndUser || toClientError(error).code !== 'UNAUTHORIZED') throw error;
      // A key grant can allow cancelling a job without reading it.
      return (await this.call('discardJobs', { jobs: [toWirePosition(job)] }, bounds)).count > 0;
    }
    if (found === undefined || found.state in finishedStates) return false;
    const position = positionOf(found);
    const { count } = await this.call('discardJobs', { jobs: [toWirePosition(position)] }, bounds);
    // An attempt whose response was lost may have cancelled it.
    return count > 0 || (await this.#find(position, bounds))?.state === JobState.CANCELLED;
  }

  async result(job: JobRef, options: ResultOptions, after?: Promise<unknown>): Promise<Result> {
    const { onProgress, ...given } = checkCall('result()', options, { onProgress: is.function });
    const bounds = await this.#waitFor(after, { timeoutMs: resultTimeoutMs, ...given });
    const wait = (within: CallBounds): Promise<Ended> =>
      hasId(job) ? this.#awaitId(job, within) : this.#await(job, within);
    const read = async (signal: AbortSignal): Promise<unknown> => (await this.job(job, { signal }))?.progress;
    const { position, ended } = await (onProgress
      ? withProgress(this.#deps.metadata, { wait, read, onProgress }, bounds)
      : wait(bounds));
    if (hasReplaced(ended, position))
      throw new JobError('unknown', `queue ${this.#name} was recreated or restored without this job`);
    if (ended.result === undefined) throw errorOf(this.#name, ended);
    return this.#serdes.result.decode(ended.result);
  }

  async checkDuplicates(receipts: JobReceipt[], hasIds: readonly boolean[], bounds: CallBounds): Promise<JobReceipt[]> {
    try {
      return await mapConcurrently([...receipts.entries()], lookupsInFlightMax, async ([index, receipt]) => {
        const request = { job: toWirePosition(receipt), checkDuplicate: true };
        const isDuplicate = hasIds[index] === true && (await this.#getJob(request, bounds)).duplicate === true;
        return { ...receipt, isDuplicate };
      });
    } catch (thrown) {
      const cause = toClientError(thrown);
      const text = `every job was added, but checkDuplicate failed: ${cause.message}`;
      throw new DomainError(cause.code, text, { cause, retriable: cause.retriable });
    }
  }

  /** Waits for the client's earlier calls about the job, and returns what is left of the bounds. */
  async #waitFor(earlier: Promise<unknown> | undefined, bounds: CallBounds): Promise<CallBounds> {
    if (earlier === undefined) return bounds;
    const { clock, timers } = this.#deps.metadata.ports;
    const { timeoutMs = this.#deps.metadata.timeoutMs, signal } = bounds;
    const untilMs = clock.monotonicMs() + timeoutMs;
    await withDeadline(earlier, 'the earlier add() or cancel() of this job', timers, { timeoutMs, signal });
    return { signal, timeoutMs: Math.max(1, Math.ceil(untilMs - clock.monotonicMs())) };
  }

  async #await(position: JobPosition, bounds: CallBounds): Promise<Ended> {
    checkArgument('job', position, positionRule);
    return { position, ended: await awaitJob(this.#deps, this.#name, position, bounds) };
  }

  /** Follows the ID to the jobs that replace the awaited one. */
  async #awaitId(
    job: Exclude<JobRef, JobPosition>,
    { timeoutMs = resultTimeoutMs, signal }: CallBounds,
  ): Promise<Ended> {
    const { clock } = this.#deps.metadata.ports;
    const untilMs = clock.monotonicMs() + timeoutMs;
    const left = (): CallBounds => ({ signal, timeoutMs: Math.max(1, Math.ceil(untilMs - clock.monotonicMs())) });
    let last: Ended | undefined;
    for (
      let found = await this.#find(job, { timeoutMs, signal });
      found !== undefined;
      found = await this.#find(job, left())
    ) {
      const position = positionOf(found);
      if (position.offset === last?.position.offset && position.partition === last.position.partition) break;
      last = await this.#await(position, left());
      if (last.ended.state !== JobState.CANCELLED) break;
    }
    if (last !== undefined) return last;
    throw new JobError(
      'unknown',
      `queue ${this.#name} knows no job with the ID ${show(typeof job === 'string' ? job : job.jobId)}`,
    );
  }

  #getJob(request: MessageInitShape<typeof GetJobRequestSchema>, bounds: CallBounds): Promise<GetJobResponse> {
    return lookUp(this.#deps.metadata, this, bounds, (left) => this.call('getJob', request, left));
  }

  async #find(job: JobRef, bounds: CallBounds): Promise<JobMessage | undefined> {
    if (hasId(job) && typeof job !== 'string') {
      const { subject, jobId: id } = job;
      checkArgument('job.subject', subject, is.string);
      checkArgument('job.jobId', id, jobRules.jobId);
      return (await this.#getJob({ subjectJob: { subject, id } }, bounds)).job;
    }
    checkArgument('job', job, typeof job === 'string' ? jobRules.jobId : positionRule);
    if (typeof job === 'string') return (await this.#getJob({ jobId: job }, bounds)).job;
    const { job: found } = await this.#getJob({ job: toWirePosition(job) }, bounds);
    return found && hasReplaced(found, job) ? undefined : found;
  }
}

function hasId(job: JobRef): job is Exclude<JobRef, JobPosition> {
  return typeof job === 'string' || ('subject' in Object(job) && !('offset' in job));
}
