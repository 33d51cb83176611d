/**
 * Completes transactions: reports the outcome to every partition and group, retrying as long as necessary, and then
 * lets the producer continue. It starts only once the decision is committed. From then on every coordinator would
 * report the same outcome, so duplicates are harmless. If this coordinator is replaced, its successor resumes the work.
 */
import type {
  EnlistedPartition,
  TransactionalProducer,
  TransactionCoordinator,
  TransactionRecord,
} from '@fleetmq/coordinator';
import { groupsTopic, type PartitionImage, partitionOfId } from '@fleetmq/metadata';
import {
  type BrokerId,
  backoffMs,
  DomainError,
  isDomainError,
  type Logger,
  type Random,
  type Timers,
  type TopicId,
} from '@fleetmq/shared';
import type { Counter } from '@fleetmq/shared/node';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import type { CoordinatorHost } from './coordinator-host.ts';
import type { TransactionPeers } from './transaction-peers.ts';

export type TransactionHost = CoordinatorHost<TransactionCoordinator, TransactionRecord>;

export interface TransactionEndsOptions {
  readonly brokers: Pick<BrokerCalls, 'image'>;
  readonly peers: Pick<TransactionPeers, 'end'>;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
  readonly completed: Readonly<Record<'committed' | 'aborted', Counter>>;
}

interface GroupOfTransaction {
  readonly groupId: string;
}

type Participant = EnlistedPartition | GroupOfTransaction;

const backoff = { baseMs: 10, maxMs: 500 };
/** The maximum number of participants in one call. */
const participantsMax = 1_000;
/** After this many attempts, the participants that are delaying the transaction are logged. */
const attemptsToTell = 12;

export class TransactionEnds {
  readonly #options: TransactionEndsOptions;
  readonly #running = new WeakMap<TransactionHost, Map<string, Promise<void>>>();

  constructor(options: TransactionEndsOptions) {
    this.#options = options;
  }

  /**
   * Resolves when the transaction that is ending has completed, or immediately if there is none. Rejects with
   * NOT_AVAILABLE if another coordinator has to take over.
   */
  finish(host: TransactionHost, transactionalId: string): Promise<void> {
    const running = this.#running.getOrInsertComputed(host, () => new Map());
    return running.getOrInsertComputed(transactionalId, () =>
      this.#finish(host, transactionalId).finally(() => running.delete(transactionalId)),
    );
  }

  async #finish(host: TransactionHost, transactionalId: string): Promise<void> {
    // This call resolves once every earlier decision is committed.
    const producer = await host.call((coordinator) => ({ answer: coordinator.find(transactionalId), records: [] }));
    if (producer?.phase !== 'committing' && producer?.phase !== 'aborting') return;
    let left: Participant[] = [
      ...producer.partitions.values(),
      ...[...producer.groups].map((groupId) => ({ groupId })),
    ];
    for (let attempt = 1; ; attempt++) {
      left = await this.#tellAll(host, producer, left);
      if (left.length === 0) break;
      if (!host.isCurrent)
        throw new DomainError('NOT_AVAILABLE', 'the transaction coordinator has moved to another broker');
      if (attempt === attemptsToTell) this.#tellOperators(producer, left);
      await this.#pause(attempt);
    }
    host.coordinator.finish(producer);
    this.#options.completed[producer.phase === 'committing' ? 'committed' : 'aborted'].add();
  }

  /** Reports the outcome to the participants and returns those that did not acknowledge it. */
  async #tellAll(
    host: TransactionHost,
    producer: TransactionalProducer,
    participants: readonly Participant[],
  ): Promise<Participant[]> {
    const left: Participant[] = [];
    const byBroker = new Map<BrokerId, Participant[]>();
    for (const participant of participants) {
      const place = this.#placeOf(participant);
      if (place === 'gone') continue;
      if (place === 'nobody') left.push(participant);
      else byBroker.set(place, [...(byBroker.get(place) ?? []), participant]);
    }
    const tasks = [...byBroker].map(async ([brokerId, all]) => {
      for (let start = 0; start < all.length; start += participantsMax) {
        left.push(...(await this.#tell(host, producer, brokerId, all.slice(start, start + participantsMax))));
      }
    });
    await Promise.all(tasks);
    return left;
  }

  #placeOf(participant: Participant): BrokerId | 'gone' | 'nobody' {
    const { image } = this.#options.brokers;
    if (isGroup(participant)) {
      const groups = image.topicByName(groupsTopic);
      const partition = partitionOfId(participant.groupId, groups?.partitionCount ?? 1);
      return leaderOf(groups && image.partition(groups.topicId, partition));
    }
    const found = image.partition(participant.topicId as TopicId, participant.partition);
    // This broker knew the partition when it was enlisted, so its topic must have been deleted.
    return found === undefined ? 'gone' : leaderOf(found);
  }

  async #tell(
    host: TransactionHost,
    { producerId, producerEpoch, phase, kept }: TransactionalProducer,
    brokerId: BrokerId,
    participants: readonly Participant[],
  ): Promise<readonly Participant[]> {
    const partitions = participants.filter((each): each is EnlistedPartition => !isGroup(each));
    const groups = participants.filter(isGroup);
    const ended = {
      coordinatorPartition: host.partition,
      coordinatorEpoch: host.leaderEpoch,
      producerId,
      nextEpoch: producerEpoch + 1,
      continuedEpochs: kept === undefined ? 0 : producerEpoch + 1 - kept.producerEpoch,
      isCommitted: phase === 'committing',
      partitions,
      groups: groups.map(({ groupId }) => groupId),
    };
    try {
      const isTold = await this.#options.peers.end(brokerId, ended);
      return [...partitions, ...groups].filter((_, index) => isTold[index] !== true);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      return participants;
    }
  }

  #tellOperators({ transactionalId, phase }: TransactionalProducer, left: readonly Participant[]): void {
    const waitsFor = left
      .slice(0, 5)
      .map((each) => ('groupId' in each ? each.groupId : `${each.topic}-${each.partition}`));
    this.#options.logger.warn(
      { transactionalId, phase, waitsFor },
      'transaction completion is waiting for participants',
    );
  }

  #pause(attempt: number): Promise<void> {
    const { timers, random } = this.#options;
    return new Promise((resolve) => {
      timers.after(backoffMs(attempt, backoff, random), resolve);
    });
  }
}

function isGroup(participant: Participant): participant is GroupOfTransaction {
  return 'groupId' in participant;
}

function leaderOf(partition: PartitionImage | undefined): BrokerId | 'nobody' {
  return partition === undefined || partition.leaderId === 0 ? 'nobody' : (partition.leaderId as BrokerId);
}
