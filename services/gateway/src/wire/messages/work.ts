/** Reads a WorkRequest and applies its defaults, converts its reports for PollJobs, and encodes a WorkResponse. */

import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { type Duration, timestampMs } from '@bufbuild/protobuf/wkt';
import type { PollJobsResponse } from '@fleetmq/gen/client/queue';
import { type Job, JobOutcome, type JobReportSchema } from '@fleetmq/gen/client/queue';
import { WorkJobField, WorkResponseField } from '@fleetmq/gen/fields';
import {
  type FailedJob,
  type JobProgress,
  type JobResult,
  type PostponedJob,
  type WorkRequest,
  WorkRequestSchema,
  WorkResponseSchema,
} from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import {
  type Checksum,
  jobDelayHeader,
  jobIdHeader,
  jobProgressBytesMax,
  jobsPerCallMax,
  longJobDelayMaxMs,
  scopedIdHeader,
  streamKeyOf,
  toOffset,
  WireWriter,
} from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';
import { type ListedJob, type Outcome, type Report, refOf, type WorkCursor } from '../../domain/messages/work.ts';
import { decodeRequest } from '../decode-request.ts';
import type { FetchBounds } from '../fetch.ts';
import { writeMessageFields } from './message-run.ts';
import { decodeWorkCursor, encodeWorkCursor } from './work-cursor.ts';

export interface WorkParams extends Pick<WorkRequest, 'queue' | 'extend' | 'leave' | 'asText' | 'clientId'> {
  readonly cursor: WorkCursor | undefined;
  readonly listed: readonly ListedJob[];
  readonly jobsMax: number;
  readonly waitMs: number;
}

export interface Worked {
  readonly jobs: readonly Job[];
  /** What the jobs share. */
  readonly leasing?: (Pick<PollJobsResponse, 'run' | 'streamTopic'> & { readonly queue: string }) | undefined;
  readonly cursor: WorkCursor | undefined;
  readonly leaseMs: number;
  readonly lost: readonly { readonly ref: string; readonly cancelled: boolean }[];
  readonly warnings: readonly string[];
}

const waitDefaultMs = 5_000;
/** Without a wait, the coordinator leaves out the jobs whose records it first has to read. */
const waitMinMs = 200;
const noBytes = new Uint8Array(0);
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Throws INVALID_REQUEST. */
export function readWork(bytes: Uint8Array, bounds: FetchBounds, checksum: Checksum): WorkParams {
  const request = decodeRequest(WorkRequestSchema, bytes);
  const { queue, cursor, extend, leave, asText, clientId, maxJobs } = request;
  const waitMs = durationFromProto(request.wait, 'wait') ?? waitDefaultMs;
  if (extend && leave) throw invalid('set only one of extend and leave');
  if (maxJobs > jobsPerCallMax) throw invalid(`max_jobs is ${maxJobs}; the limit is ${jobsPerCallMax}`);
  if (encoder.encode(clientId).length > 249) throw invalid('client_id is longer than 249 bytes');
  return {
    queue,
    extend,
    leave,
    asText,
    clientId,
    cursor: cursor === '' ? undefined : decodeWorkCursor(cursor, checksum),
    listed: [
      ...readList('failed', request.failed, failureOf),
      ...readList('postponed', request.postponed, postponementOf),
      ...readList('released', request.released, () => ({ kind: 'released' })),
      ...readList('results', request.results, completionOf),
      ...readList('progress', request.progress, progressOf),
    ],
    jobsMax: maxJobs || 1,
    waitMs: Math.min(Math.max(waitMs, waitMinMs), bounds.waitMaxMs),
  };
}

function readList<Entry extends string | { readonly ref: string }>(
  name: string,
  entries: readonly Entry[],
  outcomeOf: (entry: Entry, field: string) => Outcome,
): ListedJob[] {
  if (entries.length > jobsPerCallMax)
    throw invalid(`${name} has ${entries.length} entries; the limit is ${jobsPerCallMax}`);
  return entries.map((entry, index) => {
    const field = `${name}[${index}]`;
    return { field, ref: typeof entry === 'string' ? entry : entry.ref, outcome: outcomeOf(entry, field) };
  });
}

function failureOf({ error, delay, permanent, stack }: FailedJob, field: string): Outcome {
  const kind = permanent ? 'rejected' : 'failed';
  return { kind, error: error || 'the worker gave no error', delayMs: delayOf(delay, field), stack };
}

function postponementOf({ reason, delay, holdQueue }: PostponedJob, field: string): Outcome {
  return { kind: 'postponed', error: reason, delayMs: delayOf(delay, field), holdsQueue: holdQueue };
}

function delayOf(delay: Duration | undefined, field: string): number | undefined {
  const delayMs = durationFromProto(delay, `${field}.delay`);
  if ((delayMs ?? 0) > longJobDelayMaxMs) throw invalid(`${field}.delay of ${delayMs} ms is longer than 366 days`);
  return delayMs;
}

function completionOf({ text, data }: JobResult, field: string): Outcome {
  if (text !== '' && data.length > 0) throw invalid(`${field} has both text and data: set only one`);
  return { kind: 'completed', result: text === '' ? data : encoder.encode(text) };
}

function progressOf({ json, newText, newData }: JobProgress, field: string): Outcome {
  if (newText !== '' && newData.length > 0) throw invalid(`${field} has both new_text and new_data: set only one`);
  const { length } = encoder.encode(json);
  if (length > jobProgressBytesMax)
    throw invalid(`${field}.json has ${length} bytes; the limit is ${jobProgressBytesMax}`);
  try {
    if (json !== '') JSON.parse(json);
  } catch (error) {
    throw invalid(`${field}.json is not valid JSON: ${(error as Error).message}`);
  }
  const value = newText === '' ? newData : encoder.encode(newText);
  return { kind: 'running', progress: json, value: value.length > 0 ? value : undefined };
}

export function reportToProto(report: Report, leaseRequestId: number): MessageInitShape<typeof JobReportSchema> {
  const lease = { partition: report.partition, offset: BigInt(report.offset), leaseRequestId };
  if (report.kind === 'running')
    return { ...lease, outcome: JobOutcome.RUNNING, progress: report.progress ?? '', value: report.value };
  // An absent result would be an error to whoever awaits the job.
  if (report.kind === 'completed') return { ...lease, outcome: JobOutcome.COMPLETED, result: report.result ?? noBytes };
  if (report.kind === 'released') return { ...lease, outcome: JobOutcome.RELEASED };
  const { kind, error, delayMs, stack = '', holdsQueue = false } = report;
  return {
    ...lease,
    outcome: kind === 'rejected' ? JobOutcome.REJECTED : JobOutcome.FAILED,
    postponed: kind === 'postponed',
    holdQueue: holdsQueue,
    error,
    stack,
    ...(delayMs !== undefined && { retryAfter: durationToProto(delayMs) }),
  };
}

export function encodeWorked(worked: Worked, asText: boolean, checksum: Checksum): Uint8Array[] {
  const { jobs, cursor, leaseMs, lost, warnings } = worked;
  const rest = create(WorkResponseSchema, {
    cursor: cursor === undefined ? '' : encodeWorkCursor(cursor, checksum),
    lease: durationToProto(leaseMs),
    lost: [...lost],
    warnings: [...warnings],
  });
  const writer = new WireWriter(jobs.reduce((size, { record }) => size + (record?.value?.length ?? 0) + 128, 0));
  for (const job of jobs) writeJob(writer, job, worked.leasing, asText);
  return [writer.finish(), toBinary(WorkResponseSchema, rest)];
}

function writeJob(writer: WireWriter, job: Job, leasing: Worked['leasing'], asText: boolean): void {
  const { partition, record, addTime } = job;
  const headers = record?.headers ?? [];
  const message = {
    key: record?.key,
    value: record?.value,
    headers: headers.filter(({ key }) => !isOptionHeader(key)),
    offset: toOffset(job.offset),
    timestampMs: addTime === undefined ? 0 : timestampMs(addTime),
  };
  const start = writer.beginMessage(WorkResponseField.jobs);
  writeMessageFields(writer, message, { partition, asText });
  writer.textField(WorkJobField.ref, refOf(job));
  writer.textField(WorkJobField.jobId, decoder.decode(headers.findLast(({ key }) => key === jobIdHeader)?.value));
  const run = Number(leasing?.run ?? 0);
  writer.varintField(WorkJobField.run, run);
  if (leasing?.streamTopic) {
    writer.textField(WorkJobField.streamTopic, leasing.streamTopic);
    const streamed = { queue: leasing.queue, partition, offset: message.offset, addedAtMs: message.timestampMs };
    writer.textField(WorkJobField.streamKey, streamKeyOf(streamed, run));
  }
  writer.varintField(WorkJobField.attempt, job.attempt).textField(WorkJobField.lastError, job.error).endMessage(start);
}

/** A worker that copied these to a new job would have it dropped as a duplicate, or delayed. */
function isOptionHeader(name: string): boolean {
  return name.startsWith('fleetmq-job-') || name === jobDelayHeader || name === scopedIdHeader;
}
