/**
 * A term is the period in which one coordinator writes to the backup. It continues the positions of the newest restore
 * point, writes further points, and notices when another coordinator has written to the same backup.
 *
 * Invariants: a term has a higher number than every term that it found in the store, and it writes at most one point
 * per round, so no point is ever overwritten.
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
import { assert, isDomainError, type Logger } from '@fleetmq/shared';
import type { History } from '../../../domain/backup/history.ts';
import { formatPoint, type PointName, parsePoint } from '../../../domain/backup/names.ts';
import { clockToleranceMs } from '../../../domain/backup/point-times.ts';
import { firstOffsetOf, keyOf, type Position, type Range } from '../../../domain/backup/position.ts';
import { borrowedSpans } from '../../../domain/tiering/borrowing.ts';
import { archiveMetadata } from '../../../wire/backup/metadata.ts';
import { fromPlain } from '../../../wire/backup/numbers.ts';
import { positionToProto } from '../../../wire/backup/positions.ts';
import type { Archive, Point } from '../../store/archive.ts';
import type { Continuity, Published } from '../continuity/continuity.ts';

export interface TermOptions {
  readonly archive: Archive;
  readonly localId: number;
  readonly metadataVersion: number;
  /** The number of this broker's previous term, or 0. The new term must not reuse it, or object names would collide. */
  readonly previousTerm: number;
  readonly continuity: Continuity;
  /** Whether an administrator has overridden a hold, so that the term begins whatever the store has. */
  readonly isForced: boolean;
  readonly logger: Logger;
}

/**
 * The spacing of term numbers. A term's number is a multiple of this prime, plus the broker's ID modulo the prime. For
 * example, if brokers 1 and 2 begin a term at the same time, they choose 997 + 1 and 997 + 2, so their objects never
 * have the same name.
 */
const termStride = 997;

export class Term {
  readonly term: number;
  /** The positions after all uploads so far, including uploads that no point refers to yet. */
  positions: ReadonlyMap<string, Position>;
  /** The wall-clock time at which the latest round began to read the watermarks. */
  timeMs: number;
  /** Everything that was committed before this time is in the store. It is 0 if no round has ever been complete. */
  completeMs: number;
  /** The time of the oldest point that was in the store when the term began. */
  readonly startedMs: number | undefined;
  readonly #options: TermOptions;
  readonly #parent: PointName | undefined;
  /**
   * The newest point that the store is expected to have. If that point is unreadable, `#published` is an earlier one.
   */
  #newest: PointName | undefined;
  /** The last point that this term tried to write. It may be in the store even if the write seemed to fail. */
  #attempted: PointName | undefined;
  #published: Published | undefined;
  #round: number;
  /**
   * Whether the next point must start a new edition (write its own metadata object) even if the metadata is unchanged.
   * That is needed after a series has ended, for example.
   */
  #hasBreak = false;
  #damaged: readonly Range[] = [];
  /**
   * Whether `repair` has requested a new edition. It cannot set `#hasBreak` directly, because a concurrent `publish`
   * would clear that.
   */
  #needsEdition = false;

  private constructor(options: TermOptions, { newest, points }: History, published: Published | undefined) {
    this.#options = options;
    this.#newest = newest;
    this.#published = published;
    this.#parent = published?.point;
    this.#round = newest?.round ?? 0;
    const least = Math.max(options.metadataVersion, (newest?.term ?? 0) + 1, options.previousTerm + 1);
    this.term = Math.ceil(least / termStride) * termStride + (options.localId % termStride);
    assert(this.term > Math.max(newest?.term ?? 0, options.previousTerm), `term ${this.term} was used before`);
    this.positions = published?.point.positions ?? new Map();
    this.timeMs = published?.point.timeMs ?? 0;
    this.completeMs =
      points.findLast(({ isComplete, round }) => isComplete && round <= (published?.point.round ?? 0))?.timeMs ?? 0;
    this.startedMs = points[0]?.timeMs;
  }

  /**
   * Begins a term from the newest point that can be read. It rejects with BackupHeld if the cluster must not continue
   * from that point.
   */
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
    // The number must also exceed the last announced one. That term may have uploaded objects without writing a point,
    // for example if it belonged to a copy of this cluster.
    const announced = new TextDecoder().decode(await archive.store.get(archive.termKey, signal));
    const previousTerm = Math.max(options.previousTerm, /^\d{1,11}$/.test(announced) ? Number(announced) : 0);
    const term = new Term({ ...options, previousTerm }, history, published);
    await term.#announce(signal);
    return term;
  }

  /** The newest point that this term has written, or before that the point from which it began. */
  get point(): Point | undefined {
    return this.#published?.point;
  }

  get metadata(): ArchiveMetadata | undefined {
    return this.#published?.metadata;
  }

  /** Makes the next round upload the metadata again, and start a new series for the partition of each damaged range. */
  repair(damaged: readonly Range[]): void {
    this.#damaged = damaged;
    this.#needsEdition = true;
  }

  /**
   * Returns the positions from which the next round continues. It leaves out any series that is known to be damaged.
   */
  intactPositions(): ReadonlyMap<string, Position> {
    this.#hasBreak ||= this.#needsEdition;
    this.#needsEdition = false;
    const positions = new Map(this.positions);
    for (const range of this.#damaged) {
      if (positions.get(keyOf(range))?.series === range.series) positions.delete(keyOf(range));
    }
    return positions;
  }

  /** Advances to the next round, and returns its number. */
  nextRound(): number {
    return ++this.#round;
  }

  /**
   * Checks that the store's newest point is the one that this term expects. It returns false if another coordinator has
   * written a newer point, or if the store has lost points.
   */
  async isCurrent(signal: AbortSignal): Promise<boolean> {
    const { archive, logger } = this.#options;
    // The name of every point starts with 9. The prefix skips other files that would sort first, such as `.DS_Store`.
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
    // A deposed coordinator's late write may have overwritten the `term` object. The other brokers would then refuse to
    // upload or to copy borrowed objects, so it is written again while any such work remains.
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

  /**
   * Returns the metadata for the next point. A deleted topic stays listed until the last point that has its records is
   * older than `oldestMs`. A deletion that is dated after `horizonMs` gets that time, so that it expires too.
   */
  nextMetadata(
    snapshot: MetadataSnapshotImage,
    identity: ArchiveIdentity,
    oldestMs: number,
    horizonMs: number,
  ): ArchiveMetadata {
    const deletions = this.#deletions(snapshot)
      .filter(({ timeMs }) => timeMs >= oldestMs)
      .map((each) => (each.timeMs > horizonMs + clockToleranceMs ? { ...each, timeMs: BigInt(horizonMs) } : each));
    return { ...archiveMetadata(snapshot, deletions), identity };
  }

  /** Returns whether the point of the latest round would have the same content as the last point. */
  repeats(metadata: ArchiveMetadata, isComplete: boolean): boolean {
    const last = this.point?.positions;
    // The last point may be from another term, provided that a broker with this ID wrote it. Otherwise, two idle copies
    // of a cluster would keep replacing each other's points.
    const term = this.point?.coordinatorId === this.#options.localId ? this.point.term : this.term;
    if (this.#sameEdition(metadata, isComplete, term) === undefined || last?.size !== this.positions.size) return false;
    return [...this.positions].every(([key, position]) => equalValues(position, last.get(key)));
  }

  /** Writes the point of the latest round, preceded by its metadata if the point starts a new edition. */
  async publish(
    metadata: ArchiveMetadata,
    metadataVersion: number,
    isComplete: boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { archive, continuity, localId: coordinatorId } = this.#options;
    const { term, positions, timeMs } = this;
    assert(this.#attempted?.round !== this.#round, `round ${this.#round} of the backup wrote two points`);
    const edition = this.#sameEdition(metadata, isComplete) ?? this.#round;
    const isSame = edition !== this.#round;
    const parent = { parentTerm: this.#parent?.term ?? 0, parentRound: this.#parent?.round ?? 0 };
    const name = { term, round: this.#round, ...parent, edition, timeMs, isComplete };
    // If this write fails, the point may still arrive. The next point must then start a new edition too, because expiry
    // relies on editions never decreasing.
    this.#hasBreak ||= !isSame;
    if (!isSame) await archive.write(ArchiveMetadataSchema, archive.metadataKey(name), metadata, signal);
    // After an overridden hold, the first point drops the earlier list of each disk's edition, because that list
    // belongs to the replaced history.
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

  /**
   * Returns the last point's edition if the next point can share it, and otherwise undefined. When expiry thins out old
   * points, it keeps those on both sides of a change of edition.
   */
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

/** Returns how many offsets of each topic a point would restore, by topic ID. */
export function offsetCounts({ positions }: Point): Map<string, number> {
  const counts = new Map<string, number>();
  for (const position of positions.values()) {
    const { topicId, cutOffset } = position;
    counts.set(topicId, (counts.get(topicId) ?? 0) + cutOffset - firstOffsetOf(position));
  }
  return counts;
}
