/**
 * Checks the password that comes with every call in `authorization: Basic` (RFC 7617). It is derived once, and then
 * recognized by a fast hash. The caches are keyed by the user's entry, which a new password replaces.
 *
 * The fast hash must not speed up guessing. So an attempt first waits for the previous one of its user and address, and
 * passes the throttle, which a success does not reset. Only a connection that has proved the password skips both, until it
 * sends another one: a proxy can carry a backend's calls and a guesser's on one connection.
 */
import { isUtf8 } from 'node:buffer';
import { timingSafeEqual } from 'node:crypto';
import type { UserEntry } from '@fleetmq/metadata';
import type { Caller } from '@fleetmq/security';
import type { Connection, LoginDeps } from './deps.ts';
import { keyOf, type LoginThrottle } from './login-limits.ts';
import { fastHash, type PasswordLogins } from './password-logins.ts';
import { hostOf, refuse } from './refusals.ts';
import { decodeBase64, passwordIdentity } from './tokens.ts';
import { resolveUserName } from './user-names.ts';

interface Proof {
  readonly hash: Uint8Array;
  readonly connections: WeakSet<Connection>;
}

export class BasicLogins {
  readonly #deps: LoginDeps;
  readonly #passwords: PasswordLogins;
  readonly #throttle: LoginThrottle;
  readonly #proofs = new WeakMap<UserEntry, Proof>();
  /** The verification in flight for each user and address. */
  readonly #pending = new Map<string, Promise<unknown>>();

  constructor(deps: LoginDeps, passwords: PasswordLogins, throttle: LoginThrottle) {
    this.#deps = deps;
    this.#passwords = passwords;
    this.#throttle = throttle;
  }

  /** `encoded` is the header's value after the scheme. Throws UNAUTHENTICATED or LIMIT_EXCEEDED. */
  authenticate(encoded: string, connection: Connection): Caller | Promise<Caller> {
    const host = hostOf(connection);
    const { name, password } = this.#parse(encoded, host);
    const { security } = this.#deps.watch.image;
    const storedName = resolveUserName(security, name);
    const user = security.get({ kind: 'user', name: storedName });
    const proof = user && this.#proofs.get(user);
    const isProven = user && proof && timingSafeEqual(proof.hash, fastHash(password, user));
    if (isProven && proof.connections.has(connection)) return this.#accept(user, proof, connection);
    proof?.connections.delete(connection);

    const attempt = { method: 'Basic', host, principal: `User:${storedName}` } as const;
    this.#throttle.check(attempt);
    const key = keyOf(attempt);
    const retry = (): Caller | Promise<Caller> => this.authenticate(encoded, connection);
    const pending = this.#pending.get(key);
    if (pending !== undefined) return pending.then(retry, retry);
    if (isProven) return this.#accept(user, proof, connection);

    const verification = this.#passwords
      .verifyBasic(name, password, host)
      .then((verified) => {
        const connections = this.#proofs.get(verified)?.connections ?? new WeakSet();
        return this.#accept(verified, { hash: fastHash(password, verified), connections }, connection);
      })
      .finally(() => this.#pending.delete(key));
    this.#pending.set(key, verification);
    return verification;
  }

  #accept(user: UserEntry, proof: Proof, connection: Connection): Caller {
    this.#proofs.set(user, proof);
    proof.connections.add(connection);
    return { ...passwordIdentity(this.#deps, user, ''), host: hostOf(connection) };
  }

  #parse(encoded: string, host: string): { readonly name: string; readonly password: string } {
    const bytes = decodeBase64(encoded);
    const text = bytes !== undefined && isUtf8(bytes) ? Buffer.from(bytes).toString() : '';
    const [, name, password] = /^([^:\p{Cc}]{1,249}):(.+)$/su.exec(text) ?? [];
    if (name !== undefined && password !== undefined) return { name, password };
    throw refuse(this.#deps, { method: 'Basic', host }, 'the credentials are not USER:PASSWORD in UTF-8 and base64');
  }
}
