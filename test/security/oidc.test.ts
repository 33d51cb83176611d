/** A secured cluster accepts the access tokens of a real OIDC provider. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { openEndpoint, unauthenticated } from './testing/logins.ts';
import { startOidcProvider } from './testing/oidc-provider.ts';

const audience = 'urn:fleetmq';
const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const provider = stack.use(await startOidcProvider());
const oidc = {
  'security.oidc.issuer': provider.issuer,
  'security.oidc.audience': audience,
  'security.oidc.ca': provider.caFile,
};
const fleet = stack.use(
  await startFleet({ controllers: 1, brokers: 1, secure: true, settings: { gateway: oidc, broker: oidc } }),
);
const { ca, user, password } = fleet.security;
const gateway = stack.use(openEndpoint(fleet.url, { ca }));
const broker = stack.use(openEndpoint(`https://${fleet.brokers[0]}`, { ca }));
const principal = `User:oidc:${provider.issuer}#reports`;

test('the gateway and the broker discover the provider and accept its token', async () => {
  assert.equal((await gateway.auth('listLoginMethods')).oidc.issuer, provider.issuer);
  const token = await provider.token(audience);
  for (const node of [gateway, broker]) {
    const identity = await node.whoAmI(token);
    assert.deepEqual([identity.principal, identity.groups, identity.method], [principal, ['Group:analysts'], 'oidc']);
  }
});

test("the client takes the provider's tokens from a function", async () => {
  await using client = await connect({ url: fleet.url, tls: { ca }, auth: { token: () => provider.token(audience) } });
  assert.equal((await client.whoAmI()).principal, principal);
});

test('a token for another audience, from another issuer or with "alg: none" is refused', async () => {
  await using other = await startOidcProvider();
  const [, claims] = (await provider.token(audience)).split('.');
  const unsigned = `${Buffer.from('{"alg":"none"}').toString('base64url')}.${claims}.`;
  for (const token of [await provider.token('urn:other'), await other.token(audience), unsigned]) {
    for (const node of [gateway, broker]) await assert.rejects(node.whoAmI(token), unauthenticated);
  }
  assert.equal(other.keyFetches, 0);
});

test('a token of 20 KiB is read, and a token above the limit fails with its cause', async () => {
  for (const [kibibytes, code, message] of [
    [20, 'UNAUTHENTICATED', /invalid or expired/],
    [40, 'INVALID_REQUEST', /request headers are too large.*fewer groups/],
    [100, 'INVALID_REQUEST', /request headers are too large.*fewer groups/],
  ]) {
    const auth = { token: `a.${'b'.repeat(kibibytes * 1024)}.c` };
    await using client = await connect({ url: fleet.url, tls: { ca }, auth, ping: false });
    // The server refuses the first call of a connection in another way than later ones.
    await assert.rejects(client.whoAmI(), { code, message });
    await client.loginMethods();
    await assert.rejects(client.whoAmI(), { code, message });
  }
});

test("a group's ACL applies, and a scoped token ends with the OIDC token that created it", async () => {
  const token = await provider.token(audience);
  const request = { scope: [{ operation: 'READ', resourceType: 'topic', resourceName: 'chat' }] };
  await assert.rejects(gateway.auth('createToken', request, token), { code: 'UNAUTHORIZED' });
  const acls = [
    { principal: 'Group:analysts', allow: true, operation: 'CREATE', resourceType: 'token', resourceName: '*' },
  ];
  await gateway.admin('createAcls', { acls }, await gateway.scram(user, password));
  const scoped = await waitFor('the ACL arrives', () => gateway.auth('createToken', request, token), {
    retryErrors: true,
  });
  const { scope, ...identity } = await broker.whoAmI(scoped.token);
  const creator = await broker.whoAmI(token);
  assert.deepEqual({ ...identity, scope: [], expiresIn: creator.expiresIn }, creator);
  assert.equal(scope[0].resourceName, 'chat');
});

test('a new key is fetched once, and cached keys work while the provider is down', async () => {
  const old = await provider.token(audience);
  provider.rotateKeys();
  const [unused, ...tokens] = await Promise.all([1, 2, 3, 4].map(() => provider.token(audience)));
  provider.keyFetches = 0;
  await Promise.all(tokens.map((token) => gateway.whoAmI(token)));
  assert.equal(provider.keyFetches, 1);

  provider.isDown = true;
  for (const token of [old, unused]) assert.equal((await gateway.whoAmI(token)).principal, principal);
  await assert.rejects(broker.whoAmI(unused), { code: 'NOT_AVAILABLE', message: /OIDC provider's signing keys/ });
  provider.isDown = false;
  assert.equal((await broker.whoAmI(unused)).principal, principal);
});
