/**
 * A gateway with outdated metadata can reach a deposed leader or coordinator, and so refuse a batch that follows one
 * written through another gateway. A Kafka client would then stop, or start a new epoch and write duplicates. Such a
 * refusal therefore stands only once the controllers have confirmed that those leaders were current.
 */
import { type MetadataImage, partitionOfId, transactionsTopic } from '@fleetmq/metadata';
import type { TopicPartitionName } from '@fleetmq/shared';
import type { GatewayNode } from '../node.ts';

/** The errors that depend on what a leader or a coordinator knows about the producer. */
export const producerStateErrors: ReadonlySet<string> = new Set([
  'OUT_OF_ORDER_SEQUENCE',
  'UNKNOWN_PRODUCER',
  'PRODUCER_FENCED',
  'TRANSACTION_ABORTED',
]);

/** Call this before a write. The result tells whether the leaders that the gateway knew then are still the current ones. */
export function noteLeaders(
  { watch, latest }: Pick<GatewayNode, 'watch' | 'latest'>,
  target: TopicPartitionName,
  transactionalId: string | null,
): () => Promise<boolean> {
  const leaderEpoch = (): number | undefined => leaderEpochOf(watch.image, target.topic, () => target.partition);
  const coordinatorEpoch = (): number | undefined =>
    transactionalId
      ? leaderEpochOf(watch.image, transactionsTopic, (count) => partitionOfId(transactionalId, count))
      : 0;
  const [leaderBefore, coordinatorBefore] = [leaderEpoch(), coordinatorEpoch()];
  return async () =>
    (await latest.reach()) && leaderEpoch() === leaderBefore && coordinatorEpoch() === coordinatorBefore;
}

function leaderEpochOf(
  image: MetadataImage,
  name: string,
  choose: (partitionCount: number) => number,
): number | undefined {
  const topic = image.topicByName(name);
  return topic && image.partition(topic.topicId, choose(topic.partitionCount))?.leaderEpoch;
}
