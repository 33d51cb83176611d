/**
 * The end user that a token was created for, and its grants for some keys of a topic. Key grants are kept apart from the
 * token's scope, so every check that does not know them denies them. Only `Rights.forKeys` turns them into access to records.
 */
import type { AclOperation, Grant } from '@fleetmq/metadata';
import { type KeySelection, selectsKey, toLatin1 } from '@fleetmq/shared/internal';
import { type Access, covers } from './acl-index.ts';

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

/** Whether `wanted` selects something, and nothing outside `granted`. */
export function isWithin(wanted: KeySelection, granted: KeySelection): boolean {
  return (
    hasKeys(wanted) &&
    [...wanted.keys].every((key) => selectsKey(granted, key)) &&
    wanted.prefixes.every((prefix) => granted.prefixes.some((shorter) => prefix.startsWith(shorter)))
  );
}

/** Tells callers apart for limits and ownership. It stays the same when a token is renewed. */
export function ownerOf({ principal, endUser }: { readonly principal: string; readonly endUser?: EndUser }): string {
  if (endUser === undefined) return principal;
  const { subject, keyGrants } = endUser;
  return `${principal} for ${JSON.stringify(subject || [...new Set(keyGrants.map(({ key }) => key))].sort())}`;
}

/** Explains a denial by the token's scope. */
export function scopeHint({ endUser }: { readonly endUser?: EndUser }, access: Access): string {
  const granted = (endUser?.keyGrants ?? [])
    .filter(({ grant }) => covers(grant, access))
    .map(({ key, isPrefix }) => `the ${isPrefix ? 'prefix' : 'key'} ${JSON.stringify(key.slice(0, 80))}`);
  if (granted.length === 0) return ": it is outside the token's scope";
  const list = granted.slice(0, 3).join(', ') + (granted.length > 3 ? ` and ${granted.length - 3} more` : '');
  const advice = access.operation === 'READ' ? 'read with onlyKeys, and name no others' : 'give each record such a key';
  return `: the token has only ${list}, so ${advice}`;
}
