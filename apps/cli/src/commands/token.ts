/** `fleetmq token`. */
import { grantsOf, type PermissionOptions } from '../arguments/permissions.ts';
import { UsageError } from '../failure.ts';
import { say } from '../output/notices.ts';
import { printOne } from '../output/print.ts';
import { type CommonOptions, sayDone, withClient } from '../session.ts';
import type { Terminal } from '../terminal.ts';

interface CreateOptions extends CommonOptions, PermissionOptions {
  readonly lifetime?: number;
}

/** The token is alone on stdout, so that it can be redirected to a file. */
export async function createToken(terminal: Terminal, options: CreateOptions): Promise<void> {
  const scope = grantsOf(options);
  const { token, expiresAt } = await withClient(terminal, options, (client) =>
    client.createToken({ scope, lifetimeMs: options.lifetime }),
  );
  await printOne(terminal, options.output, { token, expiresAt, scope }, () => [token]);
  await say(terminal, options, `the token is valid until ${expiresAt.toISOString()}`);
}

/** A token revokes itself, so the caller needs no other credentials. */
export async function revokeToken(terminal: Terminal, file: string, options: CommonOptions): Promise<void> {
  if ((options.user ?? options.tokenFile) !== undefined) {
    throw new UsageError('token revoke logs in with the token that it revokes, and takes no other credentials');
  }
  await withClient(terminal, { ...options, tokenFile: file }, async (client) => {
    const { principal } = await client.whoAmI();
    await client.logout();
    await sayDone(terminal, options, `revoked a token of ${principal}`, { principal, revoked: true });
  });
}

/** The result names the principal, because the tokens that other users have created for the subject stay valid. */
export async function revokeSubject(terminal: Terminal, subject: string, options: CommonOptions): Promise<void> {
  await withClient(terminal, options, async (client) => {
    await client.revokeTokens({ subject });
    const { principal } = await client.whoAmI();
    const text = `revoked the tokens that ${principal} has created for ${JSON.stringify(subject)}`;
    await sayDone(terminal, options, text, { principal, subject, revoked: true });
  });
}
