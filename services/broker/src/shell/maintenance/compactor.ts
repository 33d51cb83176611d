/**
 * Schedules the compaction of this broker's logs and handles its failures; the log package decides what to remove.
 * Every replica, leader or follower, compacts independently below its own high watermark. One log is compacted at a
 * time, with limits on the bytes per second and on the memory for keys.
 */

import type { CompactionReport, PartitionLog } from '@fleetmq/log';
import type { Codecs } from '@fleetmq/record';
import { DomainError, isDomainError, type Timers } from '@fleetmq/shared';
import { SupervisedTask, type Supervision } from '@fleetmq/shared/internal';
import type { BrokerConfig } from '../../config.ts';
import type { BrokerMetrics } from '../metrics.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import { LogAges, type RemovableEnd } from './log-ages.ts';

export interface CompactorOptions extends Supervision {
  readonly config: Pick<BrokerConfig, 'broker'>;
  readonly partitions: Partitions;
  readonly timers: Timers;
  readonly metrics: BrokerMetrics;
  readonly codecs: Codecs;
  readonly removableEnd?: RemovableEnd;
}

export class Compactor {
  readonly #options: CompactorOptions;
  readonly #ages: LogAges;
  readonly #task: SupervisedTask;
  /** Ends the pause between two chunks. */
  #resume: () => void = () => undefined;

  constructor(options: CompactorOptions) {
    this.#options = options;
    this.#task = new SupervisedTask({ ...options, name: 'log compaction' }, () => this.#round());
    this.#ages = new LogAges(options.clock, options.removableEnd);
  }

  /** Call this periodically. */
  tick(): void {
    if (this.#options.config.broker['compaction-bytes-per-second'] > 0) this.#task.tick();
  }

  /** A running compaction stops at its next chunk. The log is unchanged except for the segments already compacted. */
  stop(): Promise<void> {
    const stopped = this.#task.stop();
    this.#resume();
    return stopped;
  }

  #round(): Promise<void> {
    const replicas = [...this.#options.partitions.all()].filter(({ config }) => config.compacts);
    return this.#task.forEach(replicas, async (replica) => {
      try {
        while (!this.#task.isStopped && (await this.#compact(replica)));
      } catch (error) {
        // The log was truncated or closed. The next round checks it again.
        if (isDomainError(error) && (error.code === 'NOT_AVAILABLE' || error.code === 'SHUTTING_DOWN')) return;
        this.#options.metrics.compactionFailures.add();
        if (isDomainError(error) && error.code === 'CORRUPT_LOG') replica.onReadFailure(error);
        throw error;
      }
    });
  }

  /** Returns whether there is more to compact. */
  async #compact(replica: Replica): Promise<boolean> {
    const { log, failure, isBusy } = replica;
    if (log === undefined || failure !== undefined || isBusy) return false;
    const report = await this.#pass(replica, log);
    const { metrics, logger } = this.#options;
    metrics.compactedBytes.add(report.readBytes);
    metrics.compactionRemovedRecords.add(report.removedRecords);
    metrics.compactionRemovedBytes.add(Math.max(0, report.removedBytes));
    if (report.readBytes > 0) logger.info({ partition: replica.name, ...report }, 'log compacted');
    return report.hasMore;
  }

  #pass(replica: Replica, log: PartitionLog): Promise<CompactionReport> {
    const { codecs } = this.#options;
    const { config } = replica;
    return log.compact({
      ...this.#ages.of(replica, log, config.minCompactionLagMs),
      deleteRetentionMs: tombstonesStayMs(replica),
      minLagMs: config.minCompactionLagMs,
      maxLagMs: config.maxCompactionLagMs,
      keyBytesMax: this.#options.config.broker['compaction-key-bytes'],
      codecs,
      pace: (bytes) => this.#pause(bytes),
    });
  }

  #pause(bytes: number): Promise<void> {
    if (this.#task.isStopped) return Promise.reject(new DomainError('SHUTTING_DOWN', 'the broker is stopping'));
    this.#task.progressed();
    const { timers, config } = this.#options;
    const pauseMs = (bytes * 1_000) / config.broker['compaction-bytes-per-second'];
    return new Promise((resolve) => {
      const timer = timers.after(pauseMs, resolve);
      this.#resume = () => {
        timer.cancel();
        resolve();
      };
    });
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
