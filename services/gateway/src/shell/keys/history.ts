/** Serves History and FindLast from the leaders' key indexes, so that both cost what they return. */
import { assert, DomainError } from '@fleetmq/shared';
import { NewestPage, type PlacedRecord } from '../../domain/keys/newest.ts';
import type { Lookup, LookupRange } from '../../wire/key-lookup.ts';
import type { HistoryPage, HistoryRequest, LastOffsets, LastRequest } from '../../wire/keys.ts';
import { findEnds } from '../follow/log-reads.ts';
import { budgetMs } from '../routing/leader-calls.ts';
import { findTime } from './find-time.ts';
import type { KeyCall } from './key-calls.ts';
import type { KeyFeeds } from './key-feeds.ts';
import type { Newest } from './recent-pages.ts';
import { scanLast } from './scan/scan-last.ts';

interface Search {
  readonly ranges: readonly LookupRange[];
  readonly limit: number;
  /** Without it, only the offsets are found. */
  readonly bytesMax?: number;
  /** After this long, it stops waiting for an index that is still being built. */
  readonly timeoutMs: number;
}

/** Applies to a call without a deadline. */
const deadlineDefaultMs = 30_000;

export async function findLast(feeds: KeyFeeds, call: KeyCall<LastRequest>): Promise<LastOffsets> {
  const { request, context } = call;
  if (!request.hasSelection) return await scanLast(feeds, call);
  const timeoutMs = budgetMs(context.deadlineMs, deadlineDefaultMs) / 2;
  if (request.timeMs !== undefined) return await findTime(feeds, call, request.timeMs, timeoutMs);
  const newest = await findNewest(feeds, call, { ranges: rangesOf(request), limit: request.count, timeoutMs });
  return { offsets: startsOf(newest, request.partitions), isPartial: newest.isPartial };
}

export function readHistory(feeds: KeyFeeds, call: KeyCall<HistoryRequest>, bytesMax: number): Promise<HistoryPage> {
  return (call.request.isPerKey ? readPerKey : readNewest)(feeds, call, bytesMax);
}

async function readNewest(feeds: KeyFeeds, call: KeyCall<HistoryRequest>, bytesMax: number): Promise<HistoryPage> {
  const { request, topic, context } = call;
  const ranges = rangesOf(request);
  const timeoutMs = budgetMs(context.deadlineMs, deadlineDefaultMs) / 2;
  const search = async (): Promise<Newest> => {
    const newest = await findNewest(feeds, call, { ranges, limit: request.limit, bytesMax, timeoutMs });
    if (!newest.isPartial) return newest;
    throw new DomainError('NOT_AVAILABLE', `the brokers are still indexing the keys of ${topic.name}`);
  };
  const newest = await feeds.readNewest(call, bytesMax, search);
  const { records, hasOlder, endOffsets } = newest;
  return { topic, records, hasOlder, startOffsets: startsOf(newest, request.partitions), endOffsets, unfinished: [] };
}

/** Returns where the page's records begin in each partition. */
function startsOf({ records, endOffsets }: Newest, partitions: readonly number[]): number[] {
  const starts = new Map(records.toReversed().map(({ partition, record }) => [partition, record.offset]));
  return partitions.map((partition, index) => starts.get(partition) ?? (endOffsets[index] as number));
}

async function findNewest(
  feeds: KeyFeeds,
  call: KeyCall<LastRequest | HistoryRequest>,
  search: Search,
): Promise<Newest & { readonly isPartial: boolean }> {
  const { clock } = feeds.upstreams;
  const { limit, bytesMax } = search;
  const untilMs = clock.monotonicMs() + search.timeoutMs;
  const page = new NewestPage(limit, bytesMax ?? Number.POSITIVE_INFINITY);
  // One more record tells whether there are older ones.
  const wanted = { order: 'newest-first', limit: limit + 1, omitsFrames: bytesMax === undefined } as const;
  const ends = new Map<number, number>();
  const logStarts = new Map<number, number>();
  let open = search.ranges;
  while (open.length > 0 && (ends.size < search.ranges.length || clock.monotonicMs() < untilMs)) {
    const results = await feeds.lookups.lookUp({ ...lookupOf(call), ...wanted }, open, call.context.signal);
    const unfinished: LookupRange[] = [];
    for (const [index, range] of open.entries()) {
      const found = results[index];
      if (found instanceof Error) throw found;
      if (found === undefined) {
        unfinished.push(range);
        continue;
      }
      const { partition } = range;
      const { records, continuation, start, end } = found;
      logStarts.set(partition, logStarts.get(partition) ?? start);
      ends.set(partition, end);
      page.add(partition, records);
      if (continuation !== undefined) unfinished.push({ partition, to: end, continuation });
    }
    // Ranges without a response go first, so that one whose index is being built does not hold them up.
    open = unfinished
      .filter(({ partition }) => page.needsMoreOf(partition))
      .sort((a, b) => Number(ends.has(a.partition)) - Number(ends.has(b.partition)));
  }
  const inOrder = (offsets: Map<number, number>) =>
    search.ranges.map(({ partition }) => offsets.get(partition) as number);
  const { records, hasOlder } = page;
  return { records, hasOlder, logStarts: inOrder(logStarts), endOffsets: inOrder(ends), isPartial: open.length > 0 };
}

/** Makes one lookup. The caller continues the ranges that it has not finished. */
async function readPerKey(feeds: KeyFeeds, call: KeyCall<HistoryRequest>, bytesMax: number): Promise<HistoryPage> {
  const { request, topic, context } = call;
  const endOffsets =
    request.endOffsets.length > 0 ? request.endOffsets : await findEnds(feeds.upstreams, topic, context.signal);
  const admitted = new Set(request.partitions);
  assert(
    request.unfinished.every(({ partition }) => admitted.has(partition)),
    'History continues only in partitions that were admitted',
  );
  const wanted = request.unfinished.length > 0 ? request.unfinished : rangesOf(request);
  const ranges = wanted.map((range): LookupRange => ({ ...range, to: endOffsets[range.partition] }));
  const lookup = { ...lookupOf(call), order: 'newest-per-key', limit: request.limit, maxBytes: bytesMax } as const;
  const results = await feeds.lookups.lookUp(lookup, ranges, context.signal);
  const records: PlacedRecord[] = [];
  const unfinished: LookupRange[] = [];
  let bytes = 0;
  for (const [index, range] of ranges.entries()) {
    const { partition } = range;
    const found = results[index];
    if (found instanceof Error) throw found;
    const size = (found?.records ?? []).reduce((sum, { encoded }) => sum + encoded.length, 0);
    if (found === undefined || (bytes > 0 && bytes + size > bytesMax)) {
      unfinished.push(range);
      continue;
    }
    bytes += size;
    for (const record of found.records.toReversed()) records.push({ partition, record });
    if (found.continuation !== undefined) unfinished.push({ partition, continuation: found.continuation });
  }
  return { topic, records, startOffsets: [], endOffsets, hasOlder: false, unfinished };
}

function rangesOf({ partitions, endOffsets }: LastRequest | HistoryRequest): LookupRange[] {
  return partitions.map((partition, index) => ({ partition, to: endOffsets[index] }));
}

function lookupOf({ topic, request }: KeyCall<LastRequest | HistoryRequest>): Omit<Lookup, 'order'> {
  return { topic: topic.name, topicId: topic.topicId, selection: request.selection };
}
