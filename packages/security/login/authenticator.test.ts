import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { connectionFrom, refused, TestCluster } from './testing/cluster.ts';

test('a token is verified synchronously at any node, in base64url or base64, for the address of the call', async () => {
  const cluster = await TestCluster.start();
  const token = await cluster.addNode().scram();
  const node = cluster.addNode();
  const { session, ...caller } = node.callerOf(token);
  const expiresAtMs = cluster.time.nowMs + 3_600_000;
  assert.deepEqual(caller, { principal: 'User:alice', groups: [], host: '10.0.0.1', method: 'password', expiresAtMs });
  assert.deepEqual(node.callerOf(Buffer.from(token, 'base64url').toString('base64')).session, session);
  assert.equal(node.callerOf(token, connectionFrom('[::ffff:10.0.0.2]')).host, '10.0.0.2');
  assert.equal(node.callerOf(token, connectionFrom('[2001:DB8:0::1]')).host, '2001:db8::1');
});

test('a session of 2 s ends exactly then, which is not audited', async () => {
  const cluster = await TestCluster.start();
  const node = cluster.addNode({ 'session-ms': '2s' });
  const token = await node.scram();
  cluster.advance(1_999);
  const caller = node.callerOf(token);
  assert.equal(node.logins.isValid(caller), true);
  cluster.advance(1);
  assert.equal(node.logins.isValid(caller), false);
  assert.throws(() => node.callerOf(token), refused);
  assert.deepEqual(cluster.logs, []);
});

for (const [reason, revoke] of [
  ['the session was logged out', (cluster, caller) => cluster.addNode().call('logout', {}, { caller })],
  ['the password was changed', (cluster) => cluster.setUser('alice', 'secret')],
  ['the user was deleted', (cluster) => cluster.remove({ kind: 'user', name: 'alice' })],
]) {
  test(`a token is revoked when ${reason}`, async () => {
    const cluster = await TestCluster.start();
    const node = cluster.addNode();
    const token = await node.scram();
    const caller = node.callerOf(token);
    await revoke(cluster, caller);
    assert.equal(node.logins.isValid(caller), false);
    assert.throws(() => node.callerOf(token), refused);
    assert.throws(() => cluster.addNode().callerOf(token), refused);
    assert.equal(cluster.lastReason, reason);
  });
}

test('Logout takes effect at its node before it returns, and leaves other sessions alone', async () => {
  const cluster = await TestCluster.start();
  const node = cluster.addNode();
  node.isLagging = true;
  const [token, other] = [await node.scram(), await node.scram()];
  await node.call('logout', {}, { caller: node.callerOf(token) });
  assert.throws(() => node.callerOf(token), refused);
  assert.equal(node.callerOf(other).principal, 'User:alice');
});

test('a lagging node fetches the key, user or password that a token refers to', async () => {
  const cluster = await TestCluster.start();
  const [issuer, node] = [cluster.addNode(), cluster.addNode()];
  node.isLagging = true;
  for (const change of [
    () => cluster.setUser('bob', 'x'),
    () => cluster.setUser('bob', 'x'),
    () => cluster.addKey(2),
  ]) {
    await change();
    const token = await issuer.scram('bob', 'x');
    assert.equal(node.logins.isValid(issuer.callerOf(token)), true, 'a caller that a gateway forwards');
    assert.equal((await node.callerOf(token)).principal, 'User:bob');
    assert.equal(node.image.version, issuer.image.version);
  }
});

test('without a quorum tokens and logins work, and a token with a key that the node lacks can be retried', async () => {
  const cluster = await TestCluster.start();
  const [issuer, node] = [cluster.addNode(), cluster.addNode()];
  const token = await issuer.scram();
  node.isLagging = true;
  cluster.addKey(2);
  cluster.hasQuorum = false;
  assert.equal(node.callerOf(token).principal, 'User:alice');
  assert.equal(issuer.callerOf(await node.scram()).principal, 'User:alice');
  await assert.rejects(node.callerOf(await issuer.scram()), { code: 'NOT_AVAILABLE' });
});

test('a token works until its key is retired', async () => {
  const cluster = await TestCluster.start();
  const node = cluster.addNode();
  const old = await node.scram();
  cluster.addKey(2);
  const recent = await node.scram();
  assert.equal(node.callerOf(old).principal, 'User:alice');
  cluster.remove({ kind: 'token-key', keyId: 1 });
  cluster.advance(60_000);
  assert.throws(() => node.callerOf(old), refused);
  assert.equal(node.callerOf(recent).principal, 'User:alice');
});

test('edited, foreign and arbitrary tokens are refused and never logged', async () => {
  const cluster = await TestCluster.start();
  const node = cluster.addNode();
  const token = await node.scram();
  const foreign = await (await TestCluster.start(2)).addNode().scram();
  const edits = fc
    .tuple(fc.nat(token.length - 1), fc.nat(2), fc.string({ maxLength: 2 }))
    .map(([at, removed, added]) => [...token].toSpliced(at, removed, added).join(''))
    .filter((edited) => edited.trim().replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '') !== token);
  const bytes = fc.uint8Array({ maxLength: 80, size: 'max' }).map((each) => Buffer.from(each).toString('base64url'));
  await fc.assert(
    fc.property(fc.oneof(edits, bytes, fc.string(), fc.constant(foreign)), (text) =>
      assert.rejects(async () => node.callerOf(text), refused),
    ),
    { numRuns: 2_000 },
  );
  const logs = JSON.stringify(cluster.logs);
  assert.ok(!logs.includes(token.slice(10, 30)) && !logs.includes(foreign.slice(10, 30)));
});

test('a client certificate names its principal until it expires, unless the call has a token', async () => {
  const cluster = await TestCluster.start();
  const node = cluster.addNode();
  const expiresAtMs = cluster.time.nowMs + 1_000;
  const connection = connectionFrom('10.0.0.1', { commonName: 'alice', certificateExpiresAtMs: expiresAtMs });
  const caller = node.callerOf(undefined, connection);
  assert.deepEqual(caller, {
    principal: 'User:CN=alice',
    groups: [],
    host: '10.0.0.1',
    method: 'certificate',
    expiresAtMs,
  });
  assert.equal(node.callerOf(await node.scram(), connection).principal, 'User:alice');
  assert.throws(() => node.callerOf('AAAA', connection), refused);
  await assert.rejects(node.call('logout', {}, { caller }), { code: 'INVALID_REQUEST' });
  for (const commonName of [undefined, '', 'a\nb']) {
    assert.throws(() => node.callerOf(undefined, { ...connection, commonName }), refused);
  }
  cluster.advance(1_000);
  assert.throws(() => node.callerOf(undefined, connection), refused);
  assert.equal(cluster.lastReason, 'the certificate has expired');
  assert.throws(() => node.callerOf(undefined), refused);
});

test('in open mode callers are anonymous, and logins are refused with the reason', async () => {
  const node = new TestCluster().addNode({ mode: 'open' });
  const { principal, method, expiresAt } = await node.call('whoAmI');
  assert.deepEqual([principal, method, expiresAt], ['User:ANONYMOUS', 'none', undefined]);
  const { securityMode, methods } = await node.call('listLoginMethods');
  assert.deepEqual([securityMode, methods], ['open', []]);
  for (const name of ['authenticate', 'logout', 'createToken']) {
    await assert.rejects(node.call(name), { code: 'INVALID_REQUEST', message: /security.mode is "open"/ });
  }
});
