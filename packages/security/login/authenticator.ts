/**
 * Identifies the caller of every call from its token, password or certificate. It decides from the local metadata,
 * so existing tokens keep working without the controllers. Only a token that refers to a key or a user newer than that
 * metadata waits for them. A call with an invalid token is refused, even if it also has a valid certificate.
 */

import { keptPassword } from '@fleetmq/metadata';
import { type Caller, checkPrincipal, isSubjectRevoked, subjectOfCertificate } from '@fleetmq/security';
import { DomainError, endUserTokenPrefix, isDomainError } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { BasicLogins } from './basic-logins.ts';
import type { Connection, Credentials, LoginDeps } from './deps.ts';
import { OidcVerifier } from './oidc.ts';
import { hostOf, refuse, unauthenticated } from './refusals.ts';
import type { TokenKeys } from './token-keys.ts';
import { decodeBase64, type Identity, readToken } from './tokens.ts';

/** A signature is verified again after this long, so that withdrawing its key takes effect. */
const cacheMs = 60_000;
/** No principal can spell a longer subject, and tokens and forwarded calls have to carry it. */
const subjectLengthMax = 1_200;

export class Authenticator {
  readonly #deps: LoginDeps;
  readonly #keys: TokenKeys;
  readonly #basic: BasicLogins;
  readonly #oidc: OidcVerifier | undefined;
  /** By the value of the authorization header. */
  readonly #verified = new LRUCache<string, { readonly caller: Caller; readonly untilMs: number }>({ max: 5_000 });
  readonly #byCertificate = new WeakMap<Connection, Caller>();

  constructor(deps: LoginDeps, keys: TokenKeys, basic: BasicLogins) {
    this.#deps = deps;
    this.#keys = keys;
    this.#basic = basic;
    const { issuer } = deps.settings.oidc;
    this.#oidc = issuer === undefined ? undefined : new OidcVerifier(issuer, deps);
  }

  /** `host` is the client's address. A certificate always counts for the address of its own connection. */
  authenticate({ header, connection }: Credentials, host: string): Caller | Promise<Caller> {
    const authorization = header('authorization');
    if (authorization === undefined) return this.#fromCertificate(connection);
    const basic = /^Basic +(.*)$/i.exec(authorization)?.[1];
    if (basic !== undefined) {
      const caller = this.#basic.authenticate(basic, connection, host);
      // The password may have changed while it was being derived.
      return caller instanceof Promise ? caller.then((verified) => this.#requireValid(verified)) : caller;
    }
    const { clock } = this.#deps;
    const cached = this.#verified.get(authorization);
    if (cached !== undefined && clock.monotonicMs() < cached.untilMs) {
      return this.#requireValid(cached.caller.host === host ? cached.caller : { ...cached.caller, host });
    }
    const accept = (identity: Identity): Caller => {
      const caller = this.#requireValid({ ...identity, host });
      this.#verified.set(authorization, { caller, untilMs: clock.monotonicMs() + cacheMs });
      return caller;
    };
    const identity = this.#verify(authorization, host);
    return identity instanceof Promise ? identity.then(accept) : accept(identity);
  }

  isValid(caller: Caller): boolean {
    return !this.#hasExpired(caller) && this.#whyRevoked(caller) === undefined;
  }

  #verify(authorization: string, host: string): Identity | Promise<Identity> {
    const text = /^Bearer +(\S+)$/i.exec(authorization)?.[1];
    if (text?.includes('.')) return this.#verifyOidc(text, host);
    const encoded = text?.startsWith(endUserTokenPrefix) ? text.slice(endUserTokenPrefix.length) : text;
    const token = encoded === undefined ? undefined : decodeBase64(encoded);
    if (token === undefined) {
      throw refuse(this.#deps, { method: 'token', host }, 'the authorization header is not "Bearer" and a token');
    }
    const identity = readToken(this.#keys, token);
    const isNewer = identity === undefined ? this.#keys.isNewer(token) : this.#isNewer(identity);
    return isNewer ? this.#verifyWithLatest(token, host) : this.#requireSigned(identity, host);
  }

  async #verifyWithLatest(token: Uint8Array, host: string): Promise<Identity> {
    const isLatest = await this.#deps.latest.reach();
    const identity = readToken(this.#keys, token);
    if (identity === undefined && !isLatest) {
      const text = 'this node does not have the key that signed the token, and cannot reach the controllers';
      throw new DomainError('NOT_AVAILABLE', text);
    }
    return this.#requireSigned(identity, host);
  }

  #requireSigned(identity: Identity | undefined, host: string): Identity {
    if (identity !== undefined) return identity;
    throw refuse(this.#deps, { method: 'token', host }, 'the token was not signed with a current key of this cluster');
  }

  async #verifyOidc(token: string, host: string): Promise<Identity> {
    const attempt = { method: 'oidc', host } as const;
    if (this.#oidc === undefined) throw refuse(this.#deps, attempt, 'security.oidc.issuer is not set');
    const result = await this.#oidc.verify(token);
    if ('reason' in result) throw refuse(this.#deps, attempt, result.reason);
    return result;
  }

  #fromCertificate(connection: Connection): Caller {
    const { commonName, certificate, certificateExpiresAtMs: expiresAtMs } = connection;
    if (expiresAtMs === undefined) throw unauthenticated();
    const attempt = { method: 'certificate', host: hostOf(connection) } as const;
    let caller = this.#byCertificate.get(connection);
    if (caller === undefined) {
      if (!commonName) throw refuse(this.#deps, attempt, 'the certificate must have exactly one common name');
      try {
        caller = { ...attempt, principal: checkPrincipal(`User:CN=${commonName}`), groups: [], expiresAtMs };
      } catch (error) {
        throw isDomainError(error) ? refuse(this.#deps, attempt, error.message) : error;
      }
      const subject = certificate && subjectOfCertificate(certificate.raw)?.canonical;
      if (subject !== undefined)
        caller = { ...caller, distinguishedName: subject.length > subjectLengthMax ? '' : subject };
      this.#byCertificate.set(connection, caller);
    }
    if (!this.#hasExpired(caller)) return caller;
    throw refuse(this.#deps, { ...attempt, principal: caller.principal }, 'the certificate has expired');
  }

  #requireValid(caller: Caller): Caller {
    // Tokens expire routinely, so that is not audited.
    if (this.#hasExpired(caller)) throw unauthenticated();
    const reason = this.#whyRevoked(caller);
    if (reason === undefined) return caller;
    throw refuse(this.#deps, { method: 'token', host: caller.host, principal: caller.principal }, reason);
  }

  #hasExpired({ expiresAtMs }: Identity): boolean {
    return this.#deps.clock.wallMs() >= expiresAtMs;
  }

  #whyRevoked(identity: Identity): string | undefined {
    const { session, principal, method } = identity;
    if (session === undefined) return undefined;
    const { security } = this.#deps.watch.image;
    const isLoggedOut = (sessionId: string): boolean => security.get({ kind: 'revocation', sessionId }) !== undefined;
    if (isLoggedOut(session.id)) return 'the session was logged out';
    if (session.parentId !== undefined && isLoggedOut(session.parentId)) {
      return 'the session that created the token was logged out';
    }
    if (isSubjectRevoked(security, identity)) return "the subject's tokens were revoked";
    // The node that signed the token checked the password against newer metadata than this node has.
    if (method !== 'password' || this.#isNewer(identity)) return undefined;
    const user = security.get({ kind: 'user', name: principal.slice('User:'.length) });
    if (user === undefined) return 'the user was deleted';
    if (user.version === session.userVersion) return undefined;
    return keptPassword(user, this.#deps.clock.wallMs())?.version === session.userVersion
      ? undefined
      : 'the password was changed';
  }

  #isNewer({ session }: Identity): boolean {
    return session !== undefined && session.userVersion > this.#deps.watch.image.version;
  }
}
