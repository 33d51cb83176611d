/** Reads the committed offsets of Kafka's consumer groups. */
import { errorCodes } from '@fleetmq/kafka';
import { FindCoordinator, ListGroups, OffsetFetch } from '@fleetmq/kafka/messages';
import { compareText } from '@fleetmq/metadata';
import type { TopicPartitionName } from '@fleetmq/shared';
import { mapConcurrently } from '@fleetmq/shared/internal';
import { checkKafka } from './failures.ts';
import type { KafkaSource } from './kafka-source.ts';
import { isPattern, matcher } from './selection.ts';

export interface GroupOffset extends TopicPartitionName {
  readonly offset: number;
  readonly metadata: string;
}

export interface SourceGroup {
  readonly groupId: string;
  /** False too if Kafka is older than 2.6, and does not say. */
  readonly hasMembers: boolean;
  /** Whether an open transaction is about to change an offset, which is then missing from `offsets`. */
  readonly isUnstable: boolean;
  readonly offsets: readonly GroupOffset[];
}

interface Located {
  readonly groupId: string;
  readonly brokerId: number;
  readonly groupState: string;
}

const concurrentCalls = 8;
const idleStates = ['', 'Empty', 'Dead'];
const otherProtocols = ['share', 'connect'];

/** Returns the selected groups that have offsets in these topics, ordered by ID. */
export async function readGroups(
  source: KafkaSource,
  patterns: readonly string[] | undefined,
  topics: ReadonlySet<string>,
): Promise<SourceGroup[]> {
  const located = await locateGroups(source, patterns ?? ['*']);
  const groups = await mapConcurrently(located, concurrentCalls, async ({ groupId, brokerId, groupState }) => {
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
    return { groupId, hasMembers: !idleStates.includes(groupState), isUnstable: stable.length < all.length, offsets };
  });
  return groups
    .filter(({ offsets, isUnstable }) => offsets.length > 0 || isUnstable)
    .sort((left, right) => compareText(left.groupId, right.groupId));
}

/** A list leaves out the groups that the user may not describe, so a group that is named exactly is also looked up. */
async function locateGroups(source: KafkaSource, patterns: readonly string[]): Promise<Located[]> {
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
  for (const groupId of patterns.filter((each) => !isPattern(each) && !located.has(each))) {
    const { errorCode, nodeId } = await source.callAny(FindCoordinator, { key: groupId, keyType: 0 });
    checkKafka(errorCode, `describe group ${groupId}`, 'Describe');
    located.set(groupId, { groupId, brokerId: nodeId, groupState: '' });
  }
  return [...located.values()];
}
