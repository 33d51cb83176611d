/** The consumer group calls of ConsumerService, each of which is handled by the group's coordinator. */

import { create } from '@bufbuild/protobuf';
import type { ServiceImpl } from '@connectrpc/connect';
import {
  CommitOffsetsResponseSchema,
  ConsumerService,
  DeleteGroupResponseSchema,
  DeleteOffsetsResponseSchema,
  DescribeGroupResponseSchema,
  FetchOffsetsResponseSchema,
  GroupHeartbeatResponseSchema,
  JoinGroupResponseSchema,
  LeaveGroupResponseSchema,
  ListGroupsResponseSchema,
  RemoveMemberResponseSchema,
  ResetOffsetsResponseSchema,
} from '@fleetmq/gen/client/consumer';
import { durationToProto } from '@fleetmq/metadata/wire';
import { assertAccepted, assertCommitted } from '@fleetmq/rpc';
import { peerHost } from '@fleetmq/security';
import { gateCallOf, rightsOf } from '@fleetmq/security/gate';
import {
  assertReadable,
  perAllowedTopic,
  visibleGroup,
  visibleGroups,
  visibleOffsets,
} from '../shell/coordinators/group-access.ts';
import { measureLag } from '../shell/coordinators/group-lag.ts';
import type { GroupHost } from '../shell/coordinators/groups.ts';
import { peerTimeoutMs } from '../shell/coordinators/peer-questions.ts';
import { resetOffsets } from '../shell/coordinators/reset-offsets.ts';
import { patternFor } from '../shell/coordinators/topic-matcher.ts';
import {
  assertWholeTransaction,
  commitFromProto,
  descriptionToProto,
  heartbeatFromProto,
  joinFromProto,
  offsetToProto,
  pageFromProto,
  partitionsFromProto,
  resetFromProto,
  summaryToProto,
} from '../wire/groups.ts';
import type { RpcContext } from './context.ts';
import { watchDrops } from './suspicion.ts';

type GroupCalls = Pick<
  ServiceImpl<typeof ConsumerService>,
  | 'joinGroup'
  | 'leaveGroup'
  | 'commitOffsets'
  | 'groupHeartbeat'
  | 'fetchOffsets'
  | 'listGroups'
  | 'describeGroup'
  | 'deleteGroup'
  | 'removeMember'
  | 'deleteOffsets'
  | 'resetOffsets'
>;

export function groupCalls(context: RpcContext): GroupCalls {
  const { groups, groupTransactions, matcher, newMemberId, listener, watch } = context;
  const drops = watchDrops(context, 'member');
  return {
    async joinGroup(request, call) {
      const gateCall = gateCallOf(ConsumerService.method.joinGroup, call);
      drops?.note(gateCall, request.groupId, request.memberId);
      await matcher.prepareNative(request.topicPattern);
      const topicPattern = patternFor(rightsOf(call), request.topicPattern);
      const join = { ...joinFromProto(request, newMemberId()), topicPattern };
      const host = await assigningHostOf(context, request.groupId);
      const clientHost = listener === 'internal' ? request.clientHost : peerHost(gateCall.connection.address);
      const answer = await host.call((coordinator, moment) => coordinator.join({ ...join, clientHost }, moment));
      const { memberId, memberEpoch, heartbeatMs } = answer;
      return create(JoinGroupResponseSchema, {
        memberId,
        memberEpoch,
        heartbeatInterval: durationToProto(heartbeatMs),
        assignment: [...answer.assignment],
        missingTopics: [...answer.missingTopics],
      });
    },
    async groupHeartbeat(request, call) {
      drops?.note(gateCallOf(ConsumerService.method.groupHeartbeat, call), request.groupId, request.memberId);
      const heartbeat = heartbeatFromProto(request);
      const host = await assigningHostOf(context, request.groupId);
      const answer = await host.call((coordinator, moment) => {
        const decision = coordinator.heartbeat(heartbeat, moment);
        assertReadable(rightsOf(call), decision.answer.assignment ?? heartbeat.owned);
        const member = coordinator.groups.get(request.groupId)?.members.get(request.memberId);
        const { rebalanceTimeoutMs = 0, sessionTimeoutMs } = member ?? {};
        return { ...decision, answer: { ...decision.answer, rebalanceTimeoutMs, sessionTimeoutMs } };
      });
      const { memberEpoch, heartbeatMs, assignment, rebalanceTimeoutMs, sessionTimeoutMs } = answer;
      return create(GroupHeartbeatResponseSchema, {
        memberEpoch,
        heartbeatInterval: durationToProto(heartbeatMs),
        missingTopics: [...answer.missingTopics],
        ...(answer.stalledMs !== undefined && { stalledFor: durationToProto(answer.stalledMs) }),
        ...(assignment !== undefined && {
          assignment: { partitions: [...assignment] },
          rebalanceTimeout: durationToProto(rebalanceTimeoutMs),
          ...(sessionTimeoutMs !== undefined && { sessionTimeout: durationToProto(sessionTimeoutMs) }),
        }),
      });
    },
    async leaveGroup(request) {
      const host = await assigningHostOf(context, request.groupId);
      await host.call((coordinator, moment) => coordinator.leave(request, moment));
      return create(LeaveGroupResponseSchema);
    },
    async commitOffsets(request, call) {
      assertWholeTransaction(request);
      const commit = commitFromProto(request);
      const host = await groups.hostOf(request.groupId, listener);
      const { transaction } = commit;
      const answers = await perAllowedTopic(rightsOf(call), 'READ', commit.offsets, (offsets) => {
        const store = () => host.call((coordinator, moment) => coordinator.commit({ ...commit, offsets }, moment));
        return transaction === undefined ? store() : groupTransactions.enlisted(request, store);
      });
      for (const each of answers) if ('error' in each) context.conditions.noteRefusal(each.error);
      const response = create(CommitOffsetsResponseSchema, { offsets: answers.map(offsetToProto) });
      if (listener === 'client') assertCommitted(request, response.offsets);
      return response;
    },
    async fetchOffsets(request, call) {
      const rights = rightsOf(call);
      const partitions = partitionsFromProto(request.partitions);
      const moment = { topics: (name: string) => watch.image.topicByName(name), isStable: request.requireStable };
      const host = await groups.hostOf(request.groupId, listener);
      const answers = await perAllowedTopic(rights, 'DESCRIBE', partitions, (allowed) =>
        host.read((coordinator) => visibleOffsets(rights, coordinator.offsets(request.groupId, allowed, moment))),
      );
      return create(FetchOffsetsResponseSchema, { offsets: answers.map(offsetToProto) });
    },
    ...removalCalls(context),
    ...overviewCalls(context),
  };
}

/** Returns the group's host for calls that may trigger a rebalance. */
async function assigningHostOf({ groups, matcher, listener }: RpcContext, groupId: string): Promise<GroupHost> {
  const host = await groups.hostOf(groupId, listener);
  await matcher.prepareGroup(host.coordinator.groups.get(groupId));
  return host;
}

function removalCalls(context: RpcContext): Pick<GroupCalls, 'removeMember' | 'deleteGroup' | 'deleteOffsets'> {
  const { groups, listener } = context;
  return {
    async removeMember({ groupId, memberId }) {
      const host = await assigningHostOf(context, groupId);
      await host.call((coordinator, moment) => coordinator.removeMember(groupId, memberId, moment));
      return create(RemoveMemberResponseSchema);
    },
    async deleteGroup(request) {
      const host = await groups.hostOf(request.groupId, listener);
      await host.call((coordinator) => coordinator.deleteGroup(request.groupId));
      return create(DeleteGroupResponseSchema);
    },
    async deleteOffsets({ groupId, topic }) {
      const host = await assigningHostOf(context, groupId);
      const deleted = await host.callForCertain((coordinator, moment) =>
        coordinator.deleteOffsets(groupId, topic, moment),
      );
      return create(DeleteOffsetsResponseSchema, { offsets: deleted.map(offsetToProto) });
    },
  };
}

/** The calls that need responses from other brokers. */
function overviewCalls({
  groups,
  peers,
  listener,
  clock,
}: RpcContext): Pick<GroupCalls, 'listGroups' | 'describeGroup' | 'resetOffsets'> {
  return {
    async listGroups(request, call) {
      const { signal } = call;
      const rights = rightsOf(call);
      const page = pageFromProto(request);
      const { coordinatorPartition, includeLag } = request;
      const list = async (partition: number) => {
        const host = await groups.hostAt(partition, listener);
        const listed = await host.call((coordinator, moment) => {
          const answer = visibleGroups(rights, coordinator, page, moment.topics).map((summary) => {
            const offsets = includeLag ? coordinator.progress(summary.groupId, moment.topics) : [];
            const measured = page.topic ? offsets.filter(({ target }) => target.topic === page.topic) : offsets;
            return { ...summary, offsets: visibleOffsets(rights, measured) };
          });
          return { answer, records: [] };
        });
        const lags = await measureLag(listed, peers.lagLookups(signal));
        return listed.map((summary, index) => summaryToProto(summary, lags[index]?.total));
      };
      const { found, missing } =
        coordinatorPartition === undefined
          ? await peers.groups(page, request, rights, signal)
          : { found: await list(coordinatorPartition), missing: [] };
      const nextPageToken = found.length < page.size ? '' : found.at(-1)?.groupId;
      return create(ListGroupsResponseSchema, { groups: found, missing, ...(nextPageToken && { nextPageToken }) });
    },
    async describeGroup({ groupId }, call) {
      const host = await groups.hostOf(groupId, listener);
      const group = await host.call((coordinator, { topics }) => {
        return { answer: visibleGroup(rightsOf(call), coordinator.describe(groupId, topics)), records: [] };
      });
      const [lag] = await measureLag([group], peers.lagLookups(call.signal, peerTimeoutMs));
      return create(DescribeGroupResponseSchema, descriptionToProto(group, lag?.partitions ?? [], lag?.total));
    },
    async resetOffsets(request, call) {
      const reset = resetFromProto(request, clock.wallMs());
      const host = await groups.hostOf(request.groupId, listener);
      const answers = await resetOffsets(reset, host, peers, rightsOf(call), call.signal);
      const response = create(ResetOffsetsResponseSchema, { offsets: answers.map(offsetToProto) });
      if (listener === 'client') assertAccepted(request, response.offsets);
      return response;
    },
  };
}
