import type { Caller } from '@fleetmq/security';
import { checkTokenScope, requireMatchableGrant, type ScopeGrant, type TokenScope } from '@fleetmq/security';
import { DomainError, endUserTokenPrefix, randomId } from '@fleetmq/shared';
import type { LoginDeps } from './deps.ts';
import type { TokenKeys } from './token-keys.ts';
import { issueToken, lastExpiryOf } from './tokens.ts';

const defaultLifetimeMs = 900_000;
const grantsMax = 32;
/** Gateways forward the scope in a header of every call. */
const partitionsMax = 256;
/** Common proxies limit a header to 8 KiB. */
const tokenLengthMax = 6_000;
/** Release 0.5.0 did not have this claim, so it does not count. */
const issuedVersionLength = 12;
const manyKeysAdvice = 'grant many keys with keyPrefix, or list them in a table and use keysFrom';

interface TokenRequest {
  readonly scope: readonly ScopeGrant[];
  readonly subject: string | undefined;
  readonly lifetimeMs: number | undefined;
  /** See `Session`. */
  readonly issuedVersion: number;
}

/** The gate has already checked that the creator may create tokens. */
export function createScopedToken(
  { settings, clock, random, logger }: LoginDeps,
  keys: TokenKeys,
  creator: Caller,
  request: TokenRequest,
): { readonly token: string; readonly lifetimeMs: number } {
  const { principal, host, session: parent } = creator;
  if (creator.scope !== undefined) {
    // Otherwise a leaked token could survive its Logout through a token that it created.
    logger.warn({ audit: true, principal, host }, 'a scoped token tried to create a token');
    throw new DomainError('UNAUTHORIZED', `a scoped token of ${principal} cannot create tokens`);
  }
  const limits = checkScope(request);
  const { scope, endUser } = limits;
  const requestedMs = checkLifetime(request.lifetimeMs, settings['token-max-ms']);

  const nowMs = clock.wallMs();
  const lifetimeMs = Math.max(0, Math.min(requestedMs, lastExpiryOf(creator) - nowMs));
  const session = {
    id: randomId(random),
    userVersion: parent?.userVersion ?? 0,
    issuedVersion: request.issuedVersion,
    ...(parent && { parentId: parent.id }),
  };
  const sealed = issueToken(keys, { ...creator, ...limits, session, expiresAtMs: nowMs + lifetimeMs });
  const token = (endUser ? endUserTokenPrefix : '') + sealed.toString('base64url');
  // The creator cannot shorten its certificate's subject, so that field does not count.
  const subjectBytes = creator.distinguishedName === undefined ? 0 : Buffer.byteLength(creator.distinguishedName) + 4;
  const lengthMax = tokenLengthMax + Math.ceil((subjectBytes * 4) / 3);
  if (token.length > lengthMax + issuedVersionLength) {
    const advice = `use fewer grants, or ${endUser ? manyKeysAdvice : 'prefixes'}`;
    const text = `the token would have ${token.length} characters (limit ${lengthMax}): ${advice}`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  logger.info({ audit: true, principal, host, scope, ...endUser, lifetimeMs }, 'token created');
  return { token, lifetimeMs };
}

function checkScope({ scope: grants, subject }: TokenRequest): TokenScope {
  if (grants.length < 1 || grants.length > grantsMax) {
    const advice = grants.some(({ resourceType }) => resourceType === 'key') ? `: ${manyKeysAdvice}` : '';
    const text = `a token's scope must have 1 to ${grantsMax} grants, not ${grants.length}${advice}`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  const checked = checkTokenScope(grants, subject);
  const { scope, endUser } = checked;
  const keyed = [...(endUser?.keyGrants ?? []), ...(endUser?.memberGrants ?? [])].map(({ grant }) => grant);
  for (const grant of [...scope, ...keyed]) requireMatchableGrant(grant, () => false);
  const { length } = scope.flatMap(({ partitions = [] }) => partitions);
  if (length > partitionsMax) {
    throw new DomainError('INVALID_REQUEST', `a token's scope can name ${partitionsMax} partitions, not ${length}`);
  }
  if (scope.every(({ resourceType }) => resourceType !== 'token')) return checked;
  throw new DomainError('INVALID_REQUEST', 'a scoped token cannot create tokens: remove the grant on "token"');
}

function checkLifetime(lifetimeMs: number | undefined, maxMs: number): number {
  if (lifetimeMs === undefined) return Math.min(defaultLifetimeMs, maxMs);
  if (lifetimeMs >= 1 && lifetimeMs <= maxMs) return lifetimeMs;
  const text = `a token's lifetime must be 1 to ${maxMs} ms (security.token-max-ms), not ${lifetimeMs} ms`;
  throw new DomainError('INVALID_REQUEST', text);
}
