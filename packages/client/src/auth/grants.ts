/** The vocabulary that ACLs and the scopes of tokens share. */
import { checkArgument } from '../options/call-bounds.ts';
import { type CheckSettings, checkOptions, is, type Rules } from '../options/check-options.ts';

/**
 * Allowing READ, WRITE, ALTER or DELETE also allows DESCRIBE. DESCRIBE_CONFIGS and ALTER_CONFIGS are the parts of DESCRIBE and
 * ALTER that concern settings.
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

/** The contract's resource type for a grant that names partitions. */
const partitionType = 'partition';
const partitionList = is.listOf(is.integer(0, 2 ** 31 - 1));

const noPartitions = is.rule('none, because only topics have them', (value) => (value ?? null) === null);
const usePartitions = 'use partitions, with a list such as [0]';
const useKeyGrant = "only a token's grant with resourceType: 'key' selects keys";

const grantSettings: CheckSettings = {
  code: 'INVALID_REQUEST',
  hints: {
    partition: usePartitions,
    partitionId: usePartitions,
    partitionIds: usePartitions,
    key: useKeyGrant,
    keyPrefix: useKeyGrant,
    keysFrom: useKeyGrant,
    type: 'use resourceType for the kind of resource, and allow: false for an ACL that denies',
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
  call: string,
  items: Item | readonly Item[],
  rules: NoInfer<Rules<Item>>,
): Item[] {
  const list = (Array.isArray(items) ? items : [items]) as readonly Item[];
  return Array.from(list, (item) =>
    'partitions' in rules
      ? checkGrant(call, item, rules)
      : checkOptions(call, item, rules, { code: 'INVALID_REQUEST' }),
  );
}

export function checkGrant<Item extends object>(call: string, item: Item, rules: NoInfer<Rules<Item>>): Item {
  const { partitions, resourceType }: Record<string, unknown> = Object(item);
  const isTopic = ['topic', partitionType].includes(String(resourceType).toLowerCase());
  if (!isTopic) checkArgument('partitions', partitions, noPartitions);
  return checkOptions(call, item, rules, grantSettings);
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
