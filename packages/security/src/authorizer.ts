/**
 * Decides accesses by the ACLs in a node's metadata and by the scope of the caller's token. Decisions are cached per
 * subject object, and discarded as soon as any ACL changes.
 */
import type { AclRule, MetadataImage } from '@fleetmq/metadata';
import { type Access, AclIndex, covers } from './acl-index.ts';
import type { Subject } from './subject.ts';

export type SecurityMetadata = Pick<MetadataImage, 'security' | 'version'>;

/** The cache starts again when its keys reach this length in total, which is about 50,000 decisions. */
const cachedCharactersMax = 1_500_000;

export class Authorizer {
  readonly #metadata: () => SecurityMetadata;
  #rules: readonly AclRule[] | undefined;
  #index = new AclIndex([]);
  #aclVersion = 0;
  #decisions = new WeakMap<Subject, Map<string, boolean>>();
  #cachedCharacters = 0;

  constructor(metadata: () => SecurityMetadata) {
    this.#metadata = metadata;
  }

  /** A metadata version that has the current ACLs. It changes only when they do. */
  get aclVersion(): number {
    this.#refresh();
    return this.#aclVersion;
  }

  allows(subject: Subject, access: Access): boolean {
    this.#refresh();
    const key = `${access.operation} ${access.resourceType} ${access.resourceName}`;
    const cached = this.#decisions.get(subject)?.get(key);
    if (cached !== undefined) return cached;

    const isAllowed = this.isInScope(subject, access) && this.#index.decide(subject, access).allowed;
    this.#cachedCharacters += key.length;
    if (this.#cachedCharacters > cachedCharactersMax) this.#clearCache();
    else this.#decisions.set(subject, (this.#decisions.get(subject) ?? new Map()).set(key, isAllowed));
    return isAllowed;
  }

  isInScope({ scope }: Subject, access: Access): boolean {
    return scope === undefined || scope.some((grant) => covers(grant, access));
  }

  #refresh(): void {
    const { security, version } = this.#metadata();
    const rules = security.list('acl');
    if (rules === this.#rules) return;
    this.#rules = rules;
    this.#index = new AclIndex(rules);
    this.#aclVersion = version;
    this.#clearCache();
  }

  #clearCache(): void {
    this.#decisions = new WeakMap();
    this.#cachedCharacters = 0;
  }
}
