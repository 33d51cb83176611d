/**
 * Access control lists. A secured cluster denies whatever no ACL allows, and a deny rule wins over every allow rule.
 */
import { AdminService, type Acl as WireAcl } from '@fleetmq/gen/controller/admin';
import {
  type Complete,
  checkEach,
  checkGrant,
  completeGrant,
  type Grant,
  grantRules,
  grantToProto,
  type ResourceType,
} from '../auth/grants.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkArgument, checkBounds, checkCall } from '../options/call-bounds.ts';
import { is, type Rules } from '../options/check-options.ts';
import { checkBody } from '../rpc/errors.ts';
import type { AdminCalls } from './calls.ts';

/** A rule that allows or denies an operation on some resources to a principal. */
export interface Acl extends Grant {
  /** `User:NAME`, `Group:NAME` for a group in OIDC tokens, or `User:*` for everyone who has authenticated. */
  readonly principal: string;
  /** The client's IP address. Default `*`, which is any. */
  readonly host?: string | undefined;
  /** False makes it a deny rule. Default true. */
  readonly allow?: boolean | undefined;
}

/** An ACL as the cluster stores it, with the defaults filled in. */
export type AclListing = Complete<Acl>;

/** Each field that is given must equal the ACL's. To find the rule that applies to a resource, use `check`. */
export interface ListAclsOptions extends CallBounds {
  /** Lists only the ACLs of this principal, such as `User:billing`. */
  readonly principal?: string | undefined;
  /** Lists only the ACLs for this type of resource. */
  readonly resourceType?: ResourceType | undefined;
  /** Lists only the ACLs that have exactly this name or prefix. */
  readonly resourceName?: string | undefined;
}

/** One operation by one principal on one resource. With `partitions`, it is allowed if all of them are. */
export interface Access extends Omit<Grant, 'prefixed'> {
  /** Such as `User:alice`. */
  readonly principal: string;
  /** The principal's groups, each as `Group:NAME`. Default: none. */
  readonly groups?: readonly string[] | undefined;
  /** The client's IP address. Default: one that no ACL names. */
  readonly host?: string | undefined;
}

/** For a change that can remove the last administrator, which is the last principal that may ALTER the cluster. */
export interface LockoutOptions extends CallBounds {
  /** Makes the change even if it does. A secured cluster otherwise refuses it with LAST_ADMINISTRATOR. Default false. */
  readonly confirmLockout?: boolean | undefined;
}

export interface AclDecision {
  readonly allowed: boolean;
  /** Undefined if no rule matches, which denies the access. */
  readonly decidedBy: AclListing | undefined;
}

export const lockoutRules: Rules<Omit<LockoutOptions, keyof CallBounds>> = { confirmLockout: is.boolean };
const aclRules: Rules<Acl> = { principal: is.string, host: is.string, allow: is.boolean, ...grantRules };
const accessRules: Rules<Access> = {
  principal: is.string,
  groups: is.listOf(
    is.rule('of the form "Group:NAME"', (value) => is.string.accepts(value) && /^Group:./.test(`${value}`)),
  ),
  host: is.string,
  operation: is.string,
  resourceType: is.string,
  resourceName: is.string,
  partitions: grantRules.partitions,
};

/**
 * `admin.acls`, which creates, lists, tests and deletes access rules. A change is in force at this client's gateway
 * when its call resolves, and at the other nodes a moment later.
 *
 * @see docs/reference/permissions.md
 */
export class Acls {
  readonly #calls: AdminCalls;

  constructor(calls: AdminCalls) {
    this.#calls = calls;
  }

  /**
   * Adds one ACL, or up to 1,000 atomically. Adding one that exists changes nothing. Kafka: `createAcls`.
   *
   * @throws INVALID_REQUEST for a rule that could never match, such as one for `alice` instead of `User:alice`, or for a name that ends in a space.
   * @throws LAST_ADMINISTRATOR if it would deny the last administrator.
   * @example
   * await client.admin.acls.create([
   *   { principal: 'User:billing', operation: 'READ', resourceType: 'topic', resourceName: 'orders' },
   *   { principal: 'User:billing', operation: 'READ', resourceType: 'group', resourceName: 'billing-', prefixed: true },
   * ]);
   */
  async create(acls: Acl | readonly Acl[], options: LockoutOptions = {}): Promise<void> {
    const { confirmLockout = false, ...bounds } = checkCall('acls.create()', options, lockoutRules);
    const request = { clientId: this.#calls.clientId, acls: aclsToProto(acls), confirmLockout };
    const { metadataVersion } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.createAcls, request, call), 'create ACLs'),
    );
    this.#calls.noteVersion(metadataVersion);
  }

  /**
   * Deletes exactly the given ACLs, up to 1,000, and returns how many of them existed. The count is too low if the call
   * had to be retried after its response was lost. Unlike Kafka's `deleteAcls`, it takes no filter: pass the result of
   * `list`.
   *
   * @throws LAST_ADMINISTRATOR if it would leave no administrator.
   */
  async delete(acls: Acl | readonly Acl[], options: LockoutOptions = {}): Promise<number> {
    const { confirmLockout = false, ...bounds } = checkCall('acls.delete()', options, lockoutRules);
    const request = { clientId: this.#calls.clientId, acls: aclsToProto(acls), confirmLockout };
    if (request.acls.length === 0) return 0;
    const { deletedCount, metadataVersion } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.deleteAcls, request, call), 'delete ACLs'),
    );
    this.#calls.noteVersion(metadataVersion);
    return deletedCount;
  }

  /** Returns the ACLs in the order of their creation. The read is linearizable. Kafka: `describeAcls`. */
  async list(options: ListAclsOptions = {}): Promise<readonly AclListing[]> {
    const rules = { principal: is.string, resourceType: is.string, resourceName: is.string };
    const {
      principal = '',
      resourceType = '',
      resourceName = '',
      ...bounds
    } = checkCall('acls.list()', options, rules);
    const request = { clientId: this.#calls.clientId, principal, resourceType, resourceName };
    const { acls } = await this.#calls.idempotent(bounds, async (channel, call) =>
      checkBody(await channel.unary(AdminService.method.listAcls, request, call), 'list ACLs'),
    );
    return acls.map(completeAcl);
  }

  /**
   * Returns whether the ACLs allow an access, and which rule decides it. It also works in open mode, so you can test
   * the rules before you enforce them.
   *
   * @example
   * const { allowed, decidedBy } = await client.admin.acls.check({
   *   principal: 'User:billing', operation: 'WRITE', resourceType: 'topic', resourceName: 'orders',
   * });
   */
  async check(access: Access, options: CallBounds = {}): Promise<AclDecision> {
    const checked = checkGrant('acls.check()', access, accessRules);
    const { principal, host, operation, resourceType, resourceName } = completeAcl(checked);
    const groups = [...(checked.groups ?? [])];
    const request = {
      clientId: this.#calls.clientId,
      principal,
      groups,
      host,
      operation,
      resourceType,
      resourceName,
      partitions: [...(checked.partitions ?? [])],
    };
    const { allowed, decidedBy } = await this.#calls.idempotent(
      checkBounds('acls.check()', options),
      async (channel, call) => checkBody(await channel.unary(AdminService.method.evaluateAcl, request, call), 'check'),
    );
    return { allowed, decidedBy: decidedBy && completeAcl(decidedBy) };
  }
}

function aclsToProto(acls: Acl | readonly Acl[]): Omit<WireAcl, '$typeName'>[] {
  return checkEach<Acl>('an ACL', acls, aclRules).map(completeAcl).map(grantToProto);
}

export function completeAcl(acl: Acl | WireAcl): AclListing {
  const { principal, host = '*', allow = true } = acl;
  checkArgument('principal', principal, is.string);
  return { principal, host, allow, ...completeGrant(acl) };
}
