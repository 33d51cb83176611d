/** Converts between an identity and the token that this cluster issues for it. */
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import { TokenClaimsSchema } from '@fleetmq/gen/controller/tokens';
import type { UserEntry } from '@fleetmq/metadata';
import type { Caller, Session } from '@fleetmq/security';
import { checkTokenScope, toWireScope } from '@fleetmq/security';
import type { LoginDeps } from './deps.ts';
import type { TokenKeys } from './token-keys.ts';

/** A caller without its address, because a token is valid from anywhere. */
export type Identity = Omit<Caller, 'host'>;
export type TokenIdentity = Identity & { readonly session: Session };

/** The identity of a user who has just proved the password. */
export function passwordIdentity(
  { settings, clock }: LoginDeps,
  user: Pick<UserEntry, 'name' | 'version'>,
  sessionId: string,
): TokenIdentity {
  const expiresAtMs = clock.wallMs() + settings['session-ms'];
  const childrenExpireByMs = expiresAtMs + settings['token-max-ms'];
  const session = { id: sessionId, userVersion: user.version, childrenExpireByMs };
  return { principal: `User:${user.name}`, groups: [], method: 'password', expiresAtMs, session };
}

export function issueToken(keys: TokenKeys, identity: TokenIdentity): Buffer {
  const claims = create(TokenClaimsSchema, {
    sessionId: identity.session.id,
    principal: identity.principal,
    groups: [...identity.groups],
    distinguishedName: identity.distinguishedName,
    method: identity.method,
    userVersion: BigInt(identity.session.userVersion),
    expiresAtMs: BigInt(Math.floor(identity.expiresAtMs)),
    scope: toWireScope(identity),
    subject: identity.endUser?.subject || undefined,
    parentSessionId: identity.session.parentId ?? '',
    childrenExpireByMs: BigInt(Math.floor(identity.session.childrenExpireByMs ?? 0)),
    issuedVersion: BigInt(identity.session.issuedVersion ?? 0),
  });
  // An older node would ignore the subject, so it must not be able to verify the token.
  return keys.seal(identity.endUser ? 'end-user-token' : 'token', toBinary(TokenClaimsSchema, claims));
}

/** Verifies only the signature. The token may have expired or been revoked. */
export function readToken(keys: TokenKeys, token: Uint8Array): TokenIdentity | undefined {
  const payload = keys.open('token', token) ?? keys.open('end-user-token', token);
  if (payload === undefined) return undefined;
  const claims = fromBinary(TokenClaimsSchema, payload);
  return {
    principal: claims.principal,
    groups: claims.groups,
    ...(claims.distinguishedName !== undefined && { distinguishedName: claims.distinguishedName }),
    method: claims.method as Caller['method'],
    expiresAtMs: Number(claims.expiresAtMs),
    session: {
      id: claims.sessionId,
      userVersion: Number(claims.userVersion),
      ...(claims.parentSessionId !== '' && { parentId: claims.parentSessionId }),
      ...(claims.childrenExpireByMs > 0n && { childrenExpireByMs: Number(claims.childrenExpireByMs) }),
      ...(claims.issuedVersion > 0n && { issuedVersion: Number(claims.issuedVersion) }),
    },
    ...(claims.scope.length > 0 && checkTokenScope(claims.scope, claims.subject)),
  };
}

/** The time by which a credential and all scoped tokens that are created with it have expired. */
export function lastExpiryOf({ session, expiresAtMs }: Identity): number {
  return session?.childrenExpireByMs ?? expiresAtMs;
}

/** Accepts base64url and base64, with or without padding. `Buffer.from` alone would skip invalid characters. */
export function decodeBase64(text: string): Uint8Array | undefined {
  const bytes = Buffer.from(text, 'base64');
  const canonical = text
    .replace(/={1,2}$/, '')
    .replaceAll('+', '-')
    .replaceAll('/', '_');
  return bytes.toString('base64url') === canonical ? bytes : undefined;
}
