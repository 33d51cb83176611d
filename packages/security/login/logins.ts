/** Assembles the parts of authentication. It starts no timers and opens no connections, so there is nothing to close. */

import type { Caller } from '@fleetmq/security';
import type { ServiceRoutes } from '@fleetmq/shared/runtime';
import { Authenticator, type Credentials } from './authenticator.ts';
import type { LoginDeps } from './deps.ts';
import { PasswordLogins } from './password-logins.ts';
import { authRoutes } from './routes.ts';
import { TokenKeys } from './token-keys.ts';

export interface Logins {
  /**
   * Identifies the caller by its bearer token, or by its client certificate if it sends no token. The result is a
   * promise only for an OIDC token that is not cached, or a token that is newer than this node's metadata.
   *
   * @throws UNAUTHENTICATED, or NOT_AVAILABLE if the key that signed the token cannot be obtained.
   */
  authenticate(call: Credentials): Caller | Promise<Caller>;
  /** False once the caller's credentials have expired or were revoked by Logout, a new password or deleting the user. */
  isValid(caller: Caller): boolean;
  /** AuthService. Its Authenticate and ListLoginMethods must be reachable without credentials. */
  readonly routes: ServiceRoutes;
}

/** Throws INVALID_CONFIG if a file of `security.oidc` cannot be read. */
export function createLogins(deps: LoginDeps): Logins {
  const keys = new TokenKeys(() => deps.watch.image.security);
  const authenticator = new Authenticator(deps, keys);
  return {
    authenticate: (call) => authenticator.authenticate(call),
    isValid: (caller) => authenticator.isValid(caller),
    routes: authRoutes(deps, keys, new PasswordLogins(deps, keys)),
  };
}
