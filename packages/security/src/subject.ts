/** The part of a caller that authorization needs, and its text form, in which gateways forward it to other nodes. */
import type { Grant } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import type { Caller } from './caller.ts';
import { partitionType, toWireGrant } from './wire-grant.ts';

export type Subject = Pick<Caller, 'principal' | 'groups' | 'host' | 'scope' | 'endUser' | 'distinguishedName'>;

type EncodedGrant = [
  Grant['operation'],
  Grant['resourceType'] | typeof partitionType,
  resourceName: string,
  prefixed: 0 | 1,
  ...partitions: number[],
];
type Encoded = [
  principal: string,
  host: string,
  groups: readonly string[],
  scope: readonly EncodedGrant[] | null,
  endUser?: Subject['endUser'] | null,
  distinguishedName?: string,
];

/**
 * Returns JSON in printable ASCII, which is valid in a header. Group members store it with their topic patterns, so the
 * format can only gain elements.
 */
export function encodeSubject({ principal, host, groups, scope, endUser, distinguishedName }: Subject): string {
  const grants = scope?.map((grant): EncodedGrant => {
    const { operation, resourceType, resourceName, prefixed, partitions } = toWireGrant(grant);
    return [operation, resourceType, resourceName, prefixed ? 1 : 0, ...partitions];
  });
  const encoded: Encoded = [principal, host, groups, grants ?? null];
  if (distinguishedName !== undefined) encoded.push(endUser ?? null, distinguishedName);
  else if (endUser !== undefined) encoded.push(endUser);
  return JSON.stringify(encoded).replace(/[^ -~]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** Only nodes write this text, so its values are not validated again. Throws INVALID_REQUEST if it is malformed. */
export function decodeSubject(text: string): Subject {
  try {
    const [principal, host, groups, grants, endUser, distinguishedName] = JSON.parse(text) as Encoded;
    if (![principal, host, ...groups].every((name) => typeof name === 'string')) throw new TypeError('expected text');
    const identity = { principal, host, groups, ...(distinguishedName !== undefined && { distinguishedName }) };
    if (grants === null) return identity;
    const scope = grants.map(([operation, resourceType, resourceName, prefixed, ...partitions]): Grant => {
      const grant = { operation, resourceName, prefixed: prefixed === 1 };
      return resourceType === partitionType
        ? { ...grant, resourceType: 'topic', partitions }
        : { ...grant, resourceType };
    });
    return { ...identity, scope, ...(endUser && { endUser }) };
  } catch (cause) {
    throw new DomainError('INVALID_REQUEST', 'the forwarded caller is malformed', { cause });
  }
}
