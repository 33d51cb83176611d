/**
 * Performs the actions of `stream-state.ts`, and passes each response to its feed. No feed may hold up the others: one whose reader
 * falls behind leaves the stream, and its consumer subscribes again when it has caught up.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { FeedService } from '@fleetmq/gen/client/feeds';
import { feedsPerStreamMax, fromErrorResponse, type Timer, whenAborted } from '@fleetmq/shared';
import { encodeRequest } from './channel.ts';
import { toClientError } from './errors.ts';
import { Feed, type FeedRequest } from './feed.ts';
import type { Handlers } from './interceptor.ts';
import { isRefusal, type ProbeDeps, probePath } from './stream-path.ts';
import {
  type Form,
  pollMs,
  type StreamAction,
  type StreamEvent,
  StreamState,
  type Surroundings,
} from './stream-state.ts';

export interface SharedStreamDeps extends Surroundings, ProbeDeps {
  /** Opens a stream within the browser's limits. */
  readonly open: Handlers['stream'];
}

const { openFeeds } = FeedService.method;
/** Half of nginx's default limit. */
const requestBytesMax = 512 * 1024;
/** A reader with more unread bytes than this must take half of them within `catchUpMs`. */
const unreadBytesMax = 2 * 1024 * 1024;
const catchUpMs = 100;
const keepAliveMs = 250;

export class SharedStream {
  readonly #deps: SharedStreamDeps;
  readonly #state: StreamState<Feed>;
  /** That of the newest feed. All belong to one session, whose later tokens replace the earlier ones. */
  #token: string | undefined;
  #request: AbortController | undefined;
  #timer: Timer | undefined;
  #timerAtMs = Infinity;
  #keepAliveAtMs = 0;

  constructor(deps: SharedStreamDeps) {
    this.#deps = deps;
    this.#state = new StreamState(deps);
  }

  /** It is also true when a probe is due, so that a page that only waits for jobs causes one. */
  get isShared(): boolean {
    return this.#state.path !== 'separate' || this.#deps.ports.clock.monotonicMs() >= this.#state.probeAtMs;
  }

  hasRoomFor({ request }: FeedRequest): boolean {
    const { feeds } = this.#state;
    let bytes = request.value.length;
    for (const { wanted } of feeds) bytes += wanted.request.value.length;
    return feeds.size === 0 || (feeds.size < feedsPerStreamMax && bytes <= requestBytesMax);
  }

  async *run(wanted: FeedRequest): AsyncGenerator<Uint8Array> {
    const { signal, token } = wanted.call;
    const feed = new Feed(wanted);
    this.#token = token;
    this.#step({ kind: 'joined', feed });
    // This must not depend on the generator being resumed: a consumer with a full buffer leaves it suspended.
    const unlink = signal && whenAborted(signal, () => this.#leave(feed));
    try {
      yield* this.#state.path === 'separate' ? feed.ownResponses(this.#deps.open) : feed.responses();
    } finally {
      unlink?.();
      this.#leave(feed);
    }
  }

  #leave(feed: Feed): void {
    if (feed.hasEnded) return;
    feed.end();
    this.#step({ kind: 'left', feed });
  }

  #step(event: StreamEvent<Feed>): void {
    const { clock, timers } = this.#deps.ports;
    const nowMs = clock.monotonicMs();
    for (const action of this.#state.step(event, nowMs)) this.#perform(action);
    const dueMs = Math.min(this.#state.dueMs, this.#keepAlive(event.kind === 'bytes', nowMs));
    // Every message moves the deadline for silence, which is not worth a new timer.
    if (event.kind !== 'timer' && dueMs >= this.#timerAtMs && dueMs < Infinity) return;
    this.#timer?.cancel();
    this.#timerAtMs = dueMs;
    if (dueMs < Infinity) this.#timer = timers.after(Math.ceil(dueMs - nowMs), () => this.#step({ kind: 'timer' }));
  }

  /** Keeps the feeds' watchdogs from firing, and returns when to do so again. A poll is silent by design, and so is an unsent feed. */
  #keepAlive(hasHeard: boolean, nowMs: number): number {
    const { phase, path, feeds, sent } = this.#state;
    if (feeds.size === 0 || phase === 'idle' || phase === 'refused') return Infinity;
    if (nowMs < this.#keepAliveAtMs) return this.#keepAliveAtMs;
    const excused = [...feeds].filter((feed) => hasHeard || path === 'polling' || !sent.has(feed));
    if (excused.length === 0) return Infinity;
    this.#keepAliveAtMs = nowMs + keepAliveMs;
    for (const feed of excused) feed.wanted.call.onData?.();
    return this.#keepAliveAtMs;
  }

  #perform(action: StreamAction<Feed>): void {
    if (action.kind === 'open') void this.#read(action.feeds, action.form);
    else if (action.kind === 'end') {
      this.#request?.abort();
      for (const feed of action.feeds) feed.end(action.error);
    } else if (action.kind === 'restart') for (const feed of action.feeds) feed.restart();
    else void probePath(this.#deps, this.#state.path, this.#token).then((path) => this.#step({ kind: 'probed', path }));
  }

  /** Never rejects. */
  async #read(feeds: readonly Feed[], form: Form): Promise<void> {
    this.#request = new AbortController();
    const { signal } = this.#request;
    const report = (event: StreamEvent<Feed>): void => {
      if (!signal.aborted) this.#step(event);
    };
    const onData = (count?: number): void => report({ kind: 'bytes', count });
    const call = { signal, onData, token: this.#token, isLongPoll: form === 'long-poll' };
    const single = form === 'alone' ? feeds[0] : undefined;
    const shared = { calls: feeds.map(({ wanted }) => ({ request: wanted.request })), maxWaitMs: pollMs[form] ?? 0 };
    const request = single?.wanted.alone ?? { method: openFeeds, message: encodeRequest(openFeeds.input, shared) };
    try {
      for await (const bytes of this.#deps.open({ ...request, call })) {
        if (signal.aborted) break;
        single?.push(bytes);
        const feed = single ?? this.#receive(feeds, bytes);
        report({ kind: 'message' });
        if (single) await single.drained(0);
        else if (feed && feed.bytes > unreadBytesMax) await this.#awaitReader(feed);
      }
      report({ kind: 'closed' });
    } catch (thrown) {
      const error = toClientError(thrown);
      report({ kind: !single && isRefusal(error) ? 'refused' : 'closed', error });
    }
  }

  #receive(feeds: readonly Feed[], bytes: Uint8Array): Feed | undefined {
    const { id, message, ended, error } = fromBinary(openFeeds.output, bytes);
    const feed = feeds[id - 1];
    if (feed && ended) {
      feed.end(error && fromErrorResponse(error));
      this.#step({ kind: 'finished', feed });
    }
    // A view would keep the whole chunk, with other feeds' messages, for as long as a slow reader keeps this one.
    feed?.push(message.slice());
    return feed;
  }

  async #awaitReader(feed: Feed): Promise<void> {
    const timer = this.#deps.ports.timers.after(catchUpMs, () => this.#leave(feed));
    await feed.drained(unreadBytesMax / 2);
    timer.cancel();
  }
}
