/** Reads the requests of Watch, UpdateWatch, History, GetJob, CancelJob and SetPresence. Every function throws INVALID_REQUEST. */

import type { Duration } from '@bufbuild/protobuf/wkt';
import {
  CancelJobRequestSchema,
  type Feed,
  GetJobRequestSchema,
  HistoryRequestSchema,
  SetPresenceRequestSchema,
  type Tab,
  UpdateWatchRequestSchema,
  WatchRequestSchema,
} from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { durationFromProto } from '@fleetmq/metadata/wire';
import { isDomainError, jobIdBytesMax, type KeySelection, stateLengthMax } from '@fleetmq/shared';
import { invalid } from '../../domain/messages/publish.ts';
import type { JobQuery, TabState, WatchedFeed } from '../../domain/watch/feeds.ts';
import { decodeRequest } from '../decode-request.ts';
import { checkFeedCount, waitMaxMs } from '../feeds.ts';
import { checkCount, type HistoryRequest, historyLimit, readSelection } from '../keys.ts';
import { readChunkCursor, readPageCursor, readPosition } from './cursors.ts';

/** What the reading calls have in common. */
export interface ReadOptions {
  readonly clientId: string;
  readonly asText: boolean;
}

interface FeedList {
  /** Each checks one feed, so that an invalid one can fail alone. */
  readonly feeds: readonly (() => WatchedFeed)[];
  readonly requestBytes: number;
}

export interface WatchParams extends FeedList, ReadOptions {
  readonly continuesOnError: boolean;
  readonly maxWaitMs: number;
}

export interface WatchChange extends FeedList {
  readonly watchId: string;
  readonly firstIndex: number;
  readonly removed: readonly number[];
}

export interface PresenceChange {
  readonly clientId: string;
  readonly topic: string;
  readonly room: string;
  readonly tab: TabState;
}

const utf8 = new TextEncoder();

export function readWatch(bytes: Uint8Array): WatchParams {
  checkFeedCount(bytes, WatchRequestSchema.field.feeds.number, 'feeds');
  const { feeds, asText, continueOnError, wait, clientId } = decodeRequest(WatchRequestSchema, bytes);
  const maxWaitMs = readWait(wait);
  if (feeds.length === 0 && maxWaitMs === 0) throw invalid('feeds is empty');
  return {
    feeds: feeds.map((feed, index) => () => atFeed(index, () => readFeed(feed))),
    requestBytes: bytes.length,
    continuesOnError: continueOnError,
    maxWaitMs,
    asText,
    clientId: readClientId(clientId),
  };
}

export function readUpdateWatch(bytes: Uint8Array): WatchChange {
  checkFeedCount(bytes, UpdateWatchRequestSchema.field.add.number, 'feeds');
  const { watchId, add, firstIndex, remove, clientId } = decodeRequest(UpdateWatchRequestSchema, bytes);
  readClientId(clientId);
  const feeds = add.map((feed, index) => () => atFeed(firstIndex + index, () => readFeed(feed)));
  return { watchId, feeds, firstIndex, removed: remove, requestBytes: bytes.length };
}

export function readHistoryQuery(bytes: Uint8Array): HistoryRequest & ReadOptions {
  const request = decodeRequest(HistoryRequestSchema, bytes);
  const { topic, perKey, asText } = request;
  const limit = request.limit || historyLimit.default;
  checkCount(limit, 1, historyLimit.max, 'messages');
  const { topicId, endOffsets, unfinished } = readPageCursor(request.before, perKey);
  return {
    topic,
    topicId,
    selection: selectionOf(request) ?? { keys: new Set(), prefixes: [] },
    partitions: [...endOffsets.keys()],
    limit,
    isPerKey: perKey,
    endOffsets,
    unfinished,
    asText,
    clientId: readClientId(request.clientId),
  };
}

export function readGetJob(bytes: Uint8Array): JobQuery & ReadOptions & { readonly waitMs: number } {
  const request = decodeRequest(GetJobRequestSchema, bytes);
  const { queue: topic, asText, clientId, wait } = request;
  return { topic, job: readJob(request), waitMs: readWait(wait), asText, clientId: readClientId(clientId) };
}

export function readCancelJob(bytes: Uint8Array): JobQuery & ReadOptions {
  const request = decodeRequest(CancelJobRequestSchema, bytes);
  return { topic: request.queue, job: readJob(request), asText: false, clientId: readClientId(request.clientId) };
}

export function readSetPresence(bytes: Uint8Array): PresenceChange {
  const { topic, room, tab, clientId } = decodeRequest(SetPresenceRequestSchema, bytes);
  if (!tab?.id) throw invalid('set tab.id to the ID that the tab has in its Watch');
  return { topic, room: readRoom(room), tab: readTab(tab), clientId: readClientId(clientId) };
}

function atFeed(index: number, read: () => WatchedFeed): WatchedFeed {
  try {
    return read();
  } catch (error) {
    throw isDomainError(error) ? invalid(`feeds[${index}]: ${error.message}`) : error;
  }
}

function readFeed(feed: Feed): WatchedFeed {
  const { topic, allKeys, room, job, cursor, last } = feed;
  const selection = selectionOf(feed);
  if ([selection, allKeys, room, job].filter(Boolean).length !== 1)
    throw invalid('set exactly one of: keys and key_prefixes, all_keys, room, job');
  if (last > 0 && (room || job)) throw invalid('last applies only to messages');
  if (room !== undefined)
    return { kind: 'room', topic, room: readRoom(room.name), enter: room.enter && readTab(room.enter), cursor };
  if (job !== undefined) {
    if (job.compact && !job.chunks) throw invalid('compact applies only with chunks');
    const from = job.chunks && cursor !== '' ? readChunkCursor(cursor) : undefined;
    return { kind: 'job', topic, job: readJob(job), hasChunks: job.chunks, isCompact: job.compact, from };
  }
  checkCount(last, 0, historyLimit.max, 'messages in last');
  return { kind: 'messages', topic, selection, from: cursor === '' ? undefined : readPosition(cursor), last };
}

function selectionOf({
  keys,
  rawKeys,
  keyPrefixes,
}: Pick<Feed, 'keys' | 'rawKeys' | 'keyPrefixes'>): KeySelection | undefined {
  if (keys.length + rawKeys.length + keyPrefixes.length === 0) return undefined;
  const encode = (text: string): Uint8Array => utf8.encode(text);
  return readSelection({ keys: keys.map(encode).concat(rawKeys), prefixes: keyPrefixes.map(encode) });
}

function readRoom(name: string): string {
  checkCount(utf8.encode(name).length, 1, 1_024, "bytes in the room's name");
  return name;
}

function readTab({ id, state, stateLifetime, subject }: Tab): TabState {
  checkCount(utf8.encode(id).length, 0, 64, "bytes in the tab's ID");
  checkCount(subject.length, 0, 256, 'characters in the subject');
  const forMs = durationFromProto(stateLifetime, 'state_lifetime');
  return { id, subject, state: readState(state), forMs: forMs && Math.ceil(forMs) };
}

function readState(json: string): unknown {
  if (json === '') return undefined;
  const tooLong = `a presence state can have at most ${stateLengthMax} characters of JSON`;
  if (json.length > stateLengthMax) throw invalid(tooLong);
  let state: unknown;
  try {
    state = JSON.parse(json);
  } catch (error) {
    throw invalid(`the state is not valid JSON: ${(error as Error).message}`);
  }
  // A number such as 1e20 is stored with all its digits.
  if (JSON.stringify(state).length > stateLengthMax) throw invalid(tooLong);
  return state;
}

function readJob({ ref, jobId }: { readonly ref: string; readonly jobId: string }): JobQuery['job'] {
  if ((ref === '') === (jobId === '')) throw invalid('set exactly one of ref and job_id');
  checkCount(utf8.encode(jobId).length, 0, jobIdBytesMax, 'bytes in job_id');
  if (jobId !== '') return jobId;
  const [, partition, offset] = /^(\d{1,9}):(\d{1,15})$/.exec(ref) ?? [];
  if (offset === undefined) throw invalid(`ref is ${JSON.stringify(ref.slice(0, 40))}, expected PARTITION:OFFSET`);
  return { partition: Number(partition), offset: Number(offset) };
}

function readWait(wait: Duration | undefined): number {
  return Math.min(Math.ceil(durationFromProto(wait, 'wait') ?? 0), waitMaxMs);
}

function readClientId(clientId: string): string {
  checkCount(utf8.encode(clientId).length, 0, 249, 'bytes in client_id');
  return clientId;
}
