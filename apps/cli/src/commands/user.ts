/** `fleetmq user`. */
import { randomBytes } from 'node:crypto';
import type { Admin, Inheritance, UserListing } from '@fleetmq/client';
import { DomainError } from '@fleetmq/shared';
import { confirm, type DestructiveOptions, requireConfirmable } from '../confirm.ts';
import { promptHidden, readSecret } from '../connection/secrets.ts';
import { CommandError, describeFailure, exitCode, UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { type Column, printOne, printRows } from '../output/print.ts';
import { countOf, listOf } from '../output/words.ts';
import { type CommonOptions, ifAvailable, sayDone, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { formatRule } from './acl.ts';
import { type LockoutOption, warnIfLastAdministrator } from './administrators.ts';

interface PasswordOptions extends CommonOptions {
  readonly newPasswordFile?: string;
  readonly generatePassword?: boolean;
  readonly iterations?: number;
  readonly keepPrevious?: number;
}

const columns: Column<UserListing>[] = [
  { title: 'NAME', value: ({ name }) => name },
  { title: 'MECHANISM', value: ({ mechanism }) => mechanism },
  { title: 'ITERATIONS', value: ({ iterations }) => iterations, align: 'right' },
];

const previousColumn: Column<UserListing> = {
  title: 'PREVIOUS PASSWORD UNTIL',
  value: ({ previousPasswordExpiresAt }) => previousPasswordExpiresAt?.toISOString() ?? '',
};

export async function listUsers(terminal: Terminal, options: CommonOptions): Promise<void> {
  const users = await withClient(terminal, options, ({ admin }) => admin.users.list());
  const hasPrevious = users.some(({ previousPasswordExpiresAt }) => previousPasswordExpiresAt !== undefined);
  await printRows(terminal, options.output, users, hasPrevious ? [...columns, previousColumn] : columns);
}

/** The cluster has one call for creating a user and changing a password, so a second `create` would replace the password. */
export async function createUser(terminal: Terminal, name: string, options: PasswordOptions): Promise<void> {
  const newPassword = passwordSource(terminal, name, options);
  await withClient(terminal, options, async ({ admin }) => {
    if ((await admin.users.list()).some((user) => user.name === name)) {
      const advice = 'fleetmq user set-password to change the password';
      throw new CommandError({
        exitCode: exitCode.failed,
        code: 'USER_EXISTS',
        message: `user "${name}" already exists`,
        advice,
      });
    }
    const password = await newPassword();
    const inherited = await admin.users.set(name, password, { iterations: options.iterations });
    const inherits = inherited.inheritedAcls.length + inherited.inheritedQuotas.length > 0;
    const text = `created user ${name}, ${describeInheritance(inherited)}`;
    await report(terminal, options, text, { name, ...(inherits && inherited) }, password);
  });
}

function describeInheritance({ inheritedAcls: acls, inheritedQuotas: quotas }: Inheritance): string {
  const limits = quotas.length === 0 ? '' : `; ${countOf(quotas.length, 'existing quota')} will apply too`;
  if (acls.length === 0) return `who needs permissions from fleetmq acl grant${limits}`;
  return `who inherits ${countOf(acls.length, 'existing ACL')}: ${listOf(acls.map(formatRule))}${limits}`;
}

export async function setPassword(terminal: Terminal, name: string, options: PasswordOptions): Promise<void> {
  const newPassword = passwordSource(terminal, name, options);
  await withClient(terminal, options, async ({ admin }) => {
    await assertExists(admin, name);
    const password = await newPassword();
    const { iterations, keepPrevious } = options;
    await admin.users.set(name, password, { iterations, keepPreviousMs: keepPrevious && Math.ceil(keepPrevious) });
    const effect = keepPrevious
      ? 'and kept the previous one if it has changed: fleetmq user list shows until when'
      : 'who must log in again if it has changed';
    await report(terminal, options, `set the password of ${name}, ${effect}`, { name }, password);
  });
}

export async function revokePreviousPassword(terminal: Terminal, name: string, options: CommonOptions): Promise<void> {
  await withClient(terminal, options, async ({ admin }) => {
    await admin.users.revokePreviousPassword(name);
    await sayDone(terminal, options, `only the current password of ${name} is accepted`, { name });
  });
}

export async function deleteUser(
  terminal: Terminal,
  name: string,
  options: DestructiveOptions & LockoutOption,
): Promise<void> {
  const action = `delete user ${name} and end their sessions`;
  requireConfirmable(terminal, options, action);
  await withClient(terminal, options, async (client) => {
    await assertExists(client.admin, name);
    const acls = await countAcls(client.admin, name, options);
    await warnIfLastAdministrator(terminal, options, client.admin, ({ users }) => ({
      users: users.filter((user) => user !== name),
    }));
    const isSelf = (await client.whoAmI()).principal === `User:${name}`;
    const plan = { action: isSelf ? `${action}, including this one` : action, plain: { name, deleted: false, acls } };
    if (!(await confirm(terminal, options, plan))) return;
    await client.admin.users.delete(name, { confirmLockout: options.confirmLockout });
    await sayDone(terminal, options, `deleted user ${name}`, { name, deleted: true, acls });
    if (acls === 0) return;
    await say(
      terminal,
      options,
      `a new user of that name would inherit ${countOf(acls, 'ACL')}; see fleetmq acl revoke`,
    );
  });
}

/** Fails before the command connects if there is no way to get a password. */
function passwordSource(terminal: Terminal, name: string, options: PasswordOptions): () => Promise<string> {
  const { newPasswordFile } = options;
  const variable = terminal.env['FLEETMQ_NEW_PASSWORD'];
  if (options.generatePassword === true) return async () => randomBytes(24).toString('base64url');
  if (newPasswordFile !== undefined) return () => readSecret(terminal, 'password', newPasswordFile);
  if (variable) return async () => variable;
  if (!terminal.isInteractive) {
    throw new UsageError(
      'there is no terminal to ask for the new password on',
      'give --new-password-file or --generate-password, or set FLEETMQ_NEW_PASSWORD',
    );
  }
  return async () => {
    const [password = '', repeated] = await promptHidden(terminal, `New password for ${name}`, 'Repeat it');
    if (password === repeated) return password;
    throw new UsageError('the passwords differ, so nothing was changed', 'run the command again');
  };
}

/** A generated password is alone on stdout, so that it can be redirected to a file. */
async function report(
  terminal: Terminal,
  options: PasswordOptions,
  text: string,
  user: { readonly name: string },
  password: string,
): Promise<void> {
  if (options.generatePassword !== true) return await sayDone(terminal, options, text, user);
  await printOne(terminal, options.output, { ...user, password }, () => [password]);
  await say(terminal, options, text);
}

/** Skipped for a caller who may change this user but not list users, as when users change their own passwords. */
async function assertExists(admin: Admin, name: string): Promise<void> {
  const users = await admin.users.list().catch((error: unknown) => {
    if (describeFailure(error).code !== 'UNAUTHORIZED') throw error;
  });
  if (users?.every((user) => user.name !== name))
    throw new DomainError('USER_NOT_FOUND', `user "${name}" does not exist`);
}

async function countAcls(admin: Admin, name: string, options: CommonOptions): Promise<number> {
  const acls = await ifAvailable(options, (bounds) => admin.acls.list({ principal: `User:${name}`, ...bounds }));
  return acls?.length ?? 0;
}
