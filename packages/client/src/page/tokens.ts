/**
 * Holds a page's token, and decides when to call the token function. At most one renewal is in flight. There is no timer: a token is
 * renewed at its first use in the last third of its lifetime, or when the gateway has refused it or ended a stream with it.
 */
import type { WhoAmIResponse } from '@fleetmq/gen/client/auth';
import { type DomainError, isDomainError, pause } from '@fleetmq/shared';
import { FirstUser } from '../auth/first-user.ts';
import type { TokenAuth, TokenProvider } from '../auth/options.ts';
import { asRetriable, SecretFunctionError, toDomainError } from '../rpc/errors.ts';
import { ambientPorts, type Denials } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { withSignal } from '../rpc/signals.ts';
import type { Wire } from '../watch/link.ts';
import type { Transport } from './transport.ts';

export interface Token {
  /** Undefined without `auth`. */
  readonly value: string | undefined;
  /** On the wall clock, which keeps running while the device sleeps. */
  readonly freshUntilMs: number;
}

export const whoAmI = 'rustmq.client.AuthService/WhoAmI';
/** The token function is called at most this often, however many calls are denied. */
const gapMs = 500;

export class Tokens implements Denials {
  /** Whether the token may take keys from a table of members. Only WhoAmI can rule that out. */
  mayHaveMemberships: boolean;
  /** How many renewals have started. */
  #count = 0;
  readonly #provider: TokenProvider | undefined;
  readonly #user: FirstUser;
  readonly #transport: Transport;
  readonly #timeoutMs: number;
  #token: Token | undefined;
  #hadToken = false;
  #renewal: Promise<Token> | undefined;
  #renewedAtMs = -Infinity;

  constructor(auth: TokenAuth | undefined, transport: Transport, timeoutMs: number) {
    this.mayHaveMemberships = auth !== undefined;
    this.#user = new FirstUser(auth?.onlySubject);
    this.#transport = transport;
    this.#timeoutMs = timeoutMs;
    if (typeof auth?.token === 'function') this.#provider = auth.token;
    else this.#token = { value: auth?.token, freshUntilMs: Infinity };
  }

  get canRenew(): boolean {
    return this.#provider !== undefined;
  }

  /** Whether `get` has to wait for a new token, which it checks with WhoAmI. */
  get isMissing(): boolean {
    return !this.#token;
  }

  async get(): Promise<Token> {
    const token = this.#token;
    if (!token) return await this.#renew();
    // If this fails, the call that the gateway refuses gets the error.
    if (ambientPorts.clock.wallMs() >= token.freshUntilMs) this.#renew().catch(() => undefined);
    return token;
  }

  mark(): number {
    return this.#count;
  }

  async renew(mark: number): Promise<boolean> {
    return (
      this.canRenew &&
      (await this.renewSince(mark).then(
        () => true,
        () => false,
      ))
    );
  }

  /** Waits for a token that was requested after `mark`. */
  async renewSince(mark: number): Promise<void> {
    await this.#renewal?.catch(() => undefined);
    if (this.#count === mark || this.#renewal) await this.#renew();
  }

  /** Takes what a call with this token threw, and returns the error for its caller. */
  explain(token: Token | undefined, thrown: unknown): DomainError {
    const error = toDomainError(thrown);
    if (!token || error.code !== 'UNAUTHENTICATED' || !this.canRenew) return error;
    if (token === this.#token) this.#token = undefined;
    return asRetriable(error);
  }

  #renew(): Promise<Token> {
    this.#renewal ??= withSignal([this.#transport.closing.signal], (signal) =>
      withDeadline(this.#obtain(signal), 'auth.token()', ambientPorts.timers, { timeoutMs: this.#timeoutMs, signal }),
    )
      .catch((error: DomainError) => {
        if (!this.#token && error.retriable) this.#transport.noteFailure();
        throw error;
      })
      .finally(() => {
        this.#renewal = undefined;
      });
    return this.#renewal;
  }

  async #obtain(signal: AbortSignal): Promise<Token> {
    const { clock, timers } = ambientPorts;
    const waitMs = this.#renewedAtMs + gapMs - clock.monotonicMs();
    if (waitMs > 0) await pause(timers, waitMs, signal);
    signal.throwIfAborted();
    this.#renewedAtMs = clock.monotonicMs();
    this.#count++;
    const hadToken = this.#hadToken;
    const value = await this.#provide(signal, hadToken);
    const identity = await this.#transport
      .unary<Wire<WhoAmIResponse>>({ method: whoAmI, body: {}, token: value, signal })
      .catch((error: DomainError) => Promise.reject(hadToken ? asRetriable(error) : error));
    const { scope = [], expiresIn = 'Infinity' } = identity;
    // If the user has changed, the next call reports it instead of using the old token.
    this.#token = undefined;
    this.#user.admit(identity);
    this.#hadToken = true;
    this.mayHaveMemberships = scope.some(({ keysFrom }) => keysFrom);
    this.#token = {
      value,
      freshUntilMs: ambientPorts.clock.wallMs() + (Number.parseFloat(expiresIn as string) * 1000 * 2) / 3,
    };
    return this.#token;
  }

  /** A DomainError from the function passes unchanged, which lets the application end the retries. */
  async #provide(signal: AbortSignal, retriable: boolean): Promise<string> {
    try {
      const value = await this.#provider?.({ signal });
      if (typeof value === 'string' && /^[!-~]+$/.test(value)) return value;
      throw new Error('its result is not a token');
    } catch (cause) {
      if (isDomainError(cause)) throw cause;
      throw new SecretFunctionError('UNAUTHENTICATED', `auth.token() failed: ${cause}`, { retriable, cause });
    }
  }
}
