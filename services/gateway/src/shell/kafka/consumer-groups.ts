/**
 * The requests of clients with `group.protocol=consumer` (KIP-848). A null field means "unchanged", and is passed on as
 * absent: the gateway remembers nothing, because a member's next heartbeat may reach another one.
 */
import { specialEpochs } from '@fleetmq/coordinator';
import { type ConsumerGroupMember, type ConsumerTopic, KafkaGroupService } from '@fleetmq/gen/broker/kafka';
import { attempt, type ErrorTable, errorCodes, type Init, KafkaError } from '@fleetmq/kafka';
import type {
  ConsumerGroupDescribeRequest,
  ConsumerGroupDescribeResponse,
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
} from '@fleetmq/kafka/messages';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { isTopicName, randomId } from '@fleetmq/shared';
import { authorizedOperations } from './acls.ts';
import { callGroups, clientOf, groupErrors, waitForSwitch } from './group-calls.ts';
import type { Handler, KafkaCall } from './session.ts';

const { heartbeatConsumerGroup, describeConsumerGroup } = KafkaGroupService.method;

export const consumerGroupStates: Readonly<Record<string, string>> = {
  empty: 'Empty',
  reconciling: 'Reconciling',
  stable: 'Stable',
};

const heartbeatErrors: ErrorTable = {
  ...groupErrors,
  STALE_EPOCH: 'FENCED_MEMBER_EPOCH',
  INSTANCE_IN_USE: 'UNRELEASED_INSTANCE_ID',
  INVALID_PATTERN: 'INVALID_REGULAR_EXPRESSION',
  // Kafka returns this code for a classic group that is not one of consumers.
  INCONSISTENT_PROTOCOL: 'GROUP_ID_NOT_FOUND',
};

/** This code is fatal, so a member that has already joined must not get it from an overloaded broker. */
const joinErrors: ErrorTable = { ...heartbeatErrors, LIMIT_EXCEEDED: 'GROUP_MAX_SIZE_REACHED' };

/** Clients report these codes without the message that explains them. */
const loggedCodes: ReadonlySet<number> = new Set([errorCodes.UNSUPPORTED_VERSION, errorCodes.GROUP_ID_NOT_FOUND]);
const assignors = ['uniform', 'range'];
const consumerMemberType = 1;

/** Version 1 adds patterns, and has the client choose its member ID (KIP-1082). */
export const consumerGroupHeartbeat: Handler<ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse> = async (
  request,
  call,
) => {
  const { session, version } = call;
  const { groupId, subscribedTopicNames: topics } = request;
  const result = await attempt(request.memberEpoch === specialEpochs.join ? joinErrors : heartbeatErrors, () => {
    const rights = session.rights(heartbeatConsumerGroup);
    rights.require('READ', 'group', groupId);
    for (const topic of new Set(topics)) {
      const denial = rights.denial('DESCRIBE', 'topic', topic);
      if (denial !== undefined) throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', denial.message);
    }
    const fault = faultOf(request, version);
    if (fault !== undefined) throw new KafkaError('INVALID_REQUEST', fault);
    if (request.serverAssignor !== null && !assignors.includes(request.serverAssignor)) {
      throw new KafkaError('UNSUPPORTED_ASSIGNOR', `group.remote.assignor must be ${assignors.join(' or ')}`);
    }
    return sendHeartbeat(request, call).catch((error: unknown) => waitForSwitch(session, groupId, error));
  });
  if (loggedCodes.has(result.errorCode))
    session.warn({ groupId, reason: result.errorMessage }, 'Kafka group request refused');
  return result;
};

async function sendHeartbeat(
  request: ConsumerGroupHeartbeatRequest,
  call: KafkaCall,
): Promise<Init<ConsumerGroupHeartbeatResponse>> {
  const { session, budget } = call;
  const {
    groupId,
    memberEpoch,
    rackId,
    rebalanceTimeoutMs,
    subscribedTopicNames,
    subscribedTopicRegex,
    serverAssignor,
  } = request;
  const memberId = request.memberId || randomId(session.node.ports.random);
  const owned = request.topicPartitions?.map(({ topicId, partitions }) => ({ topicId, partitions: [...partitions] }));
  const heartbeat = {
    groupId,
    memberId,
    memberEpoch,
    instanceId: request.instanceId ?? '',
    ...clientOf(call),
    ...(rackId !== null && { rackId }),
    ...(rebalanceTimeoutMs >= 0 && { rebalanceTimeout: durationToProto(rebalanceTimeoutMs) }),
    ...(subscribedTopicNames && { subscription: { topics: [...new Set(subscribedTopicNames)].filter(isTopicName) } }),
    ...(subscribedTopicRegex !== null && { topicPattern: subscribedTopicRegex }),
    ...(serverAssignor !== null && { assignor: serverAssignor }),
    ...(owned && { owned: { topics: owned } }),
  };
  // A client that leaves may close its connection without waiting for the response.
  const overrides = memberEpoch < 0 ? { signal: new AbortController().signal } : {};
  const response = await session.call(heartbeatConsumerGroup, heartbeat, overrides);
  return budget.charge({
    memberId,
    memberEpoch: response.memberEpoch,
    heartbeatIntervalMs: durationFromProto(response.heartbeatInterval, 'heartbeat_interval'),
    assignment: response.assignment ? { topicPartitions: response.assignment.topics } : null,
  });
}

/** Returns why Kafka would refuse the request as invalid, if it would. */
function faultOf(request: ConsumerGroupHeartbeatRequest, version: number): string | undefined {
  const { groupId, memberId, memberEpoch, instanceId, rackId } = request;
  const needsMemberId = version >= 1 || memberEpoch !== specialEpochs.join;
  const ids = { group: groupId, member: needsMemberId ? memberId : null, instance: instanceId, rack: rackId };
  for (const [name, id] of Object.entries(ids)) if (id?.trim() === '') return `the ${name} ID must not be empty`;
  if (memberEpoch < specialEpochs.stop) return `invalid member epoch ${memberEpoch}`;
  if (memberEpoch === specialEpochs.stop && instanceId === null) return 'member epoch -2 needs an instance ID';
  if (memberEpoch !== specialEpochs.join) return undefined;
  if (request.rebalanceTimeoutMs === -1) return 'a member that joins must send its rebalance timeout';
  if (request.topicPartitions?.length !== 0) return 'a member that joins must send an empty list of partitions';
  const subscription = request.subscribedTopicNames ?? request.subscribedTopicRegex;
  return subscription === null ? 'a member that joins must send its topics or a pattern' : undefined;
}

/** Clients fall back to DescribeGroups for the groups that are not found. */
export const consumerGroupDescribe: Handler<ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse> = async (
  { groupIds, includeAuthorizedOperations },
  call,
) => ({
  groups: await callGroups(call, groupIds, {
    method: describeConsumerGroup,
    operation: 'DESCRIBE',
    errors: { UNAUTHORIZED: 'TOPIC_AUTHORIZATION_FAILED' },
    async serve(groupId, rights) {
      const { state, epoch, assignor, members } = await call.session.call(describeConsumerGroup, { groupId });
      return {
        groupState: consumerGroupStates[state],
        groupEpoch: epoch,
        assignmentEpoch: epoch,
        assignorName: assignor,
        members: members.map(describeMember),
        authorizedOperations: includeAuthorizedOperations ? authorizedOperations(rights, 'group', groupId) : undefined,
      };
    },
  }),
});

function describeMember(
  member: ConsumerGroupMember,
): ConsumerGroupDescribeResponse['groups'][number]['members'][number] {
  const describe = ({ topic, topicId, partitions }: ConsumerTopic) => ({ topicName: topic, topicId, partitions });
  return {
    memberId: member.memberId,
    instanceId: member.instanceId || null,
    rackId: member.rackId || null,
    memberEpoch: member.memberEpoch,
    clientId: member.clientId,
    clientHost: `/${member.clientHost}`,
    subscribedTopicNames: member.topics,
    subscribedTopicRegex: member.topicPattern,
    assignment: { topicPartitions: member.assignment.map(describe) },
    targetAssignment: { topicPartitions: member.target.map(describe) },
    memberType: consumerMemberType,
  };
}
