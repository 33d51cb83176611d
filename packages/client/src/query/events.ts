/** A feed of matching records and cluster events, over `StreamingService.Subscribe`. */
import { queryPart } from './on-demand.ts';
import { checkEventsOptions, type EventsOptions } from './options.ts';
import type { FeedEvent } from './read-events.ts';
import { ResumePoint } from './resume-point.ts';
import { type StreamDeps, StreamLifetime } from './stream-lifetime.ts';

/**
 * An event feed that `client.events` created. A `for await` loop over it yields new records and changes in the cluster.
 * It starts when it is first read, can be read once, and runs until the loop is left or the feed is closed. After a
 * lost gateway or an expired token, its records resume without a gap or a duplicate.
 */
export class EventFeed<Key = Uint8Array, Value = Uint8Array>
  implements AsyncIterable<FeedEvent<Key, Value>>, AsyncDisposable
{
  readonly #options: EventsOptions<Key, Value>;
  readonly #point: ResumePoint;
  readonly #stream: StreamLifetime;

  constructor(options: EventsOptions<Key, Value>, deps: StreamDeps) {
    this.#options = checkEventsOptions(options, deps.ports);
    this.#point = new ResumePoint('cursor', this.#options.cursor);
    this.#stream = new StreamLifetime(this.#options, deps, true);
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
    yield* code.readEvents(this.#stream, this.#point, this.#options);
  }
}
