/**
 * Before a reader is told that its offset lies behind the end of a log. A leader that was replaced, and has not heard of it, would
 * say so of what its successor has committed, and the reader would begin again or give up (P9). Kafka's readers send a leader epoch with
 * their offset (KIP-320); ours may have the offset alone, so the broker asks the controllers.
 */
import type { LatestMetadata } from '@fleetmq/metadata/link';
import { DomainError, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import type { Partitions } from '../partitions/partitions.ts';

export interface EndCheckOptions {
  readonly partitions: Pick<Partitions, 'byName'>;
  readonly latest: Pick<LatestMetadata, 'reach'>;
}

/** For one call, whose offsets are older than its first question: that is the only one, however many partitions need it. */
export class EndCheck {
  readonly #options: EndCheckOptions;
  #isNewest: Promise<boolean> | undefined;

  constructor(options: EndCheckOptions) {
    this.#options = options;
  }

  /** Undefined if this broker still leads in the epoch in which it has seen the end; else NOT_AVAILABLE, also when no controller tells. */
  async doubt({ topic, partition }: TopicPartitionName, leaderEpoch: number): Promise<DomainError | undefined> {
    const { partitions, latest } = this.#options;
    this.#isNewest ??= latest.reach();
    const isNewest = await this.#isNewest;
    if (isNewest && partitions.byName(topic, partition)?.state.leader?.leaderEpoch === leaderEpoch) return undefined;
    const why = isNewest ? 'its leader has changed' : 'no controller confirms that it still leads';
    const text = `the offset is behind what this broker has of ${formatTopicPartition(topic, partition)}, but ${why}`;
    return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 100 });
  }
}
