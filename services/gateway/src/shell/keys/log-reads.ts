/** Reads a partition's committed records on the gateway's own behalf. Callers must have authorized whoever gets them. */
import { create, toBinary } from '@bufbuild/protobuf';
import { FetchRequestSchema, IsolationLevel, OffsetBoundary, StartPositionSchema } from '@fleetmq/gen/client/consumer';
import type { CompressionType } from '@fleetmq/gen/common/types';
import { durationToProto } from '@fleetmq/metadata/wire';
import { openBatch, UnreadableFrameError } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { ownCallValues } from '@fleetmq/security/gate';
import { DomainError, type TopicId, type TopicPartitionName, topicReplaced } from '@fleetmq/shared';
import type { KeyedRecord } from '../../domain/keys/block.ts';
import { fetchBounds, readFetch, readFetchResult } from '../../wire/fetch.ts';
import { keyedRecordsOf } from '../../wire/keys.ts';
import { fetchPartitions } from '../fetch/fetch-calls.ts';
import { findOffsets } from '../routing/offset-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';

export interface Log extends TopicPartitionName {
  readonly topicId: TopicId;
}

export interface LogRange {
  readonly start: number;
  readonly end: number;
}

interface LogRead {
  readonly offset: number;
  readonly maxBytes: number;
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

export interface FetchedRecords {
  /** Decompresses one batch at a time, and can be iterated once. */
  readonly records: Iterable<KeyedRecord>;
  readonly nextOffset: number;
  readonly logStartOffset: number;
  readonly dataBytes: number;
}

const timeoutMs = 5_000;
const own = { values: ownCallValues(), header: (): undefined => undefined };

/** Whether reading the same offset again may succeed without an operator. */
export function isTransient(error: DomainError): boolean {
  return error.retriable && !(error instanceof UnreadableFrameError);
}

export async function readLog(upstreams: Upstreams, log: Log, read: LogRead): Promise<FetchedRecords> {
  const { topic, partition } = log;
  const { offset, maxBytes, waitMs, signal } = read;
  const request = create(FetchRequestSchema, {
    partitions: [{ topicPartition: { topic, partition }, fetchOffset: BigInt(offset) }],
    maxBytes,
    maxWait: durationToProto(waitMs),
    isolationLevel: IsolationLevel.READ_COMMITTED,
    acceptedCodecs: [...nodeCodecs.keys()] as CompressionType[],
  });
  const params = readFetch(toBinary(FetchRequestSchema, request), fetchBounds);
  const context = { ...own, signal, draining: signal, deadlineMs: waitMs + timeoutMs };
  const { results, release } = await fetchPartitions(upstreams, params, context, 0);
  const result = readFetchResult(results[0] as Uint8Array);
  const { code, message, batches, nextOffset, logStartOffset, resumeOffset, dataBytes } = result;
  if (code !== 'OK' && resumeOffset > offset) throw new UnreadableFrameError(code, message, resumeOffset);
  if (code !== 'OK') throw new DomainError(code, message);
  if (upstreams.image.topicByName(topic)?.topicId !== log.topicId) throw topicReplaced(topic);
  function* records(): Generator<KeyedRecord> {
    for (const batch of batches) yield* keyedRecordsOf(openBatch(batch, { codecs: nodeCodecs }), offset);
    release();
  }
  return { records: records(), nextOffset: Math.max(offset, nextOffset), logStartOffset, dataBytes };
}

export async function findRanges(upstreams: Upstreams, logs: readonly Log[], signal: AbortSignal): Promise<LogRange[]> {
  const find = async (value: OffsetBoundary): Promise<readonly number[]> => {
    const start = create(StartPositionSchema, { position: { case: 'boundary', value } });
    const questions = logs.map(({ topic, partition }) => ({ topic, partition, start }));
    const context = { ...own, signal, deadlineMs: timeoutMs };
    const offsets = await findOffsets(upstreams, questions, IsolationLevel.READ_COMMITTED, context);
    for (const offset of offsets) if (typeof offset !== 'number') throw offset;
    return offsets as readonly number[];
  };
  const starts = await find(OffsetBoundary.EARLIEST);
  return (await find(OffsetBoundary.LATEST)).map((end, index) => ({ start: starts[index] as number, end }));
}
