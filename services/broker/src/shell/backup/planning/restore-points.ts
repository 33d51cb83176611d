/**
 * Chooses the two restore points around the requested time, and the topics that existed then. For example, with points at
 * 10:00 and 10:05, a restore to 10:02 takes its metadata from the first, and its last records from the second.
 */
import { equals } from '@bufbuild/protobuf';
import { type ArchiveMetadata, ArchiveMetadataSchema, type ArchiveTopic } from '@fleetmq/gen/broker/archive';
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { PointName } from '../../../domain/backup/names.ts';
import { clockToleranceMs, nextSetBack, type PointAt } from '../../../domain/backup/point-times.ts';
import type { Point } from '../../store/archive.ts';
import { type ClusterBackup, formatTime } from '../catalog.ts';

export interface ChosenPoints {
  /** The point that precedes `after`, apart from any that are dated ahead. It is undefined if `after` is the first. */
  readonly before: Point | undefined;
  readonly after: Point;
  /** The latest time at which `after` can have been written. */
  readonly writtenByMs: number;
  /** The time at which the records are cut off. It is Infinity if the restore takes everything up to `after`. */
  readonly timeMs: number;
  /** The metadata of the last point at or before `timeMs`. */
  readonly metadata: ArchiveMetadata;
  /**
   * The topics that were created between the two points. If such a topic has records from before `timeMs`, it already
   * existed at that time.
   */
  readonly newTopics: readonly ArchiveTopic[];
  /**
   * Whether the metadata changed between the points. The backup does not say when, so the restore may lack a change
   * made before `timeMs`.
   */
  readonly hasLaterChanges: boolean;
  /** The topics of `after`, if the restore ends before that point. */
  readonly laterTopics?: readonly ArchiveTopic[];
}

/**
 * Chooses the points for one topic, or for the whole cluster if `topic` is empty. If the topic had been deleted by the
 * requested time, this chooses the last point that still had it. Remarks for the operator are added to `notes`.
 */
export async function choosePoints(
  backup: ClusterBackup,
  { topic, timeMs, nowMs }: { readonly topic: string; readonly timeMs: number | undefined; readonly nowMs: number },
  notes: string[],
  signal: AbortSignal,
): Promise<ChosenPoints> {
  const { archive, history, newest } = backup;
  if (timeMs !== undefined && timeMs < history.firstMs) {
    const text = `the backup of cluster ${archive.clusterId} starts at ${formatTime(history.firstMs)}, after ${formatTime(timeMs)}`;
    throw new DomainError('BACKUP_NOT_FOUND', text);
  }
  const names = timeMs === undefined ? endingIn(backup, newest) : choosePoint(backup, timeMs, nowMs, notes);
  const chosen = await load(backup, names, timeMs, signal);
  if (topic === '') return chosen;

  const { deletions, topics } = await archive.readMetadata(chosen.after, signal);
  const deleted = deletions.findLast(({ name }) => name === topic);
  const existed = chosen.metadata.topics.find(({ state }) => state?.name === topic);
  const isLive = topics.some(({ state }) =>
    existed ? state?.topicId === existed.state?.topicId : state?.name === topic,
  );
  // The time that the note below advises must select the deleted topic even if a wrong clock has dated it.
  if (isLive && timeMs !== Number(deleted?.timeMs)) {
    if (deleted !== undefined) {
      notes.push(
        `An earlier topic named ${topic} was deleted. To restore that one instead, restore to ${formatTime(Number(deleted.timeMs))}.`,
      );
    }
    return chosen;
  }
  const last = deleted && history.points.find(({ round }) => round === Number(deleted.round));
  if (last === undefined) {
    throw new DomainError(
      'BACKUP_NOT_FOUND',
      `the backup of cluster ${archive.clusterId} has no topic ${topic} at that time`,
    );
  }
  notes.push(`Topic ${topic} was deleted soon after ${formatTime(last.timeMs)}.`);
  return await load(backup, endingIn(backup, last), undefined, signal);
}

function endingIn({ history }: ClusterBackup, point: PointName): PointAt {
  return { point, before: history.previous(point), writtenByMs: point.timeMs, wasBehind: false };
}

/** Returns the points for a restore to `timeMs`, and notes if it cannot end at exactly that time. */
function choosePoint({ history, newest }: ClusterBackup, timeMs: number, nowMs: number, notes: string[]): PointAt {
  const found = history.at(timeMs, nowMs);
  const { point, before, wasBehind } = found;
  const setBack = nextSetBack(history.points, before !== undefined && timeMs < point.timeMs ? before : point);
  if (timeMs > point.timeMs) notes.push(`The backup ends at ${formatTime(newest.timeMs)}, before the requested time.`);
  if (wasBehind) notes.push("The backup's clock may have been behind at that time, so later records may be included.");
  if (setBack !== undefined) {
    const [from, to] = [formatTime((history.previous(setBack) as PointName).timeMs), formatTime(setBack.timeMs)];
    const effect =
      setBack.round <= point.round
        ? 'The restore may include records from after the requested time.'
        : 'If it was already ahead at the requested time, the restore lacks records from before that time. A restore without a time has them all.';
    notes.push(`The backup's clock was later set back from ${from} to ${to}. ${effect}`);
  } else if (found.writtenByMs > Math.max(timeMs, nowMs + clockToleranceMs)) {
    notes.push(
      `The next restore point is dated ${formatTime(point.timeMs)}, which is in the future, so the restore may lack records from before the requested time. A restore without a time has them all.`,
    );
  }
  return found;
}

async function load(
  { archive, history }: ClusterBackup,
  { point: name, before: previous, writtenByMs }: PointAt,
  wantedMs: number | undefined,
  signal: AbortSignal,
): Promise<ChosenPoints> {
  /**
   * Extends the error for a corrupt object with an earlier time to restore to. `usable` selects the points that do not
   * need that object.
   */
  const advise =
    (usable: (point: PointName) => boolean) =>
    (error: unknown): never => {
      const earlier = history.points.findLast(usable);
      if (!isDomainError(error) || error.code !== 'BACKUP_CORRUPT' || earlier === undefined) throw error;
      throw new DomainError('BACKUP_CORRUPT', `${error.message}: restore to ${formatTime(earlier.timeMs)} or earlier`);
    };
  const readPoint = (point: PointName): Promise<Point> =>
    archive.readPoint(point, signal).catch(advise(({ round }) => round < point.round));
  const readMetadata = (point: PointName): Promise<ArchiveMetadata> =>
    archive.readMetadata(point, signal).catch(advise(({ round }) => round < point.edition));
  const after = await readPoint(name);
  const before = previous && (await readPoint(previous));
  const later = await readMetadata(name);
  if (before === undefined || wantedMs === undefined || wantedMs >= after.timeMs) {
    return {
      before,
      after,
      writtenByMs,
      timeMs: Number.POSITIVE_INFINITY,
      metadata: later,
      newTopics: [],
      hasLaterChanges: false,
    };
  }
  const metadata = await readMetadata(before);
  const hasLaterChanges = !equals(ArchiveMetadataSchema, metadata, later);
  // Topics get their later partition count, because a partition added between the points may have records from before the time.
  const counts = new Map(later.topics.map(({ state }) => [state?.topicId, state?.partitionCount]));
  for (const { state } of metadata.topics) {
    if (state !== undefined) state.partitionCount = counts.get(state.topicId) ?? state.partitionCount;
  }
  const names = new Set(metadata.topics.map(({ state }) => state?.name));
  return {
    before,
    after,
    writtenByMs,
    timeMs: wantedMs,
    metadata,
    hasLaterChanges,
    laterTopics: later.topics,
    newTopics: later.topics.filter(({ state }) => !names.has(state?.name)),
  };
}
