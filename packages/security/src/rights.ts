/**
 * What the caller of one RPC may do. Every answer follows the node's current ACLs, and depends only on the name of a
 * resource and never on whether it exists.
 */
import type { AclOperation, ResourceType } from '@fleetmq/metadata';
import type { DomainError } from '@fleetmq/shared';
import type { Access } from './acl-index.ts';
import type { Authorizer } from './authorizer.ts';
import type { Subject } from './subject.ts';

export interface Restriction {
  readonly subject: Subject;
  readonly authorizer: Authorizer;
  /** Audits a denial and returns its error. */
  readonly deny: (access: Access) => DomainError;
}

/** A stream that uses more is still checked for each batch, but does not end when it loses one of the others. */
const trackedMax = 10_000;

export class Rights {
  /** For open mode, and for nodes that call on their own behalf. */
  static readonly unrestricted = new Rights(undefined);

  readonly restriction: Restriction | undefined;
  #tracked: Map<string, Access> | undefined;
  #lastDenial: { readonly key: string; readonly error: DomainError } | undefined;

  constructor(restriction: Restriction | undefined) {
    this.restriction = restriction;
  }

  /** For filtering what the caller did not name. A refusal is not audited. */
  allows(operation: AclOperation, resourceType: ResourceType, resourceName: string): boolean {
    const { restriction } = this;
    return restriction?.authorizer.allows(restriction.subject, { operation, resourceType, resourceName }) ?? true;
  }

  /** For a resource that the caller named. Returns the error for that part of the request, or undefined if it is allowed. */
  denial(operation: AclOperation, resourceType: ResourceType, resourceName: string): DomainError | undefined {
    const { restriction } = this;
    if (restriction === undefined) return undefined;
    const access = { operation, resourceType, resourceName };
    if (this.allows(operation, resourceType, resourceName)) {
      if (this.#tracked !== undefined && this.#tracked.size < trackedMax) this.#tracked.set(keyOf(access), access);
      return undefined;
    }
    // The partitions of a topic share one error and one audit line.
    const key = keyOf(access);
    if (this.#lastDenial?.key !== key) this.#lastDenial = { key, error: restriction.deny(access) };
    return this.#lastDenial.error;
  }

  /** Throws what `denial` returns. */
  require(operation: AclOperation, resourceType: ResourceType, resourceName: string): void {
    const error = this.denial(operation, resourceType, resourceName);
    if (error !== undefined) throw error;
  }

  /** Starts to remember what `denial` and `require` have allowed, for `revoked`. */
  track(): void {
    this.#tracked ??= new Map();
  }

  /** Returns the error for an access that was allowed since `track` and no longer is. */
  revoked(): DomainError | undefined {
    for (const { operation, resourceType, resourceName } of this.#tracked?.values() ?? []) {
      const error = this.denial(operation, resourceType, resourceName);
      if (error !== undefined) return error;
    }
    return undefined;
  }
}

function keyOf({ operation, resourceType, resourceName }: Access): string {
  return `${operation} ${resourceType} ${resourceName}`;
}
