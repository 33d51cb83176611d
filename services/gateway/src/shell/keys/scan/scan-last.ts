/**
 * FindLast for any key: searches each partition backward in growing steps, and counts only the records that a reader gets. It needs
 * no limit, because it covers about twice the offsets that its caller then reads anyway.
 */
import { nextSlice } from '@fleetmq/shared';
import { cacheAgeMaxMs } from '../../../domain/cache-age.ts';
import type { Block, Match } from '../../../domain/keys/block.ts';
import type { LastOffsets, LastRequest } from '../../../wire/keys.ts';
import { findRanges, type Log, type LogRange } from '../../follow/log-reads.ts';
import { type Borrower, blocksPerTurn } from '../cached-blocks.ts';
import type { KeyCall } from '../key-calls.ts';
import type { KeyFeeds } from '../key-feeds.ts';

interface Search extends Borrower {
  readonly feeds: KeyFeeds;
  readonly count: number;
  readonly skipsCache: boolean;
  blocksLeft: number;
}

type Found = Pick<Match, 'offset' | 'appendTimeMs'>;

export async function scanLast(
  feeds: KeyFeeds,
  { request, topic, context: { signal }, charge }: KeyCall<LastRequest>,
): Promise<LastOffsets> {
  const { selection, count } = request;
  const logs = request.partitions.map((partition) => ({ topic: topic.name, topicId: topic.topicId, partition }));
  const ranges = (await findRanges(feeds.upstreams, logs, signal)).map(({ start, end }, index) => ({
    start,
    end: Math.max(start, Math.min(end, request.endOffsets[index] ?? end)),
  }));
  // Cached blocks have erasure markers, and the records that erasing or compaction has removed since.
  const skipsCache = cacheAgeMaxMs(feeds.upstreams.image, topic.name) < Number.POSITIVE_INFINITY;
  const search = { feeds, selection, count, skipsCache, signal, charge, blocksLeft: blocksPerTurn(selection) };
  let newest: (Found & { readonly index: number })[] = [];
  for (const [index, range] of ranges.entries()) {
    const found = await lastIn(search, logs[index] as Log, range);
    // A new leader's clock may be behind, but a partition's records count in their order.
    let appendTimeMs = Number.POSITIVE_INFINITY;
    for (const each of found.reverse()) {
      appendTimeMs = Math.min(appendTimeMs, each.appendTimeMs);
      newest.push({ index, offset: each.offset, appendTimeMs });
    }
    newest = newest.sort((a, b) => b.appendTimeMs - a.appendTimeMs).slice(0, count);
  }
  const offsets = ranges.map(({ end }) => end);
  for (const { index, offset } of newest) offsets[index] = offset;
  return { offsets, isPartial: false };
}

async function lastIn(search: Search, log: Log, { start, end }: LogRange): Promise<Found[]> {
  let found: Found[] = [];
  for (let to = end, step = search.count; to > start && found.length < search.count; to -= step, step *= 2) {
    const older = await scan(search, log, { start: Math.max(start, to - step), end: to });
    found = [...older, ...found].slice(-search.count);
  }
  return found;
}

/** Returns the last `count` matches in the range. */
async function scan(search: Search, log: Log, { start, end }: LogRange): Promise<Found[]> {
  const { feeds, selection, count, signal } = search;
  const { blocks } = feeds;
  let found: Found[] = [];
  let find = blocks.finderOf(log);
  for (let next = start; next < end;) {
    const tail = feeds.feedOf(log)?.tail;
    let block: Block | undefined;
    if (search.skipsCache) block = await blocks.scans.readOffsets(log, next, end, search);
    else block = tail !== undefined && tail.from <= next && next < tail.to ? tail : find(next);
    if (block === undefined || search.blocksLeft-- <= 0) {
      await nextSlice(blocks.deps.upstreams.timers);
      signal.throwIfAborted();
      block ??= await blocks.scans.load(log, next, end, search);
      search.blocksLeft = blocksPerTurn(selection);
      find = blocks.finderOf(log);
    }
    const matches = block.select(selection, next).filter(({ offset }) => offset < end);
    if (matches.length > 0)
      found = [...found, ...matches].slice(-count).map(({ offset, appendTimeMs }) => ({ offset, appendTimeMs }));
    next = block.to;
  }
  return found;
}
