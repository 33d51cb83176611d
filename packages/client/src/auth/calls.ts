/** The calls of AuthService that applications make, with their results as plain values. `Client` documents them. */
import { AuthService } from '@fleetmq/gen/client/auth';
import { chunksOf, DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is } from '../options/check-options.ts';
import { checkBody, durationMs, toDuration } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import { orDone } from '../rpc/or-done.ts';
import { type Complete, checkEach, completeGrant, type Grant, grantRules } from './grants.ts';
import { checkPasswordAuth, type PasswordAuth } from './options.ts';
import { type CreateTokenOptions, checkTokenOptions, type KeyGrant, scopeGrantOf } from './token-scope.ts';

/** The identity that the cluster has authenticated a client as. */
export interface Identity {
  /** As ACLs name it: `User:alice`, `User:CN=alice`, `User:oidc:ISSUER#SUBJECT`, or `User:ANONYMOUS` in open mode. */
  readonly principal: string;
  /** The groups of an OIDC token, each as `Group:NAME`. */
  readonly groups: readonly string[];
  /** How the client authenticated. It is `none` in open mode. */
  readonly method: 'password' | 'certificate' | 'oidc' | 'none';
  /** When the current token or the certificate expires. Undefined in open mode. */
  readonly expiresAt: Date | undefined;
  /** The limits of a token from `createToken()`. Empty for other credentials. */
  readonly scope: readonly (Complete<Grant> & Pick<KeyGrant, 'key' | 'keyPrefix'>)[];
  /** The end user that the token was created for, if any. */
  readonly subject?: string;
}

/** A permission to check. With `partitions`, the client must have it for all of them. */
export interface PermissionCheck extends Omit<Grant, 'prefixed'> {
  /** Whether the permission for any one partition of the named topic is enough. Default false. */
  readonly anyPartition?: boolean | undefined;
}

export interface AccessToken {
  /** A secret. Pass it as `auth: { token }`, or in the header `authorization: Bearer TOKEN`. */
  readonly token: string;
  /** The expiry time according to this machine's clock. */
  readonly expiresAt: Date;
}

/** The options of `client.revokeTokens`. */
export interface RevokeTokensOptions extends CallBounds {
  /** The end user, as it was given to `createToken()`. */
  readonly subject: string;
}

export interface LoginMethods {
  /** An open cluster needs no login. */
  readonly securityMode: 'open' | 'secured';
  /** Those of `SCRAM-SHA-256`, `PLAIN`, `certificate` and `oidc` that the server accepts. */
  readonly methods: readonly string[];
  /** The provider whose access tokens the cluster accepts, if it has one. */
  readonly oidc: OidcProvider | undefined;
}

export interface OidcProvider {
  readonly issuer: string;
  /** The audience that a token must have. */
  readonly audience: string;
  /** The public OAuth client for interactive logins, or empty if there is none. */
  readonly clientId: string;
  /** The OAuth scopes that an interactive login requests. */
  readonly scopes: readonly string[];
}

interface Session {
  readonly hasCredentials: boolean;
  logIn(auth: PasswordAuth, bounds: CallBounds): Promise<{ readonly value: string; readonly expiresAtMs: number }>;
  forget(): void;
}

const checksPerCall = 100;

export class AuthCalls {
  readonly #metadata: Metadata;
  readonly #session: Session;
  readonly #clientId: string;

  constructor(metadata: Metadata, session: Session, clientId: string) {
    this.#metadata = metadata;
    this.#session = session;
    this.#clientId = clientId;
  }

  async whoAmI(bounds: CallBounds): Promise<Identity> {
    const { principal, groups, method, expiresAt, scope, subject } = await this.#metadata.call(
      checkBounds('whoAmI()', bounds),
      async (channel, call) => checkBody(await channel.unary(AuthService.method.whoAmI, {}, call), 'identity'),
    );
    return {
      principal,
      groups,
      method: method as Identity['method'],
      expiresAt: expiresAt && new Date(durationMs(expiresAt)),
      scope: scope.map(scopeGrantOf),
      ...(subject !== '' && { subject }),
    };
  }

  async checkPermissions(permissions: readonly PermissionCheck[], options: CallBounds): Promise<boolean[]> {
    const { prefixed: _, ...rules } = grantRules;
    const all = checkEach<PermissionCheck>('a permission', permissions, {
      ...rules,
      anyPartition: is.boolean,
    }).map((permission) => {
      const { partitions, ...grant } = completeGrant(permission);
      const check = { ...grant, anyPartition: permission.anyPartition ?? false };
      return partitions?.map((partition) => ({ ...check, partition })) ?? [check];
    });
    const bounds = checkBounds('checkPermissions()', options);
    const results: boolean[] = [];
    for (const checks of chunksOf(all.flat(), checksPerCall)) {
      const { allowed } = await this.#metadata.call(bounds, async (channel, call) =>
        checkBody(await channel.unary(AuthService.method.whoAmI, { checks: [...checks] }, call), 'check permissions'),
      );
      results.push(...allowed);
    }
    return all.map(({ length }) => results.splice(0, length).every(Boolean));
  }

  async loginMethods(bounds: CallBounds): Promise<LoginMethods> {
    const { securityMode, methods, oidc } = await this.#metadata.call(
      checkBounds('loginMethods()', bounds),
      async (channel, call) => {
        const response = await channel.unary(AuthService.method.listLoginMethods, {}, { ...call, token: '' });
        return checkBody(response, 'login methods');
      },
    );
    return {
      securityMode: securityMode as LoginMethods['securityMode'],
      methods,
      oidc: oidc && { issuer: oidc.issuer, audience: oidc.audience, clientId: oidc.clientId, scopes: oidc.scopes },
    };
  }

  async createToken(options: CreateTokenOptions): Promise<AccessToken> {
    const { scope, subject, lifetimeMs, ...bounds } = checkTokenOptions(options);
    const request = {
      clientId: this.#clientId,
      scope,
      subject,
      ...(lifetimeMs !== undefined && { lifetime: toDuration(lifetimeMs) }),
    };
    return await this.#metadata.call(bounds, async (channel, call) => {
      const sentAtMs = this.#metadata.ports.clock.wallMs();
      const response = checkBody(await channel.unary(AuthService.method.createToken, request, call), 'create token');
      const expiresInMs = response.expiresIn === undefined ? 0 : durationMs(response.expiresIn);
      return { token: response.token, expiresAt: new Date(sentAtMs + expiresInMs) };
    });
  }

  async revokeTokens(options: RevokeTokensOptions): Promise<void> {
    const { subject, ...bounds } = checkCall('revokeTokens()', options, { subject: is.string });
    checkArgument('subject', subject, is.string);
    const request = { clientId: this.#clientId, subject };
    await this.#metadata.call(bounds, async (channel, call) =>
      checkBody(await channel.unary(AuthService.method.revokeTokens, request, call), 'revoke tokens'),
    );
  }

  async login(auth: PasswordAuth, bounds: CallBounds): Promise<AccessToken> {
    if (this.#session.hasCredentials) {
      throw new DomainError('INVALID_REQUEST', 'this client already has credentials: log out, or use another client');
    }
    const token = await this.#session.logIn(checkPasswordAuth('login()', auth), checkBounds('login()', bounds));
    const { clock } = this.#metadata.ports;
    return { token: token.value, expiresAt: new Date(clock.wallMs() + token.expiresAtMs - clock.monotonicMs()) };
  }

  async logout(bounds: CallBounds): Promise<void> {
    const logout = orDone('UNAUTHENTICATED', async (channel, call) =>
      checkBody(await channel.unary(AuthService.method.logout, {}, call), 'log out'),
    );
    await this.#metadata.call(checkBounds('logout()', bounds), logout);
    this.#session.forget();
  }
}
