/** ListOffsets and DeleteRecords: sends each entry to its partition's leader. Both calls are safe to retry. */

import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  ConsumerService,
  type IsolationLevel,
  ListOffsetsPartitionResponseSchema,
  ListOffsetsRequestSchema,
  OffsetBoundary,
  type StartPosition,
  StartPositionSchema,
} from '@fleetmq/gen/client/consumer';
import type { RawContext } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { chunksOf, DomainError, errorName, type TopicPartitionName, toOffset } from '@fleetmq/shared';
import {
  errorResult,
  joinAnswer,
  joinRequest,
  offsetsLayout,
  type SplitRequest,
  splitRequest,
} from '../../wire/entries.ts';
import { outcomesOf } from '../produce/produce-calls.ts';
import { budgetMs, callLeaders } from './leader-calls.ts';
import { forwardedHeaders, leaderEntriesMax, type RoutingPolicy, type Upstreams } from './upstreams.ts';

type OffsetsMethod = 'listOffsets' | 'deleteRecords';

/** Applies to a call without a deadline. */
const deadlineDefaultMs = 30_000;

/** Forwards a request, which may have at most `entriesMax` entries. */
export async function callOffsets(
  upstreams: Upstreams,
  name: OffsetsMethod,
  request: Uint8Array,
  context: OffsetsContext,
  entriesMax: number,
): Promise<readonly Uint8Array[]> {
  const split = splitRequest(request, offsetsLayout, { entriesMax });
  return joinAnswer(await askOffsets(upstreams, name, split, context), offsetsLayout);
}

interface OffsetsContext extends Pick<RawContext, 'signal' | 'deadlineMs' | 'header' | 'values'>, RoutingPolicy {
  /** How long to keep retrying a partition that no leader has served. Defaults to the deadline. */
  readonly patienceMs?: number;
}

/** Returns the results in the order of the entries. */
function askOffsets(
  upstreams: Upstreams,
  name: OffsetsMethod,
  { common, entries }: SplitRequest,
  context: OffsetsContext,
): Promise<Uint8Array[]> {
  const { signal } = context;
  const headers = forwardedHeaders(context);
  const deadlineMs = budgetMs(context.deadlineMs, deadlineDefaultMs);
  return callLeaders(upstreams, {
    parts: entries,
    denial: (topic) => rightsOf(context).denial(name === 'listOffsets' ? 'DESCRIBE' : 'DELETE', 'topic', topic),
    isWrite: false,
    failsWhole: name === 'listOffsets',
    isSafe: () => true,
    async send(leader, parts, options) {
      const method = ConsumerService.method[name];
      const answers = chunksOf(parts, leaderEntriesMax).map(async (chunk) => {
        const message = joinRequest(common, chunk);
        const answer = await upstreams.transportTo(leader).rawUnary(method, message, { ...options, headers });
        return outcomesOf(answer, chunk, offsetsLayout);
      });
      return (await Promise.all(answers)).flat();
    },
    refuse: (entry, error) => errorResult(entry, error, offsetsLayout),
    retryMs: Math.min(deadlineMs, context.patienceMs ?? deadlineMs),
    attemptMs: deadlineMs,
    failsFast: context.failsFast,
    signal,
  });
}

/** A partition, and a position in it to resolve to an offset. */
export interface Question extends TopicPartitionName {
  /** Undefined means the earliest offset. */
  readonly start: StartPosition | undefined;
}

export const atLatest: StartPosition = create(StartPositionSchema, {
  position: { case: 'boundary', value: OffsetBoundary.LATEST },
});

/** Returns the position of an offset, which a lookup moves into the log's range. */
export function atOffset(offset: number): StartPosition {
  return create(StartPositionSchema, { position: { case: 'offset', value: BigInt(offset) } });
}

/** Resolves positions to offsets at the given isolation level. Returns an offset or an error for each, in order. */
export async function findOffsets(
  upstreams: Upstreams,
  questions: readonly Question[],
  isolationLevel: IsolationLevel | undefined,
  context: OffsetsContext,
): Promise<readonly (number | DomainError)[]> {
  if (questions.length === 0) return [];
  const partitions = questions.map(({ topic, partition, start }) => ({
    topicPartition: { topic, partition },
    ...(start === undefined ? {} : { position: start }),
  }));
  const request = toBinary(ListOffsetsRequestSchema, create(ListOffsetsRequestSchema, { partitions, isolationLevel }));
  const split = splitRequest(request, offsetsLayout, { entriesMax: questions.length });
  const results = await askOffsets(upstreams, 'listOffsets', split, context);
  return results.map((bytes) => {
    const { errorCode, errorMessage, offset } = fromBinary(ListOffsetsPartitionResponseSchema, bytes);
    return errorCode === 0 ? toOffset(offset) : new DomainError(errorName(errorCode), errorMessage);
  });
}
