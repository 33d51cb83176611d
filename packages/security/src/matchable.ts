/**
 * Refuses a new rule, quota or grant whose name can never match, because a deny rule with it would be listed like a correct one and
 * deny nothing. A name with a space or an invisible character at either end counts as such: a group or a user could be called that,
 * but it is nearly always a slip in pasting, so only the name of an existing user may have one.
 *
 * These checks must never apply to what is already stored or signed, which must still load and be deletable. Every function throws
 * INVALID_REQUEST.
 */
import type { AclRule, Grant, QuotaEntry } from '@fleetmq/metadata';
import { DomainError, isTopicName } from '@fleetmq/shared';

/** Whether a password user has this name. */
type IsUser = (name: string) => boolean;

const padded = /^[\s\p{Cc}\p{Cf}]|[\s\p{Cc}\p{Cf}]$/u;

export function requireMatchableAcl(rule: AclRule, isUser: IsUser): void {
  const { principal } = rule;
  const name = principal.slice(principal.indexOf(':') + 1);
  if (principal.startsWith('User:')) requireMatchableUser('principal', name, isUser);
  else requireUnpadded('principal', name);
  requireMatchableGrant(rule, isUser);
}

export function requireMatchableGrant({ resourceType, resourceName, prefixed }: Grant, isUser: IsUser): void {
  if (resourceName === '*') return;
  const what = `${resourceType.replace('_id', ' ID')} ${prefixed ? 'prefix' : 'name'}`;
  const namesUser = resourceType === 'user' || resourceType === 'token';
  if (namesUser && !prefixed) requireMatchableUser(what, resourceName, isUser);
  else requireUnpadded(what, resourceName);
  // The prefixes `.` and `..` are not names themselves.
  if (resourceType === 'topic' && !isTopicName(resourceName) && !(prefixed && isTopicName(`${resourceName}x`)))
    throw neverMatches(what, resourceName, 'topics and queues have only ASCII letters, digits, ".", "_" and "-"');
}

export function requireMatchableQuota({ user, clientId }: QuotaEntry, isUser: IsUser): void {
  requireMatchableUser("quota's user", user, isUser);
  requireUnpadded('client ID', clientId);
  if (user.startsWith('Group:') && !isUser(user))
    throw neverMatches("quota's user", user, 'quotas apply to users, so name each member or set the default quota');
}

/** Also keeps new users from getting names that look like another's. */
export function requireUnpadded(what: string, name: string): void {
  if (padded.test(name)) throw neverMatches(what, name, 'remove the space or invisible character at its start or end');
}

/** `name` is a principal without its `User:`. */
function requireMatchableUser(what: string, name: string, isUser: IsUser): void {
  if (isUser(name)) return;
  requireUnpadded(what, name);
  if (/\p{Cc}/u.test(name)) throw neverMatches(what, name, 'remove its control characters');
  if (name.startsWith('User:')) throw neverMatches(what, name, 'a user\'s own name never begins with "User:"');
  if (name === 'CN=') throw neverMatches(what, name, "add the certificate's common name");
  if (name.startsWith('oidc:') && !/^oidc:[^\s#]+#./.test(name))
    throw neverMatches(what, name, 'an OIDC user has the form oidc:ISSUER#SUBJECT');
}

function neverMatches(what: string, name: string, remedy: string): DomainError {
  const shown = JSON.stringify(name.slice(0, 80)).replace(/(?! )[\s\p{Cf}]/gu, escapeCharacter);
  return new DomainError('INVALID_REQUEST', `invalid ${what} ${shown}: ${remedy}`);
}

function escapeCharacter(character: string): string {
  return `\\u{${character.codePointAt(0)?.toString(16)}}`;
}
