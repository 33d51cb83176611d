/** Decides whether `RevokeTokens` has ended a token. It compares metadata versions, so no clock matters. */
import { type SecurityView, securityKey } from '@fleetmq/metadata';
import type { Caller } from './caller.ts';

type TokenHolder = Pick<Caller, 'principal' | 'endUser' | 'session'>;

/** Returns the key of the entry that would revoke this token, or undefined if it has no subject. */
export function revocationKeyOf({ principal, endUser }: TokenHolder): string | undefined {
  return endUser?.subject
    ? securityKey({ kind: 'subject-revocation', principal, subject: endUser.subject })
    : undefined;
}

export function isSubjectRevoked({ revokedSubjects }: SecurityView, holder: TokenHolder): boolean {
  const key = revokedSubjects.size === 0 ? undefined : revocationKeyOf(holder);
  const entry = key === undefined ? undefined : revokedSubjects.get(key);
  return entry !== undefined && (holder.session?.issuedVersion ?? 0) < entry.version;
}
