/**
 * Serves a connection's Produce requests: checks and transcodes each batch, and submits it in request order. A batch
 * that is refused here was not written.
 */
import { TransactionPurpose } from '@fleetmq/gen/broker/kafka';
import { ProducerService } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import {
  errorCodes,
  fromKafkaBatch,
  type Init,
  type KafkaBatch,
  KafkaError,
  peekSequence,
  readKafkaBatch,
} from '@fleetmq/kafka';
import type { ProduceRequest, ProduceResponse } from '@fleetmq/kafka/messages';
import { effectiveTopicConfig, type TopicConfig, type TopicImage } from '@fleetmq/metadata';
import { headersMaxOf, transcodingLimitsOf } from '@fleetmq/record';
import type { Caller, Rights } from '@fleetmq/security';
import {
  DomainError,
  formatTopicPartition,
  isDomainError,
  isTopicName,
  type TopicPartitionName,
} from '@fleetmq/shared';
import { locate } from '../../domain/locate.ts';
import { BatchStream, type WriteResult } from './batch-stream.ts';
import { untilResponsive } from './log-offsets.ts';
import { assertPossible, topicNames, unknownTopicId } from './partitions.ts';
import { PendingWrites } from './pending-writes.ts';
import { type PartitionResult, responseOf, resultOf } from './produce-results.ts';
import { Rewinds, type SentBatch } from './rewinds.ts';
import { SequenceStarts } from './sequence-starts.ts';
import type { KafkaCall, KafkaSession } from './session.ts';
import { noteLeaders, producerStateErrors } from './stale-refusals.ts';
import { type ResolvedIdentity, resolveIdentity } from './transactions.ts';
import { transcode } from './transcode.ts';

/** From this version, a client may give each transaction its own epoch. */
const ownEpochsVersion = 12;

const acknowledgmentLevels: Readonly<Record<number, AcknowledgmentLevel>> = {
  0: AcknowledgmentLevel.ACK_NONE,
  1: AcknowledgmentLevel.ACK_LEADER,
  [-1]: AcknowledgmentLevel.ACK_ALL,
};

/** An idle stream is closed after this long, because a broker accepts a limited number of them. */
const streamIdleMs = 10_000;
/** A client does not send a batch again after these errors. */
const finalCodes: ReadonlySet<unknown> = new Set([errorCodes.INVALID_RECORD, errorCodes.INVALID_TIMESTAMP]);

type Identity = Partial<ResolvedIdentity> & { readonly producerId: bigint };

/** What the batches of one request share. */
interface Submission {
  readonly request: ProduceRequest;
  readonly call: KafkaCall;
  readonly rights: Rights;
  readonly requestNumber: number;
  resolved?: { readonly key: string; readonly identity: Promise<ResolvedIdentity> };
}

export class KafkaProducer {
  readonly #session: KafkaSession;
  #stream: BatchStream | undefined;
  /** Whose rights the stream has. A client that logs in again may get others. */
  #streamCaller: Caller | undefined;
  #isAbandoned = false;
  #usedAtMs = 0;
  #requestCount = 0;
  /** The transactional ID whose producer is known to give each transaction its own epoch. */
  #ownEpochsId: string | undefined;
  #lastConfig: { readonly topic: TopicImage; readonly version: number; readonly config: TopicConfig } | undefined;
  readonly #pending = new PendingWrites((target) => untilResponsive(this.#session, target));
  readonly #starts = new SequenceStarts();
  readonly #rewinds = new Rewinds();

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
    const session = this.#session;
    const rights = session.rights(ProducerService.method.produceStream);
    const submission = { request, call, rights, requestNumber: this.#requestCount++ };
    const names = await topicNames(session, request.topicData);
    const mayBeNew = request.topicData.some(({ partitionData }, at) => {
      const name = names[at] ?? '';
      const count = session.image.topicByName(name)?.partitionCount ?? 0;
      return partitionData.some(({ index }) => index >= count && rights.allows('WRITE', 'topic', name, index));
    });
    if (mayBeNew) await session.node.latest.reachUnlessDown();

    const topics: PartitionResult[][] = [];
    const writes: Promise<unknown>[] = [];
    for (const [index, { topicId, partitionData }] of request.topicData.entries()) {
      const results: PartitionResult[] = new Array(partitionData.length);
      const name = names[index];
      const refusal = name === undefined ? unknownTopicId(topicId) : partialDenial(rights, name, partitionData);
      for (const [at, { index: partition, records }] of partitionData.entries()) {
        const target = { topic: name ?? '', partition };
        const { result } =
          refusal !== undefined
            ? { result: resultOf(target, refusal, call) }
            : await this.#submitBatch(submission, target, records ?? new Uint8Array(0));
        if (result instanceof Promise) writes.push(result.then((written) => results.fill(written, at, at + 1)));
        else {
          results[at] = call.budget.charge(result);
          await session.pace();
        }
      }
      topics.push(results);
    }
    const response = Promise.all(writes).then(() => {
      this.#rewinds.onResponse(topics, () => sentBatches(request, names, topics));
      return responseOf(request, topics);
    });
    return { response };
  }

  /** Call this about once a second. */
  expire(nowMs: number): void {
    const overdue = this.#pending.expire(nowMs);
    if (overdue.length > 0) {
      this.#session.warn(
        { partitions: overdue.slice(0, 10) },
        'Kafka writes timed out early: their partitions are slow',
      );
    }
    if (this.#stream?.isIdle === true && nowMs - this.#usedAtMs >= streamIdleMs) this.close();
  }

  close(): void {
    this.#stream?.close();
  }

  /** Stops waiting for the batches in flight, and frees their memory. */
  abandon(): void {
    this.#isAbandoned = true;
    this.#stream?.cancel();
  }

  /** The result is a promise if the batch is in flight. */
  async #submitBatch(
    submission: Submission,
    target: TopicPartitionName,
    records: Uint8Array,
  ): Promise<{ result: PartitionResult | Promise<PartitionResult> }> {
    const { request, call } = submission;
    const key = formatTopicPartition(target.topic, target.partition);
    const sequence = isTopicName(target.topic) ? peekSequence(records) : undefined;
    const isOldest = sequence !== undefined && this.#starts.begin(key, sequence);
    const areLeadersCurrent = noteLeaders(this.#session.node, target, request.transactionalId);
    // Either the coordinator has forgotten the transactional ID, or the log lacks the start of the transaction.
    const inTransaction = (outcome: WriteResult | KafkaError): WriteResult | KafkaError => {
      if (!isDomainError(outcome) || outcome.code !== 'UNKNOWN_PRODUCER') return outcome;
      const isGap = this.#ownEpochsId === request.transactionalId && sequence?.baseSequence !== 0;
      return new KafkaError(isGap ? 'OUT_OF_ORDER_SEQUENCE_NUMBER' : 'INVALID_PRODUCER_ID_MAPPING', outcome.message);
    };
    const finish = (outcome: WriteResult | KafkaError): PartitionResult | Promise<PartitionResult> => {
      const result = resultOf(target, request.transactionalId ? inTransaction(outcome) : outcome, call);
      const isSettled = result.errorCode === undefined || (isOldest && finalCodes.has(result.errorCode));
      if (sequence !== undefined && isSettled) this.#starts.settle(key, sequence);
      if (!isDomainError(outcome) || !producerStateErrors.has(outcome.code)) return result;
      const retriable = (reason: string) => resultOf(target, new DomainError('NOT_AVAILABLE', reason), call);
      if (outcome.code === 'UNKNOWN_PRODUCER' && !isOldest) return retriable('an earlier batch must be retried first');
      return areLeadersCurrent().then((isCurrent) =>
        isCurrent ? result : retriable('the batch was refused by a broker that may no longer be the leader'),
      );
    };
    try {
      return { result: (await this.#write(submission, target, { key, records, isOldest })).result.then(finish) };
    } catch (error) {
      if (!isDomainError(error) && !(error instanceof KafkaError)) throw error;
      return { result: finish(error) };
    }
  }

  async #write(
    submission: Submission,
    target: TopicPartitionName,
    { key, records, isOldest }: { key: string; records: Uint8Array; isOldest: boolean },
  ): Promise<{ result: Promise<WriteResult | KafkaError> }> {
    const session = this.#session;
    const { node, transcoding } = session;
    const { request, rights, requestNumber } = submission;
    const acks = acknowledgmentLevels[request.acks];
    if (acks === undefined)
      throw new KafkaError('INVALID_REQUIRED_ACKS', `acks is ${request.acks}: expected 0, 1 or -1`);
    const denial = request.transactionalId && rights.denial('WRITE', 'transactional_id', request.transactionalId);
    if (denial) throw new KafkaError('TRANSACTIONAL_ID_AUTHORIZATION_FAILED', denial.message);
    const topicDenial = rights.denial('WRITE', 'topic', target.topic, target.partition);
    if (topicDenial !== undefined) {
      // The request may have given only the topic's ID.
      if (rights.allows('DESCRIBE', 'topic', target.topic)) throw topicDenial;
      throw new KafkaError('TOPIC_AUTHORIZATION_FAILED', 'the client has no WRITE permission on this topic');
    }
    assertPossible(target);
    const config = this.#configOf(target);
    const { maxMessageBytes, compacts, usesAppendTime } = config;
    this.#pending.assertNotStalled(key);
    if (records.length > maxMessageBytes) {
      throw new KafkaError(
        'MESSAGE_TOO_LARGE',
        `the batch of ${records.length} bytes exceeds max.message.bytes (${maxMessageBytes})`,
      );
    }

    const source = readKafkaBatch(records, transcoding);
    const { isTransactional: transactional } = source;
    const transactionalId = transactional ? (request.transactionalId ?? '') : '';
    const isRewound = this.#rewinds.isRewound(key, records);
    if (isRewound && transactional)
      throw new KafkaError(
        'OUT_OF_ORDER_SEQUENCE_NUMBER',
        'the client has reused sequence numbers: create a new producer',
      );
    // Writing it without a producer ID stores it, and brings the client's numbers back in step with the log's.
    const identity: Identity = transactional
      ? await this.#resolve(submission, transactionalId, source)
      : session.producerOf(isRewound ? { ...source, producerId: -1n } : source);
    const baseSequence = identity.producerId === 0n ? 0 : source.baseSequence;
    const options = {
      producer: { baseSequence, transactional, ...identity },
      requiresKeys: compacts,
      usesAppendTime,
      headersMax: headersMaxOf(config),
      nowMs: node.ports.clock.wallMs(),
    };
    const { batch, claim } = await transcode(session, source, options, config);

    const { producerId } = identity;
    const timeoutMs = Math.max(0, request.timeoutMs);
    // A transaction with its own epoch starts at sequence 0, so a log that does not know it lacks some of its records.
    const resumesSequence = isOldest && (!transactional || identity.keepsEpoch === true);
    const { topic, partition } = target;
    const write = { topic, partition, batch, producerId, resumesSequence, transactionalId, acks, timeoutMs };
    const { result } = await this.#openStream().write(write);
    if (claim !== undefined) void Promise.allSettled([result]).then(() => claim.release());
    const facts = {
      target,
      key,
      requestNumber,
      isIdempotent: producerId !== 0n,
      startedAtMs: this.#usedAtMs,
      timeoutMs,
    };
    const explain = (outcome: WriteResult): WriteResult | Promise<WriteResult | KafkaError> => {
      // A client takes any append time but -1 for the timestamp of its records.
      if (!isDomainError(outcome)) return usesAppendTime ? outcome : { ...outcome, appendTimeMs: -1 };
      if (outcome.code !== 'INVALID_REQUEST') return outcome;
      // The leader's clock decides which timestamps are valid, but only the gateway can name the records.
      return fromKafkaBatch(
        source,
        { ...options, timestampLimits: config, inflationLimits: transcodingLimitsOf(config) },
        transcoding,
      ).then(
        () => outcome,
        (error: KafkaError) => error,
      );
    };
    return { result: this.#pending.track(facts, result).then(explain) };
  }

  /** Throws if the partition does not exist. */
  #configOf(target: TopicPartitionName): TopicConfig {
    const { image } = this.#session;
    const topic = image.topicByName(target.topic);
    const location = locate(image, target);
    if (location.kind === 'missing') throw location.error;
    if (topic === undefined || topic.internal)
      throw new KafkaError('INVALID_TOPIC_EXCEPTION', `${target.topic} is an internal topic`);
    if (this.#lastConfig?.topic !== topic || this.#lastConfig.version !== image.version) {
      const config = effectiveTopicConfig(topic, image.cluster, image.replicationFactor(topic.topicId));
      this.#lastConfig = { topic, version: image.version, config };
    }
    return this.#lastConfig.config;
  }

  #openStream(): BatchStream {
    const { node, login } = this.#session;
    if (this.#isAbandoned) throw new DomainError('CANCELLED', 'the connection was closed');
    this.#usedAtMs = node.ports.clock.monotonicMs();
    if (this.#streamCaller !== login.caller) this.close();
    this.#streamCaller = login.caller;
    if (this.#stream?.isOpen !== true) this.#stream = new BatchStream(this.#session);
    return this.#stream;
  }

  /** The version alone does not show whether the client keeps its epoch, so the coordinator is asked at least once. */
  async #resolve(submission: Submission, transactionalId: string, source: KafkaBatch): Promise<Identity> {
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
}

/** Kafka denies a topic as a whole, so its clients assume that none of the partitions was written. */
function partialDenial(
  rights: Rights,
  topic: string,
  entries: readonly { readonly index: number }[],
): DomainError | undefined {
  if (rights.allows('WRITE', 'topic', topic)) return undefined;
  const allows = ({ index }: { readonly index: number }): boolean => rights.allows('WRITE', 'topic', topic, index);
  const denied = entries.find((entry) => !allows(entry));
  return denied && entries.some(allows) ? rights.denial('WRITE', 'topic', topic, denied.index) : undefined;
}

function sentBatches(
  { topicData }: ProduceRequest,
  names: readonly (string | undefined)[],
  results: readonly PartitionResult[][],
): SentBatch[] {
  return topicData.flatMap(({ partitionData }, index) =>
    partitionData.map(({ index: partition, records }, at) => ({
      key: formatTopicPartition(names[index] ?? '', partition),
      records: records ?? new Uint8Array(0),
      errorCode: results[index]?.[at]?.errorCode,
    })),
  );
}
