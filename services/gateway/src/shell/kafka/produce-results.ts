/** Translates the outcomes of a Produce request's batches into its response. */
import {
  type ErrorTable,
  failureOf,
  type Init,
  type KafkaError,
  partitionErrors,
  RefusedRecords,
} from '@fleetmq/kafka';
import type { ProduceRequest, ProduceResponse } from '@fleetmq/kafka/messages';
import { DomainError, InvalidRecords, type TopicPartitionName } from '@fleetmq/shared';
import type { WriteResult } from './batch-stream.ts';
import type { KafkaCall } from './session.ts';

export type PartitionResult = Init<ProduceResponse['responses'][number]['partitionResponses'][number]>;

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
/** These are logged, because most clients show only Kafka's error code, which does not name their cause. */
const unexplainedCodes: ReadonlySet<string> = new Set(['SCHEMA_VIOLATION', 'SCHEMA_NOT_FOUND', 'LIMIT_EXCEEDED']);

export function resultOf(
  target: TopicPartitionName,
  outcome: WriteResult | KafkaError,
  { session }: KafkaCall,
): PartitionResult {
  const index = target.partition;
  if ('appendTimeMs' in outcome) {
    return {
      index,
      baseOffset: BigInt(outcome.offset),
      logAppendTimeMs: BigInt(outcome.appendTimeMs),
      logStartOffset: BigInt(outcome.logStartOffset),
    };
  }
  const { errorCode, errorMessage } = failureOf(outcome, produceErrors);
  if (unexplainedCodes.has(outcome.code)) {
    session.warn({ ...target, reason: outcome.message }, 'Kafka records refused');
  }
  // Without a log start offset, Java's producer retries UNKNOWN_PRODUCER_ID forever.
  const logStartOffset = outcome.code === 'UNKNOWN_PRODUCER' ? 0n : -1n;
  // They tell a client which records of the batch it can send again (KIP-467).
  const faults = outcome instanceof InvalidRecords || outcome instanceof RefusedRecords ? outcome.records : undefined;
  const recordErrors = faults?.map(({ index, message }) => ({ batchIndex: index, batchIndexErrorMessage: message }));
  return { index, errorCode, errorMessage, baseOffset: -1n, logStartOffset, recordErrors };
}

/** With acks=0 there is no response. The result is then undefined, or the reason to close the connection. */
export function responseOf(
  { acks, topicData }: ProduceRequest,
  results: readonly PartitionResult[][],
): Init<ProduceResponse> | DomainError | undefined {
  if (acks !== 0) {
    return {
      responses: topicData.map(({ name, topicId }, index) => ({ name, topicId, partitionResponses: results[index] })),
    };
  }
  const failed = results.flat().find(({ errorCode }) => errorCode !== undefined);
  return failed && new DomainError('INVALID_REQUEST', `a write with acks=0 failed: ${failed.errorMessage}`);
}
