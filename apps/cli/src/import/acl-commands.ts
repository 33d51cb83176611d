/**
 * Translates Kafka's ACLs into `fleetmq acl` commands.
 *
 * Invariant: neither the commands, nor any first part of them, allow an operation that Kafka's ACLs did not. So deny rules come
 * first, an allow rule is left out if a deny rule that limits it is, and what only FleetMQ would imply is denied.
 */
import { type AclOperation, type AclRule, isInternalTopic } from '@fleetmq/metadata';
import { checkAcl, requireEffective } from '@fleetmq/security';
import { isDomainError } from '@fleetmq/shared';
import { escapeText, shellWord } from '../output/escape.ts';
import type { SourceAcl } from './kafka-source.ts';

export interface AclTranslation {
  readonly rules: readonly AclRule[];
  readonly leftOut: readonly (SourceAcl & { readonly reason: string })[];
  readonly notes: readonly string[];
}

const everyone = 'User:*';
/** The name that a secured cluster gives its first user by default. */
const administrator = 'User:admin';
/** What has a meaning in both systems. Kafka's `user` and `token` resources are about delegation tokens, unlike ours. */
const sharedOperations: Readonly<Record<string, readonly string[]>> = {
  topic: ['All', 'Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs'],
  group: ['All', 'Read', 'Delete', 'Describe'],
  transactional_id: ['All', 'Write', 'Describe'],
  cluster: ['All', 'Create', 'Alter', 'Describe', 'DescribeConfigs', 'AlterConfigs', 'IdempotentWrite'],
};
/** The operations on settings, with those that allow each in both systems, and those that allow it only in FleetMQ. */
const implications: readonly { operation: AclOperation; inBoth: AclOperation[]; onlyHere: AclOperation[] }[] = [
  {
    operation: 'DESCRIBE_CONFIGS',
    inBoth: ['ALL', 'DESCRIBE_CONFIGS', 'ALTER_CONFIGS'],
    onlyHere: ['READ', 'WRITE', 'DELETE', 'ALTER', 'DESCRIBE'],
  },
  { operation: 'ALTER_CONFIGS', inBoth: ['ALL', 'ALTER_CONFIGS'], onlyHere: ['ALTER'] },
];

export function translateAcls(acls: readonly SourceAcl[]): AclTranslation {
  const results = new Map(acls.map((acl) => [acl, ruleOf(acl)]));
  const lostDenials = acls.filter(
    (acl) => acl.permission === 'deny' && hasCounterpart(acl) && typeof results.get(acl) === 'string',
  );
  const grants = Map.groupBy(
    [...results.values()].filter((result) => typeof result !== 'string').filter(({ allow }) => allow),
    ({ principal }) => principal,
  );
  const rules: AclRule[] = [];
  const leftOut: AclTranslation['leftOut'][number][] = [];
  const notes = new Set<string>();
  for (const [acl, rule] of results) {
    if (typeof rule === 'string') leftOut.push({ ...acl, reason: rule });
    else if (!rule.allow) rules.push(rule);
    else {
      const others = [rule.principal, everyone].flatMap((principal) => grants.get(principal) ?? []);
      const limits = limitsOf(rule, others);
      const risk = riskOf(rule, limits, lostDenials);
      if (risk !== undefined) {
        leftOut.push({ ...acl, reason: `${risk}; to accept that, run: ${commandOf(rule)}` });
        continue;
      }
      rules.push(...limits, rule);
      if (rule.resourceType === 'cluster' && rule.operation === 'ALL') rules.push({ ...rule, operation: 'CREATE' });
      for (const note of notesOf(rule, limits, others)) notes.add(note);
    }
  }
  const distinct = [...new Map(rules.map((rule) => [commandOf(rule), rule])).values()];
  return {
    rules: distinct.sort((left, right) => Number(left.allow) - Number(right.allow)),
    leftOut,
    notes: [...notes],
  };
}

function hasCounterpart({ resourceType, resourceName, patternType, operation }: SourceAcl): boolean {
  if (!sharedOperations[resourceType]?.includes(operation)) return false;
  const names = { resourceName, prefixed: patternType !== 'literal' };
  return resourceType !== 'cluster' || includesNames(names, { resourceName: 'kafka-cluster', prefixed: false });
}

/** Returns the reason if there is no such rule. */
function ruleOf(acl: SourceAcl): AclRule | string {
  const { principal, host, resourceType, resourceName, patternType } = acl;
  if (!hasCounterpart(acl)) return 'FleetMQ has no such permission';
  if (!principal.startsWith('User:')) return 'only User principals mean the same in FleetMQ';
  if (principal === 'User:ANONYMOUS' && acl.permission === 'allow') return 'secured mode has no anonymous clients';
  if (patternType === 'unknown' || host === '') return 'its pattern or host is unknown';
  if (resourceType === 'topic' && isInternalTopic(resourceName) && acl.permission === 'allow')
    return 'that topic is internal in FleetMQ';
  if ([principal, resourceName].some((text) => escapeText(text) !== text)) return 'it has an unprintable character';
  try {
    const rule = checkAcl({
      principal,
      host,
      allow: acl.permission === 'allow',
      operation: acl.operation.replace(/\B[A-Z]/, '_$&'),
      resourceType,
      resourceName: resourceType === 'cluster' ? '*' : resourceName,
      prefixed: patternType === 'prefixed',
    });
    requireEffective(rule, false);
    return rule;
  } catch (error) {
    if (isDomainError(error)) return error.message;
    throw error;
  }
}

/** Returns the deny rules that take back what a grant implies only in FleetMQ, unless another grant allows that anyway. */
function limitsOf(grant: AclRule, others: readonly AclRule[]): AclRule[] {
  if (grant.resourceType !== 'topic' && grant.resourceType !== 'cluster') return [];
  const covering = others.filter(
    (other) =>
      other.resourceType === grant.resourceType &&
      ['*', grant.host].includes(other.host) &&
      includesNames(other, grant),
  );
  return implications
    .filter(({ onlyHere }) => onlyHere.includes(grant.operation))
    .filter(({ inBoth }) => !covering.some(({ operation }) => inBoth.includes(operation)))
    .map(({ operation }) => ({ ...grant, operation, allow: false }));
}

function riskOf(grant: AclRule, limits: readonly AclRule[], lostDenials: readonly SourceAcl[]): string | undefined {
  if (lostDenials.some((denial) => mayLimit(denial, grant))) return 'a deny rule that may limit it is left out';
  // A deny rule for either of these would lock the administrator out.
  if (![everyone, administrator].includes(grant.principal) || limits.length === 0) return undefined;
  const who = grant.principal === everyone ? 'everyone' : grant.principal;
  return `it would also allow ${who} ${limits.map(({ operation }) => operation.toLowerCase()).join(' and ')}`;
}

function mayLimit({ principal, resourceType, resourceName, patternType }: SourceAcl, grant: AclRule): boolean {
  const isOtherUser = principal.startsWith('User:') && ![grant.principal, everyone].includes(principal);
  if (resourceType !== grant.resourceType || (isOtherUser && grant.principal !== everyone)) return false;
  return patternType === 'unknown' || overlap({ resourceName, prefixed: patternType === 'prefixed' }, grant);
}

function notesOf(grant: AclRule, limits: readonly AclRule[], others: readonly AclRule[]): string[] {
  const notes = /^User:CN=[^,]*$/.test(grant.principal)
    ? ['User:CN=NAME matches every trusted certificate with that common name.']
    : [];
  for (const limit of limits) {
    notes.push(
      'Here, other operations imply describe_configs and alter_configs, so those are denied where Kafka did not allow them.',
    );
    const inBoth = implications.find(({ operation }) => operation === limit.operation)?.inBoth ?? [];
    if (
      others.some(
        (other) =>
          other.resourceType === limit.resourceType && inBoth.includes(other.operation) && overlap(other, limit),
      )
    )
      notes.push(`This is stricter than Kafka, because it overrides a narrower grant: ${commandOf(limit)}`);
  }
  return notes;
}

type Names = Pick<AclRule, 'resourceName' | 'prefixed'>;

function includesNames(outer: Names, inner: Names): boolean {
  if (outer.prefixed) return inner.resourceName.startsWith(outer.resourceName);
  return outer.resourceName === '*' || (!inner.prefixed && outer.resourceName === inner.resourceName);
}

function overlap(left: Names, right: Names): boolean {
  return includesNames(left, right) || includesNames(right, left);
}

export function commandOf(rule: AclRule): string {
  const words = ['fleetmq', 'acl', rule.allow ? 'grant' : 'deny', rule.principal];
  words.push('--operation', rule.operation.toLowerCase(), ...resourceWords(rule));
  if (rule.host !== '*') words.push('--host', rule.host);
  if (!rule.allow) words.push('--yes');
  return words.map(shellWord).join(' ');
}

function resourceWords({ resourceType, resourceName, prefixed }: AclRule): string[] {
  if (resourceType === 'cluster') return ['--cluster'];
  const name = prefixed ? `${resourceName}*` : resourceName;
  // The other options split their value at commas, and trim it.
  if (/^-|[\s,]/.test(name)) return ['--resource', `${resourceType}:${name}`];
  return [`--${resourceType.replace('_', '-')}`, name];
}

/** Returns the lines of a script for a POSIX shell. */
export function aclScript({ rules, leftOut, notes }: AclTranslation): string[] {
  const comments = [
    'Review this script, and run it with sh. Create the users separately.',
    "A deny rule outranks every grant, so delete those that name one of FleetMQ's administrators.",
    'FleetMQ has neither super.users nor allow.everyone.if.no.acl.found, so grant what those allowed.',
    ...notes,
    ...leftOut.map(
      ({ permission, principal, operation, resource, host, reason }) =>
        `Left out: ${permission} ${principal} ${operation} on ${resource} from ${host}: ${reason}`,
    ),
  ];
  return [...comments.map((text) => `# ${escapeText(text)}`), 'set -e', ...rules.map(commandOf)];
}
