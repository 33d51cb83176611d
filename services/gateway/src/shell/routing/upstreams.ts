/**
 * The gateway's access to brokers: it locates a partition's leader, connects to it, and waits for an update when the
 * metadata is stale. Subscriptions use separate connections with small buffers, so that a slow consumer holds little
 * memory here and never blocks other calls.
 */

import type { MetadataImage } from '@fleetmq/metadata';
import { isOfRevokedSubject } from '@fleetmq/metadata';
import type { LatestMetadata, MetadataWatch } from '@fleetmq/metadata/link';
import type { LaneTransport, RawContext } from '@fleetmq/rpc';
import { callerHeaders, rightsOf } from '@fleetmq/security/gate';
import type { MessageBudget } from '@fleetmq/shared';
import {
  type BackoffOptions,
  type BrokerId,
  type BufferPool,
  backoffMs,
  type Clock,
  DomainError,
  type ErrorName,
  isTopicName,
  type Lease,
  pause,
  type Random,
  type Timers,
  type TopicPartitionName,
} from '@fleetmq/shared';
import type { OnWrite } from '@fleetmq/shared/node';
import { spanOf } from '@fleetmq/telemetry';
import { brokersInService, isKnown, type Leader, type Location, locate } from '../../domain/locate.ts';

/** The maximum number of partitions that a broker accepts in one call or subscription. */
export const leaderEntriesMax = 1_000;

export interface RoutingPolicy {
  /**
   * Fails at once for a partition without a leader, instead of waiting for one. This is for callers whose other requests
   * would wait too, and that retry themselves. Default false.
   */
  readonly failsFast?: boolean | undefined;
}

export interface UpstreamsOptions {
  readonly watch: Pick<MetadataWatch, 'image' | 'onChange' | 'waitForVersion'>;
  readonly latest: Pick<LatestMetadata, 'reach'>;
  /** Returns the transport for calls other than subscriptions. */
  readonly transportAt: (url: string) => LaneTransport;
  readonly subscriptionTransportAt: (url: string) => LaneTransport;
  /** The pool in which these transports assemble large responses. By default, they allocate their own memory. */
  readonly buffers?: BufferPool | undefined;
  readonly onWrite?: OnWrite | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** See `Budgets.batches`. */
  readonly batchBudget: MessageBudget;
  /** The backoff between two attempts for a partition. Defaults to between 10 ms and 250 ms. */
  readonly backoff?: BackoffOptions;
}

export class Upstreams {
  readonly batchBudget: MessageBudget;
  readonly #options: UpstreamsOptions;
  readonly #stopping = new AbortController();
  #turn = 0;

  constructor(options: UpstreamsOptions) {
    this.batchBudget = options.batchBudget;
    this.#options = options;
  }

  /** Aborts before the connections close. Work that outlives its caller must end then, because `transportTo` throws afterward. */
  get stopped(): AbortSignal {
    return this.#stopping.signal;
  }

  stop(): void {
    this.#stopping.abort(new DomainError('SHUTTING_DOWN', 'the gateway has stopped'));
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

  /**
   * Refreshes the metadata if any of these partitions is unknown. Await this before reporting a partition as missing,
   * because it may just have been created through another node. It never rejects.
   */
  async lookFor(targets: Iterable<TopicPartitionName>): Promise<void> {
    for (const target of targets) {
      if (!isTopicName(target.topic) || isKnown(this.image, target)) continue;
      await this.#options.latest.reach();
      return;
    }
  }

  /** Resolves with whether the metadata now has every change that was acknowledged before this call. */
  reachLatest(): Promise<boolean> {
    return this.#options.latest.reach();
  }

  /** Returns the transport for calls other than subscriptions. Call this again for each operation. */
  transportTo(leader: Leader): LaneTransport {
    return this.#options.transportAt(leader.url);
  }

  subscriptionTo(leader: Leader): LaneTransport {
    return this.#options.subscriptionTransportAt(leader.url);
  }

  /** Whether the controllers have stopped hearing from this broker. */
  isFenced({ brokerId }: Leader): boolean {
    return this.image.broker(brokerId as BrokerId)?.state === 'fenced';
  }

  /** Returns the lease on a large message's buffer. Release it once the bytes have been sent. */
  leaseOf(message: Uint8Array): Lease | undefined {
    return this.#options.buffers?.leaseOf(message);
  }

  /** Returns the next value of a counter for round-robin choices. */
  nextTurn(): number {
    return this.#turn++ % 2 ** 30;
  }

  /** Returns the brokers in service, rotating which one comes first. */
  brokersInTurn(): Leader[] {
    const brokers = brokersInService(this.image);
    const first = brokers.length === 0 ? 0 : this.nextTurn() % brokers.length;
    return [...brokers.slice(first), ...brokers.slice(0, first)];
  }

  /** Calls `listener` after each metadata change, except that a revoked subject does not wake every stream. Returns a function that unsubscribes it. */
  onChange(listener: () => void): () => void {
    return this.#options.watch.onChange((events) => {
      if (!events.every(isOfRevokedSubject)) listener();
    });
  }

  /** Resolves when the metadata reaches this version, the timeout expires or the signal aborts. It never rejects. */
  async reachVersion(version: number, withinMs: number, signal: AbortSignal): Promise<void> {
    const late = new AbortController();
    const timer = this.timers.after(withinMs, () => late.abort());
    try {
      await this.#options.watch.waitForVersion(version, AbortSignal.any([signal, late.signal]));
    } catch {
      // The caller's response is valid at any version, so this wait is only best effort.
    } finally {
      timer.cancel();
    }
  }

  /** Waits for the backoff after attempt number `attempt`, or until the metadata changes. It never rejects. */
  async beforeRetry(attempt: number, boundMs: number, signal: AbortSignal): Promise<void> {
    const { random, backoff = { baseMs: 10, maxMs: 250 } } = this.#options;
    const delayMs = Math.min(boundMs, backoffMs(attempt, backoff, random));
    await this.pause(delayMs, signal, (wake) => this.onChange(wake));
  }

  /**
   * Resolves after `delayMs`, when the signal aborts, or when the callback given to `listen` is called. It never
   * rejects.
   */
  pause(delayMs: number, signal: AbortSignal, listen?: (wake: () => void) => () => void): Promise<void> {
    return pause(this.timers, delayMs, signal, listen);
  }
}

/** Leaves room for the other headers of an internal call. W3C Trace Context asks for at least 512 characters. */
const traceHeaderLengthMax = 4_096;

/**
 * Returns the headers to forward: the authenticated caller and W3C trace context, and nothing else that the client
 * sent. If the call has a span here, that span becomes the parent.
 *
 * Tracing must never fail a call, so tabs, which gRPC metadata forbids, become spaces, and any other unusable value is
 * not forwarded.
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
