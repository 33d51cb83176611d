/** ErasureService, and the calls of ConsumerService and QueuePeerService that erase records. */
import type { ServiceImpl } from '@connectrpc/connect';
import type { QueuePeerService } from '@fleetmq/gen/broker/queue';
import type { ConsumerService } from '@fleetmq/gen/client/consumer';
import { ErasureService } from '@fleetmq/gen/client/erasure';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { erasureSelectorOf } from '../domain/erasure-selector.ts';
import { ChunkSelection, selectInTopic } from '../domain/streams/chunk-selection.ts';
import { eraseRecords } from '../shell/erasure/erase-records.ts';
import { eraseSelected } from '../shell/erasure/erase-selected.ts';
import { surveyStreams } from '../shell/streams/survey.ts';
import { erasedRecordsOf, erasureTargets, searchedOffsetsOf, searchedOffsetsToProto } from '../wire/erasure.ts';
import { targetOf } from '../wire/offsets.ts';
import type { RpcContext } from './context.ts';

/** How long a marker waits for the in-sync replicas. */
const timeoutMs = 29_000;

export function erasureCalls(context: RpcContext): Pick<ServiceImpl<typeof ConsumerService>, 'eraseRecords'> {
  return {
    async eraseRecords(request, call) {
      const target = targetOf(request.topicPartition);
      const params = { ...request, target, records: erasedRecordsOf(request), timeoutMs };
      const { found, endOffset } = await eraseRecords(context, params);
      const subjects = request.records.case === 'authored' ? [request.records.value.subject] : [];
      const range = 'offset' in params.records ? { offset: params.records.offset } : params.records;
      const selector = { subjects, keys: [request.key], keyPrefixes: [] };
      if (!request.validateOnly) context.auditErasure(call, { ...target, ...range, selector });
      const partitionCount = partitionCountOf(context, target.topic);
      return { ...(found && { target: erasureTargets[found] }), endOffset: BigInt(endOffset), partitionCount };
    },
  };
}

export function streamCalls(
  context: RpcContext,
): Pick<ServiceImpl<typeof QueuePeerService>, 'surveyStreams' | 'eraseChunks'> {
  return {
    async surveyStreams({ queue, topic, addedByMs }) {
      context.assertServing();
      return await surveyStreams(context, { queue, topic, addedByMs: Number(addedByMs) });
    },
    async eraseChunks(request) {
      const selector = request.selector && erasureSelectorOf(request.selector);
      const selection = new ChunkSelection(request.queue, selector, request.jobs);
      const target = targetOf(request.topicPartition);
      const offsets = request.offsets && searchedOffsetsOf(request.offsets);
      const params = { ...request, target, selection, offsets, timeoutMs };
      const { count, remaining, unreadable } = await eraseSelected(context, params);
      return {
        count,
        ...(remaining && { remaining: searchedOffsetsToProto(remaining) }),
        hasUnreadable: unreadable !== undefined,
        unownedKeys: [...selection.unownedKeys.values()],
      };
    },
  };
}

export function erasureRoutes(context: RpcContext): ServiceRoutes {
  return typedRoutes(ErasureService, {
    async eraseSelected(request, call) {
      context.assertServing();
      const target = targetOf(request.topicPartition);
      const selector = erasureSelectorOf(request.selector);
      const offsets = request.offsets && searchedOffsetsOf(request.offsets);
      const { count, remaining, unreadable } = await eraseSelected(context, {
        ...request,
        target,
        selection: { select: (record) => selectInTopic(selector, record) },
        offsets,
        timeoutMs,
      });
      const outcome = { selector: request.selector, count, isComplete: remaining === undefined };
      if (!request.validateOnly) context.auditErasure(call, { ...target, ...outcome });
      return {
        count,
        ...(remaining && { remaining: searchedOffsetsToProto(remaining) }),
        ...(unreadable && { unreadable: searchedOffsetsToProto(unreadable) }),
        partitionCount: partitionCountOf(context, target.topic),
      };
    },
  });
}

function partitionCountOf({ image }: RpcContext, topic: string): number {
  return image.topicByName(topic)?.partitionCount ?? 0;
}
