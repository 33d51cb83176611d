/**
 * Decodes ProduceRequest and ProduceBatchRequest and encodes their responses (client/producer.proto), field by field.
 * Batches remain views of the request. For unbatched records, only the sizes and timestamps are read.
 */
import {
  ProduceBatchRequestField,
  ProduceBatchResponseField,
  ProducePartitionDataField,
  ProducePartitionResponseField,
  ProduceRequestField,
  ProduceResponseField,
  RecordErrorField,
} from '@fleetmq/gen/fields';
import {
  brokerErrorFieldsOf,
  clientIdBytesMax,
  DomainError,
  defaultAcks,
  encodeMs,
  type FieldTable,
  headFields,
  InvalidRecords,
  noTopicPartition,
  type ProduceSummary,
  produceRequests,
  produceResponses,
  property,
  readBool,
  readBytes,
  readDurationMs,
  readField,
  readMessage,
  readTopicPartition,
  readUint32,
  readUint64,
  type SummarizedMessage,
  type TopicPartitionName,
  text,
  transactionalIdBytesMax,
  viewAt,
  visitFields,
  WireReader,
  WireWriter,
  writeError,
  writeText,
  writeTopicPartition,
} from '@fleetmq/shared';
import type { AppendCondition } from '../domain/append-condition.ts';
import { findLooseRecords, type LooseRecords } from '../domain/produce.ts';

export interface ProduceParams extends Omit<ProduceSummary, 'records' | 'batch' | 'idempotencyKey'> {
  /** The encoded request, from which the unbatched records are copied. */
  readonly request: Uint8Array;
  readonly records: LooseRecords;
  readonly batch: Uint8Array | undefined;
  readonly idempotencyKey: Uint8Array | undefined;
  /** Present only in an Append. */
  readonly condition?: AppendCondition;
}

/** Throws INVALID_REQUEST for a malformed ProduceRequest, or UNSUPPORTED_VERSION. */
export function decodeProduce(request: Uint8Array): ProduceParams {
  const summary = produceRequests.read(request);
  const ask: ProduceParams = {
    ...summary,
    request,
    records: findLooseRecords(request, summary.records),
    batch: summary.batch && viewAt(request, summary.batch),
    idempotencyKey: summary.idempotencyKey && viewAt(request, summary.idempotencyKey),
  };
  if (ask.batch !== undefined && (ask.records.entries > 0 || ask.idempotencyKey?.length || ask.transactional)) {
    throw new DomainError(
      'INVALID_REQUEST',
      'a request with a batch cannot have records, idempotency_key or transactional',
    );
  }
  return ask;
}

/** Reads only the correlation ID of a ProduceRequest whose other fields may be invalid. */
export function readCorrelationId(request: Uint8Array): bigint {
  let correlationId = 0n;
  visitFields(new WireReader(request), (field, reader) => {
    if (field === ProduceRequestField.correlationId) correlationId = readUint64(reader, 'correlation_id');
  });
  return correlationId;
}

export interface ProduceBatchEntry {
  readonly target: TopicPartitionName;
  /** The RecordBatch as it was received, or an empty array if there is none. */
  readonly batch: Uint8Array;
  readonly hasDefaultTimes?: boolean | undefined;
}

export interface ProduceBatchParams {
  readonly clientId: string;
  readonly trustsSequence: boolean;
  readonly entries: readonly ProduceBatchEntry[];
  readonly acks: number;
  readonly customAckCount: number;
  readonly timeoutMs: number | undefined;
  /** Empty unless the producer is transactional. */
  readonly transactionalId: string;
}

const produceBatchFields: FieldTable<ProduceBatchParams> = {
  ...headFields,
  [ProduceBatchRequestField.clientId]: property('clientId', 'client_id', text(clientIdBytesMax)),
  [ProduceBatchRequestField.acks]: property('acks', 'acks', readUint32),
  [ProduceBatchRequestField.timeout]: property('timeoutMs', 'timeout', readDurationMs),
  [ProduceBatchRequestField.customAckCount]: property('customAckCount', 'custom_ack_count', readUint32),
  [ProduceBatchRequestField.transactionalId]: property(
    'transactionalId',
    'transactional_id',
    text(transactionalIdBytesMax),
  ),
  [ProduceBatchRequestField.trustsSequences]: property('trustsSequence', 'trusts_sequences', readBool),
};

/** Throws INVALID_REQUEST for a malformed ProduceBatchRequest, UNSUPPORTED_VERSION, or the error of `assertCount`. */
export function decodeProduceBatch(request: Uint8Array, assertCount: (count: number) => void): ProduceBatchParams {
  const entries: ProduceBatchEntry[] = [];
  const ask: ProduceBatchParams = {
    clientId: '',
    trustsSequence: false,
    entries,
    acks: defaultAcks,
    customAckCount: 0,
    timeoutMs: undefined,
    transactionalId: '',
  };
  const reader = new WireReader(request);
  while (!reader.done) {
    const field = reader.next();
    if (field === ProduceBatchRequestField.partitions) {
      assertCount(entries.length + 1);
      entries.push(readEntry(reader));
    } else readField(reader, field, produceBatchFields, ask);
  }
  assertCount(entries.length);
  return ask;
}

const noBatch: Uint8Array = new Uint8Array(0);

function readEntry(reader: WireReader): ProduceBatchEntry {
  let target = noTopicPartition;
  let batch = noBatch;
  let hasDefaultTimes = false;
  for (const entry = readMessage(reader, 'partitions'); !entry.done;) {
    const field = entry.next();
    if (field === ProducePartitionDataField.topicPartition) target = readTopicPartition(entry);
    else if (field === ProducePartitionDataField.batch) batch = readBytes(entry, 'batch');
    else if (field === ProducePartitionDataField.defaultTimestamps)
      hasDefaultTimes = readBool(entry, 'default_timestamps');
    else entry.skip(entry.wireType);
  }
  return { target, batch, hasDefaultTimes };
}

/** The result of producing one batch. */
export type ProduceOutcome =
  | {
      readonly offset: number;
      readonly appendTimeMs: number;
      readonly logStartOffset: number;
      readonly leaderId: number;
      readonly isDuplicate: boolean;
    }
  | DomainError;

const responseErrorFields = brokerErrorFieldsOf(ProduceResponseField);
const partitionErrorFields = brokerErrorFieldsOf(ProducePartitionResponseField);

function isError(outcome: ProduceOutcome): outcome is DomainError {
  return outcome instanceof Error;
}

/** The field has the same number in ProduceResponse and ProducePartitionResponse. */
function writeRecordErrors(writer: WireWriter, error: DomainError): void {
  for (const { index, message } of error instanceof InvalidRecords ? error.records : []) {
    const start = writer.beginMessage(ProduceResponseField.recordErrors);
    writer.varintField(RecordErrorField.index, index);
    writeText(writer, RecordErrorField.message, message);
    writer.endMessage(start);
  }
}

/** Encodes a ProduceResponse. */
export function encodeProduceAnswer(outcome: ProduceOutcome, correlationId: bigint): Uint8Array {
  const writer = WireWriter.transient(96);
  if (isError(outcome)) {
    writeError(writer, outcome, responseErrorFields);
    writeRecordErrors(writer, outcome);
  } else {
    writer.varintField(ProduceResponseField.offset, outcome.offset);
    writer.bytesField(ProduceResponseField.timestamp, encodeMs(outcome.appendTimeMs));
    writer.varintField(ProduceResponseField.logAppendTime, outcome.appendTimeMs);
    writeText(writer, ProduceResponseField.leaderId, String(outcome.leaderId));
    writer.varintField(ProduceResponseField.logStartOffset, outcome.logStartOffset);
    writer.varintField(ProduceResponseField.duplicate, Number(outcome.isDuplicate));
  }
  return writer.varint64Field(ProduceResponseField.correlationId, correlationId).finish();
}

/** Adds the summary to the result of `encodeProduceAnswer`. A gateway parses errors itself, which are rare. */
export function withSummary(
  response: Uint8Array,
  outcome: ProduceOutcome,
  correlationId: bigint,
): Uint8Array | SummarizedMessage {
  return isError(outcome) ? response : produceResponses.attach({ code: 'OK', message: '', correlationId }, [response]);
}

/** Encodes a ProduceBatchResponse with one outcome per entry, in order. */
export function encodeProduceBatchAnswer(
  entries: readonly ProduceBatchEntry[],
  outcomes: readonly ProduceOutcome[],
): Uint8Array {
  const writer = WireWriter.transient(64 + 96 * entries.length);
  entries.forEach((entry, index) => {
    const start = writer.beginMessage(ProduceBatchResponseField.partitions);
    writePartitionOutcome(writer, entry.target, outcomes[index] as ProduceOutcome);
    writer.endMessage(start);
  });
  return writer.finish();
}

function writePartitionOutcome(writer: WireWriter, target: TopicPartitionName, outcome: ProduceOutcome): void {
  writeTopicPartition(writer, ProducePartitionResponseField.topicPartition, target);
  if (isError(outcome)) {
    writeError(writer, outcome, partitionErrorFields);
    writeRecordErrors(writer, outcome);
  } else {
    writer.varintField(ProducePartitionResponseField.offset, outcome.offset);
    writer.varintField(ProducePartitionResponseField.logAppendTimeMs, outcome.appendTimeMs);
    writer.varintField(ProducePartitionResponseField.logStartOffset, outcome.logStartOffset);
    writeText(writer, ProducePartitionResponseField.leaderId, String(outcome.leaderId));
    writer.varintField(ProducePartitionResponseField.duplicate, Number(outcome.isDuplicate));
  }
}
