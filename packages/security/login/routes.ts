/** AuthService, which gateways and brokers serve to clients. */

import { timestampFromMs } from '@bufbuild/protobuf/wkt';
import type { HandlerContext } from '@connectrpc/connect';
import { AuthService, type ListLoginMethodsResponse, type PermissionCheck } from '@fleetmq/gen/client/auth';
import { ControllerBrokerService } from '@fleetmq/gen/controller/cluster';
import { isFromBackup } from '@fleetmq/metadata';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { type ServiceRoutes, typedRoutes } from '@fleetmq/rpc';
import { type Access, type Caller, checkGrant, toWireScope } from '@fleetmq/security';
import { scramMechanism } from '@fleetmq/security/scram';
import { apiVersion, DomainError } from '@fleetmq/shared';
import type { ClientHosts } from './client-hosts.ts';
import type { LoginDeps } from './deps.ts';
import { withTableIds } from './member-tables.ts';
import type { PasswordLogins } from './password-logins.ts';
import { unauthenticated } from './refusals.ts';
import { createScopedToken } from './scoped-tokens.ts';
import { SubjectTokens } from './subject-tokens.ts';
import type { TokenKeys } from './token-keys.ts';
import { lastExpiryOf } from './tokens.ts';

type Identity = Pick<ListLoginMethodsResponse, 'clusterId' | 'serverCount' | 'restored'>;

const checksMax = 100;

export function authRoutes(
  deps: LoginDeps,
  keys: TokenKeys,
  passwords: PasswordLogins,
  hosts: ClientHosts,
): ServiceRoutes {
  const { settings, connectionOf } = deps;
  if (settings.mode === 'open') return openRoutes(deps);
  const callerOf = (context: HandlerContext): Caller => {
    const caller = deps.callerOf(context);
    if (caller === undefined) throw unauthenticated();
    return caller;
  };
  const subjects = new SubjectTokens(deps);
  return typedRoutes(AuthService, {
    authenticate(request, context) {
      const header = (name: string): string | undefined => context.requestHeader.get(name) ?? undefined;
      return passwords.step(request, hosts.hostOf({ connection: connectionOf(context), header }), context.signal);
    },
    async logout(_request, context) {
      await revoke(deps, callerOf(context), context.signal);
      return {};
    },
    async revokeTokens({ subject }, context) {
      await subjects.revoke(callerOf(context), subject, context.signal);
      return {};
    },
    async createToken({ scope: grants, subject, lifetime }, context) {
      const scope = await withTableIds(deps, callerOf(context), grants);
      const issuedVersion = subject === undefined ? 0 : await subjects.issuedVersion();
      const request = { scope, subject, issuedVersion, lifetimeMs: durationFromProto(lifetime, 'a lifetime') };
      const { token, lifetimeMs } = createScopedToken(deps, keys, callerOf(context), request);
      return { token, subject: subject ?? '', expiresIn: durationToProto(lifetimeMs) };
    },
    whoAmI({ checks }, context) {
      const caller = callerOf(context);
      const { principal, groups, method, expiresAtMs, endUser } = caller;
      const allowed = accessesOf(checks).map(({ anyPartition, ...access }) =>
        anyPartition
          ? deps.authorizer.allowsAnyPartition(caller, access)
          : deps.authorizer.allowsPattern(caller, access),
      );
      return {
        principal,
        groups: [...groups],
        method,
        expiresAt: timestampFromMs(expiresAtMs),
        expiresIn: durationToProto(Math.max(0, Math.floor(expiresAtMs - deps.clock.wallMs()))),
        scope: toWireScope(caller),
        subject: endUser?.subject ?? '',
        allowed,
      };
    },
    listLoginMethods(_request, context) {
      const methods = [scramMechanism, 'PLAIN', ...(connectionOf(context).encrypted ? ['certificate'] : [])];
      const { issuer, audience = '', 'client-id': clientId = '', scopes } = settings.oidc;
      const response = { ...identityOf(deps), securityMode: 'secured', methods };
      if (issuer === undefined) return response;
      const oidc = { issuer, audience, clientId, scopes: [...scopes] };
      return { ...response, methods: [...methods, 'oidc'], oidc };
    },
  });
}

function openRoutes(deps: LoginDeps): ServiceRoutes {
  const refuse = (): never => {
    throw new DomainError('INVALID_REQUEST', 'this cluster has no logins or tokens, because security.mode is "open"');
  };
  return typedRoutes(AuthService, {
    authenticate: refuse,
    logout: refuse,
    createToken: refuse,
    revokeTokens: refuse,
    whoAmI: ({ checks }) => ({
      principal: 'User:ANONYMOUS',
      method: 'none',
      allowed: accessesOf(checks).map(() => true),
    }),
    listLoginMethods: () => ({ ...identityOf(deps), securityMode: 'open' }),
  });
}

/** A client needs this before it logs in, because another cluster has other credentials. */
function identityOf({ watch: { image } }: LoginDeps): Identity {
  const { clusterId, servers } = image.cluster;
  const serverCount = servers?.servers.length ?? (image.brokers().length > 1 ? 0 : 1);
  return { clusterId, serverCount, restored: serverCount === 1 && image.topics().some(isFromBackup) };
}

/** Any name may be checked, including one that no ACL could name. */
function accessesOf(checks: readonly PermissionCheck[]): (Access & Pick<PermissionCheck, 'anyPartition'>)[] {
  if (checks.length > checksMax) {
    throw new DomainError(
      'INVALID_REQUEST',
      `the request has ${checks.length} checks; at most ${checksMax} are allowed`,
    );
  }
  return checks.map((check) => {
    const { partition, anyPartition } = check;
    const partitions = partition === undefined ? [] : [partition];
    const { operation, resourceType } = checkGrant({ ...check, resourceName: '*', prefixed: false, partitions });
    const resourceName = resourceType === 'cluster' ? '*' : check.resourceName;
    if (anyPartition && (partition !== undefined || resourceName === '' || resourceName === '*')) {
      throw new DomainError('INVALID_REQUEST', 'a check for any partition must name one topic, and no partition');
    }
    return { operation, resourceType, resourceName, partition, anyPartition };
  });
}

/** Resolves once this node refuses the token. The other nodes do so as soon as they receive the metadata. */
async function revoke({ calls, watch }: LoginDeps, caller: Caller, signal: AbortSignal): Promise<void> {
  const { session } = caller;
  // Revocations are limited by this name, and visitors must not use up those of their backend.
  const principal = caller.endUser ? `${caller.principal} (end users)` : caller.principal;
  if (session === undefined) {
    const text = 'Logout revokes only tokens that this cluster issued, not certificates or OIDC tokens';
    throw new DomainError('INVALID_REQUEST', text);
  }
  if (session.id === '') {
    const text = 'a call with a Basic header has no session to log out: change the password to revoke it';
    throw new DomainError('INVALID_REQUEST', text);
  }
  // The revocation is stored until this time, so it has to cover the session's scoped tokens.
  const expiresAtMs = BigInt(lastExpiryOf(caller));
  const request = { version: apiVersion, sessionId: session.id, principal, expiresAtMs };
  const options = { signal, idempotent: true, timeoutMs: 10_000 };
  const { metadataVersion } = await calls.unary(ControllerBrokerService.method.revokeSession, request, options);
  await watch.waitForVersion(Number(metadataVersion), signal);
}
