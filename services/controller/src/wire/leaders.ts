/** Converts leader election requests and their results between messages and domain values. */
import { create } from '@bufbuild/protobuf';
import {
  type LeaderChoice as ChoiceMessage,
  ElectedLeaderSchema,
  type ElectedLeader as ElectedMessage,
} from '@fleetmq/gen/controller/admin';
import { inBand } from '@fleetmq/metadata/wire';
import type { BrokerId } from '@fleetmq/shared';
import type { ElectedLeader, LeaderChoice } from '../domain/planning/balance.ts';
import { topicPartitionFromProto } from './admin.ts';

export function leaderChoiceFromProto({ topicPartition, targetId, unsafeLoseRecords }: ChoiceMessage): LeaderChoice {
  return { topicPartition: topicPartitionFromProto(topicPartition), targetId: targetId as BrokerId, unsafeLoseRecords };
}

export function electedLeaderToProto({ topicPartition, oldLeaderId, leaderId, error }: ElectedLeader): ElectedMessage {
  const { topic, partition } = topicPartition;
  return create(ElectedLeaderSchema, {
    topicPartition: { topic, partition },
    oldLeaderId,
    leaderId,
    ...(error === undefined ? {} : inBand(error.code, error.message)),
  });
}
