/** Converts a token's subject and grants from and to their form in requests and in the token itself. */

import type { Grant } from '@fleetmq/metadata';
import { DomainError, isTopicName } from '@fleetmq/shared';
import { covers } from './acl-index.ts';
import type { EndUser, KeyGrant } from './end-user.ts';
import type { MemberGrant } from './member-grant.ts';
import { checkGrant, type GrantInput } from './validate.ts';
import { toWireGrant } from './wire-grant.ts';

export interface ScopeGrant extends GrantInput {
  readonly key?: string | undefined;
  readonly keyPrefix?: string | undefined;
  readonly keysFrom?: string | undefined;
  readonly keySeparator?: string | undefined;
  readonly keysFromId?: string;
}

export interface TokenScope {
  readonly scope: readonly Grant[];
  readonly endUser?: EndUser;
}

/** Older servers refuse this resource type, and older clients leave out its key. */
const keyType = 'key';
const lengthMax = 256;

/** Throws INVALID_REQUEST. */
export function checkTokenScope(grants: readonly ScopeGrant[], subject: string | undefined): TokenScope {
  const scope: Grant[] = [];
  const keyGrants: KeyGrant[] = [];
  const memberGrants: MemberGrant[] = [];
  for (const grant of grants) {
    const isKeyed = grant.resourceType.toLowerCase() === keyType;
    const { key, keyPrefix, keysFrom, keySeparator } = grant;
    if (keySeparator !== undefined && keysFrom === undefined) throw invalid('keySeparator applies only to keysFrom');
    if (!isKeyed && (key ?? keyPrefix ?? keysFrom) !== undefined)
      throw invalid(`a grant with a key or a key prefix needs the resource type "${keyType}"`);
    if (!isKeyed) scope.push(checkGrant(grant));
    else if (keysFrom === undefined) keyGrants.push(checkKeyGrant(grant));
    else memberGrants.push(checkMemberGrant(grant, keysFrom));
  }
  if (subject === undefined && keyGrants.length + memberGrants.length === 0) return { scope };
  const endUser = { subject: subject === undefined ? '' : checkText('subject', subject), keyGrants };
  if (memberGrants.length === 0) return { scope, endUser };
  const all = [...scope, ...[...keyGrants, ...memberGrants].map(({ grant }) => grant)];
  checkMembership(endUser.subject, memberGrants, all);
  return { scope, endUser: { ...endUser, memberGrants } };
}

export function toWireScope({ scope = [], endUser }: Partial<TokenScope>): (ScopeGrant & { partitions: number[] })[] {
  const keyGrants = (endUser?.keyGrants ?? []).map(({ grant, key, isPrefix }) => ({
    ...toWireGrant(grant),
    resourceType: keyType,
    ...(isPrefix ? { keyPrefix: key } : { key }),
  }));
  const memberGrants = (endUser?.memberGrants ?? []).map(({ grant, table, tableId, separator }) => ({
    ...toWireGrant(grant),
    resourceType: keyType,
    keysFrom: table,
    keysFromId: tableId,
    keySeparator: separator,
  }));
  return [...scope.map(toWireGrant), ...keyGrants, ...memberGrants];
}

/** Returns the grant for the whole topic. */
function checkTopicGrant(input: ScopeGrant): Grant {
  const grant = checkGrant({ ...input, resourceType: 'topic' });
  if (!['READ', 'WRITE', 'DELETE', 'ALL'].includes(grant.operation))
    throw invalid(`a key grant allows READ, WRITE, DELETE or ALL, not ${grant.operation}`);
  if (grant.partitions !== undefined) throw invalid('a key grant cannot name partitions');
  return grant;
}

function checkMemberGrant(input: ScopeGrant, table: string): MemberGrant {
  const { key, keyPrefix, keySeparator, keysFromId = '' } = input;
  const grant = checkTopicGrant(input);
  if ((key ?? keyPrefix) !== undefined)
    throw invalid('a key grant with keysFrom cannot also have a key or a key prefix');
  if (!isTopicName(table))
    throw invalid(`invalid keysFrom ${JSON.stringify(table.slice(0, 80))}: expected the name of a table`);
  const separator = keySeparator === undefined ? undefined : checkText('key separator', keySeparator);
  return { grant, table, tableId: keysFromId, separator };
}

/** Refuses a token that could use another subject's rows, or add its own. */
function checkMembership(subject: string, memberGrants: readonly MemberGrant[], all: readonly Grant[]): void {
  if (subject === '') throw invalid('a grant with keysFrom needs a subject');
  if (subject.includes('/'))
    throw invalid(`a grant with keysFrom needs a subject without "/", which ends the subject in a row's key`);
  for (const { table } of memberGrants) {
    const write = { operation: 'WRITE', resourceType: 'topic', resourceName: table } as const;
    if (!all.some(({ partitions: _, ...wholeTopic }) => covers(wholeTopic, write))) continue;
    throw invalid(
      `a token with keysFrom ${JSON.stringify(table)} cannot also write that table, or it could join any key`,
    );
  }
}

function checkKeyGrant(input: ScopeGrant): KeyGrant {
  const { key, keyPrefix } = input;
  const grant = checkTopicGrant(input);
  if (key !== undefined && keyPrefix === undefined) return { grant, key: checkText('key', key), isPrefix: false };
  if (key === undefined && keyPrefix !== undefined)
    return { grant, key: checkText('key prefix', keyPrefix), isPrefix: true };
  throw invalid('a key grant needs exactly one of a key and a key prefix, or keysFrom');
}

/** Throws INVALID_REQUEST. */
export function checkSubject(subject: string): string {
  return checkText('subject', subject);
}

/** Encoders replace invalid text with U+FFFD, which would give two users one name. */
function checkText(what: string, text: string): string {
  if (text.length <= lengthMax && /^[^\p{Cc}\p{Cs}\uFFFD]+$/u.test(text)) return text;
  throw invalid(
    `invalid ${what} ${JSON.stringify(text.slice(0, 80))}: expected 1 to ${lengthMax} printable characters`,
  );
}

function invalid(text: string): DomainError {
  return new DomainError('INVALID_REQUEST', text);
}
