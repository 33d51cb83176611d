/**
 * Serves Fetch. There are no fetch sessions (KIP-227), which a server may decline, so every request names all of its
 * partitions. Every one of them gets a result, or Java discards the whole response.
 */
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { errorCodes, type Init } from '@fleetmq/kafka';
import type { FetchRequest, FetchResponse } from '@fleetmq/kafka/messages';
import { isKnown } from '../../domain/locate.ts';
import { type FetchPlan, failedResult, fillSlots, type Slot, unreadResult } from './fetch-read.ts';
import type { NextFetch } from './next-fetch.ts';
import { topicNames, unknownTopicId } from './partitions.ts';
import type { Handler, KafkaCall } from './session.ts';

export interface FetchCall extends KafkaCall {
  readonly nextFetch: NextFetch;
}

/** The wait of a fetch that cannot long-poll, because it has no partitions. */
const pollMs = 100;
/** librdkafka accepts a response that exceeds its fetch size by this much. */
const slackBytes = 512;
/** An upper bound on the fields of a topic or a partition in a response, apart from names and records. */
const entryBytes = 48;
/** After a response of this size, more records are probably waiting. */
const backlogBytesMin = 64 * 1024;

export const fetchRecords: Handler<FetchRequest, FetchResponse, FetchCall> = (request, call) => {
  const { session } = call;
  // Epochs 0 and -1 mark a full fetch, whatever the session ID.
  if (request.sessionEpoch > 0 || request.sessionEpoch < -1)
    return { errorCode: errorCodes.FETCH_SESSION_ID_NOT_FOUND };
  if (!session.hasBacklog) return serve(call, request);
  return session.fetchQueue.run(() => serve(call, { ...request, maxWaitMs: 0 }));
};

/** Returns the response without its records, which the client then fetches again. */
export function withoutRecords(response: Init<FetchResponse>): Init<FetchResponse> {
  const responses = response.responses?.map((topic) => ({
    ...topic,
    partitions: topic.partitions?.map((partition) => ({ ...partition, records: undefined })),
  }));
  return { ...response, responses };
}

async function serve(call: FetchCall, request: FetchRequest): Promise<Init<FetchResponse>> {
  const { session, nextFetch, version } = call;
  const { node, socket, fetchShares } = session;
  const topics = await slotsOf(call, request);
  const slots = topics.flatMap((topic) => topic.slots);
  const wanted = slots.filter(({ result }) => result === undefined);
  const waitMs = request.minBytes > 0 && wanted.length === slots.length ? Math.max(0, request.maxWaitMs) : 0;
  const fieldBytes = topics.reduce((sum, { topic, slots }) => sum + topic.length + (1 + slots.length) * entryBytes, 0);
  const clientBytesMax = request.maxBytes - Math.max(0, fieldBytes - slackBytes);
  const ownBytesMax = Math.min(node.config.limits['fetch-bytes'], node.budgets.general.allowanceOf(socket.connection));
  const bytesMax = Math.max(1, Math.min(clientBytesMax, ownBytesMax));

  session.hasBacklog = false;
  if (wanted.length > 0) {
    const isolationLevel = request.isolationLevel === 0 ? 0 : 1;
    const { minBytes } = request;
    const plan: FetchPlan = { slots: wanted, version, isolationLevel, minBytes, waitMs, bytesMax, clientBytesMax };
    const reader = { session, leases: session.responseLeases, lateReads: session.lateReads[isolationLevel] };
    const { order, bytes } = (await nextFetch.take(plan)) ?? (await fillSlots(reader, plan));
    fetchShares.record(order);
    session.hasBacklog ||= bytes >= backlogBytesMin;
    if (session.hasBacklog) nextFetch.predictFrom(plan);
  } else {
    nextFetch.forget();
    await node.upstreams.pause(Math.min(waitMs, pollMs), socket.closed);
  }
  return {
    responses: topics.map(({ topic, topicId, slots }) => ({
      topic,
      topicId,
      partitions: slots.map(({ result, partition }) => result ?? unreadResult(partition, errorCodes.NONE)),
    })),
  };
}

/** Returns each partition once, by topic. One that cannot be read already has its result. */
async function slotsOf(
  { session }: KafkaCall,
  request: FetchRequest,
): Promise<{ topic: string; topicId: string; slots: Slot[] }[]> {
  const rights = session.rights(ConsumerService.method.fetch);
  const requested = request.topics.filter(({ partitions }) => partitions.length > 0);
  const topics = [...Map.groupBy(requested, ({ topic, topicId }) => topic || topicId).values()].map((entries) => {
    const { topic: name, topicId } = entries[0] as FetchRequest['topics'][number];
    const partitions = new Map(entries.flatMap((entry) => entry.partitions).map((each) => [each.partition, each]));
    return { name, topicId, partitions: [...partitions.values()] };
  });
  const names = await topicNames(session, topics);
  const result = topics.map(({ name, topicId, partitions }, index) => {
    const topic = names[index];
    const unknown = topic === undefined ? unknownTopicId(topicId) : undefined;
    const denialOf = topic === undefined ? () => unknown : rights.partitionDenials('READ', topic);
    const slots = partitions.map(({ partition, fetchOffset, partitionMaxBytes }): Slot => {
      const error = denialOf(partition);
      const result = error && failedResult(partition, error);
      return { topic: topic ?? '', partition, topicId, fetchOffset, partitionMaxBytes, result };
    });
    return { topic: name, topicId, slots };
  });
  const allowed = result.flatMap(({ slots }) => slots).filter((slot) => slot.result === undefined);
  await session.lookFor(allowed);
  for (const slot of allowed) {
    if (!isKnown(session.image, slot))
      slot.result = unreadResult(slot.partition, errorCodes.UNKNOWN_TOPIC_OR_PARTITION);
    else if (slot.fetchOffset < 0n || slot.fetchOffset > Number.MAX_SAFE_INTEGER)
      slot.result = unreadResult(slot.partition, errorCodes.OFFSET_OUT_OF_RANGE);
  }
  return result;
}
