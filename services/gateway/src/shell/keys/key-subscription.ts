/**
 * One subscription to keys. An update is built only when the caller takes it, and only from the readers that have something, so
 * neither other users' records nor other partitions cost it anything.
 */

import {
  assert,
  DomainError,
  type KeySelection,
  nextSlice,
  type Pacer,
  type Timer,
  whenAborted,
} from '@fleetmq/shared';
import { valueAgeMaxMs } from '../../domain/cache-age.ts';
import { nextHeartbeatAtMs } from '../../domain/heartbeat-time.ts';
import type { Block, KeyedRecord } from '../../domain/keys/block.ts';
import { LoadWindow } from '../../domain/keys/load-window.ts';
import type { KeyStart, KeySubscriptionRequest, KeyUpdate, PartitionUpdate } from '../../wire/keys.ts';
import { type Borrower, blocksPerTurn } from './cached-blocks.ts';
import type { KeyBlocks } from './key-blocks.ts';
import type { KeyCall } from './key-calls.ts';
import type { KeyFeed, Subscriber } from './key-feed.ts';
import type { KeyFeeds } from './key-feeds.ts';
import { KeyReader, type ReaderOwner } from './key-reader.ts';

/** With the record that exceeds it, a response still fits in a message. */
const responseBytes = 48 * 1024;
/** Rests end together, because waking the process for each costs more than its update. */
const restStepMs = 10;
const ended = new DomainError('CANCELLED', 'the subscription has ended');

export class KeySubscription implements Subscriber, ReaderOwner, Disposable {
  readonly blocks: KeyBlocks;
  readonly loads: LoadWindow<KeyReader> = new LoadWindow();
  readonly selection: KeySelection;
  readonly owner: string | undefined;
  readonly charge: Borrower['charge'];
  readonly #topic: string;
  /** Fixed at the start, because the time that passes after that is the caller's share of `delete.retention.ms`. */
  readonly #oldestMs: number;
  readonly #pacer: Pacer;
  readonly #readers = new Map<number, KeyReader>();
  readonly #ready = new Set<KeyReader>();
  readonly #stops: (() => void)[];
  /** Until the first update has reported them. */
  #deniedKeys: readonly string[];
  #closing: AbortController | undefined;
  #heartbeatTimer: Timer | undefined;
  #restsUntilMs = 0;
  #restTimer: Timer | undefined;
  #isHeartbeatDue = true;
  #isOver = false;
  #failure: DomainError | undefined;
  #resume: (() => void) | undefined;

  constructor(feeds: KeyFeeds, call: KeyCall<KeySubscriptionRequest>) {
    const { request, topic, context, charge, membership, isScoped } = call;
    const { image, clock, timers } = feeds.upstreams;
    this.blocks = feeds.blocks;
    this.selection = request.selection;
    this.owner = call.owner;
    this.charge = charge;
    this.#topic = topic.name;
    this.#oldestMs = clock.monotonicMs() - valueAgeMaxMs(image, topic.name);
    this.#deniedKeys = call.deniedKeys;
    const { partitions, starts } = request;
    assert(starts.length === partitions.length, 'a subscription to keys has one start for each admitted partition');
    this.#pacer = isScoped ? feeds.pacers.scoped : feeds.pacers.general;
    const unsubscribe = feeds.subscribe(topic, partitions, this, isScoped);
    for (const [index, partition] of partitions.entries()) {
      const { offset, awaitedOffset } = starts[index] as KeyStart;
      const feed = feeds.feedOf({ topicId: topic.topicId, partition }) as KeyFeed;
      const reader = new KeyReader(this, feed, offset, awaitedOffset);
      this.#readers.set(partition, reader);
      this.#ready.add(reader);
    }
    const end = (): void => this.end();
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

  get isOver(): boolean {
    return this.#isOver || this.#readers.size === 0;
  }

  /** Returns the next update, or undefined if the subscription has ended. */
  async next(): Promise<KeyUpdate | undefined> {
    while (!this.isOver) {
      const update = this.#poll();
      if (update !== undefined) return update;
      await new Promise<void>((resolve) => this.#whenReady(resolve));
    }
    return undefined;
  }

  /**
   * Passes each update to `take`, and resolves when the subscription has ended. The next update waits if `take` returns a promise.
   * Otherwise a new record reaches `take` without any promise or further turn of the event loop.
   */
  deliver(take: (update: KeyUpdate) => Promise<void> | undefined): Promise<void> {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const resume = (): void => {
      try {
        while (!this.isOver) {
          const update = this.#poll();
          const taking = update && take(update);
          if (update === undefined) this.#whenReady(resume);
          else if (taking === undefined) continue;
          else taking.then(resume, reject);
          return;
        }
        resolve();
      } catch (error) {
        reject(error);
      }
    };
    resume();
    return promise;
  }

  /** New records wake the caller only after this time, so that they share an update. A backlog is not delayed. */
  rest(durationMs: number): void {
    const untilMs = this.blocks.deps.upstreams.clock.monotonicMs() + durationMs;
    this.#restsUntilMs = Math.ceil(untilMs / restStepMs) * restStepMs;
  }

  end(): void {
    this.#isOver = true;
    this.#wake();
  }

  mayUse({ readAtMs }: Block): boolean {
    return readAtMs >= this.#oldestMs;
  }

  schedule(reader: KeyReader): void {
    this.#ready.add(reader);
    if (this.#resume === undefined || this.#restTimer !== undefined) return;
    const { clock, timers } = this.blocks.deps.upstreams;
    const restMs = this.#restsUntilMs === 0 ? 0 : Math.ceil(this.#restsUntilMs - clock.monotonicMs());
    if (restMs > 0) this.#restTimer = timers.after(restMs, () => this.#wake());
    else this.#wake();
  }

  onRecord(partition: number, { offset }: KeyedRecord): void {
    this.#readers.get(partition)?.onRecord(offset);
  }

  onRestart(partition: number): void {
    this.#readers.get(partition)?.onRestart();
  }

  onTopicChange(error: DomainError | undefined): void {
    this.#failure ??= error;
    this.#isHeartbeatDue = true;
    this.#wake();
  }

  [Symbol.dispose](): void {
    this.#closing?.abort(ended);
    this.#restTimer?.cancel();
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
    this.#restTimer?.cancel();
    this.#restTimer = undefined;
    if (this.#resume !== undefined) this.#pacer.run(this.#resume);
    this.#resume = undefined;
  }

  #whenReady(resume: () => void): void {
    if (this.#ready.size > 0) void Promise.resolve(nextSlice(this.blocks.deps.upstreams.timers)).then(resume);
    else this.#resume = resume;
  }

  #poll(): KeyUpdate | undefined {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#deniedKeys.length > 0) return this.#reportDenied();
    const partitions = this.#ready.size > 0 ? this.#readReady() : [];
    if (partitions.length > 0) return { partitions };
    return this.#isHeartbeatDue ? this.#heartbeat() : undefined;
  }

  /** A reader that has more schedules itself after the others. */
  #readReady(): PartitionUpdate[] {
    const updates: PartitionUpdate[] = [];
    const allowance = { bytes: responseBytes, blocks: blocksPerTurn(this.selection) };
    for (const reader of this.#ready) {
      if (allowance.bytes <= 0 || allowance.blocks <= 0) break;
      this.#ready.delete(reader);
      const records = reader.read(allowance);
      if (records.length > 0 || reader.isAwaited) updates.push(report(reader, records));
      if (!reader.hasEnded) continue;
      if (reader.position > reader.reported) updates.push(report(reader, []));
      updates.push(...failureOf(reader));
      reader.close();
      this.#readers.delete(reader.feed.log.partition);
    }
    if (this.loads.hasDeferred) for (const reader of this.loads.takeDeferred()) reader.resume();
    return updates;
  }

  #reportDenied(): KeyUpdate {
    const deniedKeys = this.#deniedKeys;
    this.#deniedKeys = [];
    return { partitions: [], deniedKeys };
  }

  #heartbeat(): KeyUpdate {
    this.#isHeartbeatDue = false;
    const partitionCount = this.blocks.deps.upstreams.image.topicByName(this.#topic)?.partitionCount ?? 0;
    const partitions = [...this.#readers.values()].flatMap((reader) =>
      reader.position > reader.reported ? report(reader, []) : failureOf(reader),
    );
    return { partitions, partitionCount };
  }
}

function report(reader: KeyReader, records: readonly Uint8Array[]): PartitionUpdate {
  const { feed, position } = reader;
  assert(position >= reader.reported, 'the position of a reader of keys has moved backward');
  reader.reported = position;
  return { log: feed.log, place: feed.place, records, position, end: Math.max(position, feed.tail?.to ?? 0) };
}

function failureOf({ feed, failure = feed.failure, hasEnded }: KeyReader): PartitionUpdate[] {
  return failure === undefined ? [] : [{ log: feed.log, failure, hasEnded }];
}
