/** Warns before a change leaves a cluster without an administrator, so that a prompt or a dry run shows what the server would refuse. */
import type { AclListing, Admin } from '@fleetmq/client';
import { checkAcl, hasAdministrator } from '@fleetmq/security';
import { say } from '../output/notices.ts';
import { type CommonOptions, ifAvailable } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface Access {
  readonly users: readonly string[];
  readonly acls: readonly AclListing[];
}

export interface LockoutOption {
  readonly confirmLockout?: boolean;
}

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
  if (!keepsAdministrator(now) || keepsAdministrator({ ...now, ...change(now) })) return;
  const advice = 'first give another principal ALTER on the cluster with fleetmq acl grant';
  // Not subject to --quiet, because undoing the change takes access to the controllers' machines.
  await say(
    terminal,
    {},
    `warning: this removes the last administrator, after which nobody can manage ACLs; ${advice}`,
  );
}

function keepsAdministrator({ users, acls }: Access): boolean {
  return hasAdministrator(users, acls.filter(({ resourceType }) => resourceType === 'cluster').map(checkAcl));
}
