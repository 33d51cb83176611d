/**
 * Holds the token that all calls of a client share, and decides when to renew it. At most one renewal is in flight.
 *
 * A token is fresh for about the first two thirds of its lifetime. After that, the next use starts a renewal in the
 * background. Shortly before the token expires, calls stop using it and wait for the renewal. There is no timer, so an
 * idle client does not log in.
 *
 * The session retries no calls. When a server refuses a token that can be replaced, the session drops the token and
 * makes the error retriable. The caller's own retry, which knows how to keep records in order, then gets a new token.
 */

import { DomainError, endUserTokenPrefix, TokenBucket } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { asRetriable, cancelled, toClientError } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { Parts } from '../rpc/parts.ts';
import type { ClientPorts, Denials } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import type { Auth, PasswordAuth } from './options.ts';
import { type IssuedToken, PasswordSource, ProviderSource, type TokenSource } from './token-sources.ts';

/** Times are on the monotonic clock. */
export interface Token extends IssuedToken {
  readonly freshUntilMs: number;
  readonly usableUntilMs: number;
  /** Set if it replaces a refused token. A refusal before this time shows that renewing does not help. */
  readonly onTrialUntilMs: number;
}

export interface SessionDeps {
  readonly ports: ClientPorts;
  readonly timeoutMs: number;
  /** Loading must not need a call with credentials. */
  readonly parts: Parts;
  readonly call: Metadata['call'];
}

/** Counted from the start of the renewal, so that even a token of one second cannot expire on trial. */
const trialMs = 1000;
/** The pause after a renewal fails with a retriable error. */
const retryPauseMs = 250;
/** A token is not used in the last tenth of its lifetime, up to this long, so that it does not expire in flight. */
const marginMaxMs = 30_000;
/** A renewal that takes this long may be stuck on a dead network. */
const renewalLateMs = 5000;
/** Limits the renewals for denials that a new token does not end. */
const denialRate = { burst: 3, perSecond: 0.2 };

export class Session {
  readonly denials: Denials | undefined;
  /** Whether the latest token has a subject or key grants. */
  isEndUser = false;
  /** Each ends an open stream, which may have an older token, so that its caller reopens it with the current credentials. */
  readonly streams = new Set<(isLogout: boolean) => void>();
  readonly #deps: SessionDeps;
  readonly #closing = new AbortController();
  /** Undefined if the token cannot be renewed. */
  #source: TokenSource | undefined;
  #token: Token | undefined;
  #wasRefused = false;
  /** The number of renewals that have started, and the number of the last one that succeeded. */
  #started = 0;
  #succeeded = 0;
  #renewal: Promise<Token> | undefined;
  /** Why the last attempt of the renewal in flight failed. */
  #lastError: DomainError | undefined;
  #failure: { readonly error: DomainError; readonly untilMs: number } | undefined;

  constructor(auth: Auth | undefined, deps: SessionDeps) {
    this.#deps = deps;
    if (auth === undefined) return;
    if (!('token' in auth)) this.#source = new PasswordSource(auth);
    else if (typeof auth.token === 'function') this.#source = new ProviderSource(auth.token, auth.onlySubject);
    else this.#adopt({ value: auth.token, expiresAtMs: Number.POSITIVE_INFINITY });
    if (this.#source instanceof ProviderSource) this.denials = this.#createDenials();
  }

  get hasCredentials(): boolean {
    return this.#source !== undefined || this.#token !== undefined;
  }

  /** Returns the token if it can be used without waiting, and starts a renewal if one is due. */
  current(): Token | undefined {
    const token = this.#token;
    if (token === undefined || this.isFresh(token)) return token;
    this.#renew().catch(() => undefined); // A call that has to wait gets the error.
    return this.nowMs < token.usableUntilMs ? token : undefined;
  }

  isFresh(token: Token): boolean {
    return token === this.#token && this.nowMs < token.freshUntilMs;
  }

  /** Waits for a new token. Throws the renewal's error, or NOT_AVAILABLE after `timeoutMs`. */
  async renewed(bounds: CallBounds): Promise<Token> {
    try {
      return await withDeadline(this.#renew(), 'authentication', this.#deps.ports.timers, bounds);
    } catch (thrown) {
      const error = toClientError(thrown);
      if (error.code !== 'TIMEOUT') throw error;
      // TIMEOUT would suggest that the caller's request was sent.
      const cause = this.#lastError ?? error;
      throw new DomainError('NOT_AVAILABLE', cause.message, { cause });
    }
  }

  /** Waits for a token that was requested after this call. */
  async renewNow(bounds: CallBounds): Promise<void> {
    if (this.#closing.signal.aborted) throw this.#closing.signal.reason;
    this.#failure = undefined;
    if (!(await this.#renewAfter(this.#started, bounds, () => true)))
      throw new DomainError('INVALID_REQUEST', 'renewToken() needs a client with a token function or a password');
    for (const end of this.streams) end(false);
  }

  /** Takes what a call with this token threw, and returns the error for its caller. */
  onError(token: Token, thrown: unknown): DomainError {
    const error = toClientError(thrown);
    if (error.code !== 'UNAUTHENTICATED' || this.#source === undefined) return error;
    if (token === this.#token) {
      // An end user's tokens can be revoked twice in quick succession.
      if (!this.isEndUser && this.isFresh(token) && this.nowMs < token.onTrialUntilMs) return error;
      this.#token = undefined;
      this.#wasRefused = true;
    }
    return asRetriable(error);
  }

  /** Logs in, and uses the password from then on. A failure changes nothing. */
  async logIn(auth: PasswordAuth, bounds: CallBounds): Promise<Token> {
    const source = new PasswordSource(auth);
    const issued = await this.#obtain(source, bounds);
    this.#source = source;
    return this.#adopt(issued);
  }

  /** Drops the credentials, so that later calls carry none. */
  forget(): void {
    this.#source = undefined;
    this.#token = undefined;
    this.#renewal = undefined;
    this.#failure = undefined;
    for (const end of this.streams) end(true);
  }

  close(): void {
    this.#closing.abort(new DomainError('CANCELLED', 'the client is closed'));
  }

  #createDenials(): Denials {
    const bucket = new TokenBucket(denialRate, this.nowMs);
    const mayStart = (): boolean => bucket.balance(this.nowMs) >= 1 && bucket.take(this.nowMs);
    return {
      mark: () => this.#started,
      // If the renewal fails, the caller reports the denial.
      renew: (mark, bounds) => this.#renewAfter(mark, bounds, mayStart).catch(() => false),
      noteAllowed: () => void bucket.take(this.nowMs, -1),
    };
  }

  /** A renewal that was already in flight at `mark` may predate a new grant, so another one follows it. */
  #renewAfter(mark: number, bounds: CallBounds, mayStart: () => boolean): Promise<boolean> {
    const renew = async (): Promise<boolean> => {
      while (this.#source !== undefined && this.#succeeded <= mark) {
        if (this.#renewal === undefined && !mayStart()) return false;
        await this.#renew();
      }
      return this.#source !== undefined;
    };
    if (bounds.signal?.aborted) return Promise.reject(cancelled(bounds.signal.reason));
    return withDeadline(renew(), 'authentication', this.#deps.ports.timers, bounds);
  }

  #renew(): Promise<Token> {
    if (this.#renewal !== undefined) return this.#renewal;
    if (this.#failure !== undefined && this.nowMs < this.#failure.untilMs) return Promise.reject(this.#failure.error);
    this.#renewal = this.#runRenewal(this.#source as TokenSource);
    return this.#renewal;
  }

  async #runRenewal(source: TokenSource): Promise<Token> {
    const startedAtMs = this.nowMs;
    this.#started++;
    const { network, timers } = this.#deps.ports;
    const late = network && timers.after(renewalLateMs, () => network.check());
    const result = await this.#obtain(source, { signal: this.#closing.signal }).catch(toClientError);
    late?.cancel();
    if (source !== this.#source) throw new DomainError('UNAUTHENTICATED', 'the client has logged out');
    this.#renewal = undefined;
    const isWaiting = this.isEndUser && this.nowMs >= (this.#token?.usableUntilMs ?? 0);
    network?.setTokenFailure(isWaiting && result instanceof DomainError && result.retriable ? result : undefined);
    if (!(result instanceof DomainError)) {
      this.#succeeded = this.#started;
      return this.#adopt(result, this.#wasRefused ? startedAtMs + trialMs : undefined);
    }
    if (result.retriable) network?.check();
    this.#failure = { error: result, untilMs: this.nowMs + (result.retriable ? retryPauseMs : source.refusalPauseMs) };
    throw result;
  }

  #obtain(source: TokenSource, { timeoutMs = this.#deps.timeoutMs, signal }: CallBounds): Promise<IssuedToken> {
    this.#lastError = undefined;
    return source.obtain({
      ports: this.#deps.ports,
      parts: this.#deps.parts,
      isEndUser: this.isEndUser,
      timeoutMs,
      signal,
      call: (attempt) =>
        this.#deps.call({ timeoutMs, signal }, (channel, call) =>
          attempt(channel, call).catch((thrown: unknown) => {
            this.#lastError = toClientError(thrown);
            throw this.#lastError;
          }),
        ),
    });
  }

  #adopt(issued: IssuedToken, onTrialUntilMs = Number.NEGATIVE_INFINITY): Token {
    const nowMs = this.nowMs;
    const lifetimeMs = issued.expiresAtMs - nowMs;
    this.#token = {
      ...issued,
      // The jitter keeps clients that started together from renewing together.
      freshUntilMs: nowMs + lifetimeMs * (0.6 + 0.1 * this.#deps.ports.random.next()),
      usableUntilMs: issued.expiresAtMs - Math.min(marginMaxMs, lifetimeMs / 10),
      onTrialUntilMs,
    };
    this.#wasRefused = false;
    this.isEndUser = issued.value.startsWith(endUserTokenPrefix);
    return this.#token;
  }

  get nowMs(): number {
    return this.#deps.ports.clock.monotonicMs();
  }
}
