/**
 * Serves one Work with PollJobs calls: reports on the cursor's jobs, and then leases the next ones. Every try of a call leases
 * with the cursor's request ID, so the coordinator gives a retry the jobs of a lost response.
 */
import { type Job, JobState, type PollJobsResponse, QueueService } from '@fleetmq/gen/client/queue';
import { isQueue } from '@fleetmq/metadata';
import type { LatestMetadata } from '@fleetmq/metadata/link';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { isThrottled } from '@fleetmq/security/gate';
import { DomainError, jobResultBytesMax, mapConcurrently, type Random, toOffset, whenAborted } from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';
import {
  extended,
  isRepeatable,
  type JobPlace,
  leaseRequestIdOf,
  newWorkCursor,
  type Report,
  refOf,
  reportingRequestIdOf,
  reportsOf,
  type WorkCursor,
  withJobs,
} from '../../domain/messages/work.ts';
import { reportToProto, type Worked, type WorkParams } from '../../wire/messages/work.ts';
import { askCoordinator } from '../routing/coordinator-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { findTopic, idle, type MessageContext, within } from './calls.ts';

interface WorkDeps {
  readonly upstreams: Upstreams;
  readonly latest: Pick<LatestMetadata, 'reach'>;
  readonly random: Random;
}

interface Poll {
  readonly reports?: readonly Report[];
  /** Absent if the poll only reports. With 0, it still returns what an earlier try has leased. */
  readonly jobsMax?: number;
  readonly waitMs?: number;
}

const quotaCheckMs = 100;
/** The part of a deadline that may be spent waiting, so that an idle call succeeds. */
const waitShare = 0.8;
const refsInWarningMax = 10;

const lookupsAtOnce = 8;
const lookupMs = 10_000;

export class WorkCall {
  readonly #deps: WorkDeps;
  readonly #params: WorkParams;
  readonly #context: MessageContext;
  readonly #newId: () => string;
  readonly #endMs: number;
  /** By ref, whether the job is cancelled. */
  readonly #lost = new Map<string, boolean>();
  readonly #warnings: string[] = [];
  #leaseMs = 0;
  /** The response that has leased jobs. */
  #leasing: Worked['leasing'];

  /** `newId` returns the ID of a new worker. */
  constructor(deps: WorkDeps, params: WorkParams, context: MessageContext, newId: () => string) {
    this.#newId = newId;
    this.#deps = deps;
    this.#params = params;
    this.#context = context;
    const waitMs = Math.min(params.waitMs, waitShare * (context.deadlineMs ?? Number.POSITIVE_INFINITY));
    this.#endMs = deps.upstreams.clock.monotonicMs() + waitMs;
  }

  async run(): Promise<Worked> {
    const { queue, cursor: given, listed, extend, leave } = this.#params;
    if (given !== undefined && given.queue !== queue) {
      const [was, is] = [given.queue, queue].map((name) => JSON.stringify(name.slice(0, 260)));
      throw invalid(`the cursor belongs to queue ${was}, not ${is}: send the same queue, or start without a cursor`);
    }
    const reports = reportsOf(given?.jobs ?? [], listed, extend);
    if (given !== undefined && (await this.#isDeleted(given))) return await this.#startOver(given);
    const topicId = await this.#findQueue();
    const cursor = given ?? newWorkCursor({ queue, topicId, workerId: this.#newId() });
    for (const job of cursor.jobs) if (job.isCancelled) this.#lost.set(refOf(job), true);
    if (extend) return await this.#extend(cursor, reports);
    await this.#checkOverdue(cursor, reports);
    return leave ? await this.#leave(cursor, reports) : await this.#next(cursor, reports);
  }

  /** Sends one PollJobs, and notes the jobs that it shows to be lost. */
  async poll(cursor: WorkCursor, { reports = [], jobsMax, waitMs = 0 }: Poll): Promise<PollJobsResponse> {
    const request = {
      queue: cursor.queue,
      clientId: this.#params.clientId,
      workerId: cursor.workerId,
      requestId: jobsMax === undefined ? reportingRequestIdOf(cursor) : cursor.requestId,
      reports: reports.map((report) => reportToProto(report, leaseRequestIdOf(cursor))),
      maxJobs: jobsMax ?? 0,
      maxWait: durationToProto(waitMs),
      // An abandoned try may still be waiting, and would lease jobs that nobody runs.
      stopWaiting: true,
    };
    const response = await askCoordinator(this.#deps, QueueService.method.pollJobs, request, this.#context);
    this.#leaseMs = durationFromProto(response.lease, 'lease') ?? 0;
    if (response.jobs.length > 0) this.#leasing = { ...response, queue: this.#params.queue };
    const cancelled = new Set(response.cancelledJobs.map(refOf));
    for (const index of response.refusedReports) {
      const report = reports[index] as Report;
      const ref = refOf(report);
      if (cancelled.has(ref)) this.#lost.set(ref, true);
      else if (isRepeatable(report) && !this.#lost.has(ref)) this.#lost.set(ref, false);
    }
    return response;
  }

  async #isDeleted({ queue, topicId }: WorkCursor): Promise<boolean> {
    const { upstreams, latest } = this.#deps;
    const isKnown = (): boolean => upstreams.image.topicByName(queue)?.topicId === topicId;
    if (isKnown()) return false;
    // The cursor may come from a gateway with newer metadata.
    const isCurrent = await latest.reach();
    if (isCurrent || isKnown()) return !isKnown();
    const text = `this gateway does not know the cursor's queue ${queue}, and cannot reach the controllers`;
    throw new DomainError('NOT_AVAILABLE', text);
  }

  /** Returns the queue's topic ID. */
  async #findQueue(): Promise<string> {
    const { upstreams } = this.#deps;
    const topic = await findTopic(upstreams, this.#params.queue);
    if (!isQueue(topic))
      throw invalid(`${topic.name} is a topic: read it with Pull, or create a queue with "fleetmq queue create"`);
    return topic.topicId;
  }

  /** The jobs have ended with their queue, and a new one has other jobs at their offsets. */
  async #startOver(old: WorkCursor): Promise<Worked> {
    const { extend, leave } = this.#params;
    for (const job of old.jobs) this.#lost.set(refOf(job), true);
    this.#warnings.push(`the cursor belongs to a queue named ${old.queue} that was deleted, or is in another cluster`);
    if (leave) return this.#response(undefined, []);
    const topicId = await this.#findQueue();
    await this.poll(old, {});
    return this.#response(extend ? old : withJobs({ ...old, topicId }, [], 0), []);
  }

  async #extend(cursor: WorkCursor, reports: readonly Report[]): Promise<Worked> {
    await this.poll(cursor, { reports });
    return this.#response(extended(cursor, this.#leaseEndMs, this.#lostRefs(true)), []);
  }

  /**
   * Final reports do not show every lost lease: another worker may have completed the job, and a retried failure is refused too.
   * A completed job is only looked up, because after a refused extension the coordinator would refuse its completion too.
   */
  async #checkOverdue(cursor: WorkCursor, reports: readonly Report[]): Promise<void> {
    if (this.#deps.upstreams.clock.wallMs() < cursor.leaseEndMs) return;
    const others = reports.filter(({ kind }) => kind !== 'completed');
    if (others.length > 0) await this.poll(cursor, { reports: reportsOf(others, [], true) });
    const completed = reports.filter(({ kind }) => kind === 'completed');
    await mapConcurrently(completed, lookupsAtOnce, async (report) => {
      const request = { queue: cursor.queue, job: { partition: report.partition, offset: BigInt(report.offset) } };
      const { job } = await askCoordinator(
        this.#deps,
        QueueService.method.getJob,
        request,
        within(this.#context, lookupMs),
      );
      const isCancelled = job?.state === JobState.CANCELLED;
      if (isCancelled) this.#lost.set(refOf(report), true);
      else if (job === undefined || job.state === JobState.COMPLETED)
        this.#lost.set(refOf(report), this.#lost.get(refOf(report)) ?? false);
    });
  }

  async #leave(cursor: WorkCursor, reports: readonly Report[]): Promise<Worked> {
    const undelivered = (await this.#settle(cursor, reports, 0)).map(placeOf);
    const releases = undelivered.map((job): Report => ({ ...job, kind: 'released' }));
    if (releases.length > 0) await this.poll(withJobs(cursor, undelivered, 0), { reports: releases });
    return this.#response(undefined, []);
  }

  async #next(cursor: WorkCursor, reports: readonly Report[]): Promise<Worked> {
    const jobsMax = isThrottled(this.#context) ? 0 : this.#params.jobsMax;
    let jobs = reports.length > 0 ? await this.#settle(cursor, reports, jobsMax) : [];
    // A poll with reports does not wait.
    const hasNews = jobs.length > 0 || this.#lost.size > 0;
    if (reports.length === 0 || (!hasNews && this.#waitMs > 0)) jobs = await this.#wait(cursor);
    if (isThrottled(this.#context)) this.#warnings.push('the user is over its consume quota');
    return this.#response(withJobs(cursor, jobs.map(placeOf), this.#leaseEndMs), jobs);
  }

  async #settle(cursor: WorkCursor, reports: readonly Report[], jobsMax: number): Promise<Job[]> {
    const { jobs, keepsResults } = await this.poll(cursor, { reports, jobsMax });
    const tooLarge = reports.filter((each) => 'result' in each && (each.result?.length ?? 0) > jobResultBytesMax);
    if (keepsResults)
      this.#warn(`completed without a result, which exceeds ${jobResultBytesMax} bytes`, tooLarge.map(refOf));
    return jobs;
  }

  async #wait(cursor: WorkCursor): Promise<Job[]> {
    const context = this.#context;
    while (isThrottled(context) && this.#waitMs > 0) {
      await idle(this.#deps.upstreams, Math.min(this.#waitMs, quotaCheckMs), context);
      context.signal.throwIfAborted();
    }
    const jobsMax = isThrottled(context) ? 0 : this.#params.jobsMax;
    const waitMs = this.#waitMs;
    const waiting = this.poll(cursor, { jobsMax, waitMs });
    // Cancelling the poll instead could drop jobs that are on their way. If this one fails, the wait just runs its course.
    const endWait = (): void => void this.poll(cursor, {}).catch(() => undefined);
    const stop = waitMs > 0 ? whenAborted(context.draining, endWait) : undefined;
    try {
      return (await waiting).jobs;
    } finally {
      stop?.();
    }
  }

  #response(cursor: WorkCursor | undefined, jobs: readonly Job[]): Worked {
    const lost = this.#lostJobs;
    this.#warn('cancelled while running', this.#lostRefs(true));
    this.#warn(
      'no longer leased to this worker, and may run twice; send extend before the lease ends',
      this.#lostRefs(false),
    );
    return { jobs, leasing: this.#leasing, cursor, leaseMs: this.#leaseMs, lost, warnings: this.#warnings };
  }

  /** In the order of the request's cursor. */
  get #lostJobs(): Worked['lost'] {
    const refs = (this.#params.cursor?.jobs ?? []).map(refOf).filter((ref) => this.#lost.has(ref));
    return refs.map((ref) => ({ ref, cancelled: this.#lost.get(ref) === true }));
  }

  #lostRefs(areCancelled: boolean): string[] {
    return this.#lostJobs.filter(({ cancelled }) => cancelled === areCancelled).map(({ ref }) => ref);
  }

  #warn(what: string, refs: readonly string[]): void {
    if (refs.length === 0) return;
    const more = refs.length > refsInWarningMax ? ` and ${refs.length - refsInWarningMax} more` : '';
    const jobs = `${refs.length === 1 ? 'job' : 'jobs'} ${refs.slice(0, refsInWarningMax).join(', ')}${more}`;
    this.#warnings.push(`${jobs}: ${what}`);
  }

  /** What is left of the call's wait. */
  get #waitMs(): number {
    if (this.#context.draining.aborted) return 0;
    return Math.max(0, Math.ceil(this.#endMs - this.#deps.upstreams.clock.monotonicMs()));
  }

  /** Deliberately early: the lease began before the coordinator's response arrived, and another gateway's clock may be behind. */
  get #leaseEndMs(): number {
    return Math.floor(this.#deps.upstreams.clock.wallMs() + this.#leaseMs / 2);
  }
}

function placeOf({ partition, offset }: Job): JobPlace {
  return { partition, offset: toOffset(offset) };
}
