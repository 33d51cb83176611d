/** What the handlers of all group requests share. */

import type { DescMethod } from '@bufbuild/protobuf';
import {
  attempt,
  coordinatorErrors,
  type ErrorTable,
  errorCodes,
  type Failure,
  failureOf,
  KafkaError,
} from '@fleetmq/kafka';
import { type AclOperation, groupsTopic, partitionOfId } from '@fleetmq/metadata';
import { peerHost, type Rights } from '@fleetmq/security';
import { coordinatedIdFault, isDomainError } from '@fleetmq/shared';
import type { KafkaCall, KafkaSession } from './session.ts';

export const groupErrors: ErrorTable = {
  ...coordinatorErrors,
  UNAUTHORIZED: 'GROUP_AUTHORIZATION_FAILED',
  UNKNOWN_MEMBER: 'UNKNOWN_MEMBER_ID',
  STALE_EPOCH: 'ILLEGAL_GENERATION',
  STALE_MEMBER_EPOCH: 'STALE_MEMBER_EPOCH',
  MEMBER_FENCED: 'FENCED_INSTANCE_ID',
  REBALANCE_IN_PROGRESS: 'REBALANCE_IN_PROGRESS',
  INCONSISTENT_PROTOCOL: 'INCONSISTENT_GROUP_PROTOCOL',
  GROUP_NOT_FOUND: 'GROUP_ID_NOT_FOUND',
  GROUP_NOT_EMPTY: 'NON_EMPTY_GROUP',
};

const clientIdLengthMax = 249;
const switchRetryMs = 500;

/** Call this before any other work for a group. Throws UNAUTHORIZED or a KafkaError. */
export function authorizeGroup(rights: Rights, operation: AclOperation, groupId: string): void {
  rights.require(operation, 'group', groupId);
  const fault = coordinatedIdFault(groupId);
  if (fault !== undefined) throw new KafkaError('INVALID_GROUP_ID', `the group ID ${fault}`);
}

/**
 * A member that joins must wait until those with Kafka's other protocol have left. Every client retries after this error, and
 * the pause keeps it from doing so ten times a second.
 */
export async function waitForSwitch(
  { node, socket, warn }: KafkaSession,
  groupId: string,
  error: unknown,
): Promise<never> {
  if (!isDomainError(error) || error.code !== 'GROUP_NOT_EMPTY') throw error;
  warn({ groupId, reason: error.message }, 'Kafka group member waits for the members with the other protocol to leave');
  await node.upstreams.pause(switchRetryMs, socket.closed);
  throw new KafkaError('COORDINATOR_LOAD_IN_PROGRESS', error.message);
}

/** Returns what a coordinator stores about a member's client. */
export function clientOf({ session, clientId }: KafkaCall): { clientId: string; clientHost: string } {
  return {
    clientId: clientId.slice(0, clientIdLengthMax).toWellFormed(),
    clientHost: peerHost(session.socket.connection.address),
  };
}

export interface MemberFields {
  readonly memberId: string;
  readonly groupInstanceId: string | null;
}

export function callerOf({ memberId, groupInstanceId }: MemberFields, generation: number) {
  return { memberId, instanceId: groupInstanceId ?? '', generation };
}

interface GroupCall<Result> {
  /** Denials are audited under this method's name. */
  readonly method: DescMethod;
  readonly operation: AclOperation;
  /** Overrides `groupErrors` for the failures of `serve`. */
  readonly errors?: ErrorTable;
  readonly serve: (groupId: string, rights: Rights) => Promise<Result>;
}

const outageCodes: ReadonlySet<number> = new Set([
  errorCodes.NOT_COORDINATOR,
  errorCodes.COORDINATOR_NOT_AVAILABLE,
  errorCodes.COORDINATOR_LOAD_IN_PROGRESS,
]);

/**
 * Authorizes and serves each distinct group, and charges for its result. Each coordinator has one call in flight. Once
 * it has been unavailable, its remaining groups get the same error without waiting for it again.
 */
export async function callGroups<Result extends object>(
  { session, budget }: KafkaCall,
  groupIds: Iterable<string>,
  { method, operation, errors, serve }: GroupCall<Result>,
): Promise<(Failure & Partial<Result> & { groupId: string })[]> {
  const rights = session.rights(method);
  const distinct = [...new Set(groupIds)];
  const results = new Map<string, Failure>();
  for (const groupId of distinct) {
    try {
      authorizeGroup(rights, operation, groupId);
    } catch (error) {
      results.set(groupId, budget.charge(failureOf(error, groupErrors)));
    }
    await session.pace();
  }
  const table = { ...groupErrors, ...errors };
  const serveInTurn = async (ids: readonly string[]): Promise<void> => {
    let outage: Failure | undefined;
    for (const groupId of ids) {
      const result = outage ?? (await attempt(table, () => serve(groupId, rights)));
      if (outageCodes.has(result.errorCode)) outage = result;
      results.set(groupId, budget.charge(result));
    }
  };
  const coordinators = session.image.topicByName(groupsTopic)?.partitionCount ?? 1;
  const allowed = distinct.filter((groupId) => !results.has(groupId));
  await Promise.all([...Map.groupBy(allowed, (id) => partitionOfId(id, coordinators)).values()].map(serveInTurn));
  return distinct.map((groupId) => ({ ...(results.get(groupId) as Failure & Partial<Result>), groupId }));
}
