/**
 * Decides where a group starts in a partition without a committed offset. A baseline records a topic as it was when the
 * group first subscribed to it. A member's own start position applies only to the partitions that existed then. All
 * others contain only records that were written since, and are read from the beginning: those of a topic that was
 * created later or recreated, and those that were added to a topic.
 *
 * Baselines are stored with the group, so the decision never depends on which member or coordinator saw a change.
 */
import { formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import type { CallMoment, OffsetAnswer } from './requests.ts';
import { hasLeftTopic } from './subscriptions.ts';
import type { Baseline, Group, GroupRecord, Member, TopicsView } from './values.ts';

const absent: Baseline = { topicId: '', partitionCount: 0, unsubscribedAtMs: 0 };

/** Whether a partition that has no committed offset was created after the group subscribed to its topic. */
export function isNewPartition(group: Group, { topic, partition }: TopicPartitionName, topicId: string): boolean {
  const baseline = group.baselines.get(topic);
  if (baseline !== undefined && (baseline.topicId !== topicId || partition >= baseline.partitionCount)) return true;
  return [0, partition].some((each) => hasOffsetOfPredecessor(group, { topic, partition: each }, topicId));
}

/** Returns the new partitions of the group's topics in which it has not committed yet. */
export function unstartedPartitions(group: Group, topics: TopicsView): OffsetAnswer[] {
  const found: OffsetAnswer[] = [];
  for (const [topic, baseline] of group.baselines) {
    const view = topics(topic);
    if (view === undefined || baseline.unsubscribedAtMs > 0 || hasLeftTopic(group, topic)) continue;
    const { topicId, partitionCount } = view;
    const first = baseline.topicId === topicId ? baseline.partitionCount : 0;
    for (let partition = first; partition < partitionCount; partition++) {
      if (group.offsets.get(formatTopicPartition(topic, partition))?.topicId === topicId) continue;
      found.push({ target: { topic, partition }, topicId, isNew: true });
    }
  }
  return found;
}

/** Detects a recreated topic in groups that were stored without baselines. */
function hasOffsetOfPredecessor(
  { offsets }: Group,
  { topic, partition }: TopicPartitionName,
  topicId: string,
): boolean {
  const committed = offsets.get(formatTopicPartition(topic, partition));
  return committed !== undefined && committed.topicId !== topicId;
}

/**
 * Returns the baselines that must be stored for these members, whose `topics` include those that match their patterns.
 * Topics come before patterns: if only the pattern were stored, the topics that it already matches would count as new.
 */
export function changedBaselines(
  group: Group,
  subscribers: readonly Pick<Member, 'topics' | 'topicPattern'>[],
  { topics, matching, wallMs }: CallMoment,
): Map<string, Baseline> {
  const { baselines } = group;
  const patterns = [...new Set(subscribers.map(({ topicPattern }) => topicPattern))].filter((text) => text !== '');
  const matchedBefore = new Set(patterns.filter((text) => baselines.has(patternName(text))).flatMap(matching));
  const topicLists = [...new Set(subscribers.map((subscriber) => subscriber.topics))];
  const names = new Set([...topicLists.flat(), ...patterns.map(patternName)]);
  const changed = new Map<string, Baseline>();
  for (const name of names) {
    const known = baselines.get(name);
    if (known === undefined) changed.set(name, matchedBefore.has(name) ? absent : currentBaseline(group, name, topics));
    else if (known.unsubscribedAtMs > 0) changed.set(name, { ...known, unsubscribedAtMs: 0 });
  }
  // `emptySinceMs` dates the baselines of an empty group, which saves a record per topic.
  if (subscribers.length === 0) return changed;
  for (const [name, known] of baselines) {
    if (!names.has(name) && known.unsubscribedAtMs === 0) changed.set(name, { ...known, unsubscribedAtMs: wallMs });
  }
  return changed;
}

function currentBaseline(group: Group, topic: string, topics: TopicsView): Baseline {
  const view = topics(topic);
  if (view === undefined || hasOffsetOfPredecessor(group, { topic, partition: 0 }, view.topicId)) return absent;
  return { topicId: view.topicId, partitionCount: view.partitionCount, unsubscribedAtMs: 0 };
}

/** A topic name cannot contain a slash. */
function patternName(topicPattern: string): string {
  return `/${topicPattern}`;
}

export function isPatternName(name: string): boolean {
  return name.startsWith('/');
}

/** Whether the group expects topics to appear. Such a group is kept even if it has no members and no offsets. */
export function awaitsTopics({ baselines }: Group): boolean {
  return [...baselines.values()].some(({ topicId }) => topicId === '');
}

/** Returns the names of the baselines to which no member has subscribed since their `untilMs` (wall clock). */
export function outdatedBaselines({ baselines, head, members }: Group, untilMs: (name: string) => number): string[] {
  return [...baselines].flatMap(([name, { unsubscribedAtMs }]) => {
    const isInUse = members.size > 0 && unsubscribedAtMs === 0;
    return !isInUse && (unsubscribedAtMs || head.emptySinceMs) <= untilMs(name) ? [name] : [];
  });
}

export function withoutBaselines({ groupId }: Group, names: Iterable<string>): GroupRecord[] {
  return [...names].map((name) => ({ kind: 'baseline', groupId, name, value: undefined }));
}

/** Returns the records that delete a group whose members and offsets are gone. */
export function withoutGroup(group: Group): GroupRecord[] {
  const { groupId, baselines } = group;
  return [...withoutBaselines(group, baselines.keys()), { kind: 'group', groupId, value: undefined }];
}
