/**
 * The security objects in the metadata: users, ACLs, quotas, token keys and revocations. Each is one entry under
 * one key, so that a single pair of events and a single command cover all of them.
 */

export const aclOperations = [
  'READ',
  'WRITE',
  'CREATE',
  'DELETE',
  'ALTER',
  'DESCRIBE',
  'DESCRIBE_CONFIGS',
  'ALTER_CONFIGS',
  'IDEMPOTENT_WRITE',
  'ALL',
] as const;
export const resourceTypes = ['topic', 'group', 'transactional_id', 'cluster', 'user', 'token'] as const;

export type AclOperation = (typeof aclOperations)[number];
export type ResourceType = (typeof resourceTypes)[number];

/** An operation on a set of resources: the common part of an ACL and of a token's scope. */
export interface Grant {
  readonly operation: AclOperation;
  readonly resourceType: ResourceType;
  /** A name, a prefix, or `*` for every resource of the type. Always `*` for the cluster. */
  readonly resourceName: string;
  readonly prefixed: boolean;
  /** Limits READ or WRITE on a topic to these partitions. Ascending and never empty. */
  readonly partitions?: readonly number[];
}

export interface AclRule extends Grant {
  /** `User:name`, `Group:name` or `User:*`. */
  readonly principal: string;
  /** An IP address in canonical form, or `*`. */
  readonly host: string;
  readonly allow: boolean;
}

export interface AclEntry extends AclRule {
  readonly kind: 'acl';
  /** Orders the rules by creation. The state machine assigns it. */
  readonly sequence: number;
}

/** A SCRAM-SHA-256 credential (RFC 5802). */
export interface UserEntry {
  readonly kind: 'user';
  readonly name: string;
  readonly iterations: number;
  readonly salt: Uint8Array;
  readonly storedKey: Uint8Array;
  readonly serverKey: Uint8Array;
  /** The keys for SCRAM-SHA-512, with the same salt and iterations. */
  readonly sha512?: { readonly storedKey: Uint8Array; readonly serverKey: Uint8Array };
  /** The metadata version at which the credential was set. The state machine assigns it. */
  readonly version: number;
  /** The last passwords with the same salt and iterations, newest first. Never empty. */
  readonly former?: readonly {
    readonly storedKey: Uint8Array;
    readonly serverKey: Uint8Array;
    readonly sha512?: NonNullable<UserEntry['sha512']>;
    readonly version: number;
    /** It is accepted until this time. It is 0 for all but the first. */
    readonly expiresAtMs: number;
  }[];
}

/**
 * An empty `user` is the default for all users, and an empty `clientId` covers all clients. A limit of 0 is unlimited.
 */
export interface QuotaEntry {
  readonly kind: 'quota';
  readonly user: string;
  readonly clientId: string;
  readonly produceBytesPerSecond: number;
  readonly consumeBytesPerSecond: number;
  readonly requestMsPerSecond: number;
}

export interface TokenKeyEntry {
  readonly kind: 'token-key';
  readonly keyId: number;
  readonly secret: Uint8Array;
  readonly createdAtMs: number;
}

export interface RevocationEntry {
  readonly kind: 'revocation';
  readonly sessionId: string;
  readonly principal: string;
  readonly expiresAtMs: number;
}

/** Revokes the earlier tokens that `principal` has created for `subject`. */
export interface SubjectRevocationEntry {
  readonly kind: 'subject-revocation';
  readonly principal: string;
  readonly subject: string;
  /** The metadata version of the revocation. The state machine assigns it, and `expiresAtMs` too. */
  readonly version: number;
  readonly expiresAtMs: number;
}

export type SecurityEntry =
  AclEntry | UserEntry | QuotaEntry | TokenKeyEntry | RevocationEntry | SubjectRevocationEntry;
export type SecurityKind = SecurityEntry['kind'];

/** The fields that identify an entry. */
export type SecurityId =
  | Omit<AclEntry, 'sequence'>
  | Pick<UserEntry, 'kind' | 'name'>
  | Pick<QuotaEntry, 'kind' | 'user' | 'clientId'>
  | Pick<TokenKeyEntry, 'kind' | 'keyId'>
  | Pick<RevocationEntry, 'kind' | 'sessionId'>
  | Pick<SubjectRevocationEntry, 'kind' | 'principal' | 'subject'>;

/** The log stores these keys in removals, so their format must never change. */
export function securityKey(id: SecurityId): string {
  switch (id.kind) {
    case 'acl':
      return `acl:${JSON.stringify([id.principal, id.host, id.operation, id.allow, id.resourceType, id.resourceName, id.prefixed, ...(id.partitions ?? [])])}`;
    case 'user':
      return `user:${id.name}`;
    case 'quota':
      return `quota:${JSON.stringify([id.user, id.clientId])}`;
    case 'token-key':
      return `token-key:${id.keyId}`;
    case 'revocation':
      return `revocation:${id.sessionId}`;
    case 'subject-revocation':
      return `subject-revocation:${JSON.stringify([id.principal, id.subject])}`;
  }
}
