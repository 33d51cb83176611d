/**
 * Decides which remote logs (the old records of tiered partitions) a restore can borrow. A borrowed log is read in
 * place, so its topic can open before the objects have been copied. The number of requests to the store does not depend
 * on the length of the log.
 */
import { hasRemoteRecords, type RemoteLog } from '@fleetmq/metadata';
import { attribute, FrameCursor, readBatchHeader } from '@fleetmq/record';
import { afterRemote, keyOf, type Range } from '../../../domain/backup/position.ts';
import { borrowedSpans } from '../../../domain/tiering/borrowing.ts';
import { prefetch } from '../../store/prefetch.ts';
import { type Missing, type ReaderOptions, readRanges, remoteAbsence, wrongSize } from '../../store/range-reader.ts';
import { firstPageSize, remoteSpans } from '../../store/remote-objects.ts';

/**
 * Returns the ranges whose remote logs can be used unchanged. A remote log cannot be used if the restore ends inside
 * it, or if one of its transactions is still open where the restore ends. For example, if a transaction committed after
 * the restored time, the restore must abort it, but the remote objects record it as committed.
 */
export async function borrowableRanges(ranges: readonly Range[], reader: ReaderOptions): Promise<Range[]> {
  const whole = ranges.filter(
    ({ remote, endOffset }) => remote && hasRemoteRecords(remote) && remote.endOffset <= endOffset,
  );
  const open = new Map(
    whole.map((range) => [keyOf(range), new Set(range.remote?.transactions.map(({ producerId }) => producerId))]),
  );
  const isWanted = (range: Range): boolean => open.get(keyOf(range))?.size !== 0;
  const recent = whole.filter(isWanted).map(afterRemote);
  for await (const event of readRanges(recent, { ...reader, isWanted, skipsUnreadable: true })) {
    if (event.missing !== undefined) continue;
    for (const cursor = new FrameCursor(event.frames); cursor.next() === 'frame';) {
      const { attributes, producerId } = readBatchHeader(cursor.bytes, cursor.batchStart, cursor.end);
      if ((attributes & attribute.control) !== 0) open.get(keyOf(event.range))?.delete(producerId);
    }
  }
  return whole.filter((range) => !isWanted(range));
}

/**
 * Checks the first and last objects of each remote log, and yields the offsets that are missing. This cheaply detects a
 * store that lacks a whole directory.
 */
export async function* missingAtEnds(
  ranges: readonly Range[],
  reader: ReaderOptions,
): AsyncGenerator<[Range, Missing]> {
  for await (const [range, found] of prefetch(
    ranges,
    () => 0,
    (range) => checkEnds(range, reader),
  ))
    for (const missing of found) yield [range, missing];
}

async function checkEnds(range: Range, { archive, signal }: ReaderOptions): Promise<Missing[]> {
  const remote = range.remote as RemoteLog;
  const found: Missing[] = [];
  let next = remote.startOffset;
  for (const from of [next, borrowedSpans(remote)[0]?.startOffset ?? next, remote.endOffset - 1]) {
    if (from < next) continue;
    let left = firstPageSize;
    for await (const { chunk, ...offsets } of remoteSpans(archive, range, from, signal)) {
      const reason = chunk ? wrongSize(chunk) : remoteAbsence(archive, range, offsets.startOffset);
      if (reason !== undefined) found.push({ ...offsets, reason });
      next = offsets.endOffset;
      if (--left === 0) break;
    }
  }
  return found;
}
