/**
 * Schedules the compaction of this broker's logs and handles its failures; the log package decides what to remove.
 * Every replica, leader or follower, compacts independently below its own high watermark. One log is compacted at a
 * time, with limits on the bytes per second and on the memory for keys. A queue's log keeps the records of
 * unfinished jobs instead of each key's newest. The same rounds remove the erased records of erasable topics.
 */

import type { CompactionReport, CompactionRequest, PartitionLog } from '@fleetmq/log';
import type { Codecs } from '@fleetmq/record';
import {
  type Conditions,
  type Finding,
  isDomainError,
  type Offset,
  pause,
  SupervisedTask,
  type Supervision,
  type Timers,
} from '@fleetmq/shared';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerMetrics } from '../metrics.ts';
import type { JournalRemains } from '../partitions/journal-remains.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { CleanTimes } from './clean-times.ts';
import { JobRemoval } from './job-removal.ts';
import { LogAges, type RemovableEnd } from './log-ages.ts';
import { TrimmedRecords } from './trimmed-records.ts';

export interface CompactorOptions extends Supervision {
  readonly config: Pick<BrokerConfig, 'broker'>;
  readonly partitions: Partitions;
  readonly timers: Timers;
  readonly metrics: BrokerMetrics;
  readonly codecs: Codecs;
  readonly isDeletionPaused: () => boolean;
  readonly removableEnd?: RemovableEnd;
  readonly conditions?: Pick<Conditions, 'node' | 'watch' | 'note'> | undefined;
  /** See domain/removal-lag.ts. */
  readonly removalLagMs: (replica: Replica) => number | undefined;
  /** Removes the journal's copies of the records that have been written so far. */
  readonly scrubJournal: () => Promise<void>;
  readonly journalRemains?: Pick<JournalRemains, 'remove'>;
}

/** Most of a queue's records are neither decoded nor written again, so each byte counts for less. */
const queueByteWeight = 1 / 8;
/** An erasure is reported as overdue this long after `max.compaction.lag.ms`, which may be shorter than a round. */
const overdueMs = 60_000;

export class Compactor {
  readonly #options: CompactorOptions;
  readonly #ages: LogAges;
  readonly #task: SupervisedTask;
  readonly #jobRemovals = new WeakMap<PartitionLog, JobRemoval>();
  readonly #cleanTimes = new CleanTimes();
  readonly #trimmed = new TrimmedRecords();

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.#task = new SupervisedTask({ ...options, name: 'log compaction' }, () => this.#round());
    options.conditions?.watch(() => intactBatches(options.partitions));
    // The backup skips a topic that is being imported, whose records may be removed once the import has verified them.
    this.#ages = new LogAges(options.clock, (replica) =>
      replica.isImporting
        ? replica.importPosition.offset
        : (options.removableEnd?.(replica) ?? Number.POSITIVE_INFINITY),
    );
  }

  start(): void {
    const { timers, config } = this.#options;
    this.#task.start({ timers, delayMs: config.broker['compaction-check-ms'] });
  }

  /** Starts a round early, unless one is running. */
  tick(): void {
    this.#task.tick();
  }

  /** A running compaction stops at its next chunk. The log is unchanged except for the segments already compacted. */
  stop(): Promise<void> {
    return this.#task.stop();
  }

  #round(): Promise<void> {
    return this.#cleanAll().finally(() => this.#options.journalRemains?.remove());
  }

  async #cleanAll(): Promise<void> {
    const { config, isDeletionPaused } = this.#options;
    if (config.broker['compaction-bytes-per-second'] === 0 || isDeletionPaused()) return;
    const replicas = [...this.#options.partitions.all()].filter(
      ({ config, isImporting }) => config.compacts || (!isImporting && (config.isErasable || config.isQueue)),
    );
    const cleaning = this.#task.forEach(replicas, async (replica) => {
      try {
        await this.#clean(replica);
      } catch (error) {
        // The log was truncated or closed. The next round checks it again.
        if (isDomainError(error) && (error.code === 'NOT_AVAILABLE' || error.code === 'SHUTTING_DOWN')) return;
        this.#options.metrics.compactionFailures.add();
        if (isDomainError(error) && error.code === 'CORRUPT_LOG') replica.onReadFailure(error);
        throw error;
      }
    });
    // A log that fails must not hold back the times of the others.
    await cleaning.finally(() => this.#cleanTimes.publish(this.#options.scrubJournal));
  }

  async #clean(replica: Replica): Promise<void> {
    const nowMs = this.#options.clock.wallMs();
    while (!this.#task.isStopped && replica.config.isErasable && (await this.#erase(replica)));
    while (!this.#task.isStopped && (await this.#compact(replica)));
    const { log, failure, isBusy } = replica;
    const lagMs = this.#options.removalLagMs(replica);
    if (this.#task.isStopped || lagMs === undefined || log === undefined || failure !== undefined || isBusy) return;
    const timeMs = Math.min(
      nowMs,
      log.erasures?.pendingSinceMs ?? nowMs,
      log.erasures?.incomplete?.sinceMs ?? nowMs,
      this.#jobRemovals.get(log)?.cleanTimeMs ?? nowMs,
      await this.#removeTrimmed(replica, log, lagMs, nowMs),
    );
    await this.#cleanTimes.note(replica, lagMs, nowMs, timeMs);
  }

  /** Returns the time before which all deleted records are gone. A queue's sweeps remove those of its own log. */
  async #removeTrimmed(replica: Replica, log: PartitionLog, lagMs: number, nowMs: number): Promise<number> {
    const { logger } = this.#options;
    if (replica.config.isQueue || replica.isImporting || replica.remote !== undefined) return nowMs;
    return await this.#trimmed.run(log, lagMs, nowMs, async () => {
      const report = await log.removeTrimmed(this.#thinningOf(replica));
      this.#count(report);
      if (report.intactOffsets.length > 0)
        logger.error({ partition: replica.name, ...report }, 'deleted records could not be removed');
      return report;
    });
  }

  #thinningOf(replica: Replica): Parameters<NonNullable<PartitionLog['removeTrimmed']>>[0] {
    const { codecs, timers } = this.#options;
    return { highWatermark: () => replica.state.highWatermark, codecs, pace: (bytes) => this.#pause(bytes), timers };
  }

  /** Returns whether there is more to compact. */
  async #compact(replica: Replica): Promise<boolean> {
    const { log, failure, isBusy } = replica;
    if (log === undefined || failure !== undefined || isBusy) return false;
    const report = await (replica.config.compacts ? this.#pass(replica, log) : this.#queuePass(replica, log));
    if (report === undefined) return false;
    this.#count(report);
    if (report.readBytes > 0) this.#options.logger.info({ partition: replica.name, ...report }, 'log compacted');
    return report.hasMore;
  }

  /** Returns whether there is more to erase. Markers wait for half of the lag, which leaves the other half for the pass. */
  async #erase(replica: Replica): Promise<boolean> {
    const { log, failure, isBusy, name, config } = replica;
    if (log === undefined || failure !== undefined || isBusy) return false;
    const { clock, logger, conditions, removableEnd, scrubJournal } = this.#options;
    const { maxCompactionLagMs: lagMs = 0 } = config;
    const nowMs = clock.wallMs();
    const isOverfull = log.erasures?.pending.erased.isFull === true;
    if (isOverfull) {
      const message = `${name} has more new erasures than fit in memory, so consumers may get some erased records until the log has been rewritten`;
      conditions?.note({ code: 'TASK_FAILING', key: `hiding erased records of ${name}`, message });
    }
    const report = await log.applyErasures({
      ...this.#thinningOf(replica),
      nowMs,
      delayMs: isOverfull ? 0 : lagMs / 2,
      removableEnd: removableEnd?.(replica) ?? Number.POSITIVE_INFINITY,
      removeCopies: scrubJournal,
    });
    this.#count(report);
    const { removedRecords, intactOffsets, pendingSinceMs = nowMs } = report;
    if (removedRecords > 0) logger.info({ partition: name, removedRecords }, 'erased records removed');
    if (log.erasures?.incomplete?.triedAtMs === nowMs)
      logger.error({ partition: name, intactOffsets }, 'erased records could not be removed');
    if (nowMs - pendingSinceMs > lagMs + overdueMs) {
      const message = `${name} has kept erased records for longer than max.compaction.lag.ms, because its backup or its replicas are behind`;
      conditions?.note({ code: 'TASK_FAILING', key: `erasing ${name}`, message });
    }
    return report.hasMore;
  }

  #count(report: Pick<CompactionReport, 'readBytes' | 'removedRecords' | 'removedBytes'>): void {
    const { metrics } = this.#options;
    metrics.compactedBytes.add(report.readBytes);
    metrics.compactionRemovedRecords.add(report.removedRecords);
    metrics.compactionRemovedBytes.add(Math.max(0, report.removedBytes));
  }

  async #queuePass(replica: Replica, log: PartitionLog): Promise<CompactionReport | undefined> {
    if (!replica.config.isQueue) return undefined;
    const { clock, removalLagMs } = this.#options;
    const removal = this.#jobRemovals.getOrInsertComputed(log, () => new JobRemoval(replica, log));
    const lagMs = removalLagMs(replica);
    if (lagMs !== undefined) removal.schedule(lagMs, clock.monotonicMs(), clock.wallMs());
    const { highWatermark } = this.#ages.of(replica, log, replica.config.minCompactionLagMs);
    const pace = (bytes: number): Promise<void> => this.#pause(queueByteWeight * bytes);
    return await removal.run(highWatermark, (endOffset, request) =>
      this.#pass(replica, log, endOffset, { ...request, pace }),
    );
  }

  #pass(
    replica: Replica,
    log: PartitionLog,
    endOffset: number = Number.POSITIVE_INFINITY,
    overrides: Partial<CompactionRequest> = {},
  ): Promise<CompactionReport> {
    const { codecs, timers } = this.#options;
    const { config } = replica;
    const age = this.#ages.of(replica, log, config.minCompactionLagMs);
    return log.compact({
      ...age,
      highWatermark: Math.min(age.highWatermark, endOffset) as Offset,
      deleteRetentionMs: replica.holdsTombstones(age.nowMs) ? Number.POSITIVE_INFINITY : tombstonesStayMs(replica),
      minLagMs: config.minCompactionLagMs,
      maxLagMs: config.maxCompactionLagMs ?? (config.compacts ? this.#options.removalLagMs(replica) : undefined),
      keyBytesMax: this.#options.config.broker['compaction-key-bytes'],
      codecs,
      pace: (bytes) => this.#pause(bytes),
      timers,
      ...overrides,
    });
  }

  async #pause(bytes: number): Promise<void> {
    const { timers, config } = this.#options;
    const { signal } = this.#task;
    signal.throwIfAborted();
    this.#task.progressed();
    await pause(timers, (bytes * 1_000) / config.broker['compaction-bytes-per-second'], signal);
  }
}

function* intactBatches(partitions: Partitions): Generator<Finding> {
  for (const { name, log } of partitions.all()) {
    const offset = log?.erasures?.incomplete?.intactOffsets[0];
    if (offset === undefined) continue;
    const message = `${name} may still have erased records in the batch at offset ${offset}, which cannot be rewritten`;
    yield { code: 'TASK_FAILING', key: `erased batches of ${name}`, message };
  }
}

/**
 * Tombstones are kept while any replica is out of sync. It may still have the records that they delete, and only the
 * tombstones can tell it so.
 */
function tombstonesStayMs({ state: { assignment }, config }: Replica): number {
  const areAllInSync = assignment?.replicas.every((id) => assignment.inSyncReplicas.includes(id)) === true;
  return areAllInSync ? config.deleteRetentionMs : Number.POSITIVE_INFINITY;
}
