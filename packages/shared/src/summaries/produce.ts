/** What gateways and brokers read of a ProduceRequest and a ProduceResponse (client/producer.proto). Records are only skipped. */

import { ProduceRequestField, ProduceRequestTag, ProduceResponseField } from '@fleetmq/gen/fields';
import type { ErrorName } from '../errors/codes.ts';
import { DomainError } from '../errors/errors.ts';
import { WireReader, wireBytes } from '../protobuf/bytes.ts';
import {
  noTopicPartition,
  readDurationMs,
  readErrorCode,
  readErrorMessage,
  readTopicPartition,
  type TopicPartitionName,
} from '../protobuf/common-fields.ts';
import {
  assertWireType,
  type FieldTable,
  property,
  readBool,
  readField,
  readFields,
  readUint32,
  readUint64,
  text,
} from '../protobuf/fields.ts';
import { clientIdBytesMax, headFields } from './head-fields.ts';
import { readSpan, type Span, Summarizer } from './summarizer.ts';

export interface ProduceSummary {
  readonly clientId: string;
  readonly target: TopicPartitionName;
  /** From the tag of the first unbatched record to the end of the last. Other fields may be between them. */
  readonly records: Span;
  /** A prebuilt RecordBatch, which replaces `records` and the producer's fields. */
  readonly batch: Span | undefined;
  /** An AcknowledgmentLevel, which is ACK_ALL if the request has none. */
  readonly acks: number;
  readonly customAckCount: number;
  /** Undefined if the request specifies none. */
  readonly timeoutMs: number | undefined;
  readonly idempotencyKey: Span | undefined;
  readonly correlationId: bigint;
  readonly producerId: bigint;
  readonly producerEpoch: number;
  /** Undefined if the caller has not numbered its records. */
  readonly baseSequence: number | undefined;
  readonly resumesSequence: boolean;
  readonly isRetry: boolean;
  readonly hasDefaultTimes: boolean;
  readonly inlineErrors: boolean;
  readonly transactional: boolean;
  /** Empty unless the producer is transactional. */
  readonly transactionalId: string;
}

/** This exceeds any valid ID, so that the coordinator can give a specific error. */
export const transactionalIdBytesMax = 1_024;
/** ACK_ALL, the level of a write that names none. */
export const defaultAcks = 3;
const recordsTag = ProduceRequestTag.records;

const requestFields: FieldTable<ProduceSummary> = {
  ...headFields,
  [ProduceRequestField.clientId]: property('clientId', 'client_id', text(clientIdBytesMax)),
  [ProduceRequestField.topicPartition]: property('target', 'topic_partition', readTopicPartition),
  [ProduceRequestField.acks]: property('acks', 'acks', readUint32),
  [ProduceRequestField.customAckCount]: property('customAckCount', 'custom_ack_count', readUint32),
  [ProduceRequestField.timeout]: property('timeoutMs', 'timeout', readDurationMs),
  [ProduceRequestField.idempotencyKey]: property('idempotencyKey', 'idempotency_key', readSpan),
  [ProduceRequestField.correlationId]: property('correlationId', 'correlation_id', readUint64),
  [ProduceRequestField.producerId]: property('producerId', 'producer_id', readUint64),
  [ProduceRequestField.producerEpoch]: property('producerEpoch', 'producer_epoch', readUint32),
  [ProduceRequestField.baseSequence]: property('baseSequence', 'base_sequence', readUint32),
  [ProduceRequestField.transactional]: property('transactional', 'transactional', readBool),
  [ProduceRequestField.transactionalId]: property('transactionalId', 'transactional_id', text(transactionalIdBytesMax)),
  [ProduceRequestField.batch]: property('batch', 'batch', readSpan),
  [ProduceRequestField.resumesSequence]: property('resumesSequence', 'resumes_sequence', readBool),
  [ProduceRequestField.isRetry]: property('isRetry', 'is_retry', readBool),
  [ProduceRequestField.defaultTimestamps]: property('hasDefaultTimes', 'default_timestamps', readBool),
  [ProduceRequestField.inlineErrors]: property('inlineErrors', 'inline_errors', readBool),
};

/** Reading throws INVALID_REQUEST or UNSUPPORTED_VERSION. */
export const produceRequests: Summarizer<ProduceSummary> = new Summarizer(parseRequest);

function parseRequest(request: Uint8Array): ProduceSummary {
  const records = { start: 0, end: 0 };
  const summary: ProduceSummary = {
    clientId: '',
    target: noTopicPartition,
    records,
    batch: undefined,
    acks: defaultAcks,
    customAckCount: 0,
    timeoutMs: undefined,
    idempotencyKey: undefined,
    correlationId: 0n,
    producerId: 0n,
    producerEpoch: 0,
    baseSequence: undefined,
    resumesSequence: false,
    isRetry: false,
    hasDefaultTimes: false,
    inlineErrors: false,
    transactional: false,
    transactionalId: '',
  };
  const reader = new WireReader(request);
  while (!reader.done) {
    if (request[reader.position] === recordsTag) {
      if (records.end === 0) records.start = reader.position;
      reader.skipRun(recordsTag);
      records.end = reader.position;
      continue;
    }
    const field = reader.next();
    if (field === ProduceRequestField.records) refuseRecord(reader);
    readField(reader, field, requestFields, summary);
  }
  return summary;
}

/** A broker overwrites each record's tag in place, which would corrupt a padded one. Padding is legal, but no encoder uses it. */
function refuseRecord(reader: WireReader): never {
  assertWireType(reader, wireBytes, 'records');
  throw new DomainError('INVALID_REQUEST', 'a record has a padded tag');
}

export interface ProduceResult {
  readonly code: ErrorName | 'OK';
  readonly message: string;
  readonly correlationId: bigint;
}

const responseFields: FieldTable<ProduceResult> = {
  [ProduceResponseField.errorCode]: property('code', 'error_code', (reader) => readErrorCode(reader) ?? 'OK'),
  [ProduceResponseField.errorMessage]: property('message', 'error_message', readErrorMessage),
  [ProduceResponseField.correlationId]: property('correlationId', 'correlation_id', readUint64),
};

/** This also reads an AppendResponse. */
export const produceResponses: Summarizer<ProduceResult> = new Summarizer((response) =>
  readFields(new WireReader(response), responseFields, { code: 'OK', message: '', correlationId: 0n }),
);
