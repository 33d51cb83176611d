/**
 * The BrokerReplicationService calls that controllers serve: UpdateISR, GetISR and TransferLeadership. A rejection by
 * the state machine is returned in the response body with the partition's current state, so that a leader with stale
 * epochs learns the new ones.
 */
import { create } from '@bufbuild/protobuf';
import {
  BrokerReplicationService,
  GetISRResponseSchema,
  TransferLeadershipResponseSchema,
  UpdateISRResponseSchema,
} from '@fleetmq/gen/broker/replication';
import type { MetadataImage } from '@fleetmq/metadata';
import { inBand, partitionToProto } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { type BrokerId, DomainError, type LeaderEpoch, type TopicId } from '@fleetmq/shared';
import { requirePartition } from '../domain/apply/apply-partitions.ts';
import { type FailedLogs, requireElectable } from '../domain/planning/balance.ts';
import { requireTopicByName } from '../domain/planning/plan.ts';
import type { LeaderView } from '../shell/metadata/leader-view.ts';
import type { Proposals } from '../shell/raft/propose.ts';
import { topicPartitionFromProto } from '../wire/admin.ts';
import { changeIsrFromProto } from '../wire/commands.ts';

export interface ReplicationRoutesOptions {
  readonly image: () => MetadataImage;
  readonly proposals: Proposals;
  readonly leader: LeaderView;
  readonly sessions: FailedLogs;
}

export function replicationRoutes({ image, proposals, leader, sessions }: ReplicationRoutesOptions): ServiceRoutes {
  /** Returns the partition's current state, or no field if the partition does not exist. */
  const current = (topicId: TopicId, number: number) => {
    const partition = image().partition(topicId, number);
    return partition === undefined ? {} : { partition: partitionToProto(partition) };
  };
  return typedRoutes(BrokerReplicationService, {
    async updateISR(request, { signal }) {
      const command = changeIsrFromProto(request);
      const outcome = await proposals.submit(command, signal);
      const refusal = 'error' in outcome ? inBand(outcome.error.code, outcome.error.message) : {};
      const state =
        'error' in outcome
          ? current(command.topicId, command.partition)
          : { partition: partitionToProto(outcome.result) };
      return create(UpdateISRResponseSchema, { ...refusal, ...state, metadataVersion: BigInt(image().version) });
    },
    async getISR(request, { signal }) {
      const asked = topicPartitionFromProto(request.topicPartition);
      const now = await leader.confirmed(signal);
      const { topicId } = requireTopicByName(now, asked.topic);
      const { partition } = requirePartition(now, topicId, asked.partition);
      const replicas = partition.replicas.map((brokerId) => ({
        brokerId,
        inSync: partition.inSyncReplicas.includes(brokerId),
      }));
      return create(GetISRResponseSchema, { partition: partitionToProto(partition), replicas });
    },
    async transferLeadership(request, { signal }) {
      const asked = topicPartitionFromProto(request.topicPartition);
      const targetId = request.targetId as BrokerId;
      const { topicId } = await leader.plan({ signal, validateOnly: false }, (image) => {
        const topic = requireTopicByName(image, asked.topic);
        const now = image.partition(topic.topicId, asked.partition);
        if (now !== undefined) requireElectable(now, { topicPartition: asked, targetId }, sessions);
        return topic;
      });
      const leaderEpoch = request.leaderEpoch === 0 ? undefined : (request.leaderEpoch as LeaderEpoch);
      const { partition } = asked;
      const outcome = await proposals.submit(
        { kind: 'elect-leader', topicId, partition, targetId, leaderEpoch },
        signal,
      );
      if ('error' in outcome) {
        const { code, message } = outcome.error;
        return create(TransferLeadershipResponseSchema, { ...inBand(code, message), ...current(topicId, partition) });
      }
      return create(TransferLeadershipResponseSchema, { partition: partitionToProto(outcome.result) });
    },
    replicateData: () => refuse('ReplicateData'),
    replicateStream: () => refuse('ReplicateStream'),
    sendHeartbeat: () => refuse('SendHeartbeat'),
    getLeaderEpoch: () => refuse('GetLeaderEpoch'),
  });
}

function refuse(name: string): never {
  throw new DomainError('UNIMPLEMENTED', `${name} is served by brokers: controllers store no records`);
}
