/** Asks every broker which topics have the output of jobs. A fenced broker leads nothing, and the status lists its disk. */
import { QueuePeerService } from '@fleetmq/gen/broker/queue';
import { effectiveQueueConfig, isQueue, type MetadataImage, type TopicImage } from '@fleetmq/metadata';
import type { BrokerCalls } from '../cluster/broker-calls.ts';

export interface StreamTopics {
  readonly found: readonly { readonly topic: TopicImage; readonly strayJob: string | undefined }[];
  /** Whether a broker has more to read, so that another call may find more. */
  readonly isReading: boolean;
  /** The current stream topic, if it has a partition on which no broker has reported. */
  readonly unreported: TopicImage | undefined;
}

const callTimeoutMs = 10_000;

/** For a queue, finds the topics with the output of its jobs. For another topic, finds that topic if it has the output of any. */
export async function findStreamTopics(brokers: BrokerCalls, of: TopicImage, addedByMs = 0): Promise<StreamTopics> {
  const { image } = brokers;
  const query = isQueue(of)
    ? { queue: of.name, topic: effectiveQueueConfig(of).streamTopic ?? '' }
    : { queue: '', topic: of.name };
  const request = { ...query, addedByMs: BigInt(addedByMs) };
  const asked = image.brokers().filter(({ state }) => state !== 'fenced');
  const responses = await Promise.all(
    asked.map(({ brokerId }) => brokers.call(brokerId, QueuePeerService.method.surveyStreams, request, callTimeoutMs)),
  );
  const byTopic = Map.groupBy(
    responses.flatMap(({ partitions }) => partitions),
    ({ topic }) => topic,
  );
  const found = [...byTopic].flatMap(([name, partitions]) => {
    const topic = image.topicByName(name);
    if (topic === undefined || !partitions.some(({ hasOutput }) => hasOutput)) return [];
    return [{ topic, strayJob: partitions.find(({ strayJob }) => strayJob !== '')?.strayJob }];
  });
  const current = namedStreamTopics(image).has(query.topic) ? image.topicByName(query.topic) : undefined;
  const reported = new Set(byTopic.get(query.topic)?.map(({ partition }) => partition));
  return {
    found,
    isReading: responses.some(({ isComplete }) => !isComplete),
    unreported: reported.size < (current?.partitionCount ?? 0) ? current : undefined,
  };
}

export function namedStreamTopics(image: MetadataImage): Set<string> {
  const queues = image.topics().filter(isQueue);
  return new Set(queues.flatMap((queue) => effectiveQueueConfig(queue).streamTopic ?? []));
}
