/**
 * Opens, closes and configures the replicas' logs, with at most `opensMax` at a time. Opening and closing run
 * sequentially as jobs on the log's directory (log-folders.ts). A log that cannot be opened, or that fails later,
 * affects only its own replica.
 */
import { type LogConfig, OpenSegments, openLog, type PartitionLog, TailMemory } from '@fleetmq/log';
import type { MetadataImage, TopicConfig } from '@fleetmq/metadata';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import type { StorageGuard } from '@fleetmq/shared';
import {
  type BufferPool,
  type Checksum,
  type Clock,
  type Disk,
  type DomainError,
  isDomainError,
  type Logger,
  Semaphore,
  type Timers,
  type TopicId,
} from '@fleetmq/shared';
import { mayLead } from '../../domain/topics.ts';
import { folderOf, type LogFolders } from './log-folders.ts';
import { deduplicationLimits, type PartitionLimits } from './partition-limits.ts';
import type { Replica } from './replica.ts';
import { joinHistory } from './unclean-election.ts';

/** The key indexes, whose files are in the logs' directories. */
export interface ReplicaIndexes {
  restore(replica: Replica): Promise<void>;
  close(replica: Replica): Promise<void>;
}

export interface ReplicaLogsOptions {
  readonly localId: number;
  readonly disk: Disk;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The pool that the logs read into. */
  readonly buffers: BufferPool;
  readonly logger: Logger;
  readonly image: MetadataImage;
  readonly folders: LogFolders;
  readonly limits: PartitionLimits;
  readonly keyIndexes?: ReplicaIndexes | undefined;
  readonly guard?: Pick<StorageGuard, 'lost' | 'release'> | undefined;
  /** Whether the replica still belongs to this broker and the broker is not stopping. */
  readonly isHeld: (replica: Replica) => boolean;
}

/** The largest age that a log accepts. Anything longer is effectively unlimited. */
const logAgeMaxMs = 1000 * 365 * 24 * 3_600_000;

export class ReplicaLogs {
  readonly #options: ReplicaLogsOptions;
  readonly #openSegments: OpenSegments;
  readonly #tailMemory: TailMemory;
  readonly #opens: Semaphore;

  constructor(options: ReplicaLogsOptions) {
    this.#options = options;
    this.#opens = new Semaphore(options.limits.opensMax);
    this.#openSegments = new OpenSegments(options.limits.openSegmentsMax);
    this.#tailMemory = new TailMemory(options.limits.tailBytesMax, options.buffers);
  }

  /** Opens a replica's log and applies its role, unless the replica has been removed. */
  async open(replica: Replica): Promise<void> {
    const { isHeld } = this.#options;
    if (!isHeld(replica)) return;
    try {
      const log = await this.#opens.run(() => this.#openLog(replica));
      // Opening a log can take minutes, so the settings may have changed in the meantime.
      log.configure(this.#logConfig(replica.config));
      this.#report(replica, log);
      if (!isHeld(replica)) await log.close();
      else this.#attach(replica, log);
      if (replica.log !== undefined) await this.#options.keyIndexes?.restore(replica);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#onFailure(replica, error);
    }
    if (replica.log === undefined) await this.#release(replica);
  }

  /** Applies the replica's current settings to its log. */
  configure(replica: Replica): void {
    const { log } = replica;
    const before = log?.config.flushPolicy;
    log?.configure(this.#logConfig(replica.config));
    if (log !== undefined && log.config.flushPolicy !== before) this.#reportFlushPolicy(replica);
  }

  /** Returns false if the log could not be closed cleanly. */
  async close(replica: Replica): Promise<boolean> {
    const log = replica.detach();
    await this.#options.keyIndexes?.close(replica);
    try {
      // Closing a log writes files, so closing all of them at once would double the number of open files.
      if (log !== undefined) await this.#opens.run(() => log.close());
      return replica.failure === undefined;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#options.logger.warn({ partition: replica.name, reason: error.message }, 'log was not closed cleanly');
      return false;
    } finally {
      await this.#release(replica);
    }
  }

  /** An operator may delete or edit the files of a log that is not open. */
  #release(replica: Replica): Promise<void> | undefined {
    const { guard, folders } = this.#options;
    return guard?.release(folders.pathOf(folderOf(replica)));
  }

  async #openLog(replica: Replica): Promise<PartitionLog> {
    const { disk, checksum, timers, buffers, folders } = this.#options;
    const folder = folderOf(replica);
    await folders.prepare(folder);
    const path = folders.pathOf(folder);
    const log = await openLog({
      disk,
      folder: path,
      mustExist: this.#wasThere(replica),
      committedEnd: replica.state.highWatermark,
      isOnlyCopy: this.#isOnlyCopy(replica),
      checksum,
      codecs: nodeCodecs,
      timers,
      bulkTimers: timers,
      buffers,
      openSegments: this.#openSegments,
      tailMemory: this.#tailMemory,
      config: this.#logConfig(replica.config),
      onDurable: (end) => replica.onDurable(end),
      onDamage: () => this.#onDamage(replica),
      onFailure: (error) => this.#onFailure(replica, error),
      onRollback: (end, error) => replica.onRolledBack(end, error),
    });
    const { uncleanElection } = replica;
    if (uncleanElection !== undefined) await joinHistory(log, uncleanElection, { ...this.#options, path });
    return log;
  }

  /** Whether the log must exist, because it has held committed records and this replica is supposed to have them. */
  #wasThere({ topicId, partition: number, state }: Replica): boolean {
    const { image, localId } = this.#options;
    const partition = image.partition(topicId as TopicId, number);
    return state.highWatermark > 0 && partition !== undefined && mayLead(partition, localId);
  }

  /** Whether every committed record was durable in this log, and no other replica can bring one back. */
  #isOnlyCopy(replica: Replica): boolean {
    const partition = this.#options.image.partition(replica.topicId as TopicId, replica.partition);
    return partition?.replicas.length === 1 && replica.config.flushPolicy === 'fsync' && this.#wasThere(replica);
  }

  #report(replica: Replica, { recovery }: PartitionLog): void {
    this.#reportFlushPolicy(replica);
    if (recovery.cutBytes === 0) return;
    this.#options.logger.warn({ partition: replica.name, ...recovery }, 'truncated a torn write at the end of the log');
  }

  #reportFlushPolicy({ name: partition, config: { flushPolicy } }: Replica): void {
    if (flushPolicy === 'fsync') return;
    const text = 'a power failure can lose acknowledged records of this partition';
    this.#options.logger.warn({ partition, flushPolicy }, text);
  }

  #attach(replica: Replica, log: PartitionLog): void {
    replica.attach(log);
    replica.configure(replica.config, replica.replicationFactor);
    const partition = this.#options.image.partition(replica.topicId as TopicId, replica.partition);
    if (partition !== undefined) replica.assign(partition);
    this.#onDamage(replica);
  }

  #onDamage(replica: Replica): void {
    const damaged = replica.log?.damaged ?? [];
    if (damaged.length === 0) return;
    const fields = { partition: replica.name, code: 'CORRUPT_LOG', ranges: damaged.length, ...damaged[0] };
    this.#options.logger.error(fields, 'the log has corrupt batches');
    replica.onDamage();
  }

  #onFailure(replica: Replica, error: DomainError): void {
    const lost = this.#options.guard?.lost;
    if (lost?.aborted) {
      // The log has dropped the appends that were not durable, and can still be read.
      replica.onStorageLost(lost.reason);
      if (replica.log !== undefined) replica.onRolledBack(replica.log.durableEndOffset, lost.reason);
      return;
    }
    this.#options.logger.error({ partition: replica.name, code: error.code, reason: error.message }, 'log failed');
    replica.onLogFailure(error);
  }

  #logConfig(config: TopicConfig): Partial<LogConfig> {
    const { limits } = this.#options;
    return {
      segmentBytes: config.segmentBytes,
      segmentMs: Math.min(config.segmentMs, logAgeMaxMs),
      retentionBytes: (config.deletes ? config.retentionBytes : undefined) ?? -1,
      retentionMs: config.retentionMs === undefined || !config.deletes ? -1 : Math.min(config.retentionMs, logAgeMaxMs),
      flushPolicy: config.flushPolicy,
      flushIntervalMs: config.flushIntervalMs,
      maxPendingBytes: limits.pendingBytesPerLog,
      checkpointBytes: limits.recoveryBytesPerLog,
      ...deduplicationLimits(limits),
    };
  }
}
