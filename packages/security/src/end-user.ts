/**
 * The end user that a token was created for, and its grants for some keys of a topic. Key grants are kept apart from the
 * token's scope, so every check that does not know them denies them. Only `Rights.forKeys` turns them into access to records.
 */

import type { AclOperation, Grant } from '@fleetmq/metadata';
import { fromLatin1, type KeySelection, selectsKey, toLatin1 } from '@fleetmq/shared';
import { type Access, covers } from './acl-index.ts';
import { type MemberGrant, memberGrantsFor } from './member-grant.ts';

export interface KeyGrant {
  /** The grant for the whole topic, which `key` limits. */
  readonly grant: Grant;
  /** Never empty. It is compared with a record's key as UTF-8. */
  readonly key: string;
  readonly isPrefix: boolean;
}

export interface EndUser {
  /** Empty if the token has only key grants. */
  readonly subject: string;
  readonly keyGrants: readonly KeyGrant[];
  /** Absent if there are none. */
  readonly memberGrants?: readonly MemberGrant[];
}

const utf8 = new TextEncoder();

/** The keys of a topic for which the token has this operation. The creator's ACLs may still deny it. */
export function grantedKeys(endUser: EndUser | undefined, operation: AclOperation, topic: string): KeySelection {
  const selection = { keys: new Set<string>(), prefixes: [] as string[] };
  for (const { grant, key, isPrefix } of endUser?.keyGrants ?? []) {
    if (!covers(grant, { operation, resourceType: 'topic', resourceName: topic })) continue;
    const text = toLatin1(utf8.encode(key));
    if (isPrefix) selection.prefixes.push(text);
    else selection.keys.add(text);
  }
  return selection;
}

export function hasKeys({ keys, prefixes }: KeySelection): boolean {
  return keys.size + prefixes.length > 0;
}

/** Returns the part of `wanted` that `granted` does not cover. */
export function keysOutside(wanted: KeySelection, granted: KeySelection): KeySelection {
  return {
    keys: new Set([...wanted.keys].filter((key) => !selectsKey(granted, key))),
    prefixes: wanted.prefixes.filter((prefix) => !granted.prefixes.some((shorter) => prefix.startsWith(shorter))),
  };
}

/** Tells callers apart for limits and ownership. It stays the same when a token is renewed. */
export function ownerOf({ principal, endUser }: { readonly principal: string; readonly endUser?: EndUser }): string {
  if (endUser === undefined) return principal;
  const { subject, keyGrants } = endUser;
  return `${principal} for ${JSON.stringify(subject || [...new Set(keyGrants.map(({ key }) => key))].sort())}`;
}

/** Explains a denial by the token's scope. */
export function scopeHint({ endUser }: { readonly endUser?: EndUser }, access: Access): string {
  const fixed = (endUser?.keyGrants ?? [])
    .filter(({ grant }) => covers(grant, access))
    .map(({ key, isPrefix }) => `the ${isPrefix ? 'prefix' : 'key'} ${quote(key)}`);
  const tables = access.resourceType === 'topic' ? memberGrantsFor(endUser, access.operation, access.resourceName) : [];
  const granted = [...tables.map(describeTable), ...fixed];
  if (granted.length === 0) return ": it is outside the token's scope";
  const list = granted.slice(0, 3).join(', ') + (granted.length > 3 ? ` and ${granted.length - 3} more` : '');
  if (tables.length > 0) return `: the subject is not a member, and its token has only ${list}`;
  const advice = access.operation === 'READ' ? 'read with onlyKeys, and name no others' : 'give each record such a key';
  return `: the token has only ${list}, so ${advice}`;
}

/** Names the end user of a denial, and the first of the keys that it lacks. */
export function denialDetails({ endUser }: { readonly endUser?: EndUser }, lacking: KeySelection | undefined): string {
  const details = endUser?.subject ? [`subject ${quote(endUser.subject)}`] : [];
  const [key] = lacking?.keys ?? [];
  const [prefix] = lacking?.prefixes ?? [];
  const text = (latin1: string): string => quote(new TextDecoder().decode(fromLatin1(latin1.slice(0, 320))));
  if (key === '') details.push('a record without a key');
  else if (key !== undefined) details.push(`key ${text(key)}`);
  else if (prefix) details.push(`prefix ${text(prefix)}`);
  return details.length === 0 ? '' : ` (${details.join(', ')})`;
}

function describeTable({ table, tableId }: MemberGrant): string {
  const state = tableId === '' ? ', which did not exist when the token was created' : '';
  return `the keys with a row SUBJECT/KEY in the table ${quote(table)}${state}`;
}

function quote(text: string): string {
  return JSON.stringify(text.slice(0, 80));
}
