/** Reads a partition's committed records on the gateway's own behalf. Callers must have authorized whoever gets them. */
import { create, toBinary } from '@bufbuild/protobuf';
import {
  ConsumerService,
  IsolationLevel,
  OffsetBoundary,
  StartPositionSchema,
  SubscribeRequestSchema,
} from '@fleetmq/gen/client/consumer';
import type { CompressionType } from '@fleetmq/gen/common/types';
import type { TopicImage } from '@fleetmq/metadata';
import { durationToProto } from '@fleetmq/metadata/wire';
import { UnreadableFrameError } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { ownCallValues } from '@fleetmq/security/gate';
import { DomainError, fetchResponses, type TopicId, type TopicPartitionName, topicReplaced } from '@fleetmq/shared';
import { type FetchResult, fetchParamsOf, readFetchResult } from '../../wire/fetch.ts';
import { batchesOf } from '../../wire/subscribe.ts';
import { fetchPartitions } from '../fetch/fetch-calls.ts';
import { findOffsets } from '../routing/offset-calls.ts';
import { forwardedHeaders, type Upstreams } from '../routing/upstreams.ts';

export interface Log extends TopicPartitionName {
  readonly topicId: TopicId;
}

export interface LogRange {
  readonly start: number;
  readonly end: number;
}

export interface LogRead {
  readonly offset: number;
  readonly maxBytes: number;
  readonly waitMs: number;
  readonly signal: AbortSignal;
}

export interface FetchedLog extends Omit<FetchResult, 'code' | 'message' | 'resumeOffset'> {
  /** The offset that was requested. `nextOffset` is never below it. */
  readonly from: number;
  /** Ends the use of `batches`. Not calling it is safe. */
  readonly release: () => void;
}

const timeoutMs = 5_000;
const own = { values: ownCallValues(), header: (): undefined => undefined };

/** Whether reading the same offset again may succeed without an operator. */
export function isTransient(error: DomainError): boolean {
  return error.retriable && !(error instanceof UnreadableFrameError);
}

/** Names a log's content. The leader epoch is part of it, because an unclean election can give an offset another record. */
export function nameOfLog({ image }: Upstreams, { topicId, partition }: Pick<Log, 'topicId' | 'partition'>): string {
  return `${topicId} ${partition} ${image.partition(topicId, partition)?.leaderEpoch}`;
}

export async function readLog(upstreams: Upstreams, log: Log, read: LogRead): Promise<FetchedLog> {
  const { topic, partition } = log;
  const { offset, maxBytes, waitMs, signal } = read;
  const params = fetchParamsOf({
    partitions: [{ topic, partition, offset }],
    maxBytes,
    maxWaitMs: waitMs,
    isolationLevel: IsolationLevel.READ_COMMITTED,
    acceptedCodecs: [...nodeCodecs.keys()],
  });
  const context = { ...own, signal, draining: signal, deadlineMs: waitMs + timeoutMs };
  const { results, release } = await fetchPartitions(upstreams, params, context, 0);
  const result = readFetchResult(results[0] as Uint8Array);
  const { code, message, nextOffset, resumeOffset } = result;
  if (code !== 'OK' && resumeOffset > offset) throw new UnreadableFrameError(code, message, resumeOffset);
  if (code !== 'OK') throw new DomainError(code, message);
  if (upstreams.image.topicByName(topic)?.topicId !== log.topicId) throw topicReplaced(topic);
  return { ...result, from: offset, nextOffset: Math.max(offset, nextOffset), release };
}

/**
 * Subscribes to the log for `waitMs`, which saves a call for each arrival. It ends early at any error of the partition, which
 * `readLog` then reports in full.
 */
export async function* streamLog(upstreams: Upstreams, log: Log, read: LogRead): AsyncGenerator<FetchedLog> {
  const { topic, topicId, partition } = log;
  const { offset, maxBytes, waitMs, signal } = read;
  const location = upstreams.locate(log, topicId);
  if (location.kind !== 'leader') return;
  const start = { position: { case: 'offset', value: BigInt(offset) } } as const;
  const request = create(SubscribeRequestSchema, {
    partitions: [{ topicPartition: { topic, partition }, topicId, start }],
    maxBytes,
    replacesFetch: true,
    maxAge: durationToProto(Math.ceil(waitMs)),
    isolationLevel: IsolationLevel.READ_COMMITTED,
    acceptedCodecs: [...nodeCodecs.keys()] as CompressionType[],
  });
  const options = { signal, headers: forwardedHeaders(own), timeoutMs: waitMs + timeoutMs };
  const responses = upstreams
    .transportTo(location.leader)
    .rawServerStream(ConsumerService.method.subscribe, toBinary(SubscribeRequestSchema, request), options);
  let from = offset;
  for await (const response of responses) {
    const [result] = fetchResponses.read(response).results;
    if (result === undefined) continue;
    if (result.code !== 'OK') return;
    const { nextOffset, logStartOffset, highWatermark, lastStableOffset } = result;
    const release = (): void => upstreams.leaseOf(response)?.release();
    const batches = batchesOf(response, result);
    const dataBytes = batches.reduce((sum, { length }) => sum + length, 0);
    yield { from, nextOffset, logStartOffset, highWatermark, lastStableOffset, batches, dataBytes, release };
    from = nextOffset;
  }
}

export async function findRanges(
  upstreams: Upstreams,
  logs: readonly Log[],
  signal: AbortSignal,
  isolationLevel: IsolationLevel = IsolationLevel.READ_COMMITTED,
): Promise<LogRange[]> {
  const find = async (value: OffsetBoundary): Promise<readonly number[]> => {
    const start = create(StartPositionSchema, { position: { case: 'boundary', value } });
    const questions = logs.map(({ topic, partition }) => ({ topic, partition, start }));
    const context = { ...own, signal, deadlineMs: timeoutMs };
    const offsets = await findOffsets(upstreams, questions, isolationLevel, context);
    for (const offset of offsets) if (typeof offset !== 'number') throw offset;
    return offsets as readonly number[];
  };
  const starts = await find(OffsetBoundary.EARLIEST);
  return (await find(OffsetBoundary.LATEST)).map((end, index) => ({ start: starts[index] as number, end }));
}

export function logsOf({ name, topicId, partitionCount }: TopicImage): Log[] {
  return Array.from({ length: partitionCount }, (_, partition) => ({ topic: name, topicId, partition }));
}

export async function findEnds(upstreams: Upstreams, topic: TopicImage, signal: AbortSignal): Promise<number[]> {
  return (await findRanges(upstreams, logsOf(topic), signal)).map(({ end }) => end);
}
