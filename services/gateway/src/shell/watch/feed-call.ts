/** What the feeds of one Watch share. A GetJob has the same. */
import { type RawContext, streamsResponses } from '@fleetmq/rpc';
import type { Claim } from '@fleetmq/shared';
import type { Update } from '../../wire/watch/watch-response.ts';
import type { Sending } from '../feeds/merged-stream.ts';
import { type Account, accountOf } from '../keys/key-calls.ts';
import { type MessageContext, within } from '../messages/calls.ts';
import type { GatewayNode } from '../node.ts';
import type { ScopedLimits } from '../scoped-limits.ts';
import { FeedTurns } from './feed-turns.ts';

export type SendUpdate = (update: Update) => Sending;

export interface FeedCall {
  readonly node: GatewayNode;
  /** Has the caller's rights. Its signal aborts when the stream ends, or the feed is removed. */
  readonly context: MessageContext;
  readonly clientId: string;
  readonly asText: boolean;
  /** The caller's. Responses are charged as they are sent, so a feed charges only what it reads and does not send. */
  readonly account: Account;
  /** Runs calls to brokers as if the caller had made them itself, a few at a time and within its limits. */
  limited<Result>(work: (context: MessageContext) => Promise<Result>): Promise<Result>;
  /** Creates a claim on the memory for the caller's responses. */
  newClaim(): Claim;
  /** Returns a copy for one feed, whose calls of `limited` take turns with those of the other feeds. See `FeedTurns`. */
  forFeed(signal: AbortSignal): FeedCall;
}

/** A backend's Watch carries the feeds of many users, which a few slow calls must not hold up. */
const callsAtOnce = { scoped: 4, other: 32 };
const timeoutMs = 15_000;
/** A feed that waits for its quota notices a change of that quota within this time. */
const quotaCheckMs = 1_000;

export function feedCallOf(
  node: GatewayNode,
  limits: ScopedLimits,
  outer: RawContext,
  { signal, clientId, asText }: Pick<FeedCall, 'clientId' | 'asText'> & { readonly signal: AbortSignal },
): FeedCall {
  const { values, header } = outer;
  const account = accountOf(node.gate, outer, clientId);
  const scopedCalls = Math.min(callsAtOnce.scoped, node.config.limits['calls-per-subject']);
  const turns = new FeedTurns(account.isScoped ? scopedCalls : callsAtOnce.other);
  // A unary call has waited for its quota already.
  const isStream = streamsResponses(outer.method);
  const newClaim = (): Claim => node.budgets.claimFor(outer);
  const forFeed = (signal: AbortSignal): FeedCall => {
    const context = { signal, draining: signal, deadlineMs: undefined, values, header };
    const inTurn = turns.addFeed();
    const limited: FeedCall['limited'] = (work) =>
      inTurn(async () => {
        if (isStream) await awaitQuota(node, () => account.charge(0), signal);
        signal.throwIfAborted();
        using _admitted = limits.admitBrokerCall(outer);
        return await work(within(context, timeoutMs));
      });
    return { node, context, clientId, asText, account, limited, newClaim, forFeed };
  };
  return forFeed(signal);
}

/** Resolves once `debtMs` returns 0, or the signal has aborted. */
export async function awaitQuota(node: GatewayNode, debtMs: () => number, signal: AbortSignal): Promise<void> {
  for (let waitMs = debtMs(); waitMs > 0 && !signal.aborted; waitMs = debtMs())
    await node.upstreams.pause(Math.min(waitMs, quotaCheckMs), signal);
}
