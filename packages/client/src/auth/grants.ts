/** The vocabulary that ACLs and the scopes of tokens share. */
import { checkArgument } from '../call-bounds.ts';
import { checkOptions, is, type Rules } from '../check-options.ts';

/** Allowing READ, WRITE, ALTER or DELETE also allows DESCRIBE. */
export type Operation = 'READ' | 'WRITE' | 'CREATE' | 'DELETE' | 'ALTER' | 'DESCRIBE' | 'ALL';

export type ResourceType = 'topic' | 'group' | 'transactional_id' | 'cluster' | 'user' | 'token';

/** An operation on a set of resources. */
export interface Grant {
  readonly operation: Operation;
  readonly resourceType: ResourceType;
  /** A name, a prefix, or `*` for every resource of the type. Only the cluster needs none. */
  readonly resourceName?: string | undefined;
  /** Whether `resourceName` is a prefix. Default false. */
  readonly prefixed?: boolean | undefined;
}

/** A result, in which the defaults of the optional fields are filled in. */
export type Complete<Fields> = { readonly [Name in keyof Fields]-?: Exclude<Fields[Name], undefined> };

/** The cluster checks the values, and names the valid ones in its error. */
export const grantRules: Rules<Grant> = {
  operation: is.string,
  resourceType: is.string,
  resourceName: is.string,
  prefixed: is.boolean,
};

/** Checks one item or a list of them, and returns a list. */
export function checkEach<Item extends object>(
  call: string,
  items: Item | readonly Item[],
  rules: NoInfer<Rules<Item>>,
): Item[] {
  const list = (Array.isArray(items) ? items : [items]) as readonly Item[];
  return Array.from(list, (item) => checkOptions(call, item, rules, { code: 'INVALID_REQUEST' }));
}

/** Also converts a grant from the wire, whose words the cluster has validated. */
export function completeGrant(
  grant: Omit<Grant, 'operation' | 'resourceType'> & Record<'operation' | 'resourceType', string>,
): Complete<Grant> {
  const { operation, resourceType, resourceName = '', prefixed = false } = grant;
  checkArgument('operation', operation, is.string);
  checkArgument('resourceType', resourceType, is.string);
  return { operation: operation as Operation, resourceType: resourceType as ResourceType, resourceName, prefixed };
}
