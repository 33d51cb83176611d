/** The summaries and descriptions of groups that ListGroups and DescribeGroup return. */
import { loadGroupPrefix, type TopicPartitionName } from '@fleetmq/shared';
import type { OffsetAnswer } from './requests.ts';
import { type Group, type Member, owesPartitions, readableBy } from './values.ts';

/** A group is `reconciling` while partitions are moving between members. */
export type GroupStage = 'empty' | 'reconciling' | 'stable';

export interface GroupSummary {
  readonly groupId: string;
  readonly state: GroupStage;
  readonly memberCount: number;
}

export interface GroupDescription extends GroupSummary {
  readonly members: readonly MemberDescription[];
  readonly offsets: readonly OffsetAnswer[];
}

export interface MemberDescription extends Pick<Member, 'memberId' | 'instanceId' | 'clientId' | 'epoch'> {
  /** The partitions that the member may read. */
  readonly assignment: readonly TopicPartitionName[];
}

export interface GroupPage {
  /** Lists only groups whose ID starts with this prefix. */
  readonly prefix: string;
  /** Lists only groups whose ID sorts after this one. */
  readonly after: string;
  /** The maximum number of groups to return. */
  readonly size: number;
}

export function summaryOf(group: Group): GroupSummary {
  return { groupId: group.groupId, state: stageOf(group), memberCount: group.members.size };
}

export function membersOf({ members }: Group): MemberDescription[] {
  return [...members.values()].map((member) => {
    const { memberId, instanceId, clientId, epoch } = member;
    return { memberId, instanceId, clientId, epoch, assignment: readableBy(member) };
  });
}

/**
 * Returns the next page of groups in ID order. The groups of bulk loads have no consumers, and are listed only if the
 * prefix selects them.
 */
export function pageOf(groups: ReadonlyMap<string, Group>, { prefix, after, size }: GroupPage): GroupSummary[] {
  const wantsLoads = prefix.startsWith(loadGroupPrefix);
  return [...groups.values()]
    .filter(({ groupId }) => groupId > after && groupId.startsWith(prefix))
    .filter(({ groupId }) => wantsLoads || !groupId.startsWith(loadGroupPrefix))
    .sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
    .slice(0, size)
    .map(summaryOf);
}

function stageOf({ members }: Group): GroupStage {
  if (members.size === 0) return 'empty';
  for (const member of members.values()) {
    if (member.held.size !== member.target.size || owesPartitions(member)) return 'reconciling';
  }
  return 'stable';
}
