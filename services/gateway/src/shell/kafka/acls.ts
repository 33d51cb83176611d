/**
 * Translates ACLs between Kafka's codes and FleetMQ's names. An ACL that would mean something else in FleetMQ is refused
 * with the one to create instead, and ACLs on resource types that Kafka lacks are not shown.
 */
import { type Acl, AdminService } from '@fleetmq/gen/controller/admin';
import { attempt, type ErrorTable, KafkaError, success } from '@fleetmq/kafka';
import type {
  CreateAclsRequest,
  CreateAclsResponse,
  DeleteAclsRequest,
  DeleteAclsResponse,
  DescribeAclsRequest,
  DescribeAclsResponse,
} from '@fleetmq/kafka/messages';
import type { AclOperation, ResourceType } from '@fleetmq/metadata';
import { canonicalHost, type Rights } from '@fleetmq/security';
import type { Handler, KafkaSession } from './session.ts';

type KafkaAcl = CreateAclsRequest['creations'][number] & { readonly patternType: number };

const { method } = AdminService;
const any = 1;
const patternTypes = { match: 2, literal: 3, prefixed: 4 };
const permissionTypes = { deny: 2, allow: 3 };
const operationCodes = { ALL: 2, READ: 3, WRITE: 4, CREATE: 5, DELETE: 6, ALTER: 7, DESCRIBE: 8 } satisfies Record<
  AclOperation,
  number
>;
const configOperationCodes = { DESCRIBE: 10, ALTER: 11 };
const resourceTypeCodes: Readonly<Record<string, number>> = { topic: 2, group: 3, cluster: 4, transactional_id: 5 };
const clusterName = 'kafka-cluster';

/** What to do about each of Kafka's other operations. */
const operationAdvice: Readonly<Record<number, string>> = {
  9: 'ClusterAction is not needed, because nodes are identified by their certificates',
  10: 'DescribeConfigs is part of Describe, so use that',
  11: 'AlterConfigs is part of Alter, so use that',
  12: 'IdempotentWrite is not needed, because Write on a topic includes it',
};

const applicableOperations: Readonly<Partial<Record<ResourceType, readonly AclOperation[]>>> = {
  topic: ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE'],
  group: ['READ', 'DELETE', 'DESCRIBE'],
  cluster: ['ALTER', 'DESCRIBE'],
};

const aclErrors: ErrorTable = { UNAUTHORIZED: 'CLUSTER_AUTHORIZATION_FAILED', LIMIT_EXCEEDED: 'POLICY_VIOLATION' };

/** Returns the operations that the caller may perform on a resource, with one bit for each of Kafka's codes (KIP-430). */
export function authorizedOperations(rights: Rights, type: ResourceType, name: string): number {
  let bits = 0;
  for (const operation of applicableOperations[type] ?? []) {
    if (!rights.allows(operation, type, name)) continue;
    bits |= 1 << operationCodes[operation];
    if (type !== 'group' && (operation === 'ALTER' || operation === 'DESCRIBE'))
      bits |= 1 << configOperationCodes[operation];
  }
  return bits;
}

function nameOf(codes: Readonly<Record<string, number>>, code: number): string | undefined {
  return Object.keys(codes).find((name) => codes[name] === code);
}

function fromKafka({
  resourceName,
  resourcePatternType,
  principal,
  host,
  permissionType,
  ...codes
}: CreateAclsRequest['creations'][number]) {
  const invalid = (text: string): KafkaError => new KafkaError('INVALID_REQUEST', text);
  const operation = nameOf(operationCodes, codes.operation);
  const resourceType = nameOf(resourceTypeCodes, codes.resourceType);
  if (operation === undefined)
    throw invalid(operationAdvice[codes.operation] ?? `operation ${codes.operation} is not supported`);
  if (resourceType === undefined) throw invalid(`resource type ${codes.resourceType} is not supported`);
  if (resourceType === 'cluster' && operation === 'CREATE')
    throw invalid('Create applies to topics: use the topic "*" instead of the cluster');
  if (nameOf(permissionTypes, permissionType) === undefined) throw invalid('the permission type must be Allow or Deny');
  const prefixed = resourcePatternType === patternTypes.prefixed;
  if (!prefixed && resourcePatternType !== patternTypes.literal)
    throw invalid('the pattern type must be Literal or Prefixed');
  const name = resourceType === 'cluster' && resourceName === clusterName ? '*' : resourceName;
  return {
    principal,
    host,
    operation,
    allow: permissionType === permissionTypes.allow,
    resourceType,
    resourceName: name,
    prefixed,
  };
}

function toKafka({
  principal,
  host,
  operation,
  allow,
  resourceType,
  resourceName,
  prefixed,
}: Acl): Omit<KafkaAcl, 'resourcePatternType'> {
  return {
    resourceType: resourceTypeCodes[resourceType] ?? 0,
    resourceName: resourceType === 'cluster' ? clusterName : resourceName,
    patternType: prefixed ? patternTypes.prefixed : patternTypes.literal,
    principal,
    host,
    operation: operationCodes[operation as AclOperation],
    permissionType: allow ? permissionTypes.allow : permissionTypes.deny,
  };
}

function matches(filter: DescribeAclsRequest, acl: ReturnType<typeof toKafka>): boolean {
  const { resourceNameFilter: name, patternTypeFilter, hostFilter } = filter;
  const isCode = (wanted: number, code: number): boolean => wanted === any || wanted === code;
  const isText = (wanted: string | null, text: string): boolean => wanted === null || wanted === text;
  const isPrefixed = acl.patternType === patternTypes.prefixed;
  const isResource =
    patternTypeFilter === patternTypes.match
      ? name === null || (isPrefixed ? name.startsWith(acl.resourceName) : [name, '*'].includes(acl.resourceName))
      : isCode(patternTypeFilter, acl.patternType) && isText(name, acl.resourceName);
  return (
    isResource &&
    isCode(filter.resourceTypeFilter, acl.resourceType) &&
    isCode(filter.operation, acl.operation) &&
    isCode(filter.permissionType, acl.permissionType) &&
    isText(filter.principalFilter, acl.principal) &&
    isText(hostFilter && (canonicalHost(hostFilter) ?? hostFilter), acl.host)
  );
}

async function findAcls(session: KafkaSession, filter: DescribeAclsRequest): Promise<Acl[]> {
  const { acls } = await session.call(method.listAcls, {});
  return acls.filter((acl) => acl.resourceType in resourceTypeCodes && matches(filter, toKafka(acl)));
}

export const describeAcls: Handler<DescribeAclsRequest, DescribeAclsResponse> = (request, { session }) =>
  attempt(aclErrors, async () => {
    const found = (await findAcls(session, request)).map(toKafka);
    const byResource = Map.groupBy(found, (acl) => `${acl.resourceType} ${acl.patternType} ${acl.resourceName}`);
    return { resources: [...byResource.values()].map((acls) => ({ ...acls[0], acls })) };
  });

export const createAcls: Handler<CreateAclsRequest, CreateAclsResponse> = async ({ creations }, { session }) => {
  const results = [];
  for (const creation of creations) {
    const { errorCode, errorMessage } = await attempt(aclErrors, () =>
      session.call(method.createAcls, { acls: [fromKafka(creation)] }),
    );
    results.push({ errorCode, errorMessage });
  }
  return { results };
};

export const deleteAcls: Handler<DeleteAclsRequest, DeleteAclsResponse> = async ({ filters }, { session }) => {
  const filterResults = [];
  for (const filter of filters) {
    const result = await attempt(aclErrors, async () => {
      session.admit(method.deleteAcls);
      const acls = await findAcls(session, filter);
      if (acls.length > 0) await session.call(method.deleteAcls, { acls });
      return { matchingAcls: acls.map((acl) => ({ ...success, ...toKafka(acl) })) };
    });
    filterResults.push(result);
  }
  return { filterResults };
};
