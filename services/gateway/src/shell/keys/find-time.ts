/**
 * Finds a time among the records of some keys. Each key's records are in the order of their times, but a partition's need not be: an
 * import writes one room after another. The search therefore continues from the partition's offset for that time, until every key has had
 * a later record. Unless keys were imported, that is the first record of each.
 */
import { openBatch, viewRecords } from '@fleetmq/record';
import { mapConcurrently, WireReader } from '@fleetmq/shared';
import type { KeyedRecord } from '../../domain/keys/block.ts';
import type { Found, Lookup, LookupRange } from '../../wire/key-lookup.ts';
import type { LastOffsets, LastRequest } from '../../wire/keys.ts';
import type { KeyCall } from './key-calls.ts';
import type { KeyFeeds } from './key-feeds.ts';

type LookUp = (
  lookup: Pick<Lookup, 'order' | 'limit'> & Partial<Lookup>,
  range: Omit<LookupRange, 'partition'>,
) => Promise<Found>;

/** See `FindLastResponse.later_offsets`. */
interface Cut {
  readonly start: number;
  readonly end: number;
}

const keysMax = 5_000;
const partitionsAtOnce = 8;
const limits = { first: 16, max: 4_096 };

/** Once `timeoutMs` has passed, the timestamps decide for all of the remaining records, which only makes the caller read more. */
export async function findTime(
  feeds: KeyFeeds,
  call: KeyCall<LastRequest>,
  timeMs: number,
  timeoutMs: number,
): Promise<LastOffsets> {
  const { request, topic, context } = call;
  const { clock } = feeds.upstreams;
  const untilMs = clock.monotonicMs() + timeoutMs;
  const common = { topic: topic.name, topicId: topic.topicId, selection: request.selection };
  const cuts = await mapConcurrently([...request.partitions.entries()], partitionsAtOnce, ([index, partition]) => {
    const lookUp: LookUp = async (lookup, range) => {
      const [found] = await feeds.lookups.lookUp({ ...common, ...lookup }, [{ partition, ...range }], context.signal);
      if (found instanceof Error) throw found;
      return found ?? (await lookUp(lookup, range));
    };
    return findCut(lookUp, request.endOffsets[index] ?? 0, timeMs, () => clock.monotonicMs() >= untilMs);
  });
  return { offsets: cuts.map(({ start }) => start), laterOffsets: cuts.map(({ end }) => end), isPartial: false };
}

async function findCut(lookUp: LookUp, from: number, timeMs: number, isLate: () => boolean): Promise<Cut> {
  const { keys, to } = await keysAfter(lookUp, from, isLate);
  if (keys === undefined) return { start: from, end: Math.max(from, to) };
  let firstLater = to;
  let end = from;
  let limit = limits.first;
  for (let next = from; keys.size > 0 && next < to; limit = Math.min(4 * limit, limits.max)) {
    if (isLate()) return { start: Math.min(firstLater, end), end: to };
    const { records, reached } = await lookUp(
      { order: 'oldest-first', limit, selection: { keys, prefixes: [] } },
      { from: next, to },
    );
    for (const record of records) {
      const timestampMs = keys.has(record.key) ? timestampOf(record) : undefined;
      if (timestampMs === undefined) continue;
      if (timestampMs < timeMs) end = record.offset + 1;
      else {
        firstLater = Math.min(firstLater, record.offset);
        keys.delete(record.key);
      }
    }
    next = reached;
  }
  return { start: Math.min(firstLater, end), end };
}

/** Returns the partition's end and, unless they are too many, the selected keys that have records from this offset on. */
async function keysAfter(
  lookUp: LookUp,
  from: number,
  isLate: () => boolean,
): Promise<{ readonly keys?: Set<string>; readonly to: number }> {
  const keys = new Set<string>();
  let found: Found | undefined;
  do {
    const range = { from, to: found?.end, continuation: found?.continuation };
    found = await lookUp({ order: 'newest-per-key', limit: 1, omitsFrames: true }, range);
    for (const { key } of found.records) keys.add(key);
    if (keys.size > keysMax || isLate()) return { to: found.end };
  } while (found.continuation !== undefined);
  return { keys, to: found.end };
}

/** Returns undefined for an erasure marker. */
function timestampOf({ encoded }: KeyedRecord): number | undefined {
  const reader = new WireReader(encoded);
  reader.next();
  const [record] = viewRecords(openBatch(reader.view()));
  return record?.timestampMs;
}
