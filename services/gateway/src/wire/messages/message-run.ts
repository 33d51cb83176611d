/** Encodes stored records as PulledMessages. Stubs reject a string that is not UTF-8, so such bytes get another field. */
import { PulledMessageField, PullResponseField, RawHeaderField } from '@fleetmq/gen/fields';
import {
  type OpenBatch,
  type RecordHeader,
  type RecordView,
  timestampBytesMax,
  viewRecords,
  writeTimestamp,
} from '@fleetmq/record';
import { isDomainError, StepMeter, type Steps, WireWriter } from '@fleetmq/shared';
import type { MessageRun } from '../../domain/messages/page.ts';

export interface RunRequest {
  readonly partition: number;
  readonly from: number;
  readonly asText: boolean;
  /** The run ends with the message that reaches this size. */
  readonly bytesMax: number;
  /** Decompresses a batch. */
  readonly open: (batch: Uint8Array) => OpenBatch;
}

const utf8 = new TextDecoder('utf-8', { fatal: true });
const time = new Uint8Array(timestampBytesMax);
/** About what a message adds to its record. */
const messageOverhead = 32;

/** The result shares no memory with the batches. It ends before a batch that cannot be read, or throws if that is the first. */
export function* encodeRun(
  { batches, nextOffset }: { readonly batches: readonly Uint8Array[]; readonly nextOffset: number },
  request: RunRequest,
): Steps<MessageRun> {
  const meter = new StepMeter();
  const records: RecordView[] = [];
  let size = 0;
  let to = nextOffset;
  try {
    for (const record of recordsOf(batches, request)) {
      if (size >= request.bytesMax) {
        to = record.offset;
        break;
      }
      records.push(record);
      size += record.bytes.length + messageOverhead;
      if (meter.add()) yield;
    }
  } catch (error) {
    if (records.length === 0 || !isDomainError(error)) throw error;
    to = (records.at(-1) as RecordView).offset + 1;
  }
  const writer = new WireWriter(size);
  const ends: number[] = [];
  for (const record of records) {
    ends.push(writeMessage(writer, record, request).length);
    if (meter.add(record.bytes.length)) yield;
  }
  return { from: request.from, to, bytes: writer.finish(), offsets: records.map(({ offset }) => offset), ends };
}

function* recordsOf(batches: readonly Uint8Array[], { open, from }: RunRequest): Generator<RecordView> {
  for (const batch of batches) {
    for (const record of viewRecords(open(batch))) if (record.offset >= from) yield record;
  }
}

function writeMessage(writer: WireWriter, record: RecordView, request: RunRequest): WireWriter {
  const start = writer.beginMessage(PullResponseField.messages);
  return writeMessageFields(writer, record, request).endMessage(start);
}

/** Writes the fields of a PulledMessage, which a Job has too. */
export function writeMessageFields(
  writer: WireWriter,
  record: Pick<RecordView, 'key' | 'value' | 'headers' | 'offset' | 'timestampMs'>,
  { partition, asText }: Pick<RunRequest, 'partition' | 'asText'>,
): WireWriter {
  const { key, value, headers } = record;
  if (key !== undefined)
    writer.bytesField(key.length > 0 && isText(key) ? PulledMessageField.key : PulledMessageField.rawKey, key);
  if (value === undefined) writer.varintField(PulledMessageField.tombstone, 1);
  else writer.bytesField(asText && isText(value) ? PulledMessageField.text : PulledMessageField.data, value);
  if (headers.length > 0) writeHeaders(writer, headers);
  writer.varintField(PulledMessageField.partition, partition).varintField(PulledMessageField.offset, record.offset);
  return writer.bytesField(PulledMessageField.time, time.subarray(0, writeTimestamp(time, 0, record.timestampMs)));
}

/** An entry of a map has the same fields as a RawHeader. */
function writeHeaders(writer: WireWriter, headers: readonly RecordHeader[]): void {
  const last = new Map(headers.map((header) => [header.key, header]));
  for (const header of headers) {
    const fitsMap = last.get(header.key) === header && isText(header.value);
    const start = writer.beginMessage(fitsMap ? PulledMessageField.headers : PulledMessageField.rawHeaders);
    writer.textField(RawHeaderField.name, header.key).bytesField(RawHeaderField.value, header.value).endMessage(start);
  }
}

export function isText(bytes: Uint8Array): boolean {
  try {
    utf8.decode(bytes);
    return true;
  } catch {
    return false;
  }
}
