/** Changing a password while clients still use the previous one, on a secured cluster. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { ScramClient } from '@fleetmq/security/scram';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { execute } from '../../apps/cli/src/testing/terminal.ts';
import { partitionOf, startAccessCluster } from './testing/access-cluster.ts';

const cluster = await startAccessCluster();
after(() => cluster[Symbol.asyncDispose]());
await cluster.createTopics('orders');
const { fleet } = cluster;
const { users } = fleet.client.admin;
const { auth } = cluster.dial('gateway');
const refused = { code: 'UNAUTHENTICATED' };
const expiryOf = async (name) => (await users.list()).find((user) => user.name === name).previousPasswordExpiresAt;

/** Logs in with each mechanism, and returns the distinct outcomes. */
async function outcomesOf(name, password) {
  const basic = cluster.dial('broker', { headers: { authorization: `Basic ${btoa(`${name}:${password}`)}` } });
  const logins = await Promise.allSettled([
    new ScramClient(name, password).login(auth.authenticate),
    cluster.login(name, password),
    basic.auth.whoAmI({}),
  ]);
  return [...new Set(logins.map(({ reason }) => reason?.code ?? 'OK'))].join();
}

async function cli(line, env = {}) {
  const { caFile, user, passwordFile } = fleet.security;
  const target = ['--url', fleet.url, '--tls-ca', caFile, '--user', user, '--password-file', passwordFile];
  const { code, out, err } = await execute([...line.split(' '), ...target], { env });
  assert.equal(code, 0, err);
  return out;
}

test('an operator keeps the previous password, sees it and revokes it, which ends only its own tokens', async () => {
  const { name, password, gateway } = await cluster.user('shop');
  await cli('user set-password shop --keep-previous 1h', { FLEETMQ_NEW_PASSWORD: 'new' });
  const expiry = await expiryOf(name);
  await users.set(name, 'new', { keepPreviousMs: 1 });
  assert.match(await cli('user list'), new RegExp(`PREVIOUS PASSWORD UNTIL.*shop .* ${expiry.toISOString()}`, 's'));
  assert.deepEqual([await outcomesOf(name, 'new'), await outcomesOf(name, password)], ['OK', 'OK']);
  await gateway.auth.whoAmI({});
  const current = cluster.dial('gateway', { token: await cluster.login(name, 'new') });

  await cli('user revoke-previous-password shop');
  await assert.rejects(gateway.auth.whoAmI({}), refused);
  await current.auth.whoAmI({});
  await waitFor('the broker refuses it', async () => (await outcomesOf(name, password)) === 'UNAUTHENTICATED');
  assert.equal(await expiryOf(name), undefined);
  for (const rpc of ['RotatePassword', 'RevokePreviousPassword']) assert.ok(cluster.audit({ rpc }).length > 0);
});

test('an ordinary change ends the old password at once, and its clients do not lock out the others', async () => {
  const { name, password } = await cluster.user('replicas');
  await users.set(name, 'kept', { keepPreviousMs: 3_600_000 });
  await users.set(name, 'new', { iterations: 4_096 });
  for (const stale of Array(4).fill([password, 'kept']).flat())
    assert.equal(await outcomesOf(name, stale), 'UNAUTHENTICATED');
  assert.equal(await outcomesOf(name, 'new'), 'OK');
});

test('a rotation that cannot keep the previous password changes nothing', async () => {
  const { name, password } = await cluster.user('careful');
  await assert.rejects(users.set('nobody', 'new', { keepPreviousMs: 1 }), { code: 'USER_NOT_FOUND' });
  await assert.rejects(users.set(name, 'new', { keepPreviousMs: 1, iterations: 5_000 }), /4096 iterations/);
  await assert.rejects(users.set(name, 'new', { keepPreviousMs: 31 * 86_400_000 }), /keepPreviousMs/);
  assert.equal(await outcomesOf(name, password), 'OK');
});

test('the open streams of a previous password end when it expires', async () => {
  const { name, gateway } = await cluster.user('streamer', 'READ topic orders');
  const stream = gateway.consumer.subscribe({
    partitions: [{ topicPartition: partitionOf('orders') }],
    heartbeatInterval: { nanos: 1e8 },
  });
  const responses = stream[Symbol.asyncIterator]();
  await responses.next();
  await users.set(name, 'new', { keepPreviousMs: 500 });
  await assert.rejects(Array.fromAsync({ [Symbol.asyncIterator]: () => responses }), refused);
});
