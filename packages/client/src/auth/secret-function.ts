/**
 * Calls the application's `auth.token` or `auth.password` function, and decides which failures are retriable. Before
 * the first login, a bad secret fails at once. After it, a secret that is empty, malformed or refused may be due to a
 * rotation in progress, and is retriable for a grace period, which starts again after a time offline. An end user's page
 * has no such limit, because its backend may serve an error page for any length of time.
 */
import { type DomainError, type ErrorName, isDomainError } from '@fleetmq/shared';
import { checkValue, show } from '../options/check-options.ts';
import { asRetriable, SecretFunctionError } from '../rpc/errors.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { withDeadline } from '../rpc/retry.ts';
import { propertyOf } from '../values/thrown.ts';
import { passwordRule, type TokenProvider, tokenRule } from './options.ts';

export interface SecretContext {
  readonly ports: ClientPorts;
  readonly isEndUser: boolean;
  readonly timeoutMs: number;
  readonly signal: AbortSignal | undefined;
}

/** How long the function may lag behind the cluster. Kubernetes can take over a minute to update a mounted Secret. */
const rotationGraceMs = 120_000;
/**
 * The first pause before a refused secret is tried again. It doubles, because the cluster throttles wrong passwords.
 */
const resendPauseMs = 5_000;
const badSecretCodes: readonly ErrorName[] = ['UNAUTHENTICATED', 'INVALID_CONFIG', 'INVALID_REQUEST'];

interface Refusal {
  readonly secret: string;
  readonly error: DomainError;
  readonly firstAtMs: number;
  readonly resendAtMs: number;
}

export class SecretFunction {
  readonly #kind: 'token' | 'password';
  readonly #provider: TokenProvider;
  #hasProvided = false;
  #hasLoggedIn = false;
  /** The latest refusal since the last successful login. */
  #refusal: Refusal | undefined;

  constructor(kind: 'token' | 'password', provider: TokenProvider) {
    this.#kind = kind;
    this.#provider = provider;
  }

  /** Gets the current secret, checks it, and passes it to `logIn`. */
  async use<Result>(context: SecretContext, logIn: (secret: string) => Promise<Result>): Promise<Result> {
    const { clock, network } = context.ports;
    const secret = await this.#call(context);
    const last = this.#refusal;
    if (last !== undefined && last.secret === secret && clock.monotonicMs() < last.resendAtMs) {
      throw asRetriable(last.error);
    }
    try {
      checkValue(`the result of auth.${this.#kind}()`, secret, this.#kind === 'token' ? tokenRule : passwordRule);
      this.#hasProvided = true;
      const result = await logIn(secret);
      this.#hasLoggedIn = true;
      this.#refusal = undefined;
      return result;
    } catch (error) {
      if (!this.#hasLoggedIn || !isDomainError(error) || !badSecretCodes.includes(error.code)) throw error;
      const nowMs = clock.monotonicMs();
      const sinceMs = network && context.isEndUser ? nowMs : (last?.firstAtMs ?? nowMs);
      const firstAtMs = Math.max(sinceMs, network?.onlineSinceMs() ?? sinceMs);
      const graceEndMs = firstAtMs + rotationGraceMs;
      if (nowMs >= graceEndMs) throw error;
      const resendAtMs = Math.min(graceEndMs, nowMs + Math.max(resendPauseMs, nowMs - firstAtMs));
      this.#refusal = { secret, error, firstAtMs, resendAtMs };
      throw asRetriable(error);
    }
  }

  /** A DomainError from the function passes unchanged, which lets the application end the retries. */
  async #call({ ports, timeoutMs, signal }: SecretContext): Promise<string> {
    const name = `auth.${this.#kind}()`;
    const abandon = new AbortController();
    const provided = (async () => this.#provider({ signal: abandon.signal }))().catch((cause: unknown) => {
      if (isDomainError(cause)) throw cause;
      // An object's contents are not shown, because they may include the secret.
      const message = propertyOf(cause, 'message') ?? cause;
      const text = `${name} failed: ${typeof message === 'string' ? message : show(cause)}`;
      const retriable = this.#hasProvided || ports.network?.isOffline === true;
      throw new SecretFunctionError('UNAUTHENTICATED', text, { retriable, cause });
    });
    try {
      return await withDeadline(provided, name, ports.timers, { timeoutMs, signal });
    } catch (error) {
      abandon.abort(error);
      throw error;
    }
  }
}
