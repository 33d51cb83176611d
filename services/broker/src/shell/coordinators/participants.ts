/** Applies a transaction's outcome to the partitions that this broker leads and the groups that it coordinates. */
import { type MetadataImage, transactionsTopic } from '@fleetmq/metadata';
import { DomainError, type ErrorName, isDomainError } from '@fleetmq/shared';
import type { Partitions } from '../partitions/partitions.ts';
import type { Producer } from '../produce/producer.ts';
import type { GroupTransactions } from './group-transactions.ts';
import type { EndedTransaction } from './transaction-peers.ts';

export interface ParticipantsOptions {
  readonly image: MetadataImage;
  readonly partitions: Partitions;
  readonly producer: Pick<Producer, 'endTransaction'>;
  readonly groupTransactions: Pick<GroupTransactions, 'end'>;
}

/** Shorter than the time that coordinators wait for the response. */
const timeoutMs = 9_000;

export class Participants {
  readonly #options: ParticipantsOptions;

  constructor(options: ParticipantsOptions) {
    this.#options = options;
  }

  /** Returns one result per partition, then one per group. Throws STALE_EPOCH if the coordinator was replaced. */
  end(ended: EndedTransaction): Promise<(ErrorName | 'OK')[]> {
    this.#assertCurrent(ended);
    return Promise.all([
      ...ended.partitions.map((place) => codeOf(() => this.#endInPartition(place, ended))),
      ...ended.groups.map((groupId) => codeOf(() => this.#options.groupTransactions.end(groupId, ended))),
    ]);
  }

  #assertCurrent({ coordinatorPartition, coordinatorEpoch }: EndedTransaction): void {
    const { image } = this.#options;
    const topic = image.topicByName(transactionsTopic);
    const known = topic && image.partition(topic.topicId, coordinatorPartition);
    if (known === undefined || known.leaderEpoch <= coordinatorEpoch) return;
    const text = `${transactionsTopic}-${coordinatorPartition} has leader epoch ${known.leaderEpoch}, but the request has ${coordinatorEpoch}`;
    throw new DomainError('STALE_EPOCH', text);
  }

  #endInPartition(
    { topicId, partition }: EndedTransaction['partitions'][number],
    { producerId, nextEpoch: producerEpoch, isCommitted, continuedEpochs }: EndedTransaction,
  ): Promise<void> {
    const { partitions, producer } = this.#options;
    const replica = partitions.find(topicId, partition);
    if (replica === undefined) {
      throw new DomainError('NOT_LEADER', `partition ${partition} of topic ${topicId} is not on this broker`);
    }
    const target = { topic: replica.topic, partition };
    return new Promise((resolve, reject) => {
      producer.endTransaction(
        { target, timeoutMs },
        { producerId, producerEpoch, continuedEpochs, isAborted: !isCommitted },
        (outcome) => {
          if (isDomainError(outcome)) reject(outcome);
          else resolve();
        },
      );
    });
  }
}

async function codeOf(end: () => Promise<void>): Promise<ErrorName | 'OK'> {
  try {
    await end();
    return 'OK';
  } catch (error) {
    if (!isDomainError(error)) throw error;
    return error.code;
  }
}
