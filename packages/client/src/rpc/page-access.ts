/**
 * Finds out whether a page is cut off although its gateway responds: its token is refused and cannot be replaced, or its streams
 * keep getting no response while other calls succeed. This affects only the reported state, and never retries or timeouts.
 */
import type { Timer, Timers } from '@fleetmq/shared';
import type { Connection } from './connection.ts';
import { toClientError } from './errors.ts';
import type { Interceptor } from './interceptor.ts';

/** A feed that is still wanted fails again sooner than this. */
const forgetAfterMs = 60_000;

export class PageAccess {
  readonly #connection: Connection;
  readonly #timers: Timers;
  readonly #onChange: () => void;
  #token: 'accepted' | 'refused' | 'revoked' = 'accepted';
  /** A loss may be an outage. Streams are `blocked` only if they are lost again after another call has succeeded. */
  #streams: 'served' | 'lost' | 'expected' | 'blocked' = 'served';
  /** The number of open streams that have had a response. */
  #served = 0;
  #timer: Timer | undefined;

  /** `onChange` is called whenever `isCutOff` may have changed. */
  constructor(connection: Connection, timers: Timers, onChange: () => void) {
    this.#connection = connection;
    this.#timers = timers;
    this.#onChange = onChange;
    connection.onChange((state) => {
      if (state === 'connected' && this.#streams === 'lost') this.#streams = 'expected';
      if (state === 'closed') this.#timer?.cancel();
    });
  }

  get isCutOff(): boolean {
    return this.#token === 'revoked' || this.#streams === 'blocked';
  }

  /** It must see errors after the session has decided whether a new token could help. */
  watch(hasCredentials: () => boolean): Interceptor {
    return {
      unary: (next) => (request) => {
        const { token } = request.call;
        const response = next(request);
        // A login carries an empty token, and a renewal the one that it is checking.
        if (token !== '')
          response.then(
            () => this.#accept(),
            (thrown) => this.#fail(thrown, token === undefined && hasCredentials()),
          );
        return response;
      },
      stream: (next) => (request) => this.#follow(next(request), hasCredentials),
    };
  }

  async *#follow(messages: AsyncIterable<Uint8Array>, hasCredentials: () => boolean): AsyncGenerator<Uint8Array> {
    let isServed = false;
    try {
      for await (const message of messages) {
        if (!isServed) {
          isServed = true;
          this.#served++;
          this.#setStreams('served');
          this.#accept();
        }
        yield message;
      }
    } catch (thrown) {
      const isLost = this.#connection.state === 'reconnecting' && this.#served === Number(isServed);
      if (isLost) this.#setStreams(this.#streams === 'served' || this.#streams === 'lost' ? 'lost' : 'blocked');
      this.#fail(thrown, hasCredentials());
      throw thrown;
    } finally {
      if (isServed) this.#served--;
    }
  }

  #setStreams(streams: 'served' | 'lost' | 'blocked'): void {
    this.#streams = streams;
    this.#timer?.cancel();
    if (streams === 'blocked') this.#timer = this.#timers.after(forgetAfterMs, () => this.#setStreams('served'));
    this.#onChange();
  }

  #accept(): void {
    this.#token = 'accepted';
    this.#onChange();
  }

  /** After a refusal, the token function may end the retries with any code. */
  #fail(thrown: unknown, usesSession: boolean): void {
    const { code, retriable } = toClientError(thrown);
    if (!usesSession || code === 'CANCELLED' || this.#token === 'revoked') return;
    if (code === 'UNAUTHENTICATED' || this.#token === 'refused') this.#token = retriable ? 'refused' : 'revoked';
    this.#onChange();
  }
}
