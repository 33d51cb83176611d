/** Converts a token's subject and grants from and to their form in requests and in the token itself. */

import type { Grant } from '@fleetmq/metadata';
import { DomainError } from '@fleetmq/shared';
import type { EndUser, KeyGrant } from './end-user.ts';
import { checkGrant, type GrantInput } from './validate.ts';
import { toWireGrant } from './wire-grant.ts';

export interface ScopeGrant extends GrantInput {
  readonly key?: string | undefined;
  readonly keyPrefix?: string | undefined;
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
  for (const grant of grants) {
    if (grant.resourceType.toLowerCase() === keyType) keyGrants.push(checkKeyGrant(grant));
    else if (grant.key === undefined && grant.keyPrefix === undefined) scope.push(checkGrant(grant));
    else throw invalid(`a grant with a key or a key prefix needs the resource type "${keyType}"`);
  }
  if (subject === undefined && keyGrants.length === 0) return { scope };
  return { scope, endUser: { subject: subject === undefined ? '' : checkText('subject', subject), keyGrants } };
}

export function toWireScope({ scope = [], endUser }: Partial<TokenScope>): (ScopeGrant & { partitions: number[] })[] {
  const keyGrants = (endUser?.keyGrants ?? []).map(({ grant, key, isPrefix }) => ({
    ...toWireGrant(grant),
    resourceType: keyType,
    ...(isPrefix ? { keyPrefix: key } : { key }),
  }));
  return [...scope.map(toWireGrant), ...keyGrants];
}

function checkKeyGrant(input: ScopeGrant): KeyGrant {
  const { key, keyPrefix } = input;
  const grant = checkGrant({ ...input, resourceType: 'topic' });
  if (!['READ', 'WRITE', 'DELETE', 'ALL'].includes(grant.operation))
    throw invalid(`a key grant allows READ, WRITE, DELETE or ALL, not ${grant.operation}`);
  if (grant.partitions !== undefined) throw invalid('a key grant cannot name partitions');
  if (key !== undefined && keyPrefix === undefined) return { grant, key: checkText('key', key), isPrefix: false };
  if (key === undefined && keyPrefix !== undefined)
    return { grant, key: checkText('key prefix', keyPrefix), isPrefix: true };
  throw invalid(
    'a key grant needs exactly one of a key and a key prefix, which takes a client of release 0.5.0 or later',
  );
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
