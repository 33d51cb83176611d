/**
 * Checks the messages of a Publish, and packs them into batches. The result depends only on the request and the topic, so a
 * retry at any gateway has the same batches, which the leaders recognize by their idempotency keys.
 */
import type { TopicConfig } from '@fleetmq/metadata';
import { BatchBuilder, defaultBatchLimits, type RecordHeader } from '@fleetmq/record';
import {
  DomainError,
  isDomainError,
  jobDelayHeader,
  jobIdHeader,
  jobIntendedTimePrefix,
  jobPartitionKeyOf,
  longJobDelayMaxMs,
  partitionOfKey,
  StepMeter,
  type Steps,
} from '@fleetmq/shared';

export interface NewMessage {
  readonly key: Uint8Array | undefined;
  /** Undefined for a tombstone. */
  readonly value: Uint8Array | undefined;
  readonly headers: readonly RecordHeader[];
  readonly jobId: string;
  readonly delayMs: number;
  /** The time that the delay was computed for, by the sender's clock. */
  readonly intendedMs?: number;
}

export interface Publication {
  readonly topic: string;
  readonly messages: readonly NewMessage[];
  readonly idempotencyKey: string;
  readonly clientId: string;
}

export interface PublishTarget extends Pick<TopicConfig, 'compacts' | 'isQueue' | 'maxMessageBytes'> {
  readonly partitionCount: number;
  /** Chooses the partition for messages without a key, if the request has no idempotency key. */
  readonly anyPartition: () => number;
}

export interface PlannedBatch {
  readonly partition: number;
  /** The number of earlier batches for its partition, which must be stored first. */
  readonly round: number;
  /** The index in the request of each of its messages. */
  readonly indexes: readonly number[];
  readonly bytes: Uint8Array;
}

export interface Receipt {
  readonly partition: number;
  readonly offset: number;
  readonly appendTimeMs: number;
}

interface Draft extends Omit<PlannedBatch, 'bytes'> {
  readonly indexes: number[];
  size: number;
}

/** Upper bounds of what the encoding adds to a batch, and to a record or header. */
const [batchOverhead, entryOverhead] = [64, 16];
const utf8 = new TextEncoder();
/** The leader computes its own checksum, and these batches have no client's to preserve. */
const noChecksum = { crc32: (): number => 0 };

/** Throws INVALID_REQUEST or RECORD_TOO_LARGE. */
export function* planBatches({ messages, idempotencyKey }: Publication, target: PublishTarget): Steps<PlannedBatch[]> {
  const requestKey = utf8.encode(idempotencyKey);
  const capacity = target.maxMessageBytes - batchOverhead - requestKey.length;
  const meter = new StepMeter();
  const records: SizedRecord[] = [];
  let unkeyed = idempotencyKey === '' ? undefined : partitionOfKey(requestKey, target.partitionCount);
  const drafts: Draft[] = [];
  const open = new Map<number, Draft>();
  for (const [index, message] of messages.entries()) {
    const record = atMessage(index, () => recordOf(message, target, capacity));
    records.push(record);
    const { size } = record;
    const key = target.isQueue ? jobPartitionKeyOf(record) : record.key;
    if (key === undefined) unkeyed ??= target.anyPartition();
    const partition = key === undefined ? (unkeyed as number) : partitionOfKey(key, target.partitionCount);
    let draft = open.get(partition);
    if (draft === undefined || draft.size + size > capacity) {
      draft = { partition, round: (draft?.round ?? -1) + 1, indexes: [], size: 0 };
      open.set(partition, draft);
      drafts.push(draft);
    }
    draft.indexes.push(index);
    draft.size += size;
    if (meter.add()) yield;
  }
  const batches: PlannedBatch[] = [];
  for (const { size, ...batch } of drafts) {
    const builder = new BatchBuilder({ recordBytesMax: size, initialBytes: size });
    for (const index of batch.indexes) {
      const { key, value, headers } = records[index] as SizedRecord;
      builder.append(key, value, headers, undefined);
      if (meter.add(value?.length)) yield;
    }
    const options = idempotencyKey === '' ? {} : { idempotencyKey: `${idempotencyKey}#${batch.round}` };
    batches.push({ ...batch, bytes: builder.build(options, noChecksum).bytes });
  }
  return batches;
}

/** Names the message in any error of `work`. */
export function atMessage<Result>(index: number, work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw isDomainError(error) ? new DomainError(error.code, `messages[${index}]: ${error.message}`) : error;
  }
}

type SizedRecord = Pick<NewMessage, 'key' | 'value' | 'headers'> & { readonly size: number };

function recordOf(
  message: NewMessage,
  { compacts, isQueue, maxMessageBytes }: PublishTarget,
  capacity: number,
): SizedRecord {
  const { key, value } = message;
  if (key === undefined && value === undefined) throw invalid('a tombstone needs a key');
  if (key === undefined && compacts) throw invalid('the topic is compacted, so each message needs a key');
  if (!isQueue && (message.jobId !== '' || message.delayMs > 0))
    throw invalid('job_id and delay need a queue, and this topic is not one');
  const headers = isQueue ? jobHeadersOf(message) : message.headers;
  const { headersMax } = defaultBatchLimits;
  if (headers.length > headersMax) throw invalid(`it has ${headers.length} headers; the limit is ${headersMax}`);
  let size = entryOverhead + (key?.length ?? 0) + (value?.length ?? 0);
  // A UTF-16 code unit takes at most three bytes.
  for (const header of headers) size += entryOverhead + 3 * header.key.length + header.value.length;
  if (size <= capacity) return { key, value, headers, size };
  const text = `it needs ${size + maxMessageBytes - capacity} bytes, but the topic's max.message.bytes is ${maxMessageBytes}`;
  throw new DomainError('RECORD_TOO_LARGE', text);
}

function jobHeadersOf({ value, headers, jobId, delayMs, intendedMs }: NewMessage): RecordHeader[] {
  if (value === undefined) throw invalid('a job cannot be a tombstone');
  if (delayMs > longJobDelayMaxMs) throw invalid(`delay is ${delayMs} ms; the limit is ${longJobDelayMaxMs}`);
  const reserved = headers.find(({ key }) => key === jobDelayHeader || key === jobIdHeader);
  if (reserved !== undefined) throw invalid(`the header ${reserved.key} is reserved: use delay or job_id`);
  const all = [...headers];
  const hasIntent = intendedMs !== undefined;
  if (hasIntent) all.push({ key: jobDelayHeader, value: utf8.encode(jobIntendedTimePrefix + intendedMs) });
  if (delayMs > 0 || hasIntent) all.push({ key: jobDelayHeader, value: utf8.encode(String(delayMs)) });
  if (jobId !== '') all.push({ key: jobIdHeader, value: utf8.encode(jobId) });
  return all;
}

export function invalid(text: string): DomainError {
  return new DomainError('INVALID_REQUEST', text);
}
