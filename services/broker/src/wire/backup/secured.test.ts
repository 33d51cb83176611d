import assert from 'node:assert/strict';
import { test } from 'node:test';
import { securityEntryToProto } from '@fleetmq/metadata/wire';
import { wasSecured } from './metadata.ts';

test('a backup that does not say whether it was secured counts as such if it has an administrator', () => {
  const rule = { kind: 'acl', principal: 'Group:ops', host: '*', allow: true, resourceName: '*', prefixed: false };
  const securityOn = (resourceType) => [securityEntryToProto({ ...rule, operation: 'ALL', resourceType, sequence: 1 })];
  assert.equal(wasSecured({ security: securityOn('cluster') }), true);
  assert.equal(wasSecured({ security: securityOn('topic') }), false);
  assert.equal(wasSecured({ security: securityOn('cluster'), secured: false }), false);
});
