/**
 * Enlists a participant with the transaction coordinator before anything is written to it (KIP-890). At most one call
 * is in flight per partition and producer epoch; later writes wait for its response in arrival order. Partitions that a
 * producer first writes to in the same request are enlisted in one call.
 *
 * The coordinator's rejections are passed on to the producer. An unknown or moved coordinator becomes NOT_AVAILABLE,
 * because its address would be the wrong leader hint for the producer.
 */

import type { EnlistedPartition, EnlistRequest, TransactionCaller } from '@fleetmq/coordinator';
import { partitionOfId, type TopicImage, transactionsTopic } from '@fleetmq/metadata';
import type { LatestMetadata } from '@fleetmq/metadata/link';
import { DomainError, isDomainError, LimitExceeded } from '@fleetmq/shared';
import { scaleToMemory } from '@fleetmq/shared/runtime/memory-limit';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import type { Replica } from '../partitions/replica.ts';
import type { TransactionPeers } from './transaction-peers.ts';

type TellRefusal = (refusal: unknown) => void;

/** The maximum number of partitions in one call. */
const partitionsMax = 1_000;

interface Gathering {
  readonly partitions: EnlistedPartition[];
  readonly done: Promise<void>;
}

export class Enlister {
  /** The maximum total size of the batches that wait to be enlisted. */
  readonly #waitingBytesMax = scaleToMemory(32, 16) * 1024 * 1024;
  readonly #brokers: Pick<BrokerCalls, 'image' | 'leaderOf'>;
  readonly #peers: Pick<TransactionPeers, 'enlist'>;
  readonly #latest: Pick<LatestMetadata, 'reach'>;
  readonly #asked = new Map<string, TellRefusal[]>();
  /** The call that is about to be made for each producer. */
  readonly #gathering = new Map<string, Gathering>();
  #waitingBytes = 0;

  constructor(
    brokers: Pick<BrokerCalls, 'image' | 'leaderOf'>,
    peers: Pick<TransactionPeers, 'enlist'>,
    latest: Pick<LatestMetadata, 'reach'>,
  ) {
    this.#brokers = brokers;
    this.#peers = peers;
    this.#latest = latest;
  }

  /** Calls `tell` with undefined once a batch of `bytes` may be appended, or else with the error. */
  enlistPartition(caller: TransactionCaller, replica: Replica, bytes: number, tell: TellRefusal): void {
    const reason = this.#refusalOf(caller, bytes);
    if (reason !== undefined) {
      tell(reason);
      return;
    }
    this.#waitingBytes += bytes;
    const done: TellRefusal = (refusal) => {
      this.#waitingBytes -= bytes;
      tell(refusal);
    };
    const key = `${replica.topicId} ${replica.partition} ${keyOf(caller)}`;
    const waiting = this.#asked.get(key);
    if (waiting !== undefined) {
      waiting.push(done);
      return;
    }
    this.#asked.set(key, [done]);
    const { topic, topicId, partition } = replica;
    const answer = (refusal: unknown): void => {
      const all = this.#asked.get(key) ?? [];
      this.#asked.delete(key);
      for (const each of all) each(refusal);
    };
    this.#enlistSoon(caller, { topic, topicId, partition }).then(() => answer(undefined), answer);
  }

  #enlistSoon(caller: TransactionCaller, partition: EnlistedPartition): Promise<void> {
    const key = keyOf(caller);
    const known = this.#gathering.get(key);
    if (known !== undefined && known.partitions.length < partitionsMax) {
      known.partitions.push(partition);
      return known.done;
    }
    const partitions = [partition];
    const done = Promise.resolve().then(() => {
      if (this.#gathering.get(key)?.partitions === partitions) this.#gathering.delete(key);
      return this.enlist(caller, { partitions });
    });
    this.#gathering.set(key, { partitions, done });
    return done;
  }

  #refusalOf({ transactionalId }: TransactionCaller, bytes: number): DomainError | undefined {
    if (transactionalId === '') {
      return new DomainError('INVALID_REQUEST', 'a transactional batch requires a transactional_id');
    }
    if (this.#waitingBytes + bytes <= this.#waitingBytesMax) return undefined;
    const text = `too many batches are waiting for transaction coordinators (${this.#waitingBytes} bytes)`;
    return new LimitExceeded(text, { retryAfterMs: 50 });
  }

  /**
   * Resolves once the partitions and groups are part of the transaction. Rejects with UNKNOWN_PRODUCER,
   * PRODUCER_FENCED, TRANSACTION_ABORTED, LIMIT_EXCEEDED or NOT_AVAILABLE.
   */
  async enlist(
    caller: TransactionCaller,
    { partitions = [], groups = [] }: Partial<Pick<EnlistRequest, 'partitions' | 'groups'>>,
  ): Promise<void> {
    const topic = this.#brokers.image.topicByName(transactionsTopic) ?? (await this.#newTopic());
    const coordinator = partitionOfId(caller.transactionalId, topic.partitionCount);
    try {
      await this.#peers.enlist(this.#brokers.leaderOf(topic.topicId, coordinator), { ...caller, partitions, groups });
    } catch (error) {
      throw isDomainError(error) ? coordinatorError(error) : error;
    }
  }

  /** UNKNOWN_PRODUCER ends a producer, so a broker that has not yet seen the topic's creation must not return it. */
  async #newTopic(): Promise<TopicImage> {
    const isCurrent = await this.#latest.reach();
    const topic = this.#brokers.image.topicByName(transactionsTopic);
    if (topic !== undefined) return topic;
    if (isCurrent)
      throw new DomainError('UNKNOWN_PRODUCER', 'no transactional ID exists yet; call InitTransaction first');
    const text = 'this broker knows no transaction coordinator and cannot reach the controllers';
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 200 });
  }
}

/** Returns the error that a producer gets when a call to its coordinator has failed. */
export function coordinatorError(error: DomainError): DomainError {
  if (!error.retriable || error.code === 'LIMIT_EXCEEDED') return error;
  const text = `the transaction coordinator is unavailable: ${error.message}`;
  return new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 50, cause: error });
}

function keyOf({ transactionalId, producerId, producerEpoch }: TransactionCaller): string {
  return `${producerId}/${producerEpoch} ${transactionalId}`;
}
