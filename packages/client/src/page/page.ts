/** The page's client. Its methods have the names and meanings of those of `Client`. */
import { DomainError } from '@fleetmq/shared';
import { assertEncrypted } from '../auth/encryption.ts';
import type { TokenAuth } from '../auth/options.ts';
import { Presence } from '../live/presence.ts';
import { PresenceRun } from '../live/presence-run.ts';
import type { PresenceOptions } from '../live/presence-types.ts';
import type { LiveDeps, Runners } from '../live/runners.ts';
import { View } from '../live/view.ts';
import { ViewRun } from '../live/view-run.ts';
import type { ViewOptions } from '../live/view-types.ts';
import { checkArgument } from '../options/call-bounds.ts';
import { checkOptionsTersely, checkValue, is } from '../options/check-options.ts';
import type { ConnectionState } from '../rpc/connection.ts';
import { ambientPorts } from '../rpc/ports.ts';
import { onEvent } from '../rpc/signals.ts';
import type { Plain, Serde } from '../values/serde.ts';
import { Watch } from '../watch/watch.ts';
import { Calls } from './calls.ts';
import { PageProducer } from './producer.ts';
import { PageQueue, type PageQueueOptions } from './queue.ts';
import { Sender } from './sender.ts';
import { Tokens } from './tokens.ts';
import { Transport } from './transport.ts';

export interface PageOptions {
  /** The gateway, as an `http://` or `https://` URL such as `location.origin`. A path is put before the path of every call. */
  readonly url: string;
  /** The token for a secured cluster, or a function that returns it. */
  readonly auth?: TokenAuth | undefined;
  /** Whether `connect` waits until the gateway responds. Default true. */
  readonly ping?: boolean | undefined;
  /** How long a read is retried, and how long the token function may take. Default 30 s. */
  readonly timeoutMs?: number | undefined;
  /** Replaces the global `fetch`, for example to add headers for a proxy. */
  readonly fetch?: typeof globalThis.fetch | undefined;
  /** Allows a token over `http://` to another host than localhost. */
  readonly allowPlaintextAuth?: boolean | undefined;
}

const urlRule = is.rule('an http:// or https:// URL', (url) => /^https?:\/\/[^/?#]+[^?#]*$/.test(String(url)));
const tokenRule = is.secret(
  is.rule('a string or a function', (token) => ['string', 'function'].includes(typeof token)),
);
const rules = {
  url: is.string,
  auth: is.anything,
  ping: is.boolean,
  timeoutMs: is.number(1),
  fetch: is.function,
  allowPlaintextAuth: is.boolean,
};

/**
 * A page's connection to a gateway. Create one with `connect`, and share it within the page. Its calls mean what they
 * do in `Client`, but it has only text keys.
 */
export class Page implements AsyncDisposable {
  readonly #calls: Calls;
  readonly #watch: Watch;
  readonly #sender: Sender;
  readonly #live: LiveDeps;
  readonly #closers = new Set<() => Promise<void>>();

  private constructor({ url, auth, timeoutMs = 30_000, fetch }: PageOptions) {
    const transport = new Transport(url, fetch);
    const tokens = new Tokens(auth, transport, timeoutMs);
    const calls = new Calls(transport, tokens, timeoutMs);
    const watch = new Watch(calls);
    const runners: Runners = {
      view(options, run) {
        if (options.key)
          throw new DomainError('INVALID_REQUEST', "the page's client has only text keys: remove the option key");
        return new ViewRun(options, run, watch);
      },
      presence: (target, own, run) => new PresenceRun(target, own, run, watch),
    };
    const own: LiveDeps['own'] = (close) => {
      transport.closing.signal.throwIfAborted();
      this.#closers.add(close);
      return () => this.#closers.delete(close);
    };
    this.#calls = calls;
    this.#watch = watch;
    this.#sender = new Sender(calls);
    this.#live = { ports: ambientPorts, load: async () => runners, own };
    // A page without feeds makes no other call that would end `reconnecting`.
    onEvent('online', () => calls.ping().catch(() => undefined), transport.closing.signal);
  }

  static async connect(given: PageOptions): Promise<Page> {
    const options = checkOptionsTersely('connect()', given, rules);
    const { url, auth, ping = true } = options;
    checkValue('url', url, urlRule);
    if (auth !== undefined) checkAuth(auth);
    if (auth !== undefined && !options.allowPlaintextAuth) assertEncrypted(url);
    const page = new Page(options);
    try {
      if (ping) await page.#calls.ping();
      return page;
    } catch (error) {
      await page.close();
      throw error;
    }
  }

  /** `connecting` until the gateway has responded, and `reconnecting` while calls get no response or no token. */
  get connectionState(): ConnectionState {
    return this.#calls.transport.state;
  }

  /** Calls the listener with each new `connectionState`, and returns a function that removes it. */
  on(name: 'connection', listener: (state: ConnectionState) => unknown): () => void {
    const { listeners } = this.#calls.transport;
    checkArgument('event', name, is.oneOf('connection'));
    checkArgument('listener', listener, is.function);
    listeners.add(listener);
    return () => void listeners.delete(listener);
  }

  /** Calls the token function now, and uses the new token for all feeds and later calls. */
  async renewToken(): Promise<void> {
    const tokens = this.#calls.denials;
    if (!tokens.canRenew) throw new DomainError('INVALID_REQUEST', 'renewToken() needs a client with a token function');
    await tokens.renewSince(tokens.mark());
    this.#watch.reopen();
  }

  /** Returns a live list of the newest records with these keys. It runs while it has subscribers. */
  view<Value = Uint8Array>(options: Omit<ViewOptions<Value>, 'key'>): View<Value> {
    return new View(options, this.#live);
  }

  /** Returns a live list of the users in a room, which this page enters with `set`. */
  presence<State = unknown>(topic: string, room: string, options: PresenceOptions = {}): Presence<State> {
    return new Presence({ topic, room, options }, this.#live);
  }

  /** Returns a producer. It holds no resources. Without a codec, it takes strings or bytes. */
  producer<Value = Plain>(options: { readonly value?: Serde<Value> | undefined } = {}): PageProducer<Value> {
    return new PageProducer(options, this.#sender);
  }

  /** Returns a job queue, which must exist. It holds no resources. */
  queue<Value = Plain, Result = unknown, Chunk = string>(
    name: string,
    options: PageQueueOptions<Value, Result, Chunk> = {},
  ): PageQueue<Value, Result, Chunk> {
    return new PageQueue(name, options, { calls: this.#calls, watch: this.#watch, sender: this.#sender });
  }

  /** Closes the views and presences, waits for the messages that are in flight, and disconnects. */
  async close(): Promise<void> {
    await Promise.all([...this.#closers].map((close) => close()));
    await this.#sender.flush();
    this.#calls.transport.closing.abort(new DomainError('CANCELLED', 'the client is closed'));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

function checkAuth(auth: TokenAuth): void {
  checkValue('auth', auth, is.secret(is.rule('{ token }', () => typeof auth === 'object')));
  const { token, onlySubject } = checkOptionsTersely('auth', auth, { token: tokenRule, onlySubject: is.string });
  checkValue('auth.token', token, tokenRule);
  if (onlySubject !== undefined) checkValue('with onlySubject, auth.token', token, is.secret(is.function));
}
