/** The values that the queue coordinator keeps and stores, and its limits. */
import { suspectExpirations } from '@fleetmq/shared';
import type { HeapItem } from './scheduling/heap.ts';

export interface JobPosition {
  readonly partition: number;
  readonly offset: number;
}

/** Identifies the request that leased a job. A retry of that request has the same IDs. */
export interface Lessee {
  readonly workerId: string;
  readonly requestId: number;
  /** Whether the request leases no suspect (`isSuspect`). It is not kept with a lease. */
  readonly skipsSuspects?: boolean;
}

export interface Lease extends Lessee {
  /** On the monotonic clock. It is not stored, because a new coordinator grants fresh leases. */
  expiresAtMs: number;
  /** The handler's last progress. It is not stored either, because the worker repeats it in every extension. */
  progress?: string;
}

/**
 * Where an intended time comes from: a due time, a delay plus the sender's own clock, or a delay plus the append time. The
 * indexes are stored, so this order must not change.
 */
export const intentSources = ['exact', 'sender', 'append'] as const;

/** The time that a job's sender meant it for. See same-times.ts. */
export interface Intent {
  readonly timeMs: number;
  readonly source: (typeof intentSources)[number];
}

/** A job without a due time, which later jobs with the same key must not overtake. See order.ts. */
export interface Barrier {
  readonly addedMs: number;
  readonly offset: number;
}

/** What a job's headers ask for. Each is absent by default. */
export interface JobOptions {
  /** From 1, which runs first. It is absent for the queue's lowest priority. */
  priority?: number;
  attemptsMax?: number;
  backoff?: { readonly delayMs: number; readonly isFixed: boolean };
  /**
   * Whether a waiting or delayed job with the same ID is kept or replaced. A job in any other state does not make this one a
   * duplicate.
   */
  ifPending?: 'keep' | 'replace';
  /** Limits how long replacements put the job off. It is applied when the job is read, and not kept. */
  maxWaitMs?: number;
  /** The time that the job was meant for. Only a job with a key has this, and only if it is not simply an exact `dueMs`. */
  intent?: Intent | undefined;
  /** The queue had `queue.order=added` when the job was read, so its due time does not decide its turn. */
  keepsOffset?: boolean;
  /** Whether the due time comes from a delay, and so counts from the append. It is applied when the job is read, and not kept. */
  hasDelay?: boolean;
}

/**
 * A pending job is waiting or delayed. A finished job has completed or was removed. It is kept only to remember its ID or, if it
 * has no ID, as a *tombstone*, which marks a job that was cancelled before it was read. The strings are the state names of
 * KIP-932, and must not change, because they are released.
 */
export const jobState = {
  pending: 'available',
  running: 'acquired',
  finished: 'acknowledged',
  dead: 'archived',
} as const;
export type JobState = (typeof jobState)[keyof typeof jobState];

/** A queue may hold a million jobs, so they are changed in place, and rarely used fields are absent. */
export interface Job extends JobPosition, JobOptions, HeapItem<Entry> {
  /** A 48-bit hash of the key, or 0 if there is none. If two keys collide, their jobs merely run one at a time. */
  readonly key: number;
  /**
   * The start of the key. It is kept if an end user or an erasure may ask for the job after its record is gone. See
   * `grantedPartOf`.
   */
  keyText?: string;
  /**
   * The end user who added the job, or an empty string for none. If this field is present and the job has a key, `keyText` is
   * present too.
   */
  subject?: string | undefined;
  /** Empty if the job has no ID. */
  id: string;
  /** The append time, in milliseconds since 1970-01-01 UTC. */
  readonly addedMs: number;
  state: JobState;
  /**
   * When a pending job is due, or 0 if it was never delayed. For a dead job, this is when it died, and for a finished one, when
   * it finished.
   */
  dueMs: number;
  /** The length of the delay or backoff that ends at `dueMs`, or 0 if `dueMs` is a fixed time. See countdowns.ts. */
  waitMs?: number;
  /** The number of attempts that have started. */
  attempt: number;
  /** How many of those ended because the lease expired. */
  expirations: number;
  /** How many of them the handler postponed. Users do not see those as attempts. */
  postponements?: number;
  error: string;
  /** The stack trace of the last error. Only a dead job has one. */
  stack?: string;
  /** A cancelled job that is running keeps its key until its lease ends. */
  isCancelled?: true;
  /** Marks the tombstone of an erased job. When that job is read, nothing about it may be stored. */
  isErased?: true;
  /** A newer job replaced this one while it was running or dead, so it gets no further attempt. */
  isReplaced?: boolean;
  /** No job of the queue starts until this postponed one is due. */
  holdsQueue?: boolean;
  /** For a job with `maxWaitMs`: when the first job in its chain of replacements was added. */
  firstAddedMs?: number;
  /** For a job whose due time had already passed when it was added: the job with the same key that it must not overtake. */
  barrier?: Barrier | undefined;
  /** `retry` has ended the job's delay or backoff. */
  isPromoted?: boolean;
  /**
   * Present if the job has been removed, and is kept only to drop its duplicates. It lists the end offsets of the backlog that
   * may have some. See removed-ids.ts.
   */
  backlog?: string;
  /** Only a `StandIn` has this. */
  readonly standsFor?: undefined;
  /** Present exactly while the job is running. */
  lease: Lease | undefined;
  /**
   * The last lease, if it has expired and the job has not started again. Its worker may still complete the job. It is not stored.
   */
  expiredLease?: (Lessee & { isRefused: boolean }) | undefined;
}

type OrderFields = Pick<Job, 'key' | 'addedMs' | 'state' | 'dueMs' | 'attempt' | 'expirations'> &
  Pick<Job, 'priority' | 'firstAddedMs' | 'barrier' | 'isPromoted' | 'keepsOffset'>;

/**
 * Represents some evicted jobs of one page in the scheduler. It has the fields by which the first of those jobs is ordered. See
 * evicted-page.ts.
 */
export interface StandIn extends JobPosition, Readonly<OrderFields>, HeapItem<Entry> {
  /** Which jobs it represents. `keyed` means unlisted jobs, which have various keys, so such a stand-in has no key itself. */
  readonly standsFor: 'delayed' | 'keyed' | 'others';
  readonly hasError: boolean;
  /** The last barrier among those jobs. */
  readonly lastBarrier?: Barrier;
}

/** What the scheduler orders: a job in memory, or a stand-in for evicted ones. */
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

/** Returns the 32 bits of a key's hash that stay in memory when its jobs are unlisted. */
export const shortKeyOf = (key: number): number => key >>> 0;

/** The number of attempts that users see. */
export function attemptsOf({ attempt, postponements = 0 }: Job): number {
  return attempt - postponements;
}

export function isTombstone({ state, id }: Job): boolean {
  return state === jobState.finished && id === '';
}

/**
 * Whether the job is a *suspect*, which may be what crashes its workers. One expired lease usually means a deployment or a lost
 * machine, so it takes two.
 */
export function isSuspect(job: Entry): boolean {
  return job.expirations >= suspectExpirations;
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

/** The current time and settings, which the broker passes in because the queue has no clock of its own. */
export interface QueueMoment {
  /** The monotonic time. */
  readonly nowMs: number;
  /** The time without the pauses of this process, which leases use. */
  readonly runningMs: number;
  /** The wall-clock time, which delays use. */
  readonly wallMs: number;
  readonly settings: QueueSettings;
  /** Every job that was appended before this time has been read. Default: `wallMs`. */
  readonly readUpToMs?: number;
  /** By partition: the end offset of the queue's log, or infinity if that is unknown. By default, nothing is unread. */
  readonly endOffsets?: readonly number[];
  /** By partition: a lower bound for the append times of the committed jobs that are still unread. By default, there are none. */
  readonly unreadFromMs?: readonly number[];
}

/** The limits of one queue. It stops reading when it reaches one, but the last read of each partition may exceed it. */
export interface QueueLimits {
  /** The size of the look-ahead: the number of jobs that could start their first attempt now. The partitions share it equally. */
  readonly runnableMax: number;
  /** The number of due jobs that wait for their keys. The queue reads beyond this while no job can start. */
  readonly blockedMax: number;
  /** The number of characters that the progress of all running jobs may take. */
  readonly progressLengthMax: number;
  /** No more jobs are leased while this many run. */
  readonly runningMax: number;
  /** The number of finished jobs that are kept in memory for their IDs. Beyond this, pages are evicted. */
  readonly rememberedMax: number;
  /** The number of cancelled jobs that are still unread. The same limit applies to cancelled IDs that the backlog may repeat. */
  readonly tombstonesMax: number;
  /** The estimated memory of all jobs (memory.ts). By default, there is no limit. */
  readonly memoryBytes?: number;
  /** Pages are evicted while the jobs in memory take more than this. The default is a quarter of `memoryBytes`. */
  readonly loadedBytes?: number;
}

export const defaultQueueLimits: QueueLimits = {
  runnableMax: 2_000,
  blockedMax: 100_000,
  progressLengthMax: 16 * 1_048_576,
  runningMax: 100_000,
  rememberedMax: 250_000,
  tombstonesMax: 100_000,
};
