/** A member's current topics: those that it names and those that match its pattern. */
import type { CallMoment } from './requests.ts';
import { type Group, isClassic, type Member, type TopicsView } from './values.ts';

/**
 * Returns the topics sorted and without duplicates. Members with the same pattern and no named topics share one array.
 */
export function subscribedBy(
  { topics, topicPattern }: Pick<Member, 'topics' | 'topicPattern'>,
  { matching }: Pick<CallMoment, 'matching'>,
): readonly string[] {
  if (topicPattern === '') return topics;
  const found = matching(topicPattern);
  return topics.length === 0 ? found : [...new Set([...topics, ...found])].sort();
}

/** Whether a topic has been created, expanded or deleted since the group's target assignment was computed. */
export function haveTopicsChanged({ head }: Group, subscribed: readonly string[], topics: TopicsView): boolean {
  const { partitionCounts } = head;
  if (subscribed.some((topic) => topics(topic)?.partitionCount !== partitionCounts.get(topic))) return true;
  for (const topic of partitionCounts.keys()) if (topics(topic) === undefined) return true;
  return false;
}

/** Whether the member's target includes a topic that its pattern no longer matches, as after the loss of an ACL. */
export function hasLostTopic({ topicPattern, target }: Member, subscribed: readonly string[]): boolean {
  if (topicPattern === '') return false;
  const topics = new Set(subscribed);
  for (const { topic } of target.values()) if (!topics.has(topic)) return true;
  return false;
}

/**
 * Whether a member may be reading this existing topic. The subscriptions of Kafka clients with a protocol of their own
 * cannot be read, so such a group may be reading any topic.
 */
export function mayReadTopic(group: Group, topic: string): boolean {
  return group.members.size > 0 && (group.head.partitionCounts.has(topic) || hasOpaqueSubscriptions(group));
}

export function hasOpaqueSubscriptions(group: Group): boolean {
  return isClassic(group) && group.head.partitionCounts.size === 0;
}

/** Whether the group has members, and none of them subscribes to this existing topic. */
export function hasLeftTopic(group: Group, topic: string): boolean {
  return group.members.size > 0 && !mayReadTopic(group, topic);
}
