/** An invitation is exchanged for the CA's key, so it ends with its creator's permission, with the CA, and on request. */
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createAuthority } from '@fleetmq/certificates';
import { fleetmq } from '../deploy/testing/command.ts';
import { needsLoopbackNetwork } from './testing/network.ts';
import { ThreeServers } from './testing/three.ts';

test('an invitation ends with its creator, its permission or the CA, or is revoked', needsLoopbackNetwork, async () => {
  await using three = new ThreeServers('secured');
  const { machines } = three;
  await three.found();
  const { admin } = three.client;
  const security = (name) => join(machines.folderOf(1), 'security', name);
  const login = ['--tls-ca', security('ca.crt'), '--user', 'admin', '--password-file', security('admin.password')];
  const cli = (...args) => fleetmq([...args, '--url', `https://${machines.addressOf(1)}:7600`, ...login]).ended;
  const password = 'a long enough password';
  const ruleOf = (username) => ({ principal: `User:${username}`, operation: 'ALTER', resourceType: 'cluster' });
  async function invitationOf(username) {
    await admin.users.set(username, password, { iterations: 4_096 });
    await admin.acls.create(ruleOf(username));
    return await (await three.connect({ auth: { username, password } })).admin.servers.invite();
  }
  async function assertRefused(invitation, reason) {
    assert.match(await three.refusal(2, machines.join(2, invitation)), reason);
    assert.equal(existsSync(join(machines.folderOf(2), 'security/ca.key')), false);
  }

  const ofDeleted = await invitationOf('deleted');
  await admin.users.delete('deleted');
  await assertRefused(ofDeleted, /its creator was deleted/);

  const ofDemoted = await invitationOf('demoted');
  await admin.acls.delete(ruleOf('demoted'));
  await assertRefused(ofDemoted, /may no longer alter the cluster/);

  const revoked = await admin.servers.invite();
  assert.equal((await cli('cluster', 'revoke-invitation', revoked.invitationId)).code, 0);
  assert.equal(await admin.servers.revokeInvitation(revoked.invitationId), false);
  await assertRefused(revoked, /was revoked/);

  const ofOldAuthority = await admin.servers.invite();
  const { cert, key } = await createAuthority();
  appendFileSync(security('ca.crt'), cert);
  writeFileSync(security('ca.key'), key);
  await assertRefused(ofOldAuthority, /CA has been replaced/);

  await admin.servers.invite();
  const { stdout } = await cli('cluster', 'invitations');
  assert.match(
    stdout,
    /User:deleted .* ended.*\n.*User:demoted .* ended.*\n.*User:admin .* ended.*\n.*User:admin .* valid$/,
  );
  await machines.stop(1);
  assert.match(
    (await machines.ended(1)).stderr,
    /"source":"127\.[\d.]+:\d+".*join refused|join refused.*"source":"127\./,
  );
});
