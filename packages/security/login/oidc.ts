/**
 * Verifies JWT access tokens from an OpenID Connect provider, and maps their claims to a principal and groups. A token
 * whose groups cannot all be used is refused, because dropping one could bypass a rule that denies that group. For the
 * same reason, a token that says that its groups were left out is not treated as one without groups.
 */

import { checkPrincipal, unknownGroups } from '@fleetmq/security';
import { assert, isDomainError } from '@fleetmq/shared';
import type { JWTPayload } from 'jose';
import { decodeJwt } from 'jose/jwt/decode';
import { jwtVerify } from 'jose/jwt/verify';
import type { LoginDeps } from './deps.ts';
import { ProviderKeys } from './oidc-keys.ts';
import type { Identity } from './tokens.ts';

/** Only asymmetric algorithms: with HS256, anyone could sign with the provider's public key. */
const algorithms = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
];
/** Accepts a token that a provider with a fast clock has just issued. The caller enforces the expiry exactly. */
const clockToleranceSeconds = 60;
const groupsMax = 256;

export class OidcVerifier {
  readonly #issuer: string;
  readonly #audience: string;
  readonly #deps: LoginDeps;
  readonly #keys: ProviderKeys;

  constructor(issuer: string, deps: LoginDeps) {
    const { audience } = deps.settings.oidc;
    assert(audience !== undefined, 'the OIDC settings have an issuer but no audience');
    this.#issuer = issuer;
    this.#audience = audience;
    this.#deps = deps;
    this.#keys = new ProviderKeys(issuer, deps);
  }

  /** Throws NOT_AVAILABLE if the token's key is not cached and the provider cannot be reached. */
  async verify(token: string): Promise<Identity | { readonly reason: string }> {
    try {
      // Checked first, so that tokens from elsewhere cause no requests to the provider.
      const { iss, aud, client_id: clientId } = decodeJwt(token);
      if (iss !== this.#issuer) return { reason: `the issuer is ${quote(iss)}, not ${quote(this.#issuer)}` };
      // Amazon Cognito's access tokens have no `aud`, and name the application in `client_id`.
      const isForClient = aud === undefined && clientId === this.#audience;
      const { payload } = await jwtVerify(token, (header) => this.#keys.find(header), {
        algorithms,
        ...(!isForClient && { audience: this.#audience }),
        requiredClaims: ['exp'],
        currentDate: new Date(this.#deps.clock.wallMs()),
        clockTolerance: clockToleranceSeconds,
      });
      return this.#identityOf(payload);
    } catch (error) {
      if (isDomainError(error) && error.code === 'NOT_AVAILABLE') throw error;
      return { reason: (error as Error).message.slice(0, 300) };
    }
  }

  #identityOf(claims: JWTPayload): Identity {
    const { 'principal-claim': principalClaim, 'groups-claim': groupsClaim } = this.#deps.settings.oidc;
    const subject = claimAt(claims, principalClaim);
    if (!isText(subject)) throw new Error(`the claim ${quote(principalClaim)} is missing or is not a string`);
    if (principalClaim === 'email' && ![undefined, true, 'true'].includes(claims['email_verified'] as boolean)) {
      throw new Error('the provider has not verified the email address');
    }
    const groups = [claimAt(claims, groupsClaim) ?? []].flat();
    if (!groups.every(isText) || groups.length > groupsMax) {
      throw new Error(`the claim ${quote(groupsClaim)} is not a list of at most ${groupsMax} names`);
    }
    return {
      principal: checkPrincipal(`User:oidc:${this.#issuer}#${subject}`),
      groups: [
        ...groups.map((group) => checkPrincipal(`Group:${group}`)),
        ...(isWithheld(claims, groupsClaim) ? [unknownGroups] : []),
      ],
      method: 'oidc',
      expiresAtMs: Math.min(Math.floor((claims.exp as number) * 1_000), Date.UTC(9999, 0)),
    };
  }
}

/** A name that is not a claim itself is read as a path, such as Keycloak's `realm_access.roles`. */
function claimAt(claims: JWTPayload, name: string): unknown {
  if (Object.hasOwn(claims, name)) return claims[name];
  return name.split('.').reduce<unknown>((value, key) => (value as JWTPayload | undefined)?.[key], claims);
}

/**
 * Whether the provider serves the claim elsewhere (OpenID Connect Core 1.0, section 5.6.2), as Entra ID does for a user
 * in more than 200 groups. In the implicit flow, Entra ID sends `hasgroups` instead.
 */
function isWithheld(claims: JWTPayload, name: string): boolean {
  const elsewhere = Object.keys(claims['_claim_names'] ?? {});
  if ([true, 'true'].includes(claims['hasgroups'] as boolean)) elsewhere.push('groups');
  return elsewhere.some((claim) => name === claim || name.startsWith(`${claim}.`));
}

function isText(value: unknown): value is string {
  return typeof value === 'string' && value !== '' && value.isWellFormed();
}

function quote(value: unknown): string {
  return (JSON.stringify(value) ?? 'missing').slice(0, 200);
}
