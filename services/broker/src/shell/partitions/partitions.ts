/**
 * Manages this broker's replicas, one for each partition that the metadata assigns to it. replica-logs.ts opens and
 * closes their logs, and only one job at a time modifies a partition's directory. Directories are named by topic ID and
 * partition number, so a topic name never reaches a path and a recreated topic never sees its predecessor's files.
 *
 * A live metadata event that removes a replica deletes its log immediately. A log that is merely missing from a
 * snapshot is closed and kept (unassigned-logs.ts).
 *
 * A failed or corrupt log is rebuilt from the leader once two conditions hold. The replica must be neither in sync nor
 * eligible, because until then it may be the last copy. The leader must also have confirmed that it no longer counts
 * the failed log, whose confirmations must not let an empty log into the ISR (P14).
 */
import { isOutOfRoom } from '@fleetmq/log';
import {
  assertRestored,
  type ClusterImage,
  effectiveTopicConfig,
  equalValues,
  type ListenerName,
  type MetadataEvent,
  type MetadataImage,
  type PartitionImage,
  replicationFactorOf,
  type TopicConfig,
} from '@fleetmq/metadata';
import {
  type BrokerId,
  type BufferPool,
  type Checksum,
  type Clock,
  type Disk,
  DomainError,
  isDomainError,
  type Logger,
  type Timers,
  type TopicId,
} from '@fleetmq/shared';
import { RebuildPauses } from '../../domain/rebuild-pauses.ts';
import { mayBeginAnew } from '../../domain/rebuild-permit.ts';
import { withTieredSegments } from '../../domain/tiering/remote-log.ts';
import { locatePartition, mayLead, notLeader } from '../../domain/topics.ts';
import type { ByteBudget } from '../byte-budget.ts';
import { folderOf, LogFolders, type LogFoldersOptions, type LogId } from './log-folders.ts';
import type { PartitionLimits } from './partition-limits.ts';
import { Replica, type ReplicaListener } from './replica.ts';
import { type ReplicaIndexes, ReplicaLogs, type ReplicaLogsOptions } from './replica-logs.ts';
import { UnassignedLogs } from './unassigned-logs.ts';
import { type Watermark, watermarkKey } from './watermarks.ts';

export interface PartitionsOptions {
  readonly localId: number;
  readonly disk: Disk;
  readonly checksum: Checksum;
  /** The pool that the logs read into. */
  readonly buffers: BufferPool;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly image: MetadataImage;
  readonly listener: ReplicaListener;
  readonly pendingBudget: ByteBudget;
  readonly watermarks: ReadonlyMap<string, number>;
  readonly limits: PartitionLimits;
  readonly keyIndexes?: ReplicaIndexes;
  readonly guard?: ReplicaLogsOptions['guard'];
  /** Whether there is a store for tiered topics. Default false. */
  readonly hasStore?: boolean;
  readonly onLeaving?: LogFoldersOptions['onLeaving'];
}

/** The report to the controllers about a replica that should not lead. */
export interface FailedLog {
  readonly topicId: string;
  readonly partition: number;
  /** A human-readable description. */
  readonly reason: string;
  /** Whether the log is intact but accepts no more appends in this leader epoch. */
  readonly needsNewEpoch: boolean;
}

export class Partitions {
  readonly unassigned: UnassignedLogs;
  readonly #options: PartitionsOptions;
  /** Keyed by topic ID and then by partition number. No inner map is empty. */
  readonly #replicas = new Map<string, Map<number, Replica>>();
  readonly #folders: LogFolders;
  readonly #logs: ReplicaLogs;
  readonly #rebuilds: RebuildPauses;
  /** The directories of the logs that count toward `limits.partitions`. */
  readonly #admitted = new Set<string>();
  #count = 0;
  /** The cluster settings that have been applied to all logs. */
  #configuredCluster: ClusterImage | undefined;
  #closing = false;

  constructor(options: PartitionsOptions) {
    this.#options = options;
    this.#rebuilds = new RebuildPauses(options.limits);
    this.#folders = new LogFolders({ ...options, strayRetentionMs: options.limits.strayRetentionMs });
    this.unassigned = new UnassignedLogs({ folders: this.#folders, logger: options.logger });
    this.#logs = new ReplicaLogs({ ...options, folders: this.#folders, isHeld: (replica) => this.#isHeld(replica) });
  }

  get size(): number {
    return this.#count;
  }

  find(topicId: string, partition: number): Replica | undefined {
    return this.#replicas.get(topicId)?.get(partition);
  }

  /** Whether the first metadata has been applied. Until then, a missing replica may still be one of this broker's. */
  get isStarted(): boolean {
    return this.#configuredCluster !== undefined;
  }

  /** Throws NOT_AVAILABLE until `isStarted`. */
  assertStarted(): void {
    if (this.isStarted) return;
    const text = `broker ${this.#options.localId} has not caught up with the metadata yet`;
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
  }

  /** Looks up a replica by topic name. Returns undefined if the partition is not on this broker. */
  byName(topic: string, partition: number): Replica | undefined {
    if (this.#replicas.size === 0) return undefined;
    const found = this.#options.image.topicByName(topic);
    return found === undefined ? undefined : this.find(found.topicId, partition);
  }

  *all(): IterableIterator<Replica> {
    for (const replicas of this.#replicas.values()) yield* replicas.values();
  }

  /** Resolves when all pending jobs on the partition's log have finished, so the log is open, failed or removed. */
  settled(partition: { readonly topicId: string; readonly partition: number }): Promise<void> {
    return this.#folders.settled(folderOf(partition));
  }

  /**
   * Returns the partition's replica if this broker leads it. Otherwise it throws INVALID_REQUEST, TOPIC_NOT_FOUND,
   * PARTITION_NOT_FOUND, NOT_LEADER (with a hint for this kind of listener), NOT_AVAILABLE or STORAGE_FAILED.
   */
  leading(topic: string, partition: number, listener: ListenerName): Replica {
    const { image, localId } = this.#options;
    const assigned = locatePartition(image, topic, partition);
    assertRestored(topic, image.topicById(assigned.topicId));
    const replica = this.find(assigned.topicId, partition);
    if (replica?.state.leader !== undefined) return replica;
    if (assigned.leaderId !== localId) throw notLeader(image, topic, assigned, listener);
    replica?.openLog();
    throw new DomainError('NOT_AVAILABLE', `this broker is not currently the leader of ${topic}-${partition}`, {
      retryAfterMs: 50,
    });
  }

  /** Applies a metadata change. Call it for each change, after the image has been updated. */
  apply(events: readonly MetadataEvent[], source: 'log' | 'snapshot' = 'log'): void {
    this.#configuredCluster ??= this.#options.image.cluster;
    for (const event of events) this.#applyOne(event, source);
  }

  /** Call it once the image has caught up, and before any log is opened. */
  async findUnassigned(): Promise<void> {
    const { image, localId } = this.#options;
    for (const log of await this.#folders.list()) {
      const replicas = image.partition(log.topicId as TopicId, log.partition)?.replicas ?? [];
      if (!replicas.includes(localId as BrokerId)) this.unassigned.add(log);
      else if (!this.#isInternal(log)) this.#admitted.add(folderOf(log));
    }
  }

  /** Returns the logs on the disk that no replica uses. */
  async listUnused(): ReturnType<LogFolders['listSetAside']> {
    const unassigned = (await this.#folders.list())
      .filter(({ topicId, partition }) => this.find(topicId, partition) === undefined)
      .map((log) => ({ ...log, path: this.#folders.pathOf(folderOf(log)), expiresMs: Number.POSITIVE_INFINITY }));
    return [...unassigned, ...(await this.#folders.listSetAside())];
  }

  /** Removes the directories that were set aside long enough ago. */
  removeOldStrays(): Promise<void> {
    return this.#folders.removeOldStrays();
  }

  /**
   * Tries to recover the replicas whose log has failed. A log is rebuilt from its leader, or reopened as it is if it
   * only lacked the resources to open. Returns whether any log had failed, in which case the caller must call again.
   */
  rebuildFailed(): boolean {
    const { image, localId, clock, guard } = this.#options;
    if (guard?.lost.aborted) return false;
    let hasFailed = false;
    for (const replica of this.all()) {
      if (replica.failure === undefined) continue;
      hasFailed = true;
      const partition = image.partition(replica.topicId as TopicId, replica.partition);
      if (partition === undefined || !this.#fits(replica)) continue;
      if (!hadNoRoom(replica) && !mayBeginAnew(replica.rebuildPermit, partition, localId)) continue;
      if (!this.#rebuilds.begin(folderOf(replica), clock.monotonicMs())) continue;
      this.#rebuild(replica);
    }
    return hasFailed;
  }

  watermarks(): Watermark[] {
    return [...this.all()].map(({ topicId, partition, uncleanElection, state }) => {
      return { topicId, partition, uncleanElection, highWatermark: state.highWatermark };
    });
  }

  /** Returns, for the controllers, the log ends of the leaderless partitions that this broker could lead. */
  logEnds(): { readonly topicId: string; readonly partition: number; lastEpoch: number; endOffset: bigint }[] {
    const { image, localId } = this.#options;
    const ends: { topicId: string; partition: number; lastEpoch: number; endOffset: bigint }[] = [];
    for (const { topicId, partition, log, failure, damage } of this.all()) {
      if (log === undefined || failure !== undefined) continue;
      const known = image.partition(topicId as TopicId, partition);
      if (known?.leaderId !== 0 || !mayLead(known, localId)) continue;
      // A corrupt log is reported as empty, so that it ranks last and leads only if no other replica can.
      const { lastEpoch, durableEndOffset } = damage === undefined ? log : { lastEpoch: 0, durableEndOffset: 0 };
      ends.push({ topicId, partition, lastEpoch, endOffset: BigInt(durableEndOffset) });
    }
    return ends;
  }

  /**
   * Returns, for the controllers, the logs that have failed, are corrupt, accept no more appends in this leader epoch
   * or are on a stalled disk.
   */
  failures(): FailedLog[] {
    const failed: FailedLog[] = [];
    for (const { topicId, partition, failure, damage, isSpoilt, isStuck, log, state } of this.all()) {
      const error = failure ?? damage;
      const add = (reason: string, needsNewEpoch = false) => failed.push({ topicId, partition, reason, needsNewEpoch });
      // The report names the log, so it needs only the cause of a failure.
      if (error !== undefined) add((isDomainError(failure?.cause) ? failure.cause : error).message);
      else if (isSpoilt) add('append rolled back: out of disk space or file descriptors', true);
      else if (isStuck) add('disk not responding; writes are stalled');
      else if (state.leader !== undefined && (log?.lastEpoch ?? 0) > state.leaderEpoch) {
        add('the log has a newer leader epoch than the metadata', true);
      }
    }
    return failed;
  }

  /** Closes all logs. Returns false if any of them could not be closed cleanly. */
  async close(): Promise<boolean> {
    this.#closing = true;
    const results = await Promise.all(
      [...this.all()].map((replica) => this.#folders.run(folderOf(replica), () => this.#logs.close(replica))),
    );
    this.#replicas.clear();
    return results.every((closed) => closed);
  }

  #applyOne(event: MetadataEvent, source: 'log' | 'snapshot'): void {
    switch (event.kind) {
      case 'partition-changed':
        this.#applyPartition(event.partition, source);
        return;
      case 'topic-changed':
        this.#configureTopic(event.topic.topicId);
        return;
      case 'topic-removed':
        for (const replica of this.#replicasOf(event.topicId)) this.#drop(replica, source);
        return;
      case 'cluster-changed':
        this.#configureAll(event.cluster);
        return;
      default:
        return;
    }
  }

  #applyPartition(partition: PartitionImage, source: 'log' | 'snapshot'): void {
    const { localId } = this.#options;
    const known = this.find(partition.topicId, partition.partition);
    if (!partition.replicas.includes(localId as BrokerId)) {
      if (known !== undefined) this.#drop(known, source);
    } else if (known === undefined) this.#open(partition);
    else if (isOvertaken(known, partition)) this.#reopen(known, partition);
    else if (this.#isNewest(partition)) {
      this.#assign(known, partition);
      // Some settings depend on the replication factor.
      if (known.replicationFactor !== replicationFactorOf(partition)) this.#configure(known, partition);
    }
  }

  /**
   * One change can span many metadata versions, and the image has the settings of the last. Combining an earlier ISR
   * with that min.insync.replicas could commit records that the next leader never had (P4).
   */
  #isNewest({ topicId, partition, partitionEpoch }: PartitionImage): boolean {
    return this.#options.image.partition(topicId, partition)?.partitionEpoch === partitionEpoch;
  }

  #open(partition: PartitionImage): void {
    const { image, listener, limits, localId, pendingBudget, watermarks, clock } = this.#options;
    const topic = image.topicById(partition.topicId);
    if (topic === undefined || this.#closing) return;
    this.unassigned.forget(partition);
    const { topicId, partition: number } = partition;
    const replicationFactor = replicationFactorOf(partition);
    const replica = new Replica({
      localId,
      topicId,
      topic: topic.name,
      partition: number,
      replicationFactor,
      config: this.#configOf(partition) as TopicConfig,
      remote: () => image.partition(topicId, number)?.remote,
      topicImage: () => image.topicById(topicId),
      isRestoring: () => image.topicById(topicId)?.restoreId !== undefined,
      uncleanElection: partition.uncleanElection,
      highWatermark: watermarks.get(watermarkKey(partition)) ?? 0,
      waitersMax: limits.ackWaitersMax,
      pendingBudget,
      listener,
      clock,
      wallMs: () => clock.wallMs(),
    });
    this.#replicas.getOrInsertComputed(topicId, () => new Map()).set(number, replica);
    this.#count++;
    if (!this.#fits(replica)) {
      const text = `this broker already holds the maximum of ${limits.partitionsMax} partitions (see limits.partitions)`;
      replica.onLogFailure(new DomainError('LIMIT_EXCEEDED', text));
      return;
    }
    if (!topic.internal) this.#admitted.add(folderOf(replica));
    void this.#folders.run(folderOf(replica), () => this.#logs.open(replica));
  }

  /** The replicas that count toward `limits.partitions`. */
  get admittedCount(): number {
    return this.#admitted.size;
  }

  /** The limit refuses only new logs, so that a restart or a lower limit never takes down a partition that worked. */
  #fits(log: LogId): boolean {
    const hasCapacity = this.#admitted.size < this.#options.limits.partitionsMax;
    return hasCapacity || this.#admitted.has(folderOf(log)) || this.#isInternal(log);
  }

  #isInternal({ topicId }: LogId): boolean {
    return this.#options.image.topicById(topicId as TopicId)?.internal === true;
  }

  /** An unclean election invalidates everything that a replica knew, above all its high watermark. */
  #reopen(replica: Replica, partition: PartitionImage): void {
    const folder = folderOf(replica);
    this.#letGo(replica);
    this.#rebuilds.forget(folder);
    void this.#folders.run(folder, () => this.#logs.close(replica));
    this.#open(partition);
  }

  /** Most cluster changes only allocate producer IDs, and must not reconfigure thousands of logs. */
  #configureAll(cluster: ClusterImage): void {
    const before = this.#configuredCluster;
    if (equalValues(cluster.config, before?.config) && equalValues(cluster.features, before?.features)) return;
    this.#configuredCluster = cluster;
    for (const topicId of this.#replicas.keys()) this.#configureTopic(topicId as TopicId);
  }

  #configureTopic(topicId: TopicId): void {
    const { image } = this.#options;
    for (const replica of this.#replicasOf(topicId)) {
      const partition = image.partition(topicId, replica.partition);
      // The event of an unclean election may come later in the same change.
      if (partition === undefined || isOvertaken(replica, partition)) continue;
      // The settings and the assignment must come from the same version. Under the old assignment, this broker might
      // still lead or have a different ISR.
      this.#assign(replica, partition);
      this.#configure(replica, partition);
    }
  }

  #assign(replica: Replica, partition: PartitionImage): void {
    replica.assign(partition, this.#configOf(partition)?.minInsyncReplicas);
  }

  #configure(replica: Replica, partition: PartitionImage): void {
    const config = this.#configOf(partition);
    if (config === undefined) return;
    replica.configure(config, replicationFactorOf(partition));
    this.#logs.configure(replica);
  }

  #configOf(partition: PartitionImage): TopicConfig | undefined {
    const { image } = this.#options;
    const topic = image.topicById(partition.topicId);
    const config = topic && effectiveTopicConfig(topic, image.cluster, replicationFactorOf(partition));
    return config && this.#options.hasStore ? withTieredSegments(config) : config;
  }

  /** The partition is no longer assigned to this broker. Only a committed command proves that its log is obsolete. */
  #drop(replica: Replica, source: 'log' | 'snapshot'): void {
    if (!this.#letGo(replica)) return;
    const folder = folderOf(replica);
    this.#rebuilds.forget(folder);
    this.#admitted.delete(folder);
    if (source === 'snapshot') this.unassigned.add(replica);
    void this.#folders.run(folder, async () => {
      await this.#logs.close(replica);
      if (source === 'snapshot') return;
      await this.#folders.remove(folder);
      this.#options.logger.info({ partition: replica.name, topicId: replica.topicId }, 'log removed');
    });
  }

  /**
   * Sets the corrupt log aside and starts an empty one, which the leader fills. A log that only lacked resources is
   * reopened instead. A log that cannot be set aside stays failed until the next attempt, because it would count as
   * intact if it were reopened.
   */
  #rebuild(replica: Replica): void {
    const { logger, image } = this.#options;
    const isWhole = hadNoRoom(replica);
    const what = isWhole
      ? 'reopening a log that ran out of disk space or file descriptors'
      : 'rebuilding a failed log from the leader';
    logger.warn({ partition: replica.name, reason: replica.failure?.message }, what);
    const folder = folderOf(replica);
    void this.#folders.run(folder, async () => {
      if (!this.#isHeld(replica)) return;
      await this.#logs.close(replica);
      if (!isWhole) await this.#folders.setAside(folder, { keep: replica.hasLostRecords });
      if (!this.#letGo(replica)) return;
      const partition = image.partition(replica.topicId as TopicId, replica.partition);
      if (partition !== undefined) this.#open(partition);
    });
  }

  /** Returns a live view of a topic's replicas, which may change during iteration. */
  #replicasOf(topicId: string): Iterable<Replica> {
    return this.#replicas.get(topicId)?.values() ?? [];
  }

  /** Removes the replica from this broker's set. Returns false if it had already been removed. */
  #letGo(replica: Replica): boolean {
    const replicas = this.#replicas.get(replica.topicId);
    if (replicas?.get(replica.partition) !== replica) return false;
    replicas.delete(replica.partition);
    if (replicas.size === 0) this.#replicas.delete(replica.topicId);
    this.#count--;
    return true;
  }

  #isHeld(replica: Replica): boolean {
    return !this.#closing && this.find(replica.topicId, replica.partition) === replica;
  }
}

/** Whether there has been an unclean election since the replica was created. */
function isOvertaken(replica: Replica, { uncleanElection }: PartitionImage): boolean {
  return (uncleanElection?.leaderEpoch ?? 0) > (replica.uncleanElection?.leaderEpoch ?? 0);
}

/**
 * Whether the log could not be opened or created because the disk was full, too many files were open or the broker held
 * too many partitions. Such a log has lost nothing. An open log never fails for these reasons.
 */
function hadNoRoom({ failure }: Replica): boolean {
  return isDomainError(failure?.cause) && isOutOfRoom(failure.cause);
}
