/** The vocabulary that ACLs and the scopes of tokens share. */
import { DomainError } from '@fleetmq/shared';
import { checkArgument } from '../options/call-bounds.ts';
import { type CheckMode, type CheckSettings, checkOptions, is, type Rules } from '../options/check-options.ts';
import { warnOfIgnored } from '../options/ignored-keys.ts';

/**
 * Allowing READ, WRITE, ALTER or DELETE also allows DESCRIBE. DESCRIBE_CONFIGS and ALTER_CONFIGS are the parts of DESCRIBE and
 * ALTER that concern settings. They and IDEMPOTENT_WRITE need `metadata.version` 20.
 */
export type Operation =
  | 'READ'
  | 'WRITE'
  | 'CREATE'
  | 'DELETE'
  | 'ALTER'
  | 'DESCRIBE'
  | 'DESCRIBE_CONFIGS'
  | 'ALTER_CONFIGS'
  | 'IDEMPOTENT_WRITE'
  | 'ALL';

export type ResourceType = 'topic' | 'group' | 'transactional_id' | 'cluster' | 'user' | 'token';

/** An operation on a set of resources. */
export interface Grant {
  readonly operation: Operation;
  readonly resourceType: ResourceType;
  /** A name, a prefix, or `*` for every resource of the type. Only the cluster needs none. */
  readonly resourceName?: string | undefined;
  /** Whether `resourceName` is a prefix. Default false. */
  readonly prefixed?: boolean | undefined;
  /**
   * Limits READ or WRITE on a topic to 1 to 256 of its partitions. Default: the whole topic, which groups, queues and
   * calls that name no partition need.
   */
  readonly partitions?: readonly number[] | undefined;
}

/** A result, in which the defaults of the optional fields are filled in. A whole topic has no `partitions`. */
export type Complete<Fields> = {
  readonly [Name in Exclude<keyof Fields, 'partitions'>]-?: Exclude<Fields[Name], undefined>;
} & { readonly partitions?: readonly number[] };

type WireGrant<Fields> = Omit<Fields, 'resourceType' | 'partitions'> & { resourceType: string; partitions: number[] };

/** An older server refuses this resource type. With `topic`, it would ignore the partitions and grant the whole topic. */
const partitionType = 'partition';
const partitionList = is.listOf(is.integer(0, 2 ** 31 - 1));

const noPartitions = is.rule('none, because only topics have them', (value) => (value ?? null) === null);
const wholeTopic = 'the whole topic is meant unless partitions is a list such as [0]';
const everyKey = "every key is meant, unless a token's grant has resourceType: 'key'";

const grantSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  added: ['partitions', 'anyPartition'],
  warnings: {
    partition: wholeTopic,
    partitionId: wholeTopic,
    partitionIds: wholeTopic,
    key: everyKey,
    keyPrefix: everyKey,
    keysFrom: everyKey,
  },
};

/** The cluster checks the values, and names the valid ones in its error. */
export const grantRules: Rules<Grant> = {
  operation: is.string,
  resourceType: is.string,
  resourceName: is.string,
  prefixed: is.boolean,
  partitions: is.rule(
    'a list of one or more partition numbers',
    (value) => partitionList.accepts(value) && (value as number[]).length > 0,
  ),
};

/** Checks one item or a list of them, and returns a list. */
export function checkEach<Item extends object>(
  mode: CheckMode,
  call: string,
  items: Item | readonly Item[],
  rules: NoInfer<Rules<Item>>,
): Item[] {
  const list = (Array.isArray(items) ? items : [items]) as readonly Item[];
  const isGrant = 'partitions' in rules;
  return Array.from(list, (item) => {
    if (!isGrant) return checkOptions(mode, call, item, rules, { code: 'INVALID_REQUEST' });
    checkSelection(call, Object(item));
    return checkGrant(mode, call, item, rules);
  });
}

const isTopicType = (type: unknown): boolean => ['topic', partitionType].includes(String(type).toLowerCase());
const isList = (value: unknown): boolean => typeof value === 'object' && Symbol.iterator in Object(value);

/** Refuses an evident attempt to select partitions that would grant the whole topic. Zero cannot be a count. */
function checkSelection(call: string, grant: Readonly<Record<string, unknown>>): void {
  const { resourceType, partitions } = grant;
  if (!isTopicType(resourceType)) return;
  if (partitions === 0) checkArgument('partitions', partitions, grantRules.partitions);
  for (const key of ['partition', 'partitionId', 'partitionIds']) {
    if (!['number', 'bigint'].includes(typeof grant[key]) && !isList(grant[key])) continue;
    throw new DomainError(
      'INVALID_REQUEST',
      `${call} does not accept "${key}": use partitions, with a list such as [0]`,
    );
  }
}

/**
 * `partitions` may be the application's own key, such as a count or an empty column. A list for a topic is a request to
 * limit the grant, though, so an invalid one is refused: the whole topic would certainly be too much.
 */
export function checkGrant<Item extends object>(
  mode: CheckMode,
  call: string,
  item: Item,
  rules: NoInfer<Rules<Item>>,
): Item {
  const { partitions, resourceType }: Record<string, unknown> = Object(item);
  const isTopic = isTopicType(resourceType);
  if (isTopic && isList(partitions)) checkArgument('partitions', partitions, grantRules.partitions);
  else if (mode.isStrict) checkArgument('partitions', partitions, isTopic ? is.anything : noPartitions);
  else if (partitions !== undefined) warnOfIgnored(call, 'partitions', isTopic ? wholeTopic : 'only topics have them');
  const checked = checkOptions(mode, call, item, rules, grantSettings);
  return isTopic ? checked : { ...checked, partitions: undefined };
}

/** Also converts a grant from the wire, whose words the cluster has validated. */
export function completeGrant(
  grant: Omit<Grant, 'operation' | 'resourceType'> & Record<'operation' | 'resourceType', string>,
): Complete<Grant> {
  const { operation, resourceType, resourceName = '', prefixed = false, partitions = [] } = grant;
  checkArgument('operation', operation, is.string);
  checkArgument('resourceType', resourceType, is.string);
  const whole = {
    operation: operation as Operation,
    resourceType: resourceType as ResourceType,
    resourceName,
    prefixed,
  };
  if (partitions.length === 0) return whole;
  return { ...whole, resourceType: 'topic', partitions };
}

export function grantToProto<Fields extends Grant>({ resourceType, partitions, ...rest }: Fields): WireGrant<Fields> {
  return { ...rest, resourceType: partitions ? partitionType : resourceType, partitions: [...(partitions ?? [])] };
}
