/**
 * Validates ACLs and grants, and brings them into canonical form. A rule that could never match is refused, because a
 * mistyped deny rule would otherwise protect nothing without anyone noticing. Every function throws INVALID_REQUEST.
 */
import { type AclRule, aclOperations, type Grant, kafkaOperations, resourceTypes } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import { partitionType } from './wire-grant.ts';

export interface GrantInput {
  readonly operation: string;
  readonly resourceType: string;
  readonly resourceName: string;
  readonly prefixed: boolean;
  /** An empty list counts as absent, as in protobuf. */
  readonly partitions?: readonly number[] | undefined;
}

type AclInput = GrantInput & Pick<AclRule, 'principal' | 'host' | 'allow'>;

const nameLengthMax = 249;
const partitionsMax = 256;
/** An OIDC principal contains its issuer's URL. */
const principalLengthMax = 512;

export function checkAcl(acl: AclInput): AclRule {
  const host = acl.host === '' || acl.host === '*' ? '*' : canonicalHost(acl.host);
  if (host === undefined) throw invalid('host', acl.host, 'an IP address or "*"');
  return { principal: checkPrincipal(acl.principal), host, allow: acl.allow, ...checkGrant(acl) };
}

export function checkGrant(grant: GrantInput): Grant {
  const { partitions = [] } = grant;
  const hasPartitionType = grant.resourceType.toLowerCase() === partitionType;
  const whole = checkWholeGrant(hasPartitionType ? { ...grant, resourceType: 'topic' } : grant);
  if (!hasPartitionType && partitions.length === 0) return whole;
  const { operation, resourceType } = whole;
  if (resourceType !== 'topic' || (operation !== 'READ' && operation !== 'WRITE')) {
    throw invalid('permission for partitions', `${operation} ${resourceType}`, 'READ or WRITE on a topic');
  }
  return { ...whole, partitions: checkPartitions(partitions) };
}

function checkPartitions(partitions: readonly number[]): number[] {
  const distinct = [...new Set(partitions)];
  if (distinct.length === 0) {
    const text = `the resource type "${partitionType}" needs partitions: list them`;
    throw new DomainError('INVALID_REQUEST', text);
  }
  if (distinct.length > partitionsMax) {
    throw new DomainError('INVALID_REQUEST', `one rule can name ${partitionsMax} partitions, not ${distinct.length}`);
  }
  const impossible = distinct.find((partition) => partition >= 2 ** 31);
  if (impossible !== undefined) throw invalid('partition', String(impossible), 'a number below 2^31');
  return distinct.sort((left, right) => left - right);
}

function checkWholeGrant(grant: GrantInput): Grant {
  const { resourceName, prefixed } = grant;
  const operation = aclOperations.find((name) => name === grant.operation.toUpperCase());
  if (operation === undefined) throw invalid('operation', grant.operation, `one of ${aclOperations.join(', ')}`);
  const resourceType = resourceTypes.find((name) => name === grant.resourceType.toLowerCase());
  if (resourceType === undefined)
    throw invalid('resource type', grant.resourceType, `one of ${resourceTypes.join(', ')}`);
  const applicable = kafkaOperations.get(operation);
  if (applicable?.includes(resourceType) === false)
    throw invalid(`resource type for ${operation}`, resourceType, applicable.join(' or '));
  if (resourceType === 'cluster') {
    if (!['', '*', 'cluster'].includes(resourceName)) throw invalid('cluster name', resourceName, '"*" or no name');
    return { operation, resourceType, resourceName: '*', prefixed: false };
  }
  if (resourceName === '' || resourceName.length > nameLengthMax) {
    throw invalid('resource name', resourceName, `1 to ${nameLengthMax} characters, or "*" for every ${resourceType}`);
  }
  if (resourceName.includes('*') && (prefixed || resourceName !== '*')) {
    throw invalid('resource name', resourceName, '"*" alone, or a name or prefix without "*"');
  }
  return { operation, resourceType, resourceName, prefixed };
}

export function checkPrincipal(principal: string): string {
  if (principal.length > principalLengthMax)
    throw invalid('principal', principal, `at most ${principalLengthMax} characters`);
  if (/^(User|Group):\P{Cc}+$/u.test(principal) && principal !== 'Group:*') return principal;
  throw invalid('principal', principal, '"User:NAME", "Group:NAME" or "User:*"');
}

/**
 * Returns an IP address in the one spelling that rules are matched by, or undefined if the text is not an address. An
 * IPv4-mapped IPv6 address, which is how a dual-stack listener sees an IPv4 client, becomes the IPv4 address.
 */
export function canonicalHost(address: string): string | undefined {
  if (/^((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(?!$)|$)){4}$/.test(address)) return address;
  const bare = address.replace(/^\[(.*)\]$/, '$1');
  if (!/^[\da-f:.]+$/i.test(bare)) return undefined;
  const ipv6 = URL.parse(`http://[${bare}]`)?.hostname.slice(1, -1);
  const mapped = /^::ffff:([\da-f]+):([\da-f]+)$/.exec(ipv6 ?? '');
  if (mapped === null) return ipv6;
  const words = mapped.slice(1).map((word) => Number.parseInt(word, 16));
  return words.flatMap((word) => [word >> 8, word & 0xff]).join('.');
}

/** The canonical host of a connection's `address:port`. Rules cannot name the zone of a link-local address, so it is dropped. */
export function peerHost(address: string): string {
  const host = address.replace(/^\[|(%[^\]]*)?]?:\d+$/g, '');
  return canonicalHost(host) ?? host;
}

function invalid(what: string, value: string, expected: string): DomainError {
  return new DomainError(
    'INVALID_REQUEST',
    `invalid ${what} ${JSON.stringify(value.slice(0, 80))}: expected ${expected}`,
  );
}
