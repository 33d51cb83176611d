/**
 * BrokerReplicationService, on internal listeners only. Replication works on raw bytes. Calls that the controllers
 * decide are forwarded to them.
 */
import { create } from '@bufbuild/protobuf';
import {
  BrokerReplicationService,
  GetISRResponseSchema,
  GetLeaderEpochResponseSchema,
  HeartbeatResponseSchema,
} from '@fleetmq/gen/broker/replication';
import { type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import { type BrokerId, DomainError, type LeaderEpoch } from '@fleetmq/shared';
import { requireAddressee } from '../domain/addressee.ts';
import { runReplicationStream } from '../shell/replication/replication-stream.ts';
import { decodeReplicate, encodeReplicateAnswers } from '../wire/replicate.ts';
import type { RpcContext } from './context.ts';
import { replicaProgress } from './replica-progress.ts';

const forwardTimeoutMs = 10_000;

export function replicationRoutes(context: RpcContext): ServiceRoutes {
  const { receiver, streams, buffers, calls, image, link, localId, partitions, replicator, watch } = context;
  const { method } = BrokerReplicationService;
  return serviceRoutes(
    BrokerReplicationService,
    {
      replicateData(request: Uint8Array) {
        const message = decodeReplicate(request);
        return new Promise<Uint8Array>((resolve) => {
          const lease = buffers.leaseOf(request);
          receiver.handle(message, (answer) => resolve(encodeReplicateAnswers([answer])), lease);
        });
      },
      replicateStream(requests: AsyncIterable<Uint8Array>, call: RawContext) {
        const signal = AbortSignal.any([call.signal, call.draining]);
        return runReplicationStream(requests, { receiver, buffers, bytesMax: streams.replicationBytesMax, signal });
      },
    },
    {
      async sendHeartbeat(request) {
        requireAddressee(request, image.cluster.clusterId, localId);
        const known = image.broker(request.brokerId as BrokerId)?.brokerEpoch ?? 0;
        if (request.brokerEpoch < BigInt(known)) {
          const text = `broker ${request.brokerId} has registered again with epoch ${known}`;
          throw new DomainError('STALE_BROKER_EPOCH', text);
        }
        const answer = { brokerEpoch: BigInt(link.brokerEpoch), metadataVersion: BigInt(watch.version) };
        const space = request.includeImportSpace ? await context.importSpace.of(localId) : undefined;
        return create(HeartbeatResponseSchema, {
          ...answer,
          shortOfSpace: context.pressure.isShort,
          ...(space && { importFreeBytes: BigInt(space.freeBytes), importUsedBytes: BigInt(space.usedBytes) }),
        });
      },
      getLeaderEpoch(request) {
        const replica = partitions.find(request.topicId, request.partition);
        if (replica === undefined) {
          partitions.assertStarted();
          const text = `partition ${request.partition} of topic ${request.topicId} is not on this broker`;
          throw new DomainError('PARTITION_NOT_FOUND', text);
        }
        const { leaderEpoch: known } = replica.state;
        if (request.currentLeaderEpoch !== 0 && request.currentLeaderEpoch < known) {
          throw new DomainError(
            'STALE_EPOCH',
            `leader epoch ${request.currentLeaderEpoch} is stale; the current one is ${known}`,
          );
        }
        const end = replica.openLog().endOffsetForEpoch(request.leaderEpoch as LeaderEpoch);
        const answer = { leaderEpoch: end.epoch, endOffset: BigInt(end.endOffset) };
        return create(GetLeaderEpochResponseSchema, answer);
      },
      transferLeadership(request, { signal }) {
        return calls.unary(method.transferLeadership, request, { signal, timeoutMs: forwardTimeoutMs });
      },
      updateISR(request, { signal }) {
        return calls.unary(method.updateISR, request, { signal, timeoutMs: forwardTimeoutMs });
      },
      async getISR(request, { signal }) {
        const answer = await calls.unary(method.getISR, request, {
          signal,
          timeoutMs: forwardTimeoutMs,
          idempotent: true,
        });
        const { topic = '', partition = 0 } = request.topicPartition ?? {};
        const replica = partitions.byName(topic, partition);
        if (replica?.state.leader === undefined) return answer;
        const replicas = answer.replicas.map(({ brokerId, inSync }) => ({
          brokerId,
          inSync,
          ...replicaProgress(replica, brokerId, replicator),
        }));
        return create(GetISRResponseSchema, { partition: answer.partition, replicas });
      },
    },
  );
}
