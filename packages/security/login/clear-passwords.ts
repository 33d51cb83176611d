/**
 * Checks the passwords that PLAIN and Basic send as they are. Each is derived once, and then recognized by a fast hash,
 * whether it was right or wrong. Only the first use of a wrong password is a guess, so a client that repeats an outdated one
 * delays nobody.
 *
 * The fast hashes must not speed up guessing. So an attempt first passes the throttle, and waits for the derivation of the
 * previous attempt by its user and address.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { UserEntry } from '@fleetmq/metadata';
import { deriveCredential, type ScramCredential } from '@fleetmq/security/scram';
import { isDomainError } from '@fleetmq/shared';
import { LRUCache } from 'lru-cache';
import type { LoginDeps } from './deps.ts';
import { HashQueue, keyOf, type LoginThrottle } from './login-limits.ts';
import type { Attempt } from './refusals.ts';
import type { Account, Login, StoredPasswords } from './stored-passwords.ts';

interface ClearLogin {
  readonly method: 'PLAIN' | 'Basic';
  readonly host: string;
  readonly name: string;
  readonly password: string;
}

/** A current or former password of a user. */
interface Proof {
  readonly hash: Uint8Array;
  readonly version: number;
}

/** A password that has been counted as a guess, or has turned out to be a former one. */
interface Guess {
  /** The version of the user for which it is wrong, or 0 for an unknown user. Undefined if it was never derived. */
  readonly wrongForVersion: number | undefined;
  readonly isFormer: boolean;
}

export class ClearPasswords {
  readonly #deps: LoginDeps;
  readonly #stored: StoredPasswords;
  readonly #throttle: LoginThrottle;
  readonly #hashes = new HashQueue();
  /** At most one per accepted password. Any change of a user replaces its entry. */
  readonly #proofs = new WeakMap<UserEntry, readonly Proof[]>();
  /** By user, address and fast hash. */
  readonly #guesses = new LRUCache<string, Guess>({
    // With `max`, the cache would allocate all its entries at once.
    maxSize: 50_000,
    sizeCalculation: () => 1,
  });
  /** The derivation in flight for each user and address. */
  readonly #pending = new Map<string, Promise<unknown>>();

  constructor(deps: LoginDeps, stored: StoredPasswords, throttle: LoginThrottle) {
    this.#deps = deps;
    this.#stored = stored;
    this.#throttle = throttle;
  }

  /** Accepts a password that has been proved before. It bypasses the throttle. */
  recognize({ method, host, name, password }: ClearLogin): Login | undefined {
    const user = this.#stored.find(name);
    const proofs = user && this.#proofs.get(user);
    if (user === undefined || proofs === undefined) return undefined;
    const given = fastHash(password, user);
    const proof = proofs.find(({ hash }) => timingSafeEqual(hash, given));
    return proof && this.#stored.accept(this.#stored.attemptOf(method, host, name), user, proof.version);
  }

  /** Throws UNAUTHENTICATED or LIMIT_EXCEEDED. Unless `isCurrent`, a refusal first waits for the latest metadata. */
  verify(login: ClearLogin, isCurrent: boolean): Login | Promise<Login> {
    const attempt = this.#stored.attemptOf(login.method, login.host, login.name);
    this.#throttle.check(attempt);
    const key = keyOf(attempt);
    const pending = this.#pending.get(key);
    const retry = (): Login | Promise<Login> => this.verify(login, isCurrent);
    if (pending !== undefined) return pending.then(retry, retry);
    const known = this.recognize(login);
    if (known !== undefined) return known;

    const { user, credential } = this.#stored.lookUp(login.name);
    const guess = this.#guesses.get(guessKeyOf(attempt, login, credential));
    if (guess?.wrongForVersion === (user?.version ?? 0)) {
      if (isCurrent) throw this.#stored.refuse(attempt, user, guess.isFormer);
      return this.#stored.catchUp().then(() => this.verify(login, true));
    }
    const verification = this.#derive(login, isCurrent).finally(() => this.#pending.delete(key));
    this.#pending.set(key, verification);
    return verification;
  }

  /** Other attempts wait for the result, so it cannot be cancelled. */
  async #derive(login: ClearLogin, isCurrent: boolean): Promise<Login> {
    const { method, host, name, password } = login;
    if (!isCurrent) await this.#stored.catchUp();
    const attempt = this.#stored.attemptOf(method, host, name);
    const before = this.#stored.lookUp(name);
    // If a password is cached, even a refusal for a full queue reveals that this is another one.
    if (this.#hashes.isFull(host) && before.user !== undefined && this.#proofs.has(before.user))
      this.#remember(attempt, login, before, { wrongForVersion: undefined, isFormer: false });
    return await this.#hashes.run(host, async () => {
      // SCRAM guesses may have failed in the meantime.
      this.#throttle.check(attempt);
      const account = this.#stored.lookUp(name);
      const { user, credential } = account;
      const derived = await (this.#deps.deriveCredential ?? deriveCredential)(password, credential).catch((error) => {
        // A password that SASLprep refuses cannot be the right one.
        if (!isDomainError(error)) throw error;
      });
      const match =
        derived && this.#stored.match(user, ({ storedKey }) => timingSafeEqual(derived.storedKey, storedKey));
      const accepted = user && match && this.#stored.accept(attempt, user, match.version);
      if (user === undefined || accepted === undefined) {
        const isFormer = match !== undefined;
        this.#remember(attempt, login, account, { wrongForVersion: user?.version ?? 0, isFormer });
        throw this.#stored.refuse(attempt, user, isFormer);
      }
      const others = this.#proofs.get(user)?.filter(({ version }) => version !== accepted.version) ?? [];
      this.#proofs.set(user, [...others, { hash: fastHash(password, user), version: accepted.version }]);
      return accepted;
    });
  }

  /** Counts a password against the throttle, unless it was counted before or is a former one. */
  #remember(attempt: Attempt, login: ClearLogin, { credential }: Account, guess: Guess): void {
    const key = guessKeyOf(attempt, login, credential);
    if (!guess.isFormer && !this.#guesses.has(key)) this.#throttle.failed(attempt);
    this.#guesses.set(key, guess);
  }
}

function guessKeyOf(attempt: Attempt, { password }: ClearLogin, credential: ScramCredential): string {
  return `${keyOf(attempt)} ${fastHash(password, credential).toString('base64')}`;
}

function fastHash(password: string, { salt }: ScramCredential): Buffer {
  return createHmac('sha256', salt).update(password).digest();
}
