/**
 * One coordinator's tenure: the positions that it continues from the newest restore point, and the points that it
 * writes. It also notices when something else writes to the same backup.
 */
import { create, equals } from '@bufbuild/protobuf';
import {
  type ArchiveDeletion,
  ArchiveDeletionSchema,
  type ArchiveMetadata,
  ArchiveMetadataSchema,
  ArchivePointSchema,
  ArchivePositionSchema,
} from '@fleetmq/gen/broker/archive';
import type { MetadataSnapshotImage } from '@fleetmq/metadata';
import { DomainError, isDomainError, type Logger } from '@fleetmq/shared';
import { formatPoint, type PointName, parsePoint } from '../../domain/backup/names.ts';
import { keyOf, type Position, type Range } from '../../domain/backup/position.ts';
import { archiveMetadata } from '../../wire/backup/metadata.ts';
import { fromPlain } from '../../wire/backup/numbers.ts';
import type { Archive, Point } from './archive.ts';

export interface TermOptions {
  readonly archive: Archive;
  readonly localId: number;
  readonly metadataVersion: number;
  /** This broker's previous term, or 0. Reusing it would reuse the names of its objects. */
  readonly previousTerm: number;
  readonly logger: Logger;
}

interface Published {
  readonly point: Point;
  readonly metadata: ArchiveMetadata;
}

export class Term {
  readonly term: number;
  /** The positions of all uploads so far, including those that no point has yet. */
  positions: ReadonlyMap<string, Position>;
  /** The time of the latest round. */
  timeMs: number;
  /** The time of the newest complete point, or 0. */
  completeMs: number;
  readonly #options: TermOptions;
  readonly #parent: PointName | undefined;
  /** The newest point that the store should have, which is later than `#published` if that is unreadable. */
  #newest: PointName | undefined;
  #published: Published | undefined;
  #round: number;
  /** Whether the next point needs a new edition, as it does after a series has ended. */
  #hasBreak = false;
  #damaged: readonly Range[] = [];
  /** Set by `repair`, which may be called while a point is being written. */
  #needsEdition = false;

  private constructor(
    options: TermOptions,
    newest: PointName | undefined,
    published: Published | undefined,
    completeMs: number,
  ) {
    this.#options = options;
    this.#newest = newest;
    this.#published = published;
    this.#parent = published?.point;
    this.#round = newest?.round ?? 0;
    this.term = Math.max(options.metadataVersion, (newest?.term ?? 0) + 1, options.previousTerm + 1);
    this.positions = published?.point.positions ?? new Map();
    this.timeMs = published?.point.timeMs ?? 0;
    this.completeMs = completeMs;
  }

  /** Continues from the newest point that can be read. */
  static async begin(options: TermOptions, signal: AbortSignal): Promise<Term> {
    const { archive, metadataVersion, logger } = options;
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
    if (published !== undefined && published.point.metadataVersion > metadataVersion) {
      const text = `the backup has newer metadata (version ${published.point.metadataVersion}) than this broker (${metadataVersion}). ${copyAdvice}`;
      throw new DomainError('BACKUP_STORE_FAILED', text);
    }
    const completeMs = history.points.findLast(
      ({ isComplete, round }) => isComplete && round <= (published?.point.round ?? 0),
    )?.timeMs;
    const term = new Term(options, history.newest, published, completeMs ?? 0);
    await term.#announce(signal);
    return term;
  }

  /** The newest point that this term has written or continues. */
  get point(): Point | undefined {
    return this.#published?.point;
  }

  get hasPublished(): boolean {
    return this.point?.term === this.term;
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

  /**
   * Checks the store's newest point. `superseded` means that a later coordinator wrote it, or that the store has lost
   * points, and `twin` that another process with this broker's ID wrote it.
   */
  async check(signal: AbortSignal): Promise<'current' | 'superseded' | 'twin'> {
    const state = await this.#compare(signal);
    // An earlier coordinator's announcement may have replaced this one's, and the other brokers then refuse to upload.
    const isBehind = [...this.positions.values()].some(({ behindSinceMs }) => behindSinceMs !== 0);
    if (state === 'current' && isBehind) await this.#announce(signal);
    return state;
  }

  #announce(signal: AbortSignal): Promise<void> {
    const { store, termKey } = this.#options.archive;
    return store.put(termKey, [new TextEncoder().encode(String(this.term))], signal);
  }

  async #compare(signal: AbortSignal): Promise<'current' | 'superseded' | 'twin'> {
    const { archive, localId, logger } = this.#options;
    // Other files that sort first, such as those that a file manager leaves, must not hide the points.
    const [newest] = await archive.list('points', parsePoint, signal, { prefix: '9', limit: 1 });
    const expected = this.#newest;
    if (newest?.term === expected?.term && newest?.round === expected?.round) return 'current';
    const isLater =
      newest !== undefined &&
      (newest.term > (expected?.term ?? 0) || (newest.term === expected?.term && newest.round > expected.round));
    if (!isLater) {
      logger.error({}, 'the store has lost the latest restore points, so the backup continues from what it still has');
      return 'superseded';
    }
    // A write that seemed to fail can have succeeded.
    if (newest.term === this.term && newest.round <= this.#round) return 'current';
    return (await archive.readPoint(newest, signal)).coordinatorId === localId ? 'twin' : 'superseded';
  }

  advance(positions: ReadonlyMap<string, Position>, timeMs: number): void {
    for (const [key, { series }] of this.positions)
      this.#hasBreak ||= series !== 0 && positions.get(key)?.series !== series;
    this.positions = positions;
    this.timeMs = timeMs;
  }

  /** Writes the point of the latest round. Deleted topics are listed until `oldestMs`. */
  async publish(
    snapshot: MetadataSnapshotImage,
    isComplete: boolean,
    oldestMs: number,
    signal: AbortSignal,
  ): Promise<void> {
    const { archive, localId: coordinatorId } = this.#options;
    const { term, positions, timeMs } = this;
    const last = this.#published;
    const metadata = archiveMetadata(
      snapshot,
      this.#deletions(snapshot).filter((each) => each.timeMs >= oldestMs),
    );
    // A new edition keeps this point and the previous one from being thinned out.
    const isSame =
      last?.point.term === term &&
      last.point.isComplete === isComplete &&
      !this.#hasBreak &&
      equals(ArchiveMetadataSchema, last.metadata, metadata);
    const edition = isSame ? last.point.edition : this.#round;
    const parent = { parentTerm: this.#parent?.term ?? 0, parentRound: this.#parent?.round ?? 0 };
    const name = { term, round: this.#round, ...parent, edition, timeMs, isComplete };
    // A write that fails may still land, and expiry relies on no later point having an older edition.
    this.#hasBreak ||= !isSame;
    if (!isSame) await archive.write(ArchiveMetadataSchema, archive.metadataKey(name), metadata, signal);
    const message = {
      coordinatorId,
      metadataVersion: BigInt(snapshot.version),
      positions: Array.from(positions.values(), (position) => fromPlain(ArchivePositionSchema, position)),
    };
    await archive.write(ArchivePointSchema, archive.keyOf('points', formatPoint(name)), message, signal);
    this.#published = { point: { ...name, coordinatorId, metadataVersion: snapshot.version, positions }, metadata };
    this.#newest = name;
    this.#hasBreak = false;
    if (isComplete) this.completeMs = timeMs;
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

export const copyAdvice: string =
  'If this is a copy of a cluster, or was started from an older copy of its disks, give it a backup.url of its own';

/** Returns the number of offsets that a point restores, by topic ID. */
export function offsetCounts({ positions }: Point): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { topicId, startOffset, cutOffset } of positions.values()) {
    counts.set(topicId, (counts.get(topicId) ?? 0) + cutOffset - startOffset);
  }
  return counts;
}
