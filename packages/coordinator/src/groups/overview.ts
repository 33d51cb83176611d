/** The summaries and descriptions of groups that ListGroups and DescribeGroup return. */
import { loadGroupPrefix, type TopicPartitionName } from '@fleetmq/shared';
import type { OffsetAnswer } from './requests.ts';
import { type Group, hostOf, isClassic, isSettled, type Member, readableBy, type TopicsView } from './values.ts';

/** A group is `reconciling` while partitions are moving between members. */
export type GroupStage = 'empty' | 'reconciling' | 'stable';

export interface GroupSummary {
  readonly groupId: string;
  readonly state: GroupStage;
  readonly memberCount: number;
  /** Present if the members are Kafka clients, or the last ones were. */
  readonly protocolType?: string;
  /** Present if those clients have `group.protocol=consumer`. */
  readonly consumerProtocol?: boolean;
}

export interface GroupDescription extends GroupSummary {
  readonly members: readonly MemberDescription[];
  readonly offsets: readonly OffsetAnswer[];
}

export interface MemberDescription
  extends Pick<Member, 'memberId' | 'instanceId' | 'clientId' | 'epoch' | 'topics' | 'topicPattern'> {
  /** Absent if it is unknown. */
  readonly clientHost?: string;
  /** The partitions that the member may read. */
  readonly assignment: readonly TopicPartitionName[];
}

export interface GroupPage {
  /** Lists only groups whose ID starts with this prefix. */
  readonly prefix: string;
  /** Lists only groups whose ID sorts after this one. */
  readonly after: string;
  /** If not empty, lists only groups that subscribe to this topic or have committed offsets in it. */
  readonly topic?: string;
  /** The maximum number of groups to return. */
  readonly size: number;
}

export function summaryOf(group: Group): GroupSummary {
  const { groupId, members, head } = group;
  const classic = members.size === 0 || isClassic(group) ? head.classic : undefined;
  return {
    groupId,
    state: stageOf(group),
    memberCount: members.size,
    ...(classic && { protocolType: classic.protocolType }),
    ...(head.isConsumer && { protocolType: 'consumer', consumerProtocol: true }),
  };
}

export function membersOf({ members }: Group): MemberDescription[] {
  return [...members.values()].map((member) => {
    const { memberId, instanceId, clientId, epoch, topics, topicPattern } = member;
    const clientHost = hostOf(member);
    const names = { memberId, instanceId, clientId, ...(clientHost !== '' && { clientHost }) };
    return { ...names, epoch, topics, topicPattern, assignment: readableBy(member) };
  });
}

/**
 * Returns the next page of groups in ID order. The groups of bulk loads have no consumers, and are listed only if the
 * prefix selects them.
 */
export function pageOf(groups: ReadonlyMap<string, Group>, page: GroupPage, topics?: TopicsView): GroupSummary[] {
  const { prefix, after, size, topic = '' } = page;
  const topicId = topics?.(topic)?.topicId;
  const wantsLoads = prefix.startsWith(loadGroupPrefix);
  return [...groups.values()]
    .filter(({ groupId }) => groupId > after && groupId.startsWith(prefix))
    .filter(({ groupId }) => wantsLoads || !groupId.startsWith(loadGroupPrefix))
    .filter((group) => topic === '' || readsTopic(group, topic, topicId))
    .sort((a, b) => (a.groupId < b.groupId ? -1 : 1))
    .slice(0, size)
    .map(summaryOf);
}

/** Offsets from an earlier topic of the same name do not count. */
function readsTopic({ head, members, offsets }: Group, topic: string, topicId: string | undefined): boolean {
  if (members.size > 0 && head.partitionCounts.has(topic)) return true;
  return [...offsets.values()].some((offset) => offset.topic === topic && offset.topicId === topicId);
}

function stageOf(group: Group): GroupStage {
  const { members, head } = group;
  if (members.size === 0) return 'empty';
  if (isClassic(group)) return head.classic?.phase === 'stable' ? 'stable' : 'reconciling';
  return [...members.values()].every(isSettled) ? 'stable' : 'reconciling';
}
