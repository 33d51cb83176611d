/**
 * An invitation is exchanged for the CA's key, so it must outlive neither its creator's right to invite nor that CA. Its origin is
 * recorded when it is created, and checked whenever it is used or listed. One that an old release stored has none.
 */
import type { InvitationImage, InvitationOrigin, MetadataImage } from '@fleetmq/metadata';
import { Authorizer, decodeSubject, encodeSubject, type Subject } from '@fleetmq/security';
import { userOf } from '@fleetmq/security/gate';

const alterCluster = { operation: 'ALTER', resourceType: 'cluster', resourceName: '*' } as const;

export class InvitationOrigins {
  readonly #image: () => MetadataImage;
  readonly #authorityHash: () => string;
  readonly #authorizer: Authorizer;

  constructor(image: () => MetadataImage, authorityHash: () => string) {
    this.#image = image;
    this.#authorityHash = authorityHash;
    this.#authorizer = new Authorizer(image);
  }

  /** In open mode, which has no CA, a caller has no rights to lose. */
  originOf(creator: Subject | undefined): InvitationOrigin {
    const authorityHash = this.#authorityHash();
    if (creator === undefined || authorityHash === '') return { creator: '', creatorVersion: 0, authorityHash };
    return { creator: encodeSubject(creator), creatorVersion: this.#versionOf(creator), authorityHash };
  }

  /** Returns why the invitation has ended before its expiry, if it has. */
  whyEnded({ origin }: InvitationImage): string | undefined {
    if (origin === undefined) return undefined;
    if (origin.authorityHash !== this.#authorityHash()) return "the cluster's CA has been replaced";
    if (origin.creator === '') return undefined;
    const creator = decodeSubject(origin.creator);
    if (this.#versionOf(creator) !== origin.creatorVersion) return 'its creator was deleted, or has a new password';
    return this.#authorizer.allows(creator, alterCluster) ? undefined : 'its creator may no longer alter the cluster';
  }

  /** Returns 0 for a principal without a password. */
  #versionOf(creator: Subject): number {
    return this.#image().security.get({ kind: 'user', name: userOf(creator) })?.version ?? 0;
  }
}

/** Returns the principal, or an empty string if it is unknown. */
export function creatorOf({ origin }: InvitationImage): string {
  return origin?.creator ? decodeSubject(origin.creator).principal : '';
}
