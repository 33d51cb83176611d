/**
 * Deletes the objects that no kept restore point needs. It judges by the oldest kept point alone: later points derive
 * from that one and from later uploads, so whatever it does not need, and was written before it, is never needed again.
 * That holds whoever runs it, even a deposed coordinator.
 */
import { isNeeded } from '../../domain/backup/coverage.ts';
import { History } from '../../domain/backup/history.ts';
import {
  formatPoint,
  parseChunk,
  parsePoint,
  parseStamp,
  type Stamp,
  timeOfRestore,
} from '../../domain/backup/names.ts';
import { keyOf, rangeOf } from '../../domain/backup/position.ts';
import type { Archive } from './archive.ts';

/** Keeps what is needed to restore any time from `oldestMs` on. Returns the number of objects deleted. */
export async function expire(archive: Archive, oldestMs: number, nowMs: number, signal: AbortSignal): Promise<number> {
  const points = await archive.list('points', parsePoint, signal);
  const history = new History(points);
  const kept = history.kept(oldestMs, nowMs);
  if (kept[0] === undefined) return 0;
  const { round, edition, positions } = await archive.readPoint(kept[0], signal);
  const firstTailRound = [...positions.values()].reduce(
    (least, each) => Math.min(least, rangeOf(each, round).firstRound),
    round + 1,
  );
  // A later term may continue from an earlier point, and these points say nothing about its objects.
  const isKnown = ({ term }: Stamp): boolean => term <= (history.newest?.term ?? 0);
  const chunks = (await archive.list('chunks', parseChunk, signal)).filter(isKnown);
  const tails = (await archive.list('tails', parseStamp, signal)).filter(isKnown);
  const metadata = (await archive.list('metadata', parseStamp, signal)).filter(isKnown);
  const restores = await archive.list(
    'restores',
    (name) => ({ timeMs: timeOfRestore(name.split('.')[0] ?? '') }),
    signal,
  );
  const keptNames = new Set(kept.map(formatPoint));
  const isStray = (stamp: Stamp): boolean => stamp.round <= round && !history.includes(stamp);
  // The points tell which objects are a deposed coordinator's, so those go first. The points go next, so that none is
  // left without its objects if this is interrupted.
  const expired = [
    [...chunks, ...tails, ...points].filter(isStray),
    points.filter((point) => history.includes(point) && !keptNames.has(formatPoint(point))).reverse(),
    chunks.filter((chunk) => chunk.round <= round && !isStray(chunk) && !isNeeded(chunk, positions.get(keyOf(chunk)))),
    tails.filter((tail) => tail.round < firstTailRound && !isStray(tail)),
    metadata.filter((each) => each.round < edition),
    // A plan stays for at least a day, so that there is time to confirm it.
    restores.filter(({ timeMs }) => timeMs !== undefined && timeMs < Math.min(oldestMs, nowMs - 86_400_000)),
  ];
  for (const objects of expired) {
    if (objects.length > 0)
      await archive.store.delete(
        objects.map(({ object }) => object.key),
        signal,
      );
  }
  return expired.flat().length;
}
