/**
 * What the caller of one RPC may do. Every answer follows the node's current ACLs, and depends only on the name of a
 * resource and never on whether it exists. A check of a topic without a partition requires the whole topic.
 */
import type { AclOperation, ResourceType } from '@fleetmq/metadata';
import type { DomainError, KeySelection } from '@fleetmq/shared';
import type { Access } from './acl-index.ts';
import type { Authorizer } from './authorizer.ts';
import { grantedKeys, hasKeys, keysOutside } from './end-user.ts';
import type { Subject } from './subject.ts';
import { UsedAccesses } from './used-accesses.ts';

export interface Restriction {
  readonly subject: Subject;
  readonly authorizer: Authorizer;
  /** Audits a denial and returns its error. `subject` may have gained a topic from `forKeys`, or lack these keys. */
  readonly deny: (access: Access, subject?: Subject, lacking?: KeySelection) => DomainError;
}

export class Rights {
  /** For open mode, and for nodes that call on their own behalf. */
  static readonly unrestricted = new Rights(undefined);

  readonly restriction: Restriction | undefined;
  #tracked: UsedAccesses | undefined;
  #derived: Rights[] | undefined;
  #lastDenial: { readonly key: string; readonly error: DomainError } | undefined;

  constructor(restriction: Restriction | undefined) {
    this.restriction = restriction;
  }

  /** For filtering what the caller did not name. A refusal is not audited. */
  allows(operation: AclOperation, resourceType: ResourceType, resourceName: string, partition?: number): boolean {
    const { restriction } = this;
    return (
      restriction?.authorizer.allows(restriction.subject, { operation, resourceType, resourceName, partition }) ?? true
    );
  }

  /** For a resource that the caller named. Returns the error for that part of the request, or undefined if it is allowed. */
  denial(
    operation: AclOperation,
    resourceType: ResourceType,
    resourceName: string,
    partition?: number,
  ): DomainError | undefined {
    const { restriction } = this;
    if (restriction === undefined) return undefined;
    const access = { operation, resourceType, resourceName, partition };
    const { authorizer, subject } = restriction;
    if (authorizer.allows(subject, access)) {
      this.#tracked?.add(access);
      return undefined;
    }
    // The partitions of a topic share one error and one audit line, unless the rules tell them apart.
    const denied = authorizer.dependsOnPartition(subject, access) ? access : { operation, resourceType, resourceName };
    const key = keyOf(denied);
    if (this.#lastDenial?.key !== key) this.#lastDenial = { key, error: restriction.deny(denied, subject) };
    return this.#lastDenial.error;
  }

  /** Returns `denial` for the partitions of one topic in a unary call. It checks only once if they are all alike. */
  partitionDenials(operation: AclOperation, topic: string): (partition: number) => DomainError | undefined {
    if (this.allows(operation, 'topic', topic)) return () => undefined;
    const access = { operation, resourceType: 'topic', resourceName: topic } as const;
    if (this.restriction?.authorizer.dependsOnPartition(this.restriction.subject, access)) {
      return (partition) => this.denial(operation, 'topic', topic, partition);
    }
    const error = this.denial(operation, 'topic', topic);
    return () => error;
  }

  /** Throws what `denial` returns. */
  require(operation: AclOperation, resourceType: ResourceType, resourceName: string, partition?: number): void {
    const error = this.denial(operation, resourceType, resourceName, partition);
    if (error !== undefined) throw error;
  }

  /**
   * Returns the rights for a handler that touches only these keys. If key grants cover them all, the scope gains the topic. The
   * handler must still `require` its access of the result, which also applies the ACLs of the token's creator.
   * `memberKeys` are those that the token's membership tables have just granted.
   */
  forKeys(operation: AclOperation, topic: string, keys: KeySelection, memberKeys?: KeySelection): Rights {
    const { restriction } = this;
    if (restriction?.subject.endUser === undefined || !hasKeys(keys)) return this;
    const ungranted = keysOutside(keys, grantedKeys(restriction.subject.endUser, operation, topic));
    const lacking = memberKeys === undefined ? ungranted : keysOutside(ungranted, memberKeys);
    if (!hasKeys(lacking)) return this.ofCreator(operation, topic);
    return this.#derive({ ...restriction, deny: (access, subject) => restriction.deny(access, subject, lacking) });
  }

  /** Returns the rights for this one access without the token's scope, so that only its creator's ACLs decide. */
  ofCreator(operation: AclOperation, topic: string): Rights {
    const { restriction } = this;
    if (restriction === undefined) return this;
    const scope = [{ operation, resourceType: 'topic', resourceName: topic, prefixed: false } as const];
    return this.#derive({ ...restriction, subject: { ...restriction.subject, scope } });
  }

  #derive(restriction: Restriction): Rights {
    const rights = new Rights(restriction);
    if (this.#tracked !== undefined) {
      rights.track();
      this.#derived = [...(this.#derived ?? []), rights];
    }
    return rights;
  }

  /** Starts to remember what `denial` and `require` have allowed, for `revoked`. */
  track(): void {
    this.#tracked ??= new UsedAccesses();
  }

  /** Returns the error for an access that was allowed since `track` and no longer is. */
  revoked(): DomainError | undefined {
    for (const { operation, resourceType, resourceName, partition } of this.#tracked ?? []) {
      const error = this.denial(operation, resourceType, resourceName, partition);
      if (error !== undefined) return error;
    }
    return this.#derived?.map((rights) => rights.revoked()).find((error) => error !== undefined);
  }
}

function keyOf({ operation, resourceType, resourceName, partition }: Access): string {
  return `${operation} ${resourceType} ${partition} ${resourceName}`;
}
