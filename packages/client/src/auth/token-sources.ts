/**
 * Obtains bearer tokens, by logging in with a password or by asking the application, and finds out when they expire.
 */
import { base64Encode } from '@bufbuild/protobuf/wire';
import { AuthService, type WhoAmIResponse } from '@fleetmq/gen/client/auth';
import type { ScramClient } from '@fleetmq/security/scram';
import { DomainError, isDomainError } from '@fleetmq/shared';
import type { Channel, UnaryCall } from '../rpc/channel.ts';
import { checkBody, durationMs, toClientError } from '../rpc/errors.ts';
import type { Parts } from '../rpc/parts.ts';
import { FirstUser } from './first-user.ts';
import { authPart } from './on-demand.ts';
import type { PasswordAuth, TokenProvider } from './options.ts';
import { type SecretContext, SecretFunction } from './secret-function.ts';

export interface IssuedToken {
  readonly value: string;
  /** On the monotonic clock. Infinity if it is not known. */
  readonly expiresAtMs: number;
}

interface IdentifiedToken extends IssuedToken {
  readonly owner: WhoAmIResponse;
}

export interface SourceContext extends SecretContext {
  readonly parts: Parts;
  /** Runs `attempt` against any server, with retries. */
  readonly call: <Result>(attempt: (channel: Channel, call: UnaryCall) => Promise<Result>) => Promise<Result>;
}

export interface TokenSource {
  /** After a permanent failure, calls get the same error for this long, and the source is left alone. */
  readonly refusalPauseMs: number;
  obtain(context: SourceContext): Promise<IssuedToken>;
}

export class PasswordSource implements TokenSource {
  /** Long, because the cluster delays the logins of a user after repeated wrong passwords. */
  readonly refusalPauseMs = 10_000;
  readonly #username: string;
  readonly #password: string | SecretFunction;
  /** Caches the derived keys, so that renewals do not run PBKDF2. */
  #scram: { readonly password: string; readonly client: ScramClient } | undefined;

  constructor({ username, password }: PasswordAuth) {
    this.#username = username;
    this.#password = typeof password === 'string' ? password : new SecretFunction('password', password);
  }

  obtain(context: SourceContext): Promise<IssuedToken> {
    const logIn = (password: string): Promise<IssuedToken> => this.#logIn(password, context);
    return typeof this.#password === 'string' ? logIn(this.#password) : this.#password.use(context, logIn);
  }

  async #logIn(password: string, context: SourceContext): Promise<IssuedToken> {
    const { ports, parts, call: callAny } = context;
    const username = this.#username;
    if (this.#scram?.password !== password) {
      const code = parts.loaded(authPart) ?? (await parts.load(authPart, context));
      this.#scram = { password, client: new code.ScramClient(username, password) };
    }
    const scram = this.#scram.client;
    let sentAtMs = 0;
    try {
      // A retry restarts the conversation, because a server refuses a final message that it has seen before.
      const { sessionToken, expiresIn } = await callAny((channel, call) =>
        scram.login((request) => {
          sentAtMs = ports.clock.monotonicMs();
          return channel.unary(AuthService.method.authenticate, request, { ...call, token: '' });
        }),
      );
      const lifetimeMs = expiresIn === undefined ? Number.POSITIVE_INFINITY : durationMs(expiresIn);
      return { value: base64Encode(sessionToken, 'url'), expiresAtMs: sentAtMs + lifetimeMs };
    } catch (thrown) {
      const cause = toClientError(thrown);
      const text = `cannot log in as ${JSON.stringify(username)}: ${cause.message}`;
      throw new DomainError(cause.code, text, { retriable: cause.retriable, cause });
    }
  }
}

export class ProviderSource implements TokenSource {
  readonly refusalPauseMs = 1000;
  readonly #provider: SecretFunction;
  readonly #user: FirstUser;

  constructor(provider: TokenProvider, subject?: string) {
    this.#user = new FirstUser(subject);
    this.#provider = new SecretFunction('token', provider);
  }

  async obtain(context: SourceContext): Promise<IssuedToken> {
    let isRefused = false;
    const check = async (value: string): Promise<IdentifiedToken> => {
      try {
        return await identify(value, context);
      } catch (cause) {
        if (!isDomainError(cause) || cause.code !== 'UNAUTHENTICATED') throw cause;
        isRefused = true;
        throw new DomainError('UNAUTHENTICATED', `the cluster refused the token: ${cause.message}`, { cause });
      }
    };
    const { owner, ...token } = await this.#provider.use(context, check).catch((error: unknown) => {
      // A provider that caches can return a token in its last moment, so it gets a second chance.
      if (isRefused) return this.#provider.use(context, check);
      throw error;
    });
    this.#user.admit(owner);
    return token;
  }
}

/** Tokens are opaque to the client, so it asks the cluster. */
async function identify(token: string, { ports: { clock }, call: callAny }: SourceContext): Promise<IdentifiedToken> {
  let sentAtMs = 0;
  const identity = await callAny(async (channel, call) => {
    sentAtMs = clock.monotonicMs();
    return checkBody(await channel.unary(AuthService.method.whoAmI, {}, { ...call, token }), 'token');
  });
  // An OIDC token is still accepted for a moment after it has expired.
  const leftMs = (identity.expiresIn && durationMs(identity.expiresIn)) || Number.POSITIVE_INFINITY;
  return { value: token, owner: identity, expiresAtMs: sentAtMs + leftMs };
}
