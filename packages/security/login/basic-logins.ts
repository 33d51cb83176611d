/**
 * Checks the password that comes with every call in `authorization: Basic` (RFC 7617). A success does not reset the throttle.
 *
 * A connection that has proved a password skips the throttle, until it sends another one: a proxy can carry a backend's
 * calls and a guesser's on one connection. If the proxy is trusted, only the client address that proved it skips the throttle.
 */
import { isUtf8 } from 'node:buffer';
import type { UserEntry } from '@fleetmq/metadata';
import type { Caller } from '@fleetmq/security';
import type { ClearPasswords } from './clear-passwords.ts';
import type { Connection, LoginDeps } from './deps.ts';
import { refuse } from './refusals.ts';
import type { Login, StoredPasswords } from './stored-passwords.ts';
import { decodeBase64, passwordIdentity } from './tokens.ts';

export class BasicLogins {
  readonly #deps: LoginDeps;
  readonly #stored: StoredPasswords;
  readonly #passwords: ClearPasswords;
  /** The connections on which each user's last password was correct, with the address that sent it. */
  readonly #trusted = new WeakMap<UserEntry, WeakMap<Connection, string>>();

  constructor(deps: LoginDeps, stored: StoredPasswords, passwords: ClearPasswords) {
    this.#deps = deps;
    this.#stored = stored;
    this.#passwords = passwords;
  }

  /** `encoded` is the header's value after the scheme. Throws UNAUTHENTICATED or LIMIT_EXCEEDED. */
  authenticate(encoded: string, connection: Connection, host: string): Caller | Promise<Caller> {
    const given = { method: 'Basic', host, ...this.#parse(encoded, host) } as const;
    const user = this.#stored.find(given.name);
    const trusted = user && this.#trusted.get(user);
    const known = trusted?.get(connection) === host ? this.#passwords.recognize(given) : undefined;
    if (known !== undefined) return { ...passwordIdentity(this.#deps, known, ''), host };
    trusted?.delete(connection);
    const login = this.#passwords.verify(given, false);
    return login instanceof Promise
      ? login.then((verified) => this.#trust(verified, connection, host))
      : this.#trust(login, connection, host);
  }

  #trust(login: Login, connection: Connection, host: string): Caller {
    const user = this.#stored.find(login.name);
    if (user !== undefined) this.#trusted.set(user, (this.#trusted.get(user) ?? new WeakMap()).set(connection, host));
    return { ...passwordIdentity(this.#deps, login, ''), host };
  }

  #parse(encoded: string, host: string): { readonly name: string; readonly password: string } {
    const bytes = decodeBase64(encoded);
    const text = bytes !== undefined && isUtf8(bytes) ? Buffer.from(bytes).toString() : '';
    const [, name, password] = /^([^:\p{Cc}]{1,249}):(.+)$/su.exec(text) ?? [];
    if (name !== undefined && password !== undefined) return { name, password };
    throw refuse(this.#deps, { method: 'Basic', host }, 'the credentials are not USER:PASSWORD in UTF-8 and base64');
  }
}
