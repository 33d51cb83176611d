/**
 * The AdminService calls for users, ACLs and quotas. They also work in open mode, so that a cluster can be prepared for
 * secured mode.
 */
import type { ServiceImpl } from '@connectrpc/connect';
import type { AdminService } from '@fleetmq/gen/controller/admin';
import {
  compareText,
  type QuotaEntry,
  type SecurityEntry,
  type SecurityId,
  type SecurityView,
  securityKey,
  type UserEntry,
  withFormerPasswords,
  withoutKeptPassword,
} from '@fleetmq/metadata';
import {
  AclIndex,
  canonicalHost,
  certificateNamedBy,
  checkAcl,
  requireEffective,
  requireMatchableAcl,
  requireMatchableQuota,
  requireUnpadded,
  toWireGrant,
} from '@fleetmq/security';
import { type Clock, DomainError } from '@fleetmq/shared';
import { refuseLockout, type Withdrawal } from '../domain/lockout.ts';
import type { LeaderView } from '../shell/metadata/leader-view.ts';
import type { Proposals } from '../shell/raft/propose.ts';
import {
  aclsFromProto,
  quotasFromProto,
  quotaToProto,
  rotationFromProto,
  userFromProto,
  userToProto,
} from '../wire/security.ts';

export interface SecurityCallsOptions {
  readonly leader: LeaderView;
  readonly proposals: Pick<Proposals, 'propose'>;
  readonly clock: Clock;
}

type Keys = Pick<UserEntry, 'storedKey' | 'serverKey'>;

type UserCalls = Pick<
  ServiceImpl<typeof AdminService>,
  'upsertScramUser' | 'rotatePassword' | 'revokePreviousPassword' | 'deleteScramUser' | 'listScramUsers'
>;

type SecurityCalls = Pick<
  ServiceImpl<typeof AdminService>,
  'createAcls' | 'deleteAcls' | 'listAcls' | 'evaluateAcl' | 'setQuotas' | 'listQuotas'
>;

/** The most ACLs, and the most quotas, that the response to a new user lists. */
const inheritedMax = 1_000;

function securityAccess({ leader, proposals }: SecurityCallsOptions) {
  const alter = async (put: readonly SecurityEntry[], remove: readonly SecurityId[], signal: AbortSignal) => {
    const command = { kind: 'alter-security', put, remove: remove.map(securityKey), onlyIfNoUsers: false } as const;
    const deletedCount = await proposals.propose(command, signal);
    return { deletedCount, metadataVersion: BigInt(leader.image.version) };
  };
  const confirmed = async (signal: AbortSignal) => (await leader.confirmed(signal)).security;
  /** `limits.proposals` limits its size. */
  const inFlight = new Set<Withdrawal>();
  /** Makes a change that can remove the last administrator. */
  const withdraw = async (change: Withdrawal, confirmsLockout: boolean, signal: AbortSignal) => {
    const { deletedUser, deletedRules = [], addedRules = [] } = change;
    const remove: readonly SecurityId[] =
      deletedUser === undefined ? deletedRules : [{ kind: 'user', name: deletedUser }];
    try {
      await leader.plan({ signal, validateOnly: false }, ({ security }) => {
        if (!confirmsLockout) refuseLockout(security, change, [...inFlight]);
        inFlight.add(change);
      });
      return await alter(addedRules, remove, signal);
    } finally {
      inFlight.delete(change);
    }
  };
  return { alter, confirmed, withdraw };
}

function userCalls(
  options: SecurityCallsOptions,
  { alter, confirmed, withdraw }: ReturnType<typeof securityAccess>,
): UserCalls {
  const { leader, clock } = options;
  const unchanged = () => ({ metadataVersion: BigInt(leader.image.version) });
  /** Storing the same password as a new one would revoke the user's tokens, so it can only gain the keys that it lacks. */
  const setAgain = async ({ former: _, ...stored }: UserEntry, { sha512 }: UserEntry, signal: AbortSignal) =>
    sha512 !== undefined && stored.sha512 === undefined
      ? await alter([{ ...stored, sha512 }], [], signal)
      : unchanged();
  return {
    async upsertScramUser(request, { signal }) {
      const user = userFromProto(request);
      const { security } = await leader.confirmed(signal);
      const stored = security.get(user);
      if (stored === undefined) {
        requireUnpadded('user name', user.name);
        return { ...(await alter([user], [], signal)), ...inheritedBy(security, user.name) };
      }
      if (!hasSameSalt(stored, user)) return await alter([user], [], signal);
      // This may be the retry of a creation whose response was lost.
      if (hasSamePassword(stored, user))
        return { ...(await setAgain(stored, user, signal)), ...inheritedBy(security, user.name) };
      return await alter([withFormerPasswords(user, stored, 0)], [], signal);
    },
    async rotatePassword(request, { signal }) {
      const { user, keepMs } = rotationFromProto(request);
      const { security } = await leader.confirmed(signal);
      const stored = existingUser(security, user.name);
      if (!hasSameSalt(stored, user)) {
        const text = `keeping the previous password needs the user's current salt and its ${stored.iterations} iterations, which a client can read only in secured mode`;
        throw new DomainError('INVALID_REQUEST', text);
      }
      if (hasSamePassword(stored, user)) return await setAgain(stored, user, signal);
      return await alter([withFormerPasswords(user, stored, Math.ceil(clock.wallMs() + keepMs))], [], signal);
    },
    async revokePreviousPassword({ name }, { signal }) {
      const stored = existingUser(await confirmed(signal), name);
      return stored.former?.[0]?.expiresAtMs ? await alter([withoutKeptPassword(stored)], [], signal) : unchanged();
    },
    async deleteScramUser({ name, confirmLockout }, { signal }) {
      const result = await withdraw({ deletedUser: name }, confirmLockout, signal);
      if (result.deletedCount > 0) return result;
      throw userNotFound(name);
    },
    async listScramUsers(_request, { signal }) {
      const users = (await confirmed(signal)).list('user');
      return { users: users.map((user) => userToProto(user, clock.wallMs())) };
    },
  };
}

export function securityCalls(options: SecurityCallsOptions): UserCalls & SecurityCalls {
  const { leader } = options;
  const access = securityAccess(options);
  const { alter, confirmed, withdraw } = access;
  return {
    ...userCalls(options, access),
    async createAcls({ acls, confirmLockout }, { signal }) {
      const rules = aclsFromProto(acls);
      // The state machine cannot check this, because the logs of earlier releases contain such rules.
      await leader.plan({ signal, validateOnly: false }, ({ security }) => {
        for (const rule of rules) {
          if (security.has(securityKey(rule))) continue;
          requireMatchableAcl(rule, (name) => hasUser(security, name));
          requireEffective(rule, isUser(security, rule.principal));
        }
      });
      return await withdraw({ addedRules: rules }, confirmLockout, signal);
    },
    deleteAcls: ({ acls, confirmLockout }, { signal }) =>
      withdraw({ deletedRules: aclsFromProto(acls) }, confirmLockout, signal),
    async listAcls(filter, { signal }) {
      const fields = (['principal', 'resourceType', 'resourceName'] as const).filter((field) => filter[field] !== '');
      const acls = (await confirmed(signal)).list('acl');
      const matches = (acl: Record<(typeof fields)[number], string>): boolean =>
        fields.every((field) => acl[field] === filter[field]);
      // A rule for partitions is found under both resource types, `topic` and `partition`.
      return {
        acls: acls.filter((acl) => matches(acl) || (acl.partitions && matches(toWireGrant(acl)))).map(toWireGrant),
      };
    },
    async evaluateAcl(request, { signal }) {
      const { principal, host, partitions = [], ...access } = checkAcl({ ...request, allow: true, prefixed: false });
      const image = await leader.confirmed(signal);
      const certificate = isUser(image.security, principal) ? undefined : certificateNamedBy(principal);
      const identity = certificate ?? { principal, distinguishedName: '' };
      const subject = { ...identity, groups: request.groups, host: canonicalHost(host) ?? '' };
      const index = new AclIndex(image.security.list('acl'));
      const denied = partitions.find((partition) => !index.decide(subject, { ...access, partition }).allowed);
      const { allowed, decidedBy } = index.decide(subject, { ...access, partition: denied ?? partitions[0] });
      return { allowed, ...(decidedBy !== undefined && { decidedBy: toWireGrant(decidedBy) }) };
    },
    async setQuotas(request, { signal }) {
      // If a request names a quota twice, the last one counts.
      const quotas = [...new Map(quotasFromProto(request.quotas).map((quota) => [securityKey(quota), quota])).values()];
      await leader.plan({ signal, validateOnly: false }, ({ security }) => {
        const added = quotas.filter((quota) => hasLimit(quota) && !security.has(securityKey(quota)));
        for (const quota of added) requireMatchableQuota(quota, (name) => hasUser(security, name));
      });
      return await alter(
        quotas.filter(hasLimit),
        quotas.filter((quota) => !hasLimit(quota)),
        signal,
      );
    },
    async listQuotas(_request, { signal }) {
      const quotas = (await confirmed(signal))
        .list('quota')
        .toSorted((left, right) => compareText(left.user, right.user) || compareText(left.clientId, right.clientId));
      return { quotas: quotas.map(quotaToProto) };
    },
  };
}

function isUser(security: SecurityView, principal: string): boolean {
  return hasUser(security, principal.slice('User:'.length));
}

function hasUser(security: SecurityView, name: string): boolean {
  return security.get({ kind: 'user', name }) !== undefined;
}

/** ACLs and quotas outlive their user, and can also be created before it. */
function inheritedBy(security: SecurityView, name: string) {
  const acls = security.list('acl').filter(({ principal }) => principal === `User:${name}`);
  const quotas = security.list('quota').filter(({ user }) => user === name);
  return {
    inheritedAcls: acls.slice(0, inheritedMax).map(toWireGrant),
    inheritedQuotas: quotas.slice(0, inheritedMax).map(quotaToProto),
  };
}

function existingUser(security: SecurityView, name: string): UserEntry {
  const user = security.get({ kind: 'user', name });
  if (user === undefined) throw userNotFound(name);
  return user;
}

function userNotFound(name: string): DomainError {
  return new DomainError('USER_NOT_FOUND', `user ${JSON.stringify(name.slice(0, 249))} does not exist`);
}

function hasSameSalt(stored: UserEntry, user: UserEntry): boolean {
  return stored.iterations === user.iterations && Buffer.compare(stored.salt, user.salt) === 0;
}

/** An older client sends no keys for SCRAM-SHA-512, and an older password has none. */
function hasSamePassword(stored: UserEntry, user: UserEntry): boolean {
  if (stored.sha512 !== undefined && user.sha512 !== undefined && !hasSameKeys(stored.sha512, user.sha512))
    return false;
  return hasSameKeys(stored, user);
}

function hasSameKeys(stored: Keys, user: Keys): boolean {
  return (
    Buffer.compare(stored.storedKey, user.storedKey) === 0 && Buffer.compare(stored.serverKey, user.serverKey) === 0
  );
}

function hasLimit(quota: QuotaEntry): boolean {
  return quota.produceBytesPerSecond + quota.consumeBytesPerSecond + quota.requestMsPerSecond > 0;
}
