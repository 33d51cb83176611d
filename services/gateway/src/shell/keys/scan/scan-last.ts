/**
 * FindLast without a key index: searches each partition backward in growing steps, and counts only the records that a reader gets.
 *
 * A new user has no records at all, so a search for keys has a limit, or each of that user's page loads would read the whole topic.
 * A search for any record needs none: it covers about twice the offsets that its caller then reads anyway.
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
  /** Each step is this many times as long as the one before. */
  readonly growth: number;
  readonly skipsCache: boolean;
  blocksLeft: number;
}

type Found = Pick<Match, 'offset' | 'appendTimeMs'>;

/** `recordsMax` is shared among the partitions by their lengths, so that it reaches about equally far back in each. */
export async function scanLast(
  feeds: KeyFeeds,
  { request, topic, context: { signal }, charge }: KeyCall<LastRequest>,
  recordsMax: number,
): Promise<LastOffsets> {
  const { selection, hasSelection, count } = request;
  const logs = request.partitions.map((partition) => ({ topic: topic.name, topicId: topic.topicId, partition }));
  const ranges = (await findRanges(feeds.upstreams, logs, signal)).map(({ start, end }, index) => ({
    start,
    end: Math.max(start, Math.min(end, request.endOffsets[index] ?? end)),
  }));
  const total = ranges.reduce((sum, { start, end }) => sum + end - start, 0);
  const share = hasSelection ? Math.min(1, recordsMax / total) : 1;
  const growth = hasSelection ? 8 : 2;
  // Cached blocks have erasure markers, and the records that erasing or compaction has removed since.
  const skipsCache = !hasSelection && cacheAgeMaxMs(feeds.upstreams.image, topic.name) < Number.POSITIVE_INFINITY;
  const search = { feeds, selection, count, growth, skipsCache, signal, charge, blocksLeft: blocksPerTurn(selection) };
  let newest: (Found & { readonly index: number })[] = [];
  for (const [index, { start, end }] of ranges.entries()) {
    const length = Math.max(count, Math.ceil((end - start) * share));
    const found = await lastIn(search, logs[index] as Log, { start: Math.max(start, end - length), end });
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
  return { offsets, isPartial: newest.length < count && share < 1 };
}

async function lastIn(search: Search, log: Log, { start, end }: LogRange): Promise<Found[]> {
  let found: Found[] = [];
  for (
    let to = end, step = search.count;
    to > start && found.length < search.count;
    to -= step, step *= search.growth
  ) {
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
