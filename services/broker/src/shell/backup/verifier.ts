/**
 * Verifies a backup in two steps. First it reads every object and checks its checksums. Then it checks that no offset is
 * missing from the oldest restore point, from the newest, or from the last point of each deleted topic. Expiry continues
 * meanwhile, so an object that is deleted after it was listed is not reported.
 */
import { ArchiveMetadataSchema, ArchivePointSchema } from '@fleetmq/gen/broker/archive';
import { DomainError, isDomainError } from '@fleetmq/shared';
import {
  type ChunkName,
  formatPoint,
  type PointName,
  parseChunk,
  parsePoint,
  parseStamp,
  type Stamp,
} from '../../domain/backup/names.ts';
import { type Range, rangeOf, withNewestCopies, withoutRemote } from '../../domain/backup/position.ts';
import { openEnvelope } from '../../wire/backup/envelope.ts';
import type { Archive, Directory, Point } from '../store/archive.ts';
import { ObjectFailure, type StoredObject } from '../store/object-store.ts';
import { prefetch } from '../store/prefetch.ts';
import { intactPrefix, readRanges } from '../store/range-reader.ts';
import { remoteSpans } from '../store/remote-objects.ts';
import { type ClusterBackup, unreadable } from './catalog.ts';
import { generalProblem, type Problem, Problems } from './problems.ts';

export interface VerifyProgress {
  readonly checkedObjects: number;
  readonly totalObjects: number;
  readonly checkedBytes: number;
  readonly totalBytes: number;
  /** The problems that were found since the previous report. */
  readonly problems: readonly Problem[];
}

type Listed = Partial<ChunkName> & {
  readonly directory: Directory;
  readonly object: StoredObject;
  /** For an object of a remote log, the backup that holds it. A borrowed object may be in another store. */
  readonly holder?: Archive;
};

const parsers: readonly (readonly [Directory, (name: string) => Stamp | undefined])[] = [
  ['points', parsePoint],
  ['metadata', parseStamp],
  ['chunks', parseChunk],
  ['tails', parseStamp],
];

/** Yields the progress at the start, after each object, and once more after the check for missing offsets. */
export async function* verifyBackup(backup: ClusterBackup, signal: AbortSignal): AsyncGenerator<VerifyProgress> {
  const { archive, history, metadata } = backup;
  const known = isDomainError(metadata)
    ? []
    : [...metadata.topics.flatMap(({ state }) => state ?? []), ...metadata.deletions];
  const names = new Map(known.map(({ topicId, name }) => [topicId, name]));
  const nameOf = (topicId: string): string => names.get(topicId) ?? topicId;
  const objects: Listed[] = [];
  for (const [directory, parse] of parsers) {
    for (const name of await archive.list(directory, parse, signal))
      if (history.includes(name)) objects.push({ ...name, directory });
  }
  for await (const listed of remoteObjects(backup, signal)) objects.push(listed);
  const seen = new Problems();
  const totals = {
    totalObjects: objects.length,
    totalBytes: objects.reduce((sum, { object }) => sum + object.size, 0),
  };
  const checked = { checkedObjects: 0, checkedBytes: 0 };
  yield { ...totals, ...checked, problems: [] };
  for await (const [listed, bytes] of prefetch(
    objects,
    ({ object }) => object.size,
    ({ object, holder = archive }) => readListed(holder, object.key, signal),
  )) {
    checked.checkedObjects++;
    checked.checkedBytes += listed.object.size;
    const problems = bytes === undefined ? [] : checkObject(archive, listed, bytes, nameOf);
    yield { ...totals, ...checked, problems: problems.filter((problem) => seen.add(problem)) };
  }
  const problems = await checkContinuity(archive, nameOf, signal);
  yield { ...totals, ...checked, problems: problems.filter((problem) => seen.add(problem)) };
}

/**
 * Returns the newest point's ranges that have missing or corrupt objects. The result is empty if the point itself is
 * unreadable.
 */
export async function damagedRanges(archive: Archive, signal: AbortSignal, checkOnly = false): Promise<Range[]> {
  const history = await archive.history(signal);
  const point = history.newest && (await archive.readPoint(history.newest, signal).catch(unreadable));
  if (point === undefined || point instanceof DomainError) return [];
  // Remote logs are left out. Their records are no longer on the disks, so another upload could not repair them.
  const ranges = Array.from(point.positions.values(), (position) => withoutRemote(rangeOf(position, point.round)));
  const damaged = new Set<Range>();
  const isWanted = (range: Range): boolean => !damaged.has(range);
  for await (const { range, missing } of readRanges(ranges, {
    archive,
    history,
    signal,
    isWanted,
    checkOnly,
    skipsUnreadable: true,
  })) {
    if (missing) damaged.add(range);
  }
  return [...damaged];
}

/** Yields the objects that hold the old records of tiered topics, as of the newest point. */
async function* remoteObjects({ archive, newest }: ClusterBackup, signal: AbortSignal): AsyncGenerator<Listed> {
  const point = await archive.readPoint(newest, signal).catch(unreadable);
  for (const position of point instanceof DomainError ? [] : point.positions.values()) {
    const { topicId, partition, remote } = position;
    for await (const { chunk, ...offsets } of remoteSpans(archive, position, remote?.startOffset ?? 0, signal))
      if (chunk !== undefined)
        yield { topicId, partition, ...offsets, object: chunk.object, holder: chunk.archive, directory: 'remote' };
  }
}

function isDamage(error: unknown): error is DomainError {
  return (isDomainError(error) && error.code === 'BACKUP_CORRUPT') || error instanceof ObjectFailure;
}

/** Returns an object's bytes, or the error if it is unreadable, or undefined if it has expired since it was listed. */
async function readListed(
  archive: Archive,
  key: string,
  signal: AbortSignal,
): Promise<Uint8Array | DomainError | undefined> {
  try {
    const bytes = await archive.fetch(key, signal);
    if (bytes !== undefined) return bytes;
  } catch (error) {
    if (!isDamage(error)) throw error;
    return error;
  }
  const [listed] = await archive.store.list(key, signal, { limit: 1 });
  return listed?.key === key ? new ObjectFailure(`${key} is listed, but the store does not return it`) : undefined;
}

function checkObject(
  archive: Archive,
  listed: Listed,
  bytes: Uint8Array | DomainError,
  nameOf: (topicId: string) => string,
): Problem[] {
  const {
    directory,
    object: { key },
    topicId,
    partition = 0,
    startOffset = 0,
    endOffset = 0,
  } = listed;
  try {
    if (bytes instanceof DomainError) throw bytes;
    if (directory === 'points' || directory === 'metadata') {
      openEnvelope(directory === 'points' ? ArchivePointSchema : ArchiveMetadataSchema, key, bytes, archive.checksum);
      return [];
    }
    return archive.indexOf(key, bytes).flatMap((entry) => {
      const frames = bytes.subarray(entry.position, entry.position + entry.length);
      const intactOffset = intactPrefix(frames, entry, archive.checksum).endOffset;
      if (intactOffset === entry.endOffset) return [];
      const reason = `${key} is ${frames.length < entry.length ? 'truncated' : 'corrupt'}`;
      return [
        {
          topic: nameOf(topicId ?? entry.topicId),
          partition: entry.partition,
          startOffset: intactOffset,
          endOffset: entry.endOffset,
          reason,
        },
      ];
    });
  } catch (error) {
    if (!isDamage(error)) throw error;
    return [
      { topic: topicId === undefined ? '' : nameOf(topicId), partition, startOffset, endOffset, reason: error.message },
    ];
  }
}

async function checkContinuity(
  archive: Archive,
  nameOf: (topicId: string) => string,
  signal: AbortSignal,
): Promise<Problem[]> {
  const history = await archive.history(signal);
  if (history.newest === undefined)
    return [generalProblem('the backup disappeared from the store during the verification')];
  const problems: (readonly [PointName, Problem])[] = [];
  let newest: Point['positions'] = new Map();
  const check = async (name: PointName | undefined, topicId?: string): Promise<void> => {
    if (name === undefined) return;
    try {
      const { positions, round } = await archive.readPoint(name, signal);
      if (name === history.newest) newest = positions;
      const ranges = [...positions.values()]
        .filter((each) => (topicId ?? each.topicId) === each.topicId)
        .map((each) => withNewestCopies(rangeOf(each, round), newest));
      for await (const { range, missing } of readRanges(ranges, {
        archive,
        history,
        signal,
        checkOnly: true,
        skipsUnreadable: true,
      })) {
        if (missing) problems.push([name, { topic: nameOf(range.topicId), partition: range.partition, ...missing }]);
      }
      const { deletions } = await archive.readMetadata(name, signal);
      if (name !== history.newest || topicId !== undefined) return;
      for (const deleted of deletions)
        await check(
          history.points.find((point) => point.round === Number(deleted.round)),
          deleted.topicId,
        );
    } catch (error) {
      if (!isDamage(error)) throw error;
      problems.push([name, generalProblem(error.message)]);
    }
  };
  for (const name of new Set([history.newest, history.points[0]])) await check(name);
  if (problems.length === 0) return [];
  // Expiry deletes a point before its objects. If a point is gone by now, its missing objects have simply expired.
  const remaining = new Set((await archive.history(signal)).points.map(formatPoint));
  return problems.flatMap(([name, problem]) => (remaining.has(formatPoint(name)) ? [problem] : []));
}
