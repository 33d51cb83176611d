/**
 * Moves a Kafka client's partitions towards its target. Such a client lists its partitions only when they have changed,
 * and may leave out one that it is still starting to read.
 *
 * Invariants: a partition is released only if the member has to release it and a list omits it. While the member owes
 * partitions, its epoch and its assignment do not change, so that the next list is the response to that assignment.
 */
import type { TopicPartitionName } from '@fleetmq/shared';
import type { GroupChange } from '../group-change.ts';
import type { ConsumerMember, HeldPartition, TopicsView } from '../values.ts';
import type { AssignedTopic, OwnedTopic } from './requests.ts';

/** The member must have received its current epoch. */
export function reconcile(
  change: GroupChange,
  member: ConsumerMember,
  owned: readonly OwnedTopic[] | undefined,
  topics: TopicsView,
): void {
  const { memberId, held, target, consumer } = member;
  // A recreated topic is revoked under its old ID before it is assigned under the new one.
  const mustRelease = ([key, { topic }]: [string, HeldPartition]): boolean =>
    !target.has(key) || consumer.revoked.has(key) || topics(topic)?.topicId !== consumer.topicIds.get(topic);
  const surplus = [...held].filter(mustRelease);
  const listed = owned && new Set(keysOf(owned));
  const inUse = surplus.filter(([, each]) => listed?.has(keyOf(member, each)) ?? true);
  if (inUse.some(([key]) => consumer.revoked.has(key))) return;
  if (inUse.length > 0) {
    change.put({ ...member, consumer: { ...consumer, revoked: new Set(surplus.map(([key]) => key)) } });
    return;
  }
  const released = new Set(surplus.map(([, each]) => each));
  change.reconcile(member, (each) => released.has(each), member.epoch);
  if (change.member(memberId) !== member) noteAssignment(change, memberId, topics);
}

/** Call this whenever a member has received a new epoch, in which it owes nothing. */
export function noteAssignment(change: GroupChange, memberId: string, topics: TopicsView): void {
  const member = change.member(memberId) as ConsumerMember;
  const topicIds = new Map([...member.held.values()].map(({ topic }) => [topic, topics(topic)?.topicId ?? '']));
  change.put({ ...member, consumer: { ...member.consumer, topicIds, revoked: new Set() } });
}

export function holdsAll(member: ConsumerMember, owned: readonly OwnedTopic[]): boolean {
  const held = new Set([...member.held.values()].map((each) => keyOf(member, each)));
  return keysOf(owned).every((key) => held.has(key));
}

/** Returns the partitions that the member has been told to read. */
export function assignmentOf({ held, consumer }: ConsumerMember): AssignedTopic[] {
  const partitions = [...held].flatMap(([key, each]) => (consumer.revoked.has(key) ? [] : [each]));
  return byTopic(partitions, (topic) => consumer.topicIds.get(topic));
}

/** Leaves out the topics that have no ID. */
export function byTopic(
  partitions: Iterable<TopicPartitionName>,
  idOf: (topic: string) => string | undefined,
): AssignedTopic[] {
  return [...Map.groupBy(partitions, ({ topic }) => topic)].flatMap(([topic, entries]) => {
    const topicId = idOf(topic);
    const numbers = entries.map(({ partition }) => partition).sort((a, b) => a - b);
    return topicId ? [{ topic, topicId, partitions: numbers }] : [];
  });
}

function keyOf({ consumer }: ConsumerMember, { topic, partition }: TopicPartitionName): string {
  return `${consumer.topicIds.get(topic)} ${partition}`;
}

function keysOf(owned: readonly OwnedTopic[]): string[] {
  return owned.flatMap(({ topicId, partitions }) => partitions.map((partition) => `${topicId} ${partition}`));
}
