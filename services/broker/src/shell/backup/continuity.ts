/**
 * Decides whether a cluster may continue what its store holds. It may not if the backup has vanished, as it does with an
 * unmounted disk, or if the backup has metadata that these disks never had. The leaders compare the records.
 *
 * Metadata versions alone cannot show the latter, because older disks catch up with every restart. A coordinator therefore
 * notes each edition on the brokers' disks before it writes it to the store.
 */
import type { MessageInitShape } from '@bufbuild/protobuf';
import { type ArchiveMetadata, BackupNoteSchema } from '@fleetmq/gen/broker/archive';
import { hasRemoteRecords } from '@fleetmq/metadata';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import { DomainError, isDomainError, type Logger } from '@fleetmq/shared';
import { formatPoint, type PointName } from '../../domain/backup/names.ts';
import { archiveMetadata, hasSameContent } from '../../wire/backup/metadata.ts';
import type { Archive, Point } from '../store/archive.ts';
import { prefetch } from '../store/prefetch.ts';
import { remoteSpans } from '../store/remote-objects.ts';
import type { BrokerFiles } from './broker-files.ts';

export interface ContinuityOptions {
  readonly localId: number;
  /** The store's URL, with its endpoint if it has one. */
  readonly storeName: string;
  readonly files: BrokerFiles;
  readonly watch: MetadataWatch;
  readonly logger: Logger;
}

export interface Published {
  readonly point: Point;
  readonly metadata: ArchiveMetadata;
}

/** The backup waits until the cause is gone, or an administrator resumes it. */
export class BackupHeld extends DomainError {
  /** Set if the hold ends without an administrator once this broker is back. */
  readonly awaitedBrokerId: number | undefined;

  constructor(message: string, awaitedBrokerId?: number) {
    super('BACKUP_STORE_FAILED', message);
    this.awaitedBrokerId = awaitedBrokerId;
  }
}

/** `what` completes "the backup has ...". */
export function olderData(what: string): BackupHeld {
  return new BackupHeld(
    `the backup has ${what}, so this cluster does not write to it. If the cluster was started from older disks, restore the backup into an empty cluster. If it is a copy, give it a backup.url of its own. To replace the backup's newest state with this cluster's, run "fleetmq backup resume"`,
  );
}

export class Continuity {
  readonly #options: ContinuityOptions;
  /** By file, what was last noted on which brokers. */
  readonly #noted = new Map<string, string>();
  /** The metadata of this process's last point. */
  #published: ArchiveMetadata | undefined;

  constructor(options: ContinuityOptions) {
    this.#options = options;
  }

  /** Throws BackupHeld if the store, which has no restore point of this cluster, has had one. */
  async assertNew(): Promise<void> {
    const { files, storeName } = this.#options;
    const notes = await files.readAll(BackupNoteSchema, 'store');
    if (this.#published === undefined && !notes.some(({ store }) => store === storeName)) return;
    throw new BackupHeld(
      `${storeName} no longer has this cluster's backup. Mount its disk or put the objects back, or run "fleetmq backup resume" to start a new backup there`,
    );
  }

  /**
   * Throws if the store lacks the end of a remote log that was written to another one, or with `checksAll`, of any. No
   * `resume` overrides that, because the backup would then claim to have those records.
   */
  async assertHasRemoteLogs(archive: Archive, checksAll: boolean, signal: AbortSignal): Promise<void> {
    const {
      watch: { image },
      storeName,
    } = this.#options;
    const doubtful = image
      .snapshot()
      .partitions.flatMap(({ topicId, partition, remote }) =>
        remote && hasRemoteRecords(remote) && (checksAll || remote.store !== storeName)
          ? { topicId, partition, remote }
          : [],
      );
    const lastSpanOf = (log: (typeof doubtful)[number]) =>
      remoteSpans(archive, log, log.remote.endOffset - 1, signal).next();
    const lost: typeof doubtful = [];
    for await (const [log, last] of prefetch(doubtful, () => 0, lastSpanOf))
      if (last.value?.chunk === undefined) lost.push(log);
    if (lost[0] === undefined) return;
    const { partition, remote } = lost[0];
    const [topic, ...others] = new Set(lost.map(({ topicId }) => image.topicById(topicId)?.name));
    const more =
      others.length === 0
        ? ''
        : `, and also of ${others.slice(0, 10).join(', ')}${others.length > 10 ? ' and others' : ''}`;
    const remedy =
      remote.store === storeName
        ? `Put the directory ${archive.clusterId}/remote back`
        : `They were written to ${remote.store}, so copy the directory ${archive.clusterId}/remote from there. If this cluster is a clone, keep its own backup.url, because the original still needs that store`;
    throw new DomainError(
      'BACKUP_STORE_FAILED',
      `${storeName} lacks the only copy of records of ${topic}-${partition} before offset ${remote.endOffset}${more}. ${remedy}. To give up all of a topic's records that have left the disks, run "fleetmq topic alter ${topic} -c remote.storage.enable=false -c remote.log.delete.on.disable=true", and remove the second setting afterward`,
    );
  }

  /** Throws BackupHeld if the point has newer metadata than this cluster, or records that it is known to lack. */
  async assertContinues({ point, metadata }: Published): Promise<void> {
    const { files, watch, localId } = this.#options;
    for (const { point: name, lacking } of await files.readAll(BackupNoteSchema, 'divergence'))
      if (name === formatPoint(point)) throw olderData(lacking);
    const known = [archiveMetadata(watch.image.snapshot(), []), this.#published];
    const isKnown = known.some((each) => each !== undefined && hasSameContent(each, metadata));
    // A copy of this broker has higher versions merely because it started later.
    if (point.metadataVersion > watch.version && !(isKnown && point.coordinatorId === localId))
      throw olderData(`newer metadata (version ${point.metadataVersion}) than this broker (${watch.version})`);
    if (isKnown || !point.isEditionNoted) return;
    const notes = await files.readAll(BackupNoteSchema, `edition-${point.coordinatorId}`);
    if (notes.some(({ term, edition }) => term > point.term || (term >= point.term && edition >= point.edition)))
      return;
    const absent = watch.image.brokers().find(({ state }) => state === 'fenced');
    if (absent !== undefined) {
      throw new BackupHeld(
        `the backup continues when broker ${absent.brokerId} is back, because no broker in service can confirm that its last restore point is from this cluster. If that broker is lost, and the cluster was not started from older disks, run "fleetmq backup resume"`,
        absent.brokerId,
      );
    }
    throw olderData('topics, settings or users that these brokers have never had');
  }

  /** Call this before writing a point. Returns whether all brokers in service have noted its edition. */
  noteEdition({ term, edition }: PointName): Promise<boolean> {
    return this.#note(`edition-${this.#options.localId}`, { term: BigInt(term), edition: BigInt(edition) });
  }

  /** Keeps the backup held at this point, even if the topic that differs is deleted. */
  async noteDivergence(point: PointName, lacking: string): Promise<void> {
    await this.#note('divergence', { point: formatPoint(point), lacking });
  }

  async notePublished(metadata: ArchiveMetadata): Promise<void> {
    this.#published = metadata;
    await this.#note('store', { store: this.#options.storeName });
  }

  /** A failure does not stop the backup, because a full disk is freed only by retention, which waits for the backup. */
  async #note(name: string, note: MessageInitShape<typeof BackupNoteSchema>): Promise<boolean> {
    const { files, watch, logger } = this.#options;
    const brokers = watch.image.brokers().map(({ brokerEpoch, state }) => (state === 'fenced' ? 0 : brokerEpoch));
    const token = [...Object.values(note), ...brokers].join();
    if (this.#noted.get(name) === token) return true;
    try {
      if (!files.isSupported || !(await files.write(BackupNoteSchema, name, note))) return false;
      this.#noted.set(name, token);
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      logger.warn({ reason: error.message }, "could not note the backup's progress in the data directory");
      return false;
    }
  }
}
