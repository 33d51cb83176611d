/** Lists, describes and deletes groups. Those of FleetMQ's own clients appear as classic consumer groups. */
import { KafkaGroupService } from '@fleetmq/gen/broker/kafka';
import { ConsumerService, type GroupSummary } from '@fleetmq/gen/client/consumer';
import {
  attempt,
  consumerProtocolType,
  encodeAssignment,
  encodeSubscription,
  errorCodes,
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
import { authorizedOperations } from './acls.ts';
import { assertGroupId, groupErrors } from './groups.ts';
import type { Handler } from './session.ts';

/** By FleetMQ's state of a group, or by its phase. */
const groupStates: Readonly<Record<string, string>> = {
  empty: 'Empty',
  reconciling: 'PreparingRebalance',
  joining: 'PreparingRebalance',
  syncing: 'CompletingRebalance',
  stable: 'Stable',
};
const groupType = 'classic';

export const listGroups: Handler<ListGroupsRequest, ListGroupsResponse> = (
  { statesFilter, typesFilter },
  { session },
) =>
  attempt({ ...groupErrors, NOT_AVAILABLE: 'COORDINATOR_LOAD_IN_PROGRESS' }, async () => {
    const all: GroupSummary[] = [];
    let pageToken = '';
    do {
      const page = await session.call(ConsumerService.method.listGroups, { pageSize: 1_000, pageToken });
      all.push(...page.groups);
      pageToken = page.nextPageToken;
    } while (pageToken !== '');
    const passes = (filter: readonly string[], value: string): boolean =>
      filter.length === 0 || filter.some((wanted) => wanted.toLowerCase() === value.toLowerCase());
    const groups = all.map(({ groupId, state, protocolType }) => {
      return {
        groupId,
        protocolType: protocolType || consumerProtocolType,
        groupState: groupStates[state] ?? 'Unknown',
        groupType,
      };
    });
    return {
      groups: groups.filter(({ groupState }) => passes(statesFilter, groupState) && passes(typesFilter, groupType)),
    };
  });

export const describeGroups: Handler<DescribeGroupsRequest, DescribeGroupsResponse> = async (
  request,
  { session, version },
) => {
  const { describeClassicGroup } = KafkaGroupService.method;
  const groups = [];
  for (const groupId of new Set(request.groups)) {
    const result = await attempt(groupErrors, async () => {
      assertGroupId(groupId);
      const { phase, protocolType, protocolName, members } = await session.call(describeClassicGroup, { groupId });
      return {
        groupState: groupStates[phase],
        protocolType: protocolType || consumerProtocolType,
        protocolData: protocolName,
        members: members.map(({ memberId, instanceId, clientId, clientHost, metadata, assignment, partitions }) => ({
          memberId,
          groupInstanceId: instanceId || null,
          clientId,
          clientHost: clientHost && `/${clientHost}`,
          memberMetadata:
            protocolType === '' ? encodeSubscription([...new Set(partitions.map(({ topic }) => topic))]) : metadata,
          memberAssignment: protocolType === '' ? encodeAssignment(partitions) : assignment,
        })),
        authorizedOperations: request.includeAuthorizedOperations
          ? authorizedOperations(session.rights(describeClassicGroup), 'group', groupId)
          : undefined,
      };
    });
    const isMissing = result.errorCode === errorCodes.GROUP_ID_NOT_FOUND;
    // Before version 6, a missing group is not an error (KIP-1043).
    groups.push({
      groupId,
      ...result,
      ...(isMissing && { groupState: 'Dead' }),
      ...(isMissing && version < 6 && success),
    });
  }
  return { groups };
};

export const deleteGroups: Handler<DeleteGroupsRequest, DeleteGroupsResponse> = async (
  { groupsNames },
  { session },
) => {
  const results = [];
  for (const groupId of new Set(groupsNames)) {
    const { errorCode } = await attempt(groupErrors, () => {
      assertGroupId(groupId);
      return session.call(ConsumerService.method.deleteGroup, { groupId });
    });
    results.push({ groupId, errorCode });
  }
  return { results };
};
