/**
 * Carries a client's views, presences and jobs on one Watch. It performs the actions of `rpc/stream-state.ts`, which decides when to
 * update that call, when to replace it, and when to poll instead. A feed continues from the cursor of the last update that its reader
 * has taken, so it has no gap or duplicate however the call ends.
 */
import type { Feed, FeedUpdate } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { DomainError, type ErrorName, feedsPerStreamMax, type Timer, whenAborted } from '@fleetmq/shared';
import { asRetriable, cancelled, toDomainError } from '../rpc/errors.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { onEvent, withSignal } from '../rpc/signals.ts';
import { probeMs, timeProbe } from '../rpc/stream-path.ts';
import { type Form, type Path, pollMs, type StreamAction, type StreamEvent, StreamState } from '../rpc/stream-state.ts';
import type { Link, Wire } from './link.ts';

export type Update = Wire<FeedUpdate>;
/** Runs whenever the feed is sent. */
type FeedBuilder = () => Wire<Feed>;

/** What views, presence and job streams need of their client. */
export interface Feeds {
  readonly link: Link;
  /**
   * Yields a feed's updates through any outage, from the cursor `from`. Throws its permanent error, or CANCELLED. `keys` are the
   * feed's own, which can make its request large.
   */
  follow(
    build: FeedBuilder,
    signal: AbortSignal,
    from?: string,
    keys?: readonly (string | Uint8Array)[],
  ): AsyncGenerator<Update>;
}

/** One feed, from joining the stream until it has to join again. */
interface Member {
  readonly build: FeedBuilder;
  readonly isRetry: boolean;
  readonly unread: Update[];
  hasResponded: boolean;
  error?: DomainError | undefined;
  wake?: () => void;
}

/** A call of Watch. */
interface Request {
  readonly ending: AbortController;
  /** By their indexes in the call. */
  readonly feeds: Member[];
  watchId?: string | undefined;
}

/** A feed whose reader is this far behind leaves the stream until it has caught up. */
const unreadMax = 256;
const probeTimeoutMs = 15_000;
/** An update can wait for a connection, which replacing the call would free. */
const updateTimeoutMs = 3_000;
const { clock, timers } = ambientPorts;

export class Watch implements Feeds {
  readonly link: Link;
  readonly #state: StreamState<Member>;
  #request: Request | undefined;
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #isCached = false;

  constructor(link: Link) {
    const { closing } = link;
    this.link = link;
    this.#state = new StreamState(link, true);
    // The call from before a change of the network is probably dead.
    onEvent('online', () => this.reopen(), closing);
    whenAborted(closing, () => this.reopen());
    // The back/forward cache would keep the call open, and so keep the user in its rooms.
    const setCached = (isCached: boolean): void => {
      if (isCached === this.#isCached) return;
      this.#isCached = isCached;
      this.reopen();
    };
    onEvent('pagehide', () => setCached(true), closing);
    onEvent('pageshow', () => setCached(false), closing);
  }

  async *follow(build: FeedBuilder, signal: AbortSignal, from?: string): AsyncGenerator<Update> {
    const { closing, denials } = this.link;
    let cursor = from;
    let failures = 0;
    let hasRenewed = false;
    for (;;) {
      const ended = [signal, closing].find(({ aborted }) => aborted);
      if (ended !== undefined) throw cancelled(ended.reason);
      const mark = denials?.mark() ?? 0;
      const member = this.#join(() => ({ ...build(), cursor }), failures > 0);
      for await (const update of this.#updatesOf(member, signal)) {
        if (hasRenewed) denials?.noteAllowed?.();
        failures = 0;
        hasRenewed = false;
        cursor = update.cursor;
        yield update;
      }
      const { error } = member;
      if (error === undefined) continue;
      if (error.retriable) await this.link.backOff(++failures, error, signal);
      else if (error.code === 'UNAUTHORIZED' && !hasRenewed && (await denials?.renew(mark, { signal })))
        hasRenewed = true;
      else throw error;
    }
  }

  /** Makes every feed join again with the current token, or end if the client has closed. */
  reopen(): void {
    for (const feed of this.#state.feeds) this.#leave(feed);
  }

  #join(build: FeedBuilder, isRetry: boolean): Member {
    if (this.#state.feeds.size >= feedsPerStreamMax)
      throw new DomainError('LIMIT_EXCEEDED', `a page can have ${feedsPerStreamMax} views, presences and awaited jobs`);
    const feed: Member = { build, isRetry, unread: [], hasResponded: false };
    this.#step({ kind: 'joined', feed });
    return feed;
  }

  async *#updatesOf(member: Member, signal: AbortSignal): AsyncGenerator<Update> {
    // This must not depend on the generator being resumed.
    const stopListening = whenAborted(signal, () => this.#leave(member));
    try {
      while (!signal.aborted) {
        const update = member.unread.shift();
        if (update !== undefined) yield update;
        else if (!this.#state.feeds.has(member)) return;
        else
          await new Promise<void>((resolve) => {
            member.wake = resolve;
          });
      }
    } finally {
      stopListening();
      this.#leave(member);
    }
  }

  #leave(feed: Member): void {
    if (this.#state.feeds.has(feed)) this.#step({ kind: 'left', feed });
    feed.wake?.();
  }

  #step(event: StreamEvent<Member>): void {
    const nowMs = clock.monotonicMs();
    for (const action of this.#state.step(event, nowMs)) this.#perform(action);
    // Only a timer opens a call.
    const dueMs = this.#isCached ? Infinity : this.#state.dueMs;
    // Every message moves the deadline for silence, which is not worth a new timer.
    if (event.kind !== 'timer' && dueMs >= this.#timerAtMs && dueMs < Infinity) return;
    this.#timer?.cancel();
    this.#timerAtMs = dueMs;
    if (dueMs < Infinity) this.#timer = timers.after(Math.ceil(dueMs - nowMs), () => this.#step({ kind: 'timer' }));
  }

  #perform(action: StreamAction<Member>): void {
    if (action.kind === 'open') void this.#read(action.feeds, action.form);
    else if (action.kind === 'update') this.#update(this.#request as Request, action.feeds, action.removed);
    else if (action.kind === 'probe') void this.#probe().then((path) => this.#step({ kind: 'probed', path }));
    else if (action.kind === 'end') {
      // If the call was silent, the reason tells the link that the gateway is unreachable.
      this.#request?.ending.abort(action.error);
      for (const feed of action.feeds) {
        feed.error = action.error;
        feed.wake?.();
      }
    }
  }

  /** Never rejects. */
  async #read(feeds: Member[], form: Form): Promise<void> {
    const { link } = this;
    const request: Request = { ending: new AbortController(), feeds };
    this.#request = request;
    const { signal } = request.ending;
    const report = (event: StreamEvent<Member>): void => {
      if (!signal.aborted) this.#step(event);
    };
    const onData = (count?: number): void => report({ kind: 'bytes', count });
    let hasResponded = false;
    try {
      const waitMs = pollMs[form];
      const wait = waitMs ? link.duration(waitMs) : undefined;
      const body = { feeds: feeds.map(({ build }) => build()), asText: link.asText, continueOnError: true, wait };
      const call = { signal, onData, isLongPoll: form === 'long-poll', offerTurnEnd: () => true };
      for await (const { updates = [], watchId } of link.watch(body, call)) {
        hasResponded = true;
        request.watchId ??= watchId;
        // Any step may replace this call. The feeds that it has not answered yet then belong to the next one.
        for (const update of updates) if (!signal.aborted) this.#receive(feeds[update.feed ?? 0] as Member, update);
        report({ kind: 'message', takesUpdates: watchId !== undefined });
        if (signal.aborted) break;
      }
      report({ kind: 'closed' });
    } catch (thrown) {
      const error = toDomainError(thrown);
      // The gateway ends the whole call when it loses any permission. The next call shows which feed has lost it.
      report({ kind: 'closed', error: hasResponded && error.code === 'UNAUTHORIZED' ? asRetriable(error) : error });
    }
  }

  #update({ ending, feeds, watchId }: Request, added: Member[], removed: Member[]): void {
    const remove = removed.map((feed) => feeds.indexOf(feed));
    const body = { watchId, remove, firstIndex: feeds.length, add: added.map(({ build }) => build()) };
    feeds.push(...added);
    const report = (hasFailed: boolean): void => {
      if (!ending.signal.aborted) this.#step({ kind: 'updated', hasFailed });
    };
    this.link.updateWatch(body, updateTimeoutMs, ending.signal).then(
      () => report(false),
      () => report(true),
    );
  }

  #receive(feed: Member, update: Update): void {
    const { error, outcome } = update;
    if (!this.#state.feeds.has(feed)) return;
    feed.hasResponded = true;
    if (error !== undefined)
      feed.error = new DomainError(error.code as ErrorName, error.message ?? '', {
        retriable: error.retriable === true,
      });
    else feed.unread.push(update);
    if (error ?? outcome) this.#step({ kind: 'finished', feed });
    else if (feed.unread.length > unreadMax) this.#leave(feed);
    feed.wake?.();
  }

  /** Resolves with undefined if the call fails, which proves nothing. */
  #probe(): Promise<Path | undefined> {
    const { link } = this;
    const probe = (signal: AbortSignal): Promise<Path> =>
      timeProbe(clock, link.watch({ wait: link.duration(probeMs) }, { signal, offerTurnEnd: () => false }));
    return withSignal([link.closing], (signal) =>
      withDeadline(probe(signal), 'the probe', timers, { timeoutMs: probeTimeoutMs }),
    ).catch(() => undefined);
  }
}
