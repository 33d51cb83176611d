/**
 * Carries all of a page's feeds on one Watch. It performs the actions of `rpc/stream-state.ts`, which decides when to replace that
 * call, and when to poll instead. A feed continues from the cursor of the last update that its reader has taken.
 */
import type { Feed, FeedUpdate, WatchResponse } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { DomainError, type ErrorName, feedsPerStreamMax, type Timer, whenAborted } from '@fleetmq/shared';
import { limitsOf } from '../rpc/browser-limits.ts';
import { asRetriable, cancelled } from '../rpc/errors.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { withSignal } from '../rpc/signals.ts';
import { probeMs, timeProbe } from '../rpc/stream-path.ts';
import { type Form, type Path, pollMs, type StreamAction, type StreamEvent, StreamState } from '../rpc/stream-state.ts';
import { type Calls, messageService } from './calls.ts';
import { type Json, toDurationText } from './json.ts';
import type { Token } from './tokens.ts';
import { onEvent } from './transport.ts';

export type Update = Json<FeedUpdate>;
/** Runs whenever the feed is sent. */
export type FeedBuilder = () => Json<Feed>;

/** One feed, from joining the stream until it has to join again. */
interface Member {
  readonly build: FeedBuilder;
  readonly isRetry: boolean;
  readonly canBeAlone: false;
  readonly unread: Update[];
  hasResponded: boolean;
  error?: DomainError | undefined;
  wake?: () => void;
}

const method = `${messageService}/Watch`;
/** A feed whose reader is this far behind leaves the stream until it has caught up. */
const unreadMax = 256;
const probeTimeoutMs = 15_000;

export class Watch {
  readonly #calls: Calls;
  readonly #state: StreamState<Member>;
  #request: AbortController | undefined;
  #timer: Timer | undefined;
  #isCached = false;

  constructor(calls: Calls) {
    const { url, closing } = calls.transport;
    this.#calls = calls;
    this.#state = new StreamState({
      isCrowded: () => limitsOf(url)?.tabs()?.isCrowded(1) === true,
      isLoading: () => false,
    });
    // The call from before a change of the network is probably dead.
    onEvent('online', () => this.reopen(), closing.signal);
    whenAborted(closing.signal, () => this.reopen());
    // The back/forward cache would keep the call open, and so keep the user in its rooms.
    const setCached = (isCached: boolean): void => {
      if (isCached === this.#isCached) return;
      this.#isCached = isCached;
      this.reopen();
    };
    onEvent('pagehide', () => setCached(true), closing.signal);
    onEvent('pageshow', () => setCached(false), closing.signal);
  }

  /** Yields a feed's updates through any outage. Throws its permanent error, or CANCELLED. */
  async *follow(build: FeedBuilder, signal: AbortSignal, from?: string): AsyncGenerator<Update, never> {
    const { transport, tokens } = this.#calls;
    let cursor = from;
    let failures = 0;
    let mayRenew = tokens.canRenew;
    for (;;) {
      const ended = [signal, transport.closing.signal].find(({ aborted }) => aborted);
      if (ended !== undefined) throw cancelled(ended.reason);
      const { count } = tokens;
      const member = this.#join(() => ({ ...build(), cursor }), failures > 0);
      for await (const update of this.#updatesOf(member, signal)) {
        failures = 0;
        mayRenew = tokens.canRenew;
        cursor = update.cursor;
        yield update;
      }
      const { error } = member;
      if (error === undefined) continue;
      if (error.retriable) await transport.backOff(++failures, error, signal);
      else if (error.code === 'UNAUTHORIZED' && mayRenew) {
        mayRenew = false;
        await tokens.renewSince(count).catch(() => Promise.reject(error));
      } else throw error;
    }
  }

  /** Makes every feed join again with the current token, or end if the client has closed. */
  reopen(): void {
    for (const feed of this.#state.feeds) this.#leave(feed);
  }

  #join(build: FeedBuilder, isRetry: boolean): Member {
    if (this.#state.feeds.size >= feedsPerStreamMax)
      throw new DomainError('LIMIT_EXCEEDED', `a page can have ${feedsPerStreamMax} views, presences and awaited jobs`);
    const feed: Member = { build, isRetry, canBeAlone: false, unread: [], hasResponded: false };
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
    const { clock, timers } = ambientPorts;
    const nowMs = clock.monotonicMs();
    for (const action of this.#state.step(event, nowMs)) this.#perform(action, event);
    const { dueMs } = this.#state;
    this.#timer?.cancel();
    // Only a timer opens a call.
    if (dueMs < Infinity && !this.#isCached)
      this.#timer = timers.after(Math.ceil(dueMs - nowMs), () => this.#step({ kind: 'timer' }));
  }

  #perform(action: StreamAction<Member>, cause: StreamEvent<Member>): void {
    if (action.kind === 'open') void this.#read(action.feeds, action.form);
    else if (action.kind === 'cancel') this.#request?.abort();
    else if (action.kind === 'probe') void this.#probe().then((path) => this.#step({ kind: 'probed', path }));
    else if (action.kind === 'end') {
      const wasSilent = action.error !== undefined && cause.kind !== 'closed';
      if (wasSilent) this.#calls.transport.setState('reconnecting');
      for (const feed of action.feeds) {
        feed.error = action.error;
        feed.wake?.();
      }
    }
  }

  /** Never rejects. */
  async #read(feeds: readonly Member[], form: Form): Promise<void> {
    const { transport, tokens } = this.#calls;
    this.#request = new AbortController();
    const { signal } = this.#request;
    const report = (event: StreamEvent<Member>): void => {
      if (!signal.aborted) this.#step(event);
    };
    const onData = (count?: number): void => report({ kind: 'bytes', count });
    let token: Token | undefined;
    try {
      token = await tokens.get();
      const { value } = token;
      const wait = pollMs[form];
      const body = {
        feeds: feeds.map(({ build }) => build()),
        asText: true,
        continueOnError: true,
        wait: wait && toDurationText(wait),
      };
      const open = (turn: AbortSignal) =>
        transport.stream<Json<WatchResponse>>({ method, body, token: value, signal: turn }, onData);
      const slots = limitsOf(transport.url)?.slots;
      const call = { signal, onData, isLongPoll: form === 'long-poll', offerTurnEnd: () => true };
      for await (const { updates = [] } of slots?.run(call, open) ?? open(signal)) {
        // Any step may replace this call. The feeds that it has not answered yet then belong to the next one.
        for (const update of updates) if (!signal.aborted) this.#receive(feeds[update.feed ?? 0] as Member, update);
        report({ kind: 'message' });
        if (signal.aborted) break;
      }
      report({ kind: 'closed' });
    } catch (thrown) {
      const error = tokens.explain(token, thrown);
      // The gateway ends the whole call when it loses any permission. The next call shows which feed has lost it.
      report({ kind: 'closed', error: token && error.code === 'UNAUTHORIZED' ? asRetriable(error) : error });
    }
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
    const { transport, tokens } = this.#calls;
    const { clock, timers } = ambientPorts;
    const probe = async (signal: AbortSignal): Promise<Path> => {
      const { value: token } = await tokens.get();
      return await timeProbe(
        clock,
        transport.stream({ method, body: { wait: toDurationText(probeMs) }, token, signal }),
      );
    };
    return withSignal([transport.closing.signal], (signal) =>
      withDeadline(probe(signal), 'the probe', timers, { timeoutMs: probeTimeoutMs }),
    ).catch(() => undefined);
  }
}
