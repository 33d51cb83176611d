/**
 * Connects the parts of the backup on one broker (services/broker/src/shell/backup/README.md). Every broker uploads and restores the
 * partitions that it leads, and one broker also coordinates the rounds.
 */

import type { RestorePlan } from '@fleetmq/gen/broker/archive';
import { backupCoordinatorOf, isBackedUp } from '@fleetmq/metadata';
import type { ControllerCalls, MetadataWatch } from '@fleetmq/metadata/link';
import {
  type BackupFacts,
  type Checksum,
  type Clock,
  type Disk,
  DomainError,
  isBackupBehind,
  isDomainError,
  type Logger,
  type Random,
  SupervisedTask,
  type Timers,
  type TopicId,
} from '@fleetmq/shared';
import type { MetricsRegistry } from '@fleetmq/shared/node';
import type { BrokerConfig } from '../../config.ts';
import type { ClaimState } from '../../domain/backup/claims.ts';
import type { PartitionRef } from '../../domain/backup/position.ts';
import { BrokerCalls } from '../cluster/broker-calls.ts';
import type { Groups } from '../coordinators/groups.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Queues } from '../queues/queues.ts';
import { Archive } from '../store/archive.ts';
import { ignoreDomainError, withDeadline } from '../store/best-effort.ts';
import { type MeteredStore, meteredStore } from '../store/metered-store.ts';
import type { ObjectStore } from '../store/object-store.ts';
import { BrokerFiles, planExpiryMs } from './broker-files.ts';
import type { Stores } from './catalog.ts';
import { CloneGuard } from './continuity/clone-guard.ts';
import { Continuity } from './continuity/continuity.ts';
import { Identity } from './continuity/identity.ts';
import { Lease } from './continuity/lease.ts';
import { BackupCoordinator } from './coordinator.ts';
import { ExpirySchedule } from './expiry/expiry-schedule.ts';
import { RestorePlans } from './restoring/restore-plans.ts';
import { Restorer, type RestoreTiering } from './restoring/restorer.ts';
import { Restores } from './restoring/restores.ts';
import { restoreOnStart, type SelfRestoreOptions } from './restoring/self-restore.ts';
import { Rewriter, type RewriterOptions } from './rewriting/rewriter.ts';
import { lastUpload } from './rounds/last-upload.ts';
import { otherStoreText, StoreProof } from './rounds/store-proof.ts';
import type { UploadResult } from './rounds/upload-batch.ts';
import { type Upload, Uploader, type UploadRound } from './rounds/uploader.ts';

export interface BackupPorts {
  /** The store that `backup.url` names. */
  readonly backupStore?: ObjectStore | undefined;
  /** The store that `backup.restore-url` names. */
  readonly restoreStore?: ObjectStore | undefined;
  /** Whether `backup.url` is known to be on the data directory's file system. */
  readonly sharesDisk?: (() => boolean) | undefined;
  /** The host name, which identifies the backup in listings if it has no `backup.name`. */
  readonly hostName?: string | undefined;
  /**
   * Returns a string that identifies where the data directory is. A copy of the directory gets a different string,
   * whereas a restart usually keeps it.
   */
  readonly location?: (() => Promise<string>) | undefined;
  readonly onLastUploadFailed?: (() => void) | undefined;
}

export interface BackupOptions extends BackupPorts {
  /** How often a log's chunks are rewritten. */
  readonly passPeriodMs: RewriterOptions['periodMs'];
  readonly config: Pick<BrokerConfig, 'node' | 'backup'>;
  /** The data directory. */
  readonly disk: Disk;
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly transportAt: ConstructorParameters<typeof BrokerCalls>[1];
  readonly partitions: Partitions;
  readonly groups: Groups;
  readonly queues: Queues;
  readonly headroom: DiskHeadroom;
  readonly tiering: () => BackupTiering;
  readonly registry: MetricsRegistry;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

type BackupTiering = RestoreTiering & { tick(): void };

export interface UploadRequest extends UploadRound {
  readonly brokerId: number;
  readonly backupTimeMs: number;
  readonly pointRound?: number;
  readonly uploads: readonly Upload[];
  readonly archived: readonly (PartitionRef & { readonly offset: number })[];
}

/** How long the store may leave all requests unanswered before the status reports a problem. */
const silenceMaxMs = 30_000;
const markTimeoutMs = 3_000;
/**
 * How long a leader may upload in one round. It is long enough for a burst of writes, because a round that runs out of
 * time produces no complete point.
 */
const uploadBudgetMs = 60_000;

export class Backup implements AsyncDisposable {
  readonly coordinator: BackupCoordinator;
  readonly restores: Restores;
  readonly uploader: Uploader;
  readonly files: BrokerFiles;
  readonly plans: RestorePlans;
  readonly identity: Identity;
  readonly expiry: ExpirySchedule;
  readonly clones: CloneGuard;
  readonly #proof: StoreProof;
  readonly #options: ReturnType<typeof sharedOptions>;
  readonly #store: MeteredStore | undefined;
  readonly #planExpiry: SupervisedTask;
  #lease: Lease | undefined;
  readonly #stopping = new AbortController();
  readonly #restorers = new Map<string, Restorer>();
  /**
   * The backup time, as far as this broker knows: everything committed before it is in the store. It is 0 if unknown.
   */
  #backupTimeMs = 0;
  /** The monotonic time from which the lag counts, so that a jump of the wall clock does not change it. */
  #lagSinceMs: number;
  /** Resolves when the startup checks have ended. It is undefined until the rounds have started. */
  #started: Promise<unknown> | undefined;
  /** The coordinator that sent the latest upload request, and its term. */
  #coordinated: Pick<UploadRequest, 'brokerId' | 'term'> | undefined;
  #lastRound: Promise<boolean> | undefined;
  #isUploading = false;

  constructor(options: BackupOptions) {
    const {
      config: { backup },
      registry,
      clock,
    } = options;
    this.#options = sharedOptions(options, () => this.archive(), this.#stopping.signal);
    this.#store = meteredStore(options.backupStore, registry, clock);
    this.#lagSinceMs = clock.monotonicMs();
    this.#proof = new StoreProof(this.#options);
    this.files = new BrokerFiles(this.#options);
    this.#planExpiry = new SupervisedTask({ ...this.#options, name: 'deleting expired restore plans' }, () =>
      this.files.expirePlans(clock.wallMs()),
    );
    this.plans = new RestorePlans(this.files, () => this.stores().own);
    this.identity = new Identity({ ...this.#options, files: this.files });
    this.clones = new CloneGuard({ ...this.#options, files: this.files });
    const shared = {
      ...this.#options,
      clones: this.clones,
      files: this.files,
      plans: this.plans,
      identity: this.identity,
    };
    this.expiry = new ExpirySchedule({ ...shared, expireReplaced: (oldestMs) => this.#lease?.expire(oldestMs) });
    const onBackupTime = (timeMs: number): void => this.#setBackupTime(timeMs);
    const continuity = new Continuity(shared);
    this.coordinator = new BackupCoordinator({ ...shared, continuity, expiry: this.expiry, onBackupTime });
    this.restores = new Restores({
      ...shared,
      isCoordinator: () => this.coordinator.isCoordinator,
      archiveOf: (plan) => this.#archiveOf(plan),
      backUp: async () => (this.isOn ? this.coordinator.trySync() : undefined),
    });
    const limits = { bytes: backup['chunk-bytes'], ageMs: backup['chunk-ms'] };
    this.uploader = new Uploader({
      ...shared,
      limits,
      rewriter: new Rewriter({
        ...shared,
        periodMs: options.passPeriodMs,
      }),
      budgetMs: uploadBudgetMs,
      baseBudgetMs: Math.min(backup['interval-ms'] / 2, 2_000),
    });
    registry.observed(
      {
        name: 'fleetmq_broker_backup_lag_seconds',
        help: 'Time since the backup was last complete, as far as this broker knows. 0 if backup is off.',
      },
      () => (this.isOn ? this.lagMs / 1_000 : 0),
    );
  }

  get isOn(): boolean {
    return this.#store !== undefined;
  }

  get backupTimeMs(): number {
    return this.#backupTimeMs;
  }

  get lagMs(): number {
    return this.#options.clock.monotonicMs() - this.#lagSinceMs;
  }

  /** The lag by which conditions are raised. It is 0 until the backup has had time to make up for a downtime. */
  get alarmLagMs(): number {
    return this.coordinator.isCatchingUp ? 0 : this.lagMs;
  }

  #setBackupTime(timeMs: number): void {
    const { clock } = this.#options;
    if (timeMs === this.#backupTimeMs) return;
    this.#backupTimeMs = timeMs;
    if (timeMs !== 0) this.#lagSinceMs = clock.monotonicMs() - Math.max(0, clock.wallMs() - timeMs);
  }

  get isBehind(): boolean {
    return this.problem !== undefined || isBackupBehind(this.alarmLagMs, this.#options.intervalMs);
  }

  get sharesDisk(): boolean {
    return this.#options.sharesDisk?.() ?? false;
  }

  /** The reason why the backup cannot make progress, or undefined if it can. */
  get problem(): string | undefined {
    const isSilent = (this.#store?.silentMs() ?? 0) >= silenceMaxMs;
    const silence = `${this.#options.storeName} has not responded for over ${silenceMaxMs / 1_000} s`;
    return this.#lease?.problem ?? (isSilent ? silence : this.coordinator.problem);
  }

  /** Why this broker could not take over the backup from its coordinator, if it could not. */
  get storeProblem(): string | undefined {
    const { localId, intervalMs } = this.#options;
    if (this.coordinator.isCoordinator) return undefined;
    if (this.#proof.silenceMs < 3 * intervalMs + 2 * uploadBudgetMs) return this.#proof.problem;
    if (!this.isOn) return undefined;
    return `broker ${localId} has a backup.url, but the broker with the lowest ID runs no backup rounds`;
  }

  /** The facts from which the backup's health is judged. Only the coordinator knows all of them. */
  get facts(): BackupFacts {
    const { coordinator, restores } = this;
    return {
      problem: this.problem,
      expiryProblem: this.clones.problem ?? this.expiry.problem,
      unrestored: this.identity.unrestored || undefined,
      isEmpty: this.#options.watch.image.topics().every(({ internal }) => internal),
      lagMs: this.lagMs,
      intervalMs: this.#options.intervalMs,
      backupTimeMs: this.#backupTimeMs || undefined,
      restoreIds: restores.unfinished,
      blockedRestoreIds: [...restores.blocked],
      laggingPartitionCount: coordinator.lagging.length,
      laggingPartitions: coordinator.lagging,
    };
  }

  /** Makes an idle backup check its store, so that the status is current. It waits for at most a second. */
  async refresh(): Promise<void> {
    if (this.isOn) await this.coordinator.refresh();
  }

  /** Starts the backup's background work. Call this once the broker's metadata has caught up. */
  start(): void {
    // A broker may still have plans after its stores have been removed from its settings.
    this.#planExpiry.start({ timers: this.#options.timers, delayMs: planExpiryMs });
    if (!this.isOn && this.#options.restoreStore === undefined) return;
    const stopWatching = this.#options.watch.onChange((events) => {
      if (!events.some(({ kind }) => kind === 'topic-changed' || kind === 'topic-removed' || kind === 'broker-changed'))
        return;
      this.restores.attend();
      this.#dropEndedRestorers();
    });
    this.restores.attend();
    this.#stopping.signal.addEventListener('abort', stopWatching);
    // With `backup.restore-on-start`, the rounds start only after the restore, so a failed restore leaves no empty
    // backup.
    if (this.isOn && !this.#options.config.backup['restore-on-start']) this.startRounds();
  }

  startRounds(): void {
    if (this.#started !== undefined) return;
    this.#started = Promise.all([this.#probe(), this.clones.locate()]);
    this.coordinator.start();
  }

  /** Runs `backup.restore-on-start`, and resolves when the server may open its port. */
  async restoreOnStart(
    mode: Pick<SelfRestoreOptions, 'isOpenByDefault' | 'refusesSecured'>,
    stopping: AbortSignal,
  ): Promise<Pick<Lease, 'replaced' | 'isHandedBack'>> {
    const { config, intervalMs } = this.#options;
    const leaseMs = config.backup['lease-ms'] || Math.min(Math.max(3 * intervalMs, 5_000), 30_000);
    const lease = new Lease({ ...this.#options, leaseMs, coordinator: this.coordinator });
    this.#lease = lease;
    const signal = AbortSignal.any([stopping, lease.replaced]);
    await restoreOnStart({
      ...this.#options,
      backup: this,
      lease,
      mayStartEmpty: config.backup['start-empty'],
      ...mode,
      signal,
    }).catch(async (error: unknown) => {
      await this.#mark('released');
      throw error;
    });
    // A replaced server stops its backup after one last round, because any further point would look like a second
    // history. If that round fails, the rounds continue and save what they can.
    lease.replaced.addEventListener('abort', async () => (await this.lastRound()) && this[Symbol.asyncDispose]());
    return lease;
  }

  /**
   * Throws if the broker must refuse writes, because they might not reach the backup that the next server will restore.
   */
  assertWritable(): void {
    const problem = this.#lease?.problem;
    if (problem !== undefined) throw new DomainError('NOT_AVAILABLE', problem, { retryAfterMs: 500 });
    if (this.#lastRound !== undefined && this.isOn && this.#options.watch.image.brokers().length === 1)
      throw new DomainError('SHUTTING_DOWN', 'the broker is backing up its last records');
  }

  /** Returns this cluster's backup. Throws INVALID_CONFIG if backup is off. */
  archive(): Archive {
    return this.#archiveIn(this.#store, 'backup.url');
  }

  /**
   * Returns the archive for writing objects that will be the only copy of their records, as in tiered storage. Such a
   * write fails unless this broker sees the same store as the coordinator.
   */
  writableArchive(): Archive {
    const archive = this.archive();
    const problem = this.#lease?.problem ?? this.coordinator.hold?.message;
    if (problem !== undefined) throw new DomainError('NOT_AVAILABLE', problem);
    if (this.#coordinated !== undefined) return this.#checked(archive, this.#coordinated);
    // A server that is restoring itself runs no rounds yet, but its claim has shown that this is the right store.
    if (this.#lease !== undefined) return archive;
    throw new DomainError('NOT_AVAILABLE', this.problem ?? 'the backup has not started yet');
  }

  /** Returns the stores that a restore can read. If neither is configured, it throws like `archive`. */
  stores(): Stores {
    const { restoreStore, name } = this.#options;
    if (restoreStore === undefined) return { own: this.archive(), name };
    return { own: this.#store && this.archive(), source: this.#archiveIn(restoreStore, 'backup.restore-url'), name };
  }

  /**
   * Returns the first offset of the replica that retention and compaction must keep, because the backup may still need
   * it.
   */
  removableEnd(replica: Replica): number {
    if (!this.isOn) return Number.POSITIVE_INFINITY;
    const topic = this.#options.watch.image.topicById(replica.topicId as TopicId);
    if (topic === undefined || isBackedUp(topic)) return this.uploader.archivedOffset(replica);
    // The setting may be back before a round has seen it, and the log may then have lost records that its series lacks.
    this.uploader.compareAgain(replica);
    return Number.POSITIVE_INFINITY;
  }

  async upload(request: UploadRequest, callSignal: AbortSignal): Promise<UploadResult[]> {
    const { watch, config } = this.#options;
    this.#proof.onRound(request);
    const archive = this.archive();
    const signal = AbortSignal.any([callSignal, this.#stopping.signal]);
    if (backupCoordinatorOf(watch.image.brokers())?.brokerId !== request.brokerId) {
      throw new DomainError('STALE_EPOCH', `broker ${request.brokerId} does not coordinate the backup`);
    }
    if (this.#isUploading) throw new DomainError('NOT_AVAILABLE', 'its previous upload is still running');
    this.#isUploading = true;
    try {
      const isRemote = request.brokerId !== config.node.id;
      if (isRemote) this.#setBackupTime(request.backupTimeMs);
      this.uploader.setArchived(request.archived);
      this.#coordinated = { brokerId: request.brokerId, term: request.term };
      this.#options.tiering().tick();
      return await this.uploader.upload(
        isRemote ? this.#checked(archive, request) : archive,
        request,
        request.uploads,
        signal,
      );
    } finally {
      this.#isUploading = false;
    }
  }

  /**
   * Returns how many bytes of remote logs a restore may put on the disks (`PlannerOptions.localBytesMax`). That is half
   * of the free space while this cluster's backup is failing, and otherwise 0.
   */
  async localHistoryBytesMax(): Promise<number> {
    await this.refresh();
    return this.problem === undefined ? 0 : this.#options.headroom.freeBytes / 2;
  }

  /** Returns the restorer that fills this broker's partitions in a restore. The first call reads the plan. */
  async restorerOf(restoreId: string, signal: AbortSignal): Promise<Restorer> {
    const {
      watch: { image },
    } = this.#options;
    const known = this.#restorers.get(restoreId);
    if (known !== undefined) return known;
    const { plan } = await this.plans.readPlan(restoreId, signal);
    const archive = this.#archiveOf(plan);
    const restorer =
      this.#restorers.get(restoreId) ??
      new Restorer({ ...this.#options, plan, archive, image, signal: this.#stopping.signal });
    this.#restorers.set(restoreId, restorer);
    return restorer;
  }

  #dropEndedRestorers(): void {
    for (const [restoreId, restorer] of this.#restorers) {
      if (this.restores.unfinished.includes(restoreId)) continue;
      this.#restorers.delete(restoreId);
      void restorer.stop();
    }
  }

  #archiveOf({ fromSource, summary }: RestorePlan): Archive {
    const inStore = fromSource ? this.#archiveIn(this.#options.restoreStore, 'backup.restore-url') : this.archive();
    return inStore.of(summary?.clusterId ?? '');
  }

  /**
   * Backs up what has been committed since the last round, before a shutdown. It resolves with false if that failed.
   * Further calls return the same promise.
   */
  lastRound(): Promise<boolean> {
    this.#lastRound ??= this.#runLastRound();
    return this.#lastRound;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'the broker is stopping'));
    await Promise.all([
      this.#started,
      this.coordinator.stop(),
      this.#planExpiry.stop(),
      this.#proof.stop(),
      this.restores.idle(),
      ...Array.from(this.#restorers.values(), (each) => each.stop()),
    ]);
  }

  #archiveIn(store: ObjectStore | undefined, setting: string): Archive {
    const { localId, watch, checksum } = this.#options;
    if (store === undefined)
      throw new DomainError('INVALID_CONFIG', `broker ${localId} has no ${setting}: set it on every broker`);
    const otherStore = store === this.#store ? this.#options.restoreStore : this.#store;
    return new Archive(store, watch.image.cluster.clusterId, checksum, otherStore);
  }

  /**
   * Returns an archive that checks, before its first write, that the store's `term` object has the coordinator's term
   * number. This detects, for example, a `file:` URL that names a different local directory on each broker.
   */
  #checked(archive: Archive, { term, brokerId }: Pick<UploadRequest, 'brokerId' | 'term'>): Archive {
    const { localId, storeName } = this.#options;
    const { store, clusterId, checksum } = archive;
    let isChecked: Promise<boolean> | undefined;
    const put: ObjectStore['put'] = async (key, pieces, signal) => {
      isChecked ??= archive.showsTerm(term, signal);
      if (await isChecked) return store.put(key, pieces, signal);
      throw new DomainError('BACKUP_STORE_FAILED', otherStoreText(localId, storeName, brokerId));
    };
    return new Archive({ ...store, put }, clusterId, checksum);
  }

  async #runLastRound(): Promise<boolean> {
    const { logger, onLastUploadFailed } = this.#options;
    if (this.#started === undefined || !this.isOn) return true;
    const [reason] = await Promise.all([lastUpload(this.coordinator, this.#options), this.#mark('stopping')]);
    if (reason === undefined) await this.#mark('released');
    else {
      logger.error({ reason }, 'the latest records were not backed up before the shutdown');
      onLastUploadFailed?.();
    }
    return reason === undefined;
  }

  /**
   * Records the state of this server's claim. A failure is ignored, because it only makes the next server wait for the
   * lease to end.
   */
  #mark(state: ClaimState): Promise<void> {
    return withDeadline(this.#options.timers, markTimeoutMs, async (late) => this.#lease?.mark(state, late)).catch(
      ignoreDomainError,
    );
  }

  /**
   * Logs wrong credentials or a missing bucket when the broker starts. The coordinator skips this check, because its
   * first round does the same.
   */
  async #probe(): Promise<void> {
    const { signal } = this.#stopping;
    try {
      if (!this.coordinator.isCoordinator) await this.#store?.list('', signal, { limit: 1 });
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (!signal.aborted) this.#options.logger.error({ reason: error.message }, 'the backup store cannot be used');
    }
  }
}

/** Returns the options that all parts of the backup have in common. */
function sharedOptions(options: BackupOptions, archive: () => Archive, signal: AbortSignal) {
  const { backup, node } = options.config;
  return {
    ...options,
    archive,
    signal,
    localId: node.id,
    brokers: new BrokerCalls(options.watch.image, options.transportAt, signal),
    name: backup.name ?? '',
    storeName: storeNameOf(options.config),
    sourceName: backup['restore-url'] ?? '',
    intervalMs: backup['interval-ms'],
    retentionMs: backup['retention-ms'],
    shutdownMs: backup['shutdown-ms'],
  };
}

/** Returns the store's URL, with its endpoint if it has one. */
export function storeNameOf({ backup }: Pick<BackupOptions['config'], 'backup'>): string {
  return [backup.url?.replace(/\/+$/, ''), backup.s3.endpoint].filter(Boolean).join(' at ');
}
