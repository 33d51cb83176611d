/** Calls the coordinator of one queue, and limits how many of a client's lookups are in flight. */

import type { DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { QueueService } from '@fleetmq/gen/client/queue';
import { DomainError, Semaphore } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { timerMsMax } from '../options/check-options.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody, toClientError } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { mayHaveRun } from '../rpc/or-done.ts';
import { withDeadline } from '../rpc/retry.ts';

type Methods = typeof QueueService.method;

export type QueueCall = <Name extends keyof Methods>(
  name: Name,
  request: MessageInitShape<Methods[Name]['input']>,
  bounds: CallBounds,
) => Promise<MessageShape<Methods[Name]['output']>>;

/** `onLostResponse` is called for each failed attempt that may have taken effect. */
export function queueCalls(
  metadata: Metadata,
  clientId: string,
  queue: string,
  onLostResponse?: () => void,
): QueueCall {
  const coordinator = new CoordinatorCalls(metadata);
  return (name, request, bounds) =>
    coordinator.call(bounds, async (channel, call) => {
      try {
        const method = QueueService.method[name] as DescMethodUnary;
        const response = await channel.unary(method, { ...request, clientId, queue }, call);
        return checkBody(response as never, `queue ${queue}`);
      } catch (error) {
        if (onLostResponse !== undefined && mayHaveRun(toClientError(error))) onLostResponse();
        throw error;
      }
    });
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
