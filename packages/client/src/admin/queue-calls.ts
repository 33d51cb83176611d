/** Calls the coordinator of one queue, and limits how many of a client's calls wait there. */
import type { DescMethodUnary, MessageInitShape, MessageShape } from '@bufbuild/protobuf';
import { QueueService } from '@fleetmq/gen/client/queue';
import type { CallBounds } from '../options/call-bounds.ts';
import { CoordinatorCalls } from '../rpc/coordinator.ts';
import { checkBody } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { sleep } from '../rpc/retry.ts';

type Methods = typeof QueueService.method;

export type QueueCall = <Name extends keyof Methods>(
  name: Name,
  request: MessageInitShape<Methods[Name]['input']>,
  bounds: CallBounds,
) => Promise<MessageShape<Methods[Name]['output']>>;

export function queueCalls(metadata: Metadata, clientId: string, queue: string): QueueCall {
  const coordinator = new CoordinatorCalls(metadata);
  return (name, request, bounds) =>
    coordinator.call(bounds, async (channel, call) => {
      const response = await channel.unary(
        QueueService.method[name] as DescMethodUnary,
        { ...request, clientId, queue },
        call,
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
