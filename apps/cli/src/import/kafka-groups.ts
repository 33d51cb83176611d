/**
 * Reads the committed offsets of Kafka's consumer groups, and whether they have members. A listing lacks the groups of a coordinator
 * that is moving or down, so a group that has been seen once is also looked up by its ID.
 */
import { errorCodes, subscribedTopics } from '@fleetmq/kafka';
import {
  ConsumerGroupDescribe,
  DescribeGroups,
  FindCoordinator,
  ListGroups,
  OffsetFetch,
} from '@fleetmq/kafka/messages';
import { compareText } from '@fleetmq/metadata';
import type { TopicPartitionName } from '@fleetmq/shared';
import { mapConcurrently } from '@fleetmq/shared';
import { CommandError } from '../failure.ts';
import { checkKafka } from './failures.ts';
import type { KafkaSource } from './kafka-source.ts';
import { isPattern, matcher } from './selection.ts';

export interface GroupOffset extends TopicPartitionName {
  readonly offset: number;
  readonly metadata: string;
}

export interface SourceGroup {
  readonly groupId: string;
  readonly hasMembers: boolean;
  /** Whether an open transaction is about to change an offset, which is then missing from `offsets`. */
  readonly isUnstable: boolean;
  readonly offsets: readonly GroupOffset[];
}

interface Located {
  readonly groupId: string;
  readonly brokerId: number;
  /** Empty if the group was not listed, or Kafka is older than 2.6. */
  readonly groupState: string;
}

const concurrentCalls = 8;
const idleStates = ['Empty', 'Dead'];
const otherProtocols = ['share', 'connect'];

export class GroupReader {
  readonly #source: KafkaSource;
  readonly #patterns: readonly string[];
  readonly #seen = new Set<string>();

  constructor(source: KafkaSource, patterns: readonly string[] = ['*']) {
    this.#source = source;
    this.#patterns = patterns;
  }

  /** Returns the selected groups that have offsets in these topics or members that subscribe to them, ordered by ID. */
  async read(topics: ReadonlySet<string>): Promise<SourceGroup[]> {
    const located = await locateGroups(this.#source, this.#patterns, [...this.#seen]);
    const all = await readGroups(this.#source, located, topics);
    const groups = all.filter(({ offsets, isUnstable, hasMembers }) => offsets.length > 0 || isUnstable || hasMembers);
    for (const { groupId } of groups) this.#seen.add(groupId);
    return groups.sort((left, right) => compareText(left.groupId, right.groupId));
  }
}

function readGroups(
  source: KafkaSource,
  located: readonly Located[],
  topics: ReadonlySet<string>,
): Promise<SourceGroup[]> {
  return mapConcurrently(located, concurrentCalls, async (group) => {
    const { groupId, brokerId } = group;
    const action = `read the offsets of group ${groupId}`;
    const response = await source.callBroker(brokerId, OffsetFetch, { groupId, topics: null, requireStable: true });
    if (response.errorCode !== errorCodes.GROUP_ID_NOT_FOUND) checkKafka(response.errorCode, action, 'Describe');
    const all = response.topics
      .filter(({ name }) => topics.has(name))
      .flatMap(({ name, partitions }) => partitions.map((each) => ({ ...each, topic: name })));
    const stable = all.filter(({ errorCode }) => errorCode !== errorCodes.UNSTABLE_OFFSET_COMMIT);
    for (const { errorCode } of stable) checkKafka(errorCode, action, 'Describe');
    const offsets = stable
      .filter(({ committedOffset }) => committedOffset >= 0n)
      .map(({ topic, partitionIndex, committedOffset, metadata }) => ({
        topic,
        partition: partitionIndex,
        offset: Number(committedOffset),
        metadata: metadata ?? '',
      }))
      .sort((left, right) => compareText(left.topic, right.topic) || left.partition - right.partition);
    const hasMembers = await isLive(source, group, offsets.length > 0 ? undefined : topics);
    return { groupId, hasMembers, isUnstable: stable.length < all.length, offsets };
  });
}

/** If `topics` is given, only the members that subscribe to one of them count. */
async function isLive(source: KafkaSource, group: Located, topics: ReadonlySet<string> | undefined): Promise<boolean> {
  if (idleStates.includes(group.groupState)) return false;
  if (topics === undefined && group.groupState !== '') return true;
  const subscriptions = await readSubscriptions(source, group).catch((error: unknown) => {
    if (error instanceof CommandError && error.failure.code === 'UNSUPPORTED_VERSION') return [];
    throw error;
  });
  return subscriptions.some((names) => topics === undefined || names.some((name) => topics.has(name)));
}

/** Returns the topics of each member. Each of the two calls knows only the groups of its own protocol. */
async function readSubscriptions(source: KafkaSource, { groupId, brokerId }: Located): Promise<string[][]> {
  const classic = await source.callBroker(brokerId, DescribeGroups, { groups: [groupId] });
  const members = classic.groups[0]?.members ?? [];
  if (members.length > 0) return members.map(({ memberMetadata }) => subscribedTopics(memberMetadata));
  const { groups } = await source.callBroker(brokerId, ConsumerGroupDescribe, { groupIds: [groupId] });
  return (groups[0]?.members ?? []).map(({ subscribedTopicNames, assignment }) => [
    ...subscribedTopicNames,
    ...assignment.topicPartitions.map(({ topicName }) => topicName),
  ]);
}

/** A list leaves out the groups that the user may not describe, so a group that is named exactly or was seen is also looked up. */
async function locateGroups(
  source: KafkaSource,
  patterns: readonly string[],
  seen: readonly string[],
): Promise<Located[]> {
  const isSelected = matcher(patterns);
  const located = new Map<string, Located>();
  for (const brokerId of source.brokerIds) {
    const { errorCode, groups } = await source.callBroker(brokerId, ListGroups, {});
    checkKafka(errorCode, 'list the groups', 'Describe');
    for (const { groupId, groupState, protocolType } of groups) {
      if (isSelected(groupId) && !otherProtocols.includes(protocolType))
        located.set(groupId, { groupId, brokerId, groupState });
    }
  }
  for (const groupId of [...patterns.filter((each) => !isPattern(each)), ...seen]) {
    if (located.has(groupId)) continue;
    const { errorCode, nodeId } = await source.callAny(FindCoordinator, { key: groupId, keyType: 0 });
    checkKafka(errorCode, `describe group ${groupId}`, 'Describe');
    located.set(groupId, { groupId, brokerId: nodeId, groupState: '' });
  }
  return [...located.values()];
}
