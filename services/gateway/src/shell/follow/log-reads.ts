/** Reads a partition's committed records on the gateway's own behalf. Callers must have authorized whoever gets them. */
import { create } from '@bufbuild/protobuf';
import { IsolationLevel, OffsetBoundary, StartPositionSchema } from '@fleetmq/gen/client/consumer';
import { UnreadableFrameError } from '@fleetmq/record';
import { nodeCodecs } from '@fleetmq/record/codecs/node';
import { ownCallValues } from '@fleetmq/security/gate';
import { DomainError, type TopicId, type TopicPartitionName, topicReplaced } from '@fleetmq/shared';
import { type FetchResult, fetchParamsOf, readFetchResult } from '../../wire/fetch.ts';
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

export interface FetchedLog extends FetchResult {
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
