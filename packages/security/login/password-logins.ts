/**
 * Serves Authenticate: it checks a password with SCRAM-SHA-256 or PLAIN and issues a session token.
 *
 * Neither the responses nor the work may reveal whether a user exists, so an unknown user is checked against a fake
 * credential. The state of a SCRAM conversation is sealed and travels with the client, so any node can finish it.
 */

import { createHmac, timingSafeEqual } from 'node:crypto';
import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  type AuthenticationRequest,
  type AuthenticationResponse,
  AuthenticationResponseSchema,
} from '@fleetmq/gen/common/metadata';
import { ScramConversationSchema } from '@fleetmq/gen/controller/tokens';
import type { UserEntry } from '@fleetmq/metadata';
import { durationToProto } from '@fleetmq/metadata/wire';
import { deriveCredential, type ScramCredential, scramIterations, scramMechanism } from '@fleetmq/security/scram';
import { DomainError, isDomainError, pause, randomId } from '@fleetmq/shared';
import { LimitExceeded } from '@fleetmq/shared/internal';
import type { LoginDeps } from './deps.ts';
import { HashQueue, type LoginThrottle } from './login-limits.ts';
import { type Attempt, refuse } from './refusals.ts';
import { decodeMessage, parseClientFinal, parseClientFirst, parsePlain, verifyProof } from './sasl.ts';
import type { TokenKeys } from './token-keys.ts';
import { issueToken, passwordIdentity } from './tokens.ts';
import { resolveUserName } from './user-names.ts';

export type SaslMessage = Pick<AuthenticationRequest, 'mechanism' | 'authData' | 'conversationId'>;

interface Step {
  readonly message: string;
  readonly host: string;
  readonly signal: AbortSignal;
}

type PasswordAttempt = Required<Attempt>;

const conversationMs = 30_000;
const finishedMax = 100_000;
/** How long a login waits for the latest metadata before it uses the local copy. */
const catchUpMs = 500;

export class PasswordLogins {
  readonly #deps: LoginDeps;
  readonly #keys: TokenKeys;
  readonly #throttle: LoginThrottle;
  readonly #hashes = new HashQueue();
  /** The expiry of each SCRAM conversation that succeeded at this node, by its server nonce. */
  readonly #finished = new Map<string, number>();
  /**
   * A fast hash of each user's password, once a PLAIN login has proved it. Kafka clients log in on every connection. A
   * new password replaces the user's entry.
   */
  readonly #proven = new WeakMap<UserEntry, Uint8Array>();
  readonly #usualIterations = new WeakMap<readonly UserEntry[], number>();

  constructor(deps: LoginDeps, keys: TokenKeys, throttle: LoginThrottle) {
    this.#deps = deps;
    this.#keys = keys;
    this.#throttle = throttle;
  }

  async step(request: SaslMessage, host: string, signal: AbortSignal): Promise<AuthenticationResponse> {
    const { mechanism, conversationId } = request;
    const step = { message: decodeMessage(request.authData), host, signal };
    if (mechanism === scramMechanism) {
      return await (conversationId.length === 0 ? this.#beginScram(step) : this.#finishScram(step, conversationId));
    }
    if (mechanism !== 'PLAIN') {
      const text = `unknown mechanism ${JSON.stringify(mechanism.slice(0, 40))}: expected ${scramMechanism} or PLAIN`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    if (conversationId.length > 0) throw new DomainError('INVALID_REQUEST', 'PLAIN does not use a conversation_id');
    return await this.#plain(step);
  }

  /** Returns the user if the password is correct. Other calls wait for the result, so it cannot be cancelled. */
  async verifyBasic(name: string, password: string, host: string): Promise<UserEntry> {
    await this.#catchUp(new AbortController().signal);
    return await this.#deriveGuess('Basic', name, password, host);
  }

  /** A wait or a refusal reveals that this is not the cached password, so neither a full queue nor cancelling may save the guess. */
  #deriveGuess(method: Attempt['method'], name: string, password: string, host: string): Promise<UserEntry> {
    if (this.#hashes.isFull(host)) this.#throttle.failed(this.#attempt(method, host, name));
    return this.#derive(method, name, password, { host, signal: new AbortController().signal });
  }

  async #plain({ message, host, signal }: Step): Promise<AuthenticationResponse> {
    const { name, password } = parsePlain(message);
    this.#throttle.check(this.#attempt('PLAIN', host, name));
    await this.#catchUp(signal);
    const known = this.#lookUp(name);
    const given = fastHash(password, known.credential);
    const proven = known.user && this.#proven.get(known.user);
    const attempt = this.#attempt('PLAIN', host, name);
    this.#throttle.check(attempt);
    if (proven !== undefined && timingSafeEqual(proven, given)) return this.#conclude(attempt, known.user, '');
    const user = await (proven === undefined
      ? this.#derive('PLAIN', name, password, { host, signal })
      : this.#deriveGuess('PLAIN', name, password, host));
    this.#proven.set(user, fastHash(password, user));
    return this.#conclude(attempt, user, '');
  }

  /** Checks a password that no fast hash has recognized, and returns its user. */
  #derive(
    method: Attempt['method'],
    name: string,
    password: string,
    { host, signal }: Omit<Step, 'message'>,
  ): Promise<UserEntry> {
    const attempt = this.#attempt(method, host, name);
    return this.#hashes.run(host, async () => {
      signal.throwIfAborted();
      // Guesses that were queued earlier may have failed in the meantime.
      this.#throttle.check(attempt);
      const { user, credential } = this.#lookUp(name);
      const derived = await (this.#deps.deriveCredential ?? deriveCredential)(password, credential).catch((error) => {
        // A password that SASLprep refuses cannot be the right one.
        if (!isDomainError(error)) throw error;
      });
      const isCorrect = derived !== undefined && timingSafeEqual(derived.storedKey, credential.storedKey);
      if (isCorrect && user !== undefined) return user;
      throw this.#fail(attempt, user);
    });
  }

  async #beginScram({ message, host, signal }: Step): Promise<AuthenticationResponse> {
    const { clock, random, watch } = this.#deps;
    const { name, nonce } = parseClientFirst(message);
    this.#throttle.check(this.#attempt(scramMechanism, host, name));
    await this.#catchUp(signal);
    const { salt, iterations } = this.#lookUp(name).credential;
    const serverNonce = randomId(random);
    const serverFirst = `r=${nonce}${serverNonce},s=${Buffer.from(salt).toString('base64')},i=${iterations}`;
    const conversation = create(ScramConversationSchema, {
      clientFirst: message,
      serverFirst,
      serverNonce,
      expiresAtMs: BigInt(Math.floor(clock.wallMs() + conversationMs)),
      metadataVersion: BigInt(watch.image.version),
    });
    return create(AuthenticationResponseSchema, {
      authData: Buffer.from(serverFirst),
      conversationId: this.#keys.seal('scram', toBinary(ScramConversationSchema, conversation)),
    });
  }

  async #finishScram({ message, host, signal }: Step, sealed: Uint8Array): Promise<AuthenticationResponse> {
    const deps = this.#deps;
    const final = parseClientFinal(message);
    if (this.#keys.isNewer(sealed)) await this.#catchUp(signal);
    const payload = this.#keys.open('scram', sealed);
    if (payload === undefined) throw refuse(deps, { method: scramMechanism, host }, 'the conversation ID is invalid');
    const conversation = fromBinary(ScramConversationSchema, payload);
    if (conversation.metadataVersion > deps.watch.image.version) await this.#catchUp(signal);

    const { serverFirst, serverNonce } = conversation;
    const first = parseClientFirst(conversation.clientFirst);
    const attempt = this.#attempt(scramMechanism, host, first.name);
    const expiresAtMs = Number(conversation.expiresAtMs);
    if (deps.clock.wallMs() >= expiresAtMs) throw refuse(deps, attempt, 'the conversation has expired');
    if (this.#finished.has(serverNonce)) throw refuse(deps, attempt, 'the final message was replayed');
    // librdkafka before 2.6.1 repeats its own part of the nonce.
    const nonces = [first.nonce + serverNonce, first.nonce + first.nonce + serverNonce];
    if (!nonces.includes(final.nonce)) throw refuse(deps, attempt, 'the nonce was changed');
    if (final.binding !== Buffer.from(first.header).toString('base64')) {
      throw refuse(deps, attempt, 'the GS2 header was changed');
    }
    this.#throttle.check(attempt);
    this.#pruneFinished();
    const { user, credential } = this.#lookUp(first.name);
    const response = this.#conclude(attempt, user, verifyProof(credential, first, serverFirst, final));
    this.#finished.set(serverNonce, expiresAtMs);
    return response;
  }

  #attempt(method: Attempt['method'], host: string, name: string): PasswordAttempt {
    return { method, host, principal: `User:${resolveUserName(this.#deps.watch.image.security, name)}` };
  }

  /** `serverFinal` is the mechanism's last message, or undefined if the password is wrong. */
  #conclude(
    attempt: PasswordAttempt,
    user: UserEntry | undefined,
    serverFinal: string | undefined,
  ): AuthenticationResponse {
    const { settings, random } = this.#deps;
    if (user === undefined || serverFinal === undefined) throw this.#fail(attempt, user);
    this.#throttle.succeeded(attempt);
    const sessionToken = issueToken(this.#keys, passwordIdentity(this.#deps, user, randomId(random)));
    return create(AuthenticationResponseSchema, {
      authenticated: true,
      sessionToken,
      expiresIn: durationToProto(settings['session-ms']),
      authData: Buffer.from(serverFinal),
    });
  }

  #fail(attempt: PasswordAttempt, user: UserEntry | undefined): DomainError {
    this.#throttle.failed(attempt);
    return refuse(this.#deps, attempt, user === undefined ? 'the user does not exist' : 'the password is wrong');
  }

  /** Throws NOT_AVAILABLE until the token keys exist. */
  #lookUp(givenName: string): { readonly user: UserEntry | undefined; readonly credential: ScramCredential } {
    const { security } = this.#deps.watch.image;
    const name = resolveUserName(security, givenName);
    const users = security.list('user');
    const iterations = this.#usualIterations.get(users) ?? mostCommonIterations(users);
    this.#usualIterations.set(users, iterations);
    const noKey = new Uint8Array(32);
    const fake = { salt: this.#keys.fakeSalt(name), iterations, storedKey: noKey, serverKey: noKey };
    const user = security.get({ kind: 'user', name });
    return { user, credential: user ?? fake };
  }

  /** Lets a user or password that was just set through another node work at once. */
  #catchUp(signal: AbortSignal): Promise<unknown> {
    const { timers, latest } = this.#deps;
    const done = new AbortController();
    const timeout = pause(timers, catchUpMs, AbortSignal.any([signal, done.signal]));
    return Promise.race([latest.reach(), timeout]).finally(() => done.abort());
  }

  /** An entry that has not expired is never evicted, because that would allow a replay. */
  #pruneFinished(): void {
    const nowMs = this.#deps.clock.wallMs();
    for (const [nonce, expiresAtMs] of this.#finished) {
      if (expiresAtMs > nowMs) break;
      this.#finished.delete(nonce);
    }
    if (this.#finished.size < finishedMax) return;
    const text = `this node has served ${finishedMax} SCRAM logins within ${conversationMs / 1_000} s`;
    throw new LimitExceeded(text, { retryAfterMs: 1_000 });
  }
}

export function fastHash(password: string, { salt }: ScramCredential): Uint8Array {
  return createHmac('sha256', salt).update(password).digest();
}

function mostCommonIterations(users: readonly UserEntry[]): number {
  const groups = [...Map.groupBy(users, ({ iterations }) => iterations)];
  return groups.sort(([, left], [, right]) => right.length - left.length)[0]?.[0] ?? scramIterations.default;
}
