/** Follows docs/using/authentication.md, with a real OIDC provider. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { startOidcProvider } from '../../security/testing/oidc-provider.ts';
import { Guide, needsBash } from '../testing/guide.ts';

test('the authentication guide works as written', needsBash, async () => {
  await using stack = new AsyncDisposableStack();
  const provider = stack.use(await startOidcProvider());
  const audience = 'urn:fleetmq';
  const gateway = {
    'security.oidc.issuer': provider.issuer,
    'security.oidc.audience': audience,
    'security.oidc.ca': provider.caFile,
  };
  const topics = { clicks: {}, 'prices.eur': {} };
  const fleet = stack.use(
    await startFleet({ controllers: 1, brokers: 1, secure: true, topics, settings: { gateway } }),
  );
  const guide = stack.use(new Guide('docs/using/authentication.md', { env: { FLEETMQ_URL: fleet.url } }));
  const secretFile = join(guide.directory, 'secret');
  Object.assign(guide.replace, {
    'https://127.0.0.1:7600': fleet.url,
    '.fleetmq/security/ca.crt': fleet.security.caFile,
    '.fleetmq/security/admin.password': fleet.security.passwordFile,
    '/run/secrets/fleetmq': secretFile,
  });
  const tls = { ca: fleet.security.ca };

  await guide.sh('user create');
  const first = await guide.run('printenv BILLING_PASSWORD');
  await guide.js('whoAmI', { process: { env: { BILLING_PASSWORD: first.trimEnd() } } });
  assert.deepEqual(guide.logged, ['User:billing']);
  const second = await guide.sh('--keep-previous');

  await guide.js('identityProvider', { identityProvider: { getAccessToken: () => provider.token(audience) } });
  assert.equal((await stack.use(guide.value('client')).whoAmI()).principal, `User:oidc:${provider.issuer}#reports`);

  // The previous password still works, and the client outlasts its revocation.
  writeFileSync(secretFile, first);
  await guide.js('const password');
  const client = stack.use(guide.value('client'));
  writeFileSync(secretFile, second);
  await guide.run('fleetmq user revoke-previous-password billing');
  assert.equal((await client.whoAmI()).principal, 'User:billing');

  // The user may do everything with topics, and its token only what the scope says.
  const all = { principal: 'User:billing', operation: 'ALL' };
  await fleet.client.admin.acls.create({ ...all, resourceType: 'topic', resourceName: '*' });
  await fleet.client.admin.acls.create({ ...all, operation: 'CREATE', resourceType: 'token', resourceName: 'billing' });
  const createToken = guide.take('createToken');
  await waitFor('the ACLs arrive', () => guide.runJs(createToken).then(() => true), { retryErrors: true });
  const visitor = stack.use(await connect({ url: fleet.url, tls, auth: { token: guide.value('token') } }));
  await visitor.producer().send('clicks', 'one');
  assert.deepEqual(await Array.fromAsync(visitor.consumer({ topic: 'prices.eur', until: 'end' })), []);
  await assert.rejects(visitor.producer().send('prices.eur', '0'), { code: 'UNAUTHORIZED' });
  guide.end();
});
