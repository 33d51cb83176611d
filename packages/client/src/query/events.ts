/** A feed of matching records and cluster events, over `StreamingService.Subscribe`. */
import type { Event } from '@fleetmq/gen/streaming/stream';
import { durationMs } from '../rpc/errors.ts';
import { queryPart } from './on-demand.ts';
import { checkEventsOptions, type EventsOptions } from './options.ts';
import { ReconnectingStream, type StreamDeps } from './reconnecting-stream.ts';
import { QueryRecord } from './record.ts';
import { ResumePoint } from './resume-point.ts';

/** What an event feed yields. */
export type FeedEvent<Key = Uint8Array, Value = Uint8Array> =
  /**
   * The feed has started or resumed. Cluster events are not replayed, so this is the moment to load, or reload, the
   * state that they update.
   */
  | { readonly type: 'connected'; readonly isReconnect: boolean }
  /** A record that matches the filter. */
  | { readonly type: 'record'; readonly record: QueryRecord<Key, Value> }
  /** A change in the cluster, such as `topic_created`. The query language reference lists each kind and its details. */
  | {
      readonly type: 'cluster';
      readonly kind: string;
      readonly detail: Readonly<Record<string, unknown>>;
      readonly timestampMs: number;
    }
  /** Records were left out, because of `recordsPerSecondMax` or because they were deleted before they could be read. */
  | { readonly type: 'skipped'; readonly count: number }
  /** The filter failed for some records, for example because a field is missing. */
  | { readonly type: 'failed'; readonly count: number; readonly firstFailure: string };

/**
 * An event feed that `client.events` created. It starts when it is first read, can be read once, and runs until the
 * loop is left or the feed is closed. After a lost gateway or an expired token, its records resume without a gap or a
 * duplicate.
 */
export class EventFeed<Key = Uint8Array, Value = Uint8Array>
  implements AsyncIterable<FeedEvent<Key, Value>>, AsyncDisposable
{
  readonly #options: EventsOptions<Key, Value>;
  readonly #clientId: string;
  readonly #point: ResumePoint;
  readonly #stream: ReconnectingStream;

  constructor(options: EventsOptions<Key, Value>, deps: StreamDeps) {
    this.#options = checkEventsOptions(deps, options);
    this.#clientId = deps.clientId;
    this.#point = new ResumePoint('cursor', this.#options.cursor);
    this.#stream = new ReconnectingStream(this.#options, deps, true);
  }

  /**
   * Continues exactly after the last delivered record when passed as the option `cursor`, in any process and at any
   * gateway. It is undefined until the feed has connected.
   */
  get cursor(): string | undefined {
    return this.#point.toText();
  }

  /**
   * Yields the events as they happen.
   *
   * @throws INVALID_REQUEST for a mistake in the filter, TOPIC_NOT_FOUND, UNAUTHORIZED or LIMIT_EXCEEDED.
   * @throws NOT_AVAILABLE if no gateway is reachable for `unavailableTimeoutMs`.
   * @throws CANCELLED if the signal aborts.
   */
  [Symbol.asyncIterator](): AsyncIterator<FeedEvent<Key, Value>> {
    return this.#stream.run(this.#events(), false);
  }

  /** Ends the feed. Its loop ends normally. */
  close(): Promise<void> {
    this.#stream.close();
    return Promise.resolve();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async *#events(): AsyncGenerator<FeedEvent<Key, Value>, void> {
    const code = await this.#stream.load(queryPart);
    if (code === undefined) return;
    let isNewStream = false;
    let connections = 0;
    const events = this.#stream.messages({
      method: code.StreamingService.method.subscribe,
      canResume: () => true,
      nextRequest: (isNextTurn) => {
        // Between turns, only cluster events can be missed.
        isNewStream ||= !isNextTurn || Boolean(this.#options.cluster?.length);
        return code.encodeSubscription(this.#clientId, this.#options, this.#point.rewind());
      },
      decode: code.decodeEvent,
    });
    for await (const event of events) {
      const { skipped, failedRecords, firstFailure } = event;
      // The counts come first, so that the cursor never passes a record before it has been delivered.
      if (skipped > 0n) yield { type: 'skipped', count: Number(skipped) };
      if (failedRecords > 0n) yield { type: 'failed', count: Number(failedRecords), firstFailure };
      const content = this.#contentOf(event);
      this.#point.advance(event.cursor);
      if (isNewStream) yield { type: 'connected', isReconnect: connections++ > 0 };
      isNewStream = false;
      if (content !== undefined) yield content;
    }
  }

  #contentOf({ kind }: Event): FeedEvent<Key, Value> | undefined {
    if (kind.case === 'cluster') {
      const { detail = {}, time } = kind.value;
      return { type: 'cluster', kind: kind.value.kind, detail, timestampMs: time ? Math.floor(durationMs(time)) : 0 };
    }
    if (kind.case !== 'record') return undefined;
    const record = new QueryRecord(kind.value, this.#options);
    // An older gateway sends all partitions.
    if (this.#options.partitions?.includes(record.partition) === false) return undefined;
    return this.#point.accept(record.topic, record.partition, record.offset) ? { type: 'record', record } : undefined;
  }
}
