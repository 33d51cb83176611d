/**
 * Confirms this broker's leadership before a reader is told that its offset is past the end of the log. A deposed
 * leader that has not heard the news would say so about offsets that its successor has committed, and the reader would
 * reset or fail (P9). Kafka's consumers send a leader epoch with their offset (KIP-320). Ours may have only the offset,
 * so the broker asks the controllers.
 */
import type { LatestMetadata } from '@fleetmq/metadata/link';
import { DomainError, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import type { Partitions } from '../partitions/partitions.ts';

export interface EndCheckOptions {
  readonly partitions: Pick<Partitions, 'byName'>;
  readonly latest: Pick<LatestMetadata, 'reach'>;
}

/**
 * Serves one call. The call's offsets are older than its first query to the controllers, so that one query covers all
 * of its partitions.
 */
export class EndCheck {
  readonly #options: EndCheckOptions;
  #isNewest: Promise<boolean> | undefined;

  constructor(options: EndCheckOptions) {
    this.#options = options;
  }

  /**
   * Returns undefined if this broker still leads in the epoch in which it saw the log end. Returns NOT_AVAILABLE if it
   * does not, or if no controller can confirm it.
   */
  async doubt({ topic, partition }: TopicPartitionName, leaderEpoch: number): Promise<DomainError | undefined> {
    const { partitions, latest } = this.#options;
    this.#isNewest ??= latest.reach();
    const isNewest = await this.#isNewest;
    if (isNewest && partitions.byName(topic, partition)?.state.leader?.leaderEpoch === leaderEpoch) return undefined;
    const why = isNewest ? 'the leader has changed' : 'no controller can confirm that this broker is still the leader';
    const text = `the offset is past the end of this broker's log for ${formatTopicPartition(topic, partition)}, but ${why}`;
    return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
  }
}
