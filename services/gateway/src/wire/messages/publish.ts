/** Reads a PublishRequest without copying or decoding its keys and values, and encodes the messages that follow from it. */

import { DurationSchema } from '@bufbuild/protobuf/wkt';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import {
  MessageField,
  ProduceBatchRequestField,
  PublishRequestField,
  PublishResponseField,
  RawHeaderField,
  ReceiptField,
} from '@fleetmq/gen/fields';
import { compareText } from '@fleetmq/metadata';
import { durationFromProto } from '@fleetmq/metadata/wire';
import type { RecordHeader } from '@fleetmq/record';
import {
  encodeMs,
  type FieldTable,
  jobIdBytesMax,
  property,
  readBool,
  readBytes,
  readFields,
  readMessage,
  readTimestampMs,
  StepMeter,
  type Steps,
  text,
  WireReader,
  WireWriter,
  writeText,
} from '@fleetmq/shared';
import {
  atMessage,
  invalid,
  type NewMessage,
  type PlannedBatch,
  type Publication,
  type Receipt,
} from '../../domain/messages/publish.ts';
import { decodeRequest } from '../decode-request.ts';
import { writeProduceEntry } from '../entries.ts';

const messagesMax = 10_000;
const empty: Uint8Array = new Uint8Array(0);

const requestFields: FieldTable<Omit<Publication, 'messages'> & { messages: WireReader[] }> = {
  [PublishRequestField.topic]: property('topic', 'topic', text(249)),
  [PublishRequestField.messages](reader, { messages }) {
    if (messages.length === messagesMax) throw invalid(`a request may have at most ${messagesMax} messages`);
    messages.push(atMessage(messages.length, () => readMessage(reader, 'messages')));
  },
  [PublishRequestField.idempotencyKey]: property('idempotencyKey', 'idempotency_key', text(200)),
  [PublishRequestField.clientId]: property('clientId', 'client_id', text(249)),
};

/** Throws INVALID_REQUEST. */
export function* readPublish(request: Uint8Array): Steps<Publication> {
  const publication = readFields(new WireReader(request), requestFields, {
    topic: '',
    messages: [],
    idempotencyKey: '',
    clientId: '',
  });
  if (publication.messages.length === 0) throw invalid('messages is empty');
  const meter = new StepMeter();
  const messages: NewMessage[] = [];
  for (const reader of publication.messages) {
    messages.push(atMessage(messages.length, () => readNewMessage(reader)));
    if (meter.add()) yield;
  }
  return { ...publication, messages };
}

interface MessageFields {
  key: Uint8Array;
  rawKey: Uint8Array | undefined;
  text: Uint8Array;
  data: Uint8Array;
  tombstone: boolean;
  headers: RecordHeader[];
  rawHeaders: RecordHeader[];
  jobId: string;
  delayMs: number;
  intendedMs: number;
}

/** An entry of a map has the same fields as a RawHeader. */
const headerFields: FieldTable<RecordHeader> = {
  [RawHeaderField.name]: property('key', "a header's name", text(32_767)),
  [RawHeaderField.value]: property('value', "a header's value", readBytes),
};

export const readHeader = (reader: WireReader): RecordHeader =>
  readFields(readMessage(reader, 'headers'), headerFields, { key: '', value: empty });

const messageFields: FieldTable<MessageFields> = {
  [MessageField.key]: property('key', 'key', readBytes),
  [MessageField.text]: property('text', 'text', readBytes),
  [MessageField.data]: property('data', 'data', readBytes),
  [MessageField.headers]: (reader, { headers }) => headers.push(readHeader(reader)),
  [MessageField.rawKey]: property('rawKey', 'raw_key', readBytes),
  [MessageField.tombstone]: property('tombstone', 'tombstone', readBool),
  [MessageField.jobId]: property('jobId', 'job_id', text(jobIdBytesMax)),
  [MessageField.delay]: property('delayMs', 'delay', (reader, name) =>
    Math.ceil(durationFromProto(decodeRequest(DurationSchema, readBytes(reader, name)), name) ?? 0),
  ),
  [MessageField.rawHeaders]: (reader, { rawHeaders }) => rawHeaders.push(readHeader(reader)),
  [MessageField.intendedTime]: property('intendedMs', 'intended_time', readTimestampMs),
};

function readNewMessage(reader: WireReader): NewMessage {
  const { key, rawKey, text, data, tombstone, headers, rawHeaders, jobId, delayMs, intendedMs } =
    readFields<MessageFields>(reader, messageFields, {
      key: empty,
      rawKey: undefined,
      text: empty,
      data: empty,
      tombstone: false,
      headers: [],
      rawHeaders: [],
      jobId: '',
      delayMs: 0,
      intendedMs: 0,
    });
  if (key.length > 0 && rawKey?.length) throw invalid('set only one of key and raw_key');
  if (Number(text.length > 0) + Number(data.length > 0) + Number(tombstone) > 1)
    throw invalid('set only one of text, data and tombstone');
  const value = text.length > 0 ? text : data;
  return {
    key: key.length > 0 ? key : rawKey,
    value: tombstone ? undefined : value,
    // A retry may encode its map in another order, and must still give the same record.
    headers: headers.length === 0 ? rawHeaders : rawHeaders.concat(headers.sort((a, b) => compareText(a.key, b.key))),
    jobId,
    delayMs,
    ...(intendedMs > 0 && { intendedMs }),
  };
}

/** Encodes a ProduceBatchRequest. */
export function encodeProduceBatch({ topic, clientId }: Publication, batches: readonly PlannedBatch[]): Uint8Array {
  const size = batches.reduce((sum, { bytes }) => sum + bytes.length + topic.length + 32, 512);
  const writer = WireWriter.transient(size);
  writeText(writer, ProduceBatchRequestField.clientId, clientId);
  writer.varintField(ProduceBatchRequestField.acks, AcknowledgmentLevel.ACK_ALL);
  for (const { partition, bytes } of batches) writeProduceEntry(writer, { topic, partition }, bytes);
  return writer.finish();
}

/** Encodes a PublishResponse. */
export function encodeReceipts(receipts: readonly Receipt[], hasTimes = false): Uint8Array {
  const writer = WireWriter.transient(16 * receipts.length + 16);
  for (const { partition, offset, appendTimeMs } of receipts) {
    const start = writer.beginMessage(PublishResponseField.receipts);
    writer.varintField(ReceiptField.partition, partition).varintField(ReceiptField.offset, offset);
    if (hasTimes) writer.bytesField(ReceiptField.time, encodeMs(appendTimeMs));
    writer.endMessage(start);
  }
  return writer.finish();
}
