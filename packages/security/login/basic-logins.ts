/**
 * Checks the password that comes with every call in `authorization: Basic` (RFC 7617). A success does not reset the throttle.
 *
 * A connection that has proved a password skips the throttle, until it sends another one: a proxy can carry a backend's
 * calls and a guesser's on one connection.
 */
import { isUtf8 } from 'node:buffer';
import type { UserEntry } from '@fleetmq/metadata';
import type { Caller } from '@fleetmq/security';
import type { ClearPasswords } from './clear-passwords.ts';
import type { Connection, LoginDeps } from './deps.ts';
import { hostOf, refuse } from './refusals.ts';
import type { Login, StoredPasswords } from './stored-passwords.ts';
import { decodeBase64, passwordIdentity } from './tokens.ts';

export class BasicLogins {
  readonly #deps: LoginDeps;
  readonly #stored: StoredPasswords;
  readonly #passwords: ClearPasswords;
  /** The connections on which each user's last password was correct. */
  readonly #trusted = new WeakMap<UserEntry, WeakSet<Connection>>();

  constructor(deps: LoginDeps, stored: StoredPasswords, passwords: ClearPasswords) {
    this.#deps = deps;
    this.#stored = stored;
    this.#passwords = passwords;
  }

  /** `encoded` is the header's value after the scheme. Throws UNAUTHENTICATED or LIMIT_EXCEEDED. */
  authenticate(encoded: string, connection: Connection): Caller | Promise<Caller> {
    const host = hostOf(connection);
    const given = { method: 'Basic', host, ...this.#parse(encoded, host) } as const;
    const user = this.#stored.find(given.name);
    const trusted = user && this.#trusted.get(user);
    const known = trusted?.has(connection) ? this.#passwords.recognize(given) : undefined;
    if (known !== undefined) return { ...passwordIdentity(this.#deps, known, ''), host };
    trusted?.delete(connection);
    const login = this.#passwords.verify(given, false);
    return login instanceof Promise
      ? login.then((verified) => this.#trust(verified, connection))
      : this.#trust(login, connection);
  }

  #trust(login: Login, connection: Connection): Caller {
    const user = this.#stored.find(login.name);
    if (user !== undefined) this.#trusted.set(user, (this.#trusted.get(user) ?? new WeakSet()).add(connection));
    return { ...passwordIdentity(this.#deps, login, ''), host: hostOf(connection) };
  }

  #parse(encoded: string, host: string): { readonly name: string; readonly password: string } {
    const bytes = decodeBase64(encoded);
    const text = bytes !== undefined && isUtf8(bytes) ? Buffer.from(bytes).toString() : '';
    const [, name, password] = /^([^:\p{Cc}]{1,249}):(.+)$/su.exec(text) ?? [];
    if (name !== undefined && password !== undefined) return { name, password };
    throw refuse(this.#deps, { method: 'Basic', host }, 'the credentials are not USER:PASSWORD in UTF-8 and base64');
  }
}
