/**
 * The membership requests of classic groups. JoinGroup and SyncGroup can wait for minutes, so they poll the coordinator,
 * and follow it if it moves.
 */
import { KafkaGroupService } from '@fleetmq/gen/broker/kafka';
import {
  assignedPartitions,
  attempt,
  consumerProtocolType,
  coordinatorErrors,
  type ErrorTable,
  errorCodes,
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
import { peerHost } from '@fleetmq/security';
import { randomId } from '@fleetmq/shared';
import type { Handler, KafkaSession } from './session.ts';

const { method } = KafkaGroupService;

export const groupErrors: ErrorTable = {
  ...coordinatorErrors,
  UNAUTHORIZED: 'GROUP_AUTHORIZATION_FAILED',
  UNKNOWN_MEMBER: 'UNKNOWN_MEMBER_ID',
  STALE_EPOCH: 'ILLEGAL_GENERATION',
  MEMBER_FENCED: 'FENCED_INSTANCE_ID',
  REBALANCE_IN_PROGRESS: 'REBALANCE_IN_PROGRESS',
  INCONSISTENT_PROTOCOL: 'INCONSISTENT_GROUP_PROTOCOL',
  GROUP_NOT_FOUND: 'GROUP_ID_NOT_FOUND',
  GROUP_NOT_EMPTY: 'NON_EMPTY_GROUP',
};

const sessionTimeoutMs = { min: 1_000, max: 1_800_000 };
const nameLengthMax = 249;

export function assertGroupId(groupId: string): void {
  if (groupId.length >= 1 && groupId.length <= nameLengthMax) return;
  throw new KafkaError('INVALID_GROUP_ID', `a group ID has 1 to ${nameLengthMax} characters, not ${groupId.length}`);
}

interface MemberFields {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
}

export function callerOf({ memberId, groupInstanceId }: MemberFields, generation: number) {
  return { memberId, instanceId: groupInstanceId ?? '', generation };
}

export const joinGroup: Handler<JoinGroupRequest, JoinGroupResponse> = async (request, { session, clientId }) => {
  const { groupId, protocolType, protocols } = request;
  const instanceId = request.groupInstanceId ?? '';
  const joinId = `${(instanceId || clientId).slice(0, 200).toWellFormed()}-${randomId(session.node.ports.random)}`;
  const result = await attempt({ ...groupErrors, LIMIT_EXCEEDED: 'GROUP_MAX_SIZE_REACHED' }, async () => {
    assertGroupId(groupId);
    const { min, max } = sessionTimeoutMs;
    if (request.sessionTimeoutMs < min || request.sessionTimeoutMs > max) {
      throw new KafkaError('INVALID_SESSION_TIMEOUT', `session.timeout.ms must be between ${min} and ${max}`);
    }
    const join = {
      groupId,
      instanceId,
      joinId,
      clientId: clientId.slice(0, nameLengthMax).toWellFormed(),
      clientHost: peerHost(session.socket.connection.address),
      protocolType,
      protocols: [...protocols],
      topics:
        protocolType === consumerProtocolType
          ? [...new Set(protocols.flatMap(({ metadata }) => subscribedTopics(metadata)))]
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
    });
    const { generation: generationId, protocolName, leaderId: leader } = joined;
    const members = joined.members.map((member) => ({ ...member, groupInstanceId: member.instanceId || null }));
    return {
      generationId,
      protocolType,
      protocolName,
      leader,
      memberId,
      members,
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

export const syncGroup: Handler<SyncGroupRequest, SyncGroupResponse> = (request, { session }) =>
  attempt({ ...groupErrors, LIMIT_EXCEEDED: 'UNKNOWN_SERVER_ERROR' }, async () => {
    const { groupId, protocolType } = request;
    assertGroupId(groupId);
    // Before version 5 the request has no protocol type, and the assignments of other types fail to decode.
    const mayBeConsumer = (protocolType ?? consumerProtocolType) === consumerProtocolType;
    const assignments = request.assignments.map((each) => ({
      ...each,
      partitions: mayBeConsumer ? assignedPartitions(each.assignment) : [],
    }));
    const sync = { groupId, caller: callerOf(request, request.generationId), assignments };
    return await poll(session, () => session.call(method.syncClassicGroup, sync));
  }).then((result) => {
    logRefusal(session, request.groupId, result);
    return result;
  });

export const heartbeat: Handler<HeartbeatRequest, HeartbeatResponse> = (request, { session }) =>
  attempt(groupErrors, () => {
    assertGroupId(request.groupId);
    return session.call(method.heartbeatClassicGroup, {
      groupId: request.groupId,
      caller: callerOf(request, request.generationId),
    });
  });

export const leaveGroup: Handler<LeaveGroupRequest, LeaveGroupResponse> = async (request, { session, version }) => {
  const { groupId } = request;
  // A client may close its connection without waiting for the response.
  const { signal } = new AbortController();
  const leave = ({ memberId, groupInstanceId }: MemberFields) =>
    attempt(groupErrors, () => {
      assertGroupId(groupId);
      return session.call(
        method.leaveClassicGroup,
        { groupId, memberId, instanceId: groupInstanceId ?? '' },
        { signal },
      );
    });
  if (version < 3) return leave({ memberId: request.memberId, groupInstanceId: null });
  const members = [];
  for (const member of request.members) {
    const { errorCode } = await leave(member);
    const memberCodes: readonly number[] = [
      errorCodes.NONE,
      errorCodes.UNKNOWN_MEMBER_ID,
      errorCodes.FENCED_INSTANCE_ID,
    ];
    if (!memberCodes.includes(errorCode)) return { errorCode };
    members.push({ ...member, errorCode });
  }
  return { members };
};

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
