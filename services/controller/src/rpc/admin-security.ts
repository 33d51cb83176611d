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
} from '@fleetmq/metadata';
import { AclIndex, canonicalHost, checkAcl, toWireGrant } from '@fleetmq/security';
import { certificateNamedBy, hasKafkaRules, requireEffective } from '@fleetmq/security/internal';
import { DomainError } from '@fleetmq/shared';
import type { LeaderView } from '../shell/metadata/leader-view.ts';
import type { Proposals } from '../shell/raft/propose.ts';
import { aclsFromProto, quotasFromProto, quotaToProto, scramMechanism, userFromProto } from '../wire/security.ts';

export interface SecurityCallsOptions {
  readonly leader: LeaderView;
  readonly proposals: Pick<Proposals, 'propose'>;
}

type SecurityCalls = Pick<
  ServiceImpl<typeof AdminService>,
  | 'upsertScramUser'
  | 'deleteScramUser'
  | 'listScramUsers'
  | 'createAcls'
  | 'deleteAcls'
  | 'listAcls'
  | 'evaluateAcl'
  | 'setQuotas'
  | 'listQuotas'
>;

export function securityCalls({ leader, proposals }: SecurityCallsOptions): SecurityCalls {
  const alter = async (put: readonly SecurityEntry[], remove: readonly SecurityId[], signal: AbortSignal) => {
    const command = { kind: 'alter-security', put, remove: remove.map(securityKey), onlyIfNoUsers: false } as const;
    const deletedCount = await proposals.propose(command, signal);
    return { deletedCount, metadataVersion: BigInt(leader.image.version) };
  };
  const confirmed = async (signal: AbortSignal) => (await leader.confirmed(signal)).security;
  return {
    async upsertScramUser(request, { signal }) {
      const user = userFromProto(request);
      // Storing the same credential again would revoke the user's tokens.
      const stored = (await confirmed(signal)).get({ kind: 'user', name: user.name });
      return hasCredential(stored, user)
        ? { metadataVersion: BigInt(leader.image.version) }
        : await alter([user], [], signal);
    },
    async deleteScramUser({ name }, { signal }) {
      const result = await alter([], [{ kind: 'user', name }], signal);
      if (result.deletedCount > 0) return result;
      throw new DomainError('USER_NOT_FOUND', `user ${JSON.stringify(name.slice(0, 249))} does not exist`);
    },
    async listScramUsers(_request, { signal }) {
      const users = (await confirmed(signal)).list('user');
      return { users: users.map(({ name, iterations }) => ({ name, iterations, mechanism: scramMechanism })) };
    },
    async createAcls({ acls }, { signal }) {
      const rules = aclsFromProto(acls);
      // The state machine cannot check this, because the logs of earlier releases contain such rules.
      await leader.plan({ signal, validateOnly: false }, ({ security, cluster }) => {
        for (const rule of rules) {
          if (!security.has(securityKey(rule)))
            requireEffective(cluster.features, rule, isUser(security, rule.principal));
        }
      });
      return await alter(rules, [], signal);
    },
    deleteAcls: ({ acls }, { signal }) => alter([], aclsFromProto(acls), signal),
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
      const index = new AclIndex(image.security.list('acl'), hasKafkaRules(image));
      const denied = partitions.find((partition) => !index.decide(subject, { ...access, partition }).allowed);
      const { allowed, decidedBy } = index.decide(subject, { ...access, partition: denied ?? partitions[0] });
      return { allowed, ...(decidedBy !== undefined && { decidedBy: toWireGrant(decidedBy) }) };
    },
    setQuotas(request, { signal }) {
      // If a request names a quota twice, the last one counts.
      const quotas = [...new Map(quotasFromProto(request.quotas).map((quota) => [securityKey(quota), quota])).values()];
      return alter(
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
  return security.get({ kind: 'user', name: principal.slice('User:'.length) }) !== undefined;
}

function hasCredential(stored: UserEntry | undefined, user: UserEntry): boolean {
  const fields = ['salt', 'storedKey', 'serverKey'] as const;
  return (
    stored?.iterations === user.iterations && fields.every((field) => Buffer.compare(stored[field], user[field]) === 0)
  );
}

function hasLimit(quota: QuotaEntry): boolean {
  return quota.produceBytesPerSecond + quota.consumeBytesPerSecond + quota.requestMsPerSecond > 0;
}
