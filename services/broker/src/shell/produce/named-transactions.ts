/**
 * Finds the transaction that a batch joins because its records name it in `Record.transactional_id`. Only the coordinators know whether
 * a name is one of the caller's transactions or a mere label (coordinator/src/transactions/named.ts).
 *
 * The caller's later batches for the partition wait too, to keep their order. Other callers do not.
 */
import type { TransactionCaller } from '@fleetmq/coordinator';
import { partitionOfId, type TopicImage, transactionsTopic } from '@fleetmq/metadata';
import type { LatestMetadata } from '@fleetmq/metadata/link';
import type { ValidatedBatch } from '@fleetmq/record';
import { transactionalIdsOf } from '@fleetmq/record';
import type { Rights } from '@fleetmq/security';
import {
  type BrokerId,
  coordinatedIdFault,
  DomainError,
  inSlices,
  isDomainError,
  type Lease,
  murmur2,
  StepMeter,
  type Steps,
  type Timers,
} from '@fleetmq/shared';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import { coordinatorError } from '../coordinators/enlister.ts';
import type { TransactionPeers } from '../coordinators/transaction-peers.ts';
import { WaitingBatches } from './waiting-batches.ts';

export interface NamedTransactionsOptions {
  readonly brokers: Pick<BrokerCalls, 'image' | 'leaderOf'>;
  readonly peers: Pick<TransactionPeers, 'findNamed'>;
  readonly latest: Pick<LatestMetadata, 'reachUnlessDown'>;
  readonly timers: Timers;
  /** Starts to create the coordinators' topic. */
  readonly createTopic: () => void;
}

export interface NamingWrite {
  /** The partition's name. */
  readonly partition: string;
  readonly batch: ValidatedBatch;
  readonly lease: Lease | undefined;
  readonly rights: Rights | undefined;
  readonly clientId: string;
  /** Receives the transaction, undefined if the batch joins none, or the reason to refuse the batch. */
  readonly proceed: (found: TransactionCaller | DomainError | undefined) => void;
}

/** This exceeds the window of a ProduceStream. */
const waitingPerCallerMax = 4_096;
const utf8 = new TextEncoder();

/** Tells callers apart, so that one does not join another's transaction by accident. Only ACLs keep one from doing so on purpose. */
export function callerHashOf(rights: Rights | undefined, clientId: string): number {
  const principal = rights?.restriction?.subject.principal ?? '';
  return murmur2(utf8.encode(JSON.stringify([principal, clientId]))) >>> 0;
}

export class NamedTransactions {
  readonly #options: NamedTransactionsOptions;
  readonly #waiting = new WaitingBatches('the lookup of Record.transactional_id', waitingPerCallerMax);

  constructor(options: NamedTransactionsOptions) {
    this.#options = options;
  }

  /** Whether the batch must go through `admit`. */
  concerns(batch: ValidatedBatch): boolean {
    return !this.#waiting.isEmpty || this.#needsLookup(batch);
  }

  /** Returns true if the batch may continue at once, and otherwise calls `proceed` later. Throws LIMIT_EXCEEDED. */
  admit(write: NamingWrite): boolean {
    const { partition, batch, lease, proceed } = write;
    const callerHash = callerHashOf(write.rights, write.clientId);
    const key = `caller ${callerHash} of ${partition}`;
    const needsLookup = this.#needsLookup(batch);
    if (!needsLookup && !this.#waiting.has(key)) return true;
    const work = (): Promise<TransactionCaller | DomainError | undefined> | undefined =>
      needsLookup ? this.#find(batch, callerHash).catch(asRefusal) : undefined;
    this.#waiting.add({ key, bytes: batch.bytes.length, lease, work, proceed });
    return false;
  }

  #needsLookup(batch: ValidatedBatch): boolean {
    return batch.namesTransaction === true && batch.attributes === 0;
  }

  async #find(batch: ValidatedBatch, callerHash: number): Promise<TransactionCaller | undefined> {
    const { peers, timers } = this.#options;
    const topic = await this.#coordinatorsTopic();
    if (topic === undefined) return undefined;
    const ids = await inSlices(timers, transactionalIdsOf(batch));
    const idsByBroker = await inSlices(timers, this.#groupByCoordinator(ids, topic));
    const caller = { callerHash, producerId: batch.producerId };
    const lookups = [...idsByBroker].map(([brokerId, names]) => peers.findNamed(brokerId, names, caller));
    const found = (await Promise.all(lookups)).find((transaction) => transaction !== undefined);
    if (found === undefined || ids.size === 1) return found;
    const text = `only some of the records name the transaction ${found.transactionalId} in transactional_id`;
    throw new DomainError('INVALID_REQUEST', `${text}; nothing was written. Send the others in a separate request`);
  }

  /** ACLs are checked only afterward, because a caller that has lost its permission must be refused, and not have its name taken for a label. */
  *#groupByCoordinator(ids: Set<string>, topic: TopicImage): Steps<Map<BrokerId, string[]>> {
    const meter = new StepMeter();
    const idsByBroker = new Map<BrokerId, string[]>();
    for (const id of ids) {
      if (meter.add()) yield;
      if (coordinatedIdFault(id) !== undefined) continue;
      const brokerId = this.#options.brokers.leaderOf(topic.topicId, partitionOfId(id, topic.partitionCount));
      idsByBroker.getOrInsert(brokerId, []).push(id);
    }
    return idsByBroker;
  }

  /**
   * Returns undefined if no transaction has ever been initialized. Only the controllers can confirm that, and they are asked at most 20
   * times a second, so the topic is then created for the sake of later writes. While they are down, the local metadata decides.
   */
  async #coordinatorsTopic(): Promise<TopicImage | undefined> {
    const { brokers, latest, createTopic } = this.#options;
    const known = brokers.image.topicByName(transactionsTopic);
    if (known !== undefined) return known;
    const isCurrent = await latest.reachUnlessDown();
    const topic = brokers.image.topicByName(transactionsTopic);
    if (topic === undefined && isCurrent) createTopic();
    return topic;
  }
}

function asRefusal(error: unknown): DomainError {
  if (!isDomainError(error)) throw error;
  return coordinatorError(error);
}
