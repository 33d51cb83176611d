/**
 * Checks whether the cluster may continue the backup that its store holds. It writes notes, which are small files on
 * the brokers' disks, and later collects them as evidence for `domain/backup/holds.ts`. It compares only metadata,
 * because each leader compares its own records in `uploader.ts`.
 */

import type { MessageInitShape } from '@bufbuild/protobuf';
import { type ArchiveMetadata, BackupNoteSchema } from '@fleetmq/gen/broker/archive';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { hasRemoteRecords } from '@fleetmq/metadata';
import type { ControllerCalls, MetadataWatch } from '@fleetmq/metadata/link';
import { apiVersion, DomainError, isDomainError, type Logger } from '@fleetmq/shared';
import {
  type DiskEdition,
  type Edition,
  type Hold,
  judgeEdition,
  lostStore,
  nextDiskEditions,
  olderData,
} from '../../../domain/backup/holds.ts';
import { formatPoint, type PointName } from '../../../domain/backup/names.ts';
import { archiveMetadata, hasAllContentOf, hasSameContent } from '../../../wire/backup/metadata.ts';
import type { Archive, Point } from '../../store/archive.ts';
import { ignoreDomainError } from '../../store/best-effort.ts';
import { prefetch } from '../../store/prefetch.ts';
import { remoteSpans } from '../../store/remote-objects.ts';
import type { BrokerFiles } from '../broker-files.ts';

export interface ContinuityOptions {
  readonly localId: number;
  /** The store's URL, with its endpoint if it has one. */
  readonly storeName: string;
  readonly files: BrokerFiles;
  readonly watch: MetadataWatch;
  readonly calls: ControllerCalls;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

export interface Published {
  readonly point: Point;
  readonly metadata: ArchiveMetadata;
}

export class BackupHeld extends DomainError {
  readonly hold: Hold;

  constructor(hold: Hold) {
    super('BACKUP_STORE_FAILED', hold.message);
    this.hold = hold;
  }
}

const controllerTimeoutMs = 3_000;

export class Continuity {
  readonly #options: ContinuityOptions;
  /**
   * The content and the recipients of the last write of each note, by file name. An unchanged note is not written
   * again.
   */
  readonly #noted = new Map<string, string>();
  /** The metadata of the last point that this process has written. */
  #published: ArchiveMetadata | undefined;

  constructor(options: ContinuityOptions) {
    this.#options = options;
  }

  /**
   * Checks a store in which no restore point of this cluster was found. It throws BackupHeld if the store had one
   * before, as when `backup.url` names a mount point whose disk is no longer mounted.
   */
  async assertNew(archive?: Archive): Promise<void> {
    const { files, storeName, signal } = this.#options;
    const notes = await files.readAll(BackupNoteSchema, 'store');
    if (this.#published === undefined && !notes.some(({ store }) => store === storeName)) return;
    // The note is written after the first point, so the points are proven lost only by a listing made after reading the
    // note.
    if ((await archive?.history(signal))?.newest === undefined) throw new BackupHeld(lostStore(storeName));
    throw new DomainError('NOT_AVAILABLE', 'the previous coordinator has just written its first restore point');
  }

  /** Returns whether the last point that this broker knows of was written to a different store. */
  async hasMoved(): Promise<boolean> {
    const { files, storeName } = this.#options;
    const note = await files.readLocal(BackupNoteSchema, 'store');
    return note !== undefined && note.store !== storeName;
  }

  /**
   * Throws if the store lacks the last object of a remote log. With `checksAll`, it checks every remote log, and
   * otherwise only those that were written to a different store. `backup resume` cannot override this error, because
   * the backup would then claim to have records that it lacks.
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

  /**
   * Throws BackupHeld if the point has newer metadata than this cluster, or has records that the cluster is known to
   * lack.
   */
  async assertContinues({ point, metadata }: Published): Promise<void> {
    const { files, watch, localId } = this.#options;
    for (const { point: name, lacking } of await files.readAll(BackupNoteSchema, 'divergence'))
      if (name === formatPoint(point)) throw new BackupHeld(olderData(lacking));
    const current = archiveMetadata(watch.image.snapshot(), []);
    const isKnown = [current, this.#published].some((each) => each !== undefined && hasSameContent(each, metadata));
    // A copy of this broker can have a higher metadata version just because it started later. That is harmless if the
    // topics, settings and users are the same.
    if (point.metadataVersion > watch.version && !(isKnown && point.coordinatorId === localId))
      throw await this.#newerMetadata(point.metadataVersion);
    if (isKnown) return;
    const brokers = watch.image.brokers();
    const coordinatorIds = new Set([point, ...point.diskEditions].map(({ coordinatorId }) => coordinatorId));
    const notes = (await Promise.all(Array.from(coordinatorIds, (id) => this.#editionsOf(id)))).flat();
    const hold = judgeEdition({ point, hasAllContent: hasAllContentOf(current, metadata), brokers, notes });
    if (hold !== undefined) throw new BackupHeld(hold);
  }

  /**
   * Writes the point's edition (its version of the metadata) to the brokers' notes. Returns the point's fields that
   * list each disk's edition. The method is named after the stored field `witnesses`.
   */
  async witness(
    name: PointName,
    earlier: readonly DiskEdition[],
  ): Promise<Pick<Point, 'isEditionNoted' | 'diskEditions'>> {
    const { watch, localId: coordinatorId } = this.#options;
    const brokers = watch.image.brokers();
    const isEditionNoted = await this.noteEdition(name);
    const noted = isEditionNoted ? { coordinatorId, term: name.term, edition: name.edition } : undefined;
    return { isEditionNoted, diskEditions: nextDiskEditions(earlier, brokers, noted) };
  }

  /**
   * Writes the edition to the notes. Returns whether every broker that was in service at the time of the call stored
   * it.
   */
  noteEdition({ term, edition }: PointName): Promise<boolean> {
    return this.#note(`edition-${this.#options.localId}`, { term: BigInt(term), edition: BigInt(edition) });
  }

  /**
   * Writes a note saying that the cluster lacks records of this point. The hold then survives a restart, and even the
   * deletion of the topic.
   */
  async noteDivergence(point: PointName, lacking: string): Promise<void> {
    await this.#note('divergence', { point: formatPoint(point), lacking });
  }

  async notePublished(metadata: ArchiveMetadata): Promise<void> {
    this.#published = metadata;
    await this.#note('store', { store: this.#options.storeName });
  }

  async #editionsOf(coordinatorId: number): Promise<Edition[]> {
    const notes = await this.#options.files.readAll(BackupNoteSchema, `edition-${coordinatorId}`);
    return notes.map(({ term, edition }) => ({ coordinatorId, term: Number(term), edition: Number(edition) }));
  }

  /**
   * Returns the error for a point with newer metadata than this broker has. Only the controllers know whether the whole
   * cluster is older than the backup, which causes a hold, or whether this broker merely has to catch up.
   */
  async #newerMetadata(version: number): Promise<DomainError> {
    const { calls, watch, signal } = this.#options;
    const what = `newer metadata (version ${version}) than this broker (${watch.version})`;
    const options = { signal, timeoutMs: controllerTimeoutMs, idempotent: true };
    const latest = await calls
      .unary(ControllerBrokerService.method.getClusterConfig, { version: apiVersion }, options)
      .catch(ignoreDomainError);
    if (latest && latest.metadataVersion < version) return new BackupHeld(olderData(what));
    return new DomainError('NOT_AVAILABLE', `the backup has ${what}, and waits for the controllers to send it`);
  }

  /**
   * Writes a note on all brokers in service, and returns whether that succeeded. A failure must not stop the backup: a
   * full disk is freed only by retention, and retention waits for the backup.
   */
  async #note(name: string, note: MessageInitShape<typeof BackupNoteSchema>): Promise<boolean> {
    const { files, watch, logger } = this.#options;
    const brokers = watch.image.brokers().map(({ brokerEpoch, state }) => (state === 'fenced' ? 0 : brokerEpoch));
    const token = [...Object.values(note), ...brokers].join();
    if (this.#noted.get(name) === token) return true;
    try {
      if (!(await files.write(BackupNoteSchema, name, note))) return false;
      this.#noted.set(name, token);
      return true;
    } catch (error) {
      if (!isDomainError(error)) throw error;
      logger.warn({ reason: error.message }, "could not note the backup's progress in the data directory");
      return false;
    }
  }
}
