/** Encodes the responses of Watch, History, GetJob and CancelJob. */

import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { type Job, JobState as QueueState } from '@fleetmq/gen/client/queue';
import {
  CancelJobResponseSchema,
  FeedUpdateSchema,
  GetJobResponseSchema,
  JobState,
  type JobStatusSchema,
} from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { FeedUpdateField, MessageHistoryField, WatchResponseField } from '@fleetmq/gen/internal';
import { viewRecords } from '@fleetmq/record';
import { type Erasure, erasureOf } from '@fleetmq/record/internal';
import { boundText, type DomainError, WireWriter } from '@fleetmq/shared';
import { encodeHistoryCursor } from '@fleetmq/shared/internal';
import { refOf } from '../../domain/messages/work.ts';
import { fieldHeader } from '../entries.ts';
import { type HistoryPage, openFrame } from '../keys.ts';
import { isText } from '../messages/message-run.ts';
import { olderOf } from './cursors.ts';
import { isLarge, responseJson, shareMessage } from './large-messages.ts';
import { type PlacedMessage, sizeOfAll, writePlacedMessage } from './placed-message.ts';

export interface PlacedErasure extends Erasure {
  readonly partition: number;
}

export interface Entries {
  readonly messages: PlacedMessage[];
  readonly erasures: PlacedErasure[];
}

/** The fields of a FeedUpdate that are not sent for every message. */
type Details = Omit<MessageInitShape<typeof FeedUpdateSchema>, '$typeName' | 'feed' | 'cursor' | 'messages' | 'lag'>;

export interface Update {
  readonly cursor: string;
  readonly messages?: readonly PlacedMessage[];
  readonly lag?: number;
  /** From `encodeDetails`. The watchers of a room share these bytes. */
  readonly details?: Uint8Array | undefined;
  /** Whether a long poll should return it soon. */
  readonly isNews: boolean;
}

const lagMax = 2 ** 32 - 1;
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });
const states: Readonly<Record<QueueState, JobState>> = {
  [QueueState.UNSPECIFIED]: JobState.UNKNOWN,
  [QueueState.WAITING]: JobState.WAITING,
  [QueueState.DELAYED]: JobState.DELAYED,
  [QueueState.RUNNING]: JobState.RUNNING,
  [QueueState.DEAD]: JobState.DEAD,
  [QueueState.COMPLETED]: JobState.COMPLETED,
  [QueueState.CANCELLED]: JobState.CANCELLED,
};

/** Adds the record or the erasure marker in an entry of `batches`. */
export function addFrame({ messages, erasures }: Entries, partition: number, frame: Uint8Array): void {
  const batch = openFrame(frame);
  const { appendTimeMs } = batch.header;
  const erasure = erasureOf(batch.header);
  if (erasure !== undefined) erasures.push({ ...erasure, partition });
  else for (const record of viewRecords(batch)) messages.push({ partition, record, appendTimeMs });
}

export function messagesOf({ records }: Pick<HistoryPage, 'records'>): PlacedMessage[] {
  const entries: Entries = { messages: [], erasures: [] };
  for (const { partition, record } of records) addFrame(entries, partition, record.encoded);
  return entries.messages;
}

export function encodeDetails(details: Details): Uint8Array {
  return toBinary(FeedUpdateSchema, create(FeedUpdateSchema, details as MessageInitShape<typeof FeedUpdateSchema>));
}

export function erasureToProto({ key, partition, fromOffset, toOffset }: PlacedErasure) {
  return { key: decoder.decode(key), partition, fromOffset: BigInt(fromOffset), toOffset: BigInt(toOffset) };
}

export function failureOf({ code, message, retriable }: DomainError, cursor: string): Update {
  return { cursor, details: encodeDetails({ error: { code, message: boundText(message), retriable } }), isNews: true };
}

/** Encodes a WatchResponse. One with a large message also has `json`, which the fast path for pages uses. */
export function encodeUpdate(feed: number, update: Update, asText: boolean): Uint8Array[] {
  const { cursor, messages = [], lag = 0, details = new Uint8Array(0) } = update;
  const hasLarge = messages.some(isLarge);
  const writer = writeMessages(FeedUpdateField.messages, hasLarge ? [] : messages, asText);
  writer.varintField(FeedUpdateField.feed, feed);
  writer.textField(FeedUpdateField.cursor, cursor);
  writer.varintField(FeedUpdateField.lag, Math.min(lag, lagMax));
  const fields = [writer.finish(), details];
  if (!hasLarge) return responseOf(fields);
  const shared = messages.map((message) => shareMessage(message, asText));
  const entries = shared.flatMap(({ binary }) => [fieldHeader(FeedUpdateField.messages, binary.length), binary]);
  return Object.assign(responseOf([...entries, ...fields]), { json: () => responseJson(shared, fields) });
}

export function encodeMessageHistory(page: HistoryPage, asText: boolean): Uint8Array {
  const newer = encodeHistoryCursor({ topicId: page.topic.topicId, offsets: page.endOffsets });
  const writer = writeMessages(MessageHistoryField.messages, messagesOf(page), asText);
  writer.textField(MessageHistoryField.older, olderOf(page));
  writer.textField(MessageHistoryField.newer, newer);
  return writer.finish();
}

/** `job` is undefined if it is unknown. */
export function jobStatusOf(job: Job | undefined, asText: boolean): MessageInitShape<typeof JobStatusSchema> {
  if (job === undefined) return { state: JobState.UNKNOWN };
  const { state, attempt, progress, error, addTime, result = new Uint8Array(0) } = job;
  return {
    ref: refOf(job),
    state: states[state] ?? JobState.UNKNOWN,
    attempt,
    progress,
    hasResult: job.result !== undefined,
    ...(asText && isText(result) ? { text: decoder.decode(result) } : { data: result }),
    error,
    ...(addTime && { time: addTime }),
  };
}

export function encodeJob(job: Job | undefined, asText: boolean): Uint8Array {
  return toBinary(GetJobResponseSchema, create(GetJobResponseSchema, { job: jobStatusOf(job, asText) }));
}

export function encodeCancelled(cancelled: boolean): Uint8Array {
  return toBinary(CancelJobResponseSchema, create(CancelJobResponseSchema, { cancelled }));
}

function responseOf(update: readonly Uint8Array[]): Uint8Array[] {
  const length = update.reduce((sum, piece) => sum + piece.length, 0);
  return [fieldHeader(WatchResponseField.updates, length), ...update];
}

function writeMessages(field: number, messages: readonly PlacedMessage[], asText: boolean): WireWriter {
  const writer = WireWriter.transient(sizeOfAll(messages) + 128);
  for (const message of messages) {
    const start = writer.beginMessage(field);
    writePlacedMessage(writer, message, asText).endMessage(start);
  }
  return writer;
}
