/** Calls the coordinator of one queue, and limits how many of a client's calls wait there. */

import type { DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { QueueService } from '@fleetmq/gen/client/queue';
import { DomainError, Semaphore } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { timerMsMax } from '../options/check-options.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { sleep, withDeadline } from '../rpc/retry.ts';

type Methods = typeof QueueService.method;

export type QueueCall = <Name extends keyof Methods>(
  name: Name,
  request: MessageInitShape<Methods[Name]['input']>,
  bounds: CallBounds,
  awaitsJobs?: boolean,
) => Promise<MessageShape<Methods[Name]['output']>>;

export function queueCalls(metadata: Metadata, clientId: string, queue: string): QueueCall {
  const coordinator = new CoordinatorCalls(metadata);
  return (name, request, bounds, awaitsJobs) =>
    coordinator.call(bounds, async (channel, call) => {
      const response = await channel.unary(
        QueueService.method[name] as DescMethodUnary,
        { ...request, clientId, queue },
        awaitsJobs ? { ...call, awaitsJobs } : call,
      );
      return checkBody(response as never, `queue ${queue}`);
    });
}

/**
 * A gateway allows 128 calls per connection by default. If waiting requests took them all, no lease could be extended,
 * so a client's further ones ask at an interval instead.
 */
const waitingCallsMax = 64;
const shortPollMs = 1_000;
const waitingCalls = new WeakMap<Metadata, { count: number }>();

export async function longPoll<Response extends { readonly jobs: readonly unknown[] }>(
  metadata: Metadata,
  signal: AbortSignal,
  send: (mayWait: boolean) => Promise<Response>,
): Promise<Response> {
  const waiting = waitingCalls.get(metadata) ?? { count: 0 };
  waitingCalls.set(metadata, waiting);
  const tabs = metadata.ports.tabsOf?.(metadata.anyChannel().address);
  const release = tabs?.hold();
  try {
    if (waiting.count < waitingCallsMax && !tabs?.isCrowded()) {
      waiting.count++;
      return await send(true).finally(() => waiting.count--);
    }
    const response = await send(false);
    if (response.jobs.length === 0) await sleep(shortPollMs, metadata.ports.timers, signal);
    return response;
  } finally {
    release?.();
  }
}

/** Together with the waiting calls, these leave some of a connection's calls for everything else. */
export const lookupsInFlightMax = 48;
/** A call that has started reports its own timeout, which names the cause. */
const graceMs = 100;
const lookupTurns = new WeakMap<Metadata, Semaphore>();

/** Makes a client's lookups wait for their turn, within their timeouts. Each `owner` gets an equal share. */
export function lookUp<Response>(
  metadata: Metadata,
  owner: object,
  { timeoutMs = metadata.timeoutMs, signal }: CallBounds,
  send: (left: CallBounds) => Promise<Response>,
): Promise<Response> {
  const { clock, timers } = metadata.ports;
  const turns = lookupTurns.get(metadata) ?? new Semaphore(lookupsInFlightMax);
  lookupTurns.set(metadata, turns);
  const untilMs = clock.monotonicMs() + timeoutMs;
  const start = (): Promise<Response> => {
    const leftMs = Math.ceil(untilMs - clock.monotonicMs());
    if (leftMs > 0) return send({ timeoutMs: leftMs, signal });
    throw new DomainError('TIMEOUT', `the lookup waited for ${timeoutMs} ms behind this client's other lookups`);
  };
  const bounds = { timeoutMs: Math.min(timeoutMs + graceMs, timerMsMax), signal };
  return withDeadline(turns.run(start, owner), 'the lookup', timers, bounds);
}
