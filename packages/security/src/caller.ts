/** An authenticated client. Authentication produces it, gateways forward it, and every node authorizes by it. */
import type { Grant } from '@fleetmq/metadata';
import type { AclSubject } from './acl-index.ts';
import type { EndUser } from './end-user.ts';

export interface Caller extends AclSubject {
  readonly method: 'password' | 'certificate' | 'oidc';
  /** When the token or certificate expires, in milliseconds since the epoch. Open streams end at this time. */
  readonly expiresAtMs: number;
  /** Present for a scoped token, which allows only what both its scope and the principal's ACLs allow. */
  readonly scope?: readonly Grant[];
  /** Present for a scoped token with a subject or key grants. */
  readonly endUser?: EndUser;
  /** Present for a token that this cluster issued, and for a Basic header. */
  readonly session?: Session;
}

/** What can revoke a token before it expires. */
export interface Session {
  /** Logout revokes this ID. It is empty for a Basic header, which cannot be logged out. */
  readonly id: string;
  /** The `version` of the user's credential at login, so that a new password revokes the token. 0 without a password. */
  readonly userVersion: number;
  /** Of a scoped token: the login session that created it, whose Logout also revokes it. */
  readonly parentId?: string;
  /** Of a login session: its scoped tokens expire no later than this, in milliseconds since the epoch. */
  readonly childrenExpireByMs?: number;
  /** Of a token with a subject: the metadata version at its creation. A later revocation of the subject ends it. */
  readonly issuedVersion?: number;
}
