import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { exportJWK, generateKeyPair, SignJWT, UnsecuredJWT } from 'jose';
import { createJsonFetcher } from './fetch-json.ts';
import { refused, TestCluster } from './testing/cluster.ts';

const issuer = 'https://login.test/realm';
const [keyA, keyB] = await Promise.all(
  ['a', 'b'].map(async (kid) => {
    const { publicKey, privateKey } = await generateKeyPair('ES256');
    return { kid, privateKey, jwk: { ...(await exportJWK(publicKey)), kid } };
  }),
);

/** A node and a provider that exists only as its `fetchJson` port. */
function start(settings = {}) {
  const cluster = new TestCluster();
  const provider = { discovery: { issuer, jwks_uri: `${issuer}/keys` }, keys: [keyA], state: 'up', requests: [] };
  const fetchJson = async (url, signal) => {
    provider.requests.push(url.slice(issuer.length));
    if (provider.state === 'slow') await once(signal, 'abort');
    if (provider.state !== 'up') throw new Error('connection refused');
    return url.endsWith('/keys') ? { keys: provider.keys.map(({ jwk }) => jwk) } : provider.discovery;
  };
  const node = cluster.addNode({ oidc: { issuer, audience: 'fleetmq', ...settings } }, { fetchJson });
  const claims = { iss: issuer, aud: 'fleetmq', sub: 'alice', exp: cluster.time.nowMs / 1_000 + 3_600 };
  const sign = (changes = {}, { kid, privateKey } = keyA, alg = 'ES256') =>
    new SignJWT({ ...claims, ...changes }).setProtectedHeader({ alg, kid }).sign(privateKey);
  const keyFetches = () => provider.requests.filter((path) => path === '/keys').length;
  return { cluster, node, provider, claims, sign, keyFetches };
}

test('a token maps to a principal with its issuer and to groups, and is cached until it expires', async () => {
  const { cluster, node, provider, sign } = start();
  const expiresAtMs = cluster.time.nowMs + 10_000;
  const token = await sign({ groups: ['analysts', 'on call'], exp: expiresAtMs / 1_000 });
  const caller = await node.callerOf(token);
  const groups = ['Group:analysts', 'Group:on call'];
  assert.deepEqual(caller, {
    principal: `User:oidc:${issuer}#alice`,
    groups,
    method: 'oidc',
    host: '10.0.0.1',
    expiresAtMs,
  });
  assert.equal(node.callerOf(token), caller);
  assert.deepEqual(provider.requests, ['/.well-known/openid-configuration', '/keys']);
  cluster.advance(10_000);
  assert.throws(() => node.callerOf(token), refused);
  await assert.rejects(node.callerOf(await sign({ exp: expiresAtMs / 1_000 })), refused);
});

test('settings choose the claims and the key URL', async () => {
  const settings = { 'principal-claim': 'email', 'groups-claim': 'realm_access.roles', 'jwks-url': `${issuer}/keys` };
  const { node, provider, sign } = start({ ...settings, 'client-id': 'cli' });
  const { principal, groups } = await node.callerOf(await sign({ email: 'a@b.test', realm_access: { roles: 'ops' } }));
  assert.deepEqual([principal, groups], [`User:oidc:${issuer}#a@b.test`, ['Group:ops']]);
  assert.deepEqual(provider.requests, ['/keys']);
  await assert.rejects(node.callerOf(await sign({ email: 'a@b.test', email_verified: false })), refused);
  const { methods, oidc } = await node.call('listLoginMethods');
  assert.deepEqual(methods, ['SCRAM-SHA-256', 'PLAIN', 'certificate', 'oidc']);
  assert.deepEqual([oidc.issuer, oidc.audience, oidc.clientId, oidc.scopes], [issuer, 'fleetmq', 'cli', ['openid']]);
});

test('a token without an audience is accepted for its client ID', async () => {
  const { node, sign } = start();
  const { principal } = await node.callerOf(await sign({ aud: undefined, client_id: 'fleetmq' }));
  assert.equal(principal, `User:oidc:${issuer}#alice`);
});

test('a token whose groups claim was left out has unknown groups', async () => {
  for (const [claim, claims, groups] of [
    ['groups', { _claim_names: { groups: 'src1' } }, ['Group:*']],
    ['groups', { hasgroups: true }, ['Group:*']],
    ['realm.roles', { _claim_names: { realm: 'src1' } }, ['Group:*']],
    ['roles', { _claim_names: { groups: 'src1' }, roles: ['ops'] }, ['Group:ops']],
    ['groups', { _claim_names: { address: 'src1' } }, []],
  ]) {
    const { node, sign } = start({ 'groups-claim': claim });
    assert.deepEqual((await node.callerOf(await sign(claims))).groups, groups);
  }
});

test('invalid tokens are refused, and the audit log has the reason', async () => {
  const { cluster, node, claims, sign } = start();
  const [header, , signature] = (await sign()).split('.');
  const publicKeyAsSecret = { kid: 'a', privateKey: Buffer.from(JSON.stringify(keyA.jwk)) };
  for (const [token, reason] of [
    [new UnsecuredJWT(claims).encode(), /"alg"/],
    [await sign({}, publicKeyAsSecret, 'HS256'), /"alg"/],
    [await sign({}, { ...keyB, kid: 'a' }), /signature/],
    [[header, (await sign({ sub: 'root' })).split('.')[1], signature].join('.'), /signature/],
    [await sign({ aud: 'other' }), /"aud"/],
    [await sign({ aud: 'other', client_id: 'fleetmq' }), /"aud"/],
    [await sign({ aud: undefined, client_id: 'other' }), /"aud"/],
    [await sign({ aud: undefined }), /"aud"/],
    [await sign({ iss: `${issuer}/` }), /the issuer is "https:\/\/login.test\/realm\/"/],
    [await sign({ exp: undefined }), /"exp"/],
    [await sign({ exp: 1 }), /"exp"/],
    [await sign({ nbf: claims.exp - 1 }), /"nbf"/],
    [await sign({ sub: undefined }), /"sub" is missing/],
    [await sign({ sub: 'a\nb' }), /invalid principal/],
    [await sign({ groups: ['a', 1] }), /"groups" is not a list/],
    ['a.b.c', /JWT|payload/],
  ]) {
    await assert.rejects(node.callerOf(token), refused);
    assert.match(cluster.lastReason, reason);
    assert.equal(cluster.failedLogins.pop(), 'oidc');
  }
});

test('a new key is fetched once for all callers, and at most one fetch starts per second', async () => {
  const { cluster, node, provider, sign, keyFetches } = start();
  await node.callerOf(await sign());
  provider.keys = [keyA, keyB];
  const tokens = await Promise.all(['x', 'y', 'z'].map((sub) => sign({ sub }, keyB)));
  const callers = Promise.all(tokens.map((token) => node.callerOf(token)));
  const unknown = assert.rejects(node.callerOf(await sign({}, { ...keyB, kid: 'c' })), refused);
  await settle();
  assert.equal(keyFetches(), 1);
  cluster.advance(1_000);
  assert.equal((await callers).length, 3);
  await unknown;
  await node.callerOf(await sign({ sub: 'w' }, keyB));
  assert.equal(keyFetches(), 2);
});

test('a withdrawn key stops working after the periodic refresh', async () => {
  const { cluster, node, provider, sign } = start();
  const token = await sign();
  await node.callerOf(token);
  provider.keys = [keyB];
  cluster.advance(300_000);
  await node.callerOf(token);
  cluster.advance(60_000);
  await assert.rejects(node.callerOf(token), refused);
});

for (const [state, reason] of [
  ['down', 'connection refused'],
  ['slow', 'no response within 5000 ms'],
]) {
  test(`while the provider is ${state}, cached keys work and a new key fails within 5 s`, async () => {
    const { cluster, node, provider, sign } = start();
    await node.callerOf(await sign());
    Object.assign(provider, { state, keys: [keyA, keyB] });
    cluster.advance(1_800_000);
    const token = await sign({}, keyB);
    const waiting = assert.rejects(node.callerOf(token), { code: 'NOT_AVAILABLE' });
    await node.callerOf(await sign({ sub: 'bob' }));
    cluster.advance(5_000);
    await waiting;
    assert.equal(cluster.lastReason, reason);
    provider.state = 'up';
    await node.callerOf(token);
  });
}

test('discovery must name the same issuer, and keys that are served over HTTPS', async () => {
  for (const [change, reason] of [
    [{ issuer: 'https://other.test' }, /names another issuer/],
    [{ jwks_uri: 'http://login.test/realm/keys' }, /no jwks_uri that uses HTTPS/],
  ]) {
    const { cluster, node, provider, sign } = start();
    Object.assign(provider.discovery, change);
    await assert.rejects(node.callerOf(await sign()), { code: 'NOT_AVAILABLE' });
    assert.match(cluster.lastReason, reason);
  }
});

test('incomplete settings are refused at startup', () => {
  assert.throws(() => start({ audience: undefined }), /audience/);
  assert.throws(() => createJsonFetcher('/nonexistent/ca.pem'), { code: 'INVALID_CONFIG', message: /oidc.ca/ });
});

test('the fetcher refuses redirects, large and invalid responses, and stops when it is aborted', async () => {
  const stalled = new AbortController();
  await using server = createServer(({ url }, response) => {
    if (url === '/moved') response.writeHead(302, { location: '/ok' }).end();
    else if (url === '/stalled') response.write('{', () => stalled.abort());
    else response.end({ '/ok': '{"keys":[]}', '/large': ' '.repeat(2 ** 20 + 1), '/html': '<html>' }[url]);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const get = (path) =>
    createJsonFetcher(undefined)(`http://127.0.0.1:${server.address().port}${path}`, stalled.signal);
  assert.deepEqual(await get('/ok'), { keys: [] });
  await assert.rejects(get('/moved'), /HTTP status 302/);
  await assert.rejects(get('/large'), /larger than 1048576 bytes/);
  await assert.rejects(get('/html'), /not valid JSON/);
  await assert.rejects(get('/stalled'), /aborted/);
});

test("the fetcher meets the demands of Kubernetes' API server: the media type of keys, and a rotating token", async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-oidc-'));
  const file = join(directory.path, 'token');
  await using server = createServer(({ headers: { accept, authorization } }, response) => {
    if (authorization === undefined) response.writeHead(403).end();
    else if (!accept.includes('application/jwk-set+json')) response.writeHead(406).end();
    else response.end(JSON.stringify(authorization));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const [url, { signal }] = [`http://127.0.0.1:${server.address().port}/openid/v1/jwks`, new AbortController()];
  await assert.rejects(createJsonFetcher(undefined)(url, signal), /403; .* security.oidc.token-file/);
  assert.throws(() => createJsonFetcher(undefined, file), { code: 'INVALID_CONFIG', message: /oidc.token-file/ });
  writeFileSync(file, 'first\n');
  const fetchJson = createJsonFetcher(undefined, file);
  assert.equal(await fetchJson(url, signal), 'Bearer first');
  writeFileSync(file, 'second');
  assert.equal(await fetchJson(url, signal), 'Bearer second');
});
