/** `fleetmq acl`. */

import type { AclDecision, AclListing, Admin, Client } from '@fleetmq/client';
import { canonicalHost, certificateNamedBy } from '@fleetmq/security';
import { chunksOf } from '@fleetmq/shared';
import {
  formatGrant,
  formatResource,
  type Grant,
  grantsOf,
  type PermissionOptions,
  resourcesOf,
  wholeGrantsOf,
} from '../arguments/permissions.ts';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { CommandError, exitCode, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { type Column, printRows } from '../output/print.ts';
import { countOf, listOf } from '../output/words.ts';
import { type CommonOptions, ifAvailable, sayIfDryRun, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { type LockoutOption, warnIfLastAdministrator } from './administrators.ts';

interface RuleOptions extends DestructiveOptions, PermissionOptions, LockoutOption {
  readonly host?: readonly string[];
  readonly deny?: boolean;
}

interface CheckOptions extends CommonOptions, PermissionOptions {
  readonly host?: string;
  readonly memberOf?: readonly string[];
}

const perRequestMax = 1_000;

const columns: Column<AclListing>[] = [
  { title: 'PRINCIPAL', value: ({ principal }) => principal },
  { title: 'PERMISSION', value: ({ allow }) => (allow ? 'allow' : 'deny') },
  { title: 'OPERATION', value: ({ operation }) => operation },
  { title: 'RESOURCE', value: formatResource },
  { title: 'HOST', value: ({ host }) => host },
];

const decisionColumns: Column<Grant & AclDecision>[] = [
  { title: 'OPERATION', value: ({ operation }) => operation },
  { title: 'RESOURCE', value: formatResource },
  { title: 'RESULT', value: ({ allowed }) => (allowed ? 'allowed' : 'denied') },
  {
    title: 'DECIDED BY',
    value: ({ decidedBy }) => (decidedBy === undefined ? 'default (no rule matches)' : formatRule(decidedBy)),
  },
];

export async function grant(terminal: Terminal, principal: string, options: RuleOptions): Promise<void> {
  const rules = rulesOf(principal, true, options);
  await withClient(terminal, options, async ({ admin }) => {
    await warnIfUnknown(terminal, options, admin, principal);
    if (options.dryRun !== true) await admin.acls.create(rules);
  });
  await printRows(terminal, options.output, rules, columns);
  await sayIfDryRun(terminal, options);
  if (options.consumer === true && options.partition !== undefined) {
    await say(
      terminal,
      options,
      'the consumer must name its partitions, because joining a group needs the whole topic',
    );
  } else if (options.consumer === true && !rules.some(({ resourceType }) => resourceType === 'group')) {
    await say(terminal, options, 'to let it join a consumer group too, add --group');
  }
}

/** It asks first, because a deny rule stops running applications and can lock out the administrator. */
export async function deny(terminal: Terminal, principal: string, options: RuleOptions): Promise<void> {
  const rules = rulesOf(principal, false, options);
  const action = listOf(rules.map(formatRule));
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async (client) => {
    await warnIfUnknown(terminal, options, client.admin, principal);
    await warnIfOwn(terminal, options, client, principal);
    await warnIfLastAdministrator(terminal, options, client.admin, ({ acls }) => ({ acls: [...acls, ...rules] }));
    if (!(await confirm(terminal, options, { action, plain: { acls: rules } }))) return;
    await client.admin.acls.create(rules, { confirmLockout: options.confirmLockout });
    await printRows(terminal, options.output, rules, columns);
  });
}

export async function revoke(terminal: Terminal, principal: string, options: RuleOptions): Promise<void> {
  const kind = options.deny === true ? 'deny' : 'allow';
  const matches = filterOf(options);
  requireConfirmable(terminal, options, `delete ${kind} rules of ${principal}`);
  await withClient(terminal, options, async (client) => {
    const all = await client.admin.acls.list({ principal });
    await warnOfSubjects(terminal, options, client.admin, principal);
    const rules = all.filter((rule) => rule.allow === (kind === 'allow') && matches(rule));
    // Success would suggest that the access is gone, although a broader rule may allow it.
    if (rules.length === 0) {
      const message = `no ${kind} rule of ${principal} matches, so nothing was deleted`;
      throw new CommandError({
        exitCode: exitCode.failed,
        code: 'NO_MATCH',
        message,
        advice: 'fleetmq acl list, or fleetmq acl check',
      });
    }
    await warnIfOwn(terminal, options, client, principal);
    const deleted = new Set(rules.map(formatRule));
    await warnIfLastAdministrator(terminal, options, client.admin, ({ acls }) => ({
      acls: acls.filter((rule) => !deleted.has(formatRule(rule))),
    }));
    const kept = rules.flatMap((rule) => remainderOf(rule, options));
    const keeping = kept.length === 0 ? '' : `, keeping ${listOf(kept.map(formatRule))}`;
    const action = `delete ${countOf(rules.length, 'rule')}: ${listOf(rules.map(formatRule))}${keeping}`;
    const plain = { acls: rules, ...(kept.length > 0 && { kept }) };
    if (!(await confirm(terminal, options, { action, plain }))) return;
    // In this order, the other partitions are never without their rule.
    for (const chunk of chunksOf(kept, perRequestMax)) await client.admin.acls.create(chunk);
    const { confirmLockout } = options;
    for (const chunk of chunksOf(rules, perRequestMax)) await client.admin.acls.delete(chunk, { confirmLockout });
    await printRows(terminal, options.output, rules, columns);
    await say(terminal, options, `deleted ${countOf(rules.length, 'rule')}${keeping}`);
  });
}

export async function list(terminal: Terminal, principal: string | undefined, options: RuleOptions): Promise<void> {
  const matches = filterOf(options);
  const rules = await withClient(terminal, options, async ({ admin }) => {
    if (principal !== undefined) await warnOfSubjects(terminal, options, admin, principal);
    return admin.acls.list({ principal });
  });
  await printRows(terminal, options.output, rules.filter(matches), columns);
}

export async function check(terminal: Terminal, principal: string, options: CheckOptions): Promise<void> {
  const grants = grantsOf(options);
  const pattern = grants.find(
    (each) => each.prefixed || (each.resourceName === '*' && each.resourceType !== 'cluster'),
  );
  if (pattern !== undefined)
    throw new UsageError(`cannot check ${formatResource(pattern)}: give the name of one resource`);
  const subject = { principal, host: options.host, groups: options.memberOf };
  const rows: (Grant & AclDecision)[] = [];
  await withClient(terminal, options, async ({ admin }) => {
    await warnOfSubjects(terminal, options, admin, principal);
    for (const each of grants) {
      const { prefixed: _, ...access } = each;
      rows.push({ ...each, ...(await admin.acls.check({ ...subject, ...access })) });
    }
  });
  await printRows(terminal, options.output, rows, decisionColumns);
  const denied = rows.filter(({ allowed }) => !allowed);
  if (denied.length === 0) return;
  const message = `${principal} is denied ${listOf(denied.map(formatGrant))}`;
  const advice = denied.some(({ decidedBy }) => decidedBy !== undefined)
    ? 'fleetmq acl revoke --deny'
    : 'fleetmq acl grant';
  throw new CommandError({ exitCode: exitCode.failed, code: 'DENIED', message, advice });
}

function rulesOf(principal: string, allow: boolean, options: RuleOptions): AclListing[] {
  const hosts = hostsOf(options) ?? ['*'];
  return grantsOf(options).flatMap((each) => hosts.map((host) => ({ principal, host, allow, ...each })));
}

/** The rule for the partitions that `--partition` does not revoke, if there are any. */
function remainderOf(rule: AclListing, { partition: revoked }: RuleOptions): AclListing[] {
  const partitions = revoked && rule.partitions?.filter((partition) => !revoked.includes(partition));
  return partitions?.length ? [{ ...rule, partitions }] : [];
}

function hostsOf({ host }: RuleOptions): string[] | undefined {
  return host?.map((text) => {
    const address = text === '*' ? text : canonicalHost(text);
    if (address === undefined) throw new UsageError(`invalid host "${text}": expected an IP address or *`);
    return address;
  });
}

/** Names are compared as they are written in the rules, so `orders` does not select a rule for `ord*`. */
function filterOf(options: RuleOptions): (rule: AclListing) => boolean {
  const grants = options.producer || options.consumer ? wholeGrantsOf(options).map(formatGrant) : undefined;
  const resources = resourcesOf(options).map(formatResource);
  const hosts = hostsOf(options);
  // As in `acl grant`, `--partition` does not apply to the other resources that the options name.
  const isExempt = ({ resourceType }: Grant): boolean => resourceType !== 'topic' && resources.length > 0;
  return ({ partitions = [], ...rule }) =>
    (isExempt(rule) || (options.partition?.some((partition) => partitions.includes(partition)) ?? true)) &&
    (grants?.includes(formatGrant(rule)) ?? true) &&
    (options.operation?.includes(rule.operation) ?? true) &&
    (hosts?.includes(rule.host) ?? true) &&
    (resources.length === 0 || resources.includes(formatResource(rule)));
}

/** `allow User:alice READ on topic orders from 10.0.0.7`. */
export function formatRule(rule: AclListing): string {
  const host = rule.host === '*' ? '' : ` from ${rule.host}`;
  return `${rule.allow ? 'allow' : 'deny'} ${rule.principal} ${formatGrant(rule)}${host}`;
}

/** A rule for a mistyped name is valid, but has no effect. Only password users can be looked up. */
async function warnIfUnknown(
  terminal: Terminal,
  options: CommonOptions,
  admin: Admin,
  principal: string,
): Promise<void> {
  if (principal.includes('*') && principal !== 'User:*' && principal !== 'Group:*') {
    const advice = 'name each principal or a group, or write * alone for every user';
    await say(
      terminal,
      options,
      `warning: the * in ${principal} is not a wildcard, and matches only itself; ${advice}`,
    );
    return;
  }
  const name = /^User:(?!.*\bCN *=|oidc:|\*$)(.*)/.exec(principal)?.[1];
  const users = name === undefined ? undefined : await ifAvailable(options, (bounds) => admin.users.list(bounds));
  if (users?.every((user) => user.name !== name)) {
    await say(terminal, options, `warning: there is no user ${name} yet; for a certificate, write CN=${name}`);
  }
}

/** A certificate also has the rules for its whole subject, which a command about its common name leaves out. */
async function warnOfSubjects(
  terminal: Terminal,
  options: CommonOptions,
  admin: Admin,
  principal: string,
): Promise<void> {
  if (!principal.startsWith('User:CN=')) return;
  const rules = (await ifAvailable(options, (bounds) => admin.acls.list(bounds))) ?? [];
  const subjects = new Set(
    rules.map((rule) => rule.principal).filter((each) => certificateNamedBy(each)?.principal === principal),
  );
  if (subjects.size === 0) return;
  const names = listOf([...subjects].map((each) => `"${each}"`));
  await say(
    terminal,
    options,
    `warning: this leaves out the rules for ${names}, which can apply to the same certificate`,
  );
}

async function warnIfOwn(terminal: Terminal, options: CommonOptions, client: Client, principal: string): Promise<void> {
  const me = await client.whoAmI();
  if (me.method !== 'none' && [me.principal, ...me.groups, 'User:*'].includes(principal)) {
    await say(terminal, options, `warning: this changes your own permissions, as ${me.principal}`);
  }
}
