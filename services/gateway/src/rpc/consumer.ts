/** ConsumerService: routes reads to the partitions' leaders, and group calls to the group's coordinator. */
import { type DescMethod, fromBinary } from '@bufbuild/protobuf';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import { assertAccepted, assertCommitted, type RawContext, type ServiceRoutes, serviceRoutes } from '@fleetmq/rpc';
import type { Logins } from '@fleetmq/security/login';
import { type Checksum, concatBytes, type Random, type TopicPartitionName } from '@fleetmq/shared';
import type { Budgets } from '../shell/budgets.ts';
import { fetchBatch } from '../shell/fetch/fetch-batch.ts';
import { fetchRaw } from '../shell/fetch/fetch-calls.ts';
import { streamOf } from '../shell/response-source.ts';
import { callPartitionLeader } from '../shell/routing/broker-calls.ts';
import { callCoordinator, callerOf, withClientHost } from '../shell/routing/coordinator-calls.ts';
import { callOffsets } from '../shell/routing/offset-calls.ts';
import { watchMembers } from '../shell/routing/suspicions.ts';
import type { Upstreams } from '../shell/routing/upstreams.ts';
import type { SharedUpstreams } from '../shell/subscribe/shared-upstream.ts';
import { subscribe } from '../shell/subscribe/subscribe.ts';
import type { SubscribeOptions } from '../shell/subscribe/subscription.ts';
import { decodeRequest } from '../wire/decode-request.ts';
import type { FetchBounds } from '../wire/fetch.ts';

export interface ConsumerDeps {
  readonly upstreams: Upstreams;
  readonly sharedUpstreams: SharedUpstreams;
  readonly bounds: FetchBounds;
  /** See `SubscribeOptions`. */
  readonly http1MemberMs: number;
  readonly commitsStart: boolean;
  readonly conditions: SubscribeOptions['conditions'];
  readonly checksum: Checksum;
  readonly random: Random;
  readonly budgets: Budgets;
  readonly logins: Pick<Logins, 'hostOf'>;
}

export function consumerRoutes(deps: ConsumerDeps): ServiceRoutes {
  const { upstreams, sharedUpstreams, bounds, http1MemberMs, commitsStart, checksum, random, budgets } = deps;
  const { partitionsMax } = bounds;
  const { conditions } = deps;
  const subscribing = { sharedUpstreams, checksum, random, bounds, http1MemberMs, commitsStart, conditions, budgets };
  const { method } = ConsumerService;
  const toCoordinator = (call: DescMethod) => (request: Uint8Array, context: RawContext) =>
    callCoordinator(upstreams, call, request, context, random);
  const toLeader = (
    call: DescMethod,
    named: TopicPartitionName | undefined,
    request: Uint8Array,
    context: RawContext,
  ) => {
    const target = { topic: named?.topic ?? '', partition: named?.partition ?? 0 };
    const location = upstreams.locate(target);
    if (location.kind === 'missing') throw location.error;
    return callPartitionLeader(upstreams, { method: call, request, target }, context);
  };
  const drops = watchMembers(deps);
  const fromMember = (call: DescMethod) => (request: Uint8Array, context: RawContext) => {
    drops.note(context, ...callerOf(call, request));
    return callCoordinator(upstreams, call, request, context, random);
  };
  return serviceRoutes(
    ConsumerService,
    {
      fetch: (request: Uint8Array, context: RawContext) =>
        fetchRaw(upstreams, request, context, budgets.boundsFor(context, bounds)),
      fetchBatch: (request: Uint8Array, context: RawContext) =>
        fetchBatch(upstreams, request, context, budgets.boundsFor(context, bounds), checksum),
      subscribe: (request: Uint8Array, context: RawContext) =>
        streamOf(() => subscribe(upstreams, request, context, subscribing)),
      listOffsets: (request: Uint8Array, context: RawContext) =>
        callOffsets(upstreams, 'listOffsets', request, context, partitionsMax),
      async deleteRecords(request: Uint8Array, context: RawContext) {
        const { input, output } = method.deleteRecords;
        const response = concatBytes(await callOffsets(upstreams, 'deleteRecords', request, context, partitionsMax));
        assertAccepted(decodeRequest(input, request), fromBinary(output, response).partitions);
        return response;
      },
      eraseRecords(request: Uint8Array, context: RawContext) {
        const { topicPartition } = decodeRequest(method.eraseRecords.input, request);
        return toLeader(method.eraseRecords, topicPartition, request, context);
      },
      repairPartition(request: Uint8Array, context: RawContext) {
        const { topicPartition } = decodeRequest(method.repairPartition.input, request);
        return toLeader(method.repairPartition, topicPartition, request, context);
      },
      joinGroup: (request: Uint8Array, context: RawContext) =>
        fromMember(method.joinGroup)(withClientHost(request, deps.logins.hostOf(context)), context),
      leaveGroup: toCoordinator(method.leaveGroup),
      async commitOffsets(request: Uint8Array, context: RawContext) {
        const { input, output } = method.commitOffsets;
        const response = await callCoordinator(upstreams, method.commitOffsets, request, context, random);
        const { offsets } = fromBinary(output, response);
        // Commits are frequent, so only one with a refusal has its request decoded.
        if (offsets.some(({ errorCode }) => errorCode !== 0)) assertCommitted(decodeRequest(input, request), offsets);
        return response;
      },
      groupHeartbeat: fromMember(method.groupHeartbeat),
      fetchOffsets: toCoordinator(method.fetchOffsets),
      deleteGroup: toCoordinator(method.deleteGroup),
      removeMember: toCoordinator(method.removeMember),
      deleteOffsets: toCoordinator(method.deleteOffsets),
      describeGroup: toCoordinator(method.describeGroup),
      async resetOffsets(request: Uint8Array, context: RawContext) {
        const { input, output } = method.resetOffsets;
        const response = await callCoordinator(upstreams, method.resetOffsets, request, context, random);
        assertAccepted(decodeRequest(input, request), fromBinary(output, response).offsets);
        return response;
      },
      listGroups: toCoordinator(method.listGroups),
    },
    {},
  );
}
