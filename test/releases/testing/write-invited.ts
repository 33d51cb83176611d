/** Writes the eleventh cluster of a release fixture, which `invited.test.ts` reads. */
import { createPublicKey, hash } from 'node:crypto';
import { globSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { dayMs, inviterRuleOf, inviters, user } from './contents.ts';
import { frozenMachines } from './frozen-machines.ts';
import { pack } from './release.ts';

export async function writeInvited(checkout) {
  await using opened = new AsyncDisposableStack();
  const machines = await frozenMachines(opened, { checkout, flags: ['--security.mode=secured'] });
  await machines.found(1);
  const security = join(machines.folderOf(1), 'security');
  const secret = (name) => readFileSync(join(security, name), 'utf8');
  const logIn = (username, password) =>
    machines.connect(1, { tls: { ca: secret('ca.crt') }, auth: { username, password } });
  const { admin } = await logIn('admin', secret('admin.password').trim());

  for (const name of inviters) {
    await admin.users.set(name, user.password);
    await admin.acls.create(inviterRuleOf(name));
    const inviter = await logIn(name, user.password);
    await inviter.admin.servers.invite({ lifetimeMs: dayMs });
  }
  await admin.users.delete('deleted');
  const revoked = await admin.servers.invite({ lifetimeMs: dayMs });
  await admin.servers.revokeInvitation(revoked.invitationId);
  await machines.stop(1);

  // The fixture must not have a CA, so it keeps only the hash by which the invitations refer to this one.
  const authorityHash = hash('sha256', createPublicKey(secret('ca.crt')).export({ type: 'spki', format: 'der' }));
  for (const path of globSync(join(security, '*.{crt,key}'))) rmSync(path);
  renameSync(machines.folderOf(1), join(machines.directory, 'data'));
  return { files: pack(machines.directory), writtenAtMs: Date.now(), authorityHash };
}
