/** The options and results of the calls in `queues.ts`. */
import type { RecordHeader } from '@fleetmq/record';
import type { DomainError, Offset } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import type { QueueFeatures, QueueFeaturesInUse, QueueSettings } from './queue-options.ts';
import type { ConfigureTopicOptions, CreateTopicOptions } from './types.ts';

export type { RateLimit } from './queue-option-types.ts';
export type { QueueSettings } from './queue-options.ts';

export interface CreateQueueOptions extends QueueSettings, QueueFeatures, CreateTopicOptions {}

export interface ConfigureQueueOptions extends QueueSettings, QueueFeatures, ConfigureTopicOptions {}

/** A queue's settings, and the number of its unfinished jobs in each state. */
export interface QueueDescription {
  readonly name: string;
  /** Jobs that are due, and wait for a worker or for an earlier job with the same key. This includes `unread`. */
  readonly waiting: number;
  /** Jobs that wait for the end of their initial delay or of their backoff. */
  readonly delayed: number;
  /** Jobs that a worker has leased. */
  readonly running: number;
  /** Jobs that have used their attempts or failed permanently. They stay until they are retried, discarded, or removed by `keepDeadMs` or `keepDeadCount`. */
  readonly dead: number;
  /**
   * The number of offsets past the coordinator's look-ahead. Some may prove to be delayed
   * jobs, duplicates, aborted records or transaction markers.
   */
  readonly unread: number;
  /** How long the longest-waiting job has been due. Undefined if no job waits. */
  readonly longestWaitMs: number | undefined;
  /** The age of the oldest unfinished job. Undefined if there is none. */
  readonly oldestAgeMs: number | undefined;
  /** The number of workers that hold a lease or wait for a job. */
  readonly workers: number;
  /** Why jobs are held up, such as a limit that was reached. Usually undefined. */
  readonly problem: string | undefined;
  /** Whether `pause` has stopped the delivery of jobs. */
  readonly paused: boolean;
  /** While a postponed job holds the queue: when jobs start again, in milliseconds since the Unix epoch. */
  readonly heldUntilMs?: number;
  /** While a memory limit makes it shorter than `deduplicationMs`: how long the queue has really kept the IDs of completed jobs. */
  readonly keptIdsMs?: number;
  /** Likewise, while it is shorter than `keepResultsMs`: how long it has kept results. */
  readonly keptResultsMs?: number;
  /** How many jobs were dropped because an earlier job had their ID. Absent if none were. A restart or a failover resets it. */
  readonly droppedDuplicates?: number;
  readonly partitions: number;
  /** The ID of the broker that coordinates the queue. */
  readonly coordinatorId: number;
  /** The number of schedules. */
  readonly schedules: number;
  /** Whether jobs are waiting for the rate limit. */
  readonly rateLimited: boolean;
  /**
   * How many jobs have completed, and the rates of about the last minute. Absent until a job completes or fails. The count loses its
   * last second in a restart or a failover.
   */
  readonly throughput?: {
    readonly completed: number;
    readonly completedPerSecond: number;
    readonly failedPerSecond: number;
  };
  /** The optional ones are absent unless they are in use. */
  readonly settings: { readonly [Name in keyof QueueSettings]-?: number } & QueueFeaturesInUse;
}

/** A listed queue: its description, or the `error` that kept it from being described. */
export type QueueListing =
  (QueueDescription & { readonly error?: undefined }) | { readonly name: string; readonly error: DomainError };

export type JobState = 'waiting' | 'delayed' | 'running' | 'dead';

/** Identifies a job in a queue by the position of its record. */
export interface JobPosition {
  readonly partition: number;
  readonly offset: number;
}

/** An unfinished job, as an administrator sees it. */
export interface JobDescription extends JobPosition {
  readonly offset: Offset;
  readonly state: JobState;
  /** The undecoded key. Null if the job has none, or with `omitRecords`. */
  readonly key: Uint8Array | null;
  /** The undecoded value. Null if the job has none, or with `omitRecords`. */
  readonly value: Uint8Array | null;
  /** `headerText` reads one by name. Empty with `omitRecords`. */
  readonly headers: readonly RecordHeader[];
  /** The number of attempts that have started, including a running one. */
  readonly attempt: number;
  /** How many of those attempts ended because the lease expired. */
  readonly expiredLeases: number;
  /** When the job was added, in milliseconds since the Unix epoch. */
  readonly addedAtMs: number;
  /** When the job is or was due or, for a dead job, when it died. Undefined if it has never been delayed. */
  readonly dueAtMs: number | undefined;
  /** The error of the last failed attempt, if there was one. */
  readonly error: string | undefined;
  /** The stack frames of a dead job's error. Absent with `omitRecords`. */
  readonly stack?: string;
  /** The worker that runs the job, if it is running. */
  readonly workerId: string | undefined;
  /** The ID by which `queue.job` finds the job, if it has one. */
  readonly id?: string | undefined;
  /** What the handler of a running job last passed to `job.updateProgress`. */
  readonly progress?: unknown;
  /** Absent if the job has the queue's lowest priority. */
  readonly priority?: number;
  /** True if a newer job has replaced this running or dead one, so that it cannot be retried. Otherwise absent. */
  readonly isReplaced?: boolean;
  /** True if no job of the queue starts until this delayed one is due, retried or discarded. Otherwise absent. */
  readonly holdsQueue?: boolean;
}

/** A job whose result the queue still keeps. It has no key, value or headers. */
export interface CompletedJob extends Omit<JobDescription, 'state'> {
  readonly state: 'completed';
  /** In milliseconds since the Unix epoch. */
  readonly finishedAtMs: number;
  /** The undecoded result. Undefined with `omitRecords`, or if it could not be kept, which `error` then explains. */
  readonly result: Uint8Array | undefined;
}

/** Where a list of jobs starts: a listed job, or the `next` of a page. */
export interface JobCursor extends JobPosition {
  /** For completed jobs. Without it, the queue must still keep the result of the job at this position. */
  readonly finishedAtMs?: number | undefined;
}

export interface JobPage<Job = JobDescription> {
  /** A page can be short or empty without being the last. */
  readonly jobs: readonly Job[];
  /** The `from` of the next page. Undefined on the last one. */
  readonly next: JobCursor | undefined;
}

/** `timeoutMs` applies to each page. */
export interface ListJobsOptions extends CallBounds {
  /** Lists only the jobs in this state. Default: all. */
  readonly state?: JobState | undefined;
  /** The first position to consider. Default: the start of partition 0. */
  readonly from?: JobPosition | undefined;
  /** Stops after this many jobs. Default: unlimited. */
  readonly limit?: number | undefined;
  /** Leaves out keys, values and headers, which saves reading them. Default false. */
  readonly omitRecords?: boolean | undefined;
}

/** Like `ListJobsOptions`, for callers that may list completed jobs. Those start at the newest by default. */
export interface ListAnyJobsOptions extends Omit<ListJobsOptions, 'state' | 'from'> {
  /** Lists only the jobs in this state. Default: all unfinished jobs. */
  readonly state?: JobState | 'completed' | undefined;
  /** Where the list starts, such as the `next` of the previous page. */
  readonly from?: JobCursor | undefined;
}

/** `timeoutMs` applies to each of the calls, which take a few seconds at most. */
export interface DrainQueueOptions extends CallBounds {
  /** Also removes the delayed jobs, including those in a backoff. Default false. */
  readonly delayed?: boolean | undefined;
}

/** The result of retrying or discarding jobs. */
export interface ChangedJobs {
  /**
   * The number of jobs that changed. After an attempt whose response was lost, a job that you named counts as changed
   * unless its state shows otherwise.
   */
  readonly count: number;
  /** Set if `count` may omit jobs that you did not name, because the response of an attempt was lost. */
  readonly isCountPartial?: true;
  /** The requested jobs that were left alone because of their state, or because they do not exist. */
  readonly skipped: readonly JobPosition[];
}
