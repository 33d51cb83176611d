/** ControllerBrokerService: the calls that brokers make to controllers, and the metadata watch. */

import { create, fromBinary } from '@bufbuild/protobuf';
import { ErrorCode } from '@fleetmq/gen/common/errors';
import {
  AllocateProducerIdsResponseSchema,
  ControllerBrokerService,
  CreatePartitionsResponseSchema,
  type DeletePartitionsResponse,
  DeletePartitionsResponseSchema,
  GetClusterConfigResponseSchema,
  type PlannedMove,
  type ReassignPartitionsProgress,
  ReassignPartitionsProgressSchema,
  type ReassignPartitionsRequest,
  RegisterBrokerResponseSchema,
  type RevokeSessionRequest,
  type RevokeSubjectRequest,
  UnregisterBrokerResponseSchema,
  UpdateClusterConfigResponseSchema,
  WatchMetadataResponseSchema,
} from '@fleetmq/gen/controller/cluster';
import type { RevocationEntry, SecurityEntry } from '@fleetmq/metadata';
import { brokerIdFromProto, durationToProto, partitionToProto, topicIdFromProto } from '@fleetmq/metadata/wire';
import { decodeRequest, rawServerStream, type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { checkPrincipal, checkSubject } from '@fleetmq/security';
import { DomainError, type PartitionId, toSafeInteger } from '@fleetmq/shared';
import { requireRecentRelease } from '../domain/feature-levels.ts';
import type { Heartbeat } from '../domain/heartbeat.ts';
import type { RemovedReplicas } from '../domain/removed-replicas.ts';
import type { BrokerSessions } from '../shell/metadata/broker-sessions.ts';
import type { CapacityGuard } from '../shell/metadata/capacity-guard.ts';
import type { LostMetadata } from '../shell/metadata/lost-metadata.ts';
import type { ProducerIdBlocks } from '../shell/metadata/producer-id-blocks.ts';
import type { ReassignmentAdmin } from '../shell/metadata/reassignment-admin.ts';
import type { TopicAdmin } from '../shell/metadata/topic-admin.ts';
import type { ClusterName } from '../shell/quorum/cluster-name.ts';
import type { LinearReads } from '../shell/raft/linear-reads.ts';
import type { Proposals } from '../shell/raft/propose.ts';
import { clusterChangeFromProto, clusterConfigToProto } from '../wire/admin.ts';
import {
  addPartitionsFromProto,
  heartbeatFromProto,
  heartbeatToProto,
  producerIdCount,
  registrationFromProto,
  topicIdsMax,
} from '../wire/cluster.ts';
import { alterRemoteLogFromProto, lifeFromProto, throttleFromProto } from '../wire/commands.ts';
import { movesOf, plannedMoveToProto, reassignProgress, wishFromProto } from '../wire/reassignments.ts';
import { restoreCalls } from './restore.ts';
import { type WatchMetadataOptions, watchMetadata } from './watch-metadata.ts';

export interface ClusterRoutesOptions extends WatchMetadataOptions {
  readonly sessions: BrokerSessions;
  readonly proposals: Proposals;
  readonly producerIds: ProducerIdBlocks;
  readonly lostMetadata: LostMetadata;
  readonly removedReplicas: RemovedReplicas;
  readonly capacity: CapacityGuard;
  readonly topics: TopicAdmin;
  readonly reassignments: ReassignmentAdmin;
  readonly reads: LinearReads;
  readonly clusterName: ClusterName;
  readonly heartbeatIntervalMs: number;
  readonly sessionTimeoutMs: number;
}

export function clusterRoutes(options: ClusterRoutesOptions): ServiceRoutes {
  const { image, sessions, proposals, topics, reads, clusterName } = options;
  const routes = typedRoutes(ControllerBrokerService, {
    async registerBroker(request, { signal }) {
      const clusterId = clusterName.require(request.clusterId);
      const registration = registrationFromProto(request);
      requireRecentRelease(`broker ${registration.brokerId}`, registration.features);
      const brokerEpoch = await sessions.register(registration, signal);
      return create(RegisterBrokerResponseSchema, {
        clusterId,
        brokerEpoch: BigInt(brokerEpoch),
        metadataVersion: BigInt(image().version),
        heartbeatInterval: durationToProto(options.heartbeatIntervalMs),
        sessionTimeout: durationToProto(options.sessionTimeoutMs),
      });
    },
    async unregisterBroker(request, { signal }) {
      await proposals.propose({ kind: 'unregister-broker', brokerId: brokerIdFromProto(request.brokerId) }, signal);
      return create(UnregisterBrokerResponseSchema);
    },
    async heartbeatBroker(request, { signal }) {
      clusterName.refuseOther(request.clusterId);
      const beat = heartbeatFromProto(request);
      requireRecentSender(options, beat);
      await options.lostMetadata.check(beat, signal);
      const response = heartbeatToProto(await sessions.heartbeat(beat, signal));
      options.capacity.onHeartbeat(beat);
      response.removedLogs = request.unassignedLogs.filter(({ topicId, partition }) => {
        const log = { topicId: topicIdFromProto(topicId), partition: partition as PartitionId };
        return options.removedReplicas.has(image(), log, beat.brokerId);
      });
      return response;
    },
    async createPartitions(request, { signal }) {
      const before = image().topicByName(request.topic)?.partitionCount ?? 0;
      const call = { signal, validateOnly: request.validateOnly };
      const { partitions, version } = await topics.addPartitions(addPartitionsFromProto(request), call);
      return create(CreatePartitionsResponseSchema, {
        partitions: partitions.slice(before).map(partitionToProto),
        metadataVersion: BigInt(version),
      });
    },
    deletePartitions: (request, { signal }) => deletePartitions(options, request.topicIds, signal),
    async *reassignPartitions(request, { signal }) {
      yield* reassign(options, request, signal);
    },
    async updateClusterConfig(request, { signal }) {
      const call = { signal, validateOnly: request.validateOnly };
      const { version } = await topics.alterClusterConfig(clusterChangeFromProto(request), call);
      return create(UpdateClusterConfigResponseSchema, { metadataVersion: BigInt(version) });
    },
    async getClusterConfig(_request, { signal }) {
      await reads.read(signal);
      return create(GetClusterConfigResponseSchema, {
        entries: clusterConfigToProto(image()),
        metadataVersion: BigInt(image().version),
      });
    },
    /** Serves the watch when the handlers are mounted without a lane. */
    async *watchMetadata(request, { signal }) {
      for await (const pieces of watchMetadata(options, request, signal)) {
        yield fromBinary(WatchMetadataResponseSchema, Buffer.concat(pieces));
      }
    },
    async allocateProducerIds(request, { signal }) {
      const count = producerIdCount(request.count);
      const block = await options.producerIds.allocate(lifeFromProto(request), count, signal);
      return create(AllocateProducerIdsResponseSchema, { firstProducerId: block.first, count: block.count });
    },
    ...restoreCalls(options),
    async alterRemoteLog({ change }, { signal }) {
      await proposals.propose(alterRemoteLogFromProto(change), signal);
      return { metadataVersion: BigInt(image().version) };
    },
    async revokeSession(request, { signal }) {
      const put = [revocationFromProto(request)];
      await proposals.propose({ kind: 'alter-security', put, remove: [], onlyIfNoUsers: false }, signal);
      return { metadataVersion: BigInt(image().version) };
    },
    async revokeSubject(request, { signal }) {
      const put = [subjectRevocationFromProto(request)];
      await proposals.propose({ kind: 'alter-security', put, remove: [], onlyIfNoUsers: false }, signal);
      return { metadataVersion: BigInt(image().version) };
    },
  });
  const { watchMetadata: method } = ControllerBrokerService.method;
  const rawWatch = rawServerStream(method, (bytes, { signal }) =>
    watchMetadata(options, decodeRequest(method, bytes), signal),
  );
  return { ...routes, raw: [rawWatch] };
}

/** A broker that has outlived the upgrade of the controllers does not register again. */
function requireRecentSender({ image }: ClusterRoutesOptions, { brokerId, brokerEpoch }: Heartbeat): void {
  const broker = image().broker(brokerId);
  if (broker?.brokerEpoch === brokerEpoch) requireRecentRelease(`broker ${brokerId}`, broker.features);
}

async function deletePartitions(
  { image, topics }: ClusterRoutesOptions,
  topicIds: readonly string[],
  signal: AbortSignal,
): Promise<DeletePartitionsResponse> {
  if (topicIds.length < 1 || topicIds.length > topicIdsMax) {
    throw new DomainError('INVALID_REQUEST', `expected 1 to ${topicIdsMax} topic IDs, got ${topicIds.length}`);
  }
  const existed = await topics.deleteByIds(topicIds.map(topicIdFromProto), signal);
  return create(DeletePartitionsResponseSchema, {
    results: existed.map((each) => (each ? ErrorCode.OK : ErrorCode.TOPIC_NOT_FOUND)),
    metadataVersion: BigInt(image().version),
  });
}

function revocationFromProto({ sessionId, principal, expiresAtMs }: RevokeSessionRequest): RevocationEntry {
  if (sessionId.length < 1 || sessionId.length > 64) {
    throw new DomainError('INVALID_REQUEST', `a session ID has 1 to 64 characters, not ${sessionId.length}`);
  }
  return {
    kind: 'revocation',
    sessionId,
    principal: checkPrincipal(principal),
    expiresAtMs: toSafeInteger<number>(expiresAtMs, 'expires_at_ms'),
  };
}

function subjectRevocationFromProto({ principal, subject }: RevokeSubjectRequest): SecurityEntry {
  const id = { principal: checkPrincipal(principal), subject: checkSubject(subject) };
  return { kind: 'subject-revocation', ...id, version: 0, expiresAtMs: 0 };
}

/** Starts a reassignment, attaches to a running one, or cancels one. In each case, it then streams the progress. */
async function* reassign(
  { image, reassignments, stopping }: ClusterRoutesOptions,
  request: ReassignPartitionsRequest,
  signal: AbortSignal,
): AsyncGenerator<ReassignPartitionsProgress> {
  const { validateOnly, cancel, partitions } = request;
  let { reassignmentId } = request;
  if ((reassignmentId === '') === (partitions.length === 0)) {
    throw new DomainError(
      'INVALID_REQUEST',
      'specify either partitions or the reassignment_id of a running reassignment',
    );
  }
  if (cancel && (partitions.length > 0 || validateOnly)) {
    const text =
      'cancel applies to the whole reassignment named by reassignment_id, and ' +
      'cannot be combined with partitions or a dry run';
    throw new DomainError('INVALID_REQUEST', text);
  }
  let moves: PlannedMove[] | undefined;
  if (partitions.length > 0) {
    const started = await reassignments.start(partitions.map(wishFromProto), {
      signal,
      validateOnly,
      ...throttleFromProto(request.bytesPerSecondMax),
    });
    moves = started.moves.map(plannedMoveToProto);
    ({ reassignmentId } = started);
    if (reassignmentId === '') {
      yield create(ReassignPartitionsProgressSchema, { totalPartitions: moves.length, moves, ended: true });
      return;
    }
  } else if (cancel) await reassignments.cancel(reassignmentId, signal);
  for await (const now of reassignments.watch(reassignmentId, AbortSignal.any([signal, stopping]))) {
    yield reassignProgress(now, moves ?? movesOf(image(), reassignmentId));
    moves = [];
  }
}
