/** Ties each `keys_from` grant of a new token to its table's current ID, so that a recreated table grants the token nothing. */
import { isQueue } from '@fleetmq/metadata';
import type { Caller, ScopeGrant } from '@fleetmq/security';
import { DomainError } from '@fleetmq/shared';
import type { LoginDeps } from './deps.ts';

/** Throws UNAUTHORIZED unless the creator may read each table. */
export async function withTableIds(
  deps: LoginDeps,
  creator: Caller,
  grants: readonly ScopeGrant[],
): Promise<readonly ScopeGrant[]> {
  const { watch, latest, authorizer, logger } = deps;
  const { principal, host } = creator;
  const tables = new Set(grants.flatMap(({ keysFrom }) => keysFrom ?? []));
  if (tables.size === 0) return grants;
  for (const table of tables) {
    if (authorizer.allows(creator, { operation: 'READ', resourceType: 'topic', resourceName: table })) continue;
    const reason = `${principal} may not READ topic ${JSON.stringify(table.slice(0, 260))}, which keysFrom needs`;
    logger.warn({ audit: true, principal, host, reason }, 'access denied');
    throw new DomainError('UNAUTHORIZED', reason);
  }
  if ([...tables].some((table) => watch.image.topicByName(table) === undefined)) await latest.reach();
  return grants.map((grant) => {
    if (grant.keysFrom === undefined) return grant;
    const topic = watch.image.topicByName(grant.keysFrom);
    if (topic !== undefined && isQueue(topic))
      throw new DomainError('INVALID_REQUEST', `keysFrom needs a table, and ${topic.name} is a queue`);
    return { ...grant, keysFromId: topic?.topicId ?? '' };
  });
}
