/**
 * Applies both retentions to one tiered partition, during one leader epoch. Every change is committed by the controllers
 * first, and the local log is then deleted up to the remote log's end, and never further.
 */

import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { countExpired } from '@fleetmq/log';
import { hasRemoteRecords, noRemoteLog, type RemoteLog } from '@fleetmq/metadata';
import type { ControllerCalls, MetadataWatch } from '@fleetmq/metadata/link';
import { remoteLogToProto } from '@fleetmq/metadata/wire';
import { apiVersion, DomainError, type Offset, type Semaphore, type Timers, type TopicId } from '@fleetmq/shared';
import type { LeaderState } from '../../domain/leader.ts';
import {
  type Extension,
  earlyEnd,
  extend,
  mayLeaveDisk,
  nextOffsetOf,
  oversizedEnd,
  trim,
} from '../../domain/tiering/remote-log.ts';
import type { LogAge, LogAges } from '../maintenance/log-ages.ts';
import type { Replica } from '../partitions/replica.ts';
import { withDeadline } from '../store/best-effort.ts';
import type { BackupPort } from './backup-port.ts';
import type { DiskPressure } from './disk-pressure.ts';
import { evictBefore } from './evict.ts';
import { firstForgotten } from './forgotten-objects.ts';
import { ObjectWriter, type ObjectWriterOptions } from './object-writer.ts';
import { OffloadPace, type OffloadPaceOptions } from './offload-pace.ts';
import { RemoteRetention } from './remote-retention.ts';

export interface TieredLeaderOptions extends ObjectWriterOptions, OffloadPaceOptions {
  readonly backup: BackupPort;
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly timers: Timers;
  /** Limits the broker's requests and objects in flight. Partitions take turns, one object at a time. */
  readonly workers: Semaphore;
  readonly localAges: LogAges;
  readonly totalAges: LogAges;
  readonly isDeletionPaused: () => boolean;
  readonly pressure?: DiskPressure | undefined;
}

const commitTimeoutMs = 15_000;

export class TieredLeader {
  readonly #replica: Replica;
  readonly #leader: LeaderState;
  readonly #options: TieredLeaderOptions;
  readonly #writer: ObjectWriter;
  readonly #pace: OffloadPace;
  readonly #retention = new RemoteRetention();
  /** An object that waits for the controllers, so that their outage does not fill the store with copies. */
  #uncommitted: Extension | undefined;
  /** Whether the store is known to have nothing between the remote and the local log. */
  #isJoined = false;

  constructor(replica: Replica, leader: LeaderState, options: TieredLeaderOptions) {
    this.#replica = replica;
    this.#leader = leader;
    this.#options = options;
    this.#writer = new ObjectWriter(replica, options);
    this.#pace = new OffloadPace(options);
  }

  /** Makes the next change that is due, and returns false if there is none. Calls must not overlap. */
  async step(): Promise<boolean> {
    if (this.#replica.config.localRetention !== undefined && (await this.#join())) return true;
    if (this.#options.isDeletionPaused()) return false;
    const { revision, endOffset } = this.#remote;
    if (this.#replica.config.localRetention === undefined) await this.#commit((remote) => trim(remote, endOffset));
    else {
      if (!this.#isRestoring) await this.#expire();
      if (this.#remote.revision === revision) await this.#offload();
    }
    await this.#evict();
    return this.#remote.revision !== revision;
  }

  /** Makes `offset` the start of the whole log. It does not need the store. */
  async deleteBefore(offset: number, signal?: AbortSignal): Promise<void> {
    await this.#commit((remote) => trim(remote, offset), signal);
    await this.#evict();
  }

  /** Commits a change that a restore has decided on. It may overlap with `step`. */
  alter(change: (remote: RemoteLog) => RemoteLog | undefined): Promise<void> {
    return this.#commit(change);
  }

  /** Extends a remote log that ends before the local one starts, and returns false if there is no need. */
  async #join(): Promise<boolean> {
    const { backup, workers, storeName: store, logger, signal } = this.#options;
    const [replica, remote] = [this.#replica, this.#remote];
    const { startOffset } = replica.openLog();
    const hasGap = hasRemoteRecords(remote);
    if (remote.endOffset >= startOffset || (this.#isJoined && !hasGap) || this.#uncommitted !== undefined) return false;
    const name = await workers.run(() => firstForgotten(backup.archive(), replica, remote, signal));
    const from = Math.max(remote.endOffset, name?.startOffset ?? startOffset);
    if (hasGap && from > remote.endOffset) {
      if (this.#options.isDeletionPaused()) return false;
      this.#uncommitted = await workers.run(() => this.#writer.skip(backup.writableArchive(), remote, from));
      await this.#offload();
    } else if (name !== undefined) {
      logger.warn(
        { key: name.object.key },
        'adding an object to the remote log again, because the metadata has lost it',
      );
      const extension = { name, from, store, lastEpoch: 0, uncleanEpoch: remote.uncleanEpoch, transactions: [] };
      await this.#commit((current) => extend(current, from, extension));
    } else this.#isJoined = !this.#options.isDeletionPaused();
    return hasGap || name !== undefined;
  }

  async #expire(): Promise<void> {
    const { backup, totalAges } = this.#options;
    const replica = this.#replica;
    const log = replica.openLog();
    const age = totalAges.forRetention(replica, log);
    if (hasRemoteRecords(this.#remote)) {
      const { offset, bytes } = await this.#retention.newStart(replica, age, this.#options);
      await this.#commit((remote) => trim(remote, offset, bytes));
    } else {
      const offset = await this.#expiredEnd(age, backup.removableEnd(replica), log.config);
      if (offset > replica.startOffset) await this.#commit((remote) => trim(remote, offset));
    }
  }

  async #offload(): Promise<void> {
    const log = this.#replica.openLog();
    this.#uncommitted ??= await this.#writeNext();
    const extension = this.#uncommitted;
    if (extension !== undefined) await this.#commit((remote) => extend(remote, log.startOffset, extension));
    this.#uncommitted = undefined;
  }

  async #writeNext(): Promise<Extension | undefined> {
    const { backup, localAges, workers, pressure, image } = this.#options;
    const [replica, remote, log] = [this.#replica, this.#remote, this.#replica.openLog()];
    const from = nextOffsetOf(remote, log.startOffset);
    const { ms: retentionMs = -1, bytes: retentionBytes = -1 } = replica.config.localRetention ?? {};
    const age = localAges.of(replica, log, retentionMs);
    const stableEnd = log.lastStableOffset(age.highWatermark);
    // The backup reads only the local log, and skips topics that are being restored.
    const limit = this.#isRestoring ? stableEnd : Math.min(stableEnd, backup.removableEnd(replica));
    const expiredEnd = await this.#expiredEnd(age, age.highWatermark, { retentionMs, retentionBytes });
    const { replicas = [] } = image.partition(replica.topicId as TopicId, replica.partition) ?? {};
    const shortId = mayLeaveDisk(replica.config) ? pressure?.firstShort(replicas) : undefined;
    const pressedEnd = shortId === undefined ? 0 : await this.#sealOldest(from);
    const segments = log.segmentAges();
    const backlog = { segments, from, age, retention: { retentionMs, retentionBytes } };
    const pacedEnd = this.#isRestoring ? expiredEnd : await this.#pace.admit(expiredEnd, backlog);
    const ordinaryEnd = Math.max(pacedEnd, oversizedEnd(segments, replica.config));
    const dueEnd = Math.max(ordinaryEnd, pressedEnd);
    backup.uploader.requestChunks(replica, dueEnd);
    const upTo = segments.findLast(({ endOffset }) => endOffset <= Math.min(dueEnd, limit))?.endOffset ?? 0;
    if (upTo <= from) return undefined;
    if (shortId !== undefined && from >= Math.max(expiredEnd, ordinaryEnd)) pressure?.noteOffload(shortId);
    return workers.run(() => this.#writer.copy(backup.writableArchive(), remote, from, upTo));
  }

  /** Returns the end of the segments that leave early. An active one is sealed, or a busy log would never be backed up to its end. */
  async #sealOldest(from: number): Promise<number> {
    const log = this.#replica.openLog();
    const oldestEnd = (): number => earlyEnd(log.segmentAges().filter(({ endOffset }) => endOffset > from));
    if (oldestEnd() === log.segmentAges().at(-1)?.endOffset && oldestEnd() > 0) await log.roll();
    return oldestEnd();
  }

  /** Returns the end of the local segments before `limit` that exceed the retention. */
  async #expiredEnd(age: LogAge, limit: number, retention: Parameters<typeof countExpired>[2]): Promise<number> {
    const log = this.#replica.openLog();
    const segments = log.segmentAges();
    const highWatermark = Math.min(age.highWatermark, limit) as Offset;
    const count = await countExpired(segments, { ...age, highWatermark, startOffset: log.startOffset }, retention);
    return segments[count - 1]?.endOffset ?? 0;
  }

  async #evict(): Promise<void> {
    this.#assertLeading();
    const log = this.#replica.openLog();
    const offset = Math.min(this.#remote.endOffset, this.#leader.highWatermark) as Offset;
    if (offset <= log.startOffset) return;
    await evictBefore(log, offset);
    this.#replica.onLogStartMoved();
  }

  /** Resolves once this broker's metadata has the change, or a state to which it does not apply. */
  async #commit(change: (remote: RemoteLog) => RemoteLog | undefined, caller?: AbortSignal): Promise<void> {
    const { calls, watch, timers, signal: stopping } = this.#options;
    const { topicId, partition } = this.#replica;
    const { leaderEpoch } = this.#leader;
    if (change(this.#remote) === undefined) return;
    await withDeadline(timers, commitTimeoutMs, async (late) => {
      const signal = AbortSignal.any([late, caller ?? stopping]);
      for (let next = change(this.#remote); next !== undefined; next = change(this.#remote)) {
        this.#assertLeading();
        const state = remoteLogToProto({ ...next, revision: this.#remote.revision + 1 });
        const { metadataVersion } = await calls.unary(
          ControllerBrokerService.method.alterRemoteLog,
          { version: apiVersion, change: { topicId, partition, leaderEpoch, state } },
          { signal, timeoutMs: commitTimeoutMs - 1_000, idempotent: true },
        );
        await watch.waitForVersion(Number(metadataVersion), signal);
      }
    });
  }

  #assertLeading(): void {
    if (this.#replica.state.leader === this.#leader) return;
    throw new DomainError('NOT_AVAILABLE', `the leader of ${this.#replica.name} has changed`);
  }

  get #remote(): RemoteLog {
    return this.#replica.remote ?? noRemoteLog;
  }

  get #isRestoring(): boolean {
    return this.#options.image.topicById(this.#replica.topicId as TopicId)?.restoreId !== undefined;
  }
}
