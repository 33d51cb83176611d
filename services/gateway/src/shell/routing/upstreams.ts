/**
 * The gateway's access to brokers: it locates a partition's leader, connects to it, and waits for an update when the metadata is
 * stale. Subscriptions use separate connections with small buffers, so that a slow consumer holds little memory here and never
 * blocks other calls.
 */

import type { MetadataImage } from '@fleetmq/metadata';
import type { LatestMetadata, MetadataWatch } from '@fleetmq/metadata/link';
import { callerHeaders, rightsOf } from '@fleetmq/security/gate';
import {
  type BackoffOptions,
  type BufferPool,
  backoffMs,
  type Clock,
  type ErrorName,
  isTopicName,
  type Lease,
  pause,
  type Random,
  type Timers,
  type TopicPartitionName,
} from '@fleetmq/shared';
import type { LaneTransport, OnWrite, RawContext } from '@fleetmq/shared/runtime';
import { spanOf } from '@fleetmq/telemetry';
import { brokersInService, isKnown, type Leader, type Location, locate } from '../../domain/locate.ts';

/** Partitions that a broker takes in one call or subscription. */
export const leaderEntriesMax = 1_000;

export interface UpstreamsOptions {
  readonly watch: Pick<MetadataWatch, 'image' | 'onChange' | 'waitForVersion'>;
  readonly latest: Pick<LatestMetadata, 'reach'>;
  /** For calls. */
  readonly transportAt: (url: string) => LaneTransport;
  readonly subscriptionTransportAt: (url: string) => LaneTransport;
  /** Where these transports put long answers together. Default: memory of their own. */
  readonly buffers?: BufferPool | undefined;
  readonly onWrite?: OnWrite | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Between two attempts at a partition. Default 10 ms to 250 ms. */
  readonly backoff?: BackoffOptions;
}

export class Upstreams {
  readonly #options: UpstreamsOptions;
  #turn = 0;

  constructor(options: UpstreamsOptions) {
    this.#options = options;
  }

  get clock(): Clock {
    return this.#options.clock;
  }

  get timers(): Timers {
    return this.#options.timers;
  }

  get image(): MetadataImage {
    return this.#options.watch.image;
  }

  /** Counts the result that a client gets for one batch, after all retries. */
  countWrite({ code }: { readonly code: ErrorName | 'OK' }): void {
    this.#options.onWrite?.(code);
  }

  locate(target: TopicPartitionName, knownId?: string): Location {
    return locate(this.image, target, knownId);
  }

  /** To be awaited before it is said of these that they do not exist: they may have been made elsewhere a moment ago. Never rejects. */
  async lookFor(targets: Iterable<TopicPartitionName>): Promise<void> {
    for (const target of targets) {
      if (!isTopicName(target.topic) || isKnown(this.image, target)) continue;
      await this.#options.latest.reach();
      return;
    }
  }

  /** For calls. Ask again for each piece of work. */
  transportTo(leader: Leader): LaneTransport {
    return this.#options.transportAt(leader.url);
  }

  /** For subscriptions. */
  subscriptionTo(leader: Leader): LaneTransport {
    return this.#options.subscriptionTransportAt(leader.url);
  }

  /** The right to the memory of a long answer, to be released when its bytes have left. */
  leaseOf(answer: Uint8Array): Lease | undefined {
    return this.#options.buffers?.leaseOf(answer);
  }

  /** 0, 1, 2 ...: for whoever takes turns. */
  nextTurn(): number {
    return this.#turn++ % 2 ** 30;
  }

  /** Brokers in service, another one first each time. */
  brokersInTurn(): Leader[] {
    const brokers = brokersInService(this.image);
    const first = brokers.length === 0 ? 0 : this.nextTurn() % brokers.length;
    return [...brokers.slice(first), ...brokers.slice(0, first)];
  }

  /** Calls `listener` after each change of the metadata; the result ends that. */
  onChange(listener: () => void): () => void {
    return this.#options.watch.onChange(listener);
  }

  /** Resolves when the metadata has this version, when the time is over or the signal aborts; never rejects. */
  async reachVersion(version: number, withinMs: number, signal: AbortSignal): Promise<void> {
    const late = new AbortController();
    const timer = this.timers.after(withinMs, () => late.abort());
    try {
      await this.#options.watch.waitForVersion(version, AbortSignal.any([signal, late.signal]));
    } catch {
      // The caller's answer is right at any version: it only asked for the newest in reach.
    } finally {
      timer.cancel();
    }
  }

  /** Waits before attempt number `attempt` is repeated: for the backoff, or less when the metadata changes. Never rejects. */
  async beforeRetry(attempt: number, boundMs: number, signal: AbortSignal): Promise<void> {
    const { random, backoff = { baseMs: 10, maxMs: 250 } } = this.#options;
    const delayMs = Math.min(boundMs, backoffMs(attempt, backoff, random));
    await this.pause(delayMs, signal, (wake) => this.onChange(wake));
  }

  /** Resolves after `delayMs`, when the signal aborts, or when whoever `listen` tells calls; never rejects. */
  pause(delayMs: number, signal: AbortSignal, listen?: (wake: () => void) => () => void): Promise<void> {
    return pause(this.timers, delayMs, signal, listen);
  }
}

/** Leaves room for the other headers of an internal call. W3C Trace Context asks for at least 512 characters. */
const traceHeaderLengthMax = 4_096;

/**
 * Returns the headers to forward: the authenticated caller and W3C trace context, and nothing else that the client sent.
 * If the call has a span here, that span becomes the parent.
 * Tracing must never fail a call, so tabs, which gRPC metadata forbids, become spaces, and any other unusable value is not forwarded.
 */
export function forwardedHeaders(context: Pick<RawContext, 'header' | 'values'>): Record<string, string> {
  const headers = callerHeaders(rightsOf(context));
  for (const name of ['traceparent', 'tracestate']) {
    const value = context.header(name)?.replaceAll('\t', ' ').trim();
    if (value !== undefined && value.length <= traceHeaderLengthMax && /^[ -~]+$/.test(value)) headers[name] = value;
  }
  const span = spanOf(context);
  return span === undefined ? headers : { ...headers, ...span.headers };
}
