/** Decides whether a cluster has an administrator: a principal that exists and may ALTER the cluster, and so its ACLs. */
import type { AclRule } from '@fleetmq/metadata';
import { AclIndex } from './acl-index.ts';
import { certificateNamedBy } from './kafka-rules.ts';

const alterCluster = { operation: 'ALTER', resourceType: 'cluster', resourceName: '*' } as const;

/**
 * `users` are the names of the password users. Certificates, OIDC users and groups cannot be looked up, so they count if a rule
 * names them.
 */
export function hasAdministrator(users: readonly string[], acls: readonly AclRule[]): boolean {
  const rules = acls.filter(({ resourceType }) => resourceType === 'cluster');
  const index = new AclIndex(rules);
  const passwordUsers = new Set(users.map((name) => `User:${name}`));
  const holdersOf = (principal: string): string[] => {
    if (principal === 'User:*') return [...passwordUsers];
    return passwordUsers.has(principal) || /^(Group:|User:(.*\bCN *=|oidc:))/.test(principal) ? [principal] : [];
  };
  const mayAlter = (principal: string, host: string): boolean =>
    index.decide({ principal, ...certificateNamedBy(principal), host, groups: [] }, alterCluster).allowed;
  return rules.some(({ principal, host, allow }) => allow && holdersOf(principal).some((each) => mayAlter(each, host)));
}
