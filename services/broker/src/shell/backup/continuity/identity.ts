/**
 * Maintains the name and the origin that a cluster stores in its backup. The origin is the backup that the cluster was
 * restored from. A new cluster without an origin may be the replacement of a lost one, so this file also searches the
 * store for backups that nobody has restored.
 */

import { create } from '@bufbuild/protobuf';
import { timestampMs } from '@bufbuild/protobuf/wkt';
import {
  type ArchiveIdentity,
  ArchiveIdentitySchema,
  type ArchiveOrigin,
  ArchiveOriginSchema,
  type RestorePlan,
} from '@fleetmq/gen/broker/archive';
import { backupRestoreIdOf, type ClusterOrigin, compareText, type MetadataSnapshotImage } from '@fleetmq/metadata';
import { type Clock, isDomainError, type Logger } from '@fleetmq/shared';
import { Lineages } from '../../../domain/backup/lineage.ts';
import type { Archive } from '../../store/archive.ts';
import type { BrokerFiles } from '../broker-files.ts';
import { formatBackups, hasTopics, listBackups } from '../catalog.ts';
import type { Term } from '../rounds/term.ts';

export interface IdentityOptions {
  readonly name: string;
  readonly hostName?: string | undefined;
  readonly files: BrokerFiles;
  readonly archive: () => Archive;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly intervalMs: number;
  readonly signal: AbortSignal;
}

/**
 * The number of intervals by which another backup must overlap this one to show that its cluster is not lost, but
 * merely shares the store.
 */
const overlapIntervals = 6;

export class Identity {
  /**
   * A description of the backups that this cluster was perhaps meant to restore, or an empty string if there are none.
   */
  unrestored = '';
  readonly #options: IdentityOptions;
  #origin: ArchiveOrigin | undefined;
  #mayBeStale = true;
  #isIndependent = false;
  #nextSearchMs = 0;

  constructor(options: IdentityOptions) {
    this.#options = options;
  }

  /**
   * Reads the origin from the brokers' disks. The origin comes from the latest whole-cluster restore that finished
   * copying its records.
   */
  async loadOrigin(): Promise<ArchiveOrigin | undefined> {
    const copies = await this.#options.files.readAll(ArchiveOriginSchema, 'origin');
    this.#origin = latestOf([...copies, this.#origin]);
    return this.#origin;
  }

  /**
   * Records and returns the origin, if the plan restores all of another cluster. Call this before the topics are
   * opened.
   */
  async recordOrigin({ summary, automatic }: RestorePlan): Promise<ClusterOrigin | undefined> {
    const { files } = this.#options;
    if (!summary?.wholeCluster || summary.source?.own) return undefined;
    const { restoreId, clusterId, time } = summary;
    const origin = { restoreId, clusterId, timeMs: BigInt(time ? timestampMs(time) : 0), automatic };
    await files.write(ArchiveOriginSchema, 'origin', origin);
    this.#origin = create(ArchiveOriginSchema, origin);
    this.unrestored = '';
    return origin;
  }

  /** Returns the origin, unless its topics are still being restored. The snapshot must be of the current metadata. */
  async originIn({ cluster, topics }: MetadataSnapshotImage): Promise<ArchiveOrigin | undefined> {
    if (this.#mayBeStale) await this.loadOrigin();
    // The metadata is consulted too, because all the brokers that have the origin's file may be out of service.
    this.#origin = latestOf([this.#origin, cluster.origin && create(ArchiveOriginSchema, cluster.origin)]);
    // During a restore, the file is read again in every round, because a deposed coordinator may still write it.
    this.#mayBeStale = topics.some(backupRestoreIdOf);
    return topics.some(({ restoreId }) => restoreId === this.#origin?.restoreId) ? undefined : this.#origin;
  }

  /** Makes the next round read the origin again. Call this when another broker may have been the coordinator. */
  invalidateOrigin(): void {
    this.#mayBeStale = true;
  }

  declareIndependent(): void {
    this.#isIndependent = true;
    this.unrestored = '';
  }

  /** Returns the identity to store with the term's next point. */
  next({ metadata, startedMs }: Term, newOrigin: ArchiveOrigin | undefined): ArchiveIdentity {
    const { name, hostName = '', clock } = this.#options;
    const last = metadata?.identity;
    const origin = latestOf([last?.origin, newOrigin]);
    return create(ArchiveIdentitySchema, {
      name,
      host: last?.host ?? hostName,
      startedMs: last?.startedMs ?? BigInt(Math.floor(startedMs ?? clock.wallMs())),
      // If an earlier release began the backup, its origin was never recorded, so the cluster counts as independent.
      independent: this.#isIndependent || (last?.independent ?? metadata !== undefined),
      ...(origin && { origin }),
    });
  }

  /**
   * Searches the store and updates `unrestored`, at growing intervals, until a search finds nothing. A failure is only
   * logged, and does not stop the backup.
   */
  async searchStore({ name, startedMs, independent, origin }: ArchiveIdentity): Promise<void> {
    const { archive, clock, intervalMs, logger, signal } = this.#options;
    const isSettled = (): boolean => independent || this.#isIndependent || (origin ?? this.#origin) !== undefined;
    if (isSettled()) this.unrestored = '';
    if (isSettled() || clock.monotonicMs() < this.#nextSearchMs) return;
    const overlapMs = overlapIntervals * intervalMs;
    this.#nextSearchMs = clock.monotonicMs() + Math.max(overlapMs, (clock.wallMs() - Number(startedMs)) / 4);
    try {
      const all = await listBackups(archive(), signal);
      const found = new Lineages(all).heads(all).filter((each) => {
        const mayBeSame = name === '' || each.name === '' || each.name === name;
        return !each.isOwn && mayBeSame && hasTopics(each) && each.lastMs < Number(startedMs) + overlapMs;
      });
      const backups = isSettled() ? '' : formatBackups(found);
      if (backups === '') this.#nextSearchMs = Number.POSITIVE_INFINITY;
      else if (this.unrestored === '')
        logger.warn({ backups }, 'the store has a backup that has not been restored: see "fleetmq backup status"');
      this.unrestored = backups;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      if (!signal.aborted) logger.warn({ reason: error.message }, "could not list the store's other backups");
    }
  }
}

function latestOf(origins: readonly (ArchiveOrigin | undefined)[]): ArchiveOrigin | undefined {
  return origins.filter((each) => each !== undefined).sort((a, b) => compareText(b.restoreId, a.restoreId))[0];
}
