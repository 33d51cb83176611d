/**
 * Decides which partitions share requests and the limit on requests in flight. Through a gateway all of them normally do,
 * which saves CPU time, but a response waits for the slowest of its partitions.
 *
 * After a late request, the producer therefore refreshes the metadata and keeps leaders apart for a while. It abandons late
 * calls that span several leaders, and retries their batches. Without idempotence that could duplicate records, so such a
 * producer always keeps leaders apart.
 */

import { BusyMap, DomainError, type Timer } from '@fleetmq/shared';
import type { Channel } from '../rpc/channel.ts';
import { lateMs, type Metadata } from '../rpc/metadata.ts';
import type { PartitionRef } from '../rpc/offsets.ts';
import { Pace } from './pace.ts';
import type { CarriedRequest } from './request-dispatcher.ts';

export interface Destination {
  /** A leader's channel changes if only another gateway can reach it. */
  channel: Channel;
  /** The requests in flight, each with the time at which it was sent. */
  readonly requests: BusyMap<CarriedRequest, number>;
  readonly pace: Pace;
  /** Aborts their unary calls. */
  calls: AbortController;
}

/** Leaders stay apart for this long after the last late request. */
const apartMs = 30_000;

export class Destinations {
  readonly #metadata: Metadata;
  readonly #isIdempotent: boolean;
  readonly #refresh: (topic: string) => void;
  /** Keyed by leader ID while a gateway's leaders are kept apart, and otherwise by channel. */
  readonly #known = new Map<Channel | number, Destination>();
  #timer: Timer | undefined;
  #apartUntilMs = Number.NEGATIVE_INFINITY;

  constructor(metadata: Metadata, isIdempotent: boolean, refresh: (topic: string) => void) {
    this.#metadata = metadata;
    this.#isIdempotent = isIdempotent;
    this.#refresh = refresh;
  }

  /** Returns undefined if the partition has no route. */
  of(target: PartitionRef, nowMs: number): Destination | undefined {
    const channel = this.#metadata.route(target.topic, target.partition);
    if (channel === undefined) return undefined;
    const isApart = !this.#isIdempotent || nowMs < this.#apartUntilMs;
    const key = this.#metadata.viaGateway && isApart ? this.#metadata.leaderOf(target) : channel;
    if (!this.#known.has(key)) {
      const pace = new Pace(this.#known.get(channel)?.pace);
      this.#known.set(key, { channel, requests: new BusyMap(), pace, calls: new AbortController() });
    }
    const destination = this.#known.get(key) as Destination;
    destination.channel = channel;
    return destination;
  }

  noteSent(destination: Destination, request: CarriedRequest, nowMs: number): void {
    destination.pace.onSent(nowMs, destination.requests.size === 0);
    destination.requests.set(request, nowMs);
    if (this.#metadata.viaGateway) this.#checkLater();
  }

  close(reason: DomainError): void {
    this.#timer?.cancel();
    for (const { calls } of this.#known.values()) calls.abort(reason);
  }

  #checkLater(): void {
    this.#timer ??= this.#metadata.ports.timers.after(lateMs, () => this.#check());
  }

  #check(): void {
    this.#timer = undefined;
    const nowMs = this.#metadata.ports.clock.monotonicMs();
    const topics = new Set<string>();
    for (const destination of this.#known.values()) {
      if (destination.requests.size > 0) this.#checkLater();
      const late = [...destination.requests].flatMap(([request, sentMs]) => (nowMs - sentMs >= lateMs ? request : []));
      for (const { queue } of late.flatMap(({ parts }) => parts)) topics.add(queue.topic);
      if (!this.#isIdempotent || !late.some((request) => this.#spansLeaders(request))) continue;
      const text = 'a request for several leaders was late, so its batches are retried separately';
      destination.calls.abort(new DomainError('NOT_AVAILABLE', text, { outcomeUnknown: true }));
      destination.calls = new AbortController();
    }
    if (topics.size > 0) this.#apartUntilMs = nowMs + apartMs;
    for (const topic of topics) this.#refresh(topic);
  }

  #spansLeaders({ parts, signal }: CarriedRequest): boolean {
    return !signal.aborted && new Set(parts.map(({ queue }) => this.#metadata.leaderOf(queue))).size > 1;
  }
}
