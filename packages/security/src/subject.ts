/** The part of a caller that authorization needs, and its text form, in which gateways forward it to other nodes. */
import type { Grant } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import type { Caller } from './caller.ts';

export type Subject = Pick<Caller, 'principal' | 'groups' | 'host' | 'scope'>;

type EncodedGrant = [Grant['operation'], Grant['resourceType'], resourceName: string, prefixed: 0 | 1];
type Encoded = [principal: string, host: string, groups: readonly string[], scope: readonly EncodedGrant[] | null];

/**
 * Returns JSON in printable ASCII, which is valid in a header. Group members store it with their topic patterns, so the
 * format can only gain elements.
 */
export function encodeSubject({ principal, host, groups, scope }: Subject): string {
  const grants = scope?.map(
    (grant): EncodedGrant => [grant.operation, grant.resourceType, grant.resourceName, grant.prefixed ? 1 : 0],
  );
  const encoded: Encoded = [principal, host, groups, grants ?? null];
  return JSON.stringify(encoded).replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Only nodes write this text, so its values are not validated again. Throws INVALID_REQUEST if it is malformed. */
export function decodeSubject(text: string): Subject {
  try {
    const [principal, host, groups, grants] = JSON.parse(text) as Encoded;
    if (![principal, host, ...groups].every((name) => typeof name === 'string')) throw new TypeError('expected text');
    if (grants === null) return { principal, host, groups };
    const scope = grants.map(([operation, resourceType, resourceName, prefixed]) => {
      return { operation, resourceType, resourceName, prefixed: prefixed === 1 };
    });
    return { principal, host, groups, scope };
  } catch (cause) {
    throw new DomainError('INVALID_REQUEST', 'the forwarded caller is malformed', { cause });
  }
}
