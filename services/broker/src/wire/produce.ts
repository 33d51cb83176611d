/**
 * Decodes ProduceRequest and ProduceBatchRequest and encodes their responses (client/producer.proto), field by field.
 * Batches remain views of the request. For unbatched records, only the sizes and timestamps are read.
 */
import {
  DomainError,
  encodeMs,
  type FieldTable,
  InvalidRecords,
  noTopicPartition,
  property,
  readBool,
  readBytes,
  readDurationMs,
  readField,
  readMessage,
  readTopicPartition,
  readUint32,
  readUint64,
  type TopicPartitionName,
  text,
  visitFields,
  WireReader,
  WireWriter,
  writeError,
  writeText,
} from '@fleetmq/shared';
import {
  clientIdBytesMax,
  headFields,
  type ProduceSummary,
  produceRequests,
  produceResponses,
  type SummarizedMessage,
  transactionalIdBytesMax,
  viewAt,
} from '@fleetmq/shared/internal';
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
    if (field === 9) correlationId = readUint64(reader, 'correlation_id');
  });
  return correlationId;
}

export interface ProduceBatchEntry {
  readonly target: TopicPartitionName;
  /** The RecordBatch as it was received, or an empty array if there is none. */
  readonly batch: Uint8Array;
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
  2: property('clientId', 'client_id', text(clientIdBytesMax)),
  4: property('acks', 'acks', readUint32),
  5: property('timeoutMs', 'timeout', readDurationMs),
  6: property('customAckCount', 'custom_ack_count', readUint32),
  7: property('transactionalId', 'transactional_id', text(transactionalIdBytesMax)),
  8: property('trustsSequence', 'trusts_sequences', readBool),
};

/** Throws INVALID_REQUEST for a malformed ProduceBatchRequest, UNSUPPORTED_VERSION, or the error of `assertCount`. */
export function decodeProduceBatch(request: Uint8Array, assertCount: (count: number) => void): ProduceBatchParams {
  const entries: ProduceBatchEntry[] = [];
  const ask: ProduceBatchParams = {
    clientId: '',
    trustsSequence: false,
    entries,
    acks: 0,
    customAckCount: 0,
    timeoutMs: undefined,
    transactionalId: '',
  };
  const reader = new WireReader(request);
  while (!reader.done) {
    const field = reader.next();
    if (field === 3) {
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
  visitFields(readMessage(reader, 'partitions'), (field, value) => {
    if (field === 1) target = readTopicPartition(value);
    else if (field === 2) batch = readBytes(value, 'batch');
  });
  return { target, batch };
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

function isError(outcome: ProduceOutcome): outcome is DomainError {
  return outcome instanceof Error;
}

/** The field has the same number in ProduceResponse and ProducePartitionResponse. */
function writeRecordErrors(writer: WireWriter, error: DomainError): void {
  for (const { index, message } of error instanceof InvalidRecords ? error.records : []) {
    writer.bytesField(11, writeText(new WireWriter(128).varintField(1, index), 2, message).finish());
  }
}

/** Encodes a ProduceResponse. */
export function encodeProduceAnswer(outcome: ProduceOutcome, correlationId: bigint): Uint8Array {
  const writer = WireWriter.transient(96);
  if (isError(outcome)) {
    writeError(writer, outcome, { code: 1, message: 2, retriable: 8, retryAfter: 9, hint: 10 });
    writeRecordErrors(writer, outcome);
  } else {
    writer.varintField(3, outcome.offset);
    writer.bytesField(4, encodeMs(outcome.appendTimeMs));
    writer.varintField(5, outcome.appendTimeMs);
    writeText(writer, 6, String(outcome.leaderId));
    writer.varintField(12, outcome.logStartOffset);
    writer.varintField(13, Number(outcome.isDuplicate));
  }
  return writer.varint64Field(7, correlationId).finish();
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
    const start = writer.beginMessage(3);
    writePartitionOutcome(writer, entry.target, outcomes[index] as ProduceOutcome);
    writer.endMessage(start);
  });
  return writer.finish();
}

function writePartitionOutcome(writer: WireWriter, target: TopicPartitionName, outcome: ProduceOutcome): void {
  const start = writer.beginMessage(1);
  writeText(writer, 1, target.topic).varintField(2, target.partition).endMessage(start);
  if (isError(outcome)) {
    writeError(writer, outcome, { code: 2, message: 3, hint: 8, retriable: 9, retryAfter: 10 });
    writeRecordErrors(writer, outcome);
  } else {
    writer.varintField(4, outcome.offset);
    writer.varintField(5, outcome.appendTimeMs);
    writer.varintField(6, outcome.logStartOffset);
    writeText(writer, 7, String(outcome.leaderId));
    writer.varintField(13, Number(outcome.isDuplicate));
  }
}
