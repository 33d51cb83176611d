import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MetadataImage } from '@fleetmq/metadata';
import { refuseLockout } from './lockout.ts';

const grant = { operation: 'ALTER', resourceType: 'cluster', resourceName: '*', prefixed: false };
const rule = (principal, allow = true) => ({ kind: 'acl', ...grant, principal, host: '*', allow, sequence: 0 });
const user = (name) => ({ kind: 'user', name });
const key = { kind: 'token-key', keyId: 1 };
const lockout = { code: 'LAST_ADMINISTRATOR' };

function securityWith(...entries) {
  const { security } = new MetadataImage();
  for (const entry of entries) security.put(entry);
  return security;
}

test('two administrators cannot remove each other at once', () => {
  const security = securityWith(key, user('ann'), user('bob'), rule('User:ann'), rule('User:bob'));
  refuseLockout(security, { deletedUser: 'ann' }, []);
  assert.throws(() => refuseLockout(security, { deletedUser: 'ann' }, [{ deletedRules: [rule('User:bob')] }]), lockout);
});

test('an administrator that is only proposed does not count', () => {
  const security = securityWith(key, user('ann'), rule('User:ann'));
  assert.throws(() => refuseLockout(security, { deletedUser: 'ann' }, [{ addedRules: [rule('Group:ops')] }]), lockout);
  refuseLockout(security, { addedRules: [rule('Group:ops'), rule('User:ann', false)] }, []);
});

test('a rule for every user needs a user', () => {
  const security = securityWith(key, user('ann'), rule('User:*'));
  assert.throws(() => refuseLockout(security, { deletedUser: 'ann' }, []), lockout);
});

test('an open cluster, or one without an administrator, has none to lose', () => {
  refuseLockout(securityWith(user('ann'), rule('User:ann')), { deletedUser: 'ann' }, []);
  refuseLockout(securityWith(key, user('ann')), { deletedUser: 'ann' }, []);
});
