/**
 * Caches the signing keys (JWKS) of the OIDC provider. Cached keys keep working for as long as the provider is down, and
 * no call waits for their periodic refresh. Only a token with an unknown key waits for a fetch. All such tokens share one
 * fetch, and fetches are at least a second apart, so that clients cannot flood the provider through this node.
 */
import { DomainError } from '@fleetmq/shared';
import type { CryptoKey, JSONWebKeySet, JWSHeaderParameters } from 'jose';
import { JWKSNoMatchingKey } from 'jose/errors';
import { createLocalJWKSet } from 'jose/jwks/local';
import type { LoginDeps } from './deps.ts';
import { createJsonFetcher } from './fetch-json.ts';

type KeySet = ReturnType<typeof createLocalJWKSet>;

const refreshMs = 300_000;
const fetchIntervalMs = 1_000;
/** For the discovery document and the keys together. */
const fetchTimeoutMs = 5_000;

export class ProviderKeys {
  readonly #issuer: string;
  readonly #deps: LoginDeps;
  readonly #fetchJson: NonNullable<LoginDeps['fetchJson']>;
  #keys: KeySet | undefined;
  /** Resolves with undefined if the fetch fails. */
  #fetching: Promise<KeySet | undefined> | undefined;
  #fetchedAtMs = Number.NEGATIVE_INFINITY;

  constructor(issuer: string, deps: LoginDeps) {
    this.#issuer = issuer;
    this.#deps = deps;
    this.#fetchJson = deps.fetchJson ?? createJsonFetcher(deps.settings.oidc.ca, deps.settings.oidc['token-file']);
  }

  /** Throws NOT_AVAILABLE if the key is unknown and the provider cannot be reached. */
  async find(header: JWSHeaderParameters): Promise<CryptoKey> {
    if (this.#keys !== undefined) {
      if (this.#deps.clock.monotonicMs() - this.#fetchedAtMs >= refreshMs) void this.#refresh();
      try {
        return await this.#keys(header);
      } catch (error) {
        if (!(error instanceof JWKSNoMatchingKey)) throw error;
      }
    }
    const keys = await this.#refresh();
    if (keys !== undefined) return await keys(header);
    const text = "cannot fetch the OIDC provider's signing keys; the server log has the cause";
    throw new DomainError('NOT_AVAILABLE', text, { retryAfterMs: fetchIntervalMs });
  }

  #refresh(): Promise<KeySet | undefined> {
    this.#fetching ??= this.#fetchWhenDue().finally(() => {
      this.#fetching = undefined;
    });
    return this.#fetching;
  }

  async #fetchWhenDue(): Promise<KeySet | undefined> {
    const { clock, timers, logger } = this.#deps;
    const waitMs = this.#fetchedAtMs + fetchIntervalMs - clock.monotonicMs();
    if (waitMs > 0) await new Promise<void>((resolve) => timers.after(waitMs, resolve));
    this.#fetchedAtMs = clock.monotonicMs();
    const timeout = new AbortController();
    const timer = timers.after(fetchTimeoutMs, () => timeout.abort());
    try {
      const url = this.#deps.settings.oidc['jwks-url'] ?? (await this.#discover(timeout.signal));
      this.#keys = createLocalJWKSet((await this.#fetchJson(url, timeout.signal)) as JSONWebKeySet);
      return this.#keys;
    } catch (error) {
      const reason = timeout.signal.aborted ? `no response within ${fetchTimeoutMs} ms` : (error as Error).message;
      logger.warn({ issuer: this.#issuer, reason }, "cannot fetch the OIDC provider's signing keys");
      return undefined;
    } finally {
      timer.cancel();
    }
  }

  /** OpenID Connect Discovery 1.0, section 4. */
  async #discover(signal: AbortSignal): Promise<string> {
    const url = `${this.#issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const { issuer, jwks_uri: jwksUrl } = ((await this.#fetchJson(url, signal)) ?? {}) as Record<string, unknown>;
    if (issuer !== this.#issuer) throw new Error(`${url} names another issuer: ${String(issuer).slice(0, 200)}`);
    const allowed = ['https:', new URL(url).protocol];
    if (typeof jwksUrl === 'string' && allowed.includes(URL.parse(jwksUrl)?.protocol ?? '')) return jwksUrl;
    throw new Error(`${url} has no jwks_uri that uses HTTPS`);
  }
}
