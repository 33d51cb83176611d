/** What the feeds of one Watch share. A GetJob has the same. */
import type { RawContext } from '@fleetmq/rpc';
import { Semaphore } from '@fleetmq/shared';
import { type MessageContext, within } from '../messages/calls.ts';
import type { GatewayNode } from '../node.ts';
import type { ScopedLimits } from '../scoped-limits.ts';

export interface FeedCall {
  readonly node: GatewayNode;
  /** Has the caller's rights. Its signal aborts when the stream ends. */
  readonly context: MessageContext;
  readonly clientId: string;
  readonly asText: boolean;
  /** Runs calls to brokers as if the caller had made them itself, a few at a time and within its limits. */
  limited<Result>(work: (context: MessageContext) => Promise<Result>): Promise<Result>;
}

const callsAtOnce = 4;
const timeoutMs = 15_000;

export function feedCallOf(
  node: GatewayNode,
  limits: ScopedLimits,
  outer: RawContext,
  { signal, clientId, asText }: Pick<FeedCall, 'clientId' | 'asText'> & { readonly signal: AbortSignal },
): FeedCall {
  const context = { signal, draining: signal, deadlineMs: undefined, values: outer.values, header: outer.header };
  const turns = new Semaphore(callsAtOnce);
  const limited: FeedCall['limited'] = (work) =>
    turns.run(async () => {
      signal.throwIfAborted();
      using _admitted = limits.admitBrokerCall(outer);
      return await work(within(context, timeoutMs));
    });
  return { node, context, clientId, asText, limited };
}
