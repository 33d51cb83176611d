/**
 * Refuses a change that would leave a secured cluster without an administrator. An open cluster checks no rights, so nobody can be
 * locked out of it. The state machine cannot check this, because the logs of earlier releases contain such changes.
 */
import { type AclEntry, isSecuredData, type SecurityView, securityKey } from '@fleetmq/metadata';
import { hasAdministrator } from '@fleetmq/security';
import { DomainError } from '@fleetmq/shared';

/** The part of a change that can take rights on the cluster away. */
export interface Withdrawal {
  readonly deletedUser?: string;
  readonly deletedRules?: readonly AclEntry[];
  readonly addedRules?: readonly AclEntry[];
}

/**
 * `inFlight` are the withdrawals that have been proposed and not applied yet. They count, so that two administrators cannot remove
 * each other, but the rights that they give do not, because they may fail. Throws LAST_ADMINISTRATOR.
 */
export function refuseLockout(security: SecurityView, change: Withdrawal, inFlight: readonly Withdrawal[]): void {
  if (!isSecuredData(security)) return;
  const losses = inFlight.map(({ deletedRules = [], addedRules = [], ...user }) => ({
    ...user,
    deletedRules: deletedRules.filter(({ allow }) => allow),
    addedRules: addedRules.filter(({ allow }) => !allow),
  }));
  if (!keepsAdministrator(security, losses) || keepsAdministrator(security, [...losses, change])) return;
  const problem = 'this removes the last administrator, after which nobody could manage users and ACLs';
  const remedy = 'first allow another principal to ALTER the cluster, or confirm the lockout';
  throw new DomainError('LAST_ADMINISTRATOR', `${problem}: ${remedy}`);
}

function keepsAdministrator(security: SecurityView, changes: readonly Withdrawal[]): boolean {
  const deletedUsers = new Set(changes.map(({ deletedUser }) => deletedUser));
  const deletedRules = new Set(changes.flatMap(({ deletedRules = [] }) => deletedRules.map(securityKey)));
  const users = security.list('user').flatMap(({ name }) => (deletedUsers.has(name) ? [] : name));
  const kept = security
    .list('acl')
    .filter((rule) => rule.resourceType === 'cluster' && !deletedRules.has(securityKey(rule)));
  return hasAdministrator(users, [...kept, ...changes.flatMap(({ addedRules = [] }) => addedRules)]);
}
