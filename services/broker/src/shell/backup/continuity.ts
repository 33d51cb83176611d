/**
 * Collects the evidence by which `domain/backup/holds.ts` decides whether a cluster may continue what its store holds, and keeps
 * the notes on the brokers' disks. The leaders compare the records.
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
} from '../../domain/backup/holds.ts';
import { formatPoint, type PointName } from '../../domain/backup/names.ts';
import { archiveMetadata, hasAllContentOf, hasSameContent } from '../../wire/backup/metadata.ts';
import type { Archive, Point } from '../store/archive.ts';
import { ignoreDomainError } from '../store/best-effort.ts';
import { prefetch } from '../store/prefetch.ts';
import { remoteSpans } from '../store/remote-objects.ts';
import type { BrokerFiles } from './broker-files.ts';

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
  /** By file, what was last noted on which brokers. */
  readonly #noted = new Map<string, string>();
  /** The metadata of this process's last point. */
  #published: ArchiveMetadata | undefined;

  constructor(options: ContinuityOptions) {
    this.#options = options;
  }

  /** Throws BackupHeld if the store, which has no restore point of this cluster, has had one. */
  async assertNew(archive?: Archive): Promise<void> {
    const { files, storeName, signal } = this.#options;
    const notes = await files.readAll(BackupNoteSchema, 'store');
    if (this.#published === undefined && !notes.some(({ store }) => store === storeName)) return;
    // The note follows the point, so only a listing after it shows that the point is lost.
    if ((await archive?.history(signal))?.newest === undefined) throw new BackupHeld(lostStore(storeName));
    throw new DomainError('NOT_AVAILABLE', 'the previous coordinator has just written its first restore point');
  }

  /** Whether this broker's last point was in another store. */
  async hasMoved(): Promise<boolean> {
    const { files, storeName } = this.#options;
    const note = await files.readLocal(BackupNoteSchema, 'store');
    return note !== undefined && note.store !== storeName;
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
      if (name === formatPoint(point)) throw new BackupHeld(olderData(lacking));
    const current = archiveMetadata(watch.image.snapshot(), []);
    const isKnown = [current, this.#published].some((each) => each !== undefined && hasSameContent(each, metadata));
    // A copy of this broker has higher versions merely because it started later.
    if (point.metadataVersion > watch.version && !(isKnown && point.coordinatorId === localId))
      throw await this.#newerMetadata(point.metadataVersion);
    if (isKnown) return;
    const brokers = watch.image.brokers();
    const coordinatorIds = new Set([point, ...point.diskEditions].map(({ coordinatorId }) => coordinatorId));
    const notes = (await Promise.all(Array.from(coordinatorIds, (id) => this.#editionsOf(id)))).flat();
    const hold = judgeEdition({ point, hasAllContent: hasAllContentOf(current, metadata), brokers, notes });
    if (hold !== undefined) throw new BackupHeld(hold);
  }

  /** Notes the point's edition, and returns what the point says about that. */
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

  /** Returns whether all brokers that are in service at the call have noted it. */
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

  async #editionsOf(coordinatorId: number): Promise<Edition[]> {
    const notes = await this.#options.files.readAll(BackupNoteSchema, `edition-${coordinatorId}`);
    return notes.map(({ term, edition }) => ({ coordinatorId, term: Number(term), edition: Number(edition) }));
  }

  /** Only the controllers know whether the whole cluster is behind the backup, or merely this broker. */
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
