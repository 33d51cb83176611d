/**
 * Forwards a unary call to one broker as bytes, and retries it until the caller's deadline. The method table says
 * whether it may retry after an attempt with an unknown outcome.
 */

import type { DescMessage, DescMethod, DescMethodUnary, MessageShape } from '@bufbuild/protobuf';
import type { HandlerContext } from '@connectrpc/connect';
import { type RawContext, traitsOf } from '@fleetmq/rpc';
import { callerHeaders, rightsOf } from '@fleetmq/security/gate';
import { DomainError, isDomainError, type TopicPartitionName } from '@fleetmq/shared';
import { brokersInService, type Leader, leaderOf } from '../../domain/locate.ts';
import { isOpen, stepAfter, unansweredError } from '../../domain/retry.ts';
import { budgetMs, isLedBy, untilLeft } from './leader-calls.ts';
import { forwardedHeaders, type RoutingPolicy, type Upstreams } from './upstreams.ts';

const deadlineDefaultMs = 30_000;
const brokerTimeoutMs = 2_000;
/** Encodes a successful response with no fields set. */
const emptyResponse = new Uint8Array(0);

export type CallContext = Pick<RawContext, 'signal' | 'deadlineMs' | 'header' | 'values'> & RoutingPolicy;

export interface BrokerCall {
  readonly method: DescMethod;
  readonly request: Uint8Array;
  /** Returns the broker for the next attempt, or undefined while there is none. */
  readonly choose: () => Leader | undefined;
  /** Checked after each metadata change. When it returns false, the attempt in flight is abandoned and retried. */
  readonly isCurrent: (broker: Leader) => boolean;
  /** The reason to report if `choose` never returns a broker. */
  readonly noBrokerText: string;
}

/** Returns the broker's encoded response. */
export async function callBroker(upstreams: Upstreams, call: BrokerCall, context: CallContext): Promise<Uint8Array> {
  const { method, request, choose, isCurrent } = call;
  const { retry, retryId, doneCode } = traitsOf(method);
  // `callCoordinator` has filled in the retry ID of every request that needs one.
  const isSafe = retry === 'safe' || retryId !== undefined;
  const { signal, failsFast } = context;
  const headers = forwardedHeaders(context);
  const startedAtMs = upstreams.clock.monotonicMs();
  const limitMs = budgetMs(context.deadlineMs, deadlineDefaultMs);
  const leftMs = (): number => limitMs - (upstreams.clock.monotonicMs() - startedAtMs);
  let lastFailure = call.noBrokerText;
  let mayBeDone = false;
  for (let attempt = 1; leftMs() > 0; attempt++) {
    const broker = choose();
    if (broker === undefined && failsFast) throw unansweredError(method.name, limitMs - leftMs(), call.noBrokerText);
    try {
      if (broker !== undefined) {
        const isLeft = (): boolean => (failsFast && upstreams.isFenced(broker)) || !isCurrent(broker);
        const timeoutMs = leftMs();
        return await untilLeft(upstreams, signal, isLeft, (attempt) =>
          upstreams.transportTo(broker).rawUnary(method, request, { signal: attempt, headers, timeoutMs }),
        );
      }
    } catch (error) {
      if (!isDomainError(error) || signal.aborted) throw error;
      if (mayBeDone && error.code === doneCode) return emptyResponse;
      if (stepAfter(error, isSafe) !== 'retry') throw error;
      mayBeDone ||= isOpen(error);
      lastFailure = error.message;
    }
    await upstreams.beforeRetry(attempt, Math.max(0, leftMs()), signal);
    if (signal.aborted) throw signal.reason;
  }
  throw unansweredError(method.name, limitMs, lastFailure);
}

/** Forwards a call to the leader of a partition. */
export function callPartitionLeader(
  upstreams: Upstreams,
  { method, request, target }: Pick<BrokerCall, 'method' | 'request'> & { readonly target: TopicPartitionName },
  context: CallContext,
): Promise<Uint8Array> {
  const call: BrokerCall = {
    method,
    request,
    choose() {
      const location = upstreams.locate(target);
      return location.kind === 'leader' ? location.leader : undefined;
    },
    isCurrent: (broker) => isLedBy(upstreams.locate(target), broker),
    noBrokerText: 'the partition has no leader',
  };
  return callBroker(upstreams, call, context);
}

/** Forwards a call that any broker can serve. Attempts go to the brokers in service, round robin. */
export function callAnyBroker(
  upstreams: Upstreams,
  method: DescMethod,
  request: Uint8Array,
  context: CallContext,
): Promise<Uint8Array> {
  const call: BrokerCall = {
    method,
    request,
    choose: () => upstreams.brokersInTurn()[0],
    isCurrent: (broker) => brokersInService(upstreams.image).some(({ url }) => url === broker.url),
    noBrokerText: 'no broker is in service',
  };
  return callBroker(upstreams, call, context);
}

/**
 * Calls every broker in service on the caller's behalf. Throws INVALID_REQUEST if a broker returns it, and NOT_AVAILABLE
 * if no broker responds.
 */
export async function askBrokers<Input extends DescMessage, Output extends DescMessage>(
  upstreams: Upstreams,
  method: DescMethodUnary<Input, Output>,
  request: MessageShape<Input>,
  call: HandlerContext,
): Promise<{ responses: MessageShape<Output>[]; missingBrokerIds: number[] }> {
  const { image } = upstreams;
  const headers = callerHeaders(rightsOf(call));
  const brokers = image.brokers();
  let lastFailure = 'none is in service';
  const asked = brokers.map(async ({ brokerId, state }) => {
    const broker = leaderOf(image, brokerId);
    if (broker === undefined || state === 'fenced') return undefined;
    try {
      return (await upstreams.transportTo(broker).unary(method, call.signal, brokerTimeoutMs, headers, request))
        .message;
    } catch (error) {
      if (!isDomainError(error) || error.code === 'INVALID_REQUEST' || call.signal.aborted) throw error;
      lastFailure = error.message;
      return undefined;
    }
  });
  const results = await Promise.all(asked);
  const responses = results.filter((response) => response !== undefined) as MessageShape<Output>[];
  if (responses.length === 0) {
    throw new DomainError('NOT_AVAILABLE', `no broker responded: ${lastFailure}`, { retryAfterMs: 500 });
  }
  const missing = brokers.filter((_, index) => results[index] === undefined);
  return { responses, missingBrokerIds: missing.map(({ brokerId }) => brokerId) };
}
