import assert from 'node:assert/strict';
import { test } from 'node:test';
import { durationFromProto, durationToProto } from '@fleetmq/metadata/wire';
import { connectionFrom, refused, TestCluster } from './testing/cluster.ts';

const readChat = { operation: 'READ', resourceType: 'topic', resourceName: 'chat', prefixed: false };

async function start(settings = {}) {
  const cluster = await TestCluster.start();
  const node = cluster.addNode(settings);
  const backend = node.callerOf(await node.scram());
  const mint = async ({ caller = backend, scope = [readChat], lifetimeMs = undefined } = {}) => {
    const lifetime = lifetimeMs === undefined ? undefined : durationToProto(lifetimeMs);
    const { token, expiresIn } = await node.call('createToken', { scope, lifetime }, { caller });
    return { token, lifetimeMs: durationFromProto(expiresIn, 'expires_in') };
  };
  return { cluster, node, backend, mint };
}

test('a scoped token acts as its creator, with its scope, for 15 minutes', async () => {
  const { cluster, node, mint } = await start();
  const { token, lifetimeMs } = await mint({ scope: [{ ...readChat, operation: 'read' }] });
  const caller = node.callerOf(token);
  assert.deepEqual([caller.principal, caller.scope, lifetimeMs], ['User:alice', [readChat], 900_000]);
  const identity = await node.call('whoAmI', {}, { caller });
  assert.deepEqual([identity.method, identity.scope[0].resourceName], ['password', 'chat']);
  assert.equal(Number(identity.expiresAt.seconds) * 1_000, cluster.time.nowMs + 900_000);
  assert.deepEqual(cluster.logs, [
    { audit: true, principal: 'User:alice', host: '10.0.0.1', scope: [readChat], lifetimeMs, message: 'token created' },
  ]);
  cluster.advance(900_000);
  assert.throws(() => node.callerOf(token), refused);
});

test("it survives the expiry of its creator's session, but not a new password", async () => {
  const { cluster, node, backend, mint } = await start({ 'session-ms': '2s' });
  const { token } = await mint();
  cluster.advance(899_000);
  assert.equal(node.logins.isValid(backend), false);
  assert.equal(node.callerOf(token).principal, 'User:alice');
  await cluster.setUser('alice', 'new');
  assert.throws(() => node.callerOf(token), refused);
});

test("a Logout of its creator's session revokes it at every node, but not the tokens of another session", async () => {
  const { cluster, node, backend, mint } = await start();
  const other = cluster.addNode();
  const [revoked, kept] = [await mint(), await mint({ caller: node.callerOf(await node.scram()) })];
  const streaming = other.callerOf(revoked.token);
  await node.call('logout', {}, { caller: backend });
  for (const each of [node, other]) assert.throws(() => each.callerOf(revoked.token), refused);
  assert.equal(cluster.lastReason, 'the session that created the token was logged out');
  assert.equal(other.logins.isValid(streaming), false);
  assert.equal(other.callerOf(kept.token).principal, 'User:alice');
});

test("it never outlives the revocation of its creator's session, even if another node allows longer tokens", async () => {
  const { cluster, node, backend } = await start({ 'session-ms': '2s', 'token-max-ms': '1m' });
  const generous = cluster.addNode({ 'token-max-ms': '7d' });
  const request = { scope: [readChat], lifetime: durationToProto(86_400_000) };
  const { token, expiresIn } = await generous.call('createToken', request, { caller: backend });
  assert.equal(durationFromProto(expiresIn, 'expires_in'), 62_000);
  const { expiresAtMs } = node.callerOf(token);
  await node.call('logout', {}, { caller: backend });
  assert.equal(node.image.security.list('revocation')[0].expiresAtMs, expiresAtMs);
});

test('its own Logout revokes nothing else', async () => {
  const { node, backend, mint } = await start();
  const [first, second] = [await mint(), await mint()];
  await node.call('logout', {}, { caller: node.callerOf(first.token) });
  assert.throws(() => node.callerOf(first.token), refused);
  assert.ok(node.logins.isValid(backend) && node.logins.isValid(node.callerOf(second.token)));
});

test('it never outlives a certificate or an OIDC token, and keeps the groups', async () => {
  const { cluster, node, mint } = await start();
  const expiresAtMs = cluster.time.nowMs + 5_000;
  const connection = connectionFrom('10.0.0.1', { commonName: 'web', certificateExpiresAtMs: expiresAtMs });
  const oidc = { principal: 'User:oidc:x#y', groups: ['Group:a'], host: '10.0.0.1', method: 'oidc', expiresAtMs };
  for (const caller of [node.callerOf(undefined, connection), oidc]) {
    const { token, lifetimeMs } = await mint({ caller });
    const { session: _, ...minted } = node.callerOf(token);
    assert.deepEqual([minted, lifetimeMs], [{ ...caller, scope: [readChat] }, 5_000]);
  }
});

test('a scoped token cannot create tokens', async () => {
  const { node, mint } = await start();
  const caller = node.callerOf((await mint()).token);
  await assert.rejects(mint({ caller, scope: [{ ...readChat, resourceName: '*' }] }), { code: 'UNAUTHORIZED' });
  await assert.rejects(mint({ caller }), { code: 'UNAUTHORIZED' });
});

test('an invalid scope or lifetime is refused with the cause', async () => {
  const { mint } = await start({ 'token-max-ms': '1m' });
  assert.equal((await mint()).lifetimeMs, 60_000);
  for (const [request, message] of [
    [{ scope: [] }, /1 to 32 grants, not 0/],
    [{ scope: Array(33).fill({ ...readChat, resourceType: 'key', key: 'room' }) }, /not 33: .* keysFrom/],
    [{ scope: Array(33).fill(readChat) }, /not 33/],
    [{ scope: [{ ...readChat, operation: 'PUBLISH' }] }, /invalid operation "PUBLISH"/],
    [{ scope: [{ ...readChat, resourceType: 'token' }] }, /cannot create tokens/],
    [{ scope: Array(32).fill({ ...readChat, resourceName: 'x'.repeat(249) }) }, /use fewer grants/],
    [{ lifetimeMs: 0 }, /not 0 ms/],
    [{ lifetimeMs: 60_001 }, /1 to 60000 ms \(security.token-max-ms\)/],
  ]) {
    await assert.rejects(mint(request), { code: 'INVALID_REQUEST', message });
  }
});
