/** The values that the queue coordinator keeps and stores, and its limits. */
import type { HeapItem } from './heap.ts';

export interface JobPosition {
  readonly partition: number;
  readonly offset: number;
}

/** Identifies the request that leased a job. A retry of that request has the same IDs. */
export interface Lessee {
  readonly workerId: string;
  readonly requestId: number;
}

export interface Lease extends Lessee {
  /** On the monotonic clock. It is not stored, because a new coordinator grants fresh leases. */
  expiresAtMs: number;
  /** It is not stored either, because the worker repeats it. */
  progress?: string;
}

/**
 * How an intent is known: from a due time, from a delay and the sender's own clock, or from a delay and the append time. Their indexes
 * are stored.
 */
export const intentSources = ['exact', 'sender', 'append'] as const;

/** The time for which a job's sender meant it. See same-times.ts. */
export interface Intent {
  readonly timeMs: number;
  readonly source: (typeof intentSources)[number];
}

/** A job without a due time, which the later jobs of its key must not pass. See order.ts. */
export interface Barrier {
  readonly addedMs: number;
  readonly offset: number;
}

/** What a job's headers ask for. Each is absent by default. */
export interface JobOptions {
  /** From 1, which runs first. Absent for the queue's lowest. */
  priority?: number;
  attemptsMax?: number;
  backoff?: { readonly delayMs: number; readonly isFixed: boolean };
  /** What becomes of a waiting or delayed job with this ID. No other job makes this one a duplicate. */
  ifPending?: 'keep' | 'replace';
  /** Limits how long replacements put the job off. It is applied when the job is read, and not kept. */
  maxWaitMs?: number;
  /** Only a job with a key has one, and only if it differs from an exact `dueMs`. */
  intent?: Intent | undefined;
  /** The queue had `queue.order=added` when the job was read, so its due time does not decide its turn. */
  keepsOffset?: boolean;
  /** The due time counts from the append. It is applied when the job is read, and not kept. */
  hasDelay?: boolean;
}

/**
 * A pending job is waiting or delayed. A finished one has completed or was removed, and is kept only while its ID is remembered or,
 * without an ID, as the tombstone of a job that was cancelled before it was read. The values are KIP-932's, and are released.
 */
export const jobState = {
  pending: 'available',
  running: 'acquired',
  finished: 'acknowledged',
  dead: 'archived',
} as const;
export type JobState = (typeof jobState)[keyof typeof jobState];

/** A queue may hold a million of these, so they are changed in place, and rare fields are absent. */
export interface Job extends JobPosition, JobOptions, HeapItem<Entry> {
  /** A 48-bit hash of the key, or 0 for none. Keys that collide merely run one at a time. */
  readonly key: number;
  /** The start of the key, if an end user or an erasure may ask for the job after its record is gone. See `grantedPartOf`. */
  keyText?: string;
  /** The end user that added the job, or empty for none. If this is present, then so is `keyText` for a job that has a key. */
  subject?: string | undefined;
  /** Empty if the job has no ID. */
  id: string;
  /** The append time, in milliseconds since 1970-01-01 UTC. */
  readonly addedMs: number;
  state: JobState;
  /** When the job is due, or 0 if it was never delayed. If dead, when it died; if finished, when it finished. */
  dueMs: number;
  /** The delay or backoff that ends at `dueMs`, or 0 if that is a fixed time. See countdowns.ts. */
  waitMs?: number;
  /** The number of attempts that have started. */
  attempt: number;
  /** How many of those ended because the lease expired. */
  expirations: number;
  /** How many of them the handler postponed. Users do not see those as attempts. */
  postponements?: number;
  error: string;
  /** Only a dead job has one. */
  stack?: string;
  /** A cancelled job that is running keeps its key until its lease ends. */
  isCancelled?: true;
  /** Reading the job of this tombstone must store nothing about it. */
  isErased?: true;
  /** A newer job replaced this one while it was running or dead, so it gets no further attempt. */
  isReplaced?: boolean;
  /** No job of the queue starts until this postponed one is due. */
  holdsQueue?: boolean;
  /** For a job with a maximum wait: when the first of the jobs that it has replaced was added. */
  firstAddedMs?: number;
  /** For a job whose due time had passed when it was added: the job of its key that it follows nevertheless. */
  barrier?: Barrier | undefined;
  /** `retry` has ended the job's delay or backoff. */
  isPromoted?: boolean;
  /** The job has been removed, and is kept only for its duplicates in this backlog. See removed-ids.ts. */
  backlog?: string;
  /** Only a `StandIn` has this. */
  readonly standsFor?: undefined;
  /** Present exactly while the job is running. */
  lease: Lease | undefined;
  /** The last lease, if it has expired and the job is waiting for the next. It is not stored. */
  expiredLease?: (Lessee & { isRefused: boolean }) | undefined;
}

type OrderFields = Pick<Job, 'key' | 'addedMs' | 'state' | 'dueMs' | 'attempt' | 'expirations'> &
  Pick<Job, 'priority' | 'firstAddedMs' | 'barrier' | 'isPromoted' | 'keepsOffset'>;

/** Has the turn of the first of some evicted jobs, and holds their place in the schedule. See evicted-page.ts. */
export interface StandIn extends JobPosition, Readonly<OrderFields>, HeapItem<Entry> {
  /** One for `keyed` jobs has no key itself, because they have left the lines of their keys. */
  readonly standsFor: 'delayed' | 'keyed' | 'others';
  readonly hasError: boolean;
  /** The last barrier among those jobs. */
  readonly lastBarrier?: Barrier;
}

/** What the schedule orders. */
export type Entry = Job | StandIn;

export const isStandIn = (entry: Entry): entry is StandIn => entry.standsFor !== undefined;

export const hasError = (entry: Entry): boolean => (isStandIn(entry) ? entry.hasError : entry.error !== '');

/** A dead job is not finished, because it can be retried. */
export const isFinished = (job: Job): boolean => job.state === jobState.finished || job.isCancelled === true;

export type NewJob = Pick<
  Job,
  'partition' | 'offset' | 'key' | 'keyText' | 'subject' | 'id' | 'addedMs' | 'dueMs' | 'error'
> &
  JobOptions;

/** All jobs are created here, so that they share one hidden class. A new job that has an error is dead. */
export function createJob(fields: NewJob): Job {
  const { partition, offset, key, keyText, id, addedMs, dueMs, error } = fields;
  const job: Job = {
    partition,
    offset,
    key,
    id,
    addedMs,
    state: error === '' ? jobState.pending : jobState.dead,
    dueMs,
    waitMs: 0,
    attempt: 0,
    expirations: 0,
    error,
    lease: undefined,
    heap: undefined,
    heapIndex: 0,
  };
  if (keyText !== undefined) job.keyText = keyText;
  if (fields.subject !== undefined) job.subject = fields.subject;
  if (fields.priority !== undefined) job.priority = fields.priority;
  if (fields.attemptsMax !== undefined) job.attemptsMax = fields.attemptsMax;
  if (fields.backoff !== undefined) job.backoff = fields.backoff;
  if (fields.ifPending !== undefined) job.ifPending = fields.ifPending;
  if (fields.intent !== undefined) job.intent = fields.intent;
  if (fields.keepsOffset) job.keepsOffset = true;
  return job;
}

/** The part of a key's hash that stays in memory when its jobs leave its line. */
export const shortKeyOf = (key: number): number => key >>> 0;

/** The number of attempts that users see. */
export function attemptsOf({ attempt, postponements = 0 }: Job): number {
  return attempt - postponements;
}

export function isTombstone({ state, id }: Job): boolean {
  return state === jobState.finished && id === '';
}

/** One expired lease is usually a deployment or a lost machine. After two, the job itself may be the cause. */
export function isSuspect(job: Entry): boolean {
  return job.expirations >= 2;
}

/** Whether the job has `ifPending`, and is waiting, delayed or running. */
export function isDebounced({ ifPending, state }: Job): boolean {
  return ifPending !== undefined && (state === jobState.pending || state === jobState.running);
}

/**
 * One record of the internal topic. Slot 0 holds a queue's cursors, and each other slot holds one page of jobs, one
 * change to a page, or one attachment. An absent value deletes the slot.
 */
export interface QueueRecord {
  readonly topicId: string;
  readonly slot: number;
  readonly value: Uint8Array | undefined;
}

export interface QueueSettings {
  readonly attempts: number;
  readonly backoffMs: number;
  readonly backoffMaxMs: number;
  readonly leaseMs: number;
  readonly deduplicationMs: number;
  readonly rateLimit: { readonly max: number; readonly perMs: number } | undefined;
  readonly keepResultsMs: number;
  readonly isPaused: boolean;
  readonly keepDeadMs?: number;
  readonly keepDeadCount?: number;
  readonly priorityLevels?: number;
  readonly runningLimit?: number;
}

export interface QueueMoment {
  /** The monotonic time, which leases use. */
  readonly nowMs: number;
  /** The wall-clock time, which delays use. */
  readonly wallMs: number;
  readonly settings: QueueSettings;
  /** Every job that was appended before this time has been read. Default: `wallMs`. */
  readonly readUpToMs?: number;
  /** Whether the cluster is at metadata.version 20. */
  readonly hasJobOptions?: boolean;
  /** Whether it is at metadata.version 21, and so evicts pages. */
  readonly hasJobUpdates?: boolean;
  /** Whether it is at metadata.version 22, and so stores changes to pages. */
  readonly hasChangeRecords?: boolean;
  /** Whether it is at metadata.version 23, and so spills IDs. */
  readonly hasSpilledIds?: boolean;
  /** By partition: where the log ends, or infinity if that is unknown. Default: nothing is unread. */
  readonly endOffsets?: readonly number[];
  /** By partition: no job that can be read, but has not been, was appended before this time. Default: there are none. */
  readonly unreadFromMs?: readonly number[];
}

/** Each applies to one queue. Reading stops at a limit, and one read per partition may exceed it. */
export interface QueueLimits {
  /** The look-ahead: jobs that could start now for the first time. The partitions share it equally. */
  readonly runnableMax: number;
  /** Jobs that are due but wait for their key. From metadata.version 21, reading continues unless a job can start. */
  readonly blockedMax: number;
  /** Below metadata.version 21: delayed and dead jobs, and those that are due for another attempt. */
  readonly parkedMax: number;
  /**
   * Progress gets a quarter of this many characters. Below metadata.version 21, the errors and IDs of unfinished jobs get all of
   * it, results half, and stack traces a quarter.
   */
  readonly textMax: number;
  /** No more jobs are leased while this many run. */
  readonly runningMax: number;
  /** The IDs of completed jobs in memory. Beyond this, pages are evicted, or below metadata.version 21 the oldest are forgotten. */
  readonly rememberedMax: number;
  /** Below metadata.version 21: kept results. Beyond this, the oldest are dropped early. */
  readonly resultsMax: number;
  /** Cancelled jobs that have not been read, and likewise cancelled IDs that the backlog may repeat. */
  readonly tombstonesMax: number;
  /** The estimated heap of all jobs (memory.ts). Default: no limit. */
  readonly memoryBytes?: number;
  /** Beyond this estimated heap, pages are evicted. Default: a quarter of `memoryBytes`. */
  readonly loadedBytes?: number;
}

export const defaultQueueLimits: QueueLimits = {
  runnableMax: 2_000,
  blockedMax: 100_000,
  parkedMax: 1_000_000,
  textMax: 64 * 1_048_576,
  runningMax: 100_000,
  rememberedMax: 250_000,
  resultsMax: 100_000,
  tombstonesMax: 100_000,
};
