/**
 * Probes the path to a gateway with a call of OpenFeeds whose only message comes well before its end. If the two arrive together,
 * a proxy holds responses back.
 *
 * A proxy's 403 or 404 alone proves nothing, because it may have lost its gateway. The gateway must respond to another call both
 * before and after two more refusals. That rules out an outage, and a load balancer that alternates with a broken proxy.
 */
import { createLinkedAbortController } from '@connectrpc/connect/protocol';
import { FeedService } from '@fleetmq/gen/client/feeds';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import type { DomainError } from '@fleetmq/shared';
import { ForeignError } from '@fleetmq/shared';
import { type Channel, encodeRequest, type ServerStreamCall } from './channel.ts';
import { toClientError } from './errors.ts';
import type { ClientPorts } from './ports.ts';
import type { Path } from './stream-state.ts';

export interface ProbeDeps {
  readonly ports: Pick<ClientPorts, 'clock' | 'timers'>;
  /** It must not make streams wait for their turn. */
  readonly channel: Channel;
  readonly closing: AbortSignal;
}

export const probeMs = 1500;
const timeoutMs = 15_000;

/** Whether a proxy may have refused OpenFeeds. */
export function isRefusal(error: DomainError): boolean {
  return error.code === 'UNIMPLEMENTED' || (error instanceof ForeignError && error.code === 'UNAUTHORIZED');
}

/** Resolves with undefined if the calls prove nothing new. Never rejects. */
export async function probePath(deps: ProbeDeps, current: Path, token?: string): Promise<Path | undefined> {
  const ending = createLinkedAbortController(deps.closing);
  const timer = deps.ports.timers.after(timeoutMs, () => ending.abort());
  const call = { token, signal: ending.signal };
  // This is the call that `connect` makes, which a proxy has to allow.
  const ping = () => deps.channel.unary(MetadataService.method.getClusterMetadata, {}, { ...call, timeoutMs });
  try {
    const path = await probeOnce(deps, call);
    if (path !== undefined || current === 'separate') return path;
    await ping();
    const confirmed = (await probeOnce(deps, call)) ?? (await probeOnce(deps, call)) ?? 'separate';
    await ping();
    return confirmed;
  } catch {
    return undefined;
  } finally {
    timer.cancel();
    ending.abort();
  }
}

/** Resolves with undefined if a proxy refuses the call. */
async function probeOnce({ channel, ports: { clock } }: ProbeDeps, call: ServerStreamCall): Promise<Path | undefined> {
  const { openFeeds } = FeedService.method;
  const request = encodeRequest(openFeeds.input, { maxWaitMs: probeMs });
  try {
    return await timeProbe(clock, channel.rawServerStream(openFeeds, request, call));
  } catch (thrown) {
    if (!isRefusal(toClientError(thrown))) throw thrown;
    return undefined;
  }
}

/** Takes the responses of a call that lasts `probeMs`, and has not started yet. */
export async function timeProbe(clock: ClientPorts['clock'], responses: AsyncIterable<unknown>): Promise<Path> {
  const sentAtMs = clock.monotonicMs();
  let firstAtMs = sentAtMs;
  for await (const _ of responses) {
    firstAtMs = clock.monotonicMs();
    if (firstAtMs - sentAtMs < probeMs / 2) return 'streaming';
  }
  return clock.monotonicMs() - firstAtMs < probeMs / 3 ? 'polling' : 'streaming';
}
