/** The credentials that the benchmark's client uses on a cluster with TLS, and the ACLs that it is checked against. */
import { randomUUID } from 'node:crypto';
import type { TestFleet } from '@fleetmq/testkit';
import type { Credentials } from '../client/driver.ts';

const aclCount = 1_000;

/**
 * In secured mode, creates an ordinary user. All the ACLs are that user's, so that none can be skipped by principal.
 */
export async function credentialsFor({ client, security }: TestFleet): Promise<Credentials> {
  if (security === undefined) return {};
  const tls = { ca: security.ca };
  const auth = { username: 'bench', password: randomUUID() };
  const rule = { principal: `User:${auth.username}`, operation: 'ALL', resourceType: 'topic' } as const;
  const others = Array.from({ length: aclCount - 1 }, (_, index) => ({
    ...rule,
    resourceName: `bench-other-${index}`,
    prefixed: index % 2 === 0,
    allow: index % 5 !== 0,
  }));
  await client.admin.users.set(auth.username, auth.password);
  await client.admin.acls.create([...others, { ...rule, resourceName: 'bench-', prefixed: true }]);
  return { tls, auth };
}
