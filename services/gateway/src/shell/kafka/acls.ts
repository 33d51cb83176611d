/**
 * Translates ACLs between Kafka's codes and FleetMQ's names. An ACL for an operation that FleetMQ lacks is
 * refused, and ACLs on resource types that Kafka lacks are neither shown nor deleted. That
 * includes the type `partition`, whose rules must never appear to cover a whole topic.
 */
import { type Acl, AdminService } from '@fleetmq/gen/controller/admin';
import { attempt, type ErrorTable, errorCodes, KafkaError, success } from '@fleetmq/kafka';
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
const operationCodes = {
  ALL: 2,
  READ: 3,
  WRITE: 4,
  CREATE: 5,
  DELETE: 6,
  ALTER: 7,
  DESCRIBE: 8,
  DESCRIBE_CONFIGS: 10,
  ALTER_CONFIGS: 11,
  IDEMPOTENT_WRITE: 12,
} satisfies Record<AclOperation, number>;
const clusterAction = 9;
const resourceTypeCodes: Readonly<Record<string, number>> = { topic: 2, group: 3, cluster: 4, transactional_id: 5 };
const clusterName = 'kafka-cluster';

const applicableOperations: Readonly<Partial<Record<ResourceType, readonly AclOperation[]>>> = {
  topic: ['READ', 'WRITE', 'CREATE', 'DELETE', 'ALTER', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
  group: ['READ', 'DELETE', 'DESCRIBE'],
  cluster: ['CREATE', 'ALTER', 'DESCRIBE', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS', 'IDEMPOTENT_WRITE'],
};

const aclErrors: ErrorTable = {
  UNAUTHORIZED: 'CLUSTER_AUTHORIZATION_FAILED',
  LIMIT_EXCEEDED: 'POLICY_VIOLATION',
  LAST_ADMINISTRATOR: 'POLICY_VIOLATION',
};

/** Returns the operations that the caller may perform on a resource, with one bit for each of Kafka's codes (KIP-430). */
export function authorizedOperations(rights: Rights, type: ResourceType, name: string): number {
  let bits = 0;
  for (const operation of applicableOperations[type] ?? []) {
    if (rights.allows(operation, type, name)) bits |= 1 << operationCodes[operation];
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
  if (codes.operation === clusterAction)
    throw invalid('ClusterAction is not needed, because nodes are identified by their certificates');
  if (operation === undefined) throw invalid(`operation ${codes.operation} is not supported`);
  if (resourceType === undefined) throw invalid(`resource type ${codes.resourceType} is not supported`);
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

async function listAcls(session: KafkaSession): Promise<Acl[]> {
  const { acls } = await session.call(method.listAcls, {});
  return acls.filter((acl) => acl.resourceType in resourceTypeCodes);
}

export const describeAcls: Handler<DescribeAclsRequest, DescribeAclsResponse> = (request, { session }) =>
  attempt(aclErrors, async () => {
    const found = (await listAcls(session)).map(toKafka).filter((acl) => matches(request, acl));
    const byResource = Map.groupBy(found, (acl) => `${acl.resourceType} ${acl.patternType} ${acl.resourceName}`);
    return { resources: [...byResource.values()].map((acls) => ({ ...acls[0], acls })) };
  });

export const createAcls: Handler<CreateAclsRequest, CreateAclsResponse> = async (
  { creations },
  { session, budget },
) => {
  const results = [];
  for (const creation of creations) {
    const { errorCode, errorMessage } = await attempt(aclErrors, () => {
      session.admit(method.createAcls);
      return session.call(method.createAcls, { acls: [fromKafka(creation)] });
    });
    results.push(budget.charge({ errorCode, errorMessage }));
    if (endsRequest(errorCode)) break;
    await session.pace();
  }
  return { results: padded(results, creations.length) };
};

export const deleteAcls: Handler<DeleteAclsRequest, DeleteAclsResponse> = async ({ filters }, { session, budget }) => {
  const results = [];
  let all: Acl[] | undefined;
  for (const filter of filters) {
    const result = await attempt(aclErrors, async () => {
      session.admit(method.deleteAcls);
      all ??= await listAcls(session);
      const acls = all.filter((acl) => matches(filter, toKafka(acl)));
      if (acls.length > 0) {
        await session.call(method.deleteAcls, { acls });
        all = undefined;
      }
      return { matchingAcls: acls.map((acl) => ({ ...success, ...toKafka(acl) })) };
    });
    results.push(budget.charge(result));
    if (endsRequest(result.errorCode)) break;
    await session.pace();
  }
  return { filterResults: padded(results, filters.length) };
};

/** The remaining entries would fail in the same way. */
function endsRequest(errorCode: number): boolean {
  return errorCode === errorCodes.CLUSTER_AUTHORIZATION_FAILED || errorCode === errorCodes.REQUEST_TIMED_OUT;
}

/** Repeats the last result up to this length. */
function padded<Result>(results: readonly Result[], length: number): Result[] {
  return Array.from({ length }, (_, index) => (results[index] ?? results.at(-1)) as Result);
}
