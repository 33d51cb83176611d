/**
 * One replica on this broker: its log, its role and the requests waiting on it. Events from the log, the followers and
 * the controllers all meet here. Everything runs synchronously except the jobs that modify the log (truncation and
 * reset), which run sequentially.
 *
 * Invariants: a replica whose log has failed is offline; each waiter completes exactly once, through progress, an error
 * or its deadline; an error after the append never claims that nothing was written (P5).
 */

import type { UnfinishedRuns } from '@fleetmq/coordinator';
import type { PartitionLog } from '@fleetmq/log';
import { DamagedRangeError } from '@fleetmq/log';
import {
  holdsExpiry,
  holdsTombstones,
  type ImportPosition,
  importIdOf,
  type RemoteLog,
  type TopicConfig,
  type TopicImage,
  type UncleanElection,
  wholeLogStart,
} from '@fleetmq/metadata';
import { UnreadableFrameError } from '@fleetmq/record';
import {
  assert,
  type Clock,
  DomainError,
  formatTopicPartition,
  isDomainError,
  type LeaderEpoch,
  peerClock,
} from '@fleetmq/shared';
import { Exposure } from '../../domain/exposure.ts';
import { type Assignment, PartitionState, type RoleChange } from '../../domain/partition.ts';
import type { RebuildPermit } from '../../domain/rebuild-permit.ts';
import type { ByteBudget } from '../byte-budget.ts';
import { Acknowledgments } from '../produce/acknowledgments.ts';
import { needsRestart, restartLog } from '../tiering/restart-log.ts';
import { DurabilityWaiters, type TellDurable } from './durability-waiters.ts';
import { LogJobs } from './log-jobs.ts';
import { ParkedReaders } from './parked-readers.ts';
import { PendingBytes } from './pending-bytes.ts';

/** See RetainJobsRequest. */
export interface NeededJobs {
  readonly runs: UnfinishedRuns;
  readonly leaderEpoch: number;
  /** Where the runs end, or the high watermark when they arrived if that was lower. Every later record is kept. */
  readonly endOffset: number;
  readonly completeTimeMs: number;
  readonly onlyForSweep: boolean;
}

/** Receives a replica's events. Its methods must not throw or wait. */
export interface ReplicaListener {
  /** Called when followers have more to receive: batches, a newer high watermark or a newer log start offset. */
  onProgress(replica: Replica): void;
  onRoleChange(replica: Replica, change: RoleChange): void;
  onFailure(replica: Replica): void;
  /** Called when a request starts waiting for acknowledgments. `acks.expire` must run at this monotonic time. */
  onAckWaiting(deadlineMs: number): void;
}

export interface ReplicaOptions {
  readonly localId: number;
  readonly topicId: string;
  readonly topic: string;
  readonly partition: number;
  /** Excludes the temporary replicas of a reassignment. Some settings depend on it. */
  readonly replicationFactor: number;
  readonly config: TopicConfig;
  /** The partition's latest unclean election. After the next one, a new Replica replaces this one. */
  readonly uncleanElection?: UncleanElection | undefined;
  /** Returns the partition's remote log from the current metadata. */
  readonly remote?: () => RemoteLog | undefined;
  /** Returns the topic from the current metadata. */
  readonly topicImage?: () => TopicImage | undefined;
  readonly isRestoring?: () => boolean;
  /** The high watermark that an earlier incarnation stored. */
  readonly highWatermark: number;
  readonly waitersMax: number;
  /** The budget for the bytes of all logs that are not durable yet. */
  readonly pendingBudget: ByteBudget;
  readonly listener: ReplicaListener;
  readonly clock: Clock;
  readonly wallMs?: () => number;
}

export class Replica {
  readonly topicId: string;
  readonly topic: string;
  readonly partition: number;
  readonly state: PartitionState;
  readonly acks: Acknowledgments;
  readonly #name: string;
  readonly #options: ReplicaOptions;
  /** Measures the followers' lag. */
  readonly #peerClock: Clock;
  config: TopicConfig;
  replicationFactor: number;
  /** The log has committed records that its leader lacks, so a rebuild must not discard it. */
  hasLostRecords = false;
  /** Every other in-sync replica is known to be corrupt too (rebuild-check.ts). */
  hasNoIntactPeer = false;
  /** Whether the replica has a key index. */
  isReadByKey = false;
  /** Why the log last rolled back its writes. */
  lastRollback: DomainError | undefined;
  /** For a queue: the records that its coordinator last needed. Another leader epoch may have reused their offsets. */
  neededJobs: NeededJobs | undefined;
  /** This broker's disk has no record that was erased, replaced or finished before this time. Undefined if that is unknown. */
  cleanTimeMs: number | undefined;
  /** The partition epoch in which `cleanTimeMs` was found. */
  cleanEpoch: number | undefined;
  /** The latest state from the controllers. Either field may change while the replica waits for its log. */
  #newest: { readonly assignment: Assignment; readonly minInsyncReplicas: number } | undefined;
  #log: PartitionLog | undefined;
  #failure: DomainError | undefined;
  /** A read error that names no offsets, which was found while no other replica was in sync. */
  #readFailure: DomainError | undefined;
  #rebuildPermit: RebuildPermit | undefined;
  readonly #exposure = new Exposure();
  readonly #pending: PendingBytes;
  readonly #readers = new ParkedReaders();
  #startWaiters = new Set<() => void>();
  readonly #followerAcks = new DurabilityWaiters();
  readonly #jobs = new LogJobs();

  constructor(options: ReplicaOptions) {
    this.#options = options;
    this.topicId = options.topicId;
    this.topic = options.topic;
    this.partition = options.partition;
    this.#name = formatTopicPartition(options.topic, options.partition);
    this.config = options.config;
    this.replicationFactor = options.replicationFactor;
    this.state = new PartitionState(options.localId, options.highWatermark);
    const { state } = this;
    const { waitersMax, listener } = options;
    this.acks = new Acknowledgments({
      state,
      waitersMax,
      onWaiting: (deadlineMs) => listener.onAckWaiting(deadlineMs),
    });
    this.#peerClock = peerClock(options.clock);
    this.#pending = new PendingBytes(options.pendingBudget, () => options.clock.monotonicMs());
  }

  get name(): string {
    return this.#name;
  }

  get uncleanElection(): UncleanElection | undefined {
    return this.#options.uncleanElection;
  }

  /** Undefined while the log is being opened, if it could not be opened, and after it was closed. */
  get log(): PartitionLog | undefined {
    return this.#log;
  }

  /** Whether compaction removes records from within the log, as it does behind a queue's parked job. */
  get isThinned(): boolean {
    const log = this.#log;
    return (
      this.config.compacts ||
      (this.config.isQueue === true && log !== undefined && log.compactedOffset > log.startOffset)
    );
  }

  /** Whether a restore or an import is still filling the topic with old records. */
  get isRestoring(): boolean {
    return this.#options.isRestoring?.() === true;
  }

  /** Whether an import keeps the topic closed. Only the import then decides what is trimmed or compacted. */
  get isImporting(): boolean {
    return importIdOf(this.#options.topicImage?.()) !== undefined;
  }

  get importPosition(): ImportPosition {
    return this.#options.topicImage?.()?.importPositions?.[this.partition] ?? { offset: 0 };
  }

  holdsTombstones(nowMs: number): boolean {
    return holdsTombstones(this.#options.topicImage?.(), this.config.deleteRetentionMs, nowMs);
  }

  /** Whether the topic was imported so recently that its records must not expire by age. */
  holdsExpiry(nowMs: number): boolean {
    return holdsExpiry(this.#options.topicImage?.(), this.config.retentionMs ?? 0, nowMs);
  }

  get remote(): RemoteLog | undefined {
    return this.#options.remote?.();
  }

  /** The first offset that clients can read. With tiered storage, it can be before the local log's. */
  get startOffset(): number {
    return wholeLogStart(this.remote, this.#log?.startOffset ?? 0);
  }

  get failure(): DomainError | undefined {
    return this.#failure;
  }

  /** Corruption that has not made the replica fail. The intact records are still served. */
  get damage(): DomainError | undefined {
    const first = this.#log?.damaged[0];
    return this.#readFailure ?? (first && this.#withRemedy(new DamagedRangeError(first)));
  }

  /** Undefined until a leader has confirmed that an empty log may replace the failed one. */
  get rebuildPermit(): RebuildPermit | undefined {
    return this.#rebuildPermit;
  }

  /** Whether a job that modifies the log is running or queued. */
  get isBusy(): boolean {
    return this.#jobs.isBusy;
  }

  get readerCount(): number {
    return this.#readers.size;
  }

  attach(log: PartitionLog): void {
    assert(this.#log === undefined, `${this.name} already has a log`);
    this.#log = log;
    if (this.config.isErasable !== true) log.erasures?.pending.assumeNone();
    this.state.onLogOpened(log.endOffset);
  }

  /** Throws NOT_AVAILABLE while the log is not open, and STORAGE_FAILED or CORRUPT_LOG after it has failed. */
  openLog(): PartitionLog {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#log !== undefined) return this.#log;
    throw new DomainError('NOT_AVAILABLE', `the log of ${this.name} is being opened`, { retryAfterMs: 50 });
  }

  /**
   * Applies an assignment from the controllers. It has no effect before the log is open or after it has failed. A
   * replica that becomes the leader first waits for the jobs on its log, because the start of the new epoch is known
   * only after the last truncation (P7). `minInsyncReplicas` must come from the same metadata version as the ISR, or
   * records on too few disks could be committed (P4).
   */
  assign(assignment: Assignment, minInsyncReplicas: number = this.config.minInsyncReplicas): void {
    if (assignment.partitionEpoch < (this.#newest?.assignment.partitionEpoch ?? 0)) return;
    this.#newest = { assignment, minInsyncReplicas };
    const beginsToLead = assignment.leaderId === this.#options.localId && this.state.leader === undefined;
    if (this.isBusy && beginsToLead) void this.runJob(async () => this.#assignNewest());
    else this.#assignNewest();
  }

  #assignNewest(): void {
    const log = this.#log;
    if (log === undefined || this.#failure !== undefined || this.#newest === undefined) return;
    const { assignment, minInsyncReplicas } = this.#newest;
    if (this.#remoteAhead(log) !== undefined) {
      void this.runJob(() => this.#restartLog(log));
      return;
    }
    const change = this.state.applyAssignment(assignment, {
      endOffset: log.endOffset,
      durableEndOffset: log.durableEndOffset,
      minInsyncReplicas,
      nowMs: this.#peerClock.monotonicMs(),
      monotonicMs: this.#options.clock.monotonicMs(),
    });
    if (change !== undefined) this.#onChange(change);
    // Another replica is now in sync, so it can take over and this corrupt log can be rebuilt from it.
    if (this.#readFailure !== undefined && !this.#isLastInSync()) this.onLogFailure(this.#readFailure);
  }

  /** Returns the remote log if this replica is about to lead, and its own log does not continue that. */
  #remoteAhead(log: PartitionLog): RemoteLog | undefined {
    const { remote, state } = this;
    const { leaderId, leaderEpoch = 0 } = this.#newest?.assignment ?? {};
    const beginsToLead = leaderId === state.localId && leaderEpoch >= state.leaderEpoch && state.leader === undefined;
    // A restore itself fills the log up to the end of the borrowed records, and appends their markers.
    if (remote?.spans.at(-1)?.source !== undefined && this.#options.isRestoring?.()) return undefined;
    return beginsToLead && remote !== undefined && needsRestart(log, remote) ? remote : undefined;
  }

  async #restartLog(log: PartitionLog): Promise<void> {
    const remote = this.#remoteAhead(log);
    const leaderEpoch = this.#newest?.assignment.leaderEpoch as LeaderEpoch;
    try {
      if (remote !== undefined) {
        await restartLog(log, remote, { leaderEpoch, appendTimeMs: Math.floor(this.#options.wallMs?.() ?? 0) });
        this.state.onReset(remote.endOffset);
      }
      this.#assignNewest();
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.onLogFailure(error);
    }
  }

  /** Handles a message from a leader. An epoch newer than the known one ends this replica's current role. */
  observeLeader(leaderId: number, leaderEpoch: number): void {
    const change = this.state.observeLeader(leaderId, leaderEpoch);
    if (change !== undefined) this.#onChange(change);
  }

  configure(config: TopicConfig, replicationFactor: number): void {
    this.config = config;
    this.replicationFactor = replicationFactor;
    if (this.state.leader?.onMinInsyncReplicas(config.minInsyncReplicas) === true) this.#onWatermark();
    this.acks.checkInsync();
  }

  /**
   * The offset up to which the log may be sent. Without other in-sync replicas only durable records are sent, because
   * the rest may still be rolled back.
   */
  get sendableEnd(): number {
    const log = this.#log;
    if (log === undefined) return 0;
    const isAlone = (this.state.leader?.isr.maximal.length ?? 1) <= 1;
    return isAlone ? log.durableEndOffset : log.endOffset;
  }

  /** Records that everything before `end`, durable or not, is about to be sent to followers. */
  onExposed(end: number): void {
    this.#exposure.onSent(end);
  }

  /**
   * Whether records that followers may have, or that have been read, were rolled back in this epoch. If so, the replica
   * accepts no more appends and must give up its leadership.
   */
  get isSpoilt(): boolean {
    const { leaderEpoch, leader } = this.state;
    if (this.#exposure.isSpoilt(leaderEpoch)) return true;
    return leader !== undefined && (this.#log?.spoiledEpoch ?? -1) >= leaderEpoch;
  }

  /**
   * Whether this leader's disk has stalled, neither completing nor failing its writes. Nothing can be acknowledged
   * until the disk recovers, so another replica should lead.
   */
  get isStuck(): boolean {
    return this.state.leader !== undefined && this.#pending.isStuck;
  }

  /** Call this after each append. It charges the bytes that wait for the disk to the broker's budget. */
  onAppended(): void {
    this.#chargePending();
    if (this.state.role === 'leader') this.#options.listener.onProgress(this);
  }

  /** Called after old records were deleted, so that the followers delete them too, and a queue drops their jobs. */
  onLogStartMoved(): void {
    if (this.config.isQueue) this.#readers.wakeAll();
    this.#options.listener.onProgress(this);
  }

  /** Called when the replica has got a key index, so that its followers build theirs too. */
  onReadByKey(): void {
    this.isReadByKey = true;
    if (this.state.role === 'leader') this.#options.listener.onProgress(this);
  }

  /** Called when the log is durable up to `end`. */
  onDurable(end: number): void {
    this.#chargePending();
    this.#followerAcks.tell(end);
    const { leader } = this.state;
    if (leader === undefined) return;
    const hasAdvanced = leader.onLocalDurable(end);
    this.acks.advance();
    if (hasAdvanced) this.#readers.wakeAll();
    this.#options.listener.onProgress(this);
  }

  /**
   * Called when the log has rolled back its non-durable records because the disk was full or too many files were open.
   * They were never acknowledged (P22), but the next leader may have those that were sent to followers. Only the others
   * are certainly not written (P5).
   */
  onRolledBack(durableEnd: number, error: DomainError): void {
    this.lastRollback = error;
    this.#chargePending();
    const exposedEnd = this.#exposure.onRolledBack(durableEnd, this.state.leader);
    this.acks.onRolledBack(durableEnd, exposedEnd, error);
    this.#followerAcks.fail(durableEnd, error);
    if (this.isSpoilt) this.#options.listener.onFailure(this);
  }

  /** Called when the log has failed (P21). The replica acknowledges nothing more and must give up its leadership. */
  onLogFailure(error: DomainError): void {
    if (this.#failure !== undefined) return;
    const text = `the log of ${this.name} was closed after an error: ${error.message}`;
    this.#failure = new DomainError(error.code === 'CORRUPT_LOG' ? 'CORRUPT_LOG' : 'STORAGE_FAILED', text, {
      cause: error,
    });
    const change = this.state.stop();
    this.#chargePending();
    this.#followerAcks.fail(-1, this.#failure);
    this.#onChange(change);
    this.#options.listener.onFailure(this);
  }

  /**
   * Called when a read fails. If other replicas are in sync, this one fails and is rebuilt. The last copy keeps serving
   * its intact records (P20). The log itself reports corrupt frames, to `onDamage`.
   */
  onReadFailure(error: DomainError): void {
    const isOfDisk = error.code === 'CORRUPT_LOG' || error.code === 'STORAGE_FAILED';
    if (!isOfDisk || this.#failure !== undefined || error instanceof DamagedRangeError) return;
    if (!this.#isLastInSync()) this.onLogFailure(error);
    else if (this.#readFailure === undefined) {
      this.#readFailure = error;
      this.#options.listener.onFailure(this);
    }
  }

  /**
   * Called when the broker has lost its data directory. The last copy keeps serving reads, because its open files may be
   * all that is left of the records.
   */
  onStorageLost(error: DomainError): void {
    if (this.#log === undefined) this.onLogFailure(error);
    else this.onReadFailure(error);
  }

  /** Called when the log has found corrupt frames. The controllers then prefer another leader. */
  onDamage(): void {
    this.hasNoIntactPeer = false;
    this.#options.listener.onFailure(this);
  }

  /** Returns a read's error as clients get it. They may skip corrupt offsets only if no intact replica will take over. */
  errorForReaders(error: DomainError): DomainError {
    if (!(error instanceof DamagedRangeError)) return error;
    if (this.#failure === undefined && (this.hasNoIntactPeer || this.#isLastInSync())) return this.#withRemedy(error);
    return new DomainError('CORRUPT_LOG', `${error.message}; looking for an intact replica`, { cause: error });
  }

  #withRemedy(error: DamagedRangeError): DomainError {
    const text = `${error.message}; run fleetmq partition repair ${this.topic} --partition ${this.partition}`;
    return new UnreadableFrameError(error.code, text, error.resumeOffset, error);
  }

  /** Records that the leader of this epoch no longer counts the failed log. */
  onMayRebuild({ leaderEpoch, sincePartitionEpoch }: RebuildPermit): void {
    if (this.#failure === undefined || leaderEpoch < this.state.leaderEpoch) return;
    this.#rebuildPermit = { leaderEpoch, sincePartitionEpoch };
  }

  /** Records a follower's confirmed durable end, and that its log starts at `startOffset` or later. */
  onFollowerDurable(
    brokerId: number,
    {
      end,
      startOffset,
      brokerEpoch,
    }: { readonly end: number; readonly startOffset: number; readonly brokerEpoch: number },
  ): void {
    const { leader } = this.state;
    if (leader === undefined) return;
    leader.onFollowerStart(brokerId, startOffset);
    if (this.#startWaiters.size > 0) this.#wakeStartWaiters();
    const moved = leader.onFollowerDurable(brokerId, end, brokerEpoch, this.#peerClock.monotonicMs());
    if (moved) this.#onWatermark();
    this.acks.advance();
  }

  /** Records that a follower's log has failed. The follower does not count until it responds with a new log. */
  onFollowerFailed(brokerId: number): void {
    this.state.leader?.onFollowerFailed(brokerId);
    this.#options.listener.onProgress(this);
  }

  onFollowerFull(brokerId: number): void {
    this.state.leader?.onFollowerFull(brokerId);
    this.#options.listener.onProgress(this);
  }

  /** Records that a follower's broker is unresponsive, so the follower no longer counts as caught up. */
  onFollowerSilent(brokerId: number, heardAtMs: number): void {
    this.state.leader?.onFollowerSilent(brokerId, heardAtMs);
    this.#options.listener.onProgress(this);
  }

  onFollowerHeard(brokerId: number): void {
    this.state.leader?.onFollowerHeard(brokerId);
    this.#options.listener.onProgress(this);
  }

  /** Calls `wake` at the next change that may concern readers. Returns a function that cancels this. */
  onReadable(wake: () => void): () => void {
    return this.#readers.add(wake);
  }

  /** Calls `wake` whenever a follower confirms something or the role changes. Returns a function that cancels this. */
  onFollowerNews(wake: () => void): () => void {
    this.#startWaiters.add(wake);
    return () => this.#startWaiters.delete(wake);
  }

  /** Calls `done` once the log is durable up to `endOffset`. Callbacks run in the order of the calls. */
  whenDurable(endOffset: number, done: TellDurable): void {
    const log = this.#log;
    if (log === undefined || this.#failure !== undefined) done(this.#failure ?? closed(this.name));
    else if (this.#followerAcks.isEmpty && log.durableEndOffset >= endOffset) done(undefined);
    else this.#followerAcks.add(endOffset, done);
  }

  /**
   * Runs a job that modifies the log, after the earlier ones. A job must not throw, and reports errors to its caller
   * itself.
   */
  runJob(job: () => Promise<void>): Promise<void> {
    return this.#jobs.run(job);
  }

  /** Called when the partition is removed from this broker or the broker stops. The caller must close the log. */
  detach(): PartitionLog | undefined {
    const log = this.#log;
    const change = this.state.stop();
    this.#log = undefined;
    this.#chargePending();
    this.#followerAcks.fail(-1, closed(this.name));
    this.#onChange(change);
    return log;
  }

  #onChange(change: RoleChange): void {
    if (change.newEpoch) {
      this.acks.onEpoch();
      // The records that an older leader is waiting for may be truncated before they are durable, so it must never be
      // told that they are durable.
      if (!this.#followerAcks.isEmpty) {
        this.#followerAcks.fail(-1, new DomainError('STALE_EPOCH', `leader epoch ${this.state.leaderEpoch} has begun`));
      }
      this.#exposure.onEpoch(this.state.leaderEpoch);
      this.#pending.restart();
    }
    this.#options.listener.onRoleChange(this, change);
    if (change.hwMoved) this.#onWatermark();
    this.acks.checkInsync();
    this.acks.advance();
    if (change.newEpoch || change.before !== change.after) this.#readers.wakeAll();
    this.#wakeStartWaiters();
    if (this.state.role === 'leader') this.#options.listener.onProgress(this);
  }

  #isLastInSync(): boolean {
    const { localId } = this.state;
    return (this.state.assignment?.inSyncReplicas ?? []).every((id) => id === localId);
  }

  #onWatermark(): void {
    this.acks.advance();
    this.#readers.wakeAll();
    this.#options.listener.onProgress(this);
  }

  #wakeStartWaiters(): void {
    for (const wake of [...this.#startWaiters]) wake();
  }

  #chargePending(): void {
    this.#pending.charge(this.#log === undefined || this.#failure !== undefined ? 0 : this.#log.pendingBytes);
  }
}

function closed(name: string): DomainError {
  return new DomainError('NOT_AVAILABLE', `the log of ${name} is closed`);
}
