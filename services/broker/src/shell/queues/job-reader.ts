/**
 * Feeds one partition's records to its queue: it reads ahead for new jobs, and reads again the records of jobs that
 * have left the cache, such as delayed ones. It looks at keys and headers, and never at values.
 */

import {
  type Job,
  type JobRules,
  jobOfRecord,
  type NewJob,
  type Operation,
  pageOffsets,
  type SafeQueue,
} from '@fleetmq/coordinator';
import type { RecordView } from '@fleetmq/record';
import {
  type Checksum,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  nextSlice,
  pause,
  SupervisedTask,
  silentLogger,
  type Timers,
} from '@fleetmq/shared';
import { type KeptKeys, keptOwnerOf } from '../../domain/job-keys.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import {
  type AddedRecord,
  followersOf,
  mayHaveIfPending,
  type RecordCache,
  recordsOf,
  runsSoon,
} from './job-records.ts';
import type { Pager } from './pager.ts';
import type { JobsRead, LogExtent, QueuePeers, ReadResult } from './queue-peers.ts';

export interface JobReaderOptions {
  readonly topicId: string;
  readonly partition: number;
  readonly queue: SafeQueue;
  readonly partitionCount: () => number;
  /** Default: none. */
  readonly keptKeys?: () => KeptKeys;
  readonly rules?: () => JobRules;
  readonly pager: Pick<Pager, 'run' | 'runEach' | 'account'>;
  readonly peers: QueuePeers;
  readonly cache: RecordCache;
  /** Default: the cache's own limit. */
  readonly cacheBytesMax?: () => number;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly signal: AbortSignal;
  /** Gives the queue the current time, which an idle one does not have. */
  readonly beforeAdding?: () => void;
  /** Called after jobs were added or dropped, or records were loaded. */
  readonly onChange: () => void;
}

/** The partitions of a queue share the larger size. */
const [readBytesMin, readBytesMax] = [16_384, 131_072];
const typicalRecordBytes = 512;
const jobsPerStep = 128;
/** How much is read for a job whose neighbors are evicted. A read returns at least one batch. */
const scatteredBytes = 4_096;
/** How often the end of a growing partition is looked up while nothing is read. */
const idleMs = 1_000;
const retryMs = 250;

export interface ReadJob {
  readonly fields: NewJob;
  readonly record: RecordView;
}

/** A part of the backlog. */
export interface Peeked {
  readonly jobs: readonly ReadJob[];
  readonly bytes: number;
  /** Infinity at the end of the log. */
  readonly nextOffset: number;
}

interface PeekOptions {
  readonly maxBytes?: number;
  readonly wanted?: ReadonlySet<number> | undefined;
  /** If this returns false for what was read, the result has no jobs. */
  readonly isWorthDecoding?: (batches: Uint8Array) => boolean;
}

export class JobReader {
  /** Undefined if the last read succeeded. */
  problem: string | undefined;
  logStartOffset = 0;
  /** Unlike `logStartOffset`, this goes back if a new leader had not learned of the last trimming. */
  leaderStartOffset = 0;
  highWatermark: number;
  /** The monotonic time at which the reader last saw the high watermark advance, or 0. */
  grewAtMs = 0;
  /** See `QueueMoment`. */
  readUpToMs = 0;
  readonly #options: JobReaderOptions;
  readonly #task: SupervisedTask;
  #endOffset = 0;
  /** How often the log was found shortened. */
  #truncations = 0;
  /** The unread jobs below this offset have been searched for `ifPending`. */
  #scannedOffset = 0;
  #scanning: Promise<void> | undefined;
  #isPrefetching = false;
  #isRefreshing = false;
  /** Whether the task has read everything, and waits for the partition to change. */
  #isWaiting = false;
  /** Whether a change of the partition will wake the task, which has read far enough ahead. */
  #isWatching = false;
  /** The read that all calls of `catchUp` share. */
  #catchingUp: Promise<void> | undefined;

  constructor(options: JobReaderOptions) {
    this.#options = options;
    this.problem = `partition ${options.partition} has not been read yet`;
    this.highWatermark = options.queue.cancelledIds.endOf(options.partition);
    const { clock, signal } = options;
    // Every change of leader fails a read. The queue's condition reports and logs a failure that lasts.
    const task = { name: 'reading jobs', clock, signal, logger: silentLogger };
    const backoff = { baseMs: retryMs, maxMs: retryMs };
    this.#task = new SupervisedTask({ ...task, backoff }, () => this.#noting(() => this.#round()));
  }

  /** Why jobs cannot be read. Unlike `problem`, it includes a read that never ends. */
  get stall(): string | undefined {
    const stall = this.#isWaiting ? undefined : this.#task.stall;
    return this.problem ?? (stall && notReadable(this.#options.partition, stall).message);
  }

  get hasRecords(): boolean {
    return this.leaderStartOffset < this.highWatermark;
  }

  /** The number of offsets that have not been read, including those that an open transaction holds up. */
  get unreadCount(): number {
    return Math.max(0, this.highWatermark - this.#cursor);
  }

  /** See `QueueMoment`. */
  get unreadFromMs(): number {
    const isBehind = this.problem === undefined && this.#cursor < this.#endOffset;
    return isBehind ? this.readUpToMs : Number.POSITIVE_INFINITY;
  }

  get #cursor(): number {
    return this.#options.queue.table.cursor(this.#options.partition);
  }

  get #extent(): LogExtent {
    return {
      logStartOffset: this.logStartOffset,
      lastStableOffset: this.#endOffset,
      highWatermark: this.highWatermark,
    };
  }

  get #wantsJobs(): boolean {
    const { queue, partition, partitionCount } = this.#options;
    return queue.wantsJobs(partition, partitionCount());
  }

  /** Whether the backlog below this offset may hide a job that replaces one which has been read. */
  #wantsScan(endOffset: number): boolean {
    return Math.max(this.#cursor, this.#scannedOffset) < endOffset && this.#options.queue.capacity.searchesBacklog;
  }

  get #hasWork(): boolean {
    return this.#wantsJobs || this.#wantsScan(this.#endOffset);
  }

  /** Reads ahead until the signal aborts. */
  start(): void {
    const restMs = (): number => (this.#isWatching ? Number.POSITIVE_INFINITY : idleMs);
    this.#task.start({ timers: this.#options.timers, delayMs: () => (this.#hasWork ? 0 : restMs()) });
    this.wake();
  }

  /** Call this when jobs have left the queue. */
  wake(): void {
    if (this.#wantsJobs) this.#task.tick();
    else if (this.#hasWork) this.#task.wake(idleMs);
  }

  /** Starts to update `readUpToMs` and `problem`, which stay as they are while the partition does not change. */
  refresh(): void {
    if (this.#isRefreshing) return;
    this.#isRefreshing = true;
    void this.#guarded(() => this.findEnd()).then(() => {
      this.#isRefreshing = false;
      this.#options.onChange();
    });
  }

  /** Resolves when the records that are committed now have been read, or when reading has stopped or failed. */
  catchUp(): Promise<void> {
    return this.#guarded(() => this.#readToEnd());
  }

  /** A round lasts until the queue has read ahead far enough, which may be never. */
  async #round(): Promise<void> {
    if (!this.#hasWork) await this.#readToEnd();
    while (this.#hasWork && !this.#task.isStopped) {
      if (this.#wantsJobs) await this.#readAhead(this.problem === undefined && this.#cursor >= this.#endOffset);
      else await this.#scan();
      this.#task.progressed();
    }
    this.#options.onChange();
    if (!this.#isWatching) void this.#watch();
  }

  async #watch(): Promise<void> {
    const { peers, topicId, partition, signal } = this.#options;
    const read = { topicId, partition, offset: this.#cursor, maxBytes: 0, uncommitted: false };
    this.#isWatching = true;
    // The task's own read reports a failure.
    await peers.readOnChange(read, this.#extent, signal).catch(ignoreDomainError);
    this.#isWatching = false;
    this.#task.wake(idleMs);
  }

  async #readToEnd(): Promise<void> {
    const lastStableOffset = await this.findEnd();
    const endOffset = (): number => Math.min(lastStableOffset, this.#endOffset);
    // Records that arrive twice are skipped, so these reads can overlap with those of the task.
    while (this.#cursor < endOffset() && (this.#wantsJobs || this.#wantsScan(endOffset()))) {
      if (this.#wantsJobs) this.#catchingUp ??= this.#readAhead(false).finally(() => (this.#catchingUp = undefined));
      await (this.#catchingUp ?? this.#scan());
      this.#task.progressed();
    }
  }

  /** Searches the next part of the backlog, and makes the queue read up to the last job there that has `ifPending`. */
  #scan(): Promise<void> {
    const { queue, partition } = this.#options;
    const scan = async (): Promise<void> => {
      const endOffset = this.#endOffset;
      const { jobs, nextOffset } = await this.#peek(Math.max(this.#cursor, this.#scannedOffset), {
        isWorthDecoding: mayHaveIfPending,
      });
      const last = jobs.findLast(({ fields }) => fields.ifPending !== undefined);
      if (last !== undefined) queue.capacity.readThrough({ partition, offset: last.fields.offset });
      this.#scannedOffset = Math.min(nextOffset, endOffset);
    };
    this.#scanning ??= scan().finally(() => (this.#scanning = undefined));
    return this.#scanning;
  }

  /** Updates `highWatermark`, and returns the last stable offset. Throws NOT_AVAILABLE. */
  async findEnd(): Promise<number> {
    return (await this.#read(this.#cursor, 0)).lastStableOffset;
  }

  /** Starts to load the record of a job that starts next, unless a load is in flight. */
  prefetch(job: Job): void {
    if (this.#isPrefetching) return;
    this.#isPrefetching = true;
    void this.#guarded(() => this.recordOf(job)).then(() => {
      this.#isPrefetching = false;
      this.#options.onChange();
    });
  }

  /** Caches the record of a job whose neighbors are probably evicted. A failure is left to the job's own turn. */
  async cacheRecord(job: Job): Promise<void> {
    if (this.problem === undefined) await this.#guarded(() => this.recordOf(job, undefined, scatteredBytes));
  }

  /** Returns the job's encoded record. If that has been deleted, it drops the job and returns undefined. */
  async recordOf(
    job: Job,
    isNearby: (other: Job) => boolean = this.#followersOf(job),
    maxBytes: number = readBytesMax,
  ): Promise<Uint8Array | undefined> {
    const { queue, cache, partition, logger } = this.#options;
    let found = cache.get(job);
    if (found !== undefined) return found;
    const { batches, free } = await this.#read(job.offset, maxBytes);
    const isReadable = batches.length > 0;
    for (const { record } of recordsOf(batches, this.#options.checksum)) {
      if (record.offset > job.offset && record.offset >= queue.table.cursor(partition)) break;
      const other = queue.table.getLoaded({ partition, offset: record.offset });
      if (record.offset === job.offset) found = record.standaloneBytes.slice();
      else if (other !== undefined && isNearby(other) && cache.get(other) === undefined)
        cache.set(other, record.standaloneBytes.slice());
    }
    free?.();
    // This one is cached last, so that its neighbors cannot evict it.
    if (found !== undefined) cache.set(job, found);
    else if (isReadable && (await this.#drop(job.offset, job.offset + 1)) > 0) {
      logger.warn({ partition, offset: job.offset }, 'dropped a job whose record is not in the log');
    } else if (queue.table.isUnfinished(job)) throw notReadable(partition, `offset ${job.offset} is not readable yet`);
    return found;
  }

  #followersOf(job: Job): (other: Job) => boolean {
    const { queue, cache, cacheBytesMax, clock } = this.#options;
    const room = { cache, bytesMax: cacheBytesMax?.() ?? cache.maxSize, blockedCount: queue.schedule.blockedCount };
    return followersOf(job, room, clock.wallMs());
  }

  /** Reads jobs from this offset on, or only the `wanted` ones, without adding them. Past the start of an open transaction, some may yet abort. */
  peek(offset: number, maxBytes: number = readBytesMax, wanted?: ReadonlySet<number>): Promise<Peeked> {
    return this.#peek(offset, { maxBytes, wanted });
  }

  async #peek(offset: number, { maxBytes = readBytesMax, wanted, isWorthDecoding }: PeekOptions): Promise<Peeked> {
    const { partition, timers } = this.#options;
    await nextSlice(timers);
    const stable = await this.#read(offset, maxBytes);
    const isHeldUp = stable.nextOffset <= offset && offset < stable.highWatermark;
    const { batches, nextOffset, highWatermark, free } = isHeldUp
      ? await this.#read(offset, maxBytes, { uncommitted: true })
      : stable;
    if (nextOffset <= offset && offset < highWatermark)
      throw notReadable(partition, `offset ${offset} is not readable yet`);
    const jobs: ReadJob[] = [];
    const rules = this.#options.rules?.();
    const decoded = isWorthDecoding?.(batches) === false ? new Uint8Array(0) : batches;
    for (const each of recordsOf(decoded, this.#options.checksum, Math.max(offset, this.logStartOffset))) {
      if (wanted?.has(each.record.offset) === false) continue;
      if (jobs.length > 0 && jobs.length % jobsPerStep === 0) await nextSlice(timers);
      jobs.push(this.#jobOf(each, rules));
    }
    const isEnd = Math.max(offset, nextOffset) >= highWatermark;
    const bytes = batches.length;
    if (jobs.length === 0) free?.();
    return { jobs, bytes, nextOffset: isEnd ? Number.POSITIVE_INFINITY : nextOffset };
  }

  async #readAhead(waits: boolean): Promise<void> {
    const { queue, partitionCount, pager, timers, beforeAdding, onChange } = this.#options;
    const truncations = this.#truncations;
    const wantedBytes = Math.min(readBytesMax, queue.capacity.lookAheadJobs * typicalRecordBytes);
    const maxBytes = Math.max(readBytesMin, Math.floor(wantedBytes / partitionCount()));
    const read = await this.#read(this.#cursor, maxBytes, { waits });
    pager.account();
    beforeAdding?.();
    // Another read may find the log truncated in the meantime.
    await this.#addJobs(read, () => this.#truncations !== truncations);
    read.free?.();
    onChange();
    // A backlog can be read from memory, which would not let the event loop turn.
    if (this.#cursor < this.#endOffset) await nextSlice(timers);
  }

  async #addJobs({ batches, nextOffset }: ReadResult, isStale: () => boolean): Promise<void> {
    const { queue, cache, partition, partitionCount, pager, clock, timers } = this.#options;
    const { capacity, table } = queue;
    const wallMs = Math.floor(clock.wallMs());
    const rules = this.#options.rules?.();
    // A whole backlog would displace the records that are about to run.
    const caches = !capacity.isLookAheadFull(partition, partitionCount()) || cache.calculatedSize < cache.maxSize / 2;
    const add = ({ fields, record }: ReadJob): Operation<void> =>
      queue.operations
        .add(fields, () => wallMs)
        .andThen((job) => {
          table.setCursor(partition, fields.offset + 1);
          this.readUpToMs = fields.addedMs;
          if (job !== undefined && caches && runsSoon(job, wallMs)) cache.set(job, record.standaloneBytes.slice());
        })
        .unless(() => fields.offset < this.#cursor);
    const stops = (): boolean => isStale() || capacity.interruptsRead(partition, partitionCount());
    const records = recordsOf(batches, this.#options.checksum, this.#cursor);
    let next = records.next();
    // One batch can have thousands of jobs, so they are added in steps, and only decoded if the queue still wants them.
    const step = function* (jobOf: (each: AddedRecord) => ReadJob): Generator<ReadJob, void> {
      for (let count = 0; count < jobsPerStep && !next.done; count++) {
        yield jobOf(next.value);
        next = records.next();
      }
    };
    while (!next.done) {
      const adding = pager.runEach(
        step((each) => this.#jobOf(each, rules)),
        add,
        stops,
      );
      // The next queue's reader must not be granted the same memory.
      pager.account();
      await adding;
      if (next.done) break;
      if (stops()) return;
      await nextSlice(timers);
    }
    if (!isStale()) table.setCursor(partition, Math.max(this.#cursor, nextOffset));
  }

  #jobOf({ record, addedMs }: AddedRecord, rules: JobRules | undefined): ReadJob {
    const { partition, keptKeys } = this.#options;
    const fields = jobOfRecord(partition, record, addedMs, rules);
    const owner = keptOwnerOf(record, keptKeys?.() ?? 'none');
    return { record, fields: owner === undefined ? fields : { ...fields, ...owner } };
  }

  /** Reads from the leader, and drops the jobs that have turned out to be outside the log. */
  async #read(offset: number, maxBytes: number, { waits = false, uncommitted = false } = {}): Promise<ReadResult> {
    const { peers, topicId, partition, queue, signal, clock } = this.#options;
    const sinceMs = clock.wallMs();
    // A peek may ask for an offset that does not exist yet, and the cursor may pass it before the response arrives.
    const knownOffset = Math.min(offset, this.#cursor);
    const knownEnd = this.highWatermark;
    const read = { topicId, partition, offset, maxBytes, uncommitted };
    const found = await (waits ? this.#readOnChange(read) : peers.read(read, signal)).catch((error) => {
      // A worker would take the leader's error for the coordinator's, and follow its hint or stop.
      throw isDomainError(error) ? notReadable(partition, error.message) : error;
    });
    if (signal.aborted) throw signal.reason;
    if (uncommitted) return found;
    const { nextOffset, logStartOffset, lastStableOffset } = found;
    this.problem = undefined;
    this.#endOffset = lastStableOffset;
    this.leaderStartOffset = logStartOffset;
    // A restore or an unclean election can shorten the log. A response that was merely overtaken must not count.
    if (found.highWatermark < knownEnd) queue.cancelledIds.truncate(partition, found.highWatermark);
    if (found.highWatermark > this.highWatermark) this.grewAtMs = this.#options.clock.monotonicMs();
    this.highWatermark =
      found.highWatermark < knownEnd ? found.highWatermark : Math.max(this.highWatermark, found.highWatermark);
    if (this.unreadCount === 0) this.readUpToMs = sinceMs;
    if (logStartOffset > this.logStartOffset) await this.#dropBefore(logStartOffset);
    if (nextOffset < Math.min(knownOffset, this.#cursor)) await this.#dropFrom(nextOffset);
    return found;
  }

  async #readOnChange(read: JobsRead): Promise<ReadResult> {
    this.#isWaiting = true;
    try {
      return await this.#options.peers.readOnChange(read, this.#extent, this.#options.signal);
    } finally {
      this.#isWaiting = false;
      this.#task.progressed();
    }
  }

  /** Drops the jobs of a range that is within one page, and returns their number. */
  #drop(startOffset: number, endOffset: number): Promise<number> {
    const { queue, partition, pager } = this.#options;
    return pager.run(queue.operations.drop(partition, startOffset, endOffset));
  }

  async #dropBefore(logStartOffset: number): Promise<void> {
    const { queue, partition, logger } = this.#options;
    queue.table.setCursor(partition, Math.max(this.#cursor, logStartOffset));
    let jobs = 0;
    for (const { number } of queue.table.pagesOf(partition, this.logStartOffset, logStartOffset))
      jobs += await this.#drop(number * pageOffsets, Math.min((number + 1) * pageOffsets, logStartOffset));
    this.logStartOffset = Math.max(this.logStartOffset, logStartOffset);
    if (jobs > 0) logger.info({ partition, logStartOffset, jobs }, 'dropped the jobs whose records were deleted');
  }

  async #dropFrom(endOffset: number): Promise<void> {
    const { queue, partition, pager, logger } = this.#options;
    const truncations = this.#truncations;
    const truncate = queue.operations.drop(partition, endOffset, Number.POSITIVE_INFINITY).andThen((jobs) => {
      queue.table.setCursor(partition, endOffset);
      queue.results.dropUnread();
      this.#truncations++;
      this.#scannedOffset = 0;
      logger.warn({ partition, endOffset, jobs }, "the queue's log has lost records; reading from its end");
    });
    await pager.run(truncate.unless(() => this.#truncations !== truncations));
  }

  /** Runs a step, and notes the reason if it fails. */
  async #noting(step: () => Promise<unknown>): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      const failure = error.code === 'NOT_AVAILABLE' ? error : notReadable(this.#options.partition, error.message);
      const isNew = this.problem === undefined;
      this.problem = failure.message;
      if (isNew) this.#options.onChange();
      throw failure;
    }
  }

  /** Runs a step outside the task. If it fails, this waits before the caller retries. */
  async #guarded(step: () => Promise<unknown>): Promise<void> {
    const { timers, signal } = this.#options;
    try {
      await this.#noting(step);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      await pause(timers, retryMs, signal);
    }
  }
}

function notReadable(partition: number, reason: string): DomainError {
  return new DomainError('NOT_AVAILABLE', `partition ${partition} cannot be read: ${reason}`, {
    retryAfterMs: retryMs,
  });
}
