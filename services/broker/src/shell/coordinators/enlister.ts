/**
 * Tells the coordinator of a transaction who takes part in it, before anything is written there (KIP-890). One call for each partition and
 * epoch of a producer is under way; whoever asks meanwhile waits for its answer, in the order of the asking. Partitions that a producer begins to
 * write to in one request go together.
 *
 * What the coordinator refuses the producer is told. That its place is not known or has moved is NOT_AVAILABLE: its address is no hint for
 * producers.
 */
import type { EnlistedPartition, EnlistRequest, TransactionCaller } from '@fleetmq/coordinator';
import { partitionOfId, transactionsTopic } from '@fleetmq/metadata';
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { BrokerCalls } from '../cluster/broker-calls.ts';
import type { Replica } from '../partitions/replica.ts';
import type { TransactionPeers } from './transaction-peers.ts';

type TellRefusal = (refusal: unknown) => void;

/** In one call. */
const partitionsMax = 1_000;
/** Bytes of batches that wait. */
const waitingBytesMax = 32 * 1024 * 1024;

interface Gathering {
  readonly partitions: EnlistedPartition[];
  readonly done: Promise<void>;
}

export class Enlister {
  readonly #brokers: Pick<BrokerCalls, 'image' | 'leaderOf'>;
  readonly #peers: Pick<TransactionPeers, 'enlist'>;
  readonly #asked = new Map<string, TellRefusal[]>();
  /** By producer: the call that is about to be made. */
  readonly #gathering = new Map<string, Gathering>();
  #waitingBytes = 0;

  constructor(brokers: Pick<BrokerCalls, 'image' | 'leaderOf'>, peers: Pick<TransactionPeers, 'enlist'>) {
    this.#brokers = brokers;
    this.#peers = peers;
  }

  /** `tell` gets undefined when a batch of `bytes` may be appended. */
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
      return new DomainError('INVALID_REQUEST', 'a transactional batch needs the transactional_id of its producer');
    }
    if (this.#waitingBytes + bytes <= waitingBytesMax) return undefined;
    const text = `${this.#waitingBytes} bytes wait for coordinators of transactions already`;
    return new DomainError('LIMIT_EXCEEDED', text, { retryAfterMs: 50 });
  }

  /** Resolves when they take part. Rejects with UNKNOWN_PRODUCER, PRODUCER_FENCED, TRANSACTION_ABORTED, LIMIT_EXCEEDED, NOT_AVAILABLE. */
  async enlist(
    caller: TransactionCaller,
    { partitions = [], groups = [] }: Partial<Pick<EnlistRequest, 'partitions' | 'groups'>>,
  ): Promise<void> {
    const topic = this.#brokers.image.topicByName(transactionsTopic);
    if (topic === undefined) {
      throw new DomainError('UNKNOWN_PRODUCER', 'there are no transactional ids yet: call InitTransaction first');
    }
    const coordinator = partitionOfId(caller.transactionalId, topic.partitionCount);
    try {
      await this.#peers.enlist(this.#brokers.leaderOf(topic.topicId, coordinator), { ...caller, partitions, groups });
    } catch (error) {
      if (!isDomainError(error) || !error.retriable || error.code === 'LIMIT_EXCEEDED') throw error;
      const text = `the coordinator of the transaction cannot be asked at the moment: ${error.message}`;
      throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: 50, cause: error });
    }
  }
}

function keyOf({ transactionalId, producerId, producerEpoch }: TransactionCaller): string {
  return `${producerId}/${producerEpoch} ${transactionalId}`;
}
