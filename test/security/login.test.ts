/** Logins and tokens in a secured cluster. packages/security/login tests the rules themselves in detail. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { deriveCredential, ScramClient } from '@fleetmq/security/scram';
import { createLogger } from '@fleetmq/shared/node';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { openEndpoint, tokenOf, unauthenticated } from './testing/logins.ts';

const logs = [];
const logger = createLogger({ level: 'debug', destination: { write: (line) => logs.push(JSON.parse(line)) } });
const stack = new AsyncDisposableStack();
after(() => stack.disposeAsync());
const settings = { broker: { 'security.session-ms': '2s' } };
const fleet = stack.use(await startFleet({ controllers: 1, brokers: 1, secure: true, settings, logger }));
const { ca } = fleet.security;
const brokerUrl = `https://${fleet.brokers[0]}`;
const gateway = stack.use(openEndpoint(fleet.url, { ca }));
const broker = stack.use(openEndpoint(brokerUrl, { ca }));
const adminToken = await waitFor('the administrator logs in', () => gateway.scram('admin', fleet.security.password), {
  retryErrors: true,
});
const password = 'correct horse';
const secrets = [adminToken, fleet.security.password, password];

async function setUser(name, newPassword = password) {
  const credential = await deriveCredential(newPassword, { iterations: 4_096 });
  await gateway.admin('upsertScramUser', { name, ...credential }, adminToken);
}

async function allow(name, ...grants) {
  const acls = grants.map((grant) => ({ principal: `User:${name}`, allow: true, ...grant }));
  await gateway.admin('createAcls', { acls }, adminToken);
}

const refusedEverywhere = async (token) => {
  for (const node of [gateway, broker]) {
    await waitFor('the token is refused', () =>
      node.whoAmI(token).then(
        () => false,
        ({ code }) => code === 'UNAUTHENTICATED',
      ),
    );
  }
};

test('the login methods are public, and WhoAmI is not', async () => {
  for (const node of [gateway, broker]) {
    const { securityMode, methods } = await node.auth('listLoginMethods');
    assert.deepEqual([securityMode, methods], ['secured', ['SCRAM-SHA-256', 'PLAIN', 'certificate']]);
    await assert.rejects(node.whoAmI(), unauthenticated);
  }
});

test('a new user logs in at once at any node, and each step and the token work at another node', async () => {
  for (let round = 0; round < 5; round++) {
    const name = `new-${round}`;
    await setUser(name);
    const nodes = [broker, gateway];
    const response = await new ScramClient(name, password).login((step) => nodes.shift().auth('authenticate', step));
    for (const token of [tokenOf(response), await gateway.plain(name, password)]) {
      const { principal, method } = await broker.whoAmI(token);
      assert.deepEqual([principal, method], [`User:${name}`, 'password']);
      secrets.push(token);
    }
  }
});

test('a client certificate needs no login', async () => {
  const certificate = await fleet.security.issue({ client: 'reports' });
  for (const url of [fleet.url, brokerUrl]) {
    await using node = openEndpoint(url, { ca, ...certificate });
    const { principal, method } = await node.whoAmI();
    assert.deepEqual([principal, method], ['User:CN=reports', 'certificate']);
  }
});

test('a session of 2 s ends at every node', async () => {
  await setUser('brief');
  const token = await broker.plain('brief', password);
  assert.equal((await gateway.whoAmI(token)).principal, 'User:brief');
  await refusedEverywhere(token);
});

test('Logout, a new password and deleting the user revoke tokens at every node', async () => {
  await setUser('leaver');
  const [first, second, third] = await Promise.all([1, 2, 3].map(() => gateway.scram('leaver', password)));
  for (const [node, token] of [
    [gateway, first],
    [broker, second],
  ]) {
    await node.auth('logout', {}, token);
    await assert.rejects(node.whoAmI(token), unauthenticated);
    await refusedEverywhere(token);
  }
  await broker.whoAmI(third);
  await setUser('leaver');
  await refusedEverywhere(third);
  const fourth = await gateway.scram('leaver', password);
  await gateway.admin('deleteScramUser', { name: 'leaver' }, adminToken);
  await refusedEverywhere(fourth);
  secrets.push(first, second, third, fourth);
});

test("a scoped token needs an ACL, and allows only what both its scope and its creator's ACLs allow", async () => {
  await setUser('backend');
  const session = await gateway.scram('backend', password);
  const create = (resourceName) => ({ operation: 'CREATE', resourceType: 'topic', resourceName });
  const mint = async (token, ...scope) => (await gateway.auth('createToken', { scope }, token)).token;
  await assert.rejects(mint(session, create('a')), { code: 'UNAUTHORIZED', message: /User:backend/ });

  await allow('backend', { ...create('backend'), resourceType: 'token' }, create('both'), create('acl-only'));
  const token = await waitFor('the ACL arrives', () => mint(session, create('both'), create('scope-only')), {
    retryErrors: true,
  });
  const createTopic = (name) => gateway.admin('createTopic', { name, partitionCount: 1, replicationFactor: 1 }, token);
  await createTopic('both');
  for (const name of ['acl-only', 'scope-only']) await assert.rejects(createTopic(name), { code: 'UNAUTHORIZED' });
  await assert.rejects(mint(token, create('*')), { code: 'UNAUTHORIZED' });
  assert.equal((await broker.whoAmI(token)).scope.length, 2);

  await setUser('backend');
  await refusedEverywhere(token);
  secrets.push(session, token);
});

test('Logout of a session revokes its scoped tokens at every node, and Logout of one of those revokes only itself', async () => {
  const session = await gateway.scram('admin', fleet.security.password);
  const scope = [{ operation: 'READ', resourceType: 'topic', resourceName: 'chat' }];
  const mint = async (token) => (await gateway.auth('createToken', { scope }, token)).token;
  const [first, second] = [await mint(session), await mint(session)];
  const unrelated = await mint(adminToken);
  await gateway.auth('logout', {}, first);
  await refusedEverywhere(first);
  for (const token of [session, second]) await broker.whoAmI(token);
  await gateway.auth('logout', {}, session);
  await refusedEverywhere(second);
  await broker.whoAmI(unrelated);
  secrets.push(session, first, second, unrelated);
});

test('guesses are delayed and audited, while other clients keep working', async () => {
  await Promise.all([setUser('target'), setUser('bystander')]);
  secrets.push('wrong guess');
  let count = 0;
  const guess = () => gateway.plain('target', `wrong guess ${count++}`).catch((error) => error);
  const { retryAfterMs } = await waitFor('a guess is delayed', async () => {
    const error = await guess();
    return error.code === 'LIMIT_EXCEEDED' && error;
  });
  assert.ok(retryAfterMs > 0);
  await gateway.plain('bystander', password);
  await waitFor('the delay ends', () => gateway.plain('target', password), { retryErrors: true, intervalMs: 50 });
  const { audit, host, reason } = logs.find(
    (line) => line.message === 'login failed' && line.principal === 'User:target',
  );
  assert.deepEqual([audit, host, reason], [true, '127.0.0.1', 'the password is wrong']);
});

test('without a controller quorum, tokens and logins keep working, and tokens survive the restart', async () => {
  await setUser('steady');
  const token = await gateway.scram('steady', password);
  await broker.whoAmI(token);
  await fleet.controller(1).kill();
  for (const each of [token, await gateway.scram('steady', password)]) {
    for (const node of [gateway, broker]) assert.equal((await node.whoAmI(each)).principal, 'User:steady');
  }
  await fleet.controller(1).start();
  await gateway.auth('logout', {}, token);
  await refusedEverywhere(token);
  assert.equal((await broker.whoAmI(adminToken)).principal, 'User:admin');
  assert.equal(logs.filter(({ message }) => message === 'first administrator created').length, 1);
});

test('no log line contains a password or a token', () => {
  const output = JSON.stringify(logs);
  assert.match(output, /login failed/);
  assert.deepEqual(
    secrets.filter((secret) => output.includes(secret)),
    [],
  );
});
