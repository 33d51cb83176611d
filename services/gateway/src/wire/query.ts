/** Encodes the responses of queries and of StreamingService.Subscribe. Matching records are copied, not decoded. */

import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import {
  EventField,
  OpenQueryResponseField,
  QueryResponseField,
  QueryRowField,
  RecordEventField,
} from '@fleetmq/gen/fields';
import { EventSchema, QueryResponseSchema } from '@fleetmq/gen/streaming/stream';
import { concatBytes, type TopicPartitionName, WireWriter, writeTopicPartition } from '@fleetmq/shared';
import { fieldHeader } from './entries.ts';

export type QueryResponseInit = MessageInitShape<typeof QueryResponseSchema>;
export type EventInit = MessageInitShape<typeof EventSchema>;

export function encodeQueryResponse(response: QueryResponseInit): Uint8Array {
  return toBinary(QueryResponseSchema, create(QueryResponseSchema, response));
}

export function encodeEvent(event: EventInit): Uint8Array {
  return toBinary(EventSchema, create(EventSchema, event));
}

/** Returns an Event with a record. Appending another encoded Event adds that one's fields. */
export function encodeRecordEvent(source: TopicPartitionName, offset: number, record: Uint8Array): Uint8Array {
  return concatBytes([recordEventHead(source, offset, record.length), record]);
}

/** Returns what precedes the record, so that a large record is copied only once. */
function recordEventHead(source: TopicPartitionName, offset: number, recordBytes: number): Uint8Array {
  const head = positionWriter(RecordEventField, source, offset)
    .bytesHeader(RecordEventField.record, recordBytes)
    .finish();
  return concatBytes([fieldHeader(EventField.record, head.length + recordBytes), head]);
}

/** Returns the QueryResponse for one record: a match if `content` is the record, and a row if it is the cells. */
export function encodeResult(
  queryId: string,
  source: TopicPartitionName,
  { offset, content }: { readonly offset: number; readonly content: Uint8Array | readonly string[] },
): Uint8Array {
  const writer = new WireWriter().textField(QueryResponseField.queryId, queryId);
  if (content instanceof Uint8Array) {
    const head = recordEventHead(source, offset, content.length);
    writer.bytesHeader(QueryResponseField.match, head.length + content.length);
    return concatBytes([writer.finish(), head, content]);
  }
  const row = positionWriter(QueryRowField, source, offset);
  for (const cell of content) row.textField(QueryRowField.cells, cell);
  return writer.bytesField(QueryResponseField.row, row.finish()).finish();
}

/** Wraps a QueryResponse in an OpenQueryResponse. */
export function openQueryResponse(response: Uint8Array): readonly Uint8Array[] {
  return [fieldHeader(OpenQueryResponseField.part, response.length), response];
}

function positionWriter(
  field: typeof RecordEventField | typeof QueryRowField,
  source: TopicPartitionName,
  offset: number,
): WireWriter {
  const writer = new WireWriter();
  writeTopicPartition(writer, field.topicPartition, source);
  return writer.varintField(field.offset, offset);
}
