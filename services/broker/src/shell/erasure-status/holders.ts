/**
 * GetErasureStatus: the backup coordinator asks every broker about its disk, and reads the stores. Whatever cannot be inspected
 * is reported as a holder. A store's errors go to the log, because they name its URL, which the caller may not know.
 */
import { BackupPeerService } from '@fleetmq/gen/broker/backup';
import type { BrokerImage, MetadataImage } from '@fleetmq/metadata';
import { type Clock, isDomainError, type Logger } from '@fleetmq/shared';
import type { BrokerConfig } from '../../config.ts';
import type { History } from '../../domain/backup/history.ts';
import { judgeBucket } from '../../domain/erasure-status/bucket-survey.ts';
import { cacheHolders, diskHolders, isTracked, unreachableHolder } from '../../domain/erasure-status/disk-holders.ts';
import { type Holder, unknownFileHolders } from '../../domain/erasure-status/holder.ts';
import {
  backupHolder,
  deletedBackupHolder,
  leftoverHolders,
  type Obstacle,
  otherBackupHolder,
  softDeleteHolders,
  tieredHolder,
  unknownVersioning,
  unknownVersions,
  unlistableVersions,
  unreadableStore,
  versionsHolder,
} from '../../domain/erasure-status/store-holders.ts';
import { streamHolders, unsurveyedStreams } from '../../domain/erasure-status/stream-holders.ts';
import { holderFromProto } from '../../wire/erasure-holders.ts';
import type { Backup } from '../backup/backup.ts';
import { type ClusterBackup, formatTime, listStores } from '../backup/catalog.ts';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import { findStreamTopics } from '../streams/stream-topics.ts';
import { backupEvidence, deletedBackups, earlierBackups, scopeIn } from './backup-evidence.ts';
import { type DiskContext, diskEvidence } from './disk-evidence.ts';
import { inquiryOf, type TopicInquiry } from './inquiry.ts';
import { unknownObjects } from './unknown-files.ts';
import { hasRecordVersions, surveyBucket, versionEvidence } from './version-evidence.ts';

export interface ErasureHoldersOptions extends DiskContext {
  readonly config: Pick<BrokerConfig, 'backup' | 'broker' | 'node'>;
  readonly watch: { readonly image: MetadataImage; readonly version: number };
  readonly backup: Backup;
  readonly brokers: BrokerCalls;
  readonly clock: Clock;
  readonly logger: Logger;
}

interface BackupState {
  /** The holder of the backup's current objects, while they may have the data. */
  readonly current: Holder | undefined;
  /** The backup's history, once they lack it. */
  readonly cleanHistory: History | undefined;
  /** The earlier clusters whose backups have been deleted. */
  readonly deletedIds: readonly string[];
}

const brokerTimeoutMs = 10_000;
/** Expiry may delete a point between its listing and its reading. */
const attemptsMax = 3;
/** Every erasure requests its status, so a huge backup is listed in full only once nothing else holds the data there. */
const earlyNamesMax = 20_000;

export class ErasureHolders {
  readonly #options: ErasureHoldersOptions;
  /** Whether an erasure's status has been requested since the broker started. Every erasure requests its own. */
  hasBeenAsked = false;

  constructor(options: ErasureHoldersOptions) {
    this.#options = options;
  }

  async list(inquiry: TopicInquiry, signal: AbortSignal): Promise<Holder[]> {
    const holders = await Promise.all([this.#ofTopic(inquiry, signal), this.#ofStreams(inquiry, signal)]);
    return holders.flat();
  }

  /** The output of a queue's jobs is that queue's data, so whatever holds a stream topic's data counts too. */
  async #ofStreams({ topic: asked, erasedAtMs }: TopicInquiry, signal: AbortSignal): Promise<Holder[]> {
    const { brokers, watch } = this.#options;
    const streams = await findStreamTopics(brokers, asked, erasedAtMs).catch(ignoreDomainError);
    const holders = streams === undefined || streams.isReading || streams.unreported ? [unsurveyedStreams] : [];
    for (const { topic, strayJob } of streams?.found ?? []) {
      const { name } = topic;
      const inquiry = inquiryOf({ ...this.#options, image: watch.image }, name, erasedAtMs);
      holders.push(...streamHolders({ name, isErasable: inquiry.config.isErasable === true, strayJob }));
      if (name === asked.name) continue;
      for (const holder of await this.#ofTopic(inquiry, signal))
        holders.push({ ...holder, description: `Stream topic ${name}: ${holder.description}` });
    }
    return holders;
  }

  async #ofTopic(inquiry: TopicInquiry, signal: AbortSignal): Promise<Holder[]> {
    const { image } = this.#options.watch;
    const { config, topic } = inquiry;
    if (config.localRetention !== undefined) return [tieredHolder];
    const holders = await Promise.all([
      ...image.brokers().map((broker) => this.#onDisk(broker, inquiry)),
      cacheHolders(config, inquiry),
      image.partitions(topic.topicId).some(({ remote }) => remote !== undefined) ? [tieredHolder] : [],
      this.#orElse(unreadableStore, signal, () => this.#inStores(inquiry, signal)),
    ]);
    return holders.flat();
  }

  async listOwnDisk(inquiry: TopicInquiry): Promise<Holder[]> {
    this.hasBeenAsked = true;
    return diskHolders(await diskEvidence(this.#options, inquiry), inquiry);
  }

  async #onDisk({ brokerId, state }: BrokerImage, { topic, erasedAtMs }: TopicInquiry): Promise<Holder[]> {
    const { brokers, watch } = this.#options;
    if (state === 'fenced') return [unreachableHolder(brokerId)];
    const request = { topic: topic.name, erasedTimeMs: BigInt(erasedAtMs), metadataVersion: BigInt(watch.version) };
    const response = await brokers
      .call(brokerId, BackupPeerService.method.listDiskHolders, request, brokerTimeoutMs)
      .catch(ignoreDomainError);
    return response ? response.holders.map(holderFromProto) : [unreachableHolder(brokerId)];
  }

  async #inStores(inquiry: TopicInquiry, signal: AbortSignal): Promise<Holder[]> {
    const { backup, config, watch } = this.#options;
    if (!isTracked(inquiry.config) || (!backup.isOn && config.backup['restore-url'] === undefined)) return [];
    const { own: archive, source } = backup.stores();
    const failures: string[] = [];
    const backups = await listStores({ own: archive?.forReads(), source: source?.forReads() }, '', failures, signal);
    if (failures.length > 0) return [unreadableStore];
    const own = backups.find(({ isOwn }) => isOwn);
    const deletedIds = deletedBackups(backups, watch.image.cluster, inquiry);
    const holders = backup.isOn ? await this.#inOwnBackup(own, deletedIds, inquiry, signal) : [];
    for (const other of earlierBackups(backups, watch.image.cluster, inquiry)) {
      const scope = await scopeIn(other, inquiry, signal);
      if (scope.length === 0 || (await backupEvidence(other, { ...inquiry, scope }, signal)).state === 'gone') continue;
      const isReplaced =
        config.backup['restore-on-start'] && !other.isSource && own?.replaces?.includes(other.clusterId);
      holders.push(otherBackupHolder(other.clusterId, isReplaced ? own?.startedMs : undefined, inquiry));
    }
    return holders;
  }

  async #inOwnBackup(
    own: ClusterBackup | undefined,
    deletedIds: readonly string[],
    live: TopicInquiry,
    signal: AbortSignal,
  ): Promise<Holder[]> {
    const { backup } = this.#options;
    const inquiry = { ...live, scope: [...live.scope, ...(own ? await scopeIn(own, live, signal) : [])] };
    const evidence = own && (await backupEvidence(own, inquiry, signal));
    const current = backupHolder(evidence ?? { state: 'unclean' }, obstacleOf(backup), inquiry);
    const state = { current, cleanHistory: current ? undefined : own?.history, deletedIds };
    const old = await this.#orElse(unknownVersions, signal, () => this.#inBucket(state, inquiry, signal));
    const namesMax = current === undefined ? Number.POSITIVE_INFINITY : earlyNamesMax;
    const objects = await unknownObjects(backup.archive(), namesMax, signal);
    const unknown = unknownFileHolders("The cluster's directory in the store", objects);
    if (current !== undefined) return [current, ...old, ...unknown];
    const leftovers = leftoverHolders((await backup.archive().store.leftovers?.(signal)) ?? [], inquiry);
    return [...old, ...unknown, ...leftovers];
  }

  /** Lists what the bucket keeps of deleted objects. */
  async #inBucket(
    { current, cleanHistory, deletedIds }: BackupState,
    inquiry: TopicInquiry,
    signal: AbortSignal,
  ): Promise<Holder[]> {
    const { backup, config } = this.#options;
    const survey = await surveyBucket(backup.archive(), signal);
    if (survey === undefined) return [];
    const softDeleted = survey.isGoogle ? softDeleteHolders(current, inquiry) : [];
    const verdict = judgeBucket(survey, config.backup.s3['never-versioned']);
    if (verdict === 'unversioned') return softDeleted;
    if (verdict === 'unknown') return [unknownVersioning, ...softDeleted];
    if (verdict === 'unlistable') return [unlistableVersions, ...softDeleted];
    const old = await this.#orElse(unknownVersions, signal, async () => {
      const versions = await versionEvidence(backup.archive(), survey, cleanHistory, inquiry, signal);
      const holders = versions === undefined ? [] : [versionsHolder(versions, current, inquiry, formatTime)];
      for (const id of deletedIds)
        if (await hasRecordVersions(backup.archive().of(id), signal)) holders.push(deletedBackupHolder(id));
      return holders;
    });
    return [...old, ...softDeleted];
  }

  async #orElse(unknown: Holder, signal: AbortSignal, inspect: () => Promise<Holder[]>): Promise<Holder[]> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await inspect();
      } catch (error) {
        if (!isDomainError(error) || signal.aborted) throw error;
        if (error.code === 'BACKUP_CORRUPT' && attempt < attemptsMax) continue;
        this.#options.logger.warn({ reason: error.message }, 'the store could not be inspected for erased data');
        return [unknown];
      }
    }
  }
}

function obstacleOf({ coordinator, restores, facts }: Backup): Obstacle | undefined {
  if (coordinator.isHeld) return 'held';
  if (facts.problem !== undefined) return 'failing';
  if (restores.unfinished.length > 0) return 'restore';
  return facts.expiryProblem === undefined ? undefined : 'expiry';
}
