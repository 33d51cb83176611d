/** Kafka's requests nest partitions in topics, and FleetMQ's list them. This file converts, and checks their names. */
import { attempt, type ErrorTable, type Failure, failureOf, KafkaError, noUuid } from '@fleetmq/kafka';
import { isTopicName, type TopicId, type TopicPartitionName, withoutStack } from '@fleetmq/shared';
import { type KafkaSession, throwIfFailed } from './session.ts';

/** Throws a KafkaError for a partition that cannot exist, and that a broker might refuse the whole call for. */
export function assertPossible({ topic, partition }: TopicPartitionName): void {
  if (isTopicName(topic) && partition >= 0) return;
  throw new KafkaError('UNKNOWN_TOPIC_OR_PARTITION', `there is no partition ${partition} of "${topic.slice(0, 260)}"`);
}

/** Returns the names of topics that a request gives by name or by ID. It is undefined for an unknown ID. */
export async function topicNames(
  { image, node }: KafkaSession,
  topics: readonly { readonly name: string | null; readonly topicId: string }[],
): Promise<(string | undefined)[]> {
  const lookUp = (): (string | undefined)[] =>
    topics.map(({ name, topicId }) => (topicId === noUuid ? (name ?? '') : image.topicById(topicId as TopicId)?.name));
  const names = lookUp();
  if (!names.includes(undefined)) return names;
  await node.latest.reachUnlessDown();
  return lookUp();
}

export function unknownTopicId(topicId: string): KafkaError {
  return withoutStack(() => new KafkaError('UNKNOWN_TOPIC_ID', `no topic has the ID ${topicId}`));
}

export interface PartitionCall<Entry, Result> {
  readonly errors: ErrorTable;
  /** Throws for an entry that must not be sent. */
  readonly check?: (entry: Entry) => void;
  /** Returns one result per entry, in order. If it rejects, every entry fails. */
  readonly send: (entries: readonly Entry[]) => Promise<readonly Result[]>;
}

/** Sends the entries of all topics in one call. Returns each entry with its error fields and its result, by topic. */
export async function callPartitions<
  Entry extends TopicPartitionName,
  Result extends { errorCode: number; errorMessage: string },
>(
  topics: readonly (readonly Entry[])[],
  { errors, check, send }: PartitionCall<Entry, Result>,
): Promise<(Failure & { entry: Entry; result?: Result })[][]> {
  const refusals = new Map<Entry, Failure>();
  for (const entry of topics.flat()) {
    try {
      withoutStack(() => {
        assertPossible(entry);
        check?.(entry);
      });
    } catch (error) {
      refusals.set(entry, failureOf(error, errors));
    }
  }
  const entries = topics.flat().filter((entry) => !refusals.has(entry));
  const { results, ...whole } = await attempt(errors, async () => ({
    results: entries.length > 0 ? await send(entries) : [],
  }));
  const remaining = results?.values();
  const outcomeOf = (entry: Entry): Failure & { result?: Result } => {
    if (refusals.has(entry) || remaining === undefined) return refusals.get(entry) ?? whole;
    const result = remaining.next().value as Result;
    try {
      throwIfFailed(result);
      return { ...whole, result };
    } catch (error) {
      return failureOf(error, errors);
    }
  };
  return topics.map((partitions) => partitions.map((entry) => ({ entry, ...outcomeOf(entry) })));
}
