/** Encodes the details of Watch's updates, and the responses of History, GetJob and CancelJob. */

import { create, type MessageInitShape, toBinary } from '@bufbuild/protobuf';
import { type Job, JobState as QueueState } from '@fleetmq/gen/client/queue';
import { MessageHistoryField } from '@fleetmq/gen/fields';
import {
  CancelJobResponseSchema,
  FeedUpdateSchema,
  GetJobResponseSchema,
  JobState,
  type JobStatusSchema,
  WatchResponseSchema,
} from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { type Erasure, erasureOf, viewRecords } from '@fleetmq/record';
import { assert, boundText, type DomainError, encodeHistoryCursor, SharedResponse, WireWriter } from '@fleetmq/shared';
import { refOf } from '../../domain/messages/work.ts';
import { type HistoryPage, openFrame } from '../keys.ts';
import { isText } from '../messages/message-run.ts';
import { olderOf } from './cursors.ts';
import { joinJson, PlacedMessage, sizeOfAll } from './placed-message.ts';
import { addMessages, type Update } from './watch-response.ts';

export interface PlacedErasure extends Erasure {
  readonly partition: number;
}

/** The fields of a FeedUpdate that are not sent for every message. */
type Details = Omit<MessageInitShape<typeof FeedUpdateSchema>, '$typeName' | 'feed' | 'cursor' | 'messages' | 'lag'>;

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

/** Opens an entry of `batches` that has one record or an erasure marker. */
export function openEntry(partition: number, frame: Uint8Array): PlacedMessage | PlacedErasure {
  const batch = openFrame(frame);
  const erasure = erasureOf(batch.header);
  if (erasure !== undefined) return { ...erasure, partition };
  const [record] = viewRecords(batch);
  assert(record !== undefined && batch.recordCount === 1, 'readers of keys get each record in a batch of its own');
  return new PlacedMessage(partition, record, batch.header.appendTimeMs);
}

export function encodeDetails(details: Details): Uint8Array {
  return toBinary(FeedUpdateSchema, create(FeedUpdateSchema, details as MessageInitShape<typeof FeedUpdateSchema>));
}

export function encodeWatchId(watchId: string): Uint8Array {
  return toBinary(WatchResponseSchema, create(WatchResponseSchema, { watchId }));
}

export function erasureToProto({ key, partition, fromOffset, toOffset }: PlacedErasure) {
  const range = { partition, fromOffset: BigInt(fromOffset), toOffset: BigInt(toOffset) };
  return { key: decoder.decode(key), ...range, ...(!isText(key) && { rawKey: key }) };
}

export function deniedKeysToProto(keys: Uint8Array[]): Details {
  const deniedKeys = keys.map((key) => decoder.decode(key));
  return keys.every(isText) ? { deniedKeys } : { deniedKeys, rawDeniedKeys: { keys } };
}

export function failureOf({ code, message, retriable }: DomainError, cursor: string): Update {
  return { cursor, details: encodeDetails({ error: { code, message: boundText(message), retriable } }), isNews: true };
}

export class HistoryResponse extends SharedResponse {
  readonly size: number;
  readonly #messages: readonly PlacedMessage[];
  readonly #older: string;
  readonly #newer: string;
  readonly #asText: boolean;
  #pieces: Uint8Array[] | undefined;

  constructor(page: HistoryPage, messages: readonly PlacedMessage[], asText: boolean) {
    super();
    this.#messages = messages;
    this.#older = olderOf(page);
    this.#newer = encodeHistoryCursor({ topicId: page.topic.topicId, offsets: page.endOffsets });
    this.#asText = asText;
    this.size = sizeOfAll(this.#messages) + this.#older.length + this.#newer.length;
  }

  get sources(): readonly Uint8Array[] {
    return this.#messages.map(({ record }) => record.bytes);
  }

  get pieces(): readonly Uint8Array[] {
    if (this.#pieces !== undefined) return this.#pieces;
    const cursors = WireWriter.transient(this.#older.length + this.#newer.length + 16);
    cursors.textField(MessageHistoryField.older, this.#older).textField(MessageHistoryField.newer, this.#newer);
    this.#pieces = [];
    addMessages(this.#pieces, MessageHistoryField.messages, this.#messages, this.#asText);
    this.#pieces.push(cursors.finish());
    return this.#pieces;
  }

  json(): Uint8Array[] {
    const items = this.#messages.map((message) => message.json(this.#asText));
    return joinJson('{"messages":[', items, `],"older":"${this.#older}","newer":"${this.#newer}"}`);
  }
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
