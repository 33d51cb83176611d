/**
 * Deletes the objects that no kept restore point needs. Only the oldest kept point has to be read for that, because
 * every later point builds on that point and on later uploads. For example, if the oldest kept point is from round 50,
 * a chunk from round 40 that this point does not need will never be needed again. This is true even if a deposed
 * coordinator runs the expiry.
 *
 * Expiry never writes, so it works on a full store. It keeps the names of all points and rewritten chunks in memory,
 * but only one page of any other listing. Invariant: the newest point never expires.
 */
import { assert } from '@fleetmq/shared';
import { extentOf, isNeeded, isReplaced } from '../../../domain/backup/coverage.ts';
import { parseHeartbeat } from '../../../domain/backup/heartbeats.ts';
import { History } from '../../../domain/backup/history.ts';
import {
  type ChunkName,
  formatPoint,
  isCopy,
  type PointName,
  parseChunk,
  parsePoint,
  parseStamp,
  planMinMs,
  type Stamp,
  timeOfRestore,
} from '../../../domain/backup/names.ts';
import { keyOf, rangeOf } from '../../../domain/backup/position.ts';
import type { Archive, Directory, Point } from '../../store/archive.ts';
import { ObjectFailure, type ObjectStore } from '../../store/object-store.ts';
import { allRemoteKeys, expiredRemoteKeys, type RemoteReferences } from './remote-expiry.ts';

/**
 * The most undeletable points that are read one by one. If the store refuses to delete an expired point, that point's
 * objects must stay too. With more such points than this, everything from the oldest of them on is kept.
 */
const lockedPointsMax = 16;
/**
 * The key of the oldest kept point at the last complete expiry, by store. While that point remains the oldest, no
 * further chunk, tail or metadata can have expired, so they are not listed again.
 */
const expiredUpTo = new WeakMap<ObjectStore, string>();

/**
 * Deletes the objects that no restore to `oldestMs` or later needs, and returns their number. If the store refuses to
 * delete some objects, it deletes the others and then rejects. Objects of remote logs expire only if `remote` is given.
 * A point that is dated after `horizonMs` is known to be misdated.
 */
export async function expire(
  archive: Archive,
  oldestMs: number,
  nowMs: number,
  signal: AbortSignal,
  remote?: Pick<RemoteReferences, 'live' | 'isAllowed'>,
  horizonMs?: number,
): Promise<number> {
  const points = await archive.list('points', parsePoint, signal);
  const history = new History(points);
  const kept = new Set(history.kept(oldestMs, nowMs, horizonMs));
  const [oldest] = kept;
  if (oldest === undefined) return 0;
  assert(kept.has(history.newest as PointName), 'expiry would delete the newest restore point');
  const oldestKey = archive.keyOf('points', formatPoint(oldest));
  // No data expires until the oldest point is past the retention. Until then, an earlier point whose write seemed to
  // fail could still arrive in the store.
  const hasExpired = oldest.timeMs < oldestMs && expiredUpTo.get(archive.store) !== oldestKey;
  const floor = hasExpired ? await archive.readPoint(oldest, signal) : undefined;
  const deletion = new Deletion(archive, signal);
  let isComplete = hasExpired;

  // A stray is an object that a deposed coordinator wrote outside the history. Only a term's points show which of its
  // objects are strays, so the strays must be deleted before the term's last point.
  const isStray = (stamp: Stamp): boolean => stamp.round <= oldest.round && history.excludes(stamp);
  if (history.points[0]?.term !== oldest.term) {
    await deletion.sweep('chunks', parseChunk, isStray);
    await deletion.sweep('tails', parseStamp, isStray);
  }
  await deletion.deletePoints(points.filter(isStray));
  if (deletion.refusal !== undefined) {
    for (const last of new Map(history.points.map((point) => [point.term, point])).values()) kept.add(last);
  }

  // Points are deleted before their objects, so that an interruption never leaves a point that cannot be restored.
  await deletion.deletePoints(history.points.filter((point) => !kept.has(point)));
  if (floor !== undefined) {
    const remaining = deletion.refusal === undefined ? [] : (await archive.history(signal)).points;
    const locked = remaining.filter(({ round }) => round < floor.round);
    const read = (name: PointName): Promise<Point> => archive.readPoint(name, signal);
    const anchors = locked.length > lockedPointsMax ? [read(locked[0] as PointName)] : [...locked.map(read), floor];
    const references = { oldest: await Promise.all(anchors), newest: history.newest as PointName, kept: [...kept] };
    const copies = await copyRounds(archive, history, floor, signal);
    await deleteUnneeded(deletion, history, references.oldest, copies);
    if (remote !== undefined) {
      // If the remote logs may not expire yet, this expiry counts as incomplete. The next one then tries again with the
      // same oldest point, which matters because a full store never gets a newer one.
      const isAllowed = async (): Promise<boolean> => {
        isComplete = await remote.isAllowed();
        return isComplete;
      };
      await deletion.deletePages(expiredRemoteKeys(archive, { ...references, live: remote.live, isAllowed }, signal));
    }
  }
  await deletion.sweep('restores', parseRestore, ({ timeMs }) => timeMs < Math.min(oldestMs, nowMs - planMinMs));
  deletion.throwIfRefused();
  if (isComplete) expiredUpTo.set(archive.store, oldestKey);
  return deletion.count;
}

/**
 * Deletes a cluster's whole backup, but no files that the backup did not write. It can be retried after an
 * interruption.
 */
export async function deleteBackup(archive: Archive, signal: AbortSignal): Promise<void> {
  const deletion = new Deletion(archive, signal);
  // The newest point is deleted last, so that a partly deleted backup never looks like one that ended earlier.
  const points = await archive.list('points', parsePoint, signal);
  for (const some of [points.slice(1).reverse(), points.slice(0, 1)]) {
    await deletion.deletePoints(some);
    deletion.throwIfRefused();
  }
  await deletion.sweep('chunks', parseChunk);
  await deletion.sweep('tails', parseStamp);
  await deletion.sweep('metadata', parseStamp);
  await deletion.sweep('restores', parseRestore);
  await deletion.deletePages(allRemoteKeys(archive, signal));
  await deletion.sweep('heartbeats', parseHeartbeat);
  deletion.throwIfRefused();
  const directories = (['points', 'chunks', 'tails', 'metadata', 'restores', 'remote', 'heartbeats'] as const).map(
    (name) => archive.keyOf(name, ''),
  );
  await archive.store.delete([archive.termKey, ...directories, `${archive.clusterId}/`], signal);
}

/** Returns the rounds of each chunk's copies, by `extentOf`. An original is deleted only if its copy has been seen in the store. */
async function copyRounds(
  archive: Archive,
  history: History,
  { positions }: Point,
  signal: AbortSignal,
): Promise<Map<string, number[]>> {
  const rounds = new Map<string, number[]>();
  if ([...positions.values()].every(({ rewrittenRound }) => rewrittenRound === 0)) return rounds;
  for await (const names of archive.scan('chunks', signal)) {
    for (const chunk of names.map(parseChunk)) {
      if (chunk === undefined || !isCopy(chunk) || !history.includes(chunk)) continue;
      const extent = extentOf(chunk);
      rounds.set(extent, (rounds.get(extent) ?? []).concat(chunk.round));
    }
  }
  return rounds;
}

/** Deletes the objects that none of these points needs, except those written after the last of the points. */
async function deleteUnneeded(
  deletion: Deletion,
  history: History,
  points: readonly Point[],
  copies: ReadonlyMap<string, readonly number[]>,
): Promise<void> {
  const needs = points.map((point) => {
    const firstRounds = Array.from(point.positions.values(), (each) => rangeOf(each, point.round).firstRound);
    return { ...point, firstTailRound: firstRounds.reduce((least, each) => Math.min(least, each), point.round + 1) };
  });
  const lastRound = points.at(-1)?.round ?? 0;
  const unless =
    <Name extends Stamp>(isNeededBy: (name: Name, point: (typeof needs)[number]) => boolean) =>
    (name: Name): boolean => {
      if (name.round > lastRound) return false;
      if (!history.includes(name)) return history.excludes(name);
      return !needs.some((point) => name.round <= point.round && isNeededBy(name, point));
    };
  await deletion.sweep(
    'chunks',
    parseChunk,
    unless<ChunkName>((chunk, { positions }) => {
      const position = positions.get(keyOf(chunk));
      if (position === undefined || !isNeeded(chunk, position)) return false;
      return !isReplaced(chunk, copies.get(extentOf(chunk)) ?? [], position);
    }),
  );
  await deletion.sweep(
    'tails',
    parseStamp,
    unless(({ round }, { firstTailRound }) => round >= firstTailRound),
  );
  await deletion.sweep(
    'metadata',
    parseStamp,
    unless(({ round }, { edition }) => round >= edition),
  );
}

function parseRestore(name: string): { readonly timeMs: number } | undefined {
  const timeMs = timeOfRestore(/^(.*)\.(plan|record)$/.exec(name)?.[1] ?? '');
  return timeMs === undefined ? undefined : { timeMs };
}

/**
 * Deletes objects and counts them. It continues if the store refuses single objects, but rejects if the whole store
 * fails.
 */
class Deletion {
  count = 0;
  refusal: ObjectFailure | undefined;
  readonly #archive: Archive;
  readonly #signal: AbortSignal;

  constructor(archive: Archive, signal: AbortSignal) {
    this.#archive = archive;
    this.#signal = signal;
  }

  deletePoints(points: readonly PointName[]): Promise<void> {
    return this.#delete('points', points.map(formatPoint));
  }

  async sweep<Name>(
    directory: Directory,
    parse: (name: string) => Name | undefined,
    isExpired: (name: Name) => boolean = () => true,
  ): Promise<void> {
    for await (const names of this.#archive.scan(directory, this.#signal)) {
      const expired = names.filter((name) => {
        const parsed = parse(name);
        return parsed !== undefined && isExpired(parsed);
      });
      await this.#delete(directory, expired);
    }
  }

  async deletePages(pages: AsyncIterable<readonly string[]>): Promise<void> {
    for await (const keys of pages) await this.#deleteKeys(keys);
  }

  throwIfRefused(): void {
    if (this.refusal !== undefined) throw this.refusal;
  }

  #delete(directory: Directory, names: readonly string[]): Promise<void> {
    return this.#deleteKeys(names.map((name) => this.#archive.keyOf(directory, name)));
  }

  async #deleteKeys(keys: readonly string[]): Promise<void> {
    if (keys.length === 0) return;
    try {
      await this.#archive.store.delete(keys, this.#signal);
      this.count += keys.length;
    } catch (error) {
      if (!(error instanceof ObjectFailure)) throw error;
      this.refusal ??= error;
    }
  }
}
