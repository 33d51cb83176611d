/**
 * Evaluates ACLs. The default is deny, and a matching deny rule wins over every allow rule. As in Kafka, allowing READ,
 * WRITE, ALTER or DELETE also allows DESCRIBE. Only a rule that names an internal topic exactly can allow access to it,
 * except that whoever may ALTER the cluster may DESCRIBE it, which reassigning its replicas takes.
 *
 * An access without a partition is to the whole topic. No rule that names partitions allows it, and any such rule that
 * denies one of them denies it. A caller that omits the partition therefore never gains access.
 *
 * An operation on settings is decided by the rules that name it, and otherwise as DESCRIBE or ALTER is. CREATE on the cluster
 * allows creating a topic that no rule decides. ALL on the cluster does not include it, because it never has.
 */
import { type AclOperation, type AclRule, type Grant, isInternalTopic, type ResourceType } from '@fleetmq/metadata';
import { broaderOperations, certificateNamedBy, isClusterCreate } from './kafka-rules.ts';

/** The identity that ACLs are matched against. */
export interface AclSubject {
  /** Such as `User:alice`. */
  readonly principal: string;
  /** Such as `Group:analysts`. */
  readonly groups: readonly string[];
  /** The client's IP address, in the form of `canonicalHost`. */
  readonly host: string;
  /**
   * The canonical subject of the client's certificate, or empty if no rule can name it. Tokens and group members of earlier
   * releases lack it, so the deny rules of all subjects with their common name apply to them, and none of the allow rules.
   */
  readonly distinguishedName?: string | undefined;
}

/** One operation on one resource. The name of the cluster is ignored. */
export interface Access {
  readonly operation: AclOperation;
  readonly resourceType: ResourceType;
  readonly resourceName: string;
  /** Undefined for a whole topic, and for other resources. */
  readonly partition?: number | undefined;
}

export interface Decision {
  readonly allowed: boolean;
  /** Undefined if no rule matches. */
  readonly decidedBy: AclRule | undefined;
}

/**
 * The group of a subject whose provider withheld its groups. No ACL can name it. The subject may be in any group, so the
 * deny rules of all groups apply to it, and none of their allow rules.
 */
export const unknownGroups = 'Group:*';

const alterCluster: Access = { operation: 'ALTER', resourceType: 'cluster', resourceName: '*' };
const createInCluster: Access = { ...alterCluster, operation: 'CREATE' };
const implyingDescribe: ReadonlySet<AclOperation> = new Set(['READ', 'WRITE', 'ALTER', 'DELETE']);

/** An immutable set of rules, indexed by principal. Build a new one when the rules change. */
export class AclIndex {
  readonly #byPrincipal: ReadonlyMap<string, readonly AclRule[]>;
  readonly #bySubject = new Map<string, AclRule[]>();
  /** The deny rules for whole subjects, by the principal of their common name. */
  readonly #subjectDenials = new Map<string, AclRule[]>();

  constructor(rules: readonly AclRule[]) {
    this.#byPrincipal = Map.groupBy(rules, (rule) => rule.principal).set(
      unknownGroups,
      rules.filter(({ principal, allow }) => !allow && principal.startsWith('Group:')),
    );
    for (const [principal, own] of this.#byPrincipal) {
      const certificate = certificateNamedBy(principal);
      if (certificate === undefined) continue;
      append(this.#bySubject, certificate.distinguishedName, own);
      append(
        this.#subjectDenials,
        certificate.principal,
        own.filter(({ allow }) => !allow),
      );
    }
  }

  decide(subject: AclSubject, access: Access): Decision {
    const decision = this.#match(subject, access);
    if (decision.decidedBy !== undefined) return decision;
    const broader = broaderOperations[access.operation];
    if (broader !== undefined) return this.decide(subject, { ...access, operation: broader });
    if (access.operation === 'DESCRIBE' && isInternal(access))
      return this.#ifAllowed(subject, alterCluster) ?? decision;
    if (createsTopic(access)) return this.#ifAllowed(subject, createInCluster) ?? decision;
    return decision;
  }

  /** The rules that apply to the subject's principal, certificate, groups and host. */
  rulesOf(subject: AclSubject): AclRule[] {
    return this.#listsOf(subject)
      .flatMap((rules) => rules ?? [])
      .filter((rule) => rule.host === '*' || rule.host === subject.host);
  }

  #listsOf({ principal, groups, distinguishedName }: AclSubject): (readonly AclRule[] | undefined)[] {
    return [
      distinguishedName === undefined ? this.#subjectDenials.get(principal) : this.#bySubject.get(distinguishedName),
      ...[principal, ...groups, 'User:*'].map((name) => this.#byPrincipal.get(name)),
    ];
  }

  #ifAllowed(subject: AclSubject, access: Access): Decision | undefined {
    const decision = this.#match(subject, access);
    return decision.allowed ? decision : undefined;
  }

  #match(subject: AclSubject, access: Access): Decision {
    let allowedBy: AclRule | undefined;
    for (const rules of this.#listsOf(subject)) {
      for (const rule of rules ?? []) {
        if (rule.host !== '*' && rule.host !== subject.host) continue;
        if (rule.allow) allowedBy ??= coversDirectly(rule, access) ? rule : undefined;
        else if (denies(rule, access)) return { allowed: false, decidedBy: rule };
      }
    }
    return { allowed: allowedBy !== undefined, decidedBy: allowedBy };
  }
}

function append(lists: Map<string, AclRule[]>, key: string, rules: readonly AclRule[]): void {
  lists.set(key, (lists.get(key) ?? []).concat(rules));
}

/** Whether an allow rule, or a grant in a token's scope, permits the access. */
export function covers(grant: Grant, access: Access): boolean {
  if (coversDirectly(grant, access)) return true;
  const broader = broaderOperations[access.operation];
  if (broader !== undefined) return coversDirectly(grant, { ...access, operation: broader });
  return isClusterCreate(grant) && createsTopic(access);
}

function coversDirectly(grant: Grant, access: Access): boolean {
  const isImplied = access.operation === 'DESCRIBE' && implyingDescribe.has(grant.operation);
  if (!isImplied && !includesOperation(grant, access)) return false;
  if (!matchesResource(grant, access)) return false;
  if (!isImplied && grant.partitions !== undefined && !namesPartition(grant, access)) return false;
  return !isInternal(access) || (!grant.prefixed && grant.resourceName === access.resourceName);
}

function includesOperation({ operation }: Grant, access: Access): boolean {
  // ALL reaches settings only through the broader operation, so that a deny rule for that one still applies.
  if (operation === 'ALL') return !(access.operation in broaderOperations) && !isClusterCreate(access);
  return operation === access.operation || (operation === 'ALTER_CONFIGS' && access.operation === 'DESCRIBE_CONFIGS');
}

function createsTopic(access: Access): boolean {
  return access.operation === 'CREATE' && access.resourceType === 'topic' && !isInternal(access);
}

function isInternal({ resourceType, resourceName }: Access): boolean {
  return resourceType === 'topic' && isInternalTopic(resourceName);
}

/** A request for ALL operations is denied by a rule that denies any one of them. */
function denies(rule: Grant, access: Access): boolean {
  const matches = rule.operation === 'ALL' || access.operation === 'ALL' || rule.operation === access.operation;
  if (!matches || !matchesResource(rule, access)) return false;
  return rule.partitions === undefined || access.partition === undefined || namesPartition(rule, access);
}

function namesPartition({ partitions }: Grant, { partition }: Access): boolean {
  return partition !== undefined && partitions?.includes(partition) === true;
}

/** Whether a rule or grant names partitions for the operation and the topic of an access. */
export function dividesTopic(grant: Grant, access: Access): boolean {
  return grant.partitions !== undefined && grant.operation === access.operation && matchesResource(grant, access);
}

function matchesResource({ resourceType, resourceName, prefixed }: Grant, access: Access): boolean {
  if (resourceType !== access.resourceType) return false;
  if (prefixed) return access.resourceName.startsWith(resourceName);
  return resourceName === '*' || resourceName === access.resourceName;
}
