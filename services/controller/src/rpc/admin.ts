/** AdminService: topics, cluster state, reassignments, controllers, features, users, ACLs and quotas. */

import { create } from '@bufbuild/protobuf';
import type { ServiceImpl } from '@connectrpc/connect';
import {
  AddControllerResponseSchema,
  AddPartitionsResponseSchema,
  AdminService,
  AdminServiceUnregisterBrokerResponseSchema,
  AlterClusterConfigResponseSchema,
  AlterTopicConfigResponseSchema,
  CancelReassignmentResponseSchema,
  CreateTopicResponseSchema,
  DeleteTopicResponseSchema,
  DescribeClusterConfigResponseSchema,
  DescribeTopicResponseSchema,
  DrainBrokerResponseSchema,
  ElectLeadersResponseSchema,
  ListControllersResponseSchema,
  ListFeaturesResponseSchema,
  RemoveControllerResponseSchema,
  ReplaceControllerResponseSchema,
  StartReassignmentResponseSchema,
  TransferControllerResponseSchema,
  UpdateFeaturesResponseSchema,
} from '@fleetmq/gen/controller/admin';
import { brokerIdFromProto } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { DomainError } from '@fleetmq/shared';
import type { TopicAnswer } from '../domain/view.ts';
import type { BrokerRemoval } from '../shell/metadata/broker-removal.ts';
import type { BrokerSessions } from '../shell/metadata/broker-sessions.ts';
import { clusterDescription } from '../shell/metadata/cluster-description.ts';
import type { FeatureAdmin } from '../shell/metadata/feature-admin.ts';
import type { LeaderAdmin } from '../shell/metadata/leader-admin.ts';
import type { ReassignmentAdmin } from '../shell/metadata/reassignment-admin.ts';
import type { TopicAdmin } from '../shell/metadata/topic-admin.ts';
import type { MemberChanges } from '../shell/quorum/member-changes.ts';
import type { Quorum } from '../shell/quorum/quorum.ts';
import type { LinearReads } from '../shell/raft/linear-reads.ts';
import type { Proposals } from '../shell/raft/propose.ts';
import type { ServerAdmin } from '../shell/servers/server-admin.ts';
import type { DiskReserve } from '../shell/storage/disk-reserve.ts';
import {
  clusterChangeFromProto,
  clusterConfigToProto,
  createTopicFromProto,
  topicAnswerToProto,
  topicConfigToProto,
} from '../wire/admin.ts';
import { throttleFromProto, toMap } from '../wire/commands.ts';
import { controllersToProto, type FailedOnBroker, failedReplicasToProto } from '../wire/describe-cluster.ts';
import { featuresToProto } from '../wire/features.ts';
import { electedLeaderToProto, leaderChoiceFromProto } from '../wire/leaders.ts';
import { listReassignments, plannedMoveToProto, wishFromProto } from '../wire/reassignments.ts';
import { type SchemaCallsOptions, schemaCalls } from './admin-schemas.ts';
import { type SecurityCallsOptions, securityCalls } from './admin-security.ts';
import { serverCalls } from './admin-servers.ts';
import { topicNamingOf } from './topic-naming.ts';

export interface AdminRoutesOptions extends SecurityCallsOptions, SchemaCallsOptions {
  readonly topics: TopicAdmin;
  readonly sessions: BrokerSessions;
  readonly removal: BrokerRemoval;
  readonly reads: LinearReads;
  readonly quorum: Quorum;
  readonly members: MemberChanges;
  readonly reassignments: ReassignmentAdmin;
  readonly features: FeatureAdmin;
  readonly leaders: LeaderAdmin;
  readonly servers: ServerAdmin;
  readonly proposals: Pick<Proposals, 'propose' | 'suspension'>;
  readonly reserve: Pick<DiskReserve, 'freeBytesIfFull'>;
}

/** The caller may rely on brokers applying a change of these settings as soon as it has the response. */
const immediateSettings = new Set(['schema.enforce', 'message.timestamp.type']);
const noReassignment = { reassignmentId: '' };

type ControllerCalls = Pick<
  ServiceImpl<typeof AdminService>,
  'listControllers' | 'addController' | 'removeController' | 'transferController' | 'replaceController'
>;

export function adminRoutes(options: AdminRoutesOptions): ServiceRoutes {
  const { image, topics, sessions, reads } = options;
  return typedRoutes(AdminService, {
    async createTopic(request, context) {
      const { signal } = context;
      const answer = await topics.guard.run(request, signal, () =>
        topics.create(
          { ...createTopicFromProto(request), ...topicNamingOf(context) },
          { signal, validateOnly: request.validateOnly },
        ),
      );
      return create(CreateTopicResponseSchema, {
        topic: topicAnswerToProto(answer),
        metadataVersion: BigInt(answer.version),
      });
    },
    async deleteTopic(request, { signal }) {
      const topicId = request.topicId === '' ? undefined : request.topicId;
      const version = await topics.delete({ name: request.name, topicId }, signal);
      return create(DeleteTopicResponseSchema, { metadataVersion: BigInt(version) });
    },
    async describeTopic(request, { signal }) {
      const answer = await topics.describe(request.name, signal);
      return create(DescribeTopicResponseSchema, {
        topic: topicAnswerToProto(answer),
        config: topicConfigToProto(image(), answer),
        metadataVersion: BigInt(answer.version),
        failedReplicas: failedReplicasToProto(image(), ofTopic(sessions.failedReplicas(), answer)),
      });
    },
    async alterTopicConfig(request, context) {
      const { signal } = context;
      const change = { name: request.name, set: toMap(request.set), remove: request.remove, ...topicNamingOf(context) };
      const answer = await topics.alterTopicConfig(change, { signal, validateOnly: request.validateOnly });
      if ([...change.set.keys(), ...change.remove].some((name) => immediateSettings.has(name)))
        await sessions.versions.catchUp(signal);
      return create(AlterTopicConfigResponseSchema, {
        config: topicConfigToProto(image(), answer),
        metadataVersion: BigInt(answer.version),
      });
    },
    async addPartitions(request, { signal }) {
      const plan = { name: request.name, totalCount: request.totalCount, force: request.force, assignments: [] };
      const answer = await topics.addPartitions(plan, { signal, validateOnly: request.validateOnly });
      return create(AddPartitionsResponseSchema, {
        topic: topicAnswerToProto(answer),
        metadataVersion: BigInt(answer.version),
      });
    },
    async describeCluster(_request, { signal }) {
      await reads.read(signal);
      return clusterDescription(options);
    },
    ...clusterConfigCalls(options),
    ...brokerCalls(options),
    ...controllerCalls(options),
    ...reassignmentCalls(options),
    ...featureCalls(options),
    async electLeaders(request, { signal }) {
      const results = await options.leaders.elect(request.choices.map(leaderChoiceFromProto), signal);
      return create(ElectLeadersResponseSchema, {
        results: results.map(electedLeaderToProto),
        metadataVersion: BigInt(image().version),
      });
    },
    ...securityCalls(options),
    ...schemaCalls(options),
    ...serverCalls(options.servers),
  });
}

function ofTopic(failed: readonly FailedOnBroker[], { topic }: TopicAnswer): readonly FailedOnBroker[] {
  return failed.filter(({ topicId }) => topicId === topic.topicId);
}

type ClusterConfigCalls = Pick<ServiceImpl<typeof AdminService>, 'describeClusterConfig' | 'alterClusterConfig'>;

function clusterConfigCalls({ image, topics, reads }: AdminRoutesOptions): ClusterConfigCalls {
  return {
    async describeClusterConfig(_request, { signal }) {
      await reads.read(signal);
      return create(DescribeClusterConfigResponseSchema, {
        config: clusterConfigToProto(image()),
        metadataVersion: BigInt(image().version),
      });
    },
    async alterClusterConfig(request, { signal }) {
      const call = { signal, validateOnly: request.validateOnly };
      const answer = await topics.alterClusterConfig(clusterChangeFromProto(request), call);
      return create(AlterClusterConfigResponseSchema, {
        config: clusterConfigToProto(answer),
        metadataVersion: BigInt(answer.version),
      });
    },
  };
}

type BrokerCalls = Pick<ServiceImpl<typeof AdminService>, 'drainBroker' | 'unregisterBroker'>;

function brokerCalls({ image, sessions, removal, reassignments }: AdminRoutesOptions): BrokerCalls {
  return {
    async drainBroker(request, { signal }) {
      const { cancel, moveReplicas } = request;
      const brokerId = brokerIdFromProto(request.brokerId);
      if (cancel && moveReplicas) {
        throw new DomainError('INVALID_REQUEST', 'replicas that moved away stay away: cancel the reassignment instead');
      }
      // The reassignment starts before the drain, because it may be rejected.
      const { reassignmentId } = moveReplicas
        ? await reassignments.empty(brokerId, { signal, ...throttleFromProto(request.bytesPerSecondMax) })
        : noReassignment;
      const remainingLeaders = await sessions.drain({ brokerId, cancel }, signal);
      return create(DrainBrokerResponseSchema, { remainingLeaders, reassignmentId });
    },
    async unregisterBroker(request, { signal }) {
      const { force } = request;
      await removal.remove({ brokerId: brokerIdFromProto(request.brokerId), force }, signal);
      return create(AdminServiceUnregisterBrokerResponseSchema, { metadataVersion: BigInt(image().version) });
    },
  };
}

type ReassignmentCalls = Pick<
  ServiceImpl<typeof AdminService>,
  'listReassignments' | 'startReassignment' | 'cancelReassignment'
>;

function reassignmentCalls({ image, reads, reassignments }: AdminRoutesOptions): ReassignmentCalls {
  return {
    async listReassignments(_request, { signal }) {
      await reads.read(signal);
      return listReassignments(image(), (id) => reassignments.copiedBytes(id));
    },
    async startReassignment(request, { signal }) {
      const { validateOnly } = request;
      const { reassignmentId, moves } = await reassignments.start(request.partitions.map(wishFromProto), {
        signal,
        validateOnly,
        ...throttleFromProto(request.bytesPerSecondMax),
      });
      return create(StartReassignmentResponseSchema, {
        reassignmentId,
        moves: moves.map(plannedMoveToProto),
        metadataVersion: BigInt(image().version),
      });
    },
    async cancelReassignment(request, { signal }) {
      const { cancelled, remaining } = await reassignments.cancel(request.reassignmentId, signal);
      return create(CancelReassignmentResponseSchema, {
        cancelledPartitions: cancelled,
        remainingPartitions: remaining,
        metadataVersion: BigInt(image().version),
      });
    },
  };
}

type FeatureCalls = Pick<ServiceImpl<typeof AdminService>, 'listFeatures' | 'updateFeatures'>;

function featureCalls({ image, features }: AdminRoutesOptions): FeatureCalls {
  return {
    async listFeatures(_request, { signal }) {
      return create(ListFeaturesResponseSchema, {
        features: featuresToProto(await features.list(signal)),
        metadataVersion: BigInt(image().version),
      });
    },
    async updateFeatures(request, { signal }) {
      const { validateOnly, levels } = request;
      return create(UpdateFeaturesResponseSchema, {
        features: featuresToProto(await features.update(toMap(levels), { signal, validateOnly })),
        metadataVersion: BigInt(image().version),
      });
    },
  };
}

/** The calls that inspect and change the quorum. */
function controllerCalls({ reads, quorum, members }: AdminRoutesOptions): ControllerCalls {
  return {
    async listControllers(_request, { signal }) {
      await reads.read(signal);
      const report = quorum.report();
      return create(ListControllersResponseSchema, {
        controllers: controllersToProto(report),
        term: BigInt(report.term),
        commitIndex: BigInt(report.commitIndex),
      });
    },
    async addController(request, { signal }) {
      const controllerId = await members.add(request, signal);
      return create(AddControllerResponseSchema, { controllers: controllersToProto(quorum.report()), controllerId });
    },
    async removeController(request, { signal }) {
      await members.remove(request.controllerId, { force: request.force, signal });
      return create(RemoveControllerResponseSchema, { controllers: controllersToProto(quorum.report()) });
    },
    async replaceController(request, { signal }) {
      const controllerId = await members.replace(request, signal);
      return create(ReplaceControllerResponseSchema, {
        controllers: controllersToProto(quorum.report()),
        controllerId,
      });
    },
    async transferController(request, { signal }) {
      const { leaderId, term } = await quorum.transferLeadership(request.targetId, signal);
      return create(TransferControllerResponseSchema, { leaderId, term: BigInt(term) });
    },
  };
}
