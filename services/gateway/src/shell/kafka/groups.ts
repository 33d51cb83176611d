/**
 * The membership requests of classic groups. JoinGroup and SyncGroup can wait for minutes, so they poll the coordinator,
 * and follow it if it moves.
 */
import { KafkaGroupService } from '@fleetmq/gen/broker/kafka';
import {
  assignedPartitions,
  attempt,
  consumerProtocolType,
  errorCodes,
  type Init,
  KafkaError,
  subscribedTopics,
} from '@fleetmq/kafka';
import type {
  HeartbeatRequest,
  HeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  LeaveGroupRequest,
  LeaveGroupResponse,
  SyncGroupRequest,
  SyncGroupResponse,
} from '@fleetmq/kafka/messages';
import { durationToProto } from '@fleetmq/metadata/wire';
import { isDomainError, randomId } from '@fleetmq/shared';
import { authorizeGroup, callerOf, clientOf, groupErrors, type MemberFields, waitForSwitch } from './group-calls.ts';
import type { Handler, KafkaSession } from './session.ts';

const { method } = KafkaGroupService;

const sessionTimeoutMs = { min: 1_000, max: 1_800_000 };

export const joinGroup: Handler<JoinGroupRequest, JoinGroupResponse> = async (request, call) => {
  const { session, clientId, budget } = call;
  const { groupId, protocolType, protocols } = request;
  const instanceId = request.groupInstanceId ?? '';
  const joinId = `${(instanceId || clientId).slice(0, 200).toWellFormed()}-${randomId(session.node.ports.random)}`;
  const result = await attempt({ ...groupErrors, LIMIT_EXCEEDED: 'GROUP_MAX_SIZE_REACHED' }, async () => {
    authorizeGroup(session.rights(method.joinClassicGroup), 'READ', groupId);
    const { min, max } = sessionTimeoutMs;
    if (request.sessionTimeoutMs < min || request.sessionTimeoutMs > max) {
      throw new KafkaError('INVALID_SESSION_TIMEOUT', `session.timeout.ms must be between ${min} and ${max}`);
    }
    const join = {
      groupId,
      instanceId,
      joinId,
      ...clientOf(call),
      protocolType,
      protocols: [...protocols],
      topics:
        protocolType === consumerProtocolType
          ? [...new Set(protocols.flatMap(({ metadata }) => subscribedTopics(metadata, budget)))]
          : [],
      sessionTimeout: durationToProto(request.sessionTimeoutMs),
      rebalanceTimeout: durationToProto(
        request.rebalanceTimeoutMs < 0 ? request.sessionTimeoutMs : request.rebalanceTimeoutMs,
      ),
    };
    let { memberId } = request;
    const joined = await poll(session, async () => {
      const response = await session.call(method.joinClassicGroup, { ...join, memberId });
      memberId = response.memberId;
      return response;
    }).catch((error: unknown) => waitForSwitch(session, groupId, error));
    const { generation: generationId, protocolName, leaderId: leader } = joined;
    const members = joined.members.map((member) => ({ ...member, groupInstanceId: member.instanceId || null }));
    return {
      generationId,
      protocolType,
      protocolName,
      leader,
      memberId,
      members: budget.charge(members),
      skipAssignment: joined.assigned && leader === memberId,
    };
  });
  if (result.errorCode === errorCodes.NONE) return result;
  if (result.errorCode === errorCodes.NOT_COORDINATOR && request.memberId === '' && instanceId === '') {
    // The client will never learn this member's ID, and the group would otherwise wait for its session to time out.
    const leave = { signal: new AbortController().signal, deadlineMs: 1_000 };
    await attempt(groupErrors, () => session.call(method.leaveClassicGroup, { groupId, memberId: joinId }, leave));
  } else logRefusal(session, groupId, result);
  return { ...result, protocolName: null, memberId: request.memberId };
};

export const syncGroup: Handler<SyncGroupRequest, SyncGroupResponse> = (request, { session, budget }) =>
  attempt({ ...groupErrors, LIMIT_EXCEEDED: 'UNKNOWN_SERVER_ERROR' }, async () => {
    const { groupId, protocolType } = request;
    authorizeGroup(session.rights(method.syncClassicGroup), 'READ', groupId);
    // Before version 5 the request has no protocol type, and the assignments of other types fail to decode.
    const mayBeConsumer = (protocolType ?? consumerProtocolType) === consumerProtocolType;
    const assignments = request.assignments.map((each) => ({
      ...each,
      partitions: mayBeConsumer ? assignedPartitions(each.assignment, budget) : [],
    }));
    const sync = { groupId, caller: callerOf(request, request.generationId), assignments };
    return await poll(session, () => session.call(method.syncClassicGroup, sync));
  }).then((result) => {
    logRefusal(session, request.groupId, result);
    return result;
  });

export const heartbeat: Handler<HeartbeatRequest, HeartbeatResponse> = (request, { session }) =>
  attempt(groupErrors, () => {
    authorizeGroup(session.rights(method.heartbeatClassicGroup), 'READ', request.groupId);
    return session.call(method.heartbeatClassicGroup, {
      groupId: request.groupId,
      caller: callerOf(request, request.generationId),
    });
  });

export const leaveGroup: Handler<LeaveGroupRequest, LeaveGroupResponse> = (request, { session, version }) =>
  attempt(groupErrors, async (): Promise<Init<LeaveGroupResponse>> => {
    const { groupId } = request;
    authorizeGroup(session.rights(method.leaveClassicGroup), 'READ', groupId);
    // A client may close its connection without waiting for the response.
    const { signal } = new AbortController();
    const leave = async ({ memberId, groupInstanceId }: MemberFields): Promise<number> => {
      const member = { groupId, memberId, instanceId: groupInstanceId ?? '' };
      return (await attempt(groupErrors, () => session.call(method.leaveClassicGroup, member, { signal }))).errorCode;
    };
    if (version < 3) return { errorCode: await leave({ memberId: request.memberId, groupInstanceId: null }) };
    const refusalOf = request.members.length > 1 ? await leaveFilter(session, groupId) : undefined;
    const members = [];
    for (const member of request.members) {
      const errorCode = refusalOf?.(member) ?? (await leave(member));
      if (!memberCodes.has(errorCode)) return { errorCode };
      members.push({ ...member, errorCode });
    }
    return { members };
  });

const memberCodes: ReadonlySet<number> = new Set([
  errorCodes.NONE,
  errorCodes.UNKNOWN_MEMBER_ID,
  errorCodes.FENCED_INSTANCE_ID,
]);

/**
 * Returns a function that passes each of the group's members once, and returns the error code for any other entry. A
 * request therefore costs at most one call per member, however long it is.
 */
async function leaveFilter(
  session: KafkaSession,
  groupId: string,
): Promise<(entry: MemberFields) => number | undefined> {
  const { members } = await session.call(method.describeClassicGroup, { groupId }).catch((error: unknown) => {
    if (isDomainError(error) && error.code === 'GROUP_NOT_FOUND') return { members: [] };
    throw error;
  });
  const remaining = new Set(members.map(({ memberId }) => memberId));
  const byInstance = new Map(members.map(({ instanceId, memberId }) => [instanceId, memberId]));
  return ({ memberId, groupInstanceId }) => {
    const found = groupInstanceId ? byInstance.get(groupInstanceId) : memberId;
    if (found === undefined || !remaining.has(found)) return errorCodes.UNKNOWN_MEMBER_ID;
    if (memberId !== '' && memberId !== found) return errorCodes.FENCED_INSTANCE_ID;
    remaining.delete(found);
    return undefined;
  };
}

/** A gateway that is shutting down stops waiting, and the client continues at another. */
async function poll<Response extends { readonly pending: boolean }>(
  { socket }: KafkaSession,
  call: () => Promise<Response>,
): Promise<Response> {
  for (;;) {
    const response = await call();
    if (!response.pending) return response;
    socket.draining.throwIfAborted();
  }
}

const explainedCodes: ReadonlySet<number> = new Set([
  errorCodes.INCONSISTENT_GROUP_PROTOCOL,
  errorCodes.GROUP_MAX_SIZE_REACHED,
  errorCodes.INVALID_REQUEST,
  errorCodes.UNKNOWN_SERVER_ERROR,
]);

/** These responses have no field for a message, so the log explains the codes that do not explain themselves. */
function logRefusal(
  session: KafkaSession,
  groupId: string,
  { errorCode, errorMessage }: { errorCode: number; errorMessage: string | null },
): void {
  if (explainedCodes.has(errorCode)) session.warn({ groupId, reason: errorMessage }, 'Kafka group request refused');
}
