/** Obtains bearer tokens, by logging in with a password or by asking the application, and finds out when they expire. */
import { AuthService } from '@fleetmq/gen/client/auth';
import type { ScramClient } from '@fleetmq/security/scram';
import { DomainError, isDomainError } from '@fleetmq/shared';
import { checkValue } from '../check-options.ts';
import type { ClientPorts } from '../ports.ts';
import type { Channel, UnaryCall } from '../rpc/channel.ts';
import { asRetriable, checkBody, durationMs, toClientError } from '../rpc/errors.ts';
import { withDeadline } from '../rpc/retry.ts';
import { type PasswordAuth, passwordRule, type TokenProvider, tokenRule } from './options.ts';

export interface IssuedToken {
  readonly value: string;
  /** On the monotonic clock. Infinity if it is not known. */
  readonly expiresAtMs: number;
}

export interface SourceContext {
  readonly ports: ClientPorts;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
  /** Runs `attempt` against any server, with retries. */
  readonly call: <Result>(attempt: (channel: Channel, call: UnaryCall) => Promise<Result>) => Promise<Result>;
}

export interface TokenSource {
  /** After a permanent failure, calls get the same error for this long, and the source is left alone. */
  readonly refusalPauseMs: number;
  obtain(context: SourceContext): Promise<IssuedToken>;
}

/** How long a password function may lag behind the cluster. Kubernetes can take over a minute to update a mounted Secret. */
const rotationGraceMs = 120_000;
/** The first pause before a refused password is tried again. It doubles, because the cluster throttles wrong passwords. */
const resendPauseMs = 5_000;

interface Refusal {
  readonly password: string;
  readonly error: DomainError;
  readonly firstAtMs: number;
  readonly resendAtMs: number;
}

export class PasswordSource implements TokenSource {
  /** Long, because the cluster delays the logins of a user after repeated wrong passwords. */
  readonly refusalPauseMs = 10_000;
  readonly #username: string;
  readonly #password: string | SecretFunction;
  /** Caches the derived keys, so that renewals do not run PBKDF2. */
  #scram: { readonly password: string; readonly client: ScramClient } | undefined;
  #hasLoggedIn = false;
  /** The latest refusal since the last successful login, if it may be due to a rotation. */
  #refusal: Refusal | undefined;

  constructor({ username, password }: PasswordAuth) {
    this.#username = username;
    this.#password = typeof password === 'string' ? password : new SecretFunction('password', password);
  }

  async obtain(context: SourceContext): Promise<IssuedToken> {
    if (typeof this.#password === 'string') return await this.#logIn(this.#password, context);
    const { clock } = context.ports;
    const password = await this.#password.call(context);
    const last = this.#refusal;
    if (last?.password === password && clock.monotonicMs() < last.resendAtMs) throw asRetriable(last.error);
    try {
      const token = await this.#logIn(password, context);
      this.#hasLoggedIn = true;
      this.#refusal = undefined;
      return token;
    } catch (error) {
      if (!this.#hasLoggedIn || !isDomainError(error) || error.code !== 'UNAUTHENTICATED') throw error;
      const nowMs = clock.monotonicMs();
      const firstAtMs = last?.firstAtMs ?? nowMs;
      const graceEndMs = firstAtMs + rotationGraceMs;
      if (nowMs >= graceEndMs) throw error;
      const resendAtMs = Math.min(graceEndMs, nowMs + Math.max(resendPauseMs, nowMs - firstAtMs));
      this.#refusal = { password, error, firstAtMs, resendAtMs };
      throw asRetriable(error);
    }
  }

  async #logIn(password: string, { ports, call: callAny }: SourceContext): Promise<IssuedToken> {
    const username = this.#username;
    if (this.#scram?.password !== password) {
      this.#scram = { password, client: new (await import('@fleetmq/security/scram')).ScramClient(username, password) };
    }
    const scram = this.#scram.client;
    let sentAtMs = 0;
    try {
      // A retry restarts the conversation, because a server refuses a final message that it has seen before.
      const { sessionToken, expiresIn } = await callAny((channel, call) =>
        scram.login((request) => {
          sentAtMs = ports.clock.monotonicMs();
          return channel.unary(AuthService.method.authenticate, request, { ...call, token: '' });
        }),
      );
      const lifetimeMs = expiresIn === undefined ? Number.POSITIVE_INFINITY : durationMs(expiresIn);
      return { value: base64url(sessionToken), expiresAtMs: sentAtMs + lifetimeMs };
    } catch (thrown) {
      const cause = toClientError(thrown);
      const text = `cannot log in as ${JSON.stringify(username)}: ${cause.message}`;
      throw new DomainError(cause.code, text, { retriable: cause.retriable, cause });
    }
  }
}

export class ProviderSource implements TokenSource {
  readonly refusalPauseMs = 1000;
  readonly #provider: SecretFunction;

  constructor(provider: TokenProvider) {
    this.#provider = new SecretFunction('token', provider);
  }

  async obtain(context: SourceContext): Promise<IssuedToken> {
    // A provider that caches can return a token in its last moment, so it gets a second chance.
    for (let attempt = 1; ; attempt++) {
      const value = await this.#provider.call(context);
      try {
        return { value, expiresAtMs: await expiryOf(value, context) };
      } catch (cause) {
        if (!isDomainError(cause) || cause.code !== 'UNAUTHENTICATED') throw cause;
        if (attempt === 1) continue;
        const text = `the cluster refused the token: ${cause.message}`;
        throw new DomainError('UNAUTHENTICATED', text, { cause });
      }
    }
  }
}

/** Calls the application's `auth.token` or `auth.password`, within a timeout, and checks the result. */
class SecretFunction {
  readonly #kind: 'token' | 'password';
  readonly #provider: TokenProvider;
  #hasProvided = false;

  constructor(kind: 'token' | 'password', provider: TokenProvider) {
    this.#kind = kind;
    this.#provider = provider;
  }

  async call({ ports, timeoutMs, signal }: SourceContext): Promise<string> {
    const name = `auth.${this.#kind}()`;
    const abandon = new AbortController();
    const provided = (async () => this.#provider({ signal: abandon.signal }))().catch((cause: unknown) => {
      if (isDomainError(cause)) throw cause;
      const text = `${name} failed: ${(cause as Partial<Error> | undefined)?.message ?? String(cause)}`;
      throw new DomainError('UNAUTHENTICATED', text, { retriable: this.#hasProvided, cause });
    });
    try {
      const secret = await withDeadline(provided, name, ports.timers, { timeoutMs, signal });
      checkValue(`the result of ${name}`, secret, this.#kind === 'token' ? tokenRule : passwordRule);
      this.#hasProvided = true;
      return secret;
    } catch (error) {
      abandon.abort(error);
      throw error;
    }
  }
}

/** Tokens are opaque to the client, so it asks the cluster. The result is only as good as this machine's wall clock. */
async function expiryOf(token: string, { ports: { clock }, call: callAny }: SourceContext): Promise<number> {
  const { expiresAt } = await callAny(async (channel, call) =>
    checkBody(await channel.unary(AuthService.method.whoAmI, {}, { ...call, token }), 'token'),
  );
  const leftMs = expiresAt === undefined ? 0 : durationMs(expiresAt) - clock.wallMs();
  // The cluster has just accepted the token. If it seems to have expired, this clock is fast.
  return leftMs > 0 ? clock.monotonicMs() + leftMs : Number.POSITIVE_INFINITY;
}

function base64url(bytes: Uint8Array): string {
  const base64 = btoa(String.fromCharCode(...bytes));
  return base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
}
