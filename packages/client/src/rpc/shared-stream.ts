/**
 * Carries a set of feeds on one stream. `fetch` cannot send on an open stream, so a change of the set reopens it, once per burst.
 * A feed that has had a response then ends as if the server had ended it, and its consumer subscribes again at its own offsets.
 * Any other is sent again as it is. A single feed is sent as an ordinary call, which costs the gateway less.
 *
 * No feed may hold up the others. One whose reader falls behind ends in the same way, and rejoins when that has caught up.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { FeedService } from '@fleetmq/gen/client/feeds';
import { DomainError, fromErrorResponse, type Timer, whenAborted } from '@fleetmq/shared';
import { feedsPerStreamMax } from '@fleetmq/shared/internal';
import { encodeRequest } from './channel.ts';
import { toClientError } from './errors.ts';
import { Feed, type FeedRequest } from './feed.ts';
import type { Handlers } from './interceptor.ts';
import type { ClientPorts } from './ports.ts';
import type { StreamPath } from './stream-path.ts';

export interface SharedStreamDeps {
  readonly ports: Pick<ClientPorts, 'clock' | 'timers'>;
  readonly path: StreamPath;
  readonly open: Handlers['stream'];
  /** Whether another stream would have to take turns with those of other tabs. */
  readonly isCrowded: () => boolean;
  /** The number of lookups that have not ended. Most lead to a new feed. */
  readonly pendingLookups: () => number;
}

/** One request to the gateway. */
interface Attempt {
  readonly abort: AbortController;
  /** The feeds that the gateway is running, by ID. Some may have ended here. */
  readonly feeds: Map<number, Feed>;
  /** When its first bytes arrived, or until then when it was sent. */
  sinceMs: number;
  heardAtMs: number;
  hasData: boolean;
  /** Whether part of a message has arrived. On a slow link, reopening could keep it from ever being complete. */
  isMidMessage: boolean;
  isWaitingForReader: boolean;
}

const { openFeeds } = FeedService.method;
/** Half of nginx's default limit. */
const requestBytesMax = 512 * 1024;
/** A reader with more unread bytes than this must take half of them within `catchUpMs`. */
const unreadBytesMax = 2 * 1024 * 1024;
const catchUpMs = 100;
/** A burst is over after a pause that grows with its size. */
const burst = { pauseMs: 10, perChangeMs: 5, pauseMaxMs: 200, maxMs: 1000 };
/** While a page is loading many feeds, the stream is reopened only when their number has doubled, or after `maxMs`. */
const loading = { lookupsMin: 3, checkMs: 100, maxMs: 3000 };
/** How long a stream stays open at least: longer if reopening costs more, or only serves a feed that keeps failing. */
const hold = { perFeedMs: 2, maxMs: 1000 };
/** The gateway sends a heartbeat every 20 s. */
const silenceMaxMs = 35_000;
const tickMs = 500;
/** A poll is short if other tabs need its connection, or if the client is waiting to learn that an outage is over. */
const pollMs = { idle: 25_000, crowded: 1000, afterFailure: 2500 };

export class SharedStream {
  readonly #deps: SharedStreamDeps;
  /** The feeds that have not ended, oldest first. */
  readonly #feeds = new Set<Feed>();
  #requestBytes = 0;
  /** That of the newest feed. All belong to one session, whose later tokens replace the earlier ones. */
  #token: string | undefined;
  #attempt: Attempt | undefined;
  #hasFailed = false;
  #changes: { readonly sinceMs: number; count: number; holdMs: number; isDue: boolean } | undefined;
  #timer: Timer | undefined;
  #reportedAtMs = Number.NEGATIVE_INFINITY;

  constructor(deps: SharedStreamDeps) {
    this.#deps = deps;
  }

  hasRoomFor({ request }: FeedRequest): boolean {
    const { size } = this.#feeds;
    return size === 0 || (size < feedsPerStreamMax && this.#requestBytes + request.value.length <= requestBytesMax);
  }

  async *run(wanted: FeedRequest): AsyncGenerator<Uint8Array> {
    const { signal, token } = wanted.call;
    const feed = new Feed(wanted);
    // This must not depend on the generator being resumed: a consumer with a full buffer leaves it suspended.
    const unlink = signal && whenAborted(signal, () => this.#leave(feed));
    this.#feeds.add(feed);
    this.#requestBytes += wanted.request.value.length;
    this.#token = token;
    this.#noteChange(feed);
    try {
      yield* feed.responses();
    } finally {
      unlink?.();
      this.#leave(feed);
    }
  }

  /** Replaces the open request now. */
  reopen(): void {
    const attempt = this.#attempt;
    if (attempt === undefined) return;
    this.#attempt = undefined;
    attempt.abort.abort();
    for (const feed of attempt.feeds.values()) if (feed.hasResponded) this.#end(feed);
    this.#changes = undefined;
    this.#clearTimer();
    this.#noteChange();
  }

  #end(feed: Feed, error?: DomainError): void {
    if (this.#feeds.delete(feed)) this.#requestBytes -= feed.wanted.request.value.length;
    feed.end(error);
  }

  #leave(feed: Feed): void {
    if (feed.hasEnded) return;
    this.#end(feed);
    const isUnused = [...(this.#attempt?.feeds.values() ?? [])].every(({ hasEnded }) => hasEnded);
    if (isUnused) this.reopen();
    this.#noteChange(feed);
  }

  #noteChange(feed?: Feed): void {
    const { timers } = this.#deps.ports;
    const attempt = this.#attempt;
    const nowMs = this.#nowMs;
    if (attempt === undefined) {
      if (this.#feeds.size > 0) this.#timer ??= timers.after(0, () => this.#start());
      return;
    }
    this.#changes ??= { sinceMs: nowMs, count: 0, holdMs: hold.maxMs, isDue: false };
    const changes = this.#changes;
    if (!feed?.isRetry) changes.holdMs = Math.min(changes.holdMs, hold.perFeedMs * attempt.feeds.size);
    const pauseMs = Math.min(burst.pauseMaxMs, burst.pauseMs + burst.perChangeMs * changes.count++);
    const burstEndMs = Math.min(nowMs + pauseMs, changes.sinceMs + burst.maxMs);
    this.#applyAfter(attempt, Math.max(burstEndMs, attempt.sinceMs + changes.holdMs) - nowMs);
  }

  #applyAfter(attempt: Attempt, delayMs: number): void {
    this.#clearTimer();
    this.#timer = this.#deps.ports.timers.after(Math.max(0, delayMs), () => this.#applyChanges(attempt));
  }

  #applyChanges(attempt: Attempt): void {
    this.#clearTimer();
    const running = [...attempt.feeds.values()];
    const isCurrent = running.length === this.#feeds.size && running.every(({ hasEnded }) => !hasEnded);
    const changes = this.#changes;
    if (isCurrent || changes === undefined) {
      this.#changes = undefined;
      return;
    }
    const isLoading = this.#deps.pendingLookups() >= loading.lookupsMin && this.#feeds.size < 2 * running.length;
    changes.isDue = !isLoading || this.#nowMs - changes.sinceMs >= loading.maxMs;
    const isReceiving = attempt.isMidMessage && this.#nowMs - attempt.heardAtMs < hold.maxMs;
    if (changes.isDue && !isReceiving) {
      this.reopen();
      return;
    }
    this.#reportLife();
    this.#applyAfter(attempt, loading.checkMs);
  }

  #clearTimer(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }

  #start(): void {
    this.#clearTimer();
    if (this.#feeds.size === 0) return;
    const nowMs = this.#nowMs;
    // If the gateway has to refuse some, it refuses the same ones again.
    const feeds = [...this.#feeds].sort((a, b) => Number(a.isRetry) - Number(b.isRetry));
    this.#attempt = {
      abort: new AbortController(),
      feeds: new Map(feeds.map((feed, index) => [index + 1, feed])),
      sinceMs: nowMs,
      heardAtMs: nowMs,
      hasData: false,
      isMidMessage: false,
      isWaitingForReader: false,
    };
    void this.#read(this.#attempt);
  }

  /** Never rejects. */
  async #read(attempt: Attempt): Promise<void> {
    const { path, open, isCrowded } = this.#deps;
    const { feeds, abort } = attempt;
    const first = feeds.get(1) as Feed;
    // A turn lasts until the first response, which OpenFeeds sends at once.
    const alone = feeds.size === 1 && !path.isBuffered && !isCrowded() ? first.wanted.alone : undefined;
    const token = this.#token;
    const watch = path.watch(token, abort.signal);
    const onData = (bytes?: number): void => {
      if (bytes !== undefined) watch(bytes);
      this.#hear(attempt, bytes !== undefined);
    };
    const call = { signal: abort.signal, token, onData };
    const ticks = alone ? undefined : this.#tick(attempt);
    let error: DomainError | undefined;
    try {
      for await (const bytes of open(alone ? { ...alone, call } : { ...this.#requestOf(attempt), call })) {
        if (abort.signal.aborted) break;
        this.#hasFailed = false;
        attempt.isMidMessage = false;
        if (alone) first.push(bytes);
        const feed = alone ? first : this.#receive(attempt, bytes);
        if (this.#changes?.isDue) this.#applyChanges(attempt);
        if (feed !== undefined && feed.bytes > (alone ? 0 : unreadBytesMax)) await this.#awaitReader(attempt, feed);
      }
    } catch (thrown) {
      error = toClientError(thrown);
    }
    ticks?.cancel();
    const isUnserved = !alone && error !== undefined && (await path.noteRefusal(error, token));
    if (this.#attempt !== attempt) return;
    if (isUnserved) {
      // An empty message is a valid response without news, so each caller repeats its call, now on its own.
      for (const feed of this.#feeds) feed.push(new Uint8Array());
      for (const feed of this.#feeds) this.#end(feed);
    } else if (alone || error !== undefined || !attempt.hasData) {
      this.#hasFailed = error !== undefined;
      for (const feed of feeds.values()) this.#end(feed, error);
    }
    this.reopen();
  }

  #requestOf({ feeds }: Attempt) {
    const { path, isCrowded } = this.#deps;
    const calls = [...feeds.values()].map(({ wanted }) => ({ request: wanted.request }));
    let maxWaitMs = 0;
    if (path.isBuffered) maxWaitMs = this.#hasFailed ? pollMs.afterFailure : pollMs.idle;
    if (path.isBuffered && isCrowded()) maxWaitMs = pollMs.crowded;
    return { method: openFeeds, message: encodeRequest(openFeeds.input, { calls, maxWaitMs }) };
  }

  /** Returns the feed that got a message. */
  #receive({ feeds }: Attempt, bytes: Uint8Array): Feed | undefined {
    const { id, message, ended, error } = fromBinary(openFeeds.output, bytes);
    const feed = feeds.get(id);
    if (!ended) {
      // A view would keep the whole chunk, with other feeds' messages, for as long as a slow reader keeps this one.
      feed?.push(message.slice());
      return feed;
    }
    feeds.delete(id);
    if (feed !== undefined) this.#end(feed, error && fromErrorResponse(error));
    return undefined;
  }

  async #awaitReader(attempt: Attempt, feed: Feed): Promise<void> {
    const isShared = attempt.feeds.size > 1;
    const timer = isShared ? this.#deps.ports.timers.after(catchUpMs, () => this.#leave(feed)) : undefined;
    attempt.isWaitingForReader = true;
    await feed.drained(isShared ? unreadBytesMax / 2 : 0);
    attempt.isWaitingForReader = false;
    attempt.heardAtMs = this.#nowMs;
    timer?.cancel();
  }

  /** Ends a silent stream. A long poll is silent by design, so it reports signs of life to its feeds' own watchdogs. */
  #tick(attempt: Attempt): Timer {
    const { path, ports } = this.#deps;
    return ports.timers.every(tickMs, () => {
      if (path.isBuffered) this.#reportLife();
      if (attempt.isWaitingForReader || this.#nowMs - attempt.heardAtMs < silenceMaxMs) return;
      const text = `the stream from ${path.address} was silent for ${silenceMaxMs} ms`;
      attempt.abort.abort(new DomainError('NOT_AVAILABLE', text, { outcomeUnknown: true }));
    });
  }

  /** Without `hasBytes`, the stream is waiting for its turn. */
  #hear(attempt: Attempt, hasBytes: boolean): void {
    attempt.heardAtMs = this.#nowMs;
    if (hasBytes && !attempt.hasData) attempt.sinceMs = attempt.heardAtMs;
    attempt.hasData ||= hasBytes;
    attempt.isMidMessage = hasBytes && !attempt.isWaitingForReader;
    this.#reportLife();
  }

  #reportLife(): void {
    if (this.#feeds.size > 1 && this.#nowMs - this.#reportedAtMs < tickMs / 2) return;
    this.#reportedAtMs = this.#nowMs;
    for (const feed of this.#feeds) feed.wanted.call.onData?.();
  }

  get #nowMs(): number {
    return this.#deps.ports.clock.monotonicMs();
  }
}
