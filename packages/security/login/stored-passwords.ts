/**
 * Finds a user's credential, and decides what a password that matches one of its keys is worth.
 *
 * Neither the responses nor the work may reveal whether a user exists, so an unknown user has a fake credential.
 */
import type { UserEntry } from '@fleetmq/metadata';
import { formerPasswordsMax, keptPassword } from '@fleetmq/metadata';
import { type ScramCredential, scramIterations } from '@fleetmq/security/scram';
import { DomainError, pause } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { LoginDeps } from './deps.ts';
import { keyOf } from './login-limits.ts';
import { type Attempt, refuse } from './refusals.ts';
import type { ScramMechanism } from './sasl.ts';
import type { TokenKeys } from './token-keys.ts';
import { resolveUserName } from './user-names.ts';

export type StoredPassword = Pick<UserEntry, 'storedKey' | 'serverKey' | 'sha512' | 'version'>;

export interface Account {
  readonly user: UserEntry | undefined;
  readonly credential: ScramCredential;
}

/** A user, with the version of the password that it has proved. */
export type Login = Pick<UserEntry, 'name' | 'version'>;

/** How long a login waits for the latest metadata before it uses the local copy. */
const catchUpMs = 500;
const reportEveryMs = 60_000;
const noKey = new Uint8Array(32);
const noPassword: StoredPassword = { storedKey: noKey, serverKey: noKey, version: 0 };
const noSha512Keys = { storedKey: new Uint8Array(64), serverKey: new Uint8Array(64) };
const sha512Hint =
  'the SASL mechanism SCRAM-SHA-512 needs a password that was set by release 0.7.0 or later, so set an older one again with "fleetmq user set-password", or use SCRAM-SHA-256';

/** A password without keys for the mechanism gets ones that no proof matches. */
export function keysFor(
  mechanism: ScramMechanism,
  password: StoredPassword,
): Pick<ScramCredential, 'storedKey' | 'serverKey'> {
  return mechanism === 'SCRAM-SHA-512' ? (password.sha512 ?? noSha512Keys) : password;
}

export class StoredPasswords {
  readonly #deps: LoginDeps;
  readonly #keys: TokenKeys;
  readonly #usualIterations = new WeakMap<readonly UserEntry[], number>();
  /** When the use of a previous password was last logged, by user and address. */
  readonly #reported = new LRUCache<string, number>({ max: 10_000 });

  constructor(deps: LoginDeps, keys: TokenKeys) {
    this.#deps = deps;
    this.#keys = keys;
  }

  attemptOf(method: Attempt['method'], host: string, name: string): Required<Attempt> {
    return { method, host, principal: `User:${resolveUserName(this.#deps.watch.image.security, name)}` };
  }

  find(name: string): UserEntry | undefined {
    const { security } = this.#deps.watch.image;
    return security.get({ kind: 'user', name: resolveUserName(security, name) });
  }

  /** Throws NOT_AVAILABLE until the token keys exist. */
  lookUp(givenName: string): Account {
    const { security } = this.#deps.watch.image;
    const name = resolveUserName(security, givenName);
    const users = security.list('user');
    const iterations = this.#usualIterations.get(users) ?? mostCommonIterations(users);
    this.#usualIterations.set(users, iterations);
    const fake = { ...noPassword, salt: this.#keys.fakeSalt(name), iterations };
    const user = security.get({ kind: 'user', name });
    return { user, credential: user ?? fake };
  }

  /** Returns the current or former password that passes the test, whether or not it is still accepted. */
  match(user: UserEntry | undefined, matches: (password: StoredPassword) => boolean): StoredPassword | undefined {
    // Every user takes the same number of tests.
    const former = Array.from({ length: formerPasswordsMax }, (_, index) => user?.former?.[index] ?? noPassword);
    return [user ?? noPassword, ...former].filter(matches)[0];
  }

  /** Returns undefined unless the password of this version is accepted now. Logs the clients that still use the previous one. */
  accept(attempt: Attempt, user: UserEntry, version: number): Login | undefined {
    const { clock, logger } = this.#deps;
    if (version === user.version) return user;
    if (version !== keptPassword(user, clock.wallMs())?.version) return undefined;
    const nowMs = clock.monotonicMs();
    if (nowMs - (this.#reported.get(keyOf(attempt)) ?? Number.NEGATIVE_INFINITY) >= reportEveryMs) {
      this.#reported.set(keyOf(attempt), nowMs);
      logger.info({ audit: true, ...attempt }, 'login with the previous password');
    }
    return { name: user.name, version };
  }

  /** Audits a wrong password, and returns the error for the client, which depends only on the mechanism. */
  refuse(attempt: Attempt, user: UserEntry | undefined, isFormer: boolean): DomainError {
    const error = refuse(this.#deps, attempt, reasonOf(attempt, user, isFormer));
    return attempt.method === 'SCRAM-SHA-512' ? new DomainError(error.code, `${error.message}; ${sha512Hint}`) : error;
  }

  /** Lets a user or password that was just set through another node work at once. */
  catchUp(signal: AbortSignal = new AbortController().signal): Promise<unknown> {
    const { timers, latest } = this.#deps;
    const done = new AbortController();
    const timeout = pause(timers, catchUpMs, AbortSignal.any([signal, done.signal]));
    return Promise.race([latest.reach(), timeout]).finally(() => done.abort());
  }
}

function reasonOf({ method }: Attempt, user: UserEntry | undefined, isFormer: boolean): string {
  if (user === undefined) return 'the user does not exist';
  if (isFormer) return 'the password has been replaced';
  if (method === 'SCRAM-SHA-512' && user.sha512 === undefined) return 'the password has no keys for SCRAM-SHA-512';
  return 'the password is wrong';
}

function mostCommonIterations(users: readonly UserEntry[]): number {
  const groups = [...Map.groupBy(users, ({ iterations }) => iterations)];
  return groups.sort(([, left], [, right]) => right.length - left.length)[0]?.[0] ?? scramIterations.default;
}
