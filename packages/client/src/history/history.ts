/** Reads one page of history, with as many History calls as its size needs. */
import { create, fromBinary, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import {
  type HistoryRequest,
  HistoryRequestSchema,
  type HistoryResponse,
  HistoryResponseSchema,
  KeyService,
} from '@fleetmq/gen/client/keys';
import { type OpenBatch, openBatch, viewRecords } from '@fleetmq/record';
import {
  DomainError,
  decodeHistoryCursor,
  encodeHistoryCursor,
  type HistoryCursor,
  type HistoryPosition,
  isHistoryCursor,
  mapConcurrently,
  toLatin1,
} from '@fleetmq/shared';
import { type Cut, cutIn, isBefore } from '../consumer/cut.ts';
import { findCuts, type Selection, selectionOf, selectsNothing } from '../consumer/keys.ts';
import type { ConsumerDeps } from '../consumer/options.ts';
import { PartitionProgress } from '../consumer/progress.ts';
import { type ConsumedRecord, recordsOf, type Serdes } from '../consumer/record.ts';
import { assertDecodable, UnreadableBatches } from '../consumer/unreadable.ts';
import { decodeFetchResponse } from '../consumer/wire.ts';
import { checkBody, toClientError } from '../rpc/errors.ts';
import { findOffsets } from '../rpc/offsets.ts';
import { codec } from '../values/serde.ts';
import { checkHistoryOptions, type HistoryOptions, type HistoryPage } from './options.ts';

type Request = MessageInitShape<typeof HistoryRequestSchema>;
type Continued = Partial<Pick<HistoryRequest, 'topicId' | 'endOffsets' | 'unfinished' | 'limit'>>;

/** A record, which is still in the batch of its own that the gateway sent. */
interface Stored {
  readonly partition: number;
  readonly batch: OpenBatch;
}

interface Reply extends Omit<HistoryResponse, 'partitions'> {
  readonly stored: Stored[];
}

type Deps = Pick<ConsumerDeps, 'metadata' | 'clientId'>;
type Call = (changes: Continued) => Promise<Reply>;

interface Wanted extends Pick<HistoryOptions<never, never>, 'topic' | 'perKey' | 'before' | 'timeoutMs' | 'signal'> {
  readonly selection: Selection;
  readonly limit: number;
}

interface Page {
  readonly stored: Stored[];
  readonly older?: HistoryPosition;
  readonly newer: HistoryPosition;
}

/** How many records one call reads to get past a key's later ones. */
const skippedMax = 2_000;
const keysAtOnce = 4;

export async function readHistory<Key, Value>(
  given: HistoryOptions<Key, Value>,
  deps: Deps,
): Promise<HistoryPage<Key, Value>> {
  const options = checkHistoryOptions(given);
  const selection = selectionOf(options.onlyKeys, options.key) as Selection;
  const { stored, older, newer } = await readPage(deps, { ...options, selection, limit: options.limit ?? 50 });
  return {
    records: await decode(stored, newer.topicId, options),
    ...(older && { older: encodeHistoryCursor(older) }),
    newer: encodeHistoryCursor(newer),
  };
}

async function readPage(deps: Deps, wanted: Wanted): Promise<Page> {
  const { topic, selection, limit, perKey = false, before, timeoutMs, signal } = wanted;
  const isEmpty = selectsNothing(selection);
  const position = await positionOf(deps, wanted, before ?? (isEmpty ? 'latest' : undefined));
  if (isEmpty) return { stored: [], newer: position as HistoryPosition };
  const ends = position?.overlap?.ends ?? position?.offsets ?? [];
  const first = {
    clientId: deps.clientId,
    topic,
    topicId: position?.topicId ?? '',
    selection,
    endOffsets: ends.map(BigInt),
    limit,
    perKey,
  };
  const reply = await callHistory(deps, first, { timeoutMs, signal });
  const { topicId, endOffsets } = reply;
  const call: Call = (changes) =>
    callHistory(deps, { ...first, topicId, endOffsets, ...changes }, { timeoutMs, signal });
  const newer = position?.overlap ? position : { topicId, offsets: endOffsets.map(Number) };
  return perKey
    ? await completeKeys(deps, wanted, newer, await readAllKeys(call, reply))
    : await completePage(call, reply, newer, limit);
}

async function completePage(call: Call, first: Reply, newer: HistoryPosition, limit: number): Promise<Page> {
  const earlierIn = ({ stored }: Reply): Stored[] => stored.filter((each) => isEarlier(each, newer));
  let last = first;
  let stored = earlierIn(last);
  while (last.hasOlder && stored.length < limit) {
    const isSkipping = earlierIn(last).length < last.stored.length;
    last = await call({ endOffsets: last.startOffsets, limit: isSkipping ? skippedMax : limit - stored.length });
    stored = [...earlierIn(last), ...stored];
  }
  const ends = last.startOffsets.map(Number);
  const excess = stored.splice(0, stored.length - limit);
  for (const { partition, batch } of excess) ends[partition] = batch.baseOffset + 1;
  if (!last.hasOlder && excess.length === 0) return { stored, newer };
  const cuts = ends.map((end, partition) => ({ ...cutIn(newer, partition), end }));
  return { stored, newer, older: positionAt(newer.topicId, cuts) };
}

async function readAllKeys(call: Call, first: Reply): Promise<Stored[]> {
  let { stored, unfinished } = first;
  while (unfinished.length > 0) {
    const reply = await call({ unfinished });
    stored = [...reply.stored, ...stored];
    unfinished = reply.unfinished;
  }
  return stored;
}

/** A key whose newest records before the position's end are too late needs a page of its own. */
async function completeKeys(deps: Deps, wanted: Wanted, newer: HistoryPosition, stored: Stored[]): Promise<Page> {
  const late = new Map(
    stored
      .filter((each) => !isEarlier(each, newer))
      .map(keyOf)
      .map((key) => [toLatin1(key), key]),
  );
  const pages = await mapConcurrently([...late.values()], keysAtOnce, (key) =>
    readPage(deps, { ...wanted, perKey: false, selection: { keys: [key], prefixes: [] } }),
  );
  const others = stored.filter((each) => !late.has(toLatin1(keyOf(each))));
  return { newer, stored: newestOfEachKey([...others, ...pages.flatMap((page) => page.stored)], wanted.limit) };
}

function isEarlier({ partition, batch }: Stored, position: HistoryPosition): boolean {
  return !position.overlap || [...viewRecords(batch)].every((record) => isBefore(record, cutIn(position, partition)));
}

function keyOf({ batch }: Stored): Uint8Array {
  const [record] = viewRecords(batch);
  return record?.key ?? new Uint8Array(0);
}

async function positionOf(
  deps: Deps,
  wanted: Wanted,
  position: HistoryCursor | Date | 'latest' | undefined,
): Promise<HistoryPosition | undefined> {
  if (position === undefined) return undefined;
  if (isHistoryCursor(position)) return decodeHistoryCursor(position);
  const { metadata, clientId } = deps;
  const { topic, selection, timeoutMs = metadata.timeoutMs, signal } = wanted;
  const { topicId, partitions } = await metadata.refresh(topic, { timeoutMs, signal });
  const places = partitions.map(({ partition }) => ({ topic, partition, position }));
  const offsets = await findOffsets(metadata, clientId, places, { timeoutMs, signal, isolation: 'committed' });
  return positionAt(topicId, await findCuts(deps, places, { offsets, selection }, { timeoutMs, signal }));
}

function positionAt(topicId: string, cuts: readonly Cut[]): HistoryPosition {
  const overlapping = cuts.find(({ start, end }) => start < end);
  const overlap = overlapping && { timeMs: overlapping.timeMs, ends: cuts.map(({ end }) => end) };
  return { topicId, offsets: cuts.map(({ start, end }) => Math.min(start, end)), overlap };
}

async function callHistory(
  { metadata }: Pick<ConsumerDeps, 'metadata'>,
  request: Request,
  bounds: Pick<HistoryOptions<never, never>, 'timeoutMs' | 'signal'>,
): Promise<Reply> {
  const bytes = toBinary(HistoryRequestSchema, create(HistoryRequestSchema, request));
  try {
    return await metadata.call(bounds, async (channel, call) => {
      const response = await channel.rawUnary(KeyService.method.history, bytes, call);
      const { partitions } = checkBody(decodeFetchResponse(response), `history of ${request.topic}`);
      const stored = partitions.flatMap(({ partition, batches }) =>
        batches.map((each) => ({ partition, batch: openBatch(each) })),
      );
      return { ...fromBinary(HistoryResponseSchema, response), stored };
    });
  } catch (thrown) {
    const cause = toClientError(thrown);
    if (cause.code !== 'UNIMPLEMENTED') throw cause;
    throw new DomainError(cause.code, 'history() needs the url of a gateway', { cause });
  }
}

/** A key can be in several partitions, each of which has returned up to `limit` of its records. */
function newestOfEachKey(stored: readonly Stored[], limit: number): Stored[] {
  const counts = new Map<string, number>();
  const kept: Stored[] = [];
  for (const each of newestFirst(stored)) {
    const name = toLatin1(keyOf(each));
    const count = counts.get(name) ?? 0;
    counts.set(name, count + 1);
    if (count < limit) kept.push(each);
  }
  return kept.reverse();
}

/** A new leader's clock may be behind, but a partition's records stay in their order. */
function newestFirst(stored: readonly Stored[]): Stored[] {
  const times = new Map<number, number>();
  const timed = [...stored]
    .sort((a, b) => b.batch.baseOffset - a.batch.baseOffset)
    .map((each) => {
      const timeMs = Math.min(each.batch.header.appendTimeMs, times.get(each.partition) ?? Infinity);
      times.set(each.partition, timeMs);
      return { ...each, timeMs };
    });
  return timed.sort((a, b) => b.timeMs - a.timeMs);
}

/** Applies `onUnreadable` as a consumer with `onlyKeys` does. */
async function decode<Key, Value>(
  stored: readonly Stored[],
  topicId: string,
  { topic, key, value, onUnreadable }: HistoryOptions<Key, Value>,
): Promise<ConsumedRecord<Key, Value>[]> {
  const serdes = { key: key ?? codec.bytes, value: value ?? codec.bytes } as Serdes<Key, Value>;
  const unreadable = new UnreadableBatches(onUnreadable);
  const records: ConsumedRecord<Key, Value>[] = [];
  for (const { partition, batch } of stored) {
    const { baseOffset: from, endOffset } = batch;
    const progress = new PartitionProgress(topic, partition, from, undefined, topicId);
    for (const record of recordsOf(progress, batch, { from, end: endOffset, countMax: 1 }, serdes)) {
      try {
        assertDecodable(record);
        records.push(record);
      } catch (thrown) {
        await unreadable.skips({ progress, endOffset, generation: 0, bytes: undefined, size: 0 }, thrown);
        unreadable.assertNone();
      }
    }
  }
  return records;
}
