/** Converts between the messages of QueueService and the types of `queue-types.ts`. */
import { type DescribeQueueResponse, type Job, JobState as WireState } from '@fleetmq/gen/client/queue';
import { toOffset } from '@fleetmq/shared';
import { is, type Rule } from '../options/check-options.ts';
import { durationMs } from '../rpc/errors.ts';
import { idRule } from './arguments.ts';
import { type QueueFeaturesInUse, queueOptions } from './queue-options.ts';
import type { CompletedJob, JobDescription, JobPosition, JobState, QueueDescription } from './queue-types.ts';

interface WirePosition {
  readonly partition: number;
  readonly offset: bigint;
}

export const wireStates: Readonly<Record<JobState, WireState>> = {
  waiting: WireState.WAITING,
  delayed: WireState.DELAYED,
  running: WireState.RUNNING,
  dead: WireState.DEAD,
};

export const finishedStates: Readonly<Partial<Record<WireState, 'completed' | 'cancelled'>>> = {
  [WireState.COMPLETED]: 'completed',
  [WireState.CANCELLED]: 'cancelled',
};

export const wholeRule: Rule = is.integer(0, Number.MAX_SAFE_INTEGER);
export const positionRule: Rule = is.rule("a job's { partition, offset }", (value) => {
  const { partition, offset } = Object(value) as JobPosition;
  return idRule.accepts(partition) && wholeRule.accepts(offset);
});

export function toWirePosition({ partition, offset }: JobPosition): WirePosition {
  return { partition, offset: BigInt(offset) };
}

export function positionOf({ partition, offset }: WirePosition): JobPosition {
  return { partition, offset: toOffset(offset) };
}

export function queueOf(name: string, response: DescribeQueueResponse): QueueDescription {
  const [perMs, keepResultsMs] = [wholeMs(response.rateWindow), wholeMs(response.keepResults)];
  return {
    name,
    waiting: Number(response.waitingJobs),
    delayed: Number(response.delayedJobs),
    running: Number(response.runningJobs),
    dead: Number(response.deadJobs),
    unread: Number(response.unreadJobs),
    longestWaitMs: wholeMs(response.longestWait),
    oldestAgeMs: wholeMs(response.oldestAge),
    workers: response.workers,
    problem: response.problem || undefined,
    paused: response.paused,
    ...(response.keptIds && { keptIdsMs: wholeMs(response.keptIds) ?? 0 }),
    ...(response.keptResults && { keptResultsMs: wholeMs(response.keptResults) ?? 0 }),
    ...(response.droppedDuplicates > 0n && { droppedDuplicates: Number(response.droppedDuplicates) }),
    ...(response.heldUntil && { heldUntilMs: wholeMs(response.heldUntil) ?? 0 }),
    partitions: response.partitionCount,
    coordinatorId: response.coordinatorId,
    schedules: response.schedules,
    rateLimited: response.rateLimited,
    ...((response.completedJobs > 0n || response.failedPerSecond > 0) && {
      throughput: {
        completed: Number(response.completedJobs),
        completedPerSecond: response.completedPerSecond,
        failedPerSecond: response.failedPerSecond,
      },
    }),
    settings: {
      attempts: response.attempts,
      backoffMs: wholeMs(response.backoff) ?? 0,
      maxBackoffMs: wholeMs(response.maxBackoff) ?? 0,
      leaseMs: wholeMs(response.lease) ?? 0,
      deduplicationMs: wholeMs(response.deduplication) ?? 0,
      ...(perMs && { rateLimit: { max: response.rateMax, perMs } }),
      ...(keepResultsMs && { keepResultsMs }),
      ...optionalSettingsOf(response),
    },
  };
}

/** Reads the settings that the response has only if they differ from their defaults. */
function optionalSettingsOf(response: DescribeQueueResponse): QueueFeaturesInUse {
  const settings: Record<string, unknown> = {};
  for (const { name, field, choices, reportsZero } of queueOptions) {
    const value = field && response[field];
    if (typeof value === 'object') settings[name] = wholeMs(value);
    else if (value === true) settings[name] = choices?.[1];
    else if (value || (value === 0 && reportsZero)) settings[name] = value;
  }
  return settings;
}

export function jobOf(job: Job): JobDescription {
  return {
    partition: job.partition,
    offset: toOffset(job.offset),
    state: (Object.keys(wireStates) as JobState[]).find((state) => wireStates[state] === job.state) as JobState,
    key: job.record?.key ?? null,
    value: job.record?.value ?? null,
    headers: job.record?.headers.map(({ key, value }) => ({ key, value })) ?? [],
    attempt: job.attempt,
    expiredLeases: job.expiredLeases,
    addedAtMs: wholeMs(job.addTime) ?? 0,
    dueAtMs: wholeMs(job.dueTime),
    error: job.error || undefined,
    ...(job.stack !== '' && { stack: job.stack }),
    workerId: job.workerId || undefined,
    ...(job.id !== '' && { id: job.id }),
    ...(job.progress !== '' && { progress: progressOf(job.progress) }),
    ...(job.priority > 0 && { priority: job.priority }),
    ...(job.replaced && { isReplaced: true }),
    ...(job.holdsQueue && { holdsQueue: true }),
  };
}

export function completedJobOf(job: Job): CompletedJob {
  return { ...jobOf(job), state: 'completed', finishedAtMs: wholeMs(job.dueTime) ?? 0, result: job.result };
}

/** A worker with generated stubs may report plain text. */
function progressOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return text;
  }
}

function wholeMs(time: Parameters<typeof durationMs>[0] | undefined): number | undefined {
  return time && Math.floor(durationMs(time));
}
