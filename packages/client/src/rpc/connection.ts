/**
 * Derives the state of a client's connection from the outcomes of its calls, and turns a proxy's responses into outages as
 * `foreign-responses.ts` decides. It sends nothing itself.
 */
import { connectionFaultOf, ForeignError } from '@fleetmq/shared';
import { toClientError } from './errors.ts';
import { ForeignResponses } from './foreign-responses.ts';
import type { Interceptor } from './interceptor.ts';

/**
 * The state of a client's connection to its cluster.
 *
 * - `connecting`: No server has responded yet, as after `ping: false`.
 * - `connected`: A server responds.
 * - `reconnecting`: No server responds any more, or the browser has gone offline.
 * - `closed`: The client is closed.
 *
 * The client learns its state only from its calls, so an idle client notices neither the start nor the end of a
 * server's outage. In a browser, navigating to another page also makes calls fail, so the client confirms a failure
 * with a second call. It reports `reconnecting` after 0.5 to 3 s.
 *
 * In two cases, a web client reports `reconnecting` although the gateway responds:
 *
 * - Its token has expired or was revoked, and it cannot get another. The state lasts until a call succeeds, so with a
 *   fixed token it is permanent.
 * - Its streams have been lost twice in a row without a response, although other calls succeed, as behind a proxy that
 *   blocks them. The state lasts until a stream gets a response, or none has failed for a minute. By default, an end
 *   user's stream counts as lost after 35 s of silence.
 */
export type ConnectionState = 'connecting' | 'connected' | 'reconnecting' | 'closed';

export class Connection {
  #state: ConnectionState = 'connecting';
  /** The servers whose last call got a response. One is enough. */
  readonly #reached = new Set<string>();
  readonly #listeners = new Set<(state: ConnectionState) => void>();
  readonly #foreign: ForeignResponses;
  #lacksToken = false;

  /** `addresses` are those that the application has given. */
  constructor(addresses: readonly string[]) {
    this.#foreign = new ForeignResponses(addresses);
  }

  get state(): ConnectionState {
    return this.#state;
  }

  /** The listener must not throw. Returns a function that removes it. */
  onChange(listener: (state: ConnectionState) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  lose(): void {
    this.#reached.clear();
    if (this.#state === 'connected') this.#set('reconnecting');
  }

  /** A client without a token is as cut off as one without a server. Returns whether this is a change. */
  setLacksToken(lacksToken: boolean): boolean {
    if (lacksToken === this.#lacksToken) return false;
    this.#lacksToken = lacksToken;
    this.#set(lacksToken || this.#reached.size === 0 ? 'reconnecting' : 'connected');
    return true;
  }

  close(): void {
    this.#set('closed');
  }

  /** Observes the calls to one server. */
  watch(address: string): Interceptor {
    let responses = 0;
    const hear = <Response>(response: Response): Response => {
      responses++;
      this.#foreign.noteClusterReached();
      this.#reached.add(address);
      if (!this.#lacksToken) this.#set('connected');
      return response;
    };
    const fail = (cause: unknown, signal: AbortSignal | undefined, responsesBefore: number): never => {
      const thrown = this.#foreign.interpret(address, cause);
      const { code, retriable, outcomeUnknown } = toClientError(thrown);
      // A watchdog aborts a silent stream with NOT_AVAILABLE.
      const isLost = signal?.aborted
        ? code === 'NOT_AVAILABLE'
        : outcomeUnknown || code === 'SHUTTING_DOWN' || connectionFaultOf(thrown) !== undefined;
      const isOnlySlow = code === 'TIMEOUT' && responses > responsesBefore;
      if (isLost && !isOnlySlow && this.#reached.delete(address) && this.#reached.size === 0) this.lose();
      // A server that is starting or overloaded refuses calls as retriable, which does not end an outage.
      const isRefusal = !(isLost || retriable || signal?.aborted || code === 'INVALID_REQUEST');
      if (isRefusal && !(thrown instanceof ForeignError)) hear(undefined);
      throw thrown;
    };
    async function* stream(messages: AsyncIterable<Uint8Array>, signal: AbortSignal): AsyncGenerator<Uint8Array> {
      try {
        for await (const message of messages) yield hear(message);
      } catch (thrown) {
        fail(thrown, signal, responses);
      }
    }
    return {
      unary: (next) => (request) => {
        const before = responses;
        return next(request).then(hear, (thrown) => fail(thrown, request.call.signal, before));
      },
      stream: (next) => (request) => stream(next(request), request.call.signal),
      bidi: (next) => (request) => {
        const opened = next(request);
        return {
          send: (message) => {
            try {
              opened.send(message);
            } catch (thrown) {
              throw this.#foreign.interpret(address, thrown);
            }
          },
          end: () => opened.end(),
          responses: stream(opened.responses, request.call.signal),
          isExpiring: () => opened.isExpiring?.() ?? false,
        };
      },
    };
  }

  #set(state: ConnectionState): void {
    if (this.#state === state || this.#state === 'closed') return;
    this.#state = state;
    for (const listener of [...this.#listeners]) listener(state);
  }
}
