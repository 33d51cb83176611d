/** Turns the options that `acl` and `token create` share into grants, each of which is one operation on one resource. */
import { formatPartitionRanges } from '@fleetmq/shared';
import { UsageError } from '../failure.ts';

export const operations = [
  'READ',
  'WRITE',
  'CREATE',
  'DELETE',
  'ALTER',
  'DESCRIBE',
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
  'IDEMPOTENT_WRITE',
  'ALL',
] as const;
const resourceTypes = ['topic', 'group', 'transactional_id', 'cluster', 'user', 'token'] as const;

export type Operation = (typeof operations)[number];
export type ResourceType = (typeof resourceTypes)[number];

export interface Resource {
  readonly resourceType: ResourceType;
  readonly resourceName: string;
  readonly prefixed: boolean;
}

export interface Grant extends Resource {
  readonly operation: Operation;
  readonly partitions?: readonly number[];
}

export interface PermissionOptions {
  readonly topic?: readonly Resource[];
  readonly partition?: readonly number[];
  readonly group?: readonly Resource[];
  readonly transactionalId?: readonly Resource[];
  readonly cluster?: boolean;
  readonly resource?: readonly Resource[];
  readonly operation?: readonly Operation[];
  readonly producer?: boolean;
  readonly consumer?: boolean;
}

/** What each shortcut allows, by resource type. READ and WRITE imply DESCRIBE. */
const shortcuts = {
  producer: { topic: 'WRITE', transactional_id: 'WRITE' },
  consumer: { topic: 'READ', group: 'READ' },
} as const;

/** A name without `User:` or `Group:` means a user. */
export function parsePrincipal(text: string): string {
  if (/^(User|Group):./.test(text)) return text;
  if (text !== '' && !/^(user|group):/i.test(text)) return `User:${text}`;
  throw new UsageError(`invalid principal "${text}": expected NAME, User:NAME or Group:NAME`);
}

export function collectOperations(text: string, before: readonly Operation[] = []): Operation[] {
  const added = text.split(',').map((item) => {
    const operation = operations.find(
      (name) => name.replace('_', '') === item.trim().toUpperCase().replace(/[-_]/, ''),
    );
    if (operation !== undefined) return operation;
    throw new UsageError(`invalid operation "${item}": expected ${operations.join(', ').toLowerCase()}`);
  });
  return [...new Set([...before, ...added])];
}

/** Returns a collector of comma-separated names of one type. */
export function collectResources(type: ResourceType): (text: string, before?: readonly Resource[]) => Resource[] {
  return (text, before = []) => [...before, ...text.split(',').map((name) => parseResource(type, name.trim()))];
}

/** Adds `TYPE:NAME`. The name is not split, so it can contain commas. */
export function collectTypedResource(text: string, before: readonly Resource[] = []): Resource[] {
  const type = resourceTypes.find((name) => text.startsWith(`${name}:`));
  if (type !== undefined) return [...before, parseResource(type, text.slice(type.length + 1))];
  throw new UsageError(`invalid resource "${text}": expected TYPE:NAME, with a type of ${resourceTypes.join(', ')}`);
}

/** ACLs cannot name a resource that contains `*`, so a trailing one can mark a prefix. */
function parseResource(resourceType: ResourceType, text: string): Resource {
  if (!/^(\*|[^*]+\*?)$/.test(text)) {
    throw new UsageError(`invalid name "${text}": expected a name, a prefix followed by *, or * alone`);
  }
  const prefixed = text !== '*' && text.endsWith('*');
  return { resourceType, resourceName: prefixed ? text.slice(0, -1) : text, prefixed };
}

export function resourcesOf(options: PermissionOptions): Resource[] {
  const { topic = [], group = [], transactionalId = [], resource = [] } = options;
  const cluster = options.cluster === true ? [parseResource('cluster', '*')] : [];
  const all = [...topic, ...group, ...transactionalId, ...cluster, ...resource];
  return [...new Map(all.map((each) => [formatResource(each), each])).values()];
}

/** Combines every operation with every resource. Refuses options that would contribute nothing. */
export function grantsOf(options: PermissionOptions): Grant[] {
  const grants = wholeGrantsOf(options);
  const partitions = options.partition?.toSorted((left, right) => left - right);
  if (partitions === undefined) return grants;
  if (!grants.some(({ resourceType }) => resourceType === 'topic')) throw new UsageError('--partition needs --topic');
  return grants.map((grant) => {
    if (grant.resourceType !== 'topic') return grant;
    if (grant.operation === 'READ' || grant.operation === 'WRITE') return { ...grant, partitions };
    throw new UsageError(`--partition applies only to read and write, not to ${grant.operation.toLowerCase()}`);
  });
}

/** Like `grantsOf`, but ignores `--partition`. */
export function wholeGrantsOf(options: PermissionOptions): Grant[] {
  const resources = resourcesOf(options);
  const roles = (['producer', 'consumer'] as const).filter((role) => options[role] === true);
  if (roles.length === 0 && options.operation === undefined)
    throw new UsageError('give --producer, --consumer or --operation');
  if (roles.length > 0 && !resources.some(({ resourceType }) => resourceType === 'topic')) {
    throw new UsageError(`--${roles[0]} needs --topic`);
  }
  if (resources.length === 0)
    throw new UsageError('give --topic, --group, --transactional-id, --cluster or --resource');
  return resources.flatMap((resource) => {
    const implied = roles.flatMap(
      (role) => (shortcuts[role] as Partial<Record<ResourceType, Operation>>)[resource.resourceType] ?? [],
    );
    const chosen = options.operation ?? implied;
    if (chosen.length > 0) return chosen.map((operation) => ({ operation, ...resource }));
    throw new UsageError(`--${roles.join(' and --')} does not apply to ${formatResource(resource)}`);
  });
}

type Described = { readonly [Field in keyof Resource]: Field extends 'prefixed' ? boolean : string } & Pick<
  Grant,
  'partitions'
>;

/** `topic orders`, `topic orders partitions 0-3`, `group billing-*` or `cluster`. */
export function formatResource({ resourceType, resourceName, prefixed, partitions }: Described): string {
  const extent = partitions === undefined ? '' : ` ${formatPartitionRanges(partitions)}`;
  return resourceType === 'cluster' ? 'cluster' : `${resourceType} ${resourceName}${prefixed ? '*' : ''}${extent}`;
}

/** `READ on topic orders`. */
export function formatGrant(grant: Described & { readonly operation: string }): string {
  return `${grant.operation} on ${formatResource(grant)}`;
}
