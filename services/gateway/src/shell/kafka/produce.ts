/**
 * Serves a connection's Produce requests: checks and transcodes each batch, and submits it in request order. A batch
 * that is refused here was not written.
 */
import { TransactionPurpose } from '@fleetmq/gen/broker/kafka';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import {
  type ErrorTable,
  failureOf,
  fromKafkaBatch,
  type Init,
  type KafkaBatch,
  KafkaError,
  partitionErrors,
  readKafkaBatch,
} from '@fleetmq/kafka';
import type { ProduceRequest, ProduceResponse } from '@fleetmq/kafka/messages';
import { effectiveTopicConfig, type TopicConfig } from '@fleetmq/metadata';
import type { Rights } from '@fleetmq/security';
import {
  DomainError,
  formatTopicPartition,
  InvalidRecords,
  isDomainError,
  type TopicPartitionName,
} from '@fleetmq/shared';
import { isKnown, locate } from '../../domain/locate.ts';
import { BatchStream, type WriteResult } from './batch-stream.ts';
import { assertPossible, topicNames, unknownTopicId } from './partitions.ts';
import type { KafkaCall, KafkaSession } from './session.ts';
import { noteLeaders, producerStateErrors } from './stale-refusals.ts';
import { type ResolvedIdentity, resolveIdentity } from './transactions.ts';

type PartitionResult = Init<ProduceResponse['responses'][number]['partitionResponses'][number]>;

const acknowledgmentLevels: Readonly<Record<number, AcknowledgmentLevel>> = {
  0: AcknowledgmentLevel.ACK_NONE,
  1: AcknowledgmentLevel.ACK_LEADER,
  [-1]: AcknowledgmentLevel.ACK_ALL,
};

const produceErrors: ErrorTable = {
  ...partitionErrors,
  CORRUPT_BATCH: 'INVALID_RECORD',
  INVALID_REQUEST: 'INVALID_RECORD',
  SCHEMA_VIOLATION: 'INVALID_RECORD',
  SCHEMA_NOT_FOUND: 'INVALID_RECORD',
  RECORD_TOO_LARGE: 'MESSAGE_TOO_LARGE',
  UNSUPPORTED_CODEC: 'UNSUPPORTED_COMPRESSION_TYPE',
  NOT_ENOUGH_REPLICAS: 'NOT_ENOUGH_REPLICAS',
  NOT_ENOUGH_REPLICAS_AFTER_APPEND: 'NOT_ENOUGH_REPLICAS_AFTER_APPEND',
  // Kafka uses this code too when a write must simply be retried.
  LIMIT_EXCEEDED: 'NOT_ENOUGH_REPLICAS',
  STORAGE_FAILED: 'REQUEST_TIMED_OUT',
  OUT_OF_ORDER_SEQUENCE: 'OUT_OF_ORDER_SEQUENCE_NUMBER',
  UNKNOWN_PRODUCER: 'UNKNOWN_PRODUCER_ID',
  PRODUCER_FENCED: 'INVALID_PRODUCER_EPOCH',
  TRANSACTION_ABORTED: 'INVALID_PRODUCER_EPOCH',
  TRANSACTION_NOT_OPEN: 'INVALID_TXN_STATE',
};
/** From this version, a client may give each transaction its own epoch, and can recover from an abort by aborting too. */
const ownEpochsVersion = 12;
const ownEpochErrors: ErrorTable = { ...produceErrors, TRANSACTION_ABORTED: 'TRANSACTION_ABORTABLE' };

/** An idle stream is closed after this long, because a broker accepts a limited number of them. */
const streamIdleMs = 10_000;
const failedPartitionsMax = 10_000;

/** What the batches of one request share. */
interface Submission {
  readonly request: ProduceRequest;
  readonly call: KafkaCall;
  readonly rights: Rights;
  resolved?: { readonly key: string; readonly identity: Promise<ResolvedIdentity> };
}

export class KafkaProducer {
  readonly #session: KafkaSession;
  #stream: BatchStream | undefined;
  #usedAtMs = 0;
  /** The transactional ID whose producer is known to give each transaction its own epoch. */
  #ownEpochsId: string | undefined;
  /** The partitions whose latest batch failed in a way that its producer retries. */
  readonly #retrying = new Set<string>();

  constructor(session: KafkaSession) {
    this.#session = session;
  }

  /**
   * Resolves once all batches are in flight; await that before the next request. With acks=0 there is no response, and
   * `response` is undefined or the reason to close the connection, which is how Kafka reports a failure then.
   */
  async submit(
    request: ProduceRequest,
    call: KafkaCall,
  ): Promise<{ readonly response: Promise<Init<ProduceResponse> | DomainError | undefined> }> {
    const submission = { request, call, rights: this.#session.rights(ProducerService.method.produceStream) };
    const names = await topicNames(this.#session, request.topicData);
    const topics: Promise<PartitionResult>[][] = [];
    for (const [index, { topicId, partitionData }] of request.topicData.entries()) {
      const results: Promise<PartitionResult>[] = [];
      for (const { index: partition, records } of partitionData) {
        const target = { topic: names[index] ?? '', partition };
        const areLeadersCurrent = noteLeaders(this.#session.node, target, request.transactionalId);
        let result: Promise<WriteResult | KafkaError>;
        try {
          if (names[index] === undefined) throw unknownTopicId(topicId);
          ({ result } = await this.#write(submission, target, records));
        } catch (error) {
          if (!isDomainError(error) && !(error instanceof KafkaError)) throw error;
          result = Promise.resolve(error);
        }
        results.push(
          result.then((outcome) => {
            const response = this.#toResult(target, outcome, call);
            if (!isDomainError(outcome) || !producerStateErrors.has(outcome.code)) return response;
            return areLeadersCurrent().then((isCurrent) =>
              isCurrent ? response : this.#toResult(target, unconfirmed(), call),
            );
          }),
        );
      }
      topics.push(results);
    }
    return { response: respond(request, topics) };
  }

  closeIfIdle(nowMs: number): void {
    if (this.#stream?.isIdle === true && nowMs - this.#usedAtMs >= streamIdleMs) this.close();
  }

  close(): void {
    this.#stream?.close();
  }

  async #write(
    submission: Submission,
    target: TopicPartitionName,
    records: Uint8Array | null,
  ): Promise<{ result: Promise<WriteResult> }> {
    const session = this.#session;
    const { node, transcoding } = session;
    const { request, rights } = submission;
    const acks = acknowledgmentLevels[request.acks];
    if (acks === undefined)
      throw new KafkaError('INVALID_REQUIRED_ACKS', `acks is ${request.acks}: expected 0, 1 or -1`);
    const denial = request.transactionalId && rights.denial('WRITE', 'transactional_id', request.transactionalId);
    if (denial) throw new KafkaError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED', denial.message);
    rights.require('WRITE', 'topic', target.topic);
    assertPossible(target);
    if (!isKnown(session.image, target)) await node.latest.reach();
    const { maxMessageBytes, compacts } = configOf(session, target);
    if (records !== null && records.length > maxMessageBytes) {
      throw new KafkaError(
        'MESSAGE_TOO_LARGE',
        `the batch of ${records.length} bytes exceeds max.message.bytes (${maxMessageBytes})`,
      );
    }

    const source = readKafkaBatch(records ?? new Uint8Array(0), transcoding);
    const { isTransactional: transactional } = source;
    const transactionalId = transactional ? (request.transactionalId ?? '') : '';
    const identity = transactional
      ? await this.#resolve(submission, transactionalId, source)
      : session.producerOf(source);
    const baseSequence = identity.producerId === 0n ? 0 : source.baseSequence;
    const options = {
      producer: { ...identity, baseSequence, transactional },
      requiresKeys: compacts,
      nowMs: node.ports.clock.wallMs(),
    };
    const batch = await fromKafkaBatch(source, options, transcoding);

    this.#usedAtMs = node.ports.clock.monotonicMs();
    if (this.#stream?.isOpen !== true) {
      // The stream outlives its connection, because a client with acks=0 may close it right after its last request.
      const { signal } = new AbortController();
      this.#stream = new BatchStream(node, session.admit(ProducerService.method.produceStream, undefined, { signal }));
    }
    const timeoutMs = Math.max(0, request.timeoutMs);
    return this.#stream.write({ ...target, batch, producerId: identity.producerId, transactionalId, acks, timeoutMs });
  }

  /** The version alone does not show whether the client keeps its epoch, so the coordinator is asked at least once. */
  async #resolve(
    submission: Submission,
    transactionalId: string,
    source: KafkaBatch,
  ): Promise<Partial<ResolvedIdentity> & { producerId: bigint }> {
    const { call } = submission;
    const hasOwnEpochs = call.version >= ownEpochsVersion;
    if (hasOwnEpochs && this.#ownEpochsId === transactionalId) return call.session.producerOf(source);
    const { producerId, producerEpoch } = source;
    const key = `${producerId} ${producerEpoch}`;
    if (submission.resolved?.key !== key) {
      const caller = { transactionalId, producerId, producerEpoch };
      submission.resolved = { key, identity: resolveIdentity(call.session, caller, TransactionPurpose.WRITE) };
    }
    const identity = await submission.resolved.identity;
    if (hasOwnEpochs && !identity.keepsEpoch) this.#ownEpochsId = transactionalId;
    return identity;
  }

  #toResult(target: TopicPartitionName, outcome: WriteResult | KafkaError, call: KafkaCall): PartitionResult {
    const { version, session } = call;
    const index = target.partition;
    const key = formatTopicPartition(target.topic, index);
    if (typeof outcome === 'number') {
      this.#retrying.delete(key);
      return { index, baseOffset: BigInt(outcome) };
    }
    const errors = version >= ownEpochsVersion ? ownEpochErrors : produceErrors;
    // A producer's second batch is unknown to the log if its first has failed. Both must then be retried as they are.
    const isGap = outcome.code === 'UNKNOWN_PRODUCER' && this.#retrying.has(key);
    if (isDomainError(outcome) && outcome.retriable && this.#retrying.size < failedPartitionsMax)
      this.#retrying.add(key);
    const failure = failureOf(outcome, isGap ? { UNKNOWN_PRODUCER: 'OUT_OF_ORDER_SEQUENCE_NUMBER' } : errors);
    // Most clients show only the error code.
    if (outcome.code === 'SCHEMA_VIOLATION' || outcome.code === 'SCHEMA_NOT_FOUND') {
      session.warn({ ...target, reason: outcome.message }, 'Kafka records refused');
    }
    // Without a log start offset, Java's producer retries UNKNOWN_PRODUCER_ID forever.
    const logStartOffset = outcome.code === 'UNKNOWN_PRODUCER' ? 0n : -1n;
    // They tell a client which records of the batch it can send again (KIP-467).
    const recordErrors = (outcome instanceof InvalidRecords ? outcome.records : []).map((record) => ({
      batchIndex: record.index,
      batchIndexErrorMessage: record.message,
    }));
    return { index, ...failure, baseOffset: -1n, logStartOffset, recordErrors };
  }
}

function unconfirmed(): DomainError {
  return new DomainError('NOT_AVAILABLE', 'the batch was refused by a broker that may no longer be the leader');
}

/** Throws if the partition does not exist. */
function configOf({ image }: KafkaSession, target: TopicPartitionName): TopicConfig {
  const topic = image.topicByName(target.topic);
  const location = locate(image, target);
  if (location.kind === 'missing') throw location.error;
  if (topic === undefined || topic.internal)
    throw new KafkaError('INVALID_TOPIC_EXCEPTION', `${target.topic} is an internal topic`);
  return effectiveTopicConfig(topic, image.cluster, image.replicationFactor(topic.topicId));
}

async function respond(
  { acks, topicData }: ProduceRequest,
  topics: readonly Promise<PartitionResult>[][],
): Promise<Init<ProduceResponse> | DomainError | undefined> {
  const results = await Promise.all(topics.map((partitions) => Promise.all(partitions)));
  if (acks !== 0) {
    return {
      responses: topicData.map(({ name, topicId }, index) => ({ name, topicId, partitionResponses: results[index] })),
    };
  }
  const failed = results.flat().find(({ errorCode }) => errorCode !== undefined);
  return failed && new DomainError('INVALID_REQUEST', `a write with acks=0 failed: ${failed.errorMessage}`);
}
