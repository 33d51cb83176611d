/** What Publish, Pull and Work share: each makes several calls within one deadline, for one topic. */
import type { TopicImage } from '@fleetmq/metadata';
import type { RawContext } from '@fleetmq/rpc';
import { ownCallValues } from '@fleetmq/security/gate';
import { DomainError, whenAborted } from '@fleetmq/shared';
import { budgetMs } from '../routing/leader-calls.ts';
import type { Upstreams } from '../routing/upstreams.ts';

export type MessageContext = Pick<RawContext, 'signal' | 'draining' | 'deadlineMs' | 'header' | 'values'>;

/** Returns the context for an inner call, which ends within `limitMs` and before the outer call does. */
export function within(context: MessageContext, limitMs: number): MessageContext {
  const { signal, draining, values } = context;
  const deadlineMs = Math.min(limitMs, budgetMs(context.deadlineMs, limitMs));
  return { signal, draining, values, deadlineMs, header: (name) => context.header(name) };
}

/** Returns the context for calls that the gateway makes on its own behalf. */
export function ownContext(signal: AbortSignal): MessageContext {
  return { signal, draining: signal, values: ownCallValues(), deadlineMs: undefined, header: () => undefined };
}

/** Returns the same context with another signal. */
export function withSignal(context: MessageContext, signal: AbortSignal): MessageContext {
  const { draining, values, deadlineMs } = context;
  return { signal, draining, values, deadlineMs, header: (name) => context.header(name) };
}

/** Runs a long poll that is safe to retry, and fails it when the gateway begins to shut down, which it would otherwise delay. */
export async function untilDraining<Result>(
  context: MessageContext,
  poll: (context: MessageContext) => Promise<Result>,
): Promise<Result> {
  const sources = [context.signal, context.draining];
  for (const source of sources) source.throwIfAborted();
  const ending = new AbortController();
  const stops = sources.map((source) => whenAborted(source, () => ending.abort(source.reason)));
  try {
    return await poll(withSignal(context, ending.signal));
  } catch (cause) {
    if (!context.draining.aborted) throw cause;
    throw new DomainError('SHUTTING_DOWN', 'the gateway is shutting down', { cause, outcomeUnknown: true });
  } finally {
    for (const stop of stops) stop();
  }
}

/** Throws unless the topic exists. The caller must have been authorized. */
export async function findTopic(upstreams: Upstreams, topic: string): Promise<TopicImage> {
  await upstreams.lookFor([{ topic, partition: 0 }]);
  const location = upstreams.locate({ topic, partition: 0 });
  if (location.kind === 'missing') throw location.error;
  return upstreams.image.topicByName(topic) as TopicImage;
}

/** Waits, unless the call is cancelled or the gateway shuts down. */
export async function idle(upstreams: Upstreams, waitMs: number, { signal, draining }: MessageContext): Promise<void> {
  if (waitMs > 0 && !draining.aborted) await upstreams.pause(waitMs, signal, (wake) => whenAborted(draining, wake));
}

/** Returns an error if the partition has no leader, for which a call would only wait. */
export function leaderFailure(upstreams: Upstreams, topic: string, partition: number): DomainError | undefined {
  const isOffline = upstreams.locate({ topic, partition }).kind === 'none';
  return isOffline ? new DomainError('NOT_AVAILABLE', 'it has no leader') : undefined;
}
