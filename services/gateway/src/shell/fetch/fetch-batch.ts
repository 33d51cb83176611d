/**
 * FetchBatch: returns batches from all partitions of the given topics. The cursor carries the reader's position in each
 * partition, so the gateway keeps no state between calls. A partition that is not in the cursor starts at the position
 * given in the request.
 */

import { type FetchBatchRequest, FetchBatchRequestSchema } from '@fleetmq/gen/client/consumer';
import { FetchBatchResponseField } from '@fleetmq/gen/fields';
import { type CursorEntry, decodeCursor, encodeCursor, type TopicImage } from '@fleetmq/metadata';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { RawMessage } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { type Checksum, DomainError, type TopicPartitionName } from '@fleetmq/shared';
import { decodeRequest } from '../../wire/decode-request.ts';
import { errorResult, fetchLayout, fieldHeader, joinAnswer } from '../../wire/entries.ts';
import { type FetchBounds, fetchParamsOf, summarize } from '../../wire/fetch.ts';
import { findOffsets } from '../routing/offset-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';
import { type FetchContext, type FetchedResults, fetchForCaller, patienceMs } from './fetch-calls.ts';

/** The maximum number of topics in one call. */
const topicsMax = 100;
const nothing: FetchedResults = { results: [], release: () => undefined };

/** The reader's position in one partition. `nextOffset` is undefined until the start offset is resolved. */
interface ReadPosition extends TopicPartitionName {
  readonly topic: string;
  readonly topicId: TopicImage['topicId'];
  readonly partition: number;
  nextOffset: number | undefined;
}

/** Serves an encoded FetchBatchRequest. */
export async function fetchBatch(
  upstreams: Upstreams,
  bytes: Uint8Array,
  context: FetchContext,
  bounds: FetchBounds,
  checksum: Checksum,
): Promise<RawMessage> {
  const request = readRequest(bytes);
  const topics: string[] = [];
  const denied: Uint8Array[] = [];
  for (const topic of new Set(request.topics)) {
    const denial = rightsOf(context).denial('READ', 'topic', topic);
    if (denial === undefined) topics.push(topic);
    else denied.push(errorResult({ topic, partition: 0 }, denial, fetchLayout));
  }
  await upstreams.lookFor(topics.map((topic) => ({ topic, partition: 0 })));
  const { places, missing } = placesOf(upstreams, { ...request, topics }, bounds, checksum);
  const refused = [...denied, ...missing, ...(await findStarts(upstreams, places, request, context))];
  const ready = places.filter((place) => place.nextOffset !== undefined);
  // Errors are returned immediately, without a long poll.
  const ask = refused.length === 0 ? request : { ...request, maxWait: undefined };
  const fetched = ready.length === 0 ? nothing : await fetchFrom(upstreams, ask, ready, context, bounds);
  const news = fetched.results.filter((result, index) => isNews(result, ready[index] as ReadPosition));
  const cursor = encodeCursor(cursorEntries(places), checksum);
  const results = joinAnswer([...refused, ...news], fetchLayout);
  return {
    pieces: [...results, fieldHeader(FetchBatchResponseField.cursor, cursor.length), cursor],
    release: fetched.release,
  };
}

function readRequest(bytes: Uint8Array): FetchBatchRequest {
  const request = decodeRequest(FetchBatchRequestSchema, bytes);
  const { length } = request.topics;
  if (length >= 1 && length <= topicsMax) return request;
  throw new DomainError('INVALID_REQUEST', `expected 1 to ${topicsMax} topics, got ${length}`);
}

/**
 * Returns every partition of the topics with its offset from the cursor, and an error result for each missing topic.
 */
function placesOf(upstreams: Upstreams, request: FetchBatchRequest, bounds: FetchBounds, checksum: Checksum) {
  const known = new Map<string, number>();
  for (const entry of request.cursor.length === 0 ? [] : decodeCursor(request.cursor, checksum)) {
    known.set(`${entry.topicId}:${entry.partition}`, entry.nextOffset);
  }
  const places: ReadPosition[] = [];
  const missing: Uint8Array[] = [];
  for (const name of request.topics) {
    const location = upstreams.locate({ topic: name, partition: 0 });
    const topic = upstreams.image.topicByName(name);
    if (topic === undefined || location.kind === 'missing') {
      const error = location.kind === 'missing' ? location.error : new DomainError('TOPIC_NOT_FOUND', name);
      missing.push(errorResult({ topic: name, partition: 0 }, error, fetchLayout));
      continue;
    }
    for (let partition = 0; partition < topic.partitionCount; partition++) {
      const nextOffset = known.get(`${topic.topicId}:${partition}`);
      places.push({ topic: name, topicId: topic.topicId, partition, nextOffset });
    }
  }
  if (places.length > bounds.partitionsMax) {
    const text = `the topics have ${places.length} partitions, but one call can fetch at most ${bounds.partitionsMax}`;
    throw new DomainError('INVALID_REQUEST', `${text}: request fewer topics`);
  }
  return { places, missing };
}

/** Resolves the start offsets of partitions that are not in the cursor. Returns an error result for each that fails. */
async function findStarts(
  upstreams: Upstreams,
  places: readonly ReadPosition[],
  { start, isolationLevel }: Pick<FetchBatchRequest, 'start' | 'isolationLevel'>,
  context: FetchContext,
): Promise<Uint8Array[]> {
  const unknown = places.filter((place) => place.nextOffset === undefined);
  const { signal, deadlineMs, values } = context;
  const found = await findOffsets(
    upstreams,
    unknown.map((place) => ({ ...place, start })),
    isolationLevel,
    // One leaderless partition must not prevent the caller from reading the others.
    { signal, deadlineMs, values, patienceMs, header: (name) => context.header(name) },
  );
  const refused: Uint8Array[] = [];
  for (const [index, place] of unknown.entries()) {
    const offset = found[index] as number | DomainError;
    if (typeof offset === 'number') place.nextOffset = offset;
    else refused.push(errorResult(place, offset, fetchLayout));
  }
  return refused;
}

/** Fetches every partition from its current position. */
async function fetchFrom(
  upstreams: Upstreams,
  request: FetchBatchRequest,
  places: readonly ReadPosition[],
  context: FetchContext,
  bounds: FetchBounds,
): Promise<FetchedResults> {
  const { clientId, minBytes, maxBytes, isolationLevel, acceptedCodecs } = request;
  const maxWaitMs = durationFromProto(request.maxWait, 'max_wait') ?? 0;
  const partitions = places.map(({ topic, partition, nextOffset = 0 }) => ({ topic, partition, offset: nextOffset }));
  const wanted = { clientId, partitions, maxWaitMs, minBytes, maxBytes, isolationLevel, acceptedCodecs };
  return fetchForCaller(upstreams, fetchParamsOf(wanted, bounds), context, bounds);
}

/**
 * Returns whether a result has data or an error, and advances the position past any data. An out-of-range position is
 * cleared, so that the next call restarts the partition from its start position.
 */
function isNews(result: Uint8Array, place: ReadPosition): boolean {
  const { code, dataBytes, nextOffset } = summarize(result);
  if (code === 'OFFSET_OUT_OF_RANGE') place.nextOffset = undefined;
  if (code !== 'OK') return true;
  if (dataBytes === 0) return false;
  place.nextOffset = Math.max(place.nextOffset ?? 0, nextOffset);
  return true;
}

function* cursorEntries(places: readonly ReadPosition[]): Generator<CursorEntry> {
  for (const { topicId, partition, nextOffset } of places) {
    if (nextOffset !== undefined) yield { topicId, partition, nextOffset };
  }
}
