/**
 * The state machine of a shared stream. `step` takes an event and returns the actions that `shared-stream.ts` or
 * `watch/watch.ts` performs. The transcripts in `testdata/` show it at work. All times are monotonic.
 *
 *     idle -> opening -> open <-> receiving     (each returns to idle when its request ends)
 *                \-> refused
 *
 * `fetch` cannot send on an open stream. A Watch can take a change of its feeds in a separate call, which is an update. Otherwise, or
 * if that fails, the change replaces the request. A feed that has had a response then ends as if the server had ended it, and its reader
 * joins again at its own position. Any other is sent again as it is.
 *
 * Invariants: at most one request, one update and one probe are in flight, and no feed is sent again after a response, which would
 * repeat records.
 */
import { assert, DomainError } from '@fleetmq/shared';

/** `receiving` has part of a message. `refused` waits for a probe to tell a blocked call from an outage. */
type Phase = 'idle' | 'opening' | 'open' | 'receiving' | 'refused';
/** A page is `polling` behind a proxy that buffers, and makes `separate` calls if OpenFeeds is not served. */
export type Path = 'streaming' | 'polling' | 'separate';
/** A single feed is sent `alone`, as an ordinary call, which costs the gateway less. */
export type Form = 'alone' | 'stream' | 'long-poll' | 'short-poll' | 'turn-poll';

/** A short poll outlasts a consumer's default heartbeat, which shows that an outage is over. */
export const pollMs: Partial<Record<Form, number>> = { 'long-poll': 25_000, 'short-poll': 2500, 'turn-poll': 1000 };

interface Member {
  readonly hasResponded: boolean;
  readonly isRetry: boolean;
  readonly canBeAlone?: boolean;
}

export interface Surroundings {
  /** Whether another stream would have to take turns with those of other tabs. */
  readonly isCrowded: () => boolean;
  /** Whether several lookups are pending. Most lead to a new feed. */
  readonly isLoading?: () => boolean;
}

/** A feed is `finished` by the gateway. `bytes` without a count means that the request is waiting for its turn. */
export type StreamEvent<Feed> =
  | { readonly kind: 'joined' | 'left' | 'finished'; readonly feed: Feed }
  | { readonly kind: 'bytes'; readonly count: number | undefined }
  | { readonly kind: 'message'; readonly takesUpdates?: boolean }
  | { readonly kind: 'updated'; readonly hasFailed: boolean }
  | { readonly kind: 'timer' }
  | { readonly kind: 'closed' | 'refused'; readonly error?: DomainError }
  | { readonly kind: 'probed'; readonly path: Path | undefined };

/** `end` cancels the request, and ends these feeds. `restart` makes the feeds' callers repeat their calls. */
export type StreamAction<Feed> =
  | { readonly kind: 'open'; readonly feeds: Feed[]; readonly form: Form }
  | { readonly kind: 'update'; readonly feeds: Feed[]; readonly removed: Feed[] }
  | { readonly kind: 'end'; readonly feeds: Feed[]; readonly error: DomainError | undefined }
  | { readonly kind: 'restart'; readonly feeds: Feed[] }
  | { readonly kind: 'probe' };

/** A change waits this long for others, and much longer while a page is loading, unless its feeds have doubled. */
const gatherMs = { update: 1, usual: 20, loading: 3000 };
/** The more feeds a request has, the more it costs to replace, and the longer it stays open. */
const holdPerFeedMs = 2;
/** Bytes that should come at once are late after this long. It is also how often a failing feed may interrupt the others. */
const lateMs = 1000;
/** The gateway sends a heartbeat every 20 s. */
const silenceMaxMs = 35_000;
/** No proxy's buffer is this small, so a smaller first piece proves that the path streams. */
const smallBytes = 512;
/** How long a probe's result holds. Devices move to other networks, and gateways are upgraded. */
const trustMs = 30_000;

export class StreamState<Feed extends Member> {
  phase: Phase = 'idle';
  path: Path = 'streaming';
  /** When the next `timer` event is needed. An earlier one is harmless. */
  dueMs = Infinity;
  probeAtMs = Infinity;
  /** The feeds that have not ended, oldest first. */
  readonly feeds = new Set<Feed>();
  /** The feeds that the gateway is running. Some may have left. */
  sent = new Set<Feed>();
  readonly #page: Surroundings;
  readonly #expectsUpdates: boolean;
  #form: Form = 'stream';
  /** After an update has `failed`, it is unknown which feeds the gateway is running. */
  #updates: 'none' | 'expected' | 'ready' | 'sending' | 'failed' = 'none';
  #refusal: DomainError | undefined;
  /** Whether the previous request got a response and did not fail. */
  #wasServed = true;
  #isProbing = false;
  #isChangeUrgent = false;
  #changedAtMs = Infinity;
  #heldSinceMs = 0;
  #silentSinceMs = 0;
  #trustedUntilMs = 0;
  #nowMs = 0;
  #actions: StreamAction<Feed>[] = [];

  /** With `expectsUpdates`, the first message of a stream may say that it takes updates, so a change waits for that message. */
  constructor(page: Surroundings, expectsUpdates = false) {
    this.#expectsUpdates = expectsUpdates;
    this.#page = page;
  }

  step(event: StreamEvent<Feed>, nowMs: number): StreamAction<Feed>[] {
    this.#nowMs = nowMs;
    this.#actions = [];
    this.dueMs = Infinity;
    this.#apply(event);
    if (this.feeds.size > 0) this.#advance();
    assert(this.path !== 'separate' || this.phase === 'idle', 'separate feeds share no request');
    return this.#actions;
  }

  #apply(event: StreamEvent<Feed>): void {
    switch (event.kind) {
      case 'joined':
        if (this.feeds.size === 0) this.#silentSinceMs = this.#nowMs;
        this.feeds.add(event.feed);
        this.#noteChange(event.feed);
        break;
      case 'left':
        assert(this.feeds.delete(event.feed), 'a feed leaves only once');
        this.#noteChange(event.feed);
        if (this.#running().length === 0) this.#close();
        break;
      case 'finished':
        this.sent.delete(event.feed);
        this.feeds.delete(event.feed);
        if (this.feeds.size === 0) this.#close();
        break;
      case 'bytes':
        this.#hear(event.count);
        break;
      case 'message':
        // Only `fetch` reports bytes.
        this.#hear(0);
        this.phase = 'open';
        if (this.#updates === 'expected') this.#updates = event.takesUpdates ? 'ready' : 'none';
        break;
      case 'updated':
        assert(this.#updates === 'sending', 'a result needs an update');
        this.#updates = event.hasFailed ? 'failed' : 'ready';
        if (event.hasFailed) this.#changedAtMs = 0;
        break;
      case 'closed': {
        // Only a long poll, at the end of its turn, has a reason to end without a response.
        const isEmpty = this.phase === 'opening' && this.#form !== 'long-poll';
        this.#close(event.error, isEmpty || this.#form === 'alone');
        break;
      }
      case 'refused':
        this.phase = 'refused';
        this.#refusal = event.error;
        this.probeAtMs = this.#nowMs;
        break;
      case 'probed':
        assert(this.#isProbing, 'a result needs a probe');
        this.#isProbing = false;
        if (event.path !== undefined || this.path !== 'streaming') this.#take(event.path ?? this.path);
        if (this.phase === 'refused') this.#close(this.#refusal);
        break;
      case 'timer':
        // Waiting for a timer lets the feeds that have just ended join again first.
        if (this.#needsRequest()) this.#open();
        break;
      default:
        event satisfies never;
    }
  }

  /** Does whatever is due. */
  #advance(): void {
    if (!this.#isProbing && this.#isDue(this.probeAtMs)) {
      this.#isProbing = true;
      this.probeAtMs = Infinity;
      this.#actions.push({ kind: 'probe' });
    }
    if (this.phase !== 'idle' && this.phase !== 'refused') {
      // A feed that is alone has its own watchdog, which knows when its reader is not reading.
      if (this.#form !== 'alone' && this.#isDue(this.#silentSinceMs + silenceMaxMs)) {
        const text = `the stream from the gateway was silent for ${silenceMaxMs} ms`;
        this.#close(new DomainError('NOT_AVAILABLE', text, { outcomeUnknown: true }));
      } else if (this.#updates === 'ready') {
        if (this.#isDue(this.#changedAtMs + gatherMs.update)) this.#update();
      } else if (this.#isDue(this.#reopenAtMs())) {
        this.#changedAtMs = Infinity;
        const isChanged = this.#running().length < Math.max(this.sent.size, this.feeds.size);
        if (isChanged || this.#updates === 'failed') this.#close();
      }
    }
    if (this.#needsRequest()) this.dueMs = this.#nowMs;
  }

  #noteChange({ isRetry }: Feed): void {
    this.#changedAtMs = Math.min(this.#changedAtMs, this.#nowMs);
    this.#isChangeUrgent ||= !isRetry;
  }

  #update(): void {
    const feeds = [...this.feeds].filter((feed) => !this.sent.has(feed));
    const removed = [...this.sent].filter((feed) => !this.feeds.has(feed));
    this.#changedAtMs = Infinity;
    if (feeds.length + removed.length === 0) return;
    this.sent = new Set(this.feeds);
    this.#updates = 'sending';
    this.#actions.push({ kind: 'update', feeds, removed });
  }

  #reopenAtMs(): number {
    if (this.#updates === 'expected' || this.#updates === 'sending') return Infinity;
    const isUnanswered = this.phase === 'opening' && !this.#wasServed && this.#form !== 'alone';
    // On a slow link, constant changes could keep any response, or the rest of a message, from arriving.
    if (isUnanswered && this.#nowMs - this.#silentSinceMs > silenceMaxMs / 2) return Infinity;
    const isLoading = this.#page.isLoading?.() && this.feeds.size < 2 * this.sent.size;
    return Math.max(
      this.#changedAtMs + (isLoading ? gatherMs.loading : gatherMs.usual),
      this.#heldSinceMs + (this.#isChangeUrgent ? holdPerFeedMs * this.sent.size : lateMs),
      this.phase === 'receiving' ? this.#silentSinceMs + lateMs : 0,
    );
  }

  #hear(count: number | undefined): void {
    assert(this.phase !== 'idle', 'bytes need a request');
    this.#silentSinceMs = this.#nowMs;
    if (count === undefined) return;
    if (this.phase === 'opening') {
      this.#heldSinceMs = this.#nowMs;
      if (count < smallBytes && this.path === 'streaming') this.probeAtMs = Infinity;
    }
    this.phase = 'receiving';
  }

  #open(): void {
    // If the gateway has to refuse some, it refuses the same ones again.
    const feeds = [...this.feeds].sort((a, b) => Number(a.isRetry) - Number(b.isRetry));
    assert(!feeds.some((feed) => feed.hasResponded), 'a feed is not sent again after a response');
    if (this.path === 'polling') {
      // A short poll shows soon whether the gateway responds. Other tabs cannot interrupt it, so it is shorter if they wait.
      const short = this.#page.isCrowded() ? 'turn-poll' : 'short-poll';
      this.#form = this.#wasServed ? 'long-poll' : short;
    } else {
      // A turn begins with the first response, which only OpenFeeds sends at once.
      this.#form = feeds.length === 1 && feeds[0]?.canBeAlone && !this.#page.isCrowded() ? 'alone' : 'stream';
      this.probeAtMs = Math.min(this.probeAtMs, Math.max(this.#nowMs + lateMs, this.#trustedUntilMs));
    }
    this.#updates = this.#expectsUpdates && this.#form === 'stream' ? 'expected' : 'none';
    this.phase = 'opening';
    this.#heldSinceMs = this.#nowMs;
    this.sent = new Set(feeds);
    this.#changedAtMs = Infinity;
    this.#isChangeUrgent = false;
    this.#actions.push({ kind: 'open', feeds, form: this.#form });
  }

  #close(error?: DomainError, endsAll = false): void {
    if (this.phase === 'idle') return;
    this.#wasServed = this.phase !== 'opening' && error === undefined;
    // Replacing a silent request does not end the silence.
    if (this.#wasServed || error || this.#form === 'alone') this.#silentSinceMs = this.#nowMs;
    const feeds = this.#running().filter((feed) => error || endsAll || feed.hasResponded);
    for (const feed of feeds) this.feeds.delete(feed);
    this.sent.clear();
    this.phase = 'idle';
    this.#actions.push({ kind: 'end', feeds, error });
  }

  #take(path: Path): void {
    this.#trustedUntilMs = this.#nowMs + trustMs;
    // A feed that is alone already has a call of its own, which may be in the middle of a long response.
    if (path === 'separate' && this.#form === 'alone' && this.phase !== 'idle') return;
    this.probeAtMs = path === 'streaming' ? Infinity : this.#trustedUntilMs;
    if (path === this.path) return;
    this.#close();
    if (path === 'separate' || this.path === 'separate') {
      this.#actions.push({ kind: 'restart', feeds: [...this.feeds] });
      this.feeds.clear();
    }
    this.path = path;
  }

  #running(): Feed[] {
    return [...this.sent].filter((feed) => this.feeds.has(feed));
  }

  #needsRequest(): boolean {
    return this.phase === 'idle' && this.path !== 'separate' && this.feeds.size > 0;
  }

  /** If the time has not come, this asks for a timer. */
  #isDue(atMs: number): boolean {
    if (atMs > this.#nowMs) this.dueMs = Math.min(this.dueMs, atMs);
    return atMs <= this.#nowMs;
  }
}
