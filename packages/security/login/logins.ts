/** Assembles the parts of authentication. It starts no timers and opens no connections, so there is nothing to close. */

import type { ServiceRoutes } from '@fleetmq/rpc';
import type { Caller } from '@fleetmq/security';
import { Authenticator } from './authenticator.ts';
import { BasicLogins } from './basic-logins.ts';
import { ClearPasswords } from './clear-passwords.ts';
import { ClientHosts } from './client-hosts.ts';
import type { Connection, Credentials, LoginDeps } from './deps.ts';
import { LoginThrottle } from './login-limits.ts';
import { PasswordLogins, type SaslMessage } from './password-logins.ts';
import { hostOf } from './refusals.ts';
import { authRoutes } from './routes.ts';
import { StoredPasswords } from './stored-passwords.ts';
import { TokenKeys } from './token-keys.ts';

export interface Logins {
  /**
   * Identifies the caller by its authorization header, or by its client certificate if it sends none. The result is a
   * promise only for a password or OIDC token that is not cached, or a token that is newer than this node's metadata.
   *
   * @throws UNAUTHENTICATED, LIMIT_EXCEEDED after wrong passwords, or NOT_AVAILABLE if a token's key cannot be obtained.
   */
  authenticate(call: Credentials): Caller | Promise<Caller>;
  /** The client's IP address, which is the connection's unless a trusted proxy reports another. It works in open mode too. */
  hostOf(call: Credentials): string;
  /** False once the caller's credentials have expired or were revoked by Logout, RevokeTokens, a new password or deleting the user. */
  isValid(caller: Caller): boolean;
  /** Takes one step of a password login, for protocols that log in per connection. The last step has the caller. */
  logIn(
    message: SaslMessage,
    connection: Connection,
    signal: AbortSignal,
  ): Promise<Omit<SaslMessage, 'mechanism'> & { readonly caller?: Caller }>;
  /** AuthService. Its Authenticate and ListLoginMethods must be reachable without credentials. */
  readonly routes: ServiceRoutes;
}

/** Throws INVALID_CONFIG if a file of `security.oidc` cannot be read. */
export function createLogins(deps: LoginDeps): Logins {
  const keys = new TokenKeys(() => deps.watch.image.security);
  const throttle = new LoginThrottle(deps.clock);
  const stored = new StoredPasswords(deps, keys);
  const clear = new ClearPasswords(deps, stored, throttle);
  const passwords = new PasswordLogins(deps, keys, throttle, stored, clear);
  const authenticator = new Authenticator(deps, keys, new BasicLogins(deps, stored, clear));
  const hosts = new ClientHosts(deps.trustedProxies ?? []);
  return {
    authenticate: (call) => authenticator.authenticate(call, hosts.hostOf(call)),
    hostOf: (call) => hosts.hostOf(call),
    isValid: (caller) => authenticator.isValid(caller),
    async logIn(message, connection, signal) {
      const host = hostOf(connection);
      const response = await passwords.step(message, host, signal);
      if (!response.authenticated) return response;
      const authorization = `Bearer ${response.sessionToken.toBase64()}`;
      return {
        ...response,
        caller: await authenticator.authenticate({ header: () => authorization, connection }, host),
      };
    },
    routes: authRoutes(deps, keys, passwords, hosts),
  };
}
