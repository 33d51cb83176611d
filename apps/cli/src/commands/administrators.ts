/** Warns before a change leaves a cluster without an administrator: a principal that may ALTER the cluster, and so its ACLs. */
import type { AclListing, Admin } from '@fleetmq/client';
import { AclIndex, checkAcl } from '@fleetmq/security';
import { say } from '../output/notices.ts';
import { type CommonOptions, ifAvailable } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface Access {
  readonly users: readonly string[];
  readonly acls: readonly AclListing[];
}

const alterCluster = { operation: 'ALTER', resourceType: 'cluster', resourceName: '*' } as const;

/** `change` returns the users and ACLs that the command would leave. A caller who cannot list them gets no warning. */
export async function warnIfLastAdministrator(
  terminal: Terminal,
  options: CommonOptions,
  admin: Admin,
  change: (now: Access) => Partial<Access>,
): Promise<void> {
  const lists = await ifAvailable(options, (bounds) =>
    Promise.all([admin.users.list(bounds), admin.acls.list(bounds)]),
  );
  if (lists === undefined) return;
  const now = { users: lists[0].map(({ name }) => name), acls: lists[1] };
  if (!hasAdministrator(now) || hasAdministrator({ ...now, ...change(now) })) return;
  const advice = 'first give another principal ALTER on the cluster with fleetmq acl grant';
  // Not subject to --quiet, because undoing the change takes access to the controllers' machines.
  await say(
    terminal,
    {},
    `warning: this removes the last administrator, after which nobody can manage ACLs; ${advice}`,
  );
}

function hasAdministrator({ users, acls }: Access): boolean {
  const rules = acls.filter(({ resourceType }) => resourceType === 'cluster').map(checkAcl);
  const index = new AclIndex(rules);
  // Only password users can be looked up. Certificates, OIDC users and groups are assumed to exist.
  const exists = (principal: string): boolean =>
    /^(Group:|User:(.*\bCN *=|oidc:|\*$))/.test(principal) || users.includes(principal.slice('User:'.length));
  return rules.some(
    ({ principal, host }) => exists(principal) && index.decide({ principal, host, groups: [] }, alterCluster).allowed,
  );
}
