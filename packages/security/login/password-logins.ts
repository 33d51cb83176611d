/**
 * Serves Authenticate: it checks a password with SCRAM or PLAIN and issues a session token.
 *
 * The state of a SCRAM conversation is sealed and travels with the client, so any node can finish it.
 */

import { create, fromBinary, toBinary } from '@bufbuild/protobuf';
import {
  type AuthenticationRequest,
  type AuthenticationResponse,
  AuthenticationResponseSchema,
} from '@fleetmq/gen/common/metadata';
import { ScramConversationSchema } from '@fleetmq/gen/controller/tokens';
import { durationToProto } from '@fleetmq/metadata/wire';
import { DomainError, LimitExceeded, randomId } from '@fleetmq/shared';
import type { ClearPasswords } from './clear-passwords.ts';
import type { LoginDeps } from './deps.ts';
import type { LoginThrottle } from './login-limits.ts';
import { type Attempt, refuse } from './refusals.ts';
import {
  decodeMessage,
  isScramMechanism,
  parseClientFinal,
  parseClientFirst,
  parsePlain,
  type ScramMechanism,
  verifyProof,
} from './sasl.ts';
import { keysFor, type Login, type StoredPassword, type StoredPasswords } from './stored-passwords.ts';
import type { TokenKeys } from './token-keys.ts';
import { issueToken, passwordIdentity } from './tokens.ts';

export type SaslMessage = Pick<AuthenticationRequest, 'mechanism' | 'authData' | 'conversationId'>;

interface Step {
  readonly message: string;
  readonly host: string;
  readonly signal: AbortSignal;
}

const conversationMs = 30_000;
const finishedMax = 100_000;

export class PasswordLogins {
  readonly #deps: LoginDeps;
  readonly #keys: TokenKeys;
  readonly #throttle: LoginThrottle;
  readonly #stored: StoredPasswords;
  readonly #clear: ClearPasswords;
  /** The expiry of each SCRAM conversation that succeeded at this node, by its server nonce. */
  readonly #finished = new Map<string, number>();

  constructor(
    deps: LoginDeps,
    keys: TokenKeys,
    throttle: LoginThrottle,
    stored: StoredPasswords,
    clear: ClearPasswords,
  ) {
    this.#deps = deps;
    this.#keys = keys;
    this.#throttle = throttle;
    this.#stored = stored;
    this.#clear = clear;
  }

  async step(request: SaslMessage, host: string, signal: AbortSignal): Promise<AuthenticationResponse> {
    const { mechanism, conversationId } = request;
    const step = { message: decodeMessage(request.authData), host, signal };
    if (isScramMechanism(mechanism)) {
      if (conversationId.length === 0) return await this.#beginScram(mechanism, step);
      return await this.#finishScram(mechanism, step, conversationId);
    }
    if (mechanism !== 'PLAIN') {
      const text = `unknown mechanism ${JSON.stringify(mechanism.slice(0, 40))}: expected SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN`;
      throw new DomainError('INVALID_REQUEST', text);
    }
    if (conversationId.length > 0) throw new DomainError('INVALID_REQUEST', 'PLAIN does not use a conversation_id');
    return await this.#plain(step);
  }

  async #plain({ message, host, signal }: Step): Promise<AuthenticationResponse> {
    const { name, password } = parsePlain(message);
    this.#throttle.check(this.#stored.attemptOf('PLAIN', host, name));
    await this.#stored.catchUp(signal);
    signal.throwIfAborted();
    const login = await this.#clear.verify({ method: 'PLAIN', host, name, password }, true);
    return this.#conclude(this.#stored.attemptOf('PLAIN', host, name), login, '');
  }

  async #beginScram(mechanism: ScramMechanism, { message, host, signal }: Step): Promise<AuthenticationResponse> {
    const { clock, random, watch } = this.#deps;
    const { name, nonce } = parseClientFirst(message);
    this.#throttle.check(this.#stored.attemptOf(mechanism, host, name));
    await this.#stored.catchUp(signal);
    const { salt, iterations } = this.#stored.lookUp(name).credential;
    const serverNonce = randomId(random);
    const serverFirst = `r=${nonce}${serverNonce},s=${salt.toBase64()},i=${iterations}`;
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

  async #finishScram(
    mechanism: ScramMechanism,
    { message, host, signal }: Step,
    sealed: Uint8Array,
  ): Promise<AuthenticationResponse> {
    const deps = this.#deps;
    const final = parseClientFinal(message, mechanism);
    if (this.#keys.isNewer(sealed)) await this.#stored.catchUp(signal);
    const payload = this.#keys.open('scram', sealed);
    if (payload === undefined) throw refuse(deps, { method: mechanism, host }, 'the conversation ID is invalid');
    const conversation = fromBinary(ScramConversationSchema, payload);
    if (conversation.metadataVersion > deps.watch.image.version) await this.#stored.catchUp(signal);

    const { serverFirst, serverNonce } = conversation;
    const first = parseClientFirst(conversation.clientFirst);
    const attempt = this.#stored.attemptOf(mechanism, host, first.name);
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
    const { user } = this.#stored.lookUp(first.name);
    const serverFinalOf = (password: StoredPassword) =>
      verifyProof(keysFor(mechanism, password), first, serverFirst, final);
    const match = this.#stored.match(user, (password) => serverFinalOf(password) !== undefined);
    const login = user && match && this.#stored.accept(attempt, user, match.version);
    if (match === undefined) this.#throttle.failed(attempt);
    if (match === undefined || login === undefined) throw this.#stored.refuse(attempt, user, match !== undefined);
    const response = this.#conclude(attempt, login, serverFinalOf(match) as string);
    this.#finished.set(serverNonce, expiresAtMs);
    return response;
  }

  /** `serverFinal` is the mechanism's last message. */
  #conclude(attempt: Attempt, login: Login, serverFinal: string): AuthenticationResponse {
    const { settings, random } = this.#deps;
    this.#throttle.succeeded(attempt);
    const sessionToken = issueToken(this.#keys, passwordIdentity(this.#deps, login, randomId(random)));
    return create(AuthenticationResponseSchema, {
      authenticated: true,
      sessionToken,
      expiresIn: durationToProto(settings['session-ms']),
      authData: Buffer.from(serverFinal),
    });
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
