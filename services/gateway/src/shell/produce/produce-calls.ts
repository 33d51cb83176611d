/** Forwards Produce, ProduceBatch and Append to the leaders. Record bytes pass through unchanged. */

import { ProducerService } from '@fleetmq/gen/client/producer';
import type { RawContext } from '@fleetmq/rpc';
import { rightsOf } from '@fleetmq/security/gate';
import { DomainError } from '@fleetmq/shared';
import type { Leader } from '../../domain/locate.ts';
import type { ProduceHead } from '../../domain/produce-pipeline.ts';
import {
  type CallLayout,
  countSuccesses,
  type Entry,
  errorResult,
  joinAnswer,
  joinRequest,
  produceBatchLayout,
  readResult,
  splitAnswer,
} from '../../wire/entries.ts';
import {
  type AppendHead,
  asRetry,
  isSafeEntry,
  produceError,
  readProduceBatch,
  readProduceCode,
} from '../../wire/produce.ts';
import {
  type AttemptOptions,
  budgetMs,
  callLeaders,
  type LeaderCall,
  type PartOutcome,
} from '../routing/leader-calls.ts';
import { forwardedHeaders, type Upstreams } from '../routing/upstreams.ts';
import type { ProduceMultiplexer } from './produce-multiplexer.ts';

/** Applies to a call without a deadline, such as one on a stream. */
const deadlineDefaultMs = 60_000;
/** A broker returns TIMEOUT itself when the request's timeout expires, so the gateway waits this much longer for it. */
const graceMs = 1_000;

/** Stands for each result of a response that is forwarded whole. */
const written: PartOutcome = { code: 'OK', message: '', content: new Uint8Array(0) };

type CallContext = Pick<RawContext, 'signal' | 'deadlineMs' | 'header' | 'values'>;

/** Forwards one ProduceRequest. Failures are returned in the ProduceResponse. */
export function produceOne(
  upstreams: Upstreams,
  multiplexer: ProduceMultiplexer,
  head: ProduceHead,
  context: CallContext,
): Promise<Uint8Array> {
  const headers = forwardedHeaders(context);
  return writeOne(upstreams, head, context, (leader, options, isRetry) =>
    multiplexer.send(leader, isRetry ? asRetry(head) : head, headers, options),
  );
}

/** Forwards one AppendRequest. Failures are returned in the AppendResponse. */
export function append(upstreams: Upstreams, head: AppendHead, context: CallContext): Promise<Uint8Array> {
  const headers = forwardedHeaders(context);
  const send: SendOne = (leader, options) =>
    upstreams.transportTo(leader).rawUnary(ProducerService.method.append, head.request, { ...options, headers });
  // After an offset past the end, for example, a delayed attempt can still be written once the log has grown (P27).
  const isFinal = (code: string): boolean => code === 'OFFSET_CONFLICT';
  return writeOne(upstreams, head, context, send, { topicId: head.topicId, isFinal });
}

type SendOne = (leader: Leader, options: AttemptOptions, isRetry: boolean) => Promise<Uint8Array>;

async function writeOne(
  upstreams: Upstreams,
  head: ProduceHead,
  context: CallContext,
  send: SendOne,
  rules?: Pick<LeaderCall<ProduceHead>, 'topicId' | 'isFinal'>,
): Promise<Uint8Array> {
  const { signal } = context;
  const deadlineMs = budgetMs(context.deadlineMs, deadlineDefaultMs);
  const [answer] = await callLeaders(upstreams, {
    parts: [head],
    topicId: rules?.topicId,
    denial: (topic, partition) => rightsOf(context).denial('WRITE', 'topic', topic, partition),
    isWrite: true,
    isSafe: () => head.isSafe,
    isFinal: rules?.isFinal,
    async send(leader: Leader, _, options, isRetry) {
      const content = await send(leader, options, isRetry);
      return [{ ...readProduceCode(content), content }];
    },
    refuse: produceError,
    retryMs: Math.min(deadlineMs, head.timeoutMs),
    attemptMs: Math.min(deadlineMs, head.timeoutMs + graceMs),
    signal,
  });
  upstreams.countWrite(readProduceCode(answer as Uint8Array));
  return answer as Uint8Array;
}

/** Forwards a ProduceBatchRequest, which may have at most `entriesMax` entries. */
export async function produceBatch(
  upstreams: Upstreams,
  request: Uint8Array,
  context: CallContext,
  entriesMax: number,
): Promise<readonly Uint8Array[]> {
  const ask = readProduceBatch(request, entriesMax);
  const headers = forwardedHeaders(context);
  const { signal } = context;
  const deadlineMs = budgetMs(context.deadlineMs, deadlineDefaultMs);
  let unanswered = 0;
  /** Set if one leader has written every batch. */
  let wholeAnswer: Uint8Array | undefined;
  const results = await callLeaders(upstreams, {
    parts: ask.entries,
    denial: (topic, partition) => rightsOf(context).denial('WRITE', 'topic', topic, partition),
    isWrite: true,
    isSafe: isSafeEntry,
    async send(leader, entries, options) {
      const isWhole = entries.length === ask.entries.length;
      const message = isWhole ? request : joinRequest(ask.common, entries);
      const { produceBatch: method } = ProducerService.method;
      unanswered++;
      const answer = await upstreams.transportTo(leader).rawUnary(method, message, { ...options, headers });
      unanswered--;
      if (!isWhole || countSuccesses(answer, produceBatchLayout) !== entries.length)
        return outcomesOf(answer, entries, produceBatchLayout);
      wholeAnswer = answer;
      return entries.map(() => written);
    },
    refuse: (entry, error) => errorResult(entry, error, produceBatchLayout),
    retryMs: Math.min(deadlineMs, ask.timeoutMs),
    attemptMs: Math.min(deadlineMs, ask.timeoutMs + graceMs),
    signal,
  });
  // A socket may still be sending the bytes of an attempt that failed.
  if (unanswered === 0) upstreams.leaseOf(request)?.release();
  for (const result of results) upstreams.countWrite(wholeAnswer ? written : readResult(result, produceBatchLayout));
  return wholeAnswer ? [wholeAnswer] : joinAnswer(results, produceBatchLayout);
}

/**
 * Returns the results in a leader's response. Throws the response's top-level error if it has one, and UNKNOWN_ERROR if
 * the number of results is wrong.
 */
export function outcomesOf(answer: Uint8Array, entries: readonly Entry[], layout: CallLayout): readonly PartOutcome[] {
  const { error, results } = splitAnswer(answer, layout);
  if (error !== undefined) throw error;
  if (results.length === entries.length) return results;
  const text = `a broker returned ${results.length} results for ${entries.length} partitions`;
  throw new DomainError('UNKNOWN_ERROR', text);
}
