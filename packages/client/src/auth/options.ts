/** The credentials that a client can be given, and their validation. No message ever quotes a password or a token. */
import { DomainError } from '@fleetmq/shared';
import { checkOptions, checkValue, is } from '../options/check-options.ts';

/** A user's name and password. The client logs in with SCRAM-SHA-256, so the password itself is never sent. */
export interface PasswordAuth {
  /** The name without `User:`. */
  readonly username: string;
  /** Give a function to keep the client running when the password is rotated. */
  readonly password: string | PasswordProvider;
}

/**
 * Returns the current password. The client calls it for every login: the first, each renewal, and after a change of the
 * password has ended its session. Failures are handled as those of a `TokenProvider`.
 */
export type PasswordProvider = TokenProvider;

/**
 * Returns a token. The client calls it for its first call, again before each token expires, and when the cluster
 * refuses the current one or denies a call. Calls never overlap, unless one is abandoned after the client's
 * `timeoutMs`, which aborts its `signal`.
 *
 * The client stays the user of its first token, which is the token's subject or else its principal. It never uses another user's
 * token, and the calls and feeds that need a new one fail with UNAUTHENTICATED. To change users, connect again.
 *
 * If it throws before it has ever returned a token, the client's call fails at once. Later failures are retried, so
 * that a client outlasts an outage of your backend. To stop the retries, throw `new DomainError('UNAUTHENTICATED',
 * reason)`.
 *
 * A new secret rarely reaches the application on time. Once a login has succeeded, a result that is empty, malformed or
 * refused is therefore retriable for two minutes, during which the client keeps calling the function.
 *
 * After UNAUTHORIZED, the client asks for a new token, and retries the call once. Concurrent calls share the renewal.
 * After three renewals that did not help, the client renews at most once every 5 seconds, and calls that are denied in
 * between fail at once. That limit does not apply to `renewToken()`. If only some partitions of a write were denied, a
 * producer retries those partitions. Any other call that was denied in part is not retried.
 */
export type TokenProvider = (context: { readonly signal: AbortSignal }) => string | Promise<string>;

/** A bearer token: one from `createToken()` or `login()`, or an access token from the cluster's OIDC provider. */
export interface TokenAuth {
  /** A string works until it expires. Give a function to have the client renew the token. */
  readonly token: string | TokenProvider;
  /**
   * The end user that the page was rendered for, in case someone else logs in before the client gets its first token. It needs a
   * token function. Default: the user of the first token.
   */
  readonly onlySubject?: string | undefined;
}

export type Auth = PasswordAuth | TokenAuth;

const usernameRule = is.rule('a user name', (value) => is.string.accepts(value) && value !== '');
export const passwordRule = is.secret(is.rule('a string that is not empty', usernameRule.accepts));
export const tokenRule = is.secret(
  is.rule(
    'a token alone, without "Bearer", spaces or line breaks',
    (value) => typeof value === 'string' && /^[\x21-\x7e]+$/.test(value),
  ),
);
export const authRule = is.secret(
  is.rule('{ username, password } or { token }', (value) => typeof value === 'object' && !Array.isArray(value)),
);

const hints = {
  user: 'use username',
  mechanism: 'passwords always use SCRAM-SHA-256',
  cert: 'a client certificate goes in the tls option',
};

/** Throws INVALID_CONFIG unless it is exactly one kind of credentials. */
export function checkAuth(auth: Auth): Auth {
  const hasFunction = typeof (auth as TokenAuth).token === 'function';
  const subjectRule = hasFunction ? usernameRule : is.rule('none without a token function', () => false);
  const rules = { username: is.anything, password: is.anything, token: is.anything, onlySubject: subjectRule };
  const { token, onlySubject, ...login } = checkOptions<Partial<PasswordAuth & TokenAuth>>('auth', auth, rules, {
    hints,
  });
  if ((token === undefined) === (Object.keys(login).length === 0)) {
    throw new DomainError('INVALID_CONFIG', 'auth needs either a username and a password, or a token');
  }
  if (token === undefined) return checkPasswordAuth('auth', login as PasswordAuth);
  if (typeof token !== 'function') checkValue('token', token, tokenRule);
  return { token, ...(onlySubject && { onlySubject }) };
}

export function checkPasswordAuth(call: string, auth: PasswordAuth): PasswordAuth {
  checkValue(`the argument of ${call}`, auth, is.secret(is.rule('{ username, password }', authRule.accepts)));
  const { username, password } = checkOptions(call, auth, { username: is.anything, password: is.anything }, { hints });
  checkValue('username', username, usernameRule);
  if (typeof password !== 'function') checkValue('password', password, passwordRule);
  return { username, password };
}
