/**
 * Grants whose keys come from a table, in which the row `SUBJECT/KEY` grants `KEY`. They are kept apart from the other grants, so
 * every check denies them unless a gateway has read the table and passes the keys to `Rights.forKeys`.
 */
import type { AclOperation, Grant } from '@fleetmq/metadata';
import { toLatin1 } from '@fleetmq/shared';
import { covers } from './acl-index.ts';

export interface MemberGrant {
  /** The grant for the whole topic, which the table limits. */
  readonly grant: Grant;
  readonly table: string;
  /** The table's ID when the token was created. Empty if it did not exist, in which case nothing is granted. */
  readonly tableId: string;
  /** If present, a row also grants the keys that begin with its key and this. */
  readonly separator?: string | undefined;
}

const utf8 = new TextEncoder();

export function memberGrantsFor(
  endUser: { readonly memberGrants?: readonly MemberGrant[] } | undefined,
  operation: AclOperation,
  topic: string,
): MemberGrant[] {
  const access = { operation, resourceType: 'topic', resourceName: topic } as const;
  return (endUser?.memberGrants ?? []).filter(({ grant }) => covers(grant, access));
}

/** Returns what all of a subject's rows begin with, in the form of `toLatin1`. No subject with such a grant has a slash. */
export function rowPrefixOf(subject: string): string {
  return toLatin1(utf8.encode(`${subject}/`));
}

/** Returns each KEY whose row would grant this key, or every key with this prefix. All are in the form of `toLatin1`. */
export function rowKeysFor({ separator }: MemberGrant, wanted: string, isPrefix: boolean): string[] {
  const rowKeys = isPrefix || wanted === '' ? [] : [wanted];
  const end = separator === undefined ? -1 : wanted.indexOf(toLatin1(utf8.encode(separator)));
  if (end > 0) rowKeys.push(wanted.slice(0, end));
  return rowKeys;
}
