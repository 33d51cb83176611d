/** Decides which of Kafka's topics an import takes, and which unfinished import a command continues. */
import { isInternalTopic } from '@fleetmq/metadata';
import { listOf } from '../output/words.ts';
import { refusal } from './failures.ts';

export interface Selection {
  readonly topic?: readonly string[] | undefined;
  readonly excludeTopic?: readonly string[] | undefined;
}

export function isPattern(name: string): boolean {
  return name.includes('*');
}

export function matcher(patterns: readonly string[]): (name: string) => boolean {
  const escaped = patterns.map((each) => each.replace(/[^\w*]/g, (sign) => (sign < '\x80' ? `\\${sign}` : sign)));
  const pattern = new RegExp(`^(?:${escaped.join('|').replaceAll('*', '.*')})$`, 's');
  return (name) => patterns.length > 0 && pattern.test(name);
}

export function topicMatcher({ topic = ['*'], excludeTopic = [] }: Selection): (name: string) => boolean {
  const isIncluded = matcher(topic);
  const isExcluded = matcher(excludeTopic);
  return (name) => isIncluded(name) && !isExcluded(name);
}

/** These belong to the brokers, although not every source marks them as internal. */
const isOfBrokers = matcher([
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
  '__remote_log_metadata',
  '__amazon_msk_canary*',
  '__redpanda*',
]);

/** A name that starts with two underscores may belong to the brokers, so a pattern as general as `*` or `_*` does not take it. */
export function isImportable(
  topic: { readonly name: string; readonly isInternal: boolean },
  selection: Selection,
): boolean {
  const { name, isInternal } = topic;
  if (isInternal || isInternalTopic(name)) return false;
  const given = selection.topic ?? [];
  if (!name.startsWith('__') || given.includes(name)) return true;
  const specific = given.filter((pattern) => !/^\**_?\**$/.test(pattern));
  return !isOfBrokers(name) && matcher(specific)(name);
}

/** Returns the ID of the unfinished import that has any of these topics. Throws if there are several. */
export function importToResume(
  closed: readonly { readonly name: string; readonly importId: string }[],
  names: ReadonlySet<string>,
): string | undefined {
  const imports = [
    ...Map.groupBy(
      closed.filter(({ name }) => names.has(name)),
      ({ importId }) => importId,
    ),
  ];
  if (imports.length <= 1) return imports[0]?.[0];
  const described = imports.map(([id, topics]) => `${id} has ${listOf(topics.map(({ name }) => name))}`);
  throw refusal(
    'INVALID_REQUEST',
    `the topics belong to several unfinished imports: ${described.join('; ')}`,
    'resume one at a time with --topic',
  );
}

/** Whether a pattern could select the topic. */
export function mayBeOfApplication(topic: { readonly name: string; readonly isInternal: boolean }): boolean {
  return isImportable(topic, { topic: ['__*'] });
}
