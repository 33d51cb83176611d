/** PartitionManagementService, on internal listeners only. */
import { create } from '@bufbuild/protobuf';
import {
  AssignPartitionResponseSchema,
  GetPartitionStateResponseSchema,
  MigratePartitionProgressSchema,
  PartitionManagementService,
  RemovePartitionResponseSchema,
  UpdatePartitionConfigResponseSchema,
} from '@fleetmq/gen/broker/partition';
import { durationToProto, partitionToProto } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { type BrokerId, toOffset } from '@fleetmq/shared';
import { locatePartition } from '../domain/topics.ts';
import { Assignments } from '../shell/cluster/assignments.ts';
import { targetOf } from '../wire/offsets.ts';
import type { RpcContext } from './context.ts';
import { replicaProgress } from './replica-progress.ts';

export function partitionRoutes(context: RpcContext): ServiceRoutes {
  const { image, partitions, replicator, migrations, repairs } = context;
  const assignments = new Assignments(context);
  return typedRoutes(PartitionManagementService, {
    async assignPartition(request, { signal }) {
      const command = { ...request, partition: request.partition?.partition ?? 0 };
      const version = await assignments.assign(command, signal);
      return create(AssignPartitionResponseSchema, { metadataVersion: BigInt(version) });
    },
    async removePartition(request, { signal }) {
      const version = await assignments.remove(request, signal);
      return create(RemovePartitionResponseSchema, { metadataVersion: BigInt(version) });
    },
    async updatePartitionConfig(request, { signal }) {
      const version = await assignments.configure(request, signal);
      return create(UpdatePartitionConfigResponseSchema, { metadataVersion: BigInt(version) });
    },
    getPartitionState(request) {
      const { topic, partition: number } = targetOf(request.topicPartition);
      const partition = locatePartition(image, topic, number);
      const replica = partitions.find(partition.topicId, number);
      const log = replica?.log;
      const leader = replica?.state.leader;
      return create(GetPartitionStateResponseSchema, {
        role: replica?.state.role ?? 'offline',
        partition: partitionToProto(partition),
        logStartOffset: BigInt(log?.startOffset ?? 0),
        highWatermark: BigInt(replica?.state.highWatermark ?? 0),
        durableEndOffset: BigInt(log?.durableEndOffset ?? 0),
        endOffset: BigInt(log?.endOffset ?? 0),
        sizeBytes: BigInt(log?.sizeBytes ?? 0),
        replicas: (leader?.replicas ?? []).map((brokerId) => ({
          brokerId,
          inSync: leader?.isr.has(brokerId) === true,
          ...replicaProgress(replica, brokerId, replicator),
        })),
        failure: replica?.failure?.message ?? '',
      });
    },
    verifyReplica: (request) => repairs.verify(request, toOffset(request.fromOffset)),
    readReplica: (request) => repairs.read(request, toOffset(request.offset)),
    repairReplica: (request) => repairs.repairReplica(request, request),
    async *migratePartition(request, { signal }) {
      const ask = {
        ...targetOf(request.topicPartition),
        sourceId: request.sourceId as BrokerId,
        targetId: request.targetId as BrokerId,
        bytesPerSecondMax: request.bytesPerSecondMax,
      };
      for await (const { remainingMs, copiedBytes, totalBytes, phase } of migrations.run(ask, signal)) {
        yield create(MigratePartitionProgressSchema, {
          phase,
          copiedBytes: BigInt(copiedBytes),
          totalBytes: BigInt(totalBytes),
          ...(remainingMs === undefined ? {} : { remaining: durationToProto(remainingMs) }),
        });
      }
    },
  });
}
