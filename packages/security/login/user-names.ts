/**
 * Finds the user that a login names. SASL compares names after SASLprep (RFC 5802, section 5.1), and many clients send
 * only that form. Users are stored under the name that they were given, which is the one in their ACLs, so an exact match
 * comes first. If several users have an equivalent name and none has the prepared one, no user is guessed.
 */
import type { MetadataImage, UserEntry } from '@fleetmq/metadata';
import { saslMap } from '@fleetmq/security/scram';

/** NFKC can lengthen a name 18-fold, and the result is kept by the login throttle. */
const preparedLengthMax = 500;
const byPreparedName = new WeakMap<readonly UserEntry[], ReadonlyMap<string, readonly UserEntry[]>>();

/** Returns the stored name. For an unknown user, it returns the prepared name, so that all its spellings behave alike. */
export function resolveUserName(security: MetadataImage['security'], name: string): string {
  if (security.get({ kind: 'user', name }) !== undefined) return name;
  const users = security.list('user');
  const index = byPreparedName.get(users) ?? Map.groupBy(users, (user) => saslMap(user.name));
  byPreparedName.set(users, index);
  const prepared = saslMap(name);
  const [match, another] = index.get(prepared) ?? [];
  return match !== undefined && another === undefined ? match.name : prepared.slice(0, preparedLengthMax);
}
