/** `admin.users`, `admin.acls` and `admin.quotas`, in open mode, where an operator prepares a cluster for secured mode. */
import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startFleet } from '@fleetmq/testkit';

const fleet = await startFleet({ controllers: 1, brokers: 1 });
after(() => fleet[Symbol.asyncDispose]());
const { users, acls, quotas } = fleet.client.admin;
const invalid = (message) => ({ code: 'INVALID_REQUEST', message });

test('users are created, replaced, listed and deleted', async () => {
  await users.set('bob', 'one', { iterations: 4096 });
  await users.set('alice', 'two', { iterations: 4096 });
  await users.set('alice', 'three', { iterations: 5000 });
  assert.deepEqual(await users.list(), [
    { name: 'alice', mechanism: 'SCRAM-SHA-256', iterations: 5000 },
    { name: 'bob', mechanism: 'SCRAM-SHA-256', iterations: 4096 },
  ]);
  await users.delete('bob');
  await assert.rejects(users.delete('bob'), { code: 'USER_NOT_FOUND' });
  await assert.rejects(users.set('carol', ''), invalid(/password is empty/));
  await assert.rejects(users.set('carol', 1234), invalid(/^password is invalid/));
  await assert.rejects(users.set('carol', 'x', { iterations: 10 }), invalid(/4,096/));
  assert.equal((await users.list()).length, 1);
});

test('ACLs get their defaults, name the rule that decides, and can be deleted as listed', async () => {
  const access = { principal: 'User:alice', operation: 'READ', resourceType: 'topic' };
  const allow = { ...access, resourceName: 'shop.', prefixed: true };
  const deny = { ...access, principal: 'Group:interns', resourceName: 'shop.cards', allow: false };
  await acls.create([allow, deny]);
  await acls.create({ principal: 'User:ops', operation: 'DESCRIBE', resourceType: 'cluster' });
  const listed = await acls.list({ resourceType: 'topic' });
  assert.deepEqual(listed, [
    { ...allow, host: '*', allow: true },
    { ...deny, host: '*', prefixed: false },
  ]);
  const cards = { ...access, resourceName: 'shop.cards' };
  assert.deepEqual(await acls.check(cards), { allowed: true, decidedBy: listed[0] });
  assert.deepEqual(await acls.check({ ...cards, groups: ['Group:interns'] }), { allowed: false, decidedBy: listed[1] });
  assert.deepEqual(await acls.check({ ...cards, operation: 'WRITE' }), { allowed: false, decidedBy: undefined });

  await assert.rejects(acls.create({ ...allow, deny: true }), invalid(/does not accept "deny"/));
  await assert.rejects(acls.create({ ...allow, principal: 'alice' }), invalid(/User:NAME/));
  await assert.rejects(acls.create({ ...allow, resourceName: undefined }), invalid(/resource name/));
  await assert.rejects(acls.check({ ...cards, groups: ['interns'] }), invalid(/Group:NAME/));
  assert.equal(await acls.delete(listed), 2);
  assert.equal(await acls.delete(allow), 0);
  assert.equal(await acls.delete(await acls.list({ principal: 'User:alice' })), 0);
  assert.equal((await acls.list()).length, 1);
});

test('quotas are listed as they were set', async () => {
  const given = [
    { produceBytesPerSecond: 1e9 },
    { user: 'alice', clientId: 'batch', consumeBytesPerSecond: 2e6, requestMsPerSecond: 1500 },
  ];
  await quotas.set(given);
  assert.deepEqual(await quotas.list(), given);
  await assert.rejects(quotas.set({ user: 'alice' }), invalid(/at least one limit/));
  await assert.rejects(quotas.set({ user: 'alice', produceBytesPerSecond: 0 }), invalid(/from 1 to/));
  await quotas.delete(given[1]);
  assert.deepEqual(await quotas.list(), [given[0]]);
  await quotas.delete({});
  assert.deepEqual(await quotas.list(), []);
});
