/** An administrator's slips that a secured cluster refuses or reports: names that never match, lockouts and reused names. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1, secure: true });
after(() => fleet[Symbol.asyncDispose]());
const { client, url, security } = fleet;
const { users, acls, quotas } = client.admin;
const quick = { iterations: 4096 };
const read = { operation: 'READ', resourceType: 'topic', resourceName: 'payroll' };
const alter = (principal) => ({ principal, operation: 'ALTER', resourceType: 'cluster' });
const invalid = (message) => ({ code: 'INVALID_REQUEST', message });
const lockout = { code: 'LAST_ADMINISTRATOR' };

test('names that can never match are refused in ACLs, tokens, quotas and new users', async () => {
  const deny = { ...read, principal: 'User:ann', allow: false };
  await assert.rejects(acls.create({ ...deny, resourceName: 'payroll ' }), invalid(/"payroll ": remove the space/));
  await assert.rejects(acls.create({ ...deny, principal: 'User: ann' }), invalid(/invalid principal/));
  await assert.rejects(client.createToken({ scope: [{ ...read, resourceName: 'a,b' }] }), invalid(/topic name/));
  await assert.rejects(
    client.createToken({ scope: [{ ...read, resourceType: 'key', resourceName: 'a ', key: 'k' }] }),
    invalid(/topic name/),
  );
  await assert.rejects(quotas.set({ user: 'ann ', produceBytesPerSecond: 1 }), invalid(/quota's user/));
  await assert.rejects(users.set('ann ', 'secret', quick), invalid(/user name/));
  assert.equal(await acls.delete({ ...deny, resourceName: 'payroll ' }), 0, 'a stored rule could be deleted');
  await quotas.delete({ user: 'ann ' });
});

test('a new user is told what it inherits', async () => {
  const nothing = { inheritedAcls: [], inheritedQuotas: [] };
  assert.deepEqual(await users.set('bob', 'one', quick), nothing);
  await acls.create({ ...read, principal: 'User:bob' });
  await quotas.set({ user: 'bob', produceBytesPerSecond: 1_000 });
  assert.deepEqual(await users.set('bob', 'two', quick), nothing);
  await users.delete('bob');
  const inherited = { inheritedAcls: await acls.list({ principal: 'User:bob' }), inheritedQuotas: await quotas.list() };
  assert.deepEqual(await users.set('bob', 'three', quick), inherited);
  assert.deepEqual(await users.set('bob', 'three', quick), inherited, 'a retry');
});

test('the last administrator is removed only with a confirmation', async () => {
  const principal = `User:${security.user}`;
  await acls.create(alter('User:nobody'));
  await assert.rejects(users.delete(security.user), lockout);
  await assert.rejects(acls.delete(await acls.list({ principal })), lockout);
  for (const denied of [principal, 'User:*'])
    await assert.rejects(acls.create({ ...alter(denied), allow: false }), lockout);

  await users.set('deputy', 'secret', quick);
  await acls.create([alter('User:deputy'), { ...alter('User:deputy'), operation: 'DESCRIBE' }]);
  const auth = { username: 'deputy', password: 'secret' };
  await using deputy = await connect({ url, tls: { ca: security.ca }, auth });
  await users.delete(security.user);
  await assert.rejects(deputy.admin.acls.delete(alter('User:deputy')), lockout);
  assert.equal(await deputy.admin.acls.delete(alter('User:deputy'), { confirmLockout: true }), 1);
});
