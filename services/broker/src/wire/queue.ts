/** Converts QueueService's messages. Jobs are encoded by hand, so that their records are copied and never decoded. */

import { create, toBinary } from '@bufbuild/protobuf';
import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { Job, JobPosition, JobReport, JobStatus, QueueOverview, Throughput } from '@fleetmq/coordinator';
import {
  type DescribeQueueResponse,
  DescribeQueueResponseSchema,
  type DiscardJobsRequest,
  GetJobResponseSchema,
  JobOutcome,
  JobState,
  type PollJobsRequest,
  type JobPosition as PositionMessage,
  type RetryJobsRequest,
} from '@fleetmq/gen/client/queue';
import {
  AwaitJobsResponseField,
  DurationField,
  JobField,
  JobPositionField,
  ListJobsResponseField,
  PollJobsResponseField,
  PollQueuesResponseField,
} from '@fleetmq/gen/fields';
import type { QueueConfig } from '@fleetmq/metadata';
import { settingsWithOptions } from '@fleetmq/metadata';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import {
  DomainError,
  fieldTag,
  jobProgressBytesMax,
  jobResultBytesMax,
  jobStackBytesMax,
  jobsPerCallMax,
  longJobDelayMaxMs,
  toOffset,
  updatedValueBytesMax,
  WireWriter,
  wireVarint,
  writeText,
} from '@fleetmq/shared';

/** A job as it was when a request was decided. Only the fields of `job` that never change may be read. */
export interface JobView<Position extends JobPosition = Job>
  extends Pick<Job, 'dueMs' | 'attempt' | 'expirations' | 'error'> {
  readonly job: Position;
  /** Undefined for an unknown job. */
  readonly status: JobStatus | 'completed' | 'cancelled' | undefined;
  readonly addedMs: number | undefined;
  readonly stack: string;
  readonly workerId: string;
  readonly record: Uint8Array | undefined;
  readonly result?: Uint8Array | undefined;
  readonly id?: string;
  readonly progress?: string | undefined;
  readonly priority?: number | undefined;
  readonly isReplaced?: boolean | undefined;
  readonly holdsQueue?: boolean;
}

/** See PollJobsResponse. */
export interface Polled {
  readonly jobs: readonly JobView[];
  readonly run?: number;
  readonly streamTopic?: string | undefined;
  readonly leaseMs: number;
  readonly refusedReports: readonly number[];
  readonly deadReports: readonly number[];
  readonly cancelled: readonly JobPosition[];
  readonly keepsResults: boolean;
  readonly allowsPrefetch?: boolean;
  readonly readyCount?: number | undefined;
  readonly hasSuspects?: boolean;
}

export interface QueueDescription extends QueueOverview, Throughput {
  /** The offsets past the look-ahead, which are also counted as waiting jobs. */
  readonly unreadCount: number;
  /** The jobs that this coordinator has dropped as duplicates. */
  readonly duplicateCount: number;
  readonly workerCount: number;
  readonly problem: string | undefined;
  readonly partitionCount: number;
  readonly scheduleCount: number;
  readonly isRateLimited: boolean;
  readonly heldUntilMs: number | undefined;
  readonly keptIdsMs: number | undefined;
  readonly keptResultsMs: number | undefined;
  readonly settings: QueueConfig;
}

const workerIdBytesMax = 200;

const outcomes: Readonly<Record<number, JobReport['outcome']>> = {
  [JobOutcome.RUNNING]: 'running',
  [JobOutcome.COMPLETED]: 'completed',
  [JobOutcome.FAILED]: 'failed',
  [JobOutcome.REJECTED]: 'rejected',
  [JobOutcome.RELEASED]: 'released',
};

const states: Readonly<Record<JobStatus, JobState>> = {
  waiting: JobState.WAITING,
  delayed: JobState.DELAYED,
  running: JobState.RUNNING,
  dead: JobState.DEAD,
};
const allStates = { ...states, completed: JobState.COMPLETED, cancelled: JobState.CANCELLED };

/** Returns undefined for any state. */
export function statusFromProto(state: JobState): JobStatus | undefined {
  if (state === JobState.UNSPECIFIED) return undefined;
  return (
    (Object.keys(states) as JobStatus[]).find((status) => states[status] === state) ??
    refuse(`invalid job state ${state}`)
  );
}

export function positionFromProto({ partition, offset }: Pick<PositionMessage, 'partition' | 'offset'>): JobPosition {
  return { partition, offset: toOffset(offset) };
}

/** Checks the whole request, so that none of it is applied if a part is invalid. */
export function reportsFromProto({ workerId, requestId, reports, maxJobs }: PollJobsRequest): JobReport[] {
  const idBytes = Buffer.byteLength(workerId);
  if (idBytes < 1 || idBytes > workerIdBytesMax)
    refuse(`worker_id has ${idBytes} bytes; 1 to ${workerIdBytesMax} are allowed`);
  if (requestId === 0) refuse('request_id must be above 0');
  assertPerCall(maxJobs, 'max_jobs');
  assertPerCall(reports.length, 'the number of reports');
  return reports.map((report) => {
    const {
      partition,
      offset,
      leaseRequestId,
      outcome,
      error,
      retryAfter,
      postponed,
      jitter,
      stack,
      result,
      progress,
      value,
    } = report;
    const retryAfterMs = durationFromProto(retryAfter, 'retry_after');
    if ((retryAfterMs ?? 0) > longJobDelayMaxMs) refuse(`retry_after of ${retryAfterMs} ms is longer than 366 days`);
    if (progress !== '' && Buffer.byteLength(progress) > jobProgressBytesMax)
      refuse(`progress has ${Buffer.byteLength(progress)} bytes; the limit is ${jobProgressBytesMax}`);
    const named = outcomes[outcome] ?? refuse(`invalid job outcome ${outcome}`);
    if (!(jitter >= 0 && jitter <= 1)) refuse(`jitter is ${jitter}; expected 0 to 1`);
    if (value !== undefined) assertUpdatable(value, named);
    // Refusing the report would make a completed job run again.
    const isTooLarge = (result?.length ?? 0) > jobResultBytesMax;
    return {
      partition,
      offset: toOffset(offset),
      leaseRequestId,
      outcome: named === 'failed' && postponed ? 'postponed' : named,
      error: isTooLarge ? `it has ${result?.length} bytes, and the limit is ${jobResultBytesMax}` : error,
      retryAfterMs,
      jitter,
      progress,
      stack: stack && Buffer.from(stack).toString('utf8', 0, jobStackBytesMax),
      // The request's memory may be reused.
      result: result === undefined || isTooLarge ? undefined : new Uint8Array(result),
      update: value && { value: new Uint8Array(value), requestId },
      holdsQueue: report.holdQueue,
      ranToEnd: report.ranToEnd,
    };
  });
}

function assertUpdatable(value: Uint8Array, outcome: JobReport['outcome']): void {
  if (outcome !== 'running') refuse('only a RUNNING report can have a value');
  if (value.length > updatedValueBytesMax)
    refuse(`value has ${value.length} bytes; the limit is ${updatedValueBytesMax}`);
}

export function assertPerCall(count: number, name: string): void {
  if (count > jobsPerCallMax) refuse(`${name} is ${count}; the limit is ${jobsPerCallMax}`);
}

export function selectionFromProto(request: RetryJobsRequest | DiscardJobsRequest): {
  readonly selection: JobPosition[] | 'dead';
  readonly skipsRunning: boolean;
} {
  const { allDead } = request;
  const skipsRunning = 'jobsUnlessRunning' in request && request.jobsUnlessRunning.length > 0;
  if (skipsRunning && (allDead || request.jobs.length > 0))
    refuse('set only one of jobs, jobs_unless_running and all_dead');
  const jobs = skipsRunning ? request.jobsUnlessRunning : request.jobs;
  if (allDead !== (jobs.length === 0)) refuse('set either jobs or all_dead');
  assertPerCall(jobs.length, 'the number of jobs');
  return { selection: allDead ? 'dead' : jobs.map(positionFromProto), skipsRunning };
}

export function descriptionToProto(description: QueueDescription): DescribeQueueResponse {
  const { counts, unreadCount, longestWaitMs, oldestAgeMs, workerCount, problem, partitionCount, settings } =
    description;
  return create(DescribeQueueResponseSchema, {
    waitingJobs: BigInt(counts.waiting),
    delayedJobs: BigInt(counts.delayed),
    runningJobs: BigInt(counts.running),
    deadJobs: BigInt(counts.dead),
    unreadJobs: BigInt(unreadCount),
    ...(longestWaitMs !== undefined && { longestWait: durationToProto(longestWaitMs) }),
    ...(oldestAgeMs !== undefined && { oldestAge: durationToProto(oldestAgeMs) }),
    workers: workerCount,
    problem: problem ?? '',
    partitionCount,
    paused: settings.isPaused,
    attempts: settings.attempts,
    backoff: durationToProto(settings.backoffMs),
    maxBackoff: durationToProto(settings.backoffMaxMs),
    lease: durationToProto(settings.leaseMs),
    deduplication: durationToProto(settings.deduplicationMs),
    ...(settings.rateLimit && {
      rateMax: settings.rateLimit.max,
      rateWindow: durationToProto(settings.rateLimit.perMs),
    }),
    keepResults: durationToProto(settings.keepResultsMs),
    schedules: description.scheduleCount,
    rateLimited: description.isRateLimited,
    ...optionalSettingsToProto(settings),
    ...(description.heldUntilMs !== undefined && { heldUntil: timestampFromMs(description.heldUntilMs) }),
    ...(description.keptIdsMs !== undefined && { keptIds: durationToProto(description.keptIdsMs) }),
    ...(description.keptResultsMs !== undefined && { keptResults: durationToProto(description.keptResultsMs) }),
    completedJobs: BigInt(description.completedCount),
    droppedDuplicates: BigInt(description.duplicateCount),
    completedPerSecond: description.completedPerSecond,
    failedPerSecond: description.failedPerSecond,
  });
}

/** Puts each setting that differs from its default into the field that its declaration names. */
function optionalSettingsToProto(settings: QueueConfig): object {
  const fields: Record<string, unknown> = {};
  for (const setting of settingsWithOptions) {
    const { name, field } = setting.option;
    const value = settings[name as keyof QueueConfig];
    if (field === undefined || value === undefined) continue;
    if (setting.kind === 'duration') fields[field] = durationToProto(Number(value));
    else if (setting.kind === 'choice' && !setting.namesTopic) fields[field] = true;
    else fields[field] = value;
  }
  return fields;
}

/** Encodes a PollJobsResponse. */
export function pollResponse(polled: Polled, { heartbeatMs = 0, coordinatorId = 0, waitedMs = 0 } = {}): Uint8Array {
  const { jobs, leaseMs, refusedReports, deadReports, cancelled, keepsResults } = polled;
  const writer = writeTime(jobsWriter(jobs), PollJobsResponseField.lease, leaseMs);
  // `varintField` would omit the index 0.
  for (const index of refusedReports)
    writer.varint(fieldTag(PollJobsResponseField.refusedReports, wireVarint)).varint(index);
  if (heartbeatMs > 0) writeTime(writer, PollJobsResponseField.heartbeatInterval, heartbeatMs);
  writer.varintField(PollJobsResponseField.keepsResults, Number(keepsResults));
  for (const job of cancelled) writer.bytesField(PollJobsResponseField.cancelledJobs, positionWriter(job).finish());
  for (const index of deadReports) writer.varint(fieldTag(PollJobsResponseField.deadReports, wireVarint)).varint(index);
  writer.varintField(PollJobsResponseField.hasLongDelays, 1);
  writer.varintField(PollJobsResponseField.allowsPrefetch, Number(polled.allowsPrefetch === true));
  writer.varintField(PollJobsResponseField.hasJobUpdates, 1);
  writer.varintField(PollJobsResponseField.coordinatorId, coordinatorId);
  if (waitedMs > 0) writeTime(writer, PollJobsResponseField.waited, waitedMs);
  if (polled.readyCount !== undefined)
    writer.varint(fieldTag(PollJobsResponseField.readyJobs, wireVarint)).varint(polled.readyCount);
  writer.varintField(PollJobsResponseField.hasSuspects, Number(polled.hasSuspects === true));
  writer.varintField(PollJobsResponseField.hasPollQueues, 1);
  if (jobs.length === 0) return writer.finish();
  writer.varintField(PollJobsResponseField.run, polled.run ?? 0);
  writeText(writer, PollJobsResponseField.streamTopic, polled.streamTopic ?? '');
  return writer.finish();
}

/** Encodes a PollQueuesResponse from its encoded parts. */
export function pollQueuesResponse(responses: readonly Uint8Array[]): Uint8Array {
  const writer = WireWriter.transient(responses.reduce((sum, { length }) => sum + length + 8, 0));
  for (const response of responses) writer.bytesField(PollQueuesResponseField.responses, response);
  return writer.finish();
}

/** Encodes an AwaitJobsResponse. */
export function awaitResponse(jobs: readonly JobView<JobPosition>[], coordinatorId: number): Uint8Array {
  return jobsWriter(jobs).varintField(AwaitJobsResponseField.coordinatorId, coordinatorId).finish();
}

/** Encodes a ListJobsResponse or a GetJobResponse. */
export function listResponse(jobs: readonly JobView<JobPosition>[], next?: JobPosition, nextMs?: number): Uint8Array {
  const writer = jobsWriter(jobs);
  if (next !== undefined) writer.bytesField(ListJobsResponseField.next, positionWriter(next).finish());
  if (nextMs !== undefined) writeTime(writer, ListJobsResponseField.nextTime, nextMs);
  return writer.finish();
}

/** Encodes a GetJobResponse to `check_duplicate`. */
export function duplicateResponse(duplicate: boolean): Uint8Array {
  return toBinary(GetJobResponseSchema, create(GetJobResponseSchema, { duplicate }));
}

/** All responses have their jobs under the same field number. */
function jobsWriter(jobs: readonly JobView<JobPosition>[]): WireWriter {
  const writer = WireWriter.transient(jobs.reduce((sum, { record }) => sum + (record?.length ?? 0) + 128, 32));
  for (const view of jobs) {
    const { job, status, addedMs, dueMs, attempt, expirations, error, stack, workerId, record, result } = view;
    const head = positionWriter(job);
    head.varintField(JobField.state, status === undefined ? 0 : allStates[status]);
    head.varintField(JobField.attempt, attempt);
    head.varintField(JobField.expiredLeases, expirations);
    if (addedMs !== undefined) writeTime(head, JobField.addTime, addedMs);
    if (dueMs > 0) writeTime(head, JobField.dueTime, dueMs);
    writeText(head, JobField.error, error);
    writeText(head, JobField.workerId, workerId);
    writeText(head, JobField.stack, stack);
    if (result !== undefined) head.bytesField(JobField.result, result);
    writeText(head, JobField.id, view.id ?? '');
    writeText(head, JobField.progress, view.progress ?? '');
    head.varintField(JobField.priority, view.priority ?? 0);
    head.varintField(JobField.replaced, Number(view.isReplaced === true));
    head.varintField(JobField.holdsQueue, Number(view.holdsQueue === true));
    if (record !== undefined) head.bytesHeader(JobField.record, record.length);
    writer.bytesHeader(PollJobsResponseField.jobs, head.length + (record?.length ?? 0)).raw(head.finish());
    if (record !== undefined) writer.raw(record);
  }
  return writer;
}

/** A Job begins with the fields of a JobPosition. */
function positionWriter({ partition, offset }: JobPosition): WireWriter {
  const writer = WireWriter.transient(128);
  writer.varintField(JobPositionField.partition, partition);
  writer.varintField(JobPositionField.offset, offset);
  return writer;
}

/** A Timestamp and a Duration have the same fields. */
function writeTime(writer: WireWriter, field: number, ms: number): WireWriter {
  const time = WireWriter.transient(16).varintField(DurationField.seconds, Math.floor(ms / 1_000));
  return writer.bytesField(field, time.varintField(DurationField.nanos, (ms % 1_000) * 1_000_000).finish());
}

function refuse(text: string): never {
  throw new DomainError('INVALID_REQUEST', text);
}
