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
import { DomainError } from '@fleetmq/shared';
import { toLatin1 } from '@fleetmq/shared/internal';
import {
  decodeHistoryCursor,
  encodeHistoryCursor,
  type HistoryCursor,
  type HistoryPosition,
  isHistoryCursor,
} from '../consumer/history-cursor.ts';
import { selectionOf, selectsNothing } from '../consumer/keys.ts';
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

export async function readHistory<Key, Value>(
  given: HistoryOptions<Key, Value>,
  deps: Pick<ConsumerDeps, 'metadata' | 'clientId'>,
): Promise<HistoryPage<Key, Value>> {
  const options = checkHistoryOptions(given);
  const { topic, limit = 50, perKey = false, before, timeoutMs, signal } = options;
  const selection = selectionOf(options.onlyKeys, options.key);
  const isEmpty = selectsNothing(selection);
  const position = await positionOf(deps, options, before ?? (isEmpty ? 'latest' : undefined));
  if (isEmpty) return { records: [], newer: encodeHistoryCursor(position as HistoryPosition) };
  const first = {
    clientId: deps.clientId,
    topic,
    topicId: position?.topicId ?? '',
    selection,
    endOffsets: position?.offsets.map(BigInt) ?? [],
    limit,
    perKey,
  };
  const call = (changes: Continued): Promise<Reply> =>
    callHistory(deps, { ...first, ...changes }, { timeoutMs, signal });

  const newest = await call({});
  const { topicId, endOffsets } = newest;
  let last = newest;
  let { stored } = newest;
  while (perKey ? last.unfinished.length > 0 : last.hasOlder && stored.length < limit) {
    const rest = perKey
      ? { endOffsets, unfinished: last.unfinished }
      : { endOffsets: last.startOffsets, limit: limit - stored.length };
    last = await call({ topicId, ...rest });
    stored = [...last.stored, ...stored];
  }
  const cursorAt = (offsets: readonly bigint[]) => encodeHistoryCursor({ topicId, offsets: offsets.map(Number) });
  return {
    records: await decode(perKey ? newestOfEachKey(stored, limit) : stored, topicId, options),
    ...(last.hasOlder && { older: cursorAt(last.startOffsets) }),
    newer: cursorAt(endOffsets),
  };
}

async function positionOf(
  { metadata, clientId }: Pick<ConsumerDeps, 'metadata' | 'clientId'>,
  {
    topic,
    timeoutMs = metadata.timeoutMs,
    signal,
  }: Pick<HistoryOptions<never, never>, 'topic' | 'timeoutMs' | 'signal'>,
  position: HistoryCursor | Date | 'latest' | undefined,
): Promise<HistoryPosition | undefined> {
  if (position === undefined) return undefined;
  if (isHistoryCursor(position)) return decodeHistoryCursor(position);
  const { topicId, partitions } = await metadata.refresh(topic, { timeoutMs, signal });
  const places = partitions.map(({ partition }) => ({ topic, partition, position }));
  return {
    topicId,
    offsets: await findOffsets(metadata, clientId, places, { timeoutMs, signal, isolation: 'committed' }),
  };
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
    throw new DomainError(cause.code, 'history() needs the url of a gateway of release 0.6.0 or later', { cause });
  }
}

/** A key can be in several partitions, each of which has returned up to `limit` of its records. */
function newestOfEachKey(stored: readonly Stored[], limit: number): Stored[] {
  const counts = new Map<string, number>();
  const kept: Stored[] = [];
  for (const each of newestFirst(stored)) {
    const [{ key = new Uint8Array(0) } = {}] = viewRecords(each.batch);
    const name = toLatin1(key);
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
