/**
 * One SubscribeKeys stream. A response is built only when the caller takes it, and only from the readers that have something, so
 * neither other users' records nor other partitions cost it anything.
 */

import { UnreadableFrameError } from '@fleetmq/record';
import type { RawContext, RawMessage } from '@fleetmq/rpc';
import { isThrottled, rightsOf } from '@fleetmq/security/gate';
import { isScoped } from '@fleetmq/security/internal';
import { assert, DomainError, type Timer, whenAborted } from '@fleetmq/shared';
import { type KeySelection, nextSlice } from '@fleetmq/shared/internal';
import { valueAgeMaxMs } from '../../domain/cache-age.ts';
import type { Block, KeyedRecord } from '../../domain/keys/block.ts';
import { errorResult, fetchLayout, joinAnswer } from '../../wire/entries.ts';
import { withResumeOffset } from '../../wire/fetch.ts';
import {
  encodeDeniedKeys,
  encodePartitionCount,
  encodeResultHead,
  type KeySubscriptionRequest,
} from '../../wire/keys.ts';
import { nextHeartbeatAtMs, type Pacer } from '../pacer.ts';
import { type Borrower, blocksPerTurn } from './cached-blocks.ts';
import type { KeyBlocks } from './key-blocks.ts';
import type { KeyCall } from './key-calls.ts';
import type { KeyFeed, Subscriber } from './key-feed.ts';
import type { KeyFeeds } from './key-feeds.ts';
import { KeyReader, type ReaderOwner } from './key-reader.ts';

/** With the record that exceeds it, a response still fits in a message. */
const responseBytes = 48 * 1024;
const ended = new DomainError('CANCELLED', 'the subscription has ended');

export class KeySubscription implements Subscriber, ReaderOwner, Disposable {
  readonly blocks: KeyBlocks;
  readonly selection: KeySelection;
  readonly owner: string | undefined;
  readonly charge: Borrower['charge'];
  readonly #topic: string;
  /** Fixed at the start, because the time that passes after that is the caller's share of `delete.retention.ms`. */
  readonly #oldestMs: number;
  readonly #context: RawContext;
  readonly #pacer: Pacer;
  readonly #readers = new Map<number, KeyReader>();
  readonly #ready = new Set<KeyReader>();
  readonly #stops: (() => void)[];
  /** Until the first response has reported them. */
  #deniedKeys: readonly string[];
  #closing: AbortController | undefined;
  #heartbeatTimer: Timer | undefined;
  #isHeartbeatDue = true;
  #isOver = false;
  #failure: DomainError | undefined;
  #resume: (() => void) | undefined;

  constructor(feeds: KeyFeeds, call: KeyCall<KeySubscriptionRequest>) {
    const { request, topic, context, charge, membership } = call;
    const { image, clock, timers } = feeds.upstreams;
    this.blocks = feeds.blocks;
    this.selection = request.selection;
    this.owner = call.owner;
    this.charge = charge;
    this.#topic = topic.name;
    this.#oldestMs = clock.monotonicMs() - valueAgeMaxMs(image, topic.name);
    this.#deniedKeys = call.deniedKeys;
    this.#context = context;
    const numbers = request.partitions.map(({ partition }) => partition);
    const hasScope = isScoped(rightsOf(context));
    this.#pacer = hasScope ? feeds.pacers.scoped : feeds.pacers.general;
    const unsubscribe = feeds.subscribe(topic, numbers, this, hasScope);
    for (const { partition, offset, awaitedOffset } of request.partitions) {
      const feed = feeds.feedOf({ topicId: topic.topicId, partition }) as KeyFeed;
      const reader = new KeyReader(this, feed, offset, awaitedOffset);
      this.#readers.set(partition, reader);
      this.#ready.add(reader);
    }
    const end = (): void => {
      this.#isOver = true;
      this.#wake();
    };
    this.#scheduleHeartbeat(request.heartbeatMs);
    const expiry = timers.after(request.maxAgeMs, end);
    const signals = [context.signal, context.draining];
    this.#isOver = signals.some(({ aborted }) => aborted);
    const listeners = signals.map((signal) => whenAborted(signal, end));
    this.#stops = [unsubscribe, () => this.#heartbeatTimer?.cancel(), () => expiry.cancel(), ...listeners];
    // The caller subscribes again, and is then checked again.
    if (membership !== undefined) this.#stops.push(membership.watch(end));
  }

  /** Aborts when the subscription ends. Most never load a block, and need none. */
  get signal(): AbortSignal {
    this.#closing ??= new AbortController();
    return this.#closing.signal;
  }

  /** Returns the next response, or undefined if the subscription has ended. */
  async next(): Promise<RawMessage | undefined> {
    while (!this.#isOver && this.#readers.size > 0) {
      if (this.#failure !== undefined) throw this.#failure;
      if (this.#deniedKeys.length > 0) return this.#reportDenied();
      if (isThrottled(this.#context)) return [];
      const pieces = this.#ready.size > 0 ? this.#readReady() : [];
      if (pieces.length > 0) return pieces;
      if (this.#isHeartbeatDue) return this.#heartbeat();
      if (this.#ready.size > 0) await nextSlice(this.blocks.deps.upstreams.timers);
      else await this.#woken();
    }
    return undefined;
  }

  mayUse({ readAtMs }: Block): boolean {
    return readAtMs >= this.#oldestMs;
  }

  schedule(reader: KeyReader): void {
    this.#ready.add(reader);
    this.#wake();
  }

  onRecord(partition: number, { offset }: KeyedRecord): void {
    this.#readers.get(partition)?.holdAt(offset);
  }

  onRestart(partition: number): void {
    const reader = this.#readers.get(partition);
    reader?.holdAt(reader.position);
  }

  onTopicChange(error: DomainError | undefined): void {
    this.#failure ??= error;
    this.#isHeartbeatDue = true;
    this.#wake();
  }

  [Symbol.dispose](): void {
    this.#closing?.abort(ended);
    for (const stop of this.#stops) stop();
    for (const reader of this.#readers.values()) reader.close();
  }

  #scheduleHeartbeat(intervalMs: number): void {
    const { clock, timers } = this.blocks.deps.upstreams;
    const nowMs = clock.monotonicMs();
    this.#heartbeatTimer = timers.after(nextHeartbeatAtMs(nowMs, intervalMs) - nowMs, () => {
      this.#scheduleHeartbeat(intervalMs);
      this.onTopicChange(undefined);
    });
  }

  #wake(): void {
    if (this.#resume !== undefined) this.#pacer.run(this.#resume);
    this.#resume = undefined;
  }

  #woken(): Promise<void> {
    return new Promise((resolve) => {
      this.#resume = resolve;
    });
  }

  /** A reader that has more schedules itself after the others. */
  #readReady(): Uint8Array[] {
    const pieces: Uint8Array[] = [];
    const allowance = { bytes: responseBytes, blocks: blocksPerTurn(this.selection) };
    for (const reader of this.#ready) {
      if (allowance.bytes <= 0 || allowance.blocks <= 0) break;
      this.#ready.delete(reader);
      const before = allowance.bytes;
      const records = reader.read(allowance);
      if (records.length > 0 || reader.isAwaited) pieces.push(...report(reader, before - allowance.bytes), ...records);
      if (!reader.hasEnded) continue;
      if (reader.position > reader.reported) pieces.push(...report(reader, 0));
      pieces.push(...failureOf(reader));
      reader.close();
      this.#readers.delete(reader.feed.log.partition);
    }
    return pieces;
  }

  #reportDenied(): Uint8Array {
    const response = encodeDeniedKeys(this.#deniedKeys);
    this.#deniedKeys = [];
    return response;
  }

  #heartbeat(): Uint8Array[] {
    this.#isHeartbeatDue = false;
    const pieces = [
      encodePartitionCount(this.blocks.deps.upstreams.image.topicByName(this.#topic)?.partitionCount ?? 0),
    ];
    for (const reader of this.#readers.values()) {
      pieces.push(...(reader.position > reader.reported ? report(reader, 0) : failureOf(reader)));
    }
    return pieces;
  }
}

function report(reader: KeyReader, recordBytes: number): Uint8Array[] {
  const { feed, position } = reader;
  assert(position >= reader.reported, 'the position of a reader of keys has moved backward');
  reader.reported = position;
  return encodeResultHead(feed.place, position, Math.max(position, feed.tail?.to ?? 0), recordBytes);
}

function failureOf({ feed, failure = feed.failure }: KeyReader): readonly Uint8Array[] {
  if (failure === undefined) return [];
  const result = errorResult(feed.log, failure, fetchLayout);
  const canSkip = failure instanceof UnreadableFrameError;
  return joinAnswer([canSkip ? withResumeOffset(result, failure.resumeOffset) : result], fetchLayout);
}
