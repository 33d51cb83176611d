/**
 * ConsumerService. The fetch calls work on raw bytes and the others on decoded messages. Others are in groups.ts and erasure.ts.
 */

import { create } from '@bufbuild/protobuf';
import type { ServiceImpl } from '@connectrpc/connect';
import { ConsumerService, DeleteRecordsResponseSchema, ListOffsetsResponseSchema } from '@fleetmq/gen/client/consumer';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { assertAccepted, type RawContext, type RawMessage, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { isScoped, withReserve } from '@fleetmq/security';
import { rightsOf } from '@fleetmq/security/gate';
import { DomainError, isDomainError, relaying } from '@fleetmq/shared';
import { readsCommitted } from '../domain/committed.ts';
import { assertConsumer, assertPartitionCount, assertTopicCount, boundFetch } from '../domain/fetch.ts';
import { countMarkers } from '../shell/fetch/erased-records.ts';
import { Reading } from '../shell/fetch/reading.ts';
import { deleteRecords } from '../shell/partitions/delete-records.ts';
import { decodeFetch, decodeFetchBatch, decodeSubscribe, fetchMessage, type PartitionAnswer } from '../wire/fetch.ts';
import { deletedToProto, failedDeletion, failedOffset, locatedToProto, positionOf, targetOf } from '../wire/offsets.ts';
import type { RpcContext } from './context.ts';
import { erasureCalls } from './erasure.ts';
import { groupCalls } from './groups.ts';

/** How long DeleteRecords waits for the in-sync replicas, unless the request has a shorter timeout. */
const deleteTimeoutMs = 29_000;

export function consumerRoutes(context: RpcContext): ServiceRoutes {
  const { fetcher, listener, fetchBounds, metrics } = context;
  const onSent = (answers: readonly PartitionAnswer[]): void => metrics.traffic.onSent(answers);
  const assertCount = (count: number): void => assertPartitionCount(count, fetchBounds.partitionsMax);
  /**
   * Internal calls are accounted per call, not per connection. A gateway reads its responses promptly and limits its
   * own clients, which must not be counted as a single client.
   */
  const holderOf = (call: Pick<RawContext, 'connection'>): object => (listener === 'internal' ? call : call.connection);
  const reading = new Reading({ ...context, bounds: fetchBounds, onSent, holderOf });
  return serviceRoutes(
    ConsumerService,
    {
      async fetch(bytes: Uint8Array, call: RawContext) {
        const request = decodeFetch(bytes, assertCount);
        assertConsumer(request.replicaId);
        const want = boundFetch(request, call.deadlineMs, fetchBounds);
        const { acceptedCodecs, isolationLevel } = request;
        const signals = [call.signal, call.draining];
        const isCommittedOnly = readsCommitted(isolationLevel);
        const context = {
          listener,
          acceptedCodecs,
          isCommittedOnly,
          holder: holderOf(call),
          rights: rightsOf(call),
          signal: call.signal,
        };
        const pass = await fetcher.fetch(request.partitions, want, context, signals);
        call.adopt(pass.claim);
        onSent(pass.answers);
        return fetchMessage(pass.answers);
      },
      fetchBatch: async (bytes: Uint8Array, call: RawContext) =>
        await reading.fetchTopics(decodeFetchBatch(bytes, assertTopicCount), call),
      subscribe(bytes: Uint8Array, call: RawContext) {
        const request = decodeSubscribe(bytes, assertCount);
        if (request.groupId !== '') throw membersElsewhere();
        const responses = reading.subscribe(request, call);
        if (request.replacesFetch && listener === 'internal') return responses;
        return relaying<RawMessage>((relay) => counted(context, call, relay(responses)));
      },
    },
    { ...offsetCalls(context, assertCount), ...erasureCalls(context), ...groupCalls(context) },
  );
}

/** Applies `limits.subscriptions`. */
async function* counted(
  context: RpcContext,
  call: RawContext,
  responses: AsyncIterable<undefined>,
): AsyncGenerator<undefined> {
  const { subscriptions, streams } = context;
  const reserve = isScoped(rightsOf(call)) ? 0 : 1;
  if (subscriptions.count >= withReserve(streams.subscriptionsMax, context.config.security, reserve)) {
    const text = 'too many open subscriptions (see limits.subscriptions)';
    throw context.limitLog.refusal(
      text,
      { retryAfterMs: 1_000, setting: 'limits.subscriptions', isFull: true },
      { subscriptions: subscriptions.count },
    );
  }
  subscriptions.count++;
  try {
    yield* responses;
  } finally {
    subscriptions.count--;
  }
}

type OffsetCalls = Pick<ServiceImpl<typeof ConsumerService>, 'listOffsets' | 'deleteRecords' | 'repairPartition'>;

function offsetCalls(context: RpcContext, assertCount: (count: number) => void): OffsetCalls {
  const { fetcher, recordAges, tiering, listener } = context;
  return {
    async listOffsets(request, call) {
      assertCount(request.partitions.length);
      const readContext = { listener, isCommittedOnly: readsCommitted(request.isolationLevel) };
      const partitions = await Promise.all(
        request.partitions.map(async ({ topicPartition, position }) => {
          const target = targetOf(topicPartition);
          return asAnswer(
            async () => {
              rightsOf(call).require('DESCRIBE', 'topic', target.topic);
              const located = await fetcher.locate(target, positionOf(position), readContext);
              const replica = context.partitions.byName(target.topic, target.partition);
              const result = locatedToProto(
                target,
                located,
                replica?.log?.sizeBytes,
                replica && tiering.statusOf(replica),
              );
              if (request.includeAge && replica !== undefined) {
                const ageMs = await recordAges.ageMs(replica, located.offset, call.signal);
                if (ageMs !== undefined) result.age = durationToProto(ageMs);
              }
              if (request.countMarkers && replica !== undefined)
                result.markerCount = BigInt(await countMarkers(replica, located.offset));
              return result;
            },
            (error) => failedOffset(target, error),
          );
        }),
      );
      return create(ListOffsetsResponseSchema, { partitions });
    },
    async deleteRecords(request, call) {
      const { signal } = call;
      const askedMs = durationFromProto(request.timeout, 'timeout') || deleteTimeoutMs;
      const timeoutMs = Math.min(Math.max(1, askedMs), deleteTimeoutMs);
      assertCount(request.partitions.length);
      const partitions = await Promise.all(
        request.partitions.map(async ({ topicPartition, beforeOffset }) => {
          const target = targetOf(topicPartition);
          return asAnswer(
            async () => {
              rightsOf(call).require('DELETE', 'topic', target.topic);
              return deletedToProto(target, await deleteRecords(context, { target, beforeOffset, timeoutMs, signal }));
            },
            (error) => failedDeletion(target, error),
          );
        }),
      );
      const response = create(DeleteRecordsResponseSchema, { partitions });
      if (listener === 'client') assertAccepted(request, response.partitions);
      return response;
    },
    async repairPartition(request) {
      const { topic, partition } = targetOf(request.topicPartition);
      context.assertServing();
      return context.repairs.repairPartition(context.partitions.leading(topic, partition, listener), request);
    },
  };
}

/** A group member's partitions are spread over many brokers, so only a gateway can serve its subscription. */
function membersElsewhere(): DomainError {
  const text = 'Subscribe with group_id is served by gateways; at a broker use JoinGroup, GroupHeartbeat and Fetch';
  return new DomainError('INVALID_REQUEST', text);
}

async function asAnswer<Answer>(run: () => Promise<Answer>, failed: (error: DomainError) => Answer): Promise<Answer> {
  try {
    return await run();
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return failed(error);
  }
}
