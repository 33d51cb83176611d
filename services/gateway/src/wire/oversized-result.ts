/** The errors for records that no response of this gateway could carry. They name the records, and the setting to raise. */
import { readBatchHeader } from '@fleetmq/record';
import { concatBytes, DomainError, formatTopicPartition, type TopicPartitionName } from '@fleetmq/shared';
import type { PartitionResult } from '../domain/subscription.ts';
import { errorResult, fetchLayout, joinAnswer } from './entries.ts';
import { readFetchResult, withResumeOffset } from './fetch.ts';
import { openFrame } from './keys.ts';
import { splitResult } from './subscribe.ts';

/** The text has the form that clients know from a broker's unreadable batches. */
export function oversizedError(name: TopicPartitionName, from: number, end: number, bytes: number): DomainError {
  const range = `offsets ${from} to ${end - 1} of ${formatTopicPartition(name.topic, name.partition)}`;
  const cause = causeOf(bytes);
  return new DomainError('RECORD_TOO_LARGE', `cannot read ${range}: ${cause}; to skip them, resume from offset ${end}`);
}

/** For a call that fails as a whole. Its text must have another form, or clients would skip records in all partitions of the call. */
export function assertRecordFits(name: TopicPartitionName, offset: number, bytes: number, bytesMax: number): void {
  if (bytes <= bytesMax) return;
  const record = `the record at offset ${offset} of ${formatTopicPartition(name.topic, name.partition)}`;
  throw new DomainError('RECORD_TOO_LARGE', `${record} is too large: ${causeOf(bytes)}`);
}

/** `frame` is an entry of `batches` with one record. */
export function assertFrameFits(name: TopicPartitionName, frame: Uint8Array, bytesMax: number): void {
  if (frame.length > bytesMax) assertRecordFits(name, openFrame(frame).baseOffset, frame.length, bytesMax);
}

/** Takes and returns an encoded FetchPartitionResponse. */
export function fittingContent(name: TopicPartitionName, content: Uint8Array, bytesMax: number): Uint8Array {
  if (content.length <= bytesMax) return content;
  return refusalOf(name, readFetchResult(content).batches, bytesMax)?.content ?? content;
}

export function fittingResult(result: PartitionResult, bytesMax: number): PartitionResult {
  if (result.field.length <= bytesMax) return result;
  const refusal = refusalOf(result, splitResult(result.field).batches, bytesMax);
  if (refusal === undefined) return result;
  const { code, message } = refusal.error;
  return { ...result, code, message, nextOffset: 0, field: concatBytes(joinAnswer([refusal.content], fetchLayout)) };
}

/** A leader exceeds the requested size only with the first batch. */
function refusalOf(name: TopicPartitionName, [batch]: readonly Uint8Array[], bytesMax: number) {
  if (batch === undefined || batch.length <= bytesMax) return undefined;
  const { baseOffset, lastOffsetDelta } = readBatchHeader(batch);
  const endOffset = baseOffset + lastOffsetDelta + 1;
  const error = oversizedError(name, baseOffset, endOffset, batch.length);
  return { error, content: withResumeOffset(errorResult(name, error, fetchLayout), endOffset) };
}

function causeOf(bytes: number): string {
  return `${bytes} bytes do not fit into a response, so raise the gateway's limits.message-bytes to 16 MiB`;
}
