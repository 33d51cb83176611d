/**
 * Reads an end user's AppendRequest and encodes it again. Only the fields that are named here reach the leader, so it cannot
 * find anything in the request that the gateway has not checked.
 */
import { AppendRequestField, HeaderField, RecordField } from '@fleetmq/gen/fields';
import { defaultBatchLimits, type RecordHeader } from '@fleetmq/record';
import {
  type FieldTable,
  property,
  readBytes,
  readFields,
  readMessage,
  readUint32,
  readUint64,
  type TopicPartitionName,
  text,
  visitFields,
  WireReader,
  WireWriter,
  writeText,
  writeTopicPartition,
} from '@fleetmq/shared';
import { invalid } from '../domain/messages/publish.ts';
import { readHeader } from './messages/publish.ts';

interface PlainRecord {
  key: Uint8Array | undefined;
  value: Uint8Array | undefined;
  headers: RecordHeader[];
}

export interface EndUserAppend {
  readonly records: PlainRecord[];
  idempotencyKey: string;
  partitionCount: number;
  /** The last encoding of each of `copiedFields`, in the request's order. */
  readonly copied: Map<number, Uint8Array>;
}

const copiedFields: readonly number[] = [
  AppendRequestField.version,
  AppendRequestField.clientId,
  AppendRequestField.timeout,
  AppendRequestField.expectedOffset,
  AppendRequestField.anyOffset,
  AppendRequestField.topicId,
  AppendRequestField.retainedOffset,
  AppendRequestField.unchangedKeys,
];
const recordsMax = 10_000;

const recordFields: FieldTable<PlainRecord> = {
  [RecordField.key]: property('key', 'key', readBytes),
  [RecordField.value]: property('value', 'value', readBytes),
  [RecordField.headers](reader, { headers }) {
    const { headersMax } = defaultBatchLimits;
    if (headers.push(readHeader(reader)) > headersMax) throw invalid(`a record may have at most ${headersMax} headers`);
  },
};

const requestFields: FieldTable<EndUserAppend> = {
  [AppendRequestField.records](reader, { records }) {
    if (records.length === recordsMax) throw invalid(`an end user may append at most ${recordsMax} records at once`);
    const record: PlainRecord = { key: undefined, value: undefined, headers: [] };
    records.push(readFields(readMessage(reader, 'records'), recordFields, record));
  },
  [AppendRequestField.idempotencyKey]: property(
    'idempotencyKey',
    'idempotency_key',
    text(defaultBatchLimits.idempotencyKeyBytesMax),
  ),
  [AppendRequestField.producerId](reader) {
    // Producer IDs can be guessed, so a page could fence a backend.
    if (readUint64(reader, 'producer_id') !== 0n)
      throw invalid('an end user cannot set producer_id: use idempotency_key');
  },
  [AppendRequestField.partitionCount]: property('partitionCount', 'partition_count', readUint32),
};

/** Throws INVALID_REQUEST. */
export function readEndUserAppend(request: Uint8Array): EndUserAppend {
  const append: EndUserAppend = { records: [], idempotencyKey: '', partitionCount: 0, copied: new Map() };
  visitFields(new WireReader(request), (field, reader, start) => {
    requestFields[field]?.(reader, append);
    if (!copiedFields.includes(field)) return;
    reader.skip(reader.wireType);
    append.copied.delete(field);
    append.copied.set(field, request.subarray(start, reader.position));
  });
  return append;
}

export function encodeEndUserAppend(target: TopicPartitionName, append: EndUserAppend): Uint8Array {
  const writer = WireWriter.transient(1_024);
  writeTopicPartition(writer, AppendRequestField.topicPartition, target);
  for (const bytes of append.copied.values()) writer.raw(bytes);
  for (const { key, value, headers } of append.records) {
    const record = WireWriter.transient(128 + (value?.length ?? 0));
    if (key !== undefined) record.bytesField(RecordField.key, key);
    if (value !== undefined) record.bytesField(RecordField.value, value);
    for (const header of headers) {
      const start = record.beginMessage(RecordField.headers);
      writeText(record, HeaderField.key, header.key);
      record.bytesField(HeaderField.value, header.value);
      record.endMessage(start);
    }
    writer.bytesField(AppendRequestField.records, record.finish());
  }
  writeText(writer, AppendRequestField.idempotencyKey, append.idempotencyKey);
  writer.varintField(AppendRequestField.partitionCount, append.partitionCount);
  return writer.finish();
}
