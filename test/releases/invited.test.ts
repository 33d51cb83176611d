/** A release's invitations remember their creators and their CA. The clock starts at the time when they were frozen. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { InvitationOrigins } from '../../services/controller/src/shell/servers/invitation-origins.ts';
import { storeDirectory } from '../backup/cluster.ts';
import { inviterRuleOf, inviters } from './testing/contents.ts';
import { releases } from './testing/release.ts';
import { startFrozen } from './testing/start-frozen.ts';

/** The fixture lacks its CA. This lets that CA's hash pass for the current one, which is empty in the test kit. */
function trustAuthority(t, authorityHash) {
  const { whyEnded } = InvitationOrigins.prototype;
  t.mock.method(InvitationOrigins.prototype, 'whyEnded', function (invitation) {
    const { origin } = invitation;
    if (origin.authorityHash !== authorityHash) return whyEnded.call(this, invitation);
    return whyEnded.call(this, { ...invitation, origin: { ...origin, authorityHash: '' } });
  });
}

for (const { version, invited } of releases().filter((release) => 'invited' in release)) {
  test(`the invitations of release ${version}`, async (t) => {
    using directory = storeDirectory();
    await using fleet = await startFrozen(t, invited, directory.path, { secure: true });
    const { admin } = fleet.client;
    const list = async (field) => (await admin.servers.list()).invitations.map((invitation) => invitation[field]);

    await t.test('each has its creator, and the revoked one is gone', async () => {
      const principals = inviters.map((name) => `User:${name}`);
      assert.deepEqual(await list('creator'), principals);
    });

    await t.test('they end with their CA', async () => {
      assert.deepEqual(await list('endReason'), Array(inviters.length).fill("the cluster's CA has been replaced"));
    });

    await t.test("with their CA, each lasts as long as its creator and that user's permission", async (subtest) => {
      trustAuthority(subtest, invited.authorityHash);
      const deleted = 'its creator was deleted, or has a new password';
      assert.deepEqual(await list('endReason'), ['', deleted]);
      await admin.acls.delete(inviterRuleOf('kept'));
      assert.deepEqual(await list('endReason'), ['its creator may no longer alter the cluster', deleted]);
    });
  });
}
