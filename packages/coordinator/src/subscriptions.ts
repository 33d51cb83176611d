/** A member's current topics: those that it names and those that match its pattern. */
import type { CallMoment } from './requests.ts';
import type { Group, Member, TopicsView } from './values.ts';

/** In order, each once. Members with the same pattern and no names get the same array. */
export function subscribedBy(
  { topics, topicPattern }: Pick<Member, 'topics' | 'topicPattern'>,
  { matching }: Pick<CallMoment, 'matching'>,
): readonly string[] {
  if (topicPattern === '') return topics;
  const found = matching(topicPattern);
  return topics.length === 0 ? found : [...new Set([...topics, ...found])].sort();
}

/** Whether the targets of the group rest on topics that are otherwise now: new, grown or gone. */
export function haveTopicsChanged({ head }: Group, subscribed: readonly string[], topics: TopicsView): boolean {
  const { partitionCounts } = head;
  if (subscribed.some((topic) => topics(topic)?.partitionCount !== partitionCounts.get(topic))) return true;
  for (const topic of partitionCounts.keys()) if (topics(topic) === undefined) return true;
  return false;
}
