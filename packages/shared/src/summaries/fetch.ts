/** What a gateway reads of a FetchResponse (client/consumer.proto). Batches are only skipped. */

import { FetchPartitionResponseField, FetchResponseField } from '@fleetmq/gen/fields';
import type { ErrorName } from '../errors/codes.ts';
import { DomainError } from '../errors/errors.ts';
import { WireReader } from '../protobuf/bytes.ts';
import {
  readErrorCode,
  readErrorMessage,
  readTopicPartition,
  type TopicPartitionName,
} from '../protobuf/common-fields.ts';
import { readMessage, readUint32, readUint53, visitFields } from '../protobuf/fields.ts';
import { readSpan, type Span, Summarizer } from './summarizer.ts';

/** A FetchPartitionResponse. Absent numbers are 0. */
export interface PartitionSummary extends TopicPartitionName {
  readonly code: ErrorName | 'OK';
  readonly message: string;
  readonly nextOffset: number;
  readonly highWatermark: number;
  readonly lastStableOffset: number;
  readonly logStartOffset: number;
  /** The whole result, with its tag and length. */
  readonly span: Span;
  /** The position of the first batch's tag, or else the result's end. */
  readonly batchesAt: number;
}

export interface FetchResponseSummary {
  readonly results: readonly PartitionSummary[];
  readonly cursor: Span;
}

/** Reading throws NOT_AVAILABLE if the response as a whole carries an error. */
export const fetchResponses: Summarizer<FetchResponseSummary> = new Summarizer(parseResponse);

function parseResponse(response: Uint8Array): FetchResponseSummary {
  const results: PartitionSummary[] = [];
  let code = 0;
  let message = '';
  let cursor: Span = { start: 0, end: 0 };
  visitFields(new WireReader(response), (field, reader, start) => {
    if (field === FetchResponseField.partitions) results.push(parseResult(readMessage(reader, 'partitions'), start));
    else if (field === FetchResponseField.errorCode) code = readUint32(reader, 'error_code');
    else if (field === FetchResponseField.errorMessage) message = readErrorMessage(reader);
    else if (field === FetchResponseField.cursor) cursor = readSpan(reader, 'cursor');
  });
  if (code !== 0) throw new DomainError('NOT_AVAILABLE', `a broker returned code ${code}: ${message}`);
  return { results, cursor };
}

function parseResult(content: WireReader, start: number): PartitionSummary {
  const result: { -readonly [Key in keyof PartitionSummary]: PartitionSummary[Key] } = {
    topic: '',
    partition: 0,
    code: 'OK',
    message: '',
    nextOffset: 0,
    highWatermark: 0,
    lastStableOffset: 0,
    logStartOffset: 0,
    span: { start, end: content.end },
    batchesAt: content.end,
  };
  visitFields(content, (field, reader, fieldAt) => {
    if (field === FetchPartitionResponseField.batches) result.batchesAt = Math.min(result.batchesAt, fieldAt);
    else if (field === FetchPartitionResponseField.topicPartition) Object.assign(result, readTopicPartition(reader));
    else if (field === FetchPartitionResponseField.errorCode) result.code = readErrorCode(reader) ?? 'OK';
    else if (field === FetchPartitionResponseField.highWatermark)
      result.highWatermark = readUint53(reader, 'high_watermark');
    else if (field === FetchPartitionResponseField.lastStableOffset)
      result.lastStableOffset = readUint53(reader, 'last_stable_offset');
    else if (field === FetchPartitionResponseField.logStartOffset)
      result.logStartOffset = readUint53(reader, 'log_start_offset');
    else if (field === FetchPartitionResponseField.errorMessage) result.message = readErrorMessage(reader);
    else if (field === FetchPartitionResponseField.nextOffset) result.nextOffset = readUint53(reader, 'next_offset');
  });
  return result;
}
