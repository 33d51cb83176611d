/**
 * Wires a broker's parts of the backup together (docs/internals/backup.md). Every broker uploads and restores the
 * partitions that it leads, and one of them also coordinates.
 */
import { backupCoordinatorOf, backupLevel, levelOf, requireLevel } from '@fleetmq/metadata';
import type { ControllerCalls, MetadataWatch } from '@fleetmq/metadata/link';
import {
  type Checksum,
  type Clock,
  DomainError,
  isDomainError,
  type Logger,
  type Random,
  type Timers,
} from '@fleetmq/shared';
import type { MetricsRegistry } from '@fleetmq/shared/runtime';
import type { BrokerConfig } from '../../config.ts';
import type { Stamp } from '../../domain/backup/names.ts';
import type { PartitionRef } from '../../domain/backup/position.ts';
import { BrokerCalls } from '../cluster/broker-calls.ts';
import type { Groups } from '../coordinators/groups.ts';
import type { DiskHeadroom } from '../disk-headroom.ts';
import type { Partitions } from '../partitions/partitions.ts';
import type { Replica } from '../partitions/replica.ts';
import type { Queues } from '../queues/queues.ts';
import { Archive } from './archive.ts';
import { BackupCoordinator } from './coordinator.ts';
import { meteredStore } from './metered-store.ts';
import type { ObjectStore } from './object-store.ts';
import { Restorer } from './restorer.ts';
import { Restores } from './restores.ts';
import type { UploadResult } from './upload-batch.ts';
import { type Upload, Uploader } from './uploader.ts';

export interface BackupOptions {
  readonly config: Pick<BrokerConfig, 'backup' | 'node'>;
  /** Undefined if backup is off. */
  readonly backupStore?: ObjectStore | undefined;
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly transportAt: ConstructorParameters<typeof BrokerCalls>[1];
  readonly partitions: Partitions;
  readonly groups: Groups;
  readonly queues: Queues;
  readonly headroom: DiskHeadroom;
  readonly registry: MetricsRegistry;
  readonly checksum: Checksum;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

export interface UploadRequest extends Stamp {
  readonly brokerId: number;
  readonly backupTimeMs: number;
  readonly uploads: readonly Upload[];
  readonly archived: readonly (PartitionRef & { readonly offset: number })[];
}

/** How long a controlled shutdown waits for a last round. */
const lastRoundMs = 5_000;
/** A round that stops short of its target gives no complete point, so this is long enough for a burst of writes. */
const uploadBudgetMs = 60_000;

export class Backup implements AsyncDisposable {
  readonly coordinator: BackupCoordinator;
  readonly restores: Restores;
  readonly uploader: Uploader;
  readonly #options: BackupOptions;
  readonly #store: ObjectStore | undefined;
  readonly #stopping = new AbortController();
  readonly #restorers = new Map<string, Restorer>();
  /** The time of the newest complete restore point that this broker knows of, or 0. */
  #backupTimeMs = 0;
  readonly #createdAtMs: number;
  #running: Promise<void> | undefined;
  #isUploading = false;

  constructor(options: BackupOptions) {
    this.#options = options;
    const {
      config: { backup, node },
      watch,
      registry,
      clock,
    } = options;
    const { signal } = this.#stopping;
    this.#store = meteredStore(options.backupStore, registry);
    this.#createdAtMs = clock.monotonicMs();
    const shared = {
      ...options,
      signal,
      localId: node.id,
      archive: () => this.archive(),
      brokers: new BrokerCalls(watch.image, options.transportAt, signal),
    };
    const onBackupTime = (timeMs: number): void => {
      this.#backupTimeMs = timeMs;
    };
    this.coordinator = new BackupCoordinator({
      ...shared,
      intervalMs: backup['interval-ms'],
      retentionMs: backup['retention-ms'],
      onBackupTime,
    });
    this.restores = new Restores({ ...shared, isCoordinator: () => this.coordinator.isCoordinator });
    const limits = { bytes: backup['chunk-bytes'], ageMs: backup['chunk-ms'] };
    this.uploader = new Uploader({
      ...shared,
      limits,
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
    const { clock } = this.#options;
    return Math.max(
      0,
      this.#backupTimeMs === 0 ? clock.monotonicMs() - this.#createdAtMs : clock.wallMs() - this.#backupTimeMs,
    );
  }

  /** Call it once the metadata has caught up. */
  start(): void {
    if (!this.isOn) return;
    const stopWatching = this.#options.watch.onChange((events) => {
      if (!events.some(({ kind }) => kind === 'topic-changed' || kind === 'topic-removed' || kind === 'broker-changed'))
        return;
      this.restores.attend();
      for (const restoreId of this.#restorers.keys())
        if (!this.restores.unfinished.includes(restoreId)) this.#restorers.delete(restoreId);
    });
    this.restores.attend();
    this.#running = Promise.all([this.#probe(), this.coordinator.run()]).then(stopWatching);
  }

  /** Returns this cluster's backup. Throws INVALID_CONFIG if backup is off, and UNSUPPORTED_VERSION below its level. */
  archive(): Archive {
    const {
      config,
      watch: { image },
      checksum,
    } = this.#options;
    if (this.#store === undefined) {
      throw new DomainError('INVALID_CONFIG', `broker ${config.node.id} has no backup.url: set it on every broker`);
    }
    requireLevel(image.cluster.features, backupLevel);
    return new Archive(this.#store, image.cluster.clusterId, checksum);
  }

  /** Retention and compaction must leave the replica's records from this offset on. */
  removableEnd(replica: Replica): number {
    const isHeld =
      this.isOn && levelOf(this.#options.watch.image.cluster.features, backupLevel.name) >= backupLevel.level;
    return isHeld ? this.uploader.archivedOffset(replica) : Number.POSITIVE_INFINITY;
  }

  async upload(request: UploadRequest, callSignal: AbortSignal): Promise<UploadResult[]> {
    const { watch, config } = this.#options;
    const archive = this.archive();
    const signal = AbortSignal.any([callSignal, this.#stopping.signal]);
    if (backupCoordinatorOf(watch.image.brokers())?.brokerId !== request.brokerId) {
      throw new DomainError('STALE_EPOCH', `broker ${request.brokerId} does not coordinate the backup`);
    }
    if (this.#isUploading) throw new DomainError('NOT_AVAILABLE', 'its previous upload is still running');
    this.#isUploading = true;
    try {
      const isRemote = request.brokerId !== config.node.id && request.uploads.length > 0;
      if (
        isRemote &&
        new TextDecoder().decode(await archive.store.get(archive.termKey, signal)) !== String(request.term)
      ) {
        const text = `its ${config.backup.url} is not the store that broker ${request.brokerId} writes to: all brokers need the same backup.url, and a directory must be on a shared file system`;
        throw new DomainError('BACKUP_STORE_FAILED', text);
      }
      if (request.brokerId !== config.node.id) this.#backupTimeMs = request.backupTimeMs;
      this.uploader.setArchived(request.archived);
      return await this.uploader.upload(archive, request, request.uploads, signal);
    } finally {
      this.#isUploading = false;
    }
  }

  /** Returns this broker's part in a restore. */
  async restorerOf(restoreId: string, signal: AbortSignal): Promise<Restorer> {
    const {
      watch: { image },
    } = this.#options;
    const known = this.#restorers.get(restoreId);
    if (known !== undefined) return known;
    const plan = await this.restores.readPlan(restoreId, signal);
    const { store, checksum } = this.archive();
    const archive = new Archive(store, plan.summary?.clusterId ?? '', checksum);
    const restorer =
      this.#restorers.get(restoreId) ??
      new Restorer({ ...this.#options, plan, archive, image, signal: this.#stopping.signal });
    this.#restorers.set(restoreId, restorer);
    return restorer;
  }

  /** Backs up what has been committed since the last round, if this broker coordinates and the store works. */
  async lastRound(): Promise<void> {
    const { timers, logger } = this.#options;
    if (this.#running === undefined || !this.coordinator.isCoordinator) return;
    const warn = (reason: string): void =>
      logger.warn({ reason }, 'the latest records were not backed up before the shutdown');
    const problem = this.coordinator.problem ?? this.coordinator.lagging[0]?.reason;
    if (problem !== undefined) return warn(problem);
    const late = new AbortController();
    const timer = timers.after(lastRoundMs, () =>
      late.abort(new DomainError('TIMEOUT', `it took over ${lastRoundMs} ms`)),
    );
    try {
      await this.coordinator.sync(late.signal);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      warn(error.message);
    } finally {
      timer.cancel();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'the broker is stopping'));
    await Promise.all([
      this.#running,
      this.restores.idle(),
      ...Array.from(this.#restorers.values(), (each) => each.idle()),
    ]);
  }

  /** Reports wrong credentials or a missing bucket at the start. The coordinator's first round does that for it. */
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
