/** Serves a Watch's feed of messages, and History, with the rules and subscriptions of KeyService. */
import { storedInflationLimits } from '@fleetmq/record';
import { hasKeys } from '@fleetmq/security';
import { requireKeyedTopic } from '@fleetmq/security/gate';
import { encodeHistoryCursor, type HistoryPosition } from '@fleetmq/shared';
import type { MessageFeed } from '../../domain/watch/feeds.ts';
import { fetchBounds } from '../../wire/fetch.ts';
import { everyKey, type HistoryPage, type HistoryRequest, type KeyRead } from '../../wire/keys.ts';
import { assertFrameFits, assertRecordFits } from '../../wire/oversized-result.ts';
import { olderOf } from '../../wire/watch/cursors.ts';
import { deniedKeysToProto, encodeDetails, erasureToProto } from '../../wire/watch/responses.ts';
import { readWithin } from '../budgets.ts';
import { findEnds } from '../follow/log-reads.ts';
import { findLast, readHistory } from '../keys/history.ts';
import { admitKeyRead, type KeyCall } from '../keys/key-calls.ts';
import { findTopic, type MessageContext } from '../messages/calls.ts';
import type { GatewayNode } from '../node.ts';
import type { FeedCall, SendUpdate } from './feed-call.ts';
import { followKeys, type Step } from './follow-keys.ts';

interface Start {
  readonly topicId: string;
  readonly offsets: readonly number[];
  readonly page?: HistoryPage;
}

const startPages = {
  sizeOf: ({ page }: Start): number => page?.records.reduce((sum, { record }) => sum + record.encoded.length, 0) ?? 0,
  free: (): void => undefined,
};

export async function watchMessages(
  call: FeedCall,
  feed: MessageFeed,
  skipsDeniedKeys: boolean,
  send: SendUpdate,
): Promise<void> {
  const { node, context, clientId } = call;
  const { topic, selection = everyKey } = feed;
  const read = { clientId, topic, topicId: '', selection, partitions: [], skipsDeniedKeys };
  const start = feed.from ?? (await sendStart(call, read, feed, send));
  const { topicId } = start;
  const offsets = [...start.offsets];
  let sentCursor = feed.from === undefined ? encodeHistoryCursor(start) : '';
  const admit = (): Promise<KeyCall<KeyRead>> =>
    admitKeyRead(node, { ...read, topicId, partitions: [...offsets.keys()], includesOtherPartitions: true }, context);
  await followKeys(node, { admit, offsets }, (step) => {
    const cursor = encodeHistoryCursor({ topicId, offsets });
    const { messages, erasures, deniedKeys, lag } = step;
    assertMessagesFit(node, topic, messages);
    const details = detailsOf(step);
    if (cursor === sentCursor && details === undefined) return undefined;
    sentCursor = cursor;
    // A warning comes again with each call, so it must not end a long poll.
    const isNews = messages.length + erasures.length + deniedKeys.length > 0;
    return send({ cursor, messages, lag, details, isNews });
  });
}

/** Sends the first update, and returns only its position, so that the feed does not keep its messages in memory. */
async function sendStart(call: FeedCall, read: KeyRead, feed: MessageFeed, send: SendUpdate): Promise<HistoryPosition> {
  const { node } = call;
  const find = (): Promise<Start> =>
    call.limited(async (limited) => findStart(node, await admitKeyRead(node, read, limited), feed));
  const claim = call.newClaim();
  const start = await readWithin(claim, call.context, find, startPages);
  // From here on, the stream counts it.
  claim.release();
  const { topicId, offsets, page } = start;
  const details = encodeDetails({ older: page ? olderOf(page) : '' });
  const messages = page ? node.recentMessages.messagesOf(page) : [];
  assertMessagesFit(node, feed.topic, messages);
  await send({ cursor: encodeHistoryCursor(start), messages, details, isNews: true });
  return { topicId, offsets };
}

export async function readMessageHistory(
  node: GatewayNode,
  request: HistoryRequest,
  context: MessageContext,
  bytesMax: number,
): Promise<HistoryPage> {
  if (hasKeys(request.selection)) {
    const page = await readHistory(node.keys, await admitKeyRead(node, request, context), bytesMax);
    for (const { partition, record } of page.records)
      assertFrameFits({ topic: request.topic, partition }, record.encoded, bytesMaxOf(node));
    return page;
  }
  requireKeyedTopic(context, request.topic);
  const topic = await findTopic(node.upstreams, request.topic);
  const endOffsets = await findEnds(node.upstreams, topic, context.signal);
  return { topic, records: [], startOffsets: [], endOffsets, hasOlder: false, unfinished: [] };
}

async function findStart(node: GatewayNode, call: KeyCall<KeyRead>, { selection, last }: MessageFeed): Promise<Start> {
  const { topic, context } = call;
  const { topicId } = topic;
  if (last === 0) return { topicId, offsets: await findEnds(node.upstreams, topic, context.signal) };
  if (selection !== undefined) {
    const newest = call.with({ limit: last, isPerKey: false, endOffsets: [], unfinished: [] });
    const page = await readHistory(node.keys, newest, fetchBounds.bytesDefault);
    return { topicId, offsets: page.endOffsets, page };
  }
  const search = call.with({ hasSelection: false, count: last, endOffsets: [] });
  const { offsets } = await findLast(node.keys, search);
  return { topicId, offsets };
}

/** In JSON, a response can exceed `limits.message-bytes`, so only large records are refused. */
function bytesMaxOf({ config }: GatewayNode): number {
  return Math.max(config.limits['message-bytes'], storedInflationLimits.inflatedBytesMax);
}

function assertMessagesFit(node: GatewayNode, topic: string, messages: Step['messages']): void {
  const bytesMax = bytesMaxOf(node);
  for (const { partition, record } of messages)
    assertRecordFits({ topic, partition }, record.offset, record.bytes.length, bytesMax);
}

function detailsOf({ erasures, deniedKeys, warnings }: Step): Uint8Array | undefined {
  if (erasures.length + deniedKeys.length + warnings.length === 0) return undefined;
  return encodeDetails({ erasures: erasures.map(erasureToProto), ...deniedKeysToProto(deniedKeys), warnings });
}
