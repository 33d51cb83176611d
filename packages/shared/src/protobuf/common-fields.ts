/**
 * Field-level readers and writers for widely used messages (Duration, Timestamp and `rustmq.common.TopicPartition`) and
 * for the error fields of a response. Times are whole milliseconds. Durations are rounded up, so that a positive one
 * never becomes 0, and timestamps are rounded down.
 */

import { DurationField, TopicPartitionField } from '@fleetmq/gen/fields';
import { type ErrorName, errorName } from '../errors/codes.ts';
import { DomainError } from '../errors/errors.ts';
import { toResultError } from '../errors/statuses.ts';
import { type WireReader, WireWriter, wireBytes, wireVarint } from './bytes.ts';
import { assertWireType, readMessage, readText, readUint32, visitFields, writeBool, writeText } from './fields.ts';
import { type TopicPartitionName, writeTopicPartitionFields } from './topic-partition-field.ts';

/** Reads a google.protobuf.Duration as milliseconds, rounded up. A negative duration becomes 0. */
export function readDurationMs(reader: WireReader, name: string): number {
  const { seconds, nanos } = readSecondsAndNanos(reader, name);
  return Math.max(0, seconds * 1_000 + Math.ceil(nanos / 1_000_000));
}

/** Reads a google.protobuf.Timestamp as milliseconds since 1970, rounded down. */
export function readTimestampMs(reader: WireReader, name: string): number {
  const { seconds, nanos } = readSecondsAndNanos(reader, name);
  return seconds * 1_000 + Math.floor(nanos / 1_000_000);
}

const secondsMax = 315_576_000_000; // 10,000 years, the limit of google.protobuf.Duration
const nanosMax = 999_999_999;

/** A Timestamp has the same fields as a Duration. */
function readSecondsAndNanos(reader: WireReader, name: string): { readonly seconds: number; readonly nanos: number } {
  let seconds = 0;
  let nanos = 0;
  visitFields(readMessage(reader, name), (field, value) => {
    if (field === DurationField.seconds) seconds = readSigned(value, 'seconds');
    else if (field === DurationField.nanos) nanos = readSigned(value, 'nanos');
  });
  if (Math.abs(seconds) <= secondsMax && Math.abs(nanos) <= nanosMax) return { seconds, nanos };
  throw new DomainError('INVALID_REQUEST', `${name} of ${seconds} s and ${nanos} ns is out of range`);
}

function readSigned(reader: WireReader, name: string): number {
  assertWireType(reader, wireVarint, name);
  return reader.signedVarint();
}

/** Encodes a non-negative Duration or Timestamp, rounded up to whole milliseconds. */
export function encodeMs(milliseconds: number): Uint8Array {
  const whole = Math.ceil(milliseconds);
  const seconds = Math.floor(whole / 1_000);
  const writer = WireWriter.transient(32);
  writer.varintField(DurationField.seconds, seconds);
  writer.varintField(DurationField.nanos, (whole - seconds * 1_000) * 1_000_000);
  return writer.finish();
}

export type { TopicPartitionName };

/** The default value of an absent TopicPartition. */
export const noTopicPartition: TopicPartitionName = { topic: '', partition: 0 };

export function readTopicPartition(reader: WireReader): TopicPartitionName {
  const message = readMessage(reader, 'topic_partition');
  let topic = '';
  let partition = 0;
  while (!message.done) {
    const field = message.next();
    if (field === TopicPartitionField.topic) topic = readTopic(message);
    else if (field === TopicPartitionField.partition) partition = readUint32(message, 'partition');
    else message.skip(message.wireType);
  }
  return { topic, partition };
}

let lastTopic = '';

/** Consecutive names are usually equal. Reusing the string saves decoding it, and hashing it for each lookup. */
function readTopic(reader: WireReader): string {
  const { bytes, position } = reader;
  const { length } = lastTopic;
  const end = position + 1 + length;
  let isSame = reader.wireType === wireBytes && length < 0x80 && bytes[position] === length && end <= reader.end;
  for (let i = 0; isSame && i < length; i++) {
    const unit = lastTopic.charCodeAt(i);
    isSame = unit < 0x80 && bytes[position + 1 + i] === unit;
  }
  if (isSame) reader.position = end;
  else lastTopic = readText(reader, 'topic', 1_024);
  return lastTopic;
}

export function encodeTopicPartition(name: TopicPartitionName): Uint8Array {
  const writer = WireWriter.transient(name.topic.length + 32);
  writeTopicPartitionFields(writer, name);
  return writer.finish();
}

/** Reads an `error_code`. Returns undefined for OK. */
export function readErrorCode(reader: WireReader): ErrorName | undefined {
  const number = readUint32(reader, 'error_code');
  return number === 0 ? undefined : errorName(number);
}

/** Reads an `error_message`. */
export function readErrorMessage(reader: WireReader): string {
  return readText(reader, 'error_message', 8_192);
}

/** The numbers of a message's error fields. Omitted fields are not written. */
export interface ErrorFields {
  readonly code: number;
  readonly message: number;
  readonly hint?: number;
  readonly retriable?: number;
  readonly retryAfter?: number;
}

/** Writes the error fields of a response body. */
export function writeError(writer: WireWriter, error: DomainError, fields: ErrorFields): WireWriter {
  const { errorCode, errorMessage } = toResultError(error);
  writer.varintField(fields.code, errorCode);
  writeText(writer, fields.message, errorMessage);
  if (fields.hint !== undefined) writeText(writer, fields.hint, error.leaderHint ?? '');
  if (fields.retriable !== undefined) writeBool(writer, fields.retriable, error.retriable);
  if (fields.retryAfter !== undefined && error.retryAfterMs !== undefined) {
    writer.bytesField(fields.retryAfter, encodeMs(error.retryAfterMs));
  }
  return writer;
}
