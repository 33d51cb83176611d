/**
 * Decides accesses by the ACLs in a node's metadata and by the scope of the caller's token. Decisions are cached per
 * subject object, and discarded as soon as any ACL changes.
 */
import type { AclRule, Grant, MetadataImage } from '@fleetmq/metadata';
import { type Access, AclIndex, covers, dividesTopic } from './acl-index.ts';
import { broaderOperations, isClusterCreate } from './kafka-rules.ts';
import type { Subject } from './subject.ts';

export type SecurityMetadata = Pick<MetadataImage, 'security' | 'version'>;

/** The cache starts again when its keys reach this length in total, which is about 50,000 decisions. */
const cachedCharactersMax = 1_500_000;
/** Stands for all partitions that no rule names. */
const unnamedPartition = -1;

/** `per-partition` denies the whole topic, but may allow some of its partitions. */
type Verdict = 'allowed' | 'denied' | 'per-partition';

export class Authorizer {
  readonly #metadata: () => SecurityMetadata;
  #rules: readonly AclRule[] | undefined;
  #index = new AclIndex([]);
  /** Only the rules that name partitions. */
  #partitionIndex = new AclIndex([]);
  #aclVersion = 0;
  #decisions = new WeakMap<Subject, Map<string, Verdict>>();
  #cachedCharacters = 0;

  constructor(metadata: () => SecurityMetadata) {
    this.#metadata = metadata;
  }

  /** A metadata version that has the current ACLs. It changes only when they do. */
  get aclVersion(): number {
    this.#refresh();
    return this.#aclVersion;
  }

  /** Unless a rule or grant divides a topic, all its partitions share one cached decision. */
  allows(subject: Subject, access: Access): boolean {
    const verdict = this.#verdict(subject, access, undefined);
    if (verdict !== 'per-partition') return verdict === 'allowed';
    return this.#verdict(subject, access, access.partition) === 'allowed';
  }

  /** Whether the whole topic is denied, and a rule or grant names some of its partitions. */
  dependsOnPartition(subject: Subject, access: Access): boolean {
    return this.#verdict(subject, access, undefined) === 'per-partition';
  }

  /** Whether at least one partition of the topic is allowed. It need not exist. */
  allowsAnyPartition(subject: Subject, access: Access): boolean {
    this.#refresh();
    const named = new Set(this.#dividing(subject, access).flatMap(({ partitions = [] }) => partitions));
    return [unnamedPartition, ...named].some((partition) => this.allows(subject, { ...access, partition }));
  }

  /**
   * Like `allows`, but the name `*` means every resource of the type, and an empty name means at least one. The decision
   * changes only at the names and prefixes that rules and grants have, so one sample of each covers all names.
   */
  allowsPattern(subject: Subject, access: Access): boolean {
    const { resourceName: pattern } = access;
    if (pattern !== '' && pattern !== '*') return this.allows(subject, access);
    this.#refresh();
    const isAllowed = ({ resourceName, prefixed }: Pick<Grant, 'resourceName' | 'prefixed'>): boolean => {
      // No rule's name or prefix contains a star, so this sample matches only the prefixes that it must.
      const sample = { ...access, resourceName: prefixed ? `${resourceName}*` : resourceName };
      return this.isInScope(subject, sample) && this.#index.decide(subject, sample).allowed;
    };
    const rules = this.#index
      .rulesOf(subject)
      .filter((rule) => rule.resourceType === access.resourceType || isClusterCreate(rule));
    if (pattern === '') return [...(subject.scope ?? []), ...rules.filter(({ allow }) => allow)].some(isAllowed);
    return [{ resourceName: '*', prefixed: false }, ...rules.filter(({ allow }) => !allow)].every(isAllowed);
  }

  /** Whether a deny rule decides the access, in which case no grant would allow it. */
  isDeniedByRule(subject: Subject, access: Access): boolean {
    this.#refresh();
    return this.#index.decide(subject, access).decidedBy?.allow === false;
  }

  /**
   * Any client may obtain a producer ID, unless a rule denies it IDEMPOTENT_WRITE by name. As in Kafka, WRITE on any topic is
   * enough even then.
   */
  withholdsProducerId(subject: Subject): boolean {
    this.#refresh();
    return (
      this.#index.rulesOf(subject).some(({ allow, operation }) => !allow && operation === 'IDEMPOTENT_WRITE') &&
      !this.allowsPattern(subject, { operation: 'WRITE', resourceType: 'topic', resourceName: '' })
    );
  }

  /** A denied operation on settings is reported as the broader one, which every cluster can grant, unless a rule or the scope names it. */
  reportedAccess(subject: Subject, access: Access): Access {
    const operation = broaderOperations[access.operation];
    if (operation === undefined) return access;
    this.#refresh();
    const broader = { ...access, operation };
    const isNamed = this.#index.decide(subject, access).decidedBy?.operation === access.operation;
    return isNamed || this.isInScope(subject, access) !== this.isInScope(subject, broader) ? access : broader;
  }

  isInScope({ scope }: Subject, access: Access): boolean {
    return scope === undefined || scope.some((grant) => covers(grant, access));
  }

  #verdict(
    subject: Subject,
    { operation, resourceType, resourceName }: Access,
    partition: number | undefined,
  ): Verdict {
    this.#refresh();
    // Only topics have partitions, so the number can take the place of the type.
    const key = `${operation} ${partition ?? resourceType} ${resourceName}`;
    const cached = this.#decisions.get(subject)?.get(key);
    if (cached !== undefined) return cached;

    const verdict = this.#decide(subject, { operation, resourceType, resourceName, partition });
    this.#cachedCharacters += key.length;
    if (this.#cachedCharacters > cachedCharactersMax) this.#clearCache();
    else this.#decisions.set(subject, (this.#decisions.get(subject) ?? new Map()).set(key, verdict));
    return verdict;
  }

  #decide(subject: Subject, access: Access): Verdict {
    if (this.isInScope(subject, access) && this.#index.decide(subject, access).allowed) return 'allowed';
    return access.partition === undefined && this.#dividing(subject, access).length > 0 ? 'per-partition' : 'denied';
  }

  #dividing(subject: Subject, access: Access): Grant[] {
    const grants = [...(subject.scope ?? []), ...this.#partitionIndex.rulesOf(subject)];
    return grants.filter((grant) => dividesTopic(grant, access));
  }

  #refresh(): void {
    const metadata = this.#metadata();
    const rules = metadata.security.list('acl');
    if (rules === this.#rules) return;
    this.#rules = rules;
    this.#index = new AclIndex(rules);
    this.#partitionIndex = new AclIndex(rules.filter(({ partitions }) => partitions !== undefined));
    this.#aclVersion = metadata.version;
    this.#clearCache();
  }

  #clearCache(): void {
    this.#decisions = new WeakMap();
    this.#cachedCharacters = 0;
  }
}
