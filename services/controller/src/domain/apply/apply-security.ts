/**
 * The command that changes users, ACLs, quotas, token keys and revocations. Its entries were validated before it was
 * proposed. This file enforces what depends on the current state: the feature level and the number of entries.
 */

import {
  type MetadataEvent,
  type SecurityEntry,
  type SecurityKind,
  type SecurityView,
  securityKey,
  type UserEntry,
} from '@fleetmq/metadata';
import { DomainError, LimitExceeded } from '@fleetmq/shared';
import type { AlterSecurity } from '../commands.ts';
import type { Applied, ApplyContext, MetadataView } from '../view.ts';

/** Every node holds all entries in memory. These limits are part of the state machine, so they cannot be settings. */
const entriesMax: Readonly<Record<SecurityKind, number>> = {
  user: 10_000,
  acl: 100_000,
  quota: 10_000,
  'token-key': 100,
  revocation: 20_000,
  'subject-revocation': 1_000_000,
};
/** Keeps one principal from using up the revocations of all others. */
const revocationsPerPrincipalMax = 1_000;
const revokedSubjectsPerPrincipalMax = 500_000;
/** The maximum of `security.token-max-ms`, which each node sets for itself, plus a day for clock skew. */
const subjectRevocationMs = 8 * 86_400_000;
/** A revocation outlives its tokens by this long, in case a node's clock is behind. */
const clockSkewMs = 3_600_000;

/** The result is the number of `remove` keys that existed. */
export function applyAlterSecurity(view: MetadataView, command: AlterSecurity, context: ApplyContext): Applied<number> {
  const { security } = view;
  if (command.onlyIfNoUsers && security.list('user').length > 0) return { events: [], result: 0 };

  // A subject may have been revoked again since its removal was proposed.
  const isInForce = (key: string): boolean =>
    (security.revokedSubjects.get(key)?.expiresAtMs ?? -1) >= context.timestampMs;
  const removed = new Set(command.remove.filter((key) => security.has(key) && !isInForce(key)));
  const result = removed.size;
  if (command.put.some(({ kind }) => kind === 'revocation')) {
    for (const entry of security.list('revocation')) {
      if (entry.expiresAtMs + clockSkewMs < context.timestampMs) removed.add(securityKey(entry));
    }
  }
  const put = new Map<string, SecurityEntry>();
  let sequence = security.list('acl').at(-1)?.sequence ?? 0;
  for (const entry of command.put) {
    const key = securityKey(entry);
    if (entry.kind === 'user') put.set(key, userToStore(entry, security, context));
    else if (entry.kind === 'subject-revocation')
      put.set(key, { ...entry, version: context.index, expiresAtMs: context.timestampMs + subjectRevocationMs });
    else if (entry.kind !== 'acl') put.set(key, entry);
    else if (!put.has(key) && (!security.has(key) || removed.has(key)))
      put.set(key, { ...entry, sequence: ++sequence });
  }
  checkCapacity(security, put, removed);
  const events: MetadataEvent[] = [
    ...Array.from(removed, (key) => ({ kind: 'security-removed', key }) as const),
    ...Array.from(put.values(), (entry) => ({ kind: 'security-changed', entry }) as const),
  ];
  return { events, result };
}

/**
 * An entry with former passwords, or with a version and keys for SCRAM-SHA-512, was derived from the stored one, and must
 * not undo a change that came in between. If it has a version, it keeps the current password and its tokens, and any
 * field that it leaves out.
 */
function userToStore(user: UserEntry, security: SecurityView, { index }: ApplyContext): UserEntry {
  const isDerived = user.former !== undefined || (user.sha512 !== undefined && user.version > 0);
  if (!isDerived) return { ...user, version: index };
  const stored = security.get(user);
  if (stored === undefined || stored.version !== (user.version || user.former?.[0]?.version))
    throw new DomainError('NOT_AVAILABLE', `another call has just changed user ${user.name}: try again`);
  if (user.version === 0) return { ...user, version: index };
  return { ...stored, ...user };
}

function checkCapacity(
  security: SecurityView,
  put: ReadonlyMap<string, SecurityEntry>,
  removed: ReadonlySet<string>,
): void {
  for (const [kind, added] of Map.groupBy(put.values(), (entry) => entry.kind)) {
    if (kind === 'subject-revocation') {
      checkRevokedSubjects(security, added);
      continue;
    }
    const kept = security
      .list(kind)
      .filter((entry) => !put.has(securityKey(entry)) && !removed.has(securityKey(entry)));
    const entries = [...kept, ...added];
    if (entries.length > entriesMax[kind]) {
      throw new LimitExceeded(
        `a cluster can hold at most ${entriesMax[kind]} entries of kind "${kind}"`,
        // Only revocations expire.
        { retriable: kind === 'revocation', isFull: true },
      );
    }
    for (const entry of added) {
      if (entry.kind !== 'revocation') continue;
      const own = entries.filter((each) => each.kind === 'revocation' && each.principal === entry.principal);
      if (own.length <= revocationsPerPrincipalMax) continue;
      const text = `${entry.principal} has logged out of ${revocationsPerPrincipalMax} sessions that have not expired yet`;
      throw new LimitExceeded(`${text}; change the password to revoke all sessions`);
    }
  }
}

/** It only counts, because there may be too many entries to list them for each command. */
function checkRevokedSubjects({ revokedSubjects }: SecurityView, put: readonly SecurityEntry[]): void {
  const added = put.filter((entry) => revokedSubjects.get(securityKey(entry)) === undefined);
  for (const entry of added) {
    if (entry.kind !== 'subject-revocation') continue;
    const full = {
      isFull: true,
      remedy: 'wait until older revocations expire, or change the password to revoke all tokens',
    };
    if (revokedSubjects.size + added.length > entriesMax[entry.kind])
      throw new LimitExceeded(`the cluster has revoked ${revokedSubjects.size} subjects within 8 days`, full);
    if (revokedSubjects.countOf(entry.principal) + added.length > revokedSubjectsPerPrincipalMax)
      throw new LimitExceeded(
        `${entry.principal} has revoked ${revokedSubjectsPerPrincipalMax} subjects within 8 days`,
        full,
      );
  }
}
