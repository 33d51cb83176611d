/** Lists, describes and deletes groups. Those of FleetMQ's own clients appear as classic consumer groups. */
import { type ClassicMember, KafkaGroupService } from '@fleetmq/gen/broker/kafka';
import { ConsumerService } from '@fleetmq/gen/client/consumer';
import {
  assignedPartitions,
  attempt,
  consumerProtocolType,
  encodeAssignment,
  encodeSubscription,
  errorCodes,
  KafkaError,
  subscribedTopics,
  success,
} from '@fleetmq/kafka';
import type {
  DeleteGroupsRequest,
  DeleteGroupsResponse,
  DescribeGroupsRequest,
  DescribeGroupsResponse,
  ListGroupsRequest,
  ListGroupsResponse,
} from '@fleetmq/kafka/messages';
import type { Rights } from '@fleetmq/security';
import type { TopicPartitionName } from '@fleetmq/shared';
import { authorizedOperations } from './acls.ts';
import { consumerGroupStates } from './consumer-groups.ts';
import { callGroups, groupErrors } from './group-calls.ts';
import type { Handler, KafkaCall } from './session.ts';

/** By FleetMQ's state of a group, or by its phase. */
const groupStates: Readonly<Record<string, string>> = {
  empty: 'Empty',
  reconciling: 'PreparingRebalance',
  joining: 'PreparingRebalance',
  syncing: 'CompletingRebalance',
  stable: 'Stable',
};

export const listGroups: Handler<ListGroupsRequest, ListGroupsResponse> = (request, { session, budget }) =>
  attempt({ ...groupErrors, NOT_AVAILABLE: 'COORDINATOR_LOAD_IN_PROGRESS' }, async () => {
    const [hasState, hasType] = [filterOf(request.statesFilter), filterOf(request.typesFilter)];
    const brokers = session.brokers();
    const groups = [];
    let pageToken = '';
    do {
      const page = await session.call(ConsumerService.method.listGroups, { pageSize: 1_000, pageToken });
      for (const { groupId, state, protocolType, consumerProtocol } of page.groups) {
        const groupState = (consumerProtocol ? consumerGroupStates : groupStates)[state] ?? 'Unknown';
        const groupType = consumerProtocol ? 'consumer' : 'classic';
        if (!hasState(groupState) || !hasType(groupType) || !brokers.lists(groupId)) continue;
        groups.push(
          budget.charge({ groupId, protocolType: protocolType || consumerProtocolType, groupState, groupType }),
        );
      }
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    return { groups };
  });

function filterOf(values: readonly string[]): (value: string) => boolean {
  const wanted = new Set(values.map((value) => value.trim().toLowerCase()));
  return (value) => wanted.size === 0 || wanted.has(value.toLowerCase());
}

export const describeGroups: Handler<DescribeGroupsRequest, DescribeGroupsResponse> = async (request, call) => {
  const { session, version } = call;
  const method = KafkaGroupService.method.describeClassicGroup;
  const payloadsOf = visiblePayloads(call, session.rights(method));
  const results = await callGroups(call, request.groups, {
    method,
    operation: 'DESCRIBE',
    async serve(groupId, rights) {
      const { phase, protocolType, protocolName, members, consumerProtocol } = await session.call(method, { groupId });
      if (consumerProtocol) throw new KafkaError('GROUP_ID_NOT_FOUND', `group "${groupId}" is not a classic group`);
      return {
        groupState: groupStates[phase],
        protocolType: protocolType || consumerProtocolType,
        protocolData: phase === 'stable' ? protocolName : '',
        members: members.map((member) => ({
          memberId: member.memberId,
          groupInstanceId: member.instanceId || null,
          clientId: member.clientId,
          clientHost: member.clientHost && `/${member.clientHost}`,
          ...payloadsOf(member, protocolType),
        })),
        authorizedOperations: request.includeAuthorizedOperations
          ? authorizedOperations(rights, 'group', groupId)
          : undefined,
      };
    },
  });
  // Before version 6, a missing group is not an error (KIP-1043).
  const missing = { groupState: 'Dead', ...(version < 6 && success) };
  return {
    groups: results.map((each) => (each.errorCode === errorCodes.GROUP_ID_NOT_FOUND ? { ...each, ...missing } : each)),
  };
};

interface Payloads {
  readonly memberMetadata?: Uint8Array;
  readonly memberAssignment?: Uint8Array;
}

/**
 * Returns a function that gives a member's subscription and assignment as this user may see them. User data and the
 * payloads of other protocol types can name any topic, so they are shown only to a user who may describe all topics.
 */
function visiblePayloads(
  { session, budget }: KafkaCall,
  rights: Rights,
): (member: ClassicMember, protocolType: string) => Payloads {
  const isVisible = (topic: string): boolean => rights.allows('DESCRIBE', 'topic', topic);
  const encode = (topics: readonly string[], partitions: readonly TopicPartitionName[]): Payloads => ({
    memberMetadata: encodeSubscription(topics.filter(isVisible)),
    memberAssignment: encodeAssignment(partitions.filter(({ topic }) => isVisible(topic))),
  });
  let seesAllTopics: boolean | undefined;
  return ({ metadata, assignment, partitions }, protocolType) => {
    if (protocolType === '') return encode([...new Set(partitions.map(({ topic }) => topic))], partitions);
    const original = { memberMetadata: metadata, memberAssignment: assignment };
    if (rights.restriction === undefined || metadata.length + assignment.length === 0) return original;
    seesAllTopics ??= session.image.topics().every(({ name, internal }) => internal || isVisible(name));
    if (protocolType !== consumerProtocolType) return seesAllTopics ? original : {};
    // These may include topics that do not exist.
    const [topics, assigned] = [subscribedTopics(metadata, budget), assignedPartitions(assignment, budget)];
    const hidesNothing = seesAllTopics && topics.every(isVisible) && assigned.every(({ topic }) => isVisible(topic));
    return hidesNothing ? original : encode(topics, assigned);
  };
}

export const deleteGroups: Handler<DeleteGroupsRequest, DeleteGroupsResponse> = async ({ groupsNames }, call) => {
  const method = ConsumerService.method.deleteGroup;
  const serve = (groupId: string) => call.session.call(method, { groupId });
  return { results: await callGroups(call, groupsNames, { method, operation: 'DELETE', serve }) };
};
