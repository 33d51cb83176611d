/**
 * One coordinator's tenure: the positions that it continues from the newest restore point, and the points that it
 * writes. It also notices when something else writes to the same backup.
 */

import { create, equals } from '@bufbuild/protobuf';
import {
  type ArchiveDeletion,
  ArchiveDeletionSchema,
  type ArchiveIdentity,
  type ArchiveMetadata,
  ArchiveMetadataSchema,
  ArchivePointSchema,
  ArchiveWitnessSchema,
} from '@fleetmq/gen/broker/archive';
import { equalValues, type MetadataSnapshotImage } from '@fleetmq/metadata';
import { isDomainError, type Logger } from '@fleetmq/shared';
import type { History } from '../../domain/backup/history.ts';
import { formatPoint, type PointName, parsePoint } from '../../domain/backup/names.ts';
import { firstOffsetOf, keyOf, type Position, type Range } from '../../domain/backup/position.ts';
import { borrowedSpans } from '../../domain/tiering/borrowing.ts';
import { archiveMetadata } from '../../wire/backup/metadata.ts';
import { fromPlain } from '../../wire/backup/numbers.ts';
import { positionToProto } from '../../wire/backup/positions.ts';
import type { Archive, Point } from '../store/archive.ts';
import type { Continuity, Published } from './continuity.ts';

export interface TermOptions {
  readonly archive: Archive;
  readonly localId: number;
  readonly metadataVersion: number;
  /** This broker's previous term, or 0. Reusing it would reuse the names of its objects. */
  readonly previousTerm: number;
  readonly continuity: Continuity;
  /** Whether an administrator has said to continue whatever the store holds. */
  readonly isForced: boolean;
  readonly logger: Logger;
}

/** A term's remainder is its broker's, so two brokers that begin at once never write the same names. It is a prime. */
const termStride = 997;

export class Term {
  readonly term: number;
  /** The positions of all uploads so far, including those that no point has yet. */
  positions: ReadonlyMap<string, Position>;
  /** The time of the latest round. */
  timeMs: number;
  /** The time before which everything is in the store, or 0. */
  completeMs: number;
  /** The time of the oldest point that the term found. */
  readonly startedMs: number | undefined;
  readonly #options: TermOptions;
  readonly #parent: PointName | undefined;
  /** The newest point that the store should have, which is later than `#published` if that is unreadable. */
  #newest: PointName | undefined;
  /** The last point whose write began. A write that seemed to fail can have succeeded. */
  #attempted: PointName | undefined;
  #published: Published | undefined;
  #round: number;
  /** Whether the next point needs a new edition, as it does after a series has ended. */
  #hasBreak = false;
  #damaged: readonly Range[] = [];
  /** Set by `repair`, which may be called while a point is being written. */
  #needsEdition = false;

  private constructor(options: TermOptions, { newest, points }: History, published: Published | undefined) {
    this.#options = options;
    this.#newest = newest;
    this.#published = published;
    this.#parent = published?.point;
    this.#round = newest?.round ?? 0;
    const least = Math.max(options.metadataVersion, (newest?.term ?? 0) + 1, options.previousTerm + 1);
    this.term = Math.ceil(least / termStride) * termStride + (options.localId % termStride);
    this.positions = published?.point.positions ?? new Map();
    this.timeMs = published?.point.timeMs ?? 0;
    this.completeMs =
      points.findLast(({ isComplete, round }) => isComplete && round <= (published?.point.round ?? 0))?.timeMs ?? 0;
    this.startedMs = points[0]?.timeMs;
  }

  /** Continues from the newest point that can be read. Rejects with BackupHeld if the cluster must not. */
  static async begin(options: TermOptions, signal: AbortSignal): Promise<Term> {
    const { archive, continuity, isForced, logger } = options;
    const history = await archive.history(signal);
    let published: Published | undefined;
    for (const name of history.points.toReversed()) {
      try {
        published = {
          point: await archive.readPoint(name, signal),
          metadata: await archive.readMetadata(name, signal),
        };
        break;
      } catch (error) {
        if (!isDomainError(error) || error.code !== 'BACKUP_CORRUPT') throw error;
        logger.warn({ reason: error.message }, 'skipping an unreadable restore point');
      }
    }
    await continuity.assertHasRemoteLogs(archive, isForced && history.newest === undefined, signal);
    if (!isForced && history.newest === undefined) await continuity.assertNew(archive);
    if (!isForced && published !== undefined) await continuity.assertContinues(published);
    // A term that wrote no point, such as that of a copy of this cluster, may still have uploaded objects.
    const announced = new TextDecoder().decode(await archive.store.get(archive.termKey, signal));
    const previousTerm = Math.max(options.previousTerm, /^\d{1,11}$/.test(announced) ? Number(announced) : 0);
    const term = new Term({ ...options, previousTerm }, history, published);
    await term.#announce(signal);
    return term;
  }

  /** The newest point that this term has written or continues. */
  get point(): Point | undefined {
    return this.#published?.point;
  }

  get metadata(): ArchiveMetadata | undefined {
    return this.#published?.metadata;
  }

  /** Has the next round upload the metadata again, and start a new series for each of these ranges. */
  repair(damaged: readonly Range[]): void {
    this.#damaged = damaged;
    this.#needsEdition = true;
  }

  /** Returns the positions that the next round continues. */
  intactPositions(): ReadonlyMap<string, Position> {
    this.#hasBreak ||= this.#needsEdition;
    this.#needsEdition = false;
    const positions = new Map(this.positions);
    for (const range of this.#damaged) {
      if (positions.get(keyOf(range))?.series === range.series) positions.delete(keyOf(range));
    }
    return positions;
  }

  /** Returns the number of the next round. */
  nextRound(): number {
    return ++this.#round;
  }

  /** Returns false if another coordinator has written the store's newest point, or the store has lost points. */
  async isCurrent(signal: AbortSignal): Promise<boolean> {
    const { archive, logger } = this.#options;
    // Other files that sort first, such as those that a file manager leaves, must not hide the points.
    const [listed] = await archive.list('points', parsePoint, signal, { prefix: '9', limit: 1 });
    const [found, expected, attempted] = [listed, this.#newest, this.#attempted].map(
      (each) => each && formatPoint(each),
    );
    if (found !== expected && (found === undefined || found !== attempted)) {
      if (found !== undefined && expected !== undefined && found > expected)
        logger.error(
          {},
          'the store has lost the latest restore points, so the backup continues from what it still has',
        );
      return false;
    }
    this.#newest = listed;
    // An earlier coordinator's announcement may have replaced this one's, and the other brokers then refuse to upload.
    // So do the leaders that copy borrowed objects, even if the cluster is idle.
    const isUploading = ({ behindSinceMs, remote }: Position): boolean =>
      behindSinceMs !== 0 || borrowedSpans(remote).length > 0;
    if ([...this.positions.values()].some(isUploading)) await this.#announce(signal);
    return true;
  }

  #announce(signal: AbortSignal): Promise<void> {
    const { store, termKey } = this.#options.archive;
    return store.put(termKey, [new TextEncoder().encode(String(this.term))], signal);
  }

  advance(positions: ReadonlyMap<string, Position>, timeMs: number): void {
    for (const [key, { series }] of this.positions)
      this.#hasBreak ||= series !== 0 && positions.get(key)?.series !== series;
    this.positions = positions;
    this.timeMs = timeMs;
  }

  /** Records that the store has everything up to the time of the latest round, and returns that time. */
  markComplete(): number {
    this.completeMs = this.timeMs;
    return this.completeMs;
  }

  /** Returns the metadata of the next point. Deleted topics are listed until `oldestMs`. */
  nextMetadata(
    snapshot: MetadataSnapshotImage,
    identity: ArchiveIdentity | undefined,
    oldestMs: number,
  ): ArchiveMetadata {
    const deletions = this.#deletions(snapshot).filter(({ timeMs }) => timeMs >= oldestMs);
    return { ...archiveMetadata(snapshot, deletions), ...(identity && { identity }) };
  }

  /** Whether the point of the latest round would only repeat the last one. */
  repeats(metadata: ArchiveMetadata, isComplete: boolean): boolean {
    const last = this.point?.positions;
    // Two idle copies of a cluster would otherwise replace each other's points forever.
    const term = this.point?.coordinatorId === this.#options.localId ? this.point.term : this.term;
    if (this.#sameEdition(metadata, isComplete, term) === undefined || last?.size !== this.positions.size) return false;
    return [...this.positions].every(([key, position]) => equalValues(position, last.get(key)));
  }

  /** Writes the point of the latest round. */
  async publish(
    metadata: ArchiveMetadata,
    metadataVersion: number,
    isComplete: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { archive, continuity, localId: coordinatorId } = this.#options;
    const { term, positions, timeMs } = this;
    const edition = this.#sameEdition(metadata, isComplete) ?? this.#round;
    const isSame = edition !== this.#round;
    const parent = { parentTerm: this.#parent?.term ?? 0, parentRound: this.#parent?.round ?? 0 };
    const name = { term, round: this.#round, ...parent, edition, timeMs, isComplete };
    // A write that fails may still land, and expiry relies on no later point having an older edition.
    this.#hasBreak ||= !isSame;
    if (!isSame) await archive.write(ArchiveMetadataSchema, archive.metadataKey(name), metadata, signal);
    // The disks that a forced term finds in the last point are those of the history that it replaces.
    const isReplacing = this.#options.isForced && this.point === this.#parent;
    const noted = await continuity.witness(name, isReplacing ? [] : (this.point?.diskEditions ?? []));
    const message = {
      coordinatorId,
      metadataVersion: BigInt(metadataVersion),
      positions: Array.from(positions.values(), positionToProto),
      editionNoted: noted.isEditionNoted,
      witnesses: noted.diskEditions.map((each) => fromPlain(ArchiveWitnessSchema, each)),
    };
    this.#attempted = name;
    await archive.write(ArchivePointSchema, archive.keyOf('points', formatPoint(name)), message, signal);
    this.#published = { point: { ...name, coordinatorId, metadataVersion, positions, ...noted }, metadata };
    this.#newest = name;
    this.#hasBreak = false;
    await continuity.notePublished(metadata);
  }

  /** Returns the last point's edition, unless the next needs a new one, which keeps both from being thinned out. */
  #sameEdition(metadata: ArchiveMetadata, isComplete: boolean, term: number = this.term): number | undefined {
    const last = this.#published;
    if (last?.point.term !== term || last.point.isComplete !== isComplete || this.#hasBreak) return undefined;
    return equals(ArchiveMetadataSchema, last.metadata, metadata) ? last.point.edition : undefined;
  }

  #deletions({ topics }: MetadataSnapshotImage): ArchiveDeletion[] {
    if (this.#published === undefined) return [];
    const { point, metadata } = this.#published;
    const remaining = new Set<string>(topics.map(({ topicId }) => topicId));
    const gone = metadata.topics.flatMap(({ state }) => (state && !remaining.has(state.topicId) ? [state] : []));
    const counts = gone.length === 0 ? undefined : offsetCounts(point);
    const when = { round: BigInt(point.round), timeMs: BigInt(point.timeMs) };
    return [
      ...metadata.deletions,
      ...gone.map(({ name, topicId, partitionCount }) => {
        const offsetCount = BigInt(counts?.get(topicId) ?? 0);
        return create(ArchiveDeletionSchema, { name, topicId, partitionCount, offsetCount, ...when });
      }),
    ];
  }
}

/** Returns the number of offsets that a point restores, by topic ID. */
export function offsetCounts({ positions }: Point): Map<string, number> {
  const counts = new Map<string, number>();
  for (const position of positions.values()) {
    const { topicId, cutOffset } = position;
    counts.set(topicId, (counts.get(topicId) ?? 0) + cutOffset - firstOffsetOf(position));
  }
  return counts;
}
